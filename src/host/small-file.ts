/** Reads a small file, such as a configuration or a key, through a host. Commands use node/small-file.ts. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, map, right } from 'fp-ts/lib/Either.js'
import { MAX_FILE_BYTES } from '../configuration/limits.js'
import { decodeText } from '../configuration/text-file.js'
import { type ConfigurationError, showError } from '../text/configuration-error.js'
import type { Files } from './host.js'
import { codeOf } from './runtime/problem.js'

/** Says why a file cannot be read. `showError` formats it. */
export interface FileError extends ConfigurationError {
  /** Node's error code, such as ENOENT. A file above `MAX_FILE_BYTES` has EFBIG. */
  readonly code: string
}

/** Returns the content of a file. Never rejects. */
export const readBytes = (files: Pick<Files, 'readFile'>, file: string): Promise<Either<FileError, Uint8Array>> =>
  files.readFile(file).then(right, (error: unknown) => left(fileErrorOf(file, error)))

/** Returns the text of a file, as `decodeText` describes it. Never rejects. */
export const readText = async (files: Pick<Files, 'readFile'>, file: string): Promise<Either<FileError, string>> =>
  map(decodeText)(await readBytes(files, file))

/** A file that the user has supplied is unreadable or invalid. The message has the place, the reason and the remedy. */
export class InputError extends Error {}

/** Returns the result of a read, or throws an InputError. It is for commands that cannot continue without the file. */
export const orThrow = <A>(read: Either<ConfigurationError, A>): A => {
  if (isLeft(read)) throw new InputError(showError(read.left))
  return read.right
}

/** Explains an error that was thrown while `file` was opened or read. */
export const fileErrorOf = (file: string, error: unknown): FileError => {
  const code = codeOf(error)
  const [reason, remedy] = CAUSES.get(code) ?? [`cannot read the file (${code})`, 'check the path and its disk']
  // A service manager retries a start after an unreadable file, but a large file stays large.
  return { kind: code === 'EFBIG' ? 'Invalid' : 'Unreadable', file, line: 0, key: '', reason, remedy, code }
}

const CAUSES: ReadonlyMap<string, readonly [reason: string, remedy: string]> = new Map([
  ['ENOENT', ['the file does not exist', 'check the path']],
  ['ENOTDIR', ['a parent of the file is not a directory', 'check the path']],
  ['EISDIR', ['this is a directory', 'specify a file']],
  ['EACCES', ['cannot read the file (EACCES)', 'give this user access to the file and its directories']],
  ['EFBIG', [`the file is too large (over ${MAX_FILE_BYTES / 2 ** 20} MiB)`, 'check that it is the right file']],
])
