/**
 * Reconstructs one server's current history from its log records and snapshot names.
 * After installing a snapshot from its leader, a server may keep records of its previous history, even in the same log
 * file. Only the snapshot's name marks that boundary. Where snapshots may have been purged, every epoch change is
 * therefore treated as a possible boundary.
 * Counters within an epoch have no gaps, so only the first and last record of each epoch are kept in memory.
 * A label is the zxid in a snapshot's name. A run is the records of one epoch. The base is the zxid before the first
 * run.
 */
import { firstIndex } from '../../model/consistency/lists.js'
import { isNext } from '../../src/core/history.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'

/** The zxid, file and byte offset of a log record. */
export interface RecordLocation {
  readonly zxid: Zxid
  readonly file: string
  readonly offset: number
}

/** Consecutive records of one epoch. */
export interface Run {
  readonly first: RecordLocation
  readonly last: RecordLocation
}

export interface Lineage {
  /** The history up to this zxid is assumed to be present. Counter 0 means the epoch's initial history. */
  readonly base: Zxid
  /** Sorted by ascending epoch. */
  readonly runs: readonly Run[]
  /** The first record that is out of sequence, and the zxid before it. */
  readonly broken: { readonly previous: Zxid; readonly record: RecordLocation } | undefined
  /** The number of records that a snapshot has superseded. */
  readonly replaced: number
}

/**
 * The classification of a log record.
 * - `New`: the record extends the history.
 * - `Known`: the record is a duplicate, which Apache ZooKeeper before 3.9.3 can write (ZOOKEEPER-4394).
 * - `Broken`: the record is out of sequence, and all later records are ignored.
 */
export type RecordStatus = 'New' | 'Known' | 'Broken'

/** Reads one server's records. `labels` are the zxids of its snapshots in ascending order. */
export class LineageReader {
  private base: Zxid
  private runs: { first: RecordLocation; last: RecordLocation }[] = []
  /** The number of records in `runs`. */
  private count = 0
  private replaced = 0
  private broken: Lineage['broken']
  private previous: Zxid | undefined
  private isInterrupted = false
  /** The last counter that was read in each epoch, including epochs of histories that a snapshot replaced. */
  private readonly counters = new Map<Epoch, number>()

  constructor(private readonly labels: readonly Zxid[]) {
    this.base = labels[0] ?? Zxids.ZERO
  }

  /** Classifies the next log record, and appends it to the history if it is new. */
  add(zxid: Zxid, file: string, offset: number): RecordStatus {
    if (this.broken !== undefined) return 'Broken'
    const lastCounterRead = this.counters.get(zxid.epoch)
    if (lastCounterRead !== undefined && zxid.counter <= lastCounterRead) return 'Known'
    const record = { zxid, file, offset }
    const newBase = this.newBaseBefore(zxid)
    if (newBase === 'Broken') {
      this.broken = { previous: this.previous ?? this.base, record }
      return 'Broken'
    }
    if (newBase !== undefined) this.beginAt(newBase)
    this.append(record)
    return 'New'
  }

  /** Signals that unreadable records precede the next record. */
  interrupt(): void {
    this.isInterrupted = true
  }

  /** Returns the history. A snapshot that is newer than every record supersedes the whole log. */
  end(): Lineage {
    const newestSnapshot = this.labels.at(-1) ?? Zxids.ZERO
    const isSuperseded = this.previous === undefined || Zxids.isAfter(newestSnapshot, this.previous)
    if (this.broken === undefined && isSuperseded) this.beginAt(newestSnapshot)
    return { base: this.base, runs: this.runs, broken: this.broken, replaced: this.replaced }
  }

  /**
   * Returns undefined if `next` continues the history, the base of a new history if a snapshot or unreadable records
   * lie before it, and `Broken` if nothing explains the jump to it.
   */
  private newBaseBefore(next: Zxid): Zxid | 'Broken' | undefined {
    if (this.isInterrupted) return before(next)
    if (this.previous === undefined) return initialBase(next, this.labels)
    return newBaseBetween(this.previous, next, this.labels)
  }

  /** Discards the records so far as superseded, and starts a new history after `base`. */
  private beginAt(base: Zxid): void {
    this.replaced += this.count
    this.count = 0
    this.runs = []
    this.base = base
  }

  /** Extends the last run, or starts a new run if the epoch changes. */
  private append(record: RecordLocation): void {
    const { zxid } = record
    this.isInterrupted = false
    this.counters.set(zxid.epoch, zxid.counter)
    this.previous = zxid
    this.count += 1
    const run = this.runs.at(-1)
    if (run?.last.zxid.epoch === zxid.epoch) run.last = record
    else this.runs.push({ first: record, last: record })
  }
}

/**
 * Decides how the record `next` relates to `previous`, the record before it in the log. Returns undefined if it
 * continues the same history. Returns a new base if a snapshot may have replaced the history in between: with records
 * 1:5 and 1:9 and a snapshot at 1:8, the base becomes 1:8. Returns `Broken` if no snapshot can explain the jump.
 * `labels` is in ascending order.
 */
const newBaseBetween = (previous: Zxid, next: Zxid, labels: readonly Zxid[]): Zxid | 'Broken' | undefined => {
  if (previous.epoch === next.epoch && next.counter === previous.counter + 1) return undefined
  // A snapshot directly before `next` replaced the earlier history.
  const between = labels.findLast((label) => Zxids.isAfter(label, previous) && Zxids.isBefore(label, next))
  if (between !== undefined && isNext(between, next)) return between
  // Purging deletes the oldest snapshots first. If an older snapshot exists, no later snapshot was purged.
  const [oldest] = labels
  const mayLackSnapshot = oldest === undefined || Zxids.isAfter(oldest, previous)
  // `next` starts an epoch. A purged snapshot may have marked a boundary here.
  if (isNext(previous, next)) return mayLackSnapshot ? before(next) : undefined
  // A forward jump is valid only if a purged snapshot could explain it, and the newest snapshot covers it.
  const isCoveredJump = Zxids.isAfter(next, previous) && !Zxids.isAfter(next, labels.at(-1) ?? Zxids.ZERO)
  return mayLackSnapshot && isCoveredJump ? before(next) : 'Broken'
}

/**
 * Returns the zxid up to which a snapshot covers the history before the first record. A log that starts after the
 * oldest snapshot must directly follow some snapshot.
 */
const initialBase = (first: Zxid, labels: readonly Zxid[]): Zxid | 'Broken' => {
  const [oldest] = labels
  if (oldest === undefined || !Zxids.isAfter(first, oldest)) return before(first)
  return labels.findLast((label) => isNext(label, first)) ?? 'Broken'
}

const before = ({ epoch, counter }: Zxid): Zxid => Zxids.zxid(epoch, counter - 1)

/** Returns the last zxid of the history. */
export const endOf = ({ base, runs }: Lineage): Zxid => runs.at(-1)?.last.zxid ?? base

/** Returns the range of records in the given epoch, if there are any. */
export const runOf = ({ runs }: Lineage, epoch: Epoch): Run | undefined => {
  const run = runs[firstIndex(runs, ({ last }) => last.zxid.epoch >= epoch)]
  return run?.last.zxid.epoch === epoch ? run : undefined
}

/**
 * Returns the last counter of the epoch, or 0 if the epoch has no transactions. Returns undefined for an epoch before
 * `base`.
 */
export const lastCounter = (lineage: Lineage, epoch: Epoch): number | undefined => {
  const run = runOf(lineage, epoch)
  if (run !== undefined) return run.last.zxid.counter
  if (epoch === lineage.base.epoch) return lineage.base.counter
  return epoch > lineage.base.epoch ? 0 : undefined
}

/** Returns whether the history includes the zxid. Assumes that all zxids up to the base are included. */
export const includes = (lineage: Lineage, zxid: Zxid): boolean =>
  !Zxids.isAfter(zxid, lineage.base) || (lastCounter(lineage, zxid.epoch) ?? Infinity) >= zxid.counter
