/**
 * Reads a range of the on-disk log for a learner that is behind the in-memory committed window (SYNC-4).
 *
 * The zxid counters reveal a gap within an epoch, but not between epochs (SYNC-11). A range may therefore cross an epoch
 * boundary only inside a file, or into a file whose header names the preceding record. The boundary must also be later
 * than the snapshot loaded at startup, because Apache ZooKeeper 3.9.6 keeps its older records after a SNAP.
 */
import * as path from 'node:path'
import { type FoundLog, type LogExtent, type LogRange, NOT_FOUND } from '../../core/log-range.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import type { Directories } from './cleaning.js'
import { isDamage, showDamage } from '../error.js'
import { withFile } from '../files/file-operations.js'
import type { ScannedRecord } from '../log/log-reader.js'
import { LogSequence, logsAfter } from '../log/logs.js'
import type { NamedFile } from '../files/names.js'
import { listSnapshots } from '../snapshots/snapshots.js'

/** An encoded transaction, as stored in the log and sent in a PROPOSAL. */
export interface LoggedTransaction {
  readonly zxid: Zxid
  /**
   * A view of the read buffer. While V8 marks a large heap, each new ArrayBuffer can cost a marking step of 5 ms, so
   * one copy per record would block the leader for seconds.
   */
  readonly bytes: Uint8Array
}

/** What the server knows about its log. */
export interface KnownLog {
  /** The log was written without a gap from this zxid on. */
  readonly wholeSince: Zxid
  /** The log was durable up to this zxid. Later records may be in flight. */
  readonly committed: Zxid
  /** Reports a failure that only damage explains. */
  readonly onDamage: (reason: string) => void
}

/**
 * Yields the transactions of the range in order, one slice at a time. No file stays open between slices. Rejects if the
 * range may have a gap, or if the log lacks the record that precedes the range (`after`).
 */
export const readLogRange = async function* (
  directories: Directories,
  range: LogRange,
  known: KnownLog,
): AsyncGenerator<readonly LoggedTransaction[], void> {
  const { fileSystem, directory, host } = directories
  const scanner = new RangeScanner(
    new LogSequence(directories, range.after),
    range,
    known,
    host.limits.transitBytes / 2,
  )
  // Start one zxid early, so that the files include the record `after` itself.
  const beforeRange = { epoch: range.after.epoch, counter: range.after.counter - 1 }
  for (const file of logsAfter(beforeRange, await fileSystem.list(directory))) {
    let offset: number | undefined = 0
    while (offset !== undefined) {
      const slice: Slice = await scanner.readSlice(file, offset).catch((thrown: unknown) => scanner.fail(thrown))
      yield slice.transactions
      if (scanner.isComplete()) return
      offset = slice.resumeOffset
    }
  }
  throw new Error(`the log ends at ${Zxids.show(scanner.history.last)}, before ${Zxids.show(range.upTo)}`)
}

interface Slice {
  readonly transactions: readonly LoggedTransaction[]
  /** The offset at which to continue in the same file. Undefined if the file has no more records to read. */
  readonly resumeOffset: number | undefined
}

/** Selects the records of one range from consecutive log files, and checks that they have no gap. */
class RangeScanner {
  /** True once the scan has seen the record that precedes the range. */
  private hasStarted = false

  constructor(
    readonly history: LogSequence,
    private readonly range: LogRange,
    private readonly known: KnownLog,
    /** The size limit of a slice. The last record of a slice may exceed it. */
    private readonly sliceBytes: number,
  ) {}

  isComplete(): boolean {
    return Zxids.equals(this.history.last, this.range.upTo)
  }

  /** Scans a file from an offset until the slice is full, the range is complete or the file ends. */
  async readSlice(file: NamedFile, from: number): Promise<Slice> {
    const transactions: LoggedTransaction[] = []
    let scannedBytes = 0
    /** Collects a record if it is in the range. Returns false to stop the scan. */
    const collect = (record: ScannedRecord): boolean => {
      if (this.isNextInRange(record)) transactions.push({ zxid: record.zxid, bytes: record.payload })
      scannedBytes += record.payload.length
      return scannedBytes < this.sliceBytes && !this.isComplete()
    }
    const { offset } = await this.history.scan(file, collect, from)
    return { transactions, resumeOffset: scannedBytes >= this.sliceBytes ? offset : undefined }
  }

  /** Rethrows the failure of a scan. Reports it as damage, unless a purge, a SNAP or a concurrent write explains it. */
  fail(thrown: unknown): never {
    const { committed, onDamage, wholeSince } = this.known
    const { last } = this.history
    if (!isDamage(thrown) || !Zxids.isBefore(last, committed)) throw thrown
    const { error } = thrown
    const isPurged = error.kind === 'Io' && error.code === 'ENOENT'
    const isOldGap = error.kind === 'BrokenHistory' && (!this.hasStarted || Zxids.isBefore(last, wholeSince))
    if (!isPurged && !isOldGap) onDamage(showDamage(error))
    throw thrown
  }

  /** Returns true for the next record of the range. Throws if there may be a gap before it. */
  private isNextInRange(record: ScannedRecord): boolean {
    const previous = this.history.last
    this.hasStarted ||= Zxids.equals(record.zxid, this.range.after)
    if (!this.history.add(record)) return false
    // `add` has checked the counters, which proves continuity within an epoch.
    const isContinuous =
      record.zxid.epoch === previous.epoch ||
      (this.history.isLinked(previous, record) && !Zxids.isBefore(previous, this.known.wholeSince))
    if (this.hasStarted && isContinuous) return true
    throw new Error(`the log may have a gap between ${Zxids.show(previous)} and ${Zxids.show(record.zxid)}`)
  }
}

/**
 * Checks that the log contains the range and measures its size. Stops reading once the size exceeds `limit`.
 * Returns NOT_FOUND on any error or after the monotonic deadline `endMs`. Never rejects.
 */
export const seekLogRange = async (
  directories: Directories,
  range: LogRange,
  limit: LogExtent,
  known: KnownLog,
  endMs: number,
): Promise<FoundLog> => {
  try {
    const snapshotBytes = await newestSnapshotBytes(directories)
    let transactions = 0
    let bytes = 0
    for await (const slice of readLogRange(directories, range, known)) {
      if (performance.now() > endMs) return NOT_FOUND
      transactions += slice.length
      for (const transaction of slice) bytes += transaction.bytes.length
      if (transactions > limit.transactions || bytes > limit.share * snapshotBytes) break
    }
    return { isWhole: true, transactions, share: bytes / snapshotBytes }
  } catch {
    return NOT_FOUND
  }
}

const newestSnapshotBytes = async ({ fileSystem, dataDirectory }: Directories): Promise<number> => {
  const newest = listSnapshots(await fileSystem.list(dataDirectory)).at(-1)
  return newest === undefined ? 0 : withFile(fileSystem, path.join(dataDirectory, newest.name), (file) => file.size())
}
