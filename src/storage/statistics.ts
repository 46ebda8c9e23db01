/** Storage statistics. The `srst` command resets the measurements but not the counters. */
import * as path from 'node:path'
import { Meter, MILLISECONDS } from '../admin/meter.js'
import type { DataDirectory } from './files/file-operations.js'
import type { LogDirectory } from './log/logs.js'
import { filesOf, type NamedFile } from './files/names.js'
import { listSnapshots } from './snapshots/snapshots.js'

export class StorageStatistics {
  /** The number of log records persisted. */
  records = 0
  snapshots = 0
  failedSnapshots = 0
  /** The number of failed snapshots since the last success. */
  failedSnapshotsInARow = 0
  /** The total sizes of the snapshot and log files. `dataBytes` is refreshed after each local snapshot and purge. */
  dataBytes = 0
  logBytes = 0
  /** The duration of each fsync of the log, in milliseconds. */
  readonly fsyncTimes = new Meter(0, MILLISECONDS)
  /** The number of records per group commit. */
  readonly groupSizes = new Meter(0)
  /** The time taken to write each snapshot, in milliseconds. */
  readonly snapshotTimes = new Meter(0, MILLISECONDS)

  reset(): void {
    for (const meter of [this.fsyncTimes, this.groupSizes, this.snapshotTimes]) meter.reset()
  }

  /** Updates `dataBytes` and `logBytes` from the file sizes, including preallocated space. */
  async measureDirectories({ fileSystem, dataDirectory, directory }: DataDirectory & LogDirectory): Promise<void> {
    /** Returns the total size of the files in the directory `parent`. */
    const sizeOf = async (parent: string, files: readonly NamedFile[]): Promise<number> => {
      // Appends wait for this, and a server that never purges has many files, so they are examined concurrently.
      const found = await Promise.all(files.map(({ name }) => fileSystem.status(path.join(parent, name))))
      return found.reduce((sum, status) => sum + (status?.size ?? 0), 0)
    }
    this.dataBytes = await sizeOf(dataDirectory, listSnapshots(await fileSystem.list(dataDirectory)))
    this.logBytes = await sizeOf(directory, filesOf('log', await fileSystem.list(directory)))
  }
}
