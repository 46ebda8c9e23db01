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

/** The page shows only the trace of a museum report (shortest.tsx), so this plugin omits the prose and the diagram. */
const onlyTraces = {
  name: 'only-traces',
  enforce: 'pre',
  load: (id) => {
    const file = /^(.*shortest\/[\w-]+\.txt)\?raw$/.exec(id)?.[1]
    if (file === undefined) return undefined
    const trace = /^Trace with (?:.+\n)+/m.exec(readFileSync(file, 'utf8'))?.[0]
    if (trace === undefined) throw new Error(`${file} has no trace`)
    return `export default ${JSON.stringify(trace)}`
  },
}

/** The start of a clause or of its premises. Only the shell applies the last clauses of recovery. */
const SHOWN = /^(?:### (?!RECV-1[456] )|\*\*Premises)/

/** The page shows the rules of the clauses that its servers cite (clauses.ts), so this plugin omits the rest. */
const onlyRules = {
  name: 'only-rules',
  enforce: 'pre',
  load: (id) => {
    const file = /^(.*spec\/clauses\/[\w-]+\.md)\?raw$/.exec(id)?.[1]
    if (file === undefined) return undefined
    const parts = readFileSync(file, 'utf8').split(/^(?=##|\*\*(?:Argument\.|Decided by|Premises))/m)
    return `export default ${JSON.stringify(parts.filter((part) => SHOWN.test(part)).join(''))}`
  },
}

/** The initializer of a top-level constant that holds conjuncts, lemmas or attacks, on one line or on several. */
const LIST =
  /(?<=^(?:export )?const \w+: [\w<, ]*(?:Statement\[\]|Attack\[\]|Script)>* = )[[{](?:.*|(?:\n .*)+\n)[\]}]$/gm

/** An attack on a guard, as an element of such a list. */
const ATTACK = /^ {2}without\('(\w+)', '(.+)', \{\n(?: {4}.*\n)+ {2}\}\),\n/gm

const presets = readFileSync(path.join(root, 'tools/explainer/run/presets/attack-presets.ts'), 'utf8')

/**
 * The page evaluates only a part of the invariant, and plays only some attacks. This plugin omits the other attacks. It
 * also marks each list as free of side effects, so that the bundler drops the unused ones.
 */
const onlyUsedProofs = {
  name: 'only-used-proofs',
  enforce: 'pre',
  transform: (source, id) => {
    if (!id.startsWith(path.join(root, 'proofs'))) return undefined
    const code = source
      .replaceAll(ATTACK, (attack, action, guard) => (presets.includes(`'${action} / ${guard}'`) ? attack : ''))
      .replaceAll(LIST, '/* @__PURE__ */ (() => ($&))()')
    return { code, moduleSideEffects: false }
  },
}

const built = await build({
  root: page,
  configFile: false,
  logLevel: 'warn',
  plugins: [onlyTraces, onlyRules, onlyUsedProofs],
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
