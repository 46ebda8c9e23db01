/**
 * Bundles the explainer (tools/explainer/page) into one self-contained file, dist/bundle/explainer.html. `zab explain`
 * serves this file, and `zab fuzz --html` embeds a run in it.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { build } from 'vite'

const root = path.resolve(import.meta.dirname, '../..')
const page = path.join(root, 'tools/explainer/page')

// Under a test runner, NODE_ENV is "test". Vite would then embed source paths for debugging.
process.env.NODE_ENV = 'production'

const built = await build({
  root: page,
  configFile: false,
  logLevel: 'warn',
  // The bundler can drop unused functions only from the ES modules of these packages.
  resolve: { alias: [{ find: /^(fp-ts|io-ts)\/lib\//, replacement: '$1/es6/' }] },
  define: { 'process.env.NODE_ENV': '"production"' },
  build: {
    write: false,
    target: 'es2022',
    modulePreload: false,
    rollupOptions: { input: path.join(page, 'main.tsx'), output: { codeSplitting: false } },
  },
})

const [script, ...others] = built.output
if (others.length > 0)
  throw new Error(`expected one output file, but also got ${others.map(({ fileName }) => fileName).join(', ')}`)

/** An inline script must not contain a closing script tag or the start of an HTML comment. */
const code = script.code.replaceAll('</script', '<\\/script')
if (code.includes('<!--')) throw new Error('cannot inline the script because it contains an HTML comment')
const style = ['stage', 'style', 'details'].map((name) => readFileSync(path.join(page, `${name}.css`), 'utf8')).join('')
const parts = { style, script: code }
const html = readFileSync(path.join(page, 'page.html'), 'utf8').replace(
  /\/\*(style|script)\*\//g,
  (_, name) => parts[name],
)

const out = path.join(root, 'dist/bundle')
mkdirSync(out, { recursive: true })
writeFileSync(path.join(out, 'explainer.html'), html)
