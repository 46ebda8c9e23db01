/** Verifies, replays and truncates the sequence of log files in a directory. */
import type { LogAtLevel } from '../../host/runtime/log.js'
import * as path from 'node:path'
import { isNext } from '../../core/history.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { LOG_HEADER_SIZE, MAXIMUM_LOG_PAYLOAD, setPreviousZxid } from '../../wire/log.js'
import type { Host } from '../../host/host.js'
import { type Damage, isDamage, StorageFailure } from '../error.js'
import type { File, FileSystem } from '../../host/file-system.js'
import { removeDurably, withFile } from '../files/file-operations.js'
import { type LogEnd, previousZxidOf, scanLog, type ScannedRecord } from './log-reader.js'
import { filesOf, type NamedFile } from '../files/names.js'

export interface LogDirectory {
  readonly host: Pick<Host, 'limits'>
  readonly fileSystem: FileSystem
  readonly directory: string
  readonly log: LogAtLevel
}

/** Returns the log files that may contain records after `base`, oldest first. */
export const logsAfter = (base: Zxid, names: readonly string[]): readonly NamedFile[] => {
  const files = filesOf('log', names)
  // Files are named after their first zxid, so this file is the one that would hold the record after `base`.
  const last = files.findLastIndex((file) => !Zxids.isAfter(file.zxid, Zxids.next(base)))
  return files.slice(Math.max(0, last))
}

export interface ReplayedLogs {
  /** The last zxid, or `base` if no record follows it. */
  readonly last: Zxid
  /** False if the logs are absent or end before `base`. */
  readonly reachesBase: boolean
  /** The damage that ended the replay. */
  readonly failure: Damage | undefined
  /** The ends of the files before any damage. */
  readonly ends: readonly FileEnd[]
}

/** The most that a crash can have torn in the newest log. The caller checks that the recorded commit remains (RECV-11). */
export type Tear =
  /** No recorded commit shows where the last write began, so no valid record may follow. */
  | 'Record'
  /** The last write may lack any of its sectors. */
  | 'Batch'
  /** With `forceSync=no`, no write after the recorded commit was synced. */
  | 'Tail'

/** Passes every record after `base` to `onRecord`, in order, until a record is corrupt or missing. */
export const replayLogs = async (
  logs: LogDirectory,
  base: Zxid,
  tear: Tear,
  onRecord: (record: ScannedRecord) => void,
): Promise<ReplayedLogs> => {
  let failure: Damage | undefined
  const history = new LogSequence(logs, base)
  const ends: FileEnd[] = []
  const files = logsAfter(base, await logs.fileSystem.list(logs.directory))
  try {
    for (const file of files)
      ends.push(await replayFile(logs, file, history, file === files.at(-1) ? tear : 'Record', onRecord))
  } catch (thrown) {
    if (!isDamage(thrown)) throw thrown
    failure = thrown.error
  }
  const reachesBase = ends.some(({ last }) => last !== undefined && !Zxids.isBefore(last.zxid, base))
  return { last: history.last, reachesBase, failure, ends }
}

/** Truncates torn tails and makes the logs durable (RECV-11, RECV-12). Must not be called after a failure. */
export const repairTails = async (logs: LogDirectory, ends: readonly FileEnd[]): Promise<void> => {
  const newest = ends.findLast(({ last }) => last !== undefined)
  for (const end of ends) await repairTail(logs, end, end === newest)
  await logs.fileSystem.syncDirectory(logs.directory)
}

export interface FileEnd {
  readonly location: string
  readonly end: LogEnd
  /** The last valid record, if the file has one. */
  readonly last: Pick<ScannedRecord, 'zxid' | 'offset'> | undefined
  /** The preceding zxid, if the file starts an epoch and its header does not name it, as in Apache ZooKeeper's logs. */
  readonly missingLink: Zxid | undefined
}

/**
 * Adds the records of one file to the history, and passes the new ones to `onRecord`. Returns what `repairTails` needs
 * to know about the file. Rejects with a StorageFailure if the records do not continue the history, or if the file has
 * damage that a crash cannot explain.
 */
const replayFile = async (
  logs: LogDirectory,
  file: NamedFile,
  history: LogSequence,
  tear: Tear,
  onRecord: (record: ScannedRecord) => void,
): Promise<FileEnd> => {
  const previous = history.last
  let last: FileEnd['last']
  let end: LogEnd
  try {
    end = await history.scan(file, (record) => {
      last = { zxid: record.zxid, offset: record.offset }
      if (history.add(record)) onRecord(record)
      return true
    })
  } catch (thrown) {
    if (!isDamage(thrown) || thrown.error.kind !== 'CorruptLog') throw thrown
    // The scan has stopped at an invalid record. It is the end of the log only if a crash can have torn it.
    const { offset, reason, tornBytes } = thrown.error
    const invalidZxid = last === undefined ? file.zxid : Zxids.next(last.zxid)
    // A record that the snapshot or an earlier log contains was durable.
    const wasDurable = !Zxids.isAfter(invalidZxid, history.last)
    const looksTorn = tornBytes !== undefined && tornBytes <= maxTornBytes(logs, tear)
    if (wasDurable || !looksTorn) throw thrown
    end = { kind: 'Torn', offset, reason }
  }
  // Counters restart in each epoch, so only the header can show that the previous log has lost its end. If the header
  // lacks that link, `repairTails` adds it. A zxid with counter 0 names a snapshot, so no log precedes this one.
  const followsOlderEpoch = previous.counter > 0 && previous.epoch < file.zxid.epoch
  const missingLink = followsOlderEpoch && !history.hasHeaderLink(previous) ? previous : undefined
  return { location: path.join(logs.directory, file.name), end, last, missingLink }
}

/** Returns the longest tail that a torn write can leave. `scanLog` has already accepted a single torn record. */
const maxTornBytes = ({ host }: LogDirectory, tear: Tear): number =>
  ({ Record: 0, Batch: host.limits.syncBytes + MAXIMUM_LOG_PAYLOAD, Tail: Infinity })[tear]

/**
 * Checks that log files continue a history without a gap (RECV-15.1). Recovery, synchronization, truncation and backup
 * all read logs through this class. ZooKeeper can leave a torn record at the end of an older file. That is accepted if
 * the next file continues without a gap.
 */
export class LogSequence {
  /** The zxid of the last added record, or `base`. */
  last: Zxid
  /** The zxid that the header of the current file names as its predecessor, or ZERO. */
  private named = Zxids.ZERO
  /** The last counter read in each epoch. */
  private readonly counters = new Map<number, number>()

  constructor(
    private readonly logs: LogDirectory,
    private readonly base: Zxid,
  ) {
    this.last = base
  }

  /**
   * Scans the next file like `scanLog`. The callback must pass each record that it uses to `add`. Rejects with a
   * StorageFailure if the file does not match its name, or if its header shows that earlier records are missing.
   */
  scan({ name, zxid }: NamedFile, onRecord: (record: ScannedRecord) => boolean, from = 0): Promise<LogEnd> {
    return withFile(this.logs.fileSystem, path.join(this.logs.directory, name), async (file) => {
      if (from === 0) this.named = await previousZxidOf(file)
      if (Zxids.isAfter(this.named, this.last) && Zxids.isAfter(zxid, this.last))
        throw new StorageFailure({ kind: 'BrokenHistory', path: file.path, offset: 0, previous: this.last, zxid })
      const onNamedRecord = (record: ScannedRecord): boolean => {
        if (record.offset > LOG_HEADER_SIZE || Zxids.equals(record.zxid, zxid)) return onRecord(record)
        const reason = `its first record is ${Zxids.show(record.zxid)}, which does not match its name`
        throw new StorageFailure({ kind: 'CorruptFile', path: file.path, reason })
      }
      return scanLog(file, this.logs.host.limits, onNamedRecord, from)
    })
  }

  /**
   * Returns true for the next record and false for a duplicate. Throws if the counters show a gap (BCAST-1).
   *
   * Before ZooKeeper 3.9.3, a follower may log records again after a failed synchronization (ZOOKEEPER-4394). Skipping
   * these duplicates is safe, because a zxid identifies exactly one transaction.
   */
  add({ zxid, offset, path: location }: ScannedRecord): boolean {
    const read = this.counters.get(zxid.epoch)
    if (!Zxids.isAfter(zxid, this.base) || (read !== undefined && zxid.counter <= read)) return false
    if (!isNext(this.last, zxid))
      throw new StorageFailure({ kind: 'BrokenHistory', path: location, offset, previous: this.last, zxid })
    this.last = zxid
    this.counters.set(zxid.epoch, zxid.counter)
    return true
  }

  /** True if the header of the current file names `previous` as the zxid before its first record. */
  hasHeaderLink(previous: Zxid): boolean {
    return Zxids.equals(this.named, previous)
  }

  /** True if the record directly follows `previous` in the same file, or the file's header names `previous`. */
  isLinked(previous: Zxid, { offset }: ScannedRecord): boolean {
    return offset > LOG_HEADER_SIZE || this.hasHeaderLink(previous)
  }
}

/** Truncates a torn record and fsyncs the file. Deletes a file without records, so that its name can be reused. */
const repairTail = async (logs: LogDirectory, found: FileEnd, isNewest: boolean): Promise<void> => {
  const { location, end, last, missingLink } = found
  if (end.kind === 'Torn') {
    logs.log(
      'warn',
      `${location}: offset ${end.offset}: truncating a torn write at this record: ${end.reason}`,
      'log.torn',
    )
  }
  if (last === undefined) {
    logs.log('info', `${location}: deleting this log file because it has no records`, 'log.removed')
    return logs.fileSystem.remove(location)
  }
  const { syncBytes } = logs.host.limits
  await withFile(logs.fileSystem, location, async (file) => {
    if (end.kind === 'Torn') await file.truncate(end.offset)
    // The last change may have been a truncation whose fsync failed, so that is repeated too.
    else if (isNewest) await file.truncate(await file.size())
    if (isNewest) await rewrite(file, Math.max(0, last.offset - syncBytes - LOG_HEADER_SIZE), end.offset)
    if (missingLink !== undefined) await link(file, missingLink)
    await file.sync()
  })
}

/** Names the preceding zxid in the header, so that a later recovery notices if the previous log has lost its end. */
const link = async (file: File, previous: Zxid): Promise<void> => {
  const header = new Uint8Array(LOG_HEADER_SIZE)
  await file.read(header, header.length, 0)
  setPreviousZxid(header, previous)
  await file.write(header, header.length, 0)
}

/**
 * Writes a range of the file again, so that the next fsync stores it (RECV-12). After a failed fsync, Linux keeps the
 * last batch readable in its cache, but treats it as already written.
 */
const rewrite = async (file: File, from: number, to: number): Promise<void> => {
  const bytes = new Uint8Array(to - from)
  await file.write(bytes, await file.read(bytes, bytes.length, from), from)
}

/** The file changes that truncate the history at a given zxid. */
interface TruncationPlan {
  /** The file to shorten and its new size. Undefined if no file needs to be shortened. */
  readonly file: { readonly name: string; readonly end: number } | undefined
  /** The last zxid that the truncation keeps. */
  readonly zxid: Zxid
  /** The files to delete, newest first. */
  readonly later: readonly string[]
}

/**
 * Plans a truncation at the first record after `point`. Scans the records instead of relying on file names, because a
 * log may repeat earlier records. Rejects with a StorageFailure if the records before `point` have a gap.
 *
 * @param base the zxid of a snapshot at or before `point`
 */
export const planTruncation = async (logs: LogDirectory, base: Zxid, point: Zxid): Promise<TruncationPlan> => {
  const files = logsAfter(base, await logs.fileSystem.list(logs.directory))
  const history = new LogSequence(logs, base)
  for (const [index, scanned] of files.entries()) {
    let end = 0
    let isBeyond = false
    await history.scan(scanned, (record) => {
      isBeyond = Zxids.isAfter(record.zxid, point)
      if (isBeyond) return false
      history.add(record)
      end = record.end
      return true
    })
    if (!isBeyond) continue
    // `end` is 0 if this file keeps no record. It is then deleted instead of shortened.
    const later = files.slice(end === 0 ? index : index + 1).map((file) => file.name)
    return { file: end === 0 ? undefined : { name: scanned.name, end }, zxid: history.last, later: later.toReversed() }
  }
  return { file: undefined, zxid: history.last, later: [] }
}

/**
 * Truncates the logs, newest file first, and makes each deletion durable before the next. A crash therefore leaves a
 * history without gaps that extends at least to the truncation point.
 */
export const truncateLogs = async (logs: LogDirectory, plan: TruncationPlan): Promise<void> => {
  const { fileSystem, directory } = logs
  for (const name of plan.later) await removeDurably(fileSystem, directory, name)
  const { file } = plan
  if (file === undefined) return
  await withFile(fileSystem, path.join(directory, file.name), async (opened) => {
    await opened.truncate(file.end)
    await opened.sync()
  })
}
