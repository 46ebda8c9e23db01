/** Traces an error of Lean to the theorems that it leaves unproved, and to the TypeScript functions involved. */
import type { Files } from './lake.js'
import { THEOREMS } from './project.js'
import { isFunction } from './translator/terms.js'
import type { Definition } from './translator/translate.js'
import type { Attribution, LeanError } from './verdict.js'

/** Returns the declaration, the theorems and the functions that an error in the given project concerns. */
export const attribute = (files: Files, definitions: readonly Definition[], error: LeanError): Attribution => {
  const { file, line, message } = error
  const theorems = [...THEOREMS].filter(([, module]) => dependsOn(files, module, file)).map(([name]) => name)
  const { name, text } = declarationAround(files.get(file) ?? '', line)
  const missing = /^Unknown (?:identifier|constant) `(.+)`/.exec(message)?.[1]
  // The other functions in the declaration did not cause such an error.
  if (missing !== undefined) return { declaration: name, theorems, functions: [], missing }
  // The tactic `walk` names the handlers in its message. Any other proof names the functions that it unfolds.
  const mentionedIn = (place: string) => functionsIn(definitions, namespacesOpenIn(file), place)
  const inMessage = mentionedIn(message)
  return { declaration: name, theorems, functions: inMessage.length > 0 ? inMessage : mentionedIn(text) }
}

/** Captures the name of a declaration. A `#guard` has none, so the command itself serves as its name. */
const DECLARATION =
  /^(?:(?:@\[[^\]]*\] )?(?:noncomputable |private )?(?:theorem|def|abbrev|structure|inductive) |(?=#guard))(\S+)/

/** Returns the name and the text of the last declaration that starts at or before a line. The first line is 1. */
const declarationAround = (source: string, line: number): { readonly name: string; readonly text: string } => {
  const lines = source.split('\n')
  const start = lines.findLastIndex((text, index) => index < line && DECLARATION.test(text))
  // The body of a declaration is indented.
  const end = lines.findIndex((text, index) => index >= line && !text.startsWith(' '))
  const text = lines.slice(Math.max(start, 0), end < 0 ? undefined : end).join('\n')
  return { name: DECLARATION.exec(text)?.[1] ?? '', text }
}

/** Returns whether a module is the file or imports it, even indirectly. */
const dependsOn = (files: Files, module: string, file: string): boolean => {
  const own = `${module.replaceAll('.', '/')}.lean`
  const imports = [...(files.get(own) ?? '').matchAll(/^import (\S+)/gm)]
  return own === file || imports.some(([, imported = '']) => dependsOn(files, imported, file))
}

/** Returns the prefixes that a file may omit from a name. Both src/core and spec have a `History`. */
const namespacesOpenIn = (file: string): readonly string[] => {
  if (file.startsWith('Lease/')) return ['', 'Server.SessionsLease.', 'Server.SessionsTerms.']
  return file.startsWith('Spec/') ? ['', 'Spec.'] : ['', 'Core.', 'Service.']
}

/** Returns the origins of the translated functions that a text mentions, in the order of their first mention. */
const functionsIn = (
  definitions: readonly Definition[],
  prefixes: readonly string[],
  text: string,
): readonly string[] => {
  const words = new Set(text.match(/(?:[\w.']|«[^«»]*»)+/g))
  return [...words].flatMap((word) =>
    definitions
      .filter(({ name, sort }) => isFunction(sort) && prefixes.some((prefix) => name === prefix + word))
      .map(({ origin }) => origin),
  )
}
