/** What the parts of a running server's storage share. */
import type { Lock } from '../../host/lock.js'
import { toStorageError } from '../error.js'
import type { DiskWatch } from '../files/disk-watch.js'
import type { Directories } from '../history/cleaning.js'
import type { Inventory } from '../history/inventory.js'
import type { LogWriter } from '../log/log-writer.js'
import type { StorageStatistics } from '../statistics.js'
import type { SuperblockWriter } from '../superblock/superblock.js'
import type { WriteQueue } from './write-queue.js'

export interface Shared {
  readonly directories: Directories
  readonly inventory: Inventory
  readonly lock: Lock
  readonly queue: WriteQueue
  readonly statistics: StorageStatistics
  readonly superblock: SuperblockWriter
  readonly watch: DiskWatch
  /** Only the queue appends. The other parts use the writer only in a barrier, or once the queue is idle. */
  readonly writer: Omit<LogWriter, 'append'>
}

/** Rejects if the lock is lost. Ignores all other errors, because they may be transient. */
export const checkStillHeld = (lock: Lock): Promise<void> =>
  lock.check().catch((thrown: unknown) => {
    if (toStorageError(thrown).kind === 'LockLost') throw thrown
  })
