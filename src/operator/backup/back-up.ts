/** Saves the state of a source to a new file, which gets its name only when it is durable and verified. */
import * as path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left } from 'fp-ts/lib/Either.js'
import type { Host } from '../../host/host.js'
import { snapshotChunks, writeSnapshotBytes } from '../../storage/snapshots.js'
import { type Backup, type SnapshotHost, verifyBackup } from './backup-file.js'
import { blame, type BackupFailure, failureOf } from './failure.js'
import { type DirectorySource, readDirectory } from './read-directory.js'

/** The parts of a `Host` that a backup needs. */
export type BackupHost = SnapshotHost & Pick<Host, 'files' | 'randomBytes'>

/** Obtains a state, and returns the bytes of its snapshot. A rejection, also while iterating, says what to do. */
export type Source = () => Promise<Iterable<Uint8Array> | AsyncIterable<Uint8Array>>

/** Returns the source that reads a server's files. The server may be running. */
export const directorySource =
  (host: SnapshotHost, source: DirectorySource): Source =>
  async () => {
    const database = await readDirectory(host, source)
    return snapshotChunks(database.lastProcessed, database, false, host.limits.sliceBytes)
  }

/** Returns the temporary name of a backup in progress. A killed process leaves this file behind. */
export const partOf = (file: string): string => `${file}.part`

/** Returns true if `file` is absent or an empty regular file. A backup never replaces a device, pipe or link. */
export const isReplaceable = async ({ files }: Pick<Host, 'files'>, file: string): Promise<boolean> => {
  const type = await files.typeOf(file)
  return type === undefined || (type === 'file' && (await files.status(file))?.size === 0)
}

/** Saves the source's state as `file`, whose directory must exist. Never rejects, and never replaces data. */
export const backUp = (host: BackupHost, source: Source, file: string): Promise<Either<BackupFailure, Backup>> =>
  save(host, source, file).catch((thrown: unknown) => left(failureOf('target', thrown)))

const save = async (host: BackupHost, source: Source, file: string): Promise<Either<BackupFailure, Backup>> => {
  const { files } = host
  const [dataDirectory, part] = [path.dirname(file), partOf(file)]
  // Exclusive creation keeps two backups with the same name from writing to one file.
  await (await files.open(part, 'create')).close()
  try {
    await writeSnapshotBytes({ host, fileSystem: files, dataDirectory }, part, chunksOf(source))
    const backup = await verifyBackup(host, part, (reason) => `${reason}. Repeat the backup`)
    // The check reads the kernel's copy of what was just written, so the disk cannot have changed it.
    if (isLeft(backup)) return left({ side: 'source', text: `the source gave no usable snapshot: ${backup.left}` })
    if (!(await isReplaceable(host, file)))
      return left({ side: 'target', text: `${file} was created during the backup. Choose another name` })
    await files.rename(part, file)
    await files.syncDirectory(dataDirectory)
    return backup
  } finally {
    await files.remove(part)
  }
}

async function* chunksOf(source: Source): AsyncGenerator<Uint8Array, void> {
  try {
    yield* await source()
  } catch (thrown) {
    blame('source')(thrown)
  }
}
