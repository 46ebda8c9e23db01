/**
 * Appends records to the transaction log and preallocates its files.
 *
 * A new file is started after every restart, roll and truncation. Each file is named after its first zxid.
 */
import * as path from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { isNext } from '../../core/history.js'
import { equals, type Zxid } from '../../core/zxid.js'
import { Writer } from '../../wire/jute.js'
import { encodeLogHeader, encodeLogRecord, LOG_HEADER_SIZE, scanRecord, setPreviousZxid } from '../../wire/log.js'
import { decodeTransaction } from '../../wire/transaction.js'
import type { File, FileSystem } from '../../host/file-system.js'
import { assert } from '../../host/runtime/assert.js'
import { fileName } from '../files/names.js'
import type { StorageStatistics } from '../statistics.js'

/** The log records of one write, encoded into a reusable buffer that starts with a file header. */
export interface RecordBatch {
  readonly reset: () => void
  /** Appends one payload (header, record, digest) as a log record. */
  readonly add: (payload: Uint8Array) => void
  readonly count: () => number
  /** Returns the total size of the records in bytes. */
  readonly length: () => number
  /** Returns the encoded records. The view is valid until the next `add` or `reset`. */
  readonly records: () => Uint8Array
  /** Returns the records preceded by the header for a new log file. */
  readonly withHeader: () => Uint8Array
}

export const makeRecordBatch = (): RecordBatch => {
  const writer = new Writer()
  let count = 0
  /** Empties the batch, except for the file header. */
  const reset = (): void => {
    writer.reset()
    encodeLogHeader(writer)
    count = 0
  }
  reset()
  return {
    reset,
    add: (payload) => {
      encodeLogRecord(writer, payload)
      count += 1
    },
    count: () => count,
    length: () => writer.length - LOG_HEADER_SIZE,
    records: () => writer.subarray(LOG_HEADER_SIZE),
    withHeader: () => writer.subarray(),
  }
}

/** True if recovery can decode all records of the batch, and they lead from `previous` to `last` without a gap. */
export const isReadable = (batch: RecordBatch, previous: Zxid, last: Zxid): boolean => {
  const bytes = batch.records()
  let zxid = previous
  for (let offset = 0; offset < bytes.length;) {
    const scan = scanRecord(bytes, offset, true, bytes.length)
    if (scan.kind !== 'Record') return false
    const entry = decodeTransaction(scan.payload)
    if (isLeft(entry) || !isNext(zxid, entry.right.zxid)) return false
    zxid = entry.right.zxid
    offset = scan.next
  }
  return equals(zxid, last)
}

export interface LogWriterOptions {
  readonly directory: string
  /** The preallocation increment. 0 disables preallocation. */
  readonly preAllocBytes: number
  /** If false, records are written without an fsync (`forceSync=no`). */
  readonly forceSync: boolean
}

/** As in ZooKeeper, a file is extended when less than this much preallocated space remains. */
const MARGIN_BYTES = 4096

interface OpenLog {
  readonly file: File
  /** The offset after the last record. */
  position: number
  /** The file size, including preallocated space. */
  size: number
}

export class LogWriter {
  private current: OpenLog | undefined
  /** Stays true after a failed append, because the end of the file is then unknown. */
  private isAppending = false

  constructor(
    private readonly fileSystem: FileSystem,
    private readonly options: LogWriterOptions,
    private readonly statistics: StorageStatistics,
  ) {}

  /** True from an append until the next roll. */
  get isOpen(): boolean {
    return this.current !== undefined
  }

  /** Writes the batch and, with `forceSync`, makes it durable. Its first record is `first`, and follows `previous`. */
  async append(batch: RecordBatch, first: Zxid, previous: Zxid): Promise<void> {
    const { directory, forceSync } = this.options
    assert(!this.isAppending, 'an append follows a finished one')
    this.isAppending = true
    const isNewFile = this.current === undefined
    const log = (this.current ??= await this.createLog(first))
    const bytes = isNewFile ? batch.withHeader() : batch.records()
    if (isNewFile && first.epoch > previous.epoch) setPreviousZxid(bytes, previous)
    if (this.needsPreallocation(log, bytes.length)) await this.preallocate(log, bytes.length)
    assert(this.options.preAllocBytes === 0 || log.position + bytes.length < log.size, 'a batch fits the preallocation')
    const startedMs = performance.now()
    await log.file.write(bytes, bytes.length, log.position)
    if (forceSync) this.statistics.fsyncTimes.add(performance.now() - startedMs)
    // The name of a new file must be durable too.
    if (isNewFile) await this.fileSystem.syncDirectory(directory)
    log.position += bytes.length
    // Without preallocation, the write itself has extended the file.
    if (log.position > log.size) this.recordSize(log, log.position)
    this.statistics.records += batch.count()
    this.statistics.groupSizes.add(batch.count())
    this.isAppending = false
  }

  /** Makes the appended records durable. With `forceSync`, they already are. */
  async sync(): Promise<void> {
    if (!this.options.forceSync) await this.current?.file.sync()
  }

  /** Syncs and closes the current file. The next append starts a new one. */
  async roll(): Promise<void> {
    assert(!this.isAppending, 'a roll follows a finished append')
    const log = this.current
    if (log === undefined) return
    await this.sync()
    this.current = undefined
    assert(log.position <= log.size, 'the records end within their file')
    // Trim the preallocated space. This needs no fsync, because the records are already durable.
    if (log.size > log.position) await log.file.truncate(log.position)
    this.recordSize(log, log.position)
    await log.file.close()
  }

  /** Creates an empty log file. Its name is free, because recovery deletes log files without records. */
  private async createLog(first: Zxid): Promise<OpenLog> {
    const location = path.join(this.options.directory, fileName('log', first))
    // A durable write needs one trip to the thread pool. A write and an fsync need two.
    const mode = this.options.forceSync ? 'createDurable' : 'create'
    return { file: await this.fileSystem.open(location, mode), position: 0, size: 0 }
  }

  private needsPreallocation(log: OpenLog, length: number): boolean {
    return this.options.preAllocBytes > 0 && log.position + length + MARGIN_BYTES >= log.size
  }

  /**
   * Extends the file sparsely, without allocating blocks. Appends then leave the file size unchanged, so they store
   * less metadata. The new size need not be durable, because a durable write stores the size that it needs.
   */
  private async preallocate(log: OpenLog, length: number): Promise<void> {
    const endOfWrite = log.position + length
    const isNewFile = log.position === 0
    const sizeBeforeIncrement = isNewFile ? LOG_HEADER_SIZE : Math.max(log.size, endOfWrite)
    this.recordSize(log, Math.max(sizeBeforeIncrement + this.options.preAllocBytes, endOfWrite + MARGIN_BYTES))
    await log.file.truncate(log.size)
  }

  private recordSize(log: OpenLog, size: number): void {
    this.statistics.logBytes += size - log.size
    log.size = size
  }
}
