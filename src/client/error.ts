/** The errors of client operations. */
import type { ErrorName } from '../service/error.js'

/** Whether a failed operation may have been applied. */
export type FailureOutcome =
  /** The server rejected the operation, so it was not applied. */
  | 'refused'
  /** The request was never sent, so it was not applied. */
  | 'unsent'
  /** No response arrived. A write was applied at most once. FWD-4. */
  | 'unknown'

/**
 * Optional context for a {@link ZooKeeperError}.
 *
 * @inline
 */
export interface ErrorDetails {
  readonly path?: string | undefined
  /** An explanation, if the error code alone is not enough. */
  readonly reason?: string | undefined
  /** The zero-based index of the failed operation in a multi. */
  readonly index?: number | undefined
  readonly cause?: unknown
}

/**
 * A failed operation. `code` is ZooKeeper's error name, such as `NONODE`. The client adds `ABORTED` if an AbortSignal
 * cancelled the operation, and `LOCKBUSY` if a lock with `timeoutMs: 0` found another contender ahead.
 * Check `outcome` before retrying a write.
 */
export class ZooKeeperError extends Error {
  /** `AbortError` for the code `ABORTED`, as in other APIs that take an AbortSignal. */
  override readonly name: 'ZooKeeperError' | 'AbortError'
  /** The path of the failed operation, without the chroot. Undefined if the error concerns no path. */
  readonly path: string | undefined
  /** The zero-based index of the operation that made the server reject a multi. */
  readonly index: number | undefined
  /** The explanation in the message, if the code alone is not enough. Its wording may change. */
  readonly reason: string | undefined

  /** Builds the message from the arguments. An application needs this only in a test double. */
  constructor(
    /** The reason for the failure. {@link Client} lists the codes of each operation. */
    readonly code: ErrorName | 'ABORTED' | 'LOCKBUSY',
    /** Only with `unknown` may the operation have been applied. */
    readonly outcome: FailureOutcome,
    { path, reason, index, cause }: ErrorDetails = {},
  ) {
    const location = path === undefined ? '' : ` for ${path}`
    const end = reason === undefined ? '' : `: ${reason}`
    super(`${code}${location}${end}${outcome === 'unknown' ? ' (the operation may have been applied)' : ''}`, { cause })
    this.name = code === 'ABORTED' ? 'AbortError' : 'ZooKeeperError'
    this.path = path
    this.index = index
    this.reason = reason
  }
}

/** Returns true for a ZooKeeperError with one of the given codes. Without codes, any ZooKeeperError matches. */
export const isError = (error: unknown, ...codes: readonly ZooKeeperError['code'][]): error is ZooKeeperError =>
  error instanceof ZooKeeperError && (codes.length === 0 || codes.includes(error.code))
