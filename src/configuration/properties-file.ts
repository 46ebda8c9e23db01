/** Parses the properties files that users write: zoo.cfg, the dynamic file, client files and that of `reconfig -file`. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left } from 'fp-ts/lib/Either.js'
import type { ConfigurationError } from '../service/configuration/error.js'
import { parseProperties, type WrittenProperty } from '../service/configuration/properties.js'
import { encodingErrorIn } from './text-file.js'

/** A line takes a hundred times its size in memory, so the limit on a file's size is not enough. */
export const MAX_LINES = 100_000

const TOO_MANY_LINES = {
  kind: 'Invalid',
  line: 0,
  key: '',
  reason: `the file has more than ${MAX_LINES} lines`,
  remedy: 'check that it is the right file',
} as const

/**
 * Returns all properties of a decoded file in their order. A wrongly encoded setting is an error, but a comment is not.
 *
 * @param isRead whether the caller reads the value of a key. Other values are like comments.
 */
export const parsePropertiesFile = (
  text: string,
  file: string,
  isRead: (key: string) => boolean = () => true,
): Either<readonly ConfigurationError[], readonly WrittenProperty[]> => {
  if (text.split(/\r\n?|\n/, MAX_LINES + 1).length > MAX_LINES) return left([{ ...TOO_MANY_LINES, file }])
  const parsed = parseProperties(text, file)
  if (isLeft(parsed)) return parsed
  for (const { key, line, source } of parsed.right) {
    const error =
      encodingErrorIn(key, { file, line }) ?? (isRead(key) ? encodingErrorIn(source, { file, line, key }) : undefined)
    if (error !== undefined) return left([error])
  }
  return parsed
}
