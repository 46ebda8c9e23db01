/** Parses the properties files that users write: zoo.cfg, the dynamic file, client files and that of `reconfig -file`. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left } from 'fp-ts/lib/Either.js'
import type { ConfigurationError } from '../text/configuration-error.js'
import { parseProperties, type WrittenProperty } from '../text/properties.js'
import { encodingErrorIn, excessLinesIn } from './text-file.js'
import { isSupportedKey } from './unsupported-keys.js'

/** Messages quote a key, so a wrong file of one long line must not get that far. */
const MAX_KEY_LENGTH = 1000

const NOT_A_KEY = {
  kind: 'Invalid',
  key: '',
  reason: `the line starts with a word of over ${MAX_KEY_LENGTH} characters`,
  remedy: 'check that it is the right file',
} as const

/** A path such as `C:\zk\` ends in a backslash, which makes the next line a part of its value. */
const swallowedSettingIn = (
  source: string,
  place: Pick<ConfigurationError, 'file' | 'line' | 'key'>,
): ConfigurationError | undefined => {
  const keys = source.split('\n').flatMap((line, index) => (index > 0 && /^\s*([\w.]+)\s*=/.exec(line)?.[1]) || [])
  const swallowed = keys.find(isSupportedKey)
  if (swallowed === undefined) return undefined
  const reason = `a line ends in a backslash, so the setting ${swallowed} below it becomes part of this value`
  return { kind: 'Malformed', ...place, reason, remedy: 'remove that backslash, or write it twice' }
}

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
  const excess = excessLinesIn(text, file)
  if (excess !== undefined) return left([excess])
  const parsed = parseProperties(text, file)
  if (isLeft(parsed)) return parsed
  for (const { key, line, source } of parsed.right) {
    if (key.length > MAX_KEY_LENGTH) return left([{ ...NOT_A_KEY, file, line }])
    const error =
      encodingErrorIn(key, { file, line }) ??
      (isRead(key) ? encodingErrorIn(source, { file, line, key }) : undefined) ??
      swallowedSettingIn(source, { file, line, key })
    if (error !== undefined) return left([error])
  }
  return parsed
}
