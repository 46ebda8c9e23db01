/** Ranges of the on-disk log, used to synchronize learners that are behind the committed window (SYNC-4). */
import type { Zxid } from './zxid.js'

/** The transactions with after < zxid ≤ upTo. */
export interface LogRange {
  /** The learner's last zxid, which the range excludes. */
  readonly after: Zxid
  /** The last zxid that the range includes. */
  readonly upTo: Zxid
}

/** The size of a log range. */
export interface LogExtent {
  /** The number of transactions. */
  readonly transactions: number
  /** The size of the transactions, as a fraction of the snapshot size. */
  readonly share: number
}

/** The result of searching the on-disk log for a range. */
export interface FoundLog extends LogExtent {
  /** Whether the log contains `range.after` and the whole range, without gaps. */
  readonly isWhole: boolean
}

/** The result for a range that is incomplete or was not searched for. */
export const NOT_FOUND: FoundLog = { isWhole: false, transactions: 0, share: 0 }
