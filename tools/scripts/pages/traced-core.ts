/** Loads a second copy of src/core, in which every top-level function reports its calls. */
import { createRequire } from 'node:module'
import { posix } from 'node:path'
import { compileFunction } from 'node:vm'
import ts from 'typescript'
import type { CoreProgram } from '../../../simulation/bugs/fault.js'

/** A top-level function. `file` is relative to the repository root. */
export interface CoreFunction {
  readonly file: string
  readonly name: string
}

/** Runs instead of a function. `call` performs the call, and the tracer must return its result. */
export type Tracer = (callee: CoreFunction, parameters: readonly unknown[], call: () => unknown) => unknown

/** Matches the start of a top-level arrow function. */
const FUNCTION = /^(export )?const (\w+) =(?=\s+[<(])/gm

/** Returns the traced `step`. `read` returns the contents of a file of the repository. */
export const tracedStep = (read: (file: string) => string, tracer: Tracer): CoreProgram => {
  const modules = new Map<string, object>()
  const requirePackage = createRequire(import.meta.url)
  const load = (file: string): object => {
    const loaded = modules.get(file)
    if (loaded !== undefined) return loaded
    const exported = {}
    modules.set(file, exported)
    const require = (path: string): unknown =>
      path.startsWith('.') ? load(posix.join(file, '..', path.replace(/\.js$/, '.ts'))) : requirePackage(path)
    const trace =
      (name: string, original: (...parameters: unknown[]) => unknown) =>
      (...parameters: unknown[]): unknown =>
        tracer({ file, name }, parameters, () => Reflect.apply(original, undefined, parameters))
    const run = compileFunction(compile(read(file)), ['exports', 'require', 'trace'])
    Reflect.apply(run, undefined, [exported, require, trace])
    return exported
  }
  return (load('src/core/peer.ts') as { readonly step: CoreProgram }).step // The copy has the same exports.
}

/** Turns a module into CommonJS that ends by replacing each function `f` with `trace('f', f)`. */
const compile = (source: string): string => {
  const replacements = Array.from(source.matchAll(FUNCTION), ([, , name]) => `${name} = trace('${name}', ${name})`)
  const traced = [source.replaceAll(FUNCTION, '$1let $2 ='), ...replacements].join('\n')
  const compilerOptions = { module: ts.ModuleKind.CommonJS, target: ts.ScriptTarget.ESNext }
  return ts.transpileModule(traced, { compilerOptions }).outputText
}
