/** Collects the system properties with which zkCli.sh would start Java's client. */
import path from 'node:path'
import { type Either, isLeft, right } from 'fp-ts/lib/Either.js'
import { clientOptionsOf, type Setting } from '../../../src/configuration/java-options.js'
import type { ConfigurationError } from '../../../src/text/configuration-error.js'

export type JavaOptions = Either<ConfigurationError | readonly ConfigurationError[], readonly Setting[]>

/**
 * Reads Java's variables. As in Java, the path of a store is relative to the working directory.
 * @param isInImage whether the scripts of the image's configuration may set the variables
 */
export const readJavaOptions = async (isInImage: boolean): Promise<JavaOptions> => {
  const ofScripts = isInImage ? (await import('../enter-image.js')).runImageScripts() : right({})
  if (isLeft(ofScripts)) return ofScripts
  const options = clientOptionsOf({ ...process.env, ...ofScripts.right })
  return isLeft(options) ? options : right(options.right.map(withAbsolutePath))
}

const withAbsolutePath = (option: Setting): Setting =>
  /Store\.(?:location|passwordPath)$/.test(option.key) && option.value !== ''
    ? { ...option, value: path.resolve(option.value) }
    : option
