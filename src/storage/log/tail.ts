/**
 * Classifies the bytes after the last valid log record as empty, torn or damaged (RECV-11).
 *
 * Recovery truncates a record that a crash can explain. Any other invalid record makes the history incomplete (RECV-15).
 *
 * A crash leaves a prefix of a write or a subset of its sectors. The missing bytes are zero or lie beyond the end of
 * the file, and all other bytes are right. Two patterns therefore count as damage:
 * - One of those other bytes is wrong. The payload determines the frame around it: checksum, length and end marker.
 *   A transaction also encodes its own extent, so a wrong length cannot make a whole record look incomplete.
 * - A valid record follows the bad one. A crash explains this only if a sector of the bad record is zero.
 *   logs.ts then decides whether the last write can have included both.
 *
 * docs/data-directory.md lists the damage that still looks like a torn write.
 */
import { int, intAt } from '../../wire/jute.js'
import { adler32, LOG_HEADER_SIZE, LOG_RECORD_OVERHEAD, resynchronize, scanRecord } from '../../wire/log.js'
import { measureTransaction, type TransactionExtent } from '../../wire/transaction.js'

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
const LENGTH_START = 8
const END_MARK = 0x42

/** The bytes of a tail, and their position in the file. */
interface TailBytes {
  readonly bytes: Uint8Array
  readonly offset: number
}

/**
 * Classifies a log tail (RECV-11).
 * @param bytes the file content from the first bad record to the last non-zero byte
 * @param offset the position of `bytes` in the file
 */
export const classifyTail = (bytes: Uint8Array, offset: number): Tail => {
  if (bytes.length === 0) return { kind: 'Empty' }
  const tail = { bytes, offset }
  const damage = findDamage(tail)
  const reason = damage ?? describeBadRecord(bytes)
  const nextValidRecord = resynchronize(bytes, 1, bytes.length)
  if (nextValidRecord === undefined)
    return damage === undefined ? { kind: 'Torn', reason } : { kind: 'Damaged', reason, hasLostSector: false }
  const end = LOG_RECORD_OVERHEAD + intAt(bytes, LENGTH_START)
  return {
    kind: 'Damaged',
    reason: `${reason}, and a valid record follows at offset ${offset + nextValidRecord}`,
    hasLostSector: damage === undefined && mayBeLost(tail, CHECKSUM_START, Math.min(end, nextValidRecord)),
  }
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

/**
 * Describes what is wrong with the first record in the bytes that no crash can have lost. Returns undefined if a crash
 * explains the record.
 */
const findDamage = (tail: TailBytes): string | undefined => {
  const { bytes } = tail
  // No record is this short. The bytes may also be the torn header of the file.
  if (bytes.length < LOG_HEADER_SIZE) return undefined
  // Lost bytes are zero, so they cannot make the length negative.
  if (intAt(bytes, 0) !== 0 || intAt(bytes, LENGTH_START) < 0) return 'its header is invalid'
  const extent = measureTransaction(bytes.subarray(PAYLOAD_START))
  const end = endByContent(tail, extent) ?? endByLength(tail)
  if (end === undefined) return undefined
  if (contradicts(tail, LENGTH_START, int.encode(end - PAYLOAD_START))) return 'its length does not match its content'
  if (contradicts(tail, end, Uint8Array.of(END_MARK))) return 'its end marker is wrong'
  if (mayBeLost(tail, PAYLOAD_START, Math.min(end, bytes.length))) return undefined
  if (end > bytes.length) return canHaveLength(extent, end - PAYLOAD_START) ? undefined : 'its content is invalid'
  return contradicts(tail, CHECKSUM_START, int.encode(checksumOf(bytes, end)))
    ? 'its checksum does not match'
    : undefined
}

/** Returns whether the measured bytes can be a prefix of a transaction of this length. */
const canHaveLength = (extent: TransactionExtent, length: number): boolean =>
  extent.kind === 'Whole' || (extent.kind === 'Prefix' && extent.minimumLength <= length)

/** Returns where the payload ends according to the transaction in it, or undefined if a crash can have changed that. */
const endByContent = (tail: TailBytes, extent: TransactionExtent): number | undefined => {
  if (extent.kind !== 'Whole') return undefined
  const { bytes } = tail
  const end = PAYLOAD_START + extent.length
  // A zero may start the optional digest. Any other byte is the end marker, even a wrong one.
  if ((bytes[end] ?? 0) === 0) return undefined
  const isInDoubt = extent.isAmbiguous || mayBeLost(tail, PAYLOAD_START, end)
  return isInDoubt && checksumOf(bytes, end) !== intAt(bytes, CHECKSUM_START) ? undefined : end
}

/** Returns where the payload ends according to the length field, or undefined if a crash can have changed that. */
const endByLength = (tail: TailBytes): number | undefined =>
  mayBeLost(tail, LENGTH_START, PAYLOAD_START) ? undefined : PAYLOAD_START + intAt(tail.bytes, LENGTH_START)

/** Returns the checksum of the payload that ends at `end`, as a signed integer. */
const checksumOf = (bytes: Uint8Array, end: number): number => adler32(bytes, 1, PAYLOAD_START, end) | 0

/** Returns whether the bytes at `start` differ from `expected` in a place that no crash can have lost. */
const contradicts = (tail: TailBytes, start: number, expected: Uint8Array): boolean =>
  expected.some(
    (byte, index) => tail.bytes[start + index] !== byte && !mayBeLost(tail, start + index, start + index + 1),
  )

/** Returns whether a byte in the range lies after the last non-zero byte, or in a sector that is entirely zero. */
const mayBeLost = ({ bytes, offset }: TailBytes, start: number, end: number): boolean => {
  if (end > bytes.length) return true
  // The tail's first sector starts with earlier records, which a lost write leaves in place.
  for (let sector = start - ((offset + start) % SECTOR); sector < end; sector += SECTOR)
    if (bytes.subarray(Math.max(0, sector), sector + SECTOR).every((byte) => byte === 0)) return true
  return false
}
