/**
 * Parses Java properties, the syntax of zoo.cfg and the configuration text. A line is `key=value` or `key:value`, and a
 * comment starts with `#` or `!`. A backslash escapes a character or continues the line.
 */
import dotProperties from 'dot-properties'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { ConfigurationError } from './error.js'

export interface Property {
  readonly key: string
  /** The value without surrounding whitespace. */
  readonly value: string
  /** The 1-based number of the line on which the property starts. */
  readonly line: number
}

/** A property from a file. */
export interface WrittenProperty extends Property {
  /** The key and the value as the file has them, with their escapes. */
  readonly source: string
}

/** Java rejects a `\u` without four hexadecimal digits. The library would read `C:\users` as `C:users`. */
const MALFORMED_ESCAPE = /(?<!\\)(?:\\\\)*\\u(?![0-9a-fA-F]{4})/

/** Returns all properties in file order, including duplicate keys. Fails on malformed Unicode escapes. */
export const parseProperties = (
  text: string,
  file: string,
): Either<readonly ConfigurationError[], readonly WrittenProperty[]> => {
  const properties: WrittenProperty[] = []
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
    if (MALFORMED_ESCAPE.test(raw)) errors.push(malformedEscapeError(file, line, source.slice(start, keyEnd)))
    else properties.push({ key: node.key.trim(), value: node.value.trim(), line, source: raw })
  }
  return errors.length === 0 ? right(properties) : left(errors)
}

/** Returns the error for an invalid Unicode escape. It quotes only the key, because the value may be a password. */
const malformedEscapeError = (file: string, line: number, key: string): ConfigurationError => ({
  kind: 'Malformed',
  file,
  line,
  key,
  reason: 'a \\u escape needs four hexadecimal digits',
  remedy: 'write a plain backslash as \\\\',
})

/** Formats a property as one line of ASCII, because Java reads other bytes as ISO 8859-1, and we read them as UTF-8. */
export const renderProperty = (key: string, value: string): string =>
  dotProperties
    .stringify([[key, value]], { keySep: '=', lineWidth: null })
    // The library escapes only what ISO 8859-1 cannot print.
    .replaceAll(/[\xa1-\xff]/g, (character) => `\\u00${character.charCodeAt(0).toString(16)}`)

/** A key and its value. */
export type Entry = readonly [key: string, value: string | number | boolean | undefined]

/** Formats a properties file with one line per entry. Entries without a value are omitted. */
export const renderProperties = (entries: readonly Entry[]): string =>
  entries.map(([key, value]) => (value === undefined ? '' : `${renderProperty(key, String(value))}\n`)).join('')
