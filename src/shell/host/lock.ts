/** The lock that keeps other processes out of a server's directories. The host acquires it. */
import { toStorageError } from '../storage/error.js'

export interface Lock {
  /** Rejects with a StorageFailure of kind LockLost if this process no longer owns the lock. */
  readonly check: () => Promise<void>
  readonly release: () => Promise<void>
}

/** Rejects if the lock is lost. Ignores all other errors, because they may be transient. */
export const checkStillHeld = (lock: Pick<Lock, 'check'>): Promise<void> =>
  lock.check().catch((thrown: unknown) => {
    if (toStorageError(thrown).kind === 'LockLost') throw thrown
  })
