/**
 * An open file whose content no longer changes for its reader.
 *
 * A server writes each log from front to back, and overwrites only zeros. All bytes before the last non-zero byte are
 * therefore final, unless the server truncates its history.
 */
import type { Limits } from '../../configuration/limits.js'
import type { ReadableFile } from '../../host/file-system.js'
import { isDamage } from '../error.js'
import { endOfContent, scanLog } from '../log/log-reader.js'
import { LOG_HEADER_SIZE, LOG_RECORD_OVERHEAD, type LogScan, scanRecord } from '../../wire/log.js'
import type { Disk } from './disk.js'

/** The time that a server gets to finish a write. An invalid record that lasts longer is torn or damaged. */
const WRITE_TIMEOUT_MS = 2000
const POLL_MS = 20

export class FrozenFile implements ReadableFile {
  readonly path: string
  /** True once a read has found that the real file has lost some of the content. */
  isShortened = false
  /** The reader sees the real file before this offset, and zeros from there to `length`. */
  private contentEnd: number

  /** The caller owns `file`, and must keep it open. */
  constructor(
    private readonly file: ReadableFile,
    private length: number,
  ) {
    this.path = file.path
    this.contentEnd = length
  }

  readonly size = (): Promise<number> => Promise.resolve(this.length)

  readonly close = (): Promise<void> => Promise.resolve()

  /** Rejects if the file was shortened. That error is no StorageFailure, so that no reader reports it as damage. */
  readonly read = async (target: Uint8Array, length: number, position: number): Promise<number> => {
    const countBefore = (end: number): number => Math.max(0, Math.min(length, end - position))
    const [content, total] = [countBefore(this.contentEnd), countBefore(this.length)]
    if ((await this.file.read(target, content, position)) < content) {
      this.isShortened = true
      throw new Error(`${this.path}: another process has shortened the file`)
    }
    target.fill(0, content, total)
    return total
  }

  /** Hides all later appends to a log. Call it before the first read. */
  async hideAppends(limits: Limits): Promise<void> {
    this.contentEnd = await endOfContent(this.file, limits, 0, this.length)
    // Meanwhile, the server may have preallocated more space, or trimmed it.
    this.length = Math.max(this.contentEnd, await this.file.size())
  }

  /**
   * Lets the log end with the record that the server was still writing during `hideAppends`, if there is one. Only such
   * a record becomes valid later, so a torn or damaged record stays as it is.
   */
  async completeLastRecord(disk: Disk): Promise<void> {
    const offset = await findInvalidRecord(this, disk.limits)
    if (offset === undefined) return
    for (let waitedMs = 0; waitedMs < WRITE_TIMEOUT_MS; waitedMs += POLL_MS) {
      const end = await endOfRecord(this.file, offset)
      if (end !== undefined) {
        this.contentEnd = end
        this.length = Math.max(this.length, end)
        return
      }
      await disk.wait(POLL_MS)
    }
  }
}

/** Returns the offset of the first invalid record. A log is created for its first record, so that one must exist. */
const findInvalidRecord = async (log: ReadableFile, limits: Limits): Promise<number | undefined> => {
  try {
    const { kind, offset } = await scanLog(log, limits, () => true)
    return kind === 'Clean' && offset > LOG_HEADER_SIZE ? undefined : Math.max(offset, LOG_HEADER_SIZE)
  } catch (thrown) {
    if (!isDamage(thrown) || thrown.error.kind !== 'CorruptLog') throw thrown
    // Half a record looks like damage if its data contains a valid record. An invalid file header is always damage.
    return thrown.error.offset > 0 ? thrown.error.offset : undefined
  }
}

/** Returns the offset after the record at `offset`, or undefined if no valid record starts there. */
const endOfRecord = async (log: ReadableFile, offset: number): Promise<number | undefined> => {
  const available = (await log.size()) - offset
  const scan = async (length: number): Promise<LogScan> => {
    const bytes = new Uint8Array(length)
    return scanRecord(bytes.subarray(0, await log.read(bytes, length, offset)), 0, false, available)
  }
  const header = await scan(LOG_RECORD_OVERHEAD)
  const record = header.kind === 'NeedMore' ? await scan(header.end) : header
  return record.kind === 'Record' ? offset + record.next : undefined
}
