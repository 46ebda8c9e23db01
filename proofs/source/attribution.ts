/** Traces an error of Lean to the theorems that it leaves unproved, and to the TypeScript functions involved. */
import type { Files } from '../lean/modules.js'
import type { Problem } from '../lean/verdict.js'
import { declarationAround } from '../lean/verdict.js'
import { THEOREMS } from './project.js'
import { isFunction } from './translator/terms.js'
import type { Definition } from './translator/translate.js'

/** Replaces a rejected declaration with a problem that names theorems and functions. Keeps any other problem. */
export const attribute = (files: Files, definitions: readonly Definition[], problem: Problem): Problem => {
  if (problem.kind !== 'Rejected') return problem
  const [file = '', line = ''] = problem.place.split(':')
  const theorems = [...THEOREMS].filter(([, module]) => dependsOn(files, module, file)).map(([name]) => name)
  // The tactic `walk` names the handlers in its message. Any other proof names the functions that it unfolds.
  const inMessage = functionsIn(definitions, problem.message)
  const proof = declarationAround(files.get(file) ?? '', Number(line)).text
  const functions = inMessage.length > 0 ? inMessage : functionsIn(definitions, proof)
  return { ...problem, kind: 'Broken', theorems, functions }
}

/** Returns whether a module is the file or imports it, even indirectly. */
const dependsOn = (files: Files, module: string, file: string): boolean => {
  const own = `${module.replaceAll('.', '/')}.lean`
  const imports = [...(files.get(own) ?? '').matchAll(/^import (\S+)/gm)]
  return own === file || imports.some(([, imported = '']) => dependsOn(files, imported, file))
}

/** Returns the origins of the translated functions that a text mentions, in the order of their first mention. */
const functionsIn = (definitions: readonly Definition[], text: string): readonly string[] => {
  const words = new Set(text.match(/(?:[\w.']|«[^«»]*»)+/g))
  return [...words].flatMap((word) =>
    definitions
      .filter(({ name, sort }) => isFunction(sort) && (name === word || name === `Core.${word}`))
      .map(({ origin }) => origin),
  )
}
