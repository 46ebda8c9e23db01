/** Decides when a server takes its next snapshot. SM-2. */
import type { Zxid } from '../../core/zxid.js'
import type { Database } from '../../service/database.js'
import type { ServerConfig } from '../config.js'
import type { Started } from '../event.js'
import { type Outcome, outcome } from '../part.js'

export interface SnapshotSchedule {
  /** The transactions since the last snapshot. A large one counts as several. */
  readonly applied: number
  /** The number of transactions that triggers the next snapshot, between `snapCount / 2` and `snapCount`. */
  readonly dueAfter: number
}

/** Returns the schedule after a snapshot at `zxid`. It varies by server, so that they do not all take one at once. */
export const initial = ({ core: { self }, snapCount }: ServerConfig, zxid: Zxid): SnapshotSchedule => {
  const half = Math.max(1, Math.floor(snapCount / 2))
  // A multiplicative hash of the server id and the zxid replaces randomness, which a pure function cannot use.
  const spread = (Math.imul(self + 1, 0x9e3779b1) ^ Math.imul(zxid.counter + 1, 0x85ebca6b)) >>> 0
  return { applied: 0, dueAfter: half + (spread % half) }
}

/** Returns the schedule of a server that has read its disk. The replayed transactions count. */
export const recover = (config: ServerConfig, { applied, appliedBytes = 0, database }: Started): SnapshotSchedule =>
  count(config, initial(config, database.lastProcessed), applied, appliedBytes)

/** Counts applied transactions of `bytes` bytes in all. Large ones count as their share of `snapSizeBytes`. */
export const count = (
  { snapCount, snapSizeBytes = Infinity }: ServerConfig,
  { applied, dueAfter }: SnapshotSchedule,
  transactions: number,
  bytes: number,
): SnapshotSchedule => ({ applied: applied + Math.max(transactions, (snapCount * bytes) / snapSizeBytes), dueAfter })

/** Returns whether the transactions of one step, which led from `before` to `after`, call for a snapshot. */
export const isDue = (before: SnapshotSchedule, after: SnapshotSchedule): boolean =>
  after.applied > before.applied && after.applied >= after.dueAfter

/** Requests a snapshot. The state is immutable, so the snapshot is exact, unlike the fuzzy ones of Apache ZooKeeper. */
export const save = (config: ServerConfig, database: Database): Outcome<SnapshotSchedule> =>
  outcome(initial(config, database.lastProcessed), [{ kind: 'SaveSnapshot', zxid: database.lastProcessed, database }])
