/**
 * Reads one log file sequentially in bounded memory.
 *
 * A window is the part of the file that is currently buffered. The tail is what follows the last valid record. It is
 * torn if a crash interrupted its write.
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import {
  decodeLogHeader,
  LOG_HEADER_SIZE,
  LOG_RECORD_OVERHEAD,
  type LogScan,
  previousZxidIn,
  scanRecord,
} from '../../wire/log.js'
import { intAt } from '../../wire/jute.js'
import type { Limits } from '../../configuration/limits.js'
import { StorageFailure } from '../error.js'
import type { ReadableFile } from '../../host/file-system.js'
import { classifyTail } from './tail.js'

/** The initial read size, as in snapshots.ts. It grows to `transitBytes`. A larger record is still read whole. */
const FIRST_WINDOW_BYTES = 4096

/**
 * The maximum number of bytes examined after a bad record. A crash can tear only one write, so this limit covers one
 * batch that ends with the largest possible record.
 */
const maxTailBytes = ({ fieldBytes, syncBytes }: Limits): number => fieldBytes + 4 * syncBytes

export interface ScannedRecord {
  readonly zxid: Zxid
  /** The record occupies the file from `offset` up to, but not including, `end`. */
  readonly offset: number
  readonly end: number
  /**
   * The header, record and digest. This view is never overwritten, but retaining it pins a read buffer of up to 1 MiB.
   */
  readonly payload: Uint8Array
  /** The path of the log file. */
  readonly path: string
}

export type LogEnd =
  /** `offset` is the end of the last record, or 0 if the file has no header. */
  | { readonly kind: 'Clean'; readonly offset: number }
  | { readonly kind: 'Torn'; readonly offset: number; readonly reason: string }

/**
 * Calls `onRecord` for each valid record, in order, until the callback returns false. Returns where and how the scan
 * ended. Rejects with a StorageFailure of kind CorruptLog for damage that a crash cannot explain.
 *
 * @param from the offset at which to resume an earlier scan
 */
export const scanLog = async (
  file: ReadableFile,
  limits: Limits,
  onRecord: (record: ScannedRecord) => boolean,
  from = 0,
): Promise<LogEnd> => {
  const size = await file.size()
  const window = makeWindow(file, size, limits.transitBytes)
  if (from > 0) return scanRecords(file, limits, size, window, from, onRecord)
  const header = await window(0, LOG_HEADER_SIZE)
  // If the first write was torn, the header is short or still zero. Test the last byte of the version, which precedes
  // the database id and is never zero in a complete header.
  if (header.length < LOG_HEADER_SIZE || header[LOG_HEADER_SIZE - 1 - DATABASE_ID_SIZE] === 0) {
    return endAt(file, limits, size, 0)
  }
  if (isLeft(decodeLogHeader(header))) {
    throw new StorageFailure({
      kind: 'CorruptLog',
      path: file.path,
      offset: 0,
      reason: 'not a version 2 transaction log',
    })
  }
  return scanRecords(file, limits, size, window, LOG_HEADER_SIZE, onRecord)
}

/** Passes the records from offset `from` to `onRecord`, one window at a time. Returns where and how the scan ended. */
const scanRecords = async (
  file: ReadableFile,
  limits: Limits,
  size: number,
  window: Window,
  from: number,
  onRecord: (record: ScannedRecord) => boolean,
): Promise<LogEnd> => {
  let offset = from
  let needed = LOG_RECORD_OVERHEAD
  for (;;) {
    const { at, scan } = scanWindow(await window(offset, needed), offset, size, file.path, onRecord)
    offset += at
    // A window ends on a record only if `onRecord` stopped the scan.
    if (scan.kind === 'Record') return { kind: 'Clean', offset }
    if (scan.kind !== 'NeedMore') return endAt(file, limits, size, offset)
    // Bound the read by the file size, so that a corrupt length cannot cause a huge allocation.
    needed = Math.min(scan.end - at, size - offset)
  }
}

interface ScannedWindow {
  /** The offset after the last record passed to `onRecord`. */
  readonly at: number
  /** The scan result at that offset, or the last record if `onRecord` returned false. */
  readonly scan: LogScan
}

/**
 * Scans all buffered records synchronously, which is faster than awaiting each one. `offset` is the buffer's position
 * in the file.
 */
const scanWindow = (
  bytes: Uint8Array,
  offset: number,
  size: number,
  path: string,
  onRecord: (record: ScannedRecord) => boolean,
): ScannedWindow => {
  const isLast = offset + bytes.length >= size
  for (let at = 0; ;) {
    const scan = scanRecord(bytes, at, isLast, size)
    if (scan.kind !== 'Record') return { at, scan }
    const { next, payload } = scan
    const record = { zxid: zxidOf(payload), offset: offset + at, end: offset + next, payload, path }
    at = next
    if (!onRecord(record)) return { at, scan }
  }
}

/** A file header ends with an 8-byte database id, which directly follows the version. */
const DATABASE_ID_SIZE = 8

/** In a transaction header the zxid follows session id (8 bytes) and cxid (4 bytes). */
const zxidOf = (payload: Uint8Array): Zxid =>
  payload.length < 20 ? Zxids.ZERO : Zxids.zxid(intAt(payload, 12), intAt(payload, 16) >>> 0)

/** Classifies the bytes from `offset` to the end of the file. Rejects if they are corrupt. */
const endAt = async (file: ReadableFile, limits: Limits, size: number, offset: number): Promise<LogEnd> => {
  const length = (await endOfContent(file, limits, offset, size)) - offset
  const bytes = new Uint8Array(Math.min(length, maxTailBytes(limits)))
  await file.read(bytes, bytes.length, offset)
  const tail = classifyTail(bytes, offset)
  if (tail.kind === 'Empty') return { kind: 'Clean', offset }
  const reason = bytes.length < length ? `more than ${bytes.length} bytes follow the invalid record` : tail.reason
  if (tail.kind === 'Torn' && bytes.length === length) return { kind: 'Torn', offset, reason }
  const tornBytes = tail.kind === 'Torn' || tail.hasLostSector ? length : undefined
  throw new StorageFailure({ kind: 'CorruptLog', path: file.path, offset, reason, tornBytes })
}

/** Returns the zxid that precedes the file's first record, or ZERO if its header does not say. */
export const previousZxidOf = async (file: ReadableFile): Promise<Zxid> => {
  const header = new Uint8Array(LOG_HEADER_SIZE)
  await file.read(header, header.length, 0)
  return previousZxidIn(header)
}

/** Returns the position after the last non-zero byte between `offset` and `size`, or `offset` if all are zero. */
export const endOfContent = async (
  file: ReadableFile,
  limits: Limits,
  offset: number,
  size: number,
): Promise<number> => {
  const chunk = new Uint8Array(Math.min(limits.transitBytes, size - offset))
  const zeros = Buffer.alloc(chunk.length)
  for (let end = size; end > offset; end -= chunk.length) {
    const start = Math.max(offset, end - chunk.length)
    const lastUsed = lastNonZero(chunk, await file.read(chunk, end - start, start), zeros)
    if (lastUsed >= 0) return start + lastUsed + 1
  }
  return offset
}

/** Returns the index of the last non-zero byte among the first `length`, or -1 if all are zero. */
const lastNonZero = (bytes: Uint8Array, length: number, zeros: Buffer): number => {
  // Most chunks are preallocated zeros, and a native comparison is much faster than a loop.
  if (zeros.subarray(0, length).equals(bytes.subarray(0, length))) return -1
  let index = length - 1
  while (index >= 0 && bytes[index] === 0) index -= 1
  return index
}

/**
 * A forward-only read buffer. Returns the bytes that start at `offset`. `needed` is the minimum number to return,
 * unless the file ends first.
 * Returned bytes are never overwritten, so recovery can retain records without copying them.
 */
type Window = (offset: number, needed: number) => Promise<Uint8Array>

/** Creates a read buffer over a file. The read size doubles with each refill, up to `maxBytes`. */
const makeWindow = (file: ReadableFile, size: number, maxBytes: number): Window => {
  let bytes = new Uint8Array(0)
  let from = 0
  let filled = 0
  let length = Math.min(FIRST_WINDOW_BYTES, maxBytes)
  return async (offset, needed) => {
    // The buffer holds `filled` bytes from file offset `from`. Refill it if the request extends beyond them.
    if (offset + needed > from + filled) {
      bytes = new Uint8Array(Math.max(needed, Math.min(length, size - offset)))
      from = offset
      filled = await file.read(bytes, bytes.length, offset)
      length = Math.min(2 * length, maxBytes)
    }
    return bytes.subarray(offset - from, filled)
  }
}
