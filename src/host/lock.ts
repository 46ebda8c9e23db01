/** The lock that keeps other processes out of a server's directories. The host acquires it. */
export interface Lock {
  /** One message for each directory that remains unlocked, because its file system cannot hold a lock. */
  readonly unsupported?: readonly string[]
  /** True if all the requested paths lead to one directory. */
  readonly isOneDirectory?: boolean
  /** Rejects with a StorageFailure of kind LockLost if this process no longer owns the lock. */
  readonly check: () => Promise<void>
  readonly release: () => Promise<void>
}

/** The process that holds a lock, as another process sees it. */
export type LockOwner =
  | { readonly kind: 'None' }
  | { readonly kind: 'Ready' }
  | { readonly kind: 'NotReady'; readonly reason: string }
  /** The lock cannot be examined. */
  | { readonly kind: 'Unknown'; readonly reason: string }
