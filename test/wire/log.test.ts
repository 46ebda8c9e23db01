// Tests that log records round-trip, and that the scanner distinguishes a torn tail from corruption.
import { deflateSync } from 'node:zlib'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  adler32,
  checksumsIn,
  decodeLogHeader,
  encodeLogHeader,
  encodeLogRecord,
  previousZxidIn,
  resynchronize,
  scanRecord,
  setPreviousZxid,
} from '../../src/wire/log.js'
import { zxid } from '../../src/core/zxid.js'
import { encodeTransaction } from '../../src/wire/transaction.js'
import { entry } from './arbitraries.js'
import { encoded, toHex, value } from './support.js'

const payload = (counter: number): Uint8Array =>
  encodeTransaction(zxid(1, counter), {
    sessionId: 5n,
    cxid: counter,
    timeMs: 1,
    record: { type: 'createSession', timeoutMs: counter },
    digest: 0n,
  })

const fileOf = (payloads: readonly Uint8Array[], padding = 0): Uint8Array =>
  encoded((writer) => {
    encodeLogHeader(writer)
    for (const each of payloads) encodeLogRecord(writer, each)
    writer.raw(new Uint8Array(padding))
  })

/** Returns all payloads and the result that ended the scan. */
const scanAll = (file: Uint8Array): { payloads: readonly Uint8Array[]; end: unknown; offset: number } => {
  const payloads: Uint8Array[] = []
  for (let offset = value(decodeLogHeader(file)); ;) {
    const scan = scanRecord(file, offset, true)
    if (scan.kind !== 'Record') return { payloads, end: scan, offset }
    payloads.push(scan.payload)
    offset = scan.next
  }
}

const three = [payload(1), payload(2), payload(3)]
/** The header takes 16 bytes, and each record takes 61. */
const startOf = (index: number): number => 16 + 61 * index

test('writes the expected header and starts the second record at offset 77', () => {
  const file = fileOf(three)
  expect(toHex(file.subarray(0, 16))).toBe('5a4b4c47000000020000000000000000')
  const scan = scanRecord(file, 16, true)
  expect(scan.kind === 'Record' && scan.next).toBe(77)
})

test('stores the preceding zxid in a header that stays valid (RECV-15)', () => {
  const [file, previous] = [fileOf(three), zxid(3, 0xfffffffe)]
  setPreviousZxid(file, previous)
  expect([previousZxidIn(file), scanAll(file).payloads]).toEqual([previous, three])
})

test.each([
  [31, 'Record', undefined],
  [32, 'Record', 16],
  [40, 'Record', 16],
  [41, 'Corrupt', undefined],
])(
  'scans a last payload of %i bytes as %s at a limit of 40, and searches only for transactions',
  (length, kind, at) => {
    const file = fileOf([new Uint8Array(length).fill(1)], length < 32 ? 1 : 0)
    expect([scanRecord(file, 16, true, 40).kind, resynchronize(file, 0, 40)]).toEqual([kind, at])
  },
)

test('round-trips records with or without padding', () =>
  fc.assert(
    fc.property(fc.array(entry, { maxLength: 5 }), fc.nat(40), (entries, padding) => {
      const payloads = entries.map(({ transaction }) => transaction.bytes)
      const { payloads: read, end } = scanAll(fileOf(payloads, padding))
      expect(read).toEqual(payloads)
      expect(end).toEqual({ kind: 'End', reason: padding === 0 ? 'EndOfFile' : 'Padding' })
    }),
  ))

test('returns NeedMore until a record is complete, for any read size', () =>
  fc.assert(
    fc.property(fc.array(entry, { minLength: 1, maxLength: 5 }), fc.integer({ min: 1, max: 50 }), (entries, step) => {
      const payloads = entries.map(({ transaction }) => transaction.bytes)
      const file = fileOf(payloads)
      const read: Uint8Array[] = []
      let offset = 16
      let end = 16
      let rounds = 0
      for (;;) {
        expect(rounds++).toBeLessThan(2 * file.length)
        const scan = scanRecord(file.subarray(0, end), offset, end === file.length)
        if (scan.kind === 'End') break
        if (scan.kind === 'NeedMore') {
          expect(scan.end).toBeGreaterThan(end)
          end = Math.min(file.length, Math.max(end + step, scan.end))
        } else if (scan.kind === 'Record') {
          read.push(scan.payload)
          offset = scan.next
        } else expect.unreachable(scan.kind)
      }
      expect(read).toEqual(payloads)
    }),
  ))

describe('damaged logs', () => {
  test('stops at a truncated last record and finds no valid record after it', () => {
    const file = fileOf(three)
    for (let size = startOf(2) + 1; size < file.length; size++) {
      const cut = file.subarray(0, size)
      const { payloads, end, offset } = scanAll(cut)
      // A record starts with four zero bytes, which are indistinguishable from padding.
      const kind = size - startOf(2) <= 4 ? 'End' : 'Torn'
      expect([payloads.length, offset]).toEqual([2, startOf(2)])
      expect(end).toMatchObject({ kind })
      expect(resynchronize(cut, offset + 1)).toBeUndefined()
    }
  })

  test('classifies a last record that ends in the padding as torn', () => {
    // The first 12 bytes hold the checksum and the length.
    for (let size = startOf(2) + 12; size < fileOf(three).length; size++) {
      const { payloads, end } = scanAll(fileOf(three, 30).fill(0, size))
      expect([payloads.length, end]).toEqual([2, { kind: 'Torn', reason: 'NoEndMark' }])
    }
  })

  test('detects a change to any byte of a record and finds the next valid record', () => {
    const file = fileOf(three, 30)
    for (let at = startOf(1); at < startOf(2); at++) {
      const bad = file.slice()
      bad[at] = (bad[at] ?? 0) ^ 0x40
      const { payloads, end, offset } = scanAll(bad)
      expect([payloads.length, offset]).toEqual([1, startOf(1)])
      expect(['Torn', 'Corrupt']).toContain((end as { kind: string }).kind)
      expect(resynchronize(bad, offset + 1)).toBe(startOf(2))
    }
  })

  test('does not find a valid record after a corrupt last record', () => {
    const bad = fileOf(three, 100)
    bad[startOf(2) + 20] = 0xee
    const { end, offset } = scanAll(bad)
    expect(end).toEqual({ kind: 'Corrupt', reason: 'Checksum' })
    expect(resynchronize(bad, offset + 1)).toBeUndefined()
  })

  test('takes linear time on client data that imitates the headers of many long records', () => {
    const reads = (length: number): number => {
      const bytes = new Uint8Array(length)
      const view = new DataView(bytes.buffer)
      for (let at = 0; at + 16 <= length; at += 16) {
        view.setUint32(at + 4, 0x01010101)
        view.setUint32(at + 8, length / 2)
        bytes[at + 12] = 0x42
      }
      let count = 0
      const counting = (part: Uint8Array): Uint8Array =>
        new Proxy(part, {
          get: (target, key): unknown => {
            count += 1
            if (key === 'subarray') return (start: number, end: number) => counting(target.subarray(start, end))
            return Reflect.get(target, key, target)
          },
        })
      expect(resynchronize(counting(bytes), 1, length)).toBeUndefined()
      return count
    }
    expect(reads(4096)).toBeLessThan(2.2 * reads(2048))
    expect(reads(4096)).toBeLessThan(100 * 4096)
  })

  test('reports an invalid length as Corrupt instead of NeedMore', () => {
    for (const length of [0x7fffffff, -5]) {
      const bad = fileOf(three)
      new DataView(bad.buffer).setInt32(startOf(1) + 8, length)
      expect(scanRecord(bad, startOf(1), false)).toEqual({ kind: 'Corrupt', reason: 'Length' })
    }
  })
})

test('adler32 matches zlib for data of several blocks', async () => {
  const data = fc.uint8Array({ maxLength: 7000, size: 'max' })
  await fc.assert(
    fc.property(data, (bytes) => {
      // A zlib stream ends with the checksum of its content.
      expect(adler32(bytes)).toBe(deflateSync(bytes).subarray(-4).readUint32BE())
    }),
    { numRuns: 10, examples: [[new Uint8Array(100_000).fill(0xff)]] },
  )
})

test('checksumsIn matches adler32 for any range', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 500 }), fc.nat(500), fc.nat(500), (bytes, one, other) => {
      const [start, end] = [Math.min(one, other, bytes.length), Math.min(Math.max(one, other), bytes.length)]
      expect(checksumsIn(bytes)(start, end)).toBe(adler32(bytes, 1, start, end))
    }),
  )
  const ones = new Uint8Array(300_000).fill(255)
  expect(checksumsIn(ones)(3, 299_999)).toBe(adler32(ones, 1, 3, 299_999))
})
