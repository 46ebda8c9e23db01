/**
 * Classifies the bytes after the last valid log record as empty, torn or damaged (RECV-11).
 *
 * Recovery truncates a record that a crash can explain. Any other invalid record makes the history incomplete (RECV-15).
 *
 * A crash leaves a prefix of a write or a subset of its sectors. The missing bytes are zero or lie beyond the end of
 * the file. Two patterns count as damage:
 * - A valid record follows the bad one. A crash explains this only if a sector of the bad record is zero.
 *   logs.ts then decides whether the last write can have included both.
 * - The header is invalid, or the record is complete but some of its bytes are wrong.
 */
import { checksumsIn, LOG_HEADER_SIZE, LOG_RECORD_OVERHEAD, resynchronize, scanRecord } from '../wire/log.js'

export type Tail =
  | { readonly kind: 'Empty' }
  | { readonly kind: 'Torn'; readonly reason: string }
  | { readonly kind: 'Damaged'; readonly reason: string; readonly hasLostSector: boolean }

/** The number of bytes that a disk writes atomically. */
const SECTOR = 512
/** An 8-byte checksum and a 4-byte length precede the payload. A 1-byte end marker follows it. */
const PAYLOAD_START = LOG_RECORD_OVERHEAD - 1
/** The first four bytes of a record are always zero. */
const CHECKSUM_START = 4
const END_MARK = 0x42

/**
 * Classifies a log tail (RECV-11).
 * @param bytes the file content from the first bad record to the last non-zero byte
 * @param offset the position of `bytes` in the file
 */
export const classifyTail = (bytes: Uint8Array, offset: number): Tail => {
  if (bytes.length === 0) return { kind: 'Empty' }
  const nextValidRecord = resynchronize(bytes, 1, bytes.length)
  const reason = describeBadRecord(bytes)
  if (nextValidRecord !== undefined) {
    return {
      kind: 'Damaged',
      reason: `${reason}, and a valid record follows at offset ${offset + nextValidRecord}`,
      hasLostSector: hasLostSector(bytes, offset, nextValidRecord),
    }
  }
  const damage = damageOfWholeRecord(bytes, offset)
  return damage === undefined ? { kind: 'Torn', reason } : { kind: 'Damaged', reason: damage, hasLostSector: false }
}

/** Describes why the record at the start of `bytes` is invalid. */
const describeBadRecord = (bytes: Uint8Array): string => {
  const scan = scanRecord(bytes, 0, true, bytes.length)
  switch (scan.kind) {
    case 'Torn':
      return scan.reason === 'CutOff' ? 'it is incomplete' : 'its end marker is missing'
    case 'Corrupt':
      return scan.reason === 'Length' ? 'its length is invalid' : 'its checksum does not match'
    case 'End':
      return 'its header is missing'
    case 'Record':
    case 'NeedMore':
      return 'it is not readable'
  }
}

/** Describes the damage in a fully written last record. Returns undefined if the record was only partially written. */
const damageOfWholeRecord = (bytes: Uint8Array, offset: number): string | undefined => {
  // No record is this short. The bytes may also be the torn header of the file.
  if (bytes.length < LOG_HEADER_SIZE) return undefined
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  // The header is four zero bytes, the Adler-32 of the payload, and the payload length at offset 8.
  // Missing bytes are zero, so they cannot make the length negative.
  if (view.getUint32(0) !== 0 || view.getInt32(8) < 0) return 'its header is invalid'
  const checksumOf = checksumsIn(bytes)
  const checksumFits = (end: number): boolean => view.getUint32(CHECKSUM_START) === checksumOf(PAYLOAD_START, end)
  const last = bytes.length - 1
  // The checksum matches the bytes up to some end marker, so the length field must be wrong. A torn record may follow.
  for (let at = bytes.indexOf(END_MARK, LOG_RECORD_OVERHEAD); at >= 0; at = bytes.indexOf(END_MARK, at + 1))
    if (checksumFits(at)) return 'its length does not match its content'
  const end = PAYLOAD_START + view.getUint32(8)
  // Missing bytes or a zeroed sector show an interrupted write, not damage.
  if (end > last || hasLostSector(bytes, offset, bytes.length)) return undefined
  return checksumFits(end) ? 'its end marker is wrong' : 'its checksum does not match'
}

/** True if the first record overlaps a zeroed sector. The record ends where its length says, and before `limit`. */
const hasLostSector = (bytes: Uint8Array, offset: number, limit: number): boolean => {
  const length = new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getUint32(8)
  const end = Math.min(limit, LOG_RECORD_OVERHEAD + length)
  for (let start = 0; start < end; start = nextSector(start, offset)) {
    const stop = nextSector(start, offset)
    if (stop > CHECKSUM_START && bytes.subarray(start, stop).every((byte) => byte === 0)) return true
  }
  return false
}

/** Returns the index at which the sector after index `start` begins. `offset` is the buffer's position in the file. */
const nextSector = (start: number, offset: number): number =>
  (Math.floor((start + offset) / SECTOR) + 1) * SECTOR - offset
