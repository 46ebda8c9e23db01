/**
 * Injects a museum bug into the built server:
 * `ZAB_BUG=ZK-4643 node --import ./test/interop/mutants/mutate.mjs dist/tools/cli/main.js server zoo.cfg`
 * It redirects only the shell's import of src/server to program.mjs.
 */
import { register } from 'node:module'
import { isMainThread } from 'node:worker_threads'

if (isMainThread) register(import.meta.url)

/** The module resolution hook. It needs the compiled modules, because a module in the bundle cannot be replaced. */
export const resolve = (specifier, context, next) =>
  specifier.endsWith('/server/server.js') && context.parentURL?.endsWith('/shell/server/running-server.js')
    ? { url: new URL('program.mjs', import.meta.url).href, shortCircuit: true }
    : next(specifier, context)
