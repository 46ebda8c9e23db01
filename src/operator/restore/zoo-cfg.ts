/** Reads the zoo.cfg of a server that is to be restored, and finally sets the new id in it. */
import * as path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { chain, isLeft, left, right } from 'fp-ts/lib/Either.js'
import { type EditableFile, editableOf } from '../../configuration/editable-file.js'
import { valueIn, withValue } from '../../configuration/server-lines.js'
import type { StartConfiguration } from '../../configuration/start-configuration.js'
import type { Files } from '../../host/host.js'
import { orThrow, readBytes } from '../../host/small-file.js'
import type { ConfigurationError } from '../../text/configuration-error.js'
import { replaceFile, withFile } from '../../storage/files/file-operations.js'

/** Reads a zoo.cfg as the server does at its start. */
export type ReadConfiguration = (
  zooCfg: string,
) => Promise<Either<readonly ConfigurationError[], { readonly configuration: StartConfiguration }>>

/** A server to restore. */
export interface Target {
  readonly zooCfg: string
  readonly server: StartConfiguration
}

/** Reads a zoo.cfg. Refuses one that `writeId` could not edit, because that step comes after the data is replaced. */
export const readTarget = async (
  files: Files,
  zooCfg: string,
  readConfiguration: ReadConfiguration,
): Promise<Either<readonly ConfigurationError[], Target>> => {
  const read = await readConfiguration(zooCfg)
  if (isLeft(read)) return read
  const editable = await readEditable(files, zooCfg)
  return isLeft(editable) ? left([editable.left]) : right({ zooCfg, server: read.right.configuration })
}

const readEditable = async (files: Files, file: string): Promise<Either<ConfigurationError, EditableFile>> =>
  chain((bytes: Uint8Array) => editableOf(bytes, file))(await readBytes(files, file))

/**
 * Atomically and durably sets `ensembleId` in a zoo.cfg. Keeps its other lines, its owner and its mode, and follows a
 * symbolic link. Rejects if that is impossible.
 */
export const writeId = async (
  files: Files,
  zooCfg: string,
  id: string,
  readConfiguration: ReadConfiguration,
): Promise<void> => {
  const file = await files.realPath(zooCfg)
  // A rename would also replace a file that this user may not write.
  await withFile(files, file, () => Promise.resolve())
  const { encode, text } = orThrow(await readEditable(files, file))
  // The draft holds the secrets of zoo.cfg. Its name is fixed, so that a repeated command removes what a kill has left.
  const draft = `${file}.restoring`
  const beforeRename = async (): Promise<void> => {
    const read = await readConfiguration(draft)
    if (isLeft(read) || read.right.configuration.ensembleId !== id)
      throw new Error('the edited file would not have the id')
    await files.copyAccess(file, draft)
  }
  const options = { temporary: path.basename(draft), beforeRename }
  await files.remove(draft)
  await replaceFile(files, path.dirname(file), path.basename(file), encode(withIdLine(text, id)), options).finally(() =>
    files.remove(draft),
  )
}

/** Sets the id under each spelling of the key that the file has, because the last one counts. */
const withIdLine = (text: string, id: string): string => {
  const keys = ['ensembleId', 'zookeeper.ensembleId'].filter((key) => valueIn(text, key) !== undefined)
  return (keys.length > 0 ? keys : ['ensembleId']).reduce((edited, key) => withValue(edited, key, id), text)
}
