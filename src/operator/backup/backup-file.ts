/**
 * Reads and writes backups. A backup is one snapshot file that holds the exact state at a known zxid.
 *
 * A running Apache ZooKeeper server writes fuzzy snapshots, which contain parts of later transactions. They are not
 * backups, because they are consistent only together with the log.
 */
import { lstatSync, statSync } from 'node:fs'
import * as path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import { nodeHost } from '../../shell/node/host.js'
import { privateFileSystem } from '../../storage/node/file-system.js'
import { readOnlyFiles } from '../../storage/inspection/read-only.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import type { Database } from '../../service/database.js'
import type { FileSystem } from '../../host/file-system.js'
import { readStart } from '../../host/node/small-file.js'
import { compressionOf } from '../../storage/compression.js'
import { exactPointOf, readSnapshot } from '../../storage/snapshots.js'

export interface Backup {
  readonly database: Database
  /** The last transaction that the backup contains. */
  readonly zxid: Zxid
}

/**
 * Reads a backup and verifies its checksums and tree digest. Returns Left if the file is damaged or fuzzy. Rejects on a
 * storage error.
 * @param explain returns the cause and the remedy if the file cannot be decoded
 */
export const readBackup = async (file: string, explain = explainUnreadable): Promise<Either<string, Backup>> => {
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true)
    return left(`${file}: not a regular file. Save the backup to a file, and pass its name`)
  const directory = { host: nodeHost, fileSystem: readOnlyFiles(), dataDirectory: path.dirname(file) }
  const read = await readSnapshot(directory, path.basename(file), Zxids.ZERO)
  if (isLeft(read)) return left(`${file}: ${explain(file, read.left)}`)
  const exact = exactPointOf(read.right)
  return isLeft(exact)
    ? left(`${file}: ${exact.left}. Use another backup, or back up the whole data directory with its log`)
    : right({ database: read.right.database, zxid: exact.right })
}

/** The first bytes of every uncompressed snapshot. */
const MAGIC = 'ZKSN'

/** Calls a file damaged only if it is a plain snapshot, because the operator may then discard the newest backup. */
const explainUnreadable = (file: string, reason: string): string => {
  if (!MAGIC.startsWith(readStart(file, MAGIC.length).toString('latin1')))
    return (
      'cannot be read as it is. If it is compressed, encrypted or an archive, unpack it, and pass the file that zab backup ' +
      'wrote. For a copy of a data directory, run zab backup on that directory first'
    )
  return compressionOf(file) === 'none'
    ? `not a complete snapshot: ${reason}. Copy it again from its source, or use another backup`
    : `${reason}. It is already unpacked, so remove the extension`
}

/** Returns the temporary name of a backup in progress. A killed process leaves this file behind. */
export const partOf = (file: string): string => `${file}.part`

/** Returns true if `file` is absent or an empty regular file. A backup never replaces a device, pipe or link. */
export const isReplaceable = (file: string): boolean => {
  const found = lstatSync(file, { throwIfNoEntry: false })
  return found === undefined || (found.isFile() && found.size === 0)
}

/**
 * Calls `write` on a temporary file, verifies the result and renames it to `file`. Returns Left if verification fails
 * or `file` was created in the meantime.
 */
export const writeBackup = async (
  file: string,
  write: (temporary: string, fileSystem: FileSystem) => Promise<void>,
): Promise<Either<string, Backup>> => {
  const temporary = partOf(file)
  // Exclusive creation keeps two backups with the same name from writing to one file.
  await (await privateFileSystem.open(temporary, 'create')).close()
  try {
    await write(temporary, privateFileSystem)
    const backup = await readBackup(temporary, (_, reason) => `not a complete snapshot: ${reason}. Repeat the backup`)
    if (isLeft(backup)) return backup
    if (!isReplaceable(file)) return left(`${file} was created during the backup. Choose another name`)
    await privateFileSystem.rename(temporary, file)
    await privateFileSystem.syncDirectory(path.dirname(path.resolve(file)))
    return backup
  } finally {
    await privateFileSystem.remove(temporary)
  }
}
