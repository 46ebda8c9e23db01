/**
 * Parses Java properties, the syntax of zoo.cfg and the configuration text. A line is `key=value` or `key:value`, and a
 * comment starts with `#` or `!`. A backslash escapes a character or continues the line.
 */
import dotProperties from 'dot-properties'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { ConfigurationError } from './configuration-error.js'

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

/** The limit for one setting with its continuation lines. Parsing takes sixty times its length in memory. */
export const MAX_SETTING_LENGTH = 250_000

/** The error for a longer setting. It quotes nothing, because the file may be a secret of another kind. */
export const SETTING_TOO_LONG = {
  kind: 'Invalid',
  key: '',
  reason: `the setting on this line has more than ${MAX_SETTING_LENGTH} characters`,
  remedy: 'check that it is the right file',
} as const

/** A comment, a blank line, or a setting with its continuation lines. */
export interface LogicalLine {
  /** The 1-based number of its first line. */
  readonly line: number
  /** The text without the last line end. */
  readonly source: string
  readonly isSetting: boolean
}

/** Yields the logical lines in linear time. The text after the last line end counts, even if it is empty. */
export function* logicalLinesOf(text: string): Generator<LogicalLine, void> {
  let [start, firstLine, line, isSetting] = [0, 1, 1, false]
  for (const { 0: lineEnd, index: end } of text.matchAll(/\r\n?|\n|$/g)) {
    const source = text.slice(start, end)
    if (line === firstLine) isSetting = /^[ \t\f]*[^ \t\f#!]/.test(source)
    line += 1
    if (isSetting && lineEnd !== '' && isContinued(source)) continue
    yield { line: firstLine, source, isSetting }
    start = end + lineEnd.length
    firstLine = line
  }
}

/** An odd number of backslashes at the end continues a setting. */
const isContinued = (source: string): boolean => {
  let count = 0
  while (source[source.length - 1 - count] === '\\') count += 1
  return count % 2 === 1
}

/** Returns all properties in file order, including duplicate keys. Fails on long settings and malformed Unicode escapes. */
export const parseProperties = (
  text: string,
  file: string,
): Either<readonly ConfigurationError[], readonly WrittenProperty[]> => {
  const properties: WrittenProperty[] = []
  const errors: ConfigurationError[] = []
  for (const { line, source, isSetting } of logicalLinesOf(text)) {
    if (!isSetting) continue
    if (source.length > MAX_SETTING_LENGTH) return left([{ ...SETTING_TOO_LONG, file, line }])
    // The library handles line continuations correctly only before LF.
    const setting = source.replaceAll(/\r\n?/g, '\n')
    const [node] = dotProperties.parseLines(setting, true)
    if (!(node instanceof dotProperties.Pair)) continue
    const [start, keyEnd, , end] = node.range
    const raw = setting.slice(start, end)
    // A line that consists only of continuations is blank.
    if (node.key === '' && node.value === '' && !/[=:]/.test(raw)) continue
    if (MALFORMED_ESCAPE.test(raw)) errors.push(malformedEscapeError(file, line, setting.slice(start, keyEnd)))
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
