/** Only bytes that a crash can leave count as torn, because recovery truncates them (RECV-11). */
import { expect, test } from 'vitest'
import { classifyTail } from '../../../src/storage/log/tail.js'
import { LOG_HEADER_SIZE } from '../../../src/wire/log.js'
import { logOf } from '../../support/log-files.js'
import { entry, flipped, withDigest } from '../support/harness.js'

const recordOf = (payload: Uint8Array): Uint8Array => Uint8Array.from(logOf([payload]).subarray(LOG_HEADER_SIZE))
const join = (...parts: readonly Uint8Array[]): Uint8Array => Uint8Array.from(Buffer.concat(parts))
const zeroed = (bytes: Uint8Array, from: number, to: number): Uint8Array => bytes.slice().fill(0, from, to)
const wrongAt = (bytes: Uint8Array, index: number): Uint8Array => flipped(bytes, 8 * index)

/** A record has 4 zero bytes, the checksum at 4, the length at 8, the payload at 12, and an end marker. */
const RECORD = recordOf(entry(1, 1, 1200).transaction.bytes)
const MARKER = RECORD.length - 1
const PREFIX = RECORD.subarray(0, 300)
const SMALL = recordOf(entry(1, 1).transaction.bytes)
/** Its data consists of the byte of the end marker. */
const WITH_MARKERS = recordOf(entry(1, 0x41, 100).transaction.bytes)
/** Its payload ends with a digest: a 4-byte version and an 8-byte value. */
const WITH_DIGEST = recordOf(withDigest(entry(1, 1), 7n).transaction.bytes)
/** Its data fills a sector with zeros. */
const WITH_ZEROS = recordOf(zeroed(entry(1, 1, 1200).transaction.bytes, 100, 1100))

/** It links to the zxid 1:300. */
const FILE_HEADER = Uint8Array.from(Buffer.from('5a4b4c4700000002000000010000012c', 'hex'))

const TORN = { kind: 'Torn' }
const DAMAGED = { kind: 'Damaged', hasLostSector: false }
/** A torn batch can explain this damage. */
const LOST_SECTOR = { kind: 'Damaged', hasLostSector: true }

test.each<[string, Uint8Array, object]>([
  ['no bytes', new Uint8Array(0), { kind: 'Empty' }],
  ['a part of a header', RECORD.subarray(0, 8), TORN],
  ['a part of the header of a file', FILE_HEADER.subarray(0, LOG_HEADER_SIZE - 1), TORN],
  ['a prefix of a record', PREFIX, TORN],
  ['a prefix that contains end markers', WITH_MARKERS.subarray(0, 100), TORN],
  ['a record without its end marker', RECORD.subarray(0, MARKER), TORN],
  ['a record with a lost sector', zeroed(RECORD, 512, 1024), TORN],
  ['a wrong first byte', wrongAt(RECORD, 0), DAMAGED],
  ['an overwritten record', new Uint8Array(SMALL.length).fill(0xee), DAMAGED],
  ['a wrong checksum', wrongAt(RECORD, 5), DAMAGED],
  ['a wrong payload', wrongAt(RECORD, 100), DAMAGED],
  ['a wrong end marker', wrongAt(RECORD, MARKER), DAMAGED],
  ['a wrong payload and end marker', wrongAt(wrongAt(RECORD, 100), MARKER), DAMAGED],
  [
    'zeros at the end of a record, before other bytes of their sector',
    join(zeroed(RECORD, MARKER - 8, MARKER + 1), PREFIX),
    DAMAGED,
  ],
  ['zeros that fill no sector', zeroed(RECORD, 513, 1024), DAMAGED],
  ['a wrong length', wrongAt(RECORD, 11), DAMAGED],
  ['a negative length', flipped(RECORD, 8 * 8 + 7), DAMAGED],
  ['a wrong checksum and a negative length', RECORD.slice().fill(0xff, 4, 12), DAMAGED],
  ['a wrong length and digest version', wrongAt(wrongAt(WITH_DIGEST, 10), WITH_DIGEST.length - 10), DAMAGED],
  ['garbage from the checksum on', RECORD.slice().fill(0x11, 4), DAMAGED],
  ['a wrong length of a payload with end markers', wrongAt(WITH_MARKERS, 10), DAMAGED],
  ['a wrong length before a torn record', join(wrongAt(RECORD, 11), PREFIX), DAMAGED],
  ['a much larger length before a torn record', join(flipped(RECORD, 8 * 10 + 3), PREFIX), DAMAGED],
  ['a wrong payload before a record with a lost sector', zeroed(join(wrongAt(SMALL, 50), RECORD), 512, 1024), DAMAGED],
  ['a prefix before a valid record', join(PREFIX, RECORD), DAMAGED],
  ['a prefix before a valid record and zeros', join(PREFIX, SMALL, new Uint8Array(1024), PREFIX), DAMAGED],
  ['a wrong length of zeroed data before a valid record', join(flipped(WITH_ZEROS, 8 * 9), SMALL), DAMAGED],
  ['a lost sector before a valid record', join(zeroed(RECORD, 512, 1024), SMALL), LOST_SECTOR],
  ['a lost header before a valid record', join(zeroed(RECORD, 0, 512), SMALL), LOST_SECTOR],
])('classifies %s', (_, bytes, expected) => {
  expect(classifyTail(bytes, 0)).toMatchObject(expected)
})

test.each<[string, Uint8Array, number, object]>([
  ['zeros that are a sector of the file', zeroed(RECORD, 412, 924), 612, TORN],
  ['zeros that span two sectors of the file', zeroed(RECORD, 512, 1024), 612, DAMAGED],
  ['a sector with only the bytes that are always zero', wrongAt(RECORD, 100), 508, DAMAGED],
  ['a lost sector with one byte of the checksum', zeroed(RECORD, 0, 5), 507, TORN],
  [
    'a lost sector directly after a wrong record',
    join(wrongAt(SMALL, 50), zeroed(RECORD, 0, 512)),
    512 - SMALL.length,
    DAMAGED,
  ],
])('classifies %s by their position in the file', (_, bytes, offset, expected) => {
  expect(classifyTail(bytes, offset)).toMatchObject(expected)
})
