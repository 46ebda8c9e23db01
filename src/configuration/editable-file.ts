/** Turns an edit of a file's decoded text into bytes, and changes none outside the edited lines. */
import { getBOMEncoding, isomorphicDecode, isomorphicEncode } from '@exodus/bytes/encoding-lite.js'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { ConfigurationError } from '../text/configuration-error.js'
import { decodeText } from './text-file.js'

export interface EditableFile {
  /** The result of `decodeText`. */
  readonly text: string
  /**
   * Returns the content of the file with another text. The byte-order mark and each unchanged line keep their bytes,
   * including line ends and invalid UTF-8. New lines are in UTF-8.
   */
  readonly encode: (edited: string) => Uint8Array
}

/** Decodes a file for an edit, or returns why it cannot be edited. */
export const editableOf = (bytes: Uint8Array, file: string): Either<ConfigurationError, EditableFile> => {
  const encoding = getBOMEncoding(bytes)
  if (encoding?.startsWith('utf-16')) return left({ kind: 'Unsupported', file, line: 0, key: '', ...UTF16 })
  const text = decodeText(bytes)
  const mark = encoding === null ? '' : asBytes('\ufeff')
  const encode = (edited: string): Uint8Array => {
    const unused = storedLinesOf(text, isomorphicDecode(bytes).slice(mark.length))
    const lines = linesIn(edited).map((line, index, all) => {
      const stored = unused.get(withoutEnd(line))?.pop()
      if (stored === undefined) return asBytes(line)
      // The former last line may lack a line end, and needs one only if another line now follows.
      return endOf(stored) === '' && index < all.length - 1 ? stored + endOf(line) : stored
    })
    return isomorphicEncode(mark + lines.join(''))
  }
  return right({ text, encode })
}

const UTF16 = { reason: 'zab must edit this file, but it is in UTF-16', remedy: 'save it as UTF-8' }

/** A string with one character per byte. */
type Bytes = string

const asBytes = (text: string): Bytes => isomorphicDecode(new TextEncoder().encode(text))

/** Maps the text of each line to the bytes of its occurrences, last first. Decoding UTF-8 keeps every line end. */
const storedLinesOf = (text: string, bytes: Bytes): ReadonlyMap<string, Bytes[]> => {
  const stored = linesIn(bytes)
  const byText = new Map<string, Bytes[]>()
  for (const line of linesIn(text).map(withoutEnd).toReversed()) byText.getOrInsert(line, []).push(stored.pop() ?? '')
  return byText
}

const linesIn = (text: string): string[] => text.split(/(?<=\n|\r(?!\n))/)
const withoutEnd = (line: string): string => line.replace(/\r\n$|[\r\n]$/, '')
const endOf = (line: string): string => line.slice(withoutEnd(line).length)
