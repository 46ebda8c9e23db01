/** Decodes the small text files that users write, such as zoo.cfg, client files and password files. */
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { ConfigurationError } from '../text/configuration-error.js'

/**
 * Decodes a file as a browser does: as UTF-8, unless a byte-order mark says UTF-16. The text lacks the mark.
 * An invalid byte becomes U+FFFD. That is harmless in a comment, so pass everything else to {@link encodingErrorIn}.
 */
export const decodeText = (bytes: Uint8Array): string => legacyHookDecode(bytes, 'utf-8')

/**
 * Returns an error if a part of a decoded file is not the text that its author wrote. The error quotes none of it.
 *
 * @param part the text as it stands in the file, before escapes are resolved
 * @param place the file, the line on which `part` starts, and the setting that it belongs to, if any
 */
export const encodingErrorIn = (
  part: string,
  { file, line, key = '' }: { readonly file: string; readonly line: number; readonly key?: string },
): ConfigurationError | undefined => {
  const at = part.search(/[\0\ufffd]/)
  if (at < 0) return undefined
  const location = { file, line: line + countLineEnds(part.slice(0, at)), key }
  return { kind: 'Malformed', ...location, ...(part[at] === '\0' ? ZERO_BYTE : NOT_UTF8) }
}

/** Returns the text of a file whose format has no comments, or an error if any of it is wrongly encoded. */
export const checkEncoding = (text: string, file: string): Either<ConfigurationError, string> => {
  const error = encodingErrorIn(text, { file, line: 1 })
  return error === undefined ? right(text) : left(error)
}

/** Counts the line ends, without building the lines. */
export const countLineEnds = (text: string): number => {
  let count = 0
  for (let at = 0; at < text.length; at++)
    if (text[at] === '\n' || (text[at] === '\r' && text[at + 1] !== '\n')) count++
  return count
}

/** The limit for a file of settings. A line takes a hundred times its size in memory, so a limit in bytes is not enough. */
export const MAX_LINES = 100_000

/** Returns an error if the text has more than {@link MAX_LINES} lines. */
export const excessLinesIn = (text: string, file: string): ConfigurationError | undefined =>
  countLineEnds(text) < MAX_LINES ? undefined : { ...TOO_MANY_LINES, file }

/** Returns the first two lines that are not blank, without their ends. A password file must have only one. */
export const firstLinesWithText = (text: string): readonly string[] => {
  const lines: string[] = []
  for (const [line] of text.matchAll(/[^\r\n]+/g)) if (line.trim() !== '' && lines.push(line) === 2) break
  return lines
}

/** True for a text in quotation marks, even before the separator that followed it in a JAAS or JSON file. */
export const isQuoted = (text: string): boolean => /^["'“„‘].*["'”“’][;,]?$/s.test(text)

const TOO_MANY_LINES = {
  kind: 'Invalid',
  line: 0,
  key: '',
  reason: `the file has more than ${MAX_LINES} lines`,
  remedy: 'check that it is the right file',
} as const

const NOT_UTF8 = {
  reason: 'the line has a character that is not valid UTF-8',
  remedy: 'check its characters outside ASCII, and save the file as UTF-8',
}

const ZERO_BYTE = {
  reason: 'the line has a zero byte, so the file is binary, or UTF-16 without a byte-order mark',
  remedy: 'check the path, or save the file as UTF-8',
}
