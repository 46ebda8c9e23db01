/** Saves the state of a source to a new file, which gets its name only when it is durable and verified. */
import * as path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { Files, Host } from '../../host/host.js'
import { snapshotChunks, writeSnapshotBytes } from '../../storage/snapshots/snapshots.js'
import { type Backup, type SnapshotHost, verifyBackup } from './backup-file.js'
import { BackupError, type BackupFailure, failureOf } from './failure.js'
import { type DirectorySource, readDirectory } from './read-directory.js'
import { type AskOwner, checkOwner } from './readiness.js'

/** The parts of a `Host` that a backup needs. */
export type BackupHost = SnapshotHost & Pick<Host, 'files' | 'randomBytes'>

/** Obtains a state, and returns the bytes of its snapshot. A rejection, also while iterating, says what to do. */
export type Source = () => Promise<Iterable<Uint8Array> | AsyncIterable<Uint8Array>>

/** Receives the temporary file of a backup, so that the caller can delete it after an interruption. */
export type OnTemporary = (temporary: string) => void

/**
 * Returns the source that reads a server's files. The server may be running.
 * @param askOwner if given, a running server must be ready, unless the source may be incomplete
 */
export const directorySource =
  (host: SnapshotHost, source: DirectorySource, askOwner?: AskOwner): Source =>
  async () => {
    const dataDir = path.dirname(source.location.dataDirectory)
    const { failure, warning } = askOwner ? checkOwner(dataDir, await askOwner(), source.allowsIncomplete) : {}
    if (failure !== undefined) throw new BackupError(failure)
    if (warning !== undefined) source.warn(warning)
    const database = await readDirectory(host, source)
    return snapshotChunks(database.lastProcessed, database, false, host.limits.sliceBytes)
  }

/** Returns true if `file` is absent or an empty regular file. A backup never replaces a device, pipe or link. */
export const canReplace = async ({ files }: Pick<Host, 'files'>, file: string): Promise<boolean> => {
  const type = await files.typeOf(file)
  return type === undefined || (type === 'file' && (await files.status(file))?.size === 0)
}

/**
 * Saves the source's state as `file`, whose directory must exist. Never rejects, and never replaces data. Of two
 * concurrent backups with one name, the first to finish succeeds.
 */
export const backUp = async (
  host: BackupHost,
  source: Source,
  file: string,
  onTemporary?: OnTemporary,
): Promise<Either<BackupFailure, Backup>> => {
  const { files } = host
  const publish = async (temporary: string, backup: Backup): Promise<Backup> => {
    if ((await files.typeOf(file)) === undefined) await files.renameToNew(temporary, file)
    else if (await canReplace(host, file)) await files.rename(temporary, file)
    else throw new BackupError(taken(file))
    await files.syncDirectory(path.dirname(file))
    // The name is now taken, so other temporary files for it are useless. Failing to delete one does no harm.
    await removeTemporaries(files, file).catch(() => undefined)
    return backup
  }
  try {
    return right(await withVerifiedTemporary(host, source, file, publish, onTemporary))
  } catch (thrown) {
    const failure = failureOf('target', thrown)
    // A concurrent backup that finishes first takes the name (EEXIST), and deletes our temporary file (ENOENT).
    const hasLost = ['EEXIST', 'ENOENT'].includes(failure.code) && !(await canReplace(host, file).catch(() => true))
    return left(hasLost ? taken(file) : failure)
  }
}

const taken = (file: string): BackupFailure => ({
  side: 'target',
  code: 'taken',
  text: `${file} was created during the backup. Choose another name`,
})

/**
 * Writes the source's state to a temporary file beside `file`, verifies it, and lets `publish` rename it. Each backup has
 * its own temporary file, so it depends neither on a concurrent backup nor on a killed one.
 */
export const withVerifiedTemporary = async <A>(
  host: BackupHost,
  source: Source,
  file: string,
  publish: (temporary: string, backup: Backup) => Promise<A>,
  onTemporary?: OnTemporary,
): Promise<A> => {
  const temporary = `${file}.${host.randomBytes(TEMPORARY_ID_BYTES).toHex()}.part`
  onTemporary?.(temporary)
  try {
    const directory = { host, fileSystem: host.files, dataDirectory: path.dirname(file) }
    await writeSnapshotBytes(directory, temporary, chunksOf(source))
    const backup = await verifyBackup(host, temporary, (reason) => `${reason}. Repeat the backup`)
    // The check reads from the page cache, so a failure comes from the source, and not from the target's disk.
    if (isLeft(backup))
      throw new BackupError({
        side: 'source',
        code: 'invalid',
        text: `the source gave no usable snapshot: ${backup.left}`,
      })
    return await publish(temporary, backup.right)
  } catch (thrown) {
    await host.files.remove(temporary).catch(() => undefined)
    throw thrown
  }
}

const TEMPORARY_ID_BYTES = 4
const TEMPORARY_SUFFIX = /^\.[0-9a-f]{8}\.part$/

/** Deletes the temporary files of all backups to `file`. */
export const removeTemporaries = async (files: Files, file: string): Promise<void> => {
  const [directory, base] = [path.dirname(file), path.basename(file)]
  for (const name of await files.list(directory))
    if (name.startsWith(base) && TEMPORARY_SUFFIX.test(name.slice(base.length)))
      await files.remove(path.join(directory, name))
}

async function* chunksOf(source: Source): AsyncGenerator<Uint8Array, void> {
  try {
    yield* await source()
  } catch (thrown) {
    throw new BackupError(failureOf('source', thrown))
  }
}
