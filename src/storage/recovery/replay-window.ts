/**
 * Bounds memory use while recovery replays the log (RECV-10). Older committed records are applied to the tree and
 * released. Only a recent window and any possibly uncommitted records stay in memory.
 *
 * A record is known to be committed in three cases:
 * - A record from a later epoch follows it. Only an established leader proposes, and its initial history is committed
 *   (SYNC-12) and includes the record (SYNC-11).
 * - The committed zxid in the superblock covers it.
 * - This server alone is a quorum. The theorem does not cover this case, so it applies only to imported files, which
 *   have no committed zxid, and to records that exceed the limit on bytes.
 *
 * Applying these records early is safe. A correct leader never truncates them (SYNC-9). Snapshots still contain only
 * committed transactions (SYNC-4, SYNC-8), and any applied reconfiguration is in force (RECFG-3). The last zxid, by
 * which servers are compared, does not change (ELEC-1, DISC-5).
 *
 * Other records are not applied until they are delivered. Otherwise a learner could receive uncommitted transactions in
 * a snapshot and be unable to truncate them.
 */
import type { Entry } from '../../core/message.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { applyToDraft } from '../../service/apply.js'
import { type Database, draftOf, finish } from '../../service/database.js'
import type { Transaction } from '../../service/transaction.js'
import { assert } from '../../host/runtime/assert.js'
import type { ScannedRecord } from '../log/log-reader.js'

/**
 * Limits on the committed records kept in memory for DIFF. A learner that is further behind is served from the on-disk
 * log.
 */
export interface WindowLimits {
  readonly records: number
  readonly bytes: number
}

export interface ReplayWindow {
  readonly add: (record: ScannedRecord) => void
  readonly end: () => Replayed
}

export interface Replayed {
  /** The state at `base`. `applied` is the number of records that were replayed on top of the snapshot to reach it. */
  readonly database: Database
  readonly base: Zxid
  readonly applied: number
  /** The size of those records. */
  readonly appliedBytes: number
  /** The records after `base`. */
  readonly records: readonly ScannedRecord[]
  /** The peak number of records held in memory. */
  readonly largest: number
}

/** Decodes a record and throws if it is invalid. The result may share memory with the record. */
export type DecodeRecord = (record: ScannedRecord) => Entry<Transaction>

/**
 * Creates a replay window. It decodes only the records that it applies.
 *
 * @param snapshot the initial state
 * @param committed the highest zxid known to be committed
 * @param decidesAlone true if this server alone is a quorum
 */
export const makeReplayWindow = (
  snapshot: Database,
  snapshotZxid: Zxid,
  decode: DecodeRecord,
  window: WindowLimits,
  committed: Zxid = Zxids.ZERO,
  decidesAlone = false,
): ReplayWindow => {
  const draft = draftOf(snapshot)
  const unapplied = new RecordQueue(window)
  let base = snapshotZxid
  let applied = 0
  let appliedBytes = 0

  /** Applies the oldest unapplied record to the tree, and advances `base` to it. */
  const applyOldest = (record: ScannedRecord): void => {
    const { zxid, transaction } = decode(record)
    applyToDraft(draft, { zxid, timeMs: transaction.timeMs, sessionId: transaction.sessionId }, transaction.record)
    base = record.zxid
    applied += 1
    appliedBytes += record.payload.length
    unapplied.removeOldest(record)
  }
  /** Queues a record, and applies the oldest ones while the window is over its limit and they are committed. */
  const add = (record: ScannedRecord): void => {
    unapplied.push(record)
    for (let oldest = unapplied.oldest(); oldest !== undefined; oldest = unapplied.oldest()) {
      const isCommitted = oldest.zxid.epoch < record.zxid.epoch || !Zxids.isAfter(oldest.zxid, committed)
      if (!(isCommitted ? unapplied.isOverLimit() : decidesAlone && unapplied.isTooLarge())) break
      applyOldest(oldest)
    }
  }
  const end = (): Replayed => {
    const database = finish(draft)
    return { database, base, applied, appliedBytes, records: unapplied.toArray(), largest: unapplied.peakLength }
  }
  return { add, end }
}

/** A first-in, first-out queue of records. It releases removed records in batches, to avoid copying on each removal. */
class RecordQueue {
  /** The peak number of records in memory, including removed ones that were not yet released. */
  peakLength = 0
  private records: ScannedRecord[] = []
  /** The number of removed records at the start of `records`. */
  private removedCount = 0
  private removedBytes = 0
  private queuedBytes = 0

  constructor(private readonly limit: WindowLimits) {}

  push(record: ScannedRecord): void {
    this.records.push(record)
    this.queuedBytes += record.payload.length
    this.peakLength = Math.max(this.peakLength, this.records.length)
  }

  oldest(): ScannedRecord | undefined {
    return this.records[this.removedCount]
  }

  isOverLimit(): boolean {
    return this.records.length - this.removedCount > this.limit.records || this.isTooLarge()
  }

  isTooLarge(): boolean {
    return this.queuedBytes > this.limit.bytes
  }

  /** Removes the record that `oldest` returned. Releases removed records at a limit, or once the queue is empty. */
  removeOldest({ payload }: ScannedRecord): void {
    this.queuedBytes -= payload.length
    this.removedBytes += payload.length
    this.removedCount += 1
    const isBatchFull = this.removedCount >= this.limit.records || this.removedBytes >= this.limit.bytes
    const isEmpty = this.removedCount === this.records.length
    assert(!isEmpty || this.queuedBytes === 0, 'an empty queue has no bytes')
    if (!isBatchFull && !isEmpty) return
    this.records = this.toArray()
    this.removedCount = 0
    this.removedBytes = 0
  }

  toArray(): ScannedRecord[] {
    return this.records.slice(this.removedCount)
  }
}
