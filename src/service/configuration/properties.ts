/**
 * Java properties, the syntax of zoo.cfg and of the configuration text: `key=value` or `key:value`, comments with `#`
 * or `!`, backslash escapes, a backslash at the end of a line continues it.
 */
import dotProperties from 'dot-properties'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { ConfigurationError } from './error.js'

export interface Property {
  readonly key: string
  /** Without blanks around it. */
  readonly value: string
  /** Line on which it begins, counted from 1. */
  readonly line: number
}

/** Java rejects a `\u` without four hexadecimal digits. The library would read `C:\users` as `C:users`. */
const MALFORMED_ESCAPE = /(?<!\\)(?:\\\\)*\\u(?![0-9a-fA-F]{4})/

/** All properties in the order of the file; a key that comes twice is there twice. */
export const parseProperties = (
  text: string,
  file: string,
): Either<readonly ConfigurationError[], readonly Property[]> => {
  const properties: Property[] = []
  const errors: ConfigurationError[] = []
  // The library handles line continuations correctly only before LF.
  const source = text.replaceAll(/\r\n?/g, '\n')
  let line = 1
  let offset = 0
  for (const node of dotProperties.parseLines(source, true)) {
    if (!(node instanceof dotProperties.Pair)) continue
    const [start, keyEnd, , end] = node.range
    for (; offset < start; offset++) if (source[offset] === '\n') line++
    const raw = source.slice(start, end)
    // A line that consists only of continuations is blank.
    if (node.key === '' && node.value === '' && !/[=:]/.test(raw)) continue
    if (MALFORMED_ESCAPE.test(raw)) {
      errors.push({
        kind: 'Malformed',
        file,
        line,
        // Not the whole line: a password may be in it.
        key: source.slice(start, keyEnd),
        reason: 'a \\u escape needs four hexadecimal digits',
        remedy: 'write a plain backslash as \\\\',
      })
    } else {
      properties.push({ key: node.key.trim(), value: node.value.trim(), line })
    }
  }
  return errors.length === 0 ? right(properties) : left(errors)
}

/** One property as a line that parses to it again. */
export const renderProperty = (key: string, value: string): string =>
  dotProperties.stringify([[key, value]], { keySep: '=', latin1: false, lineWidth: null })
