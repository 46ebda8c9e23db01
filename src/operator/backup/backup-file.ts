/**
 * Reads and verifies backups. A backup is one snapshot file that holds the exact state at a known zxid.
 *
 * A running Apache ZooKeeper server writes fuzzy snapshots, which contain parts of later transactions. They are not
 * backups, because they are consistent only together with the log.
 */
import * as path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import type { Database } from '../../service/database.js'
import { compressionOf } from '../../storage/snapshots/compression.js'
import { StorageFailure } from '../../storage/error.js'
import { withFile } from '../../storage/files/file-operations.js'
import { diskOf, type ReadingHost } from '../../storage/inspection/disk.js'
import { readOnlyFiles } from '../../storage/inspection/read-only.js'
import { exactPointOf, readSnapshot, type SnapshotDirectory } from '../../storage/snapshots/snapshots.js'

export interface Backup {
  readonly database: Database
  /** The last transaction that the backup contains. */
  readonly zxid: Zxid
}

/** The parts of a `Host` that reading a snapshot needs. */
export type SnapshotHost = ReadingHost & SnapshotDirectory['host']

/**
 * Reads a backup that the operator has named, and verifies its checksums and tree digest. Returns Left if the file is
 * damaged or fuzzy. Rejects on a storage error.
 */
export const readBackup = (host: SnapshotHost, file: string): Promise<Either<string, Backup>> =>
  verifyBackup(host, file, async (reason) => explainUnreadable(file, await readStart(host, file), reason)).then(
    (read) => (isLeft(read) ? left(`${file}: ${read.left}`) : read),
    (thrown: unknown) => {
      if (!(thrown instanceof StorageFailure && thrown.error.kind === 'Io' && thrown.error.code === 'EINVAL'))
        throw thrown
      return left(`${file}: not a regular file. Save the backup to a file, and pass its name`)
    },
  )

/**
 * Like {@link readBackup}, but a Left does not name the file.
 * @param explain returns the cause and the remedy if the file cannot be decoded
 */
export const verifyBackup = async (
  host: SnapshotHost,
  file: string,
  explain: (reason: string) => string | Promise<string>,
): Promise<Either<string, Backup>> => {
  const directory = { host, fileSystem: readOnlyFiles(diskOf(host)), dataDirectory: path.dirname(file) }
  const read = await readSnapshot(directory, path.basename(file), Zxids.ZERO)
  if (isLeft(read)) return left(await explain(read.left))
  const exact = exactPointOf(read.right)
  return isLeft(exact)
    ? left(`${exact.left}. Use another backup, or back up the whole data directory with its log`)
    : right({ database: read.right.database, zxid: exact.right })
}

/** The first bytes of every uncompressed snapshot. */
const MAGIC = 'ZKSN'

/** Returns as much of a file as `MAGIC` would occupy. */
const readStart = (host: ReadingHost, file: string): Promise<string> =>
  withFile(readOnlyFiles(diskOf(host)), file, async ({ read }) => {
    const bytes = Buffer.alloc(MAGIC.length)
    return bytes.toString('latin1', 0, await read(bytes, bytes.length, 0))
  })

/**
 * Explains why a file does not decode. Only a file that starts like a snapshot is called incomplete, because the
 * operator may then discard it, and an archive may be intact.
 */
const explainUnreadable = (file: string, start: string, reason: string): string => {
  if (!MAGIC.startsWith(start))
    return (
      'cannot be read as it is. If it is compressed, encrypted or an archive, unpack it, and pass the file that zab backup ' +
      'wrote. For a copy of a data directory, run zab backup on that directory first'
    )
  return compressionOf(file) === 'none'
    ? `not a complete snapshot: ${reason}. Copy it again from its source, or use another backup`
    : `${reason}. It is already unpacked, so remove the extension`
}
