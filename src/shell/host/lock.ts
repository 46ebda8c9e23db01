/** The lock that keeps other processes out of a server's directories. The host acquires it. */
export interface Lock {
  /** Rejects with a StorageFailure of kind LockLost if this process no longer owns the lock. */
  readonly check: () => Promise<void>
  readonly release: () => Promise<void>
}
