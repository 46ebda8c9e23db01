/**
 * Reads a range of the on-disk log for a learner that is behind the in-memory committed window (SYNC-4).
 *
 * A log written by Apache ZooKeeper 3.9.6 may have a gap, because it keeps the older log files after a SNAP. This
 * implementation deletes them. The zxid counters reveal a gap within an epoch, but not between epochs (SYNC-11). A
 * range may therefore cross an epoch boundary only if that boundary is later than the snapshot loaded at startup. That
 * part of the log can be trusted, because the server built its own state from it.
 */
import * as path from 'node:path'
import { type FoundLog, type LogExtent, type LogRange, NOT_FOUND } from '../../core/log-range.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { limits } from '../../configuration/limits.js'
import type { Directories } from './cleaning.js'
import { type File, withFile } from './file-system.js'
import { scanLog, type ScannedRecord } from './log-reader.js'
import { logsAfter, makeHistory } from './logs.js'
import { listSnapshots } from './snapshots.js'

/** An encoded transaction, as stored in the log and sent in a PROPOSAL. */
export interface LoggedTransaction {
  readonly zxid: Zxid
  /**
   * A view of the read buffer. While V8 marks a large heap, each new ArrayBuffer can cost a marking step of 5 ms, so
   * one copy per record would block the leader for seconds.
   */
  readonly bytes: Uint8Array
}

/** The size limit of a slice. The last record of a slice may exceed it. */
const SLICE_BYTES = limits.transitBytes / 2

/**
 * Yields the transactions of the range in order, one slice at a time. No file stays open between slices. Rejects if the
 * range may have a gap, or if the log lacks the record that precedes the range (`after`).
 *
 * @param wholeSince the zxid from which the log is known to have no gaps
 */
export const readLogRange = async function* (
  { fileSystem, directory }: Directories,
  { after, upTo }: LogRange,
  wholeSince: Zxid,
): AsyncGenerator<readonly LoggedTransaction[], void> {
  const scanner = new RangeScanner({ after, upTo }, wholeSince)
  // Start one zxid early, so that the files include the record `after` itself.
  const beforeRange = { epoch: after.epoch, counter: after.counter - 1 }
  for (const { name } of logsAfter(beforeRange, await fileSystem.list(directory))) {
    let offset: number | undefined = 0
    while (offset !== undefined) {
      const from: number = offset
      const slice = await withFile(fileSystem, path.join(directory, name), (file) => scanner.readSlice(file, from))
      yield slice.transactions
      if (scanner.isComplete()) return
      offset = slice.resumeOffset
    }
  }
  throw new Error(`the log ends at ${Zxids.show(scanner.history.last())}, before ${Zxids.show(upTo)}`)
}

interface Slice {
  readonly transactions: readonly LoggedTransaction[]
  /** The offset at which to continue in the same file. Undefined if the file has no more records to read. */
  readonly resumeOffset: number | undefined
}

/** Selects the records of one range from consecutive log files, and checks that they have no gap. */
class RangeScanner {
  readonly history: ReturnType<typeof makeHistory>
  /** True once the scan has seen the record that precedes the range. */
  private hasStarted = false

  constructor(
    private readonly range: LogRange,
    private readonly wholeSince: Zxid,
  ) {
    this.history = makeHistory(range.after)
  }

  isComplete(): boolean {
    return Zxids.equals(this.history.last(), this.range.upTo)
  }

  /** Scans a file from an offset until the slice is full, the range is complete or the file ends. */
  async readSlice(file: File, from: number): Promise<Slice> {
    const transactions: LoggedTransaction[] = []
    let scannedBytes = 0
    /** Collects a record if it is in the range. Returns false to stop the scan. */
    const collect = (record: ScannedRecord): boolean => {
      if (this.isNextInRange(record)) transactions.push({ zxid: record.zxid, bytes: record.payload })
      scannedBytes += record.payload.length
      return scannedBytes < SLICE_BYTES && !this.isComplete()
    }
    const { offset } = await scanLog(file, collect, from)
    return { transactions, resumeOffset: scannedBytes >= SLICE_BYTES ? offset : undefined }
  }

  /** Returns true for the next record of the range. Throws if there may be a gap before it. */
  private isNextInRange(record: ScannedRecord): boolean {
    const previous = this.history.last()
    this.hasStarted ||= Zxids.equals(record.zxid, this.range.after)
    if (!this.history.add(record)) return false
    // `add` has checked the counters, which proves continuity within an epoch. An epoch change needs a trusted log.
    const isContinuous = record.zxid.epoch === previous.epoch || !Zxids.isBefore(previous, this.wholeSince)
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
  wholeSince: Zxid,
  endMs: number,
): Promise<FoundLog> => {
  try {
    const snapshotBytes = await newestSnapshotBytes(directories)
    let transactions = 0
    let bytes = 0
    for await (const slice of readLogRange(directories, range, wholeSince)) {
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
