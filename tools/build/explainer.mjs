/**
 * Bundles the explainer (tools/explainer/page) into one self-contained file, dist/bundle/explainer.html. `zab explain`
 * serves this file, and `zab fuzz --html` embeds a run in it.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { build } from 'vite'

const root = path.resolve(import.meta.dirname, '../..')
const page = path.join(root, 'tools/explainer/page')

/** The sources import each other by their compiled names. The compiler has already run. */
const importCompiled = (file) => import(new URL(`../../dist/${file}`, import.meta.url).href)

const bundleScript = async () => {
  // Under a test runner, NODE_ENV is "test". Vite would then embed source paths for debugging.
  process.env.NODE_ENV = 'production'
  const built = await build({
    root: page,
    configFile: false,
    logLevel: 'warn',
    resolve: {
      // The bundler can drop unused functions only from the ES modules of these packages.
      alias: [{ find: /^(fp-ts|io-ts)\/lib\//, replacement: '$1/es6/' }],
      // node_modules may be a link to another checkout.
      preserveSymlinks: true,
    },
    define: { 'process.env.NODE_ENV': '"production"' },
    build: {
      write: false,
      target: 'es2022',
      modulePreload: false,
      rollupOptions: {
        input: path.join(page, 'main.tsx'),
        output: { codeSplitting: false },
        // No module is imported for its effects, so the page omits each one whose exports it does not use.
        treeshake: { moduleSideEffects: false },
      },
    },
  })
  const [script, ...others] = built.output
  if (others.length > 0)
    throw new Error(`expected one output file, but also got ${others.map(({ fileName }) => fileName).join(', ')}`)
  return script
}

/** Writes the page to `file`, and returns the paths of all modules in it. */
export const bundleExplainer = async (file) => {
  const script = await bundleScript()
  const { readRules } = await importCompiled('tools/build/explainer-rules.js')
  const { readShortestTraces } = await importCompiled('tools/build/explainer-traces.js')
  const { embed } = await importCompiled('tools/explainer/embedded.js')
  // An inline script must not contain a closing script tag or the start of an HTML comment.
  const code = script.code.replaceAll('</script', '<\\/script')
  if (code.includes('<!--')) throw new Error('cannot inline the script because it contains an HTML comment')
  const read = (name) => readFileSync(path.join(page, name), 'utf8')
  const style = ['stage.css', 'style.css', 'details.css'].map(read).join('')
  const data = embed('rules', readRules(code)) + embed('shortest', readShortestTraces())
  const parts = { style, script: code, data }
  writeFileSync(
    file,
    read('page.html').replace(/\/\*(style|script|data)\*\//g, (_, name) => parts[name]),
  )
  return script.moduleIds
}
