/** The reader finds every record and the end of a log, whatever the size of its buffer, in bounded memory. */
import { expect, test } from 'vitest'
import type { Limits } from '../../../src/configuration/limits.js'
import { ZERO, zxid } from '../../../src/core/zxid.js'
import type { ReadableFile } from '../../../src/host/file-system.js'
import { scanLog, type ScannedRecord } from '../../../src/storage/log/log-reader.js'
import { LOG_HEADER_SIZE } from '../../../src/wire/log.js'
import { logOf, recordsIn } from '../../support/log-files.js'
import { hostLimits } from '../../support/limits.js'
import { entries, errorOf, flipped } from '../support/harness.js'

const logWith = (count: number, size: number): Buffer =>
  logOf(entries(1, 1, count, size).map(({ transaction }) => transaction.bytes))

const LOG = logWith(3, 20)
const padded = (...parts: readonly Uint8Array[]): Buffer => Buffer.concat([...parts, new Uint8Array(300)])

/** Scans a file with this content. Returns its end, its records, and the buffer size of each read. */
const scan = async (content: Uint8Array, limits: Partial<Limits> = {}, { count = Infinity, from = 0 } = {}) => {
  const records: ScannedRecord[] = []
  const reads: number[] = []
  const file: ReadableFile = {
    path: 'log',
    size: () => Promise.resolve(content.length),
    read: (target, length, position) => {
      const part = content.subarray(position, position + length)
      reads.push(target.length)
      target.set(part)
      return Promise.resolve(part.length)
    },
    close: () => Promise.resolve(),
  }
  const end = await scanLog(file, { ...hostLimits, ...limits }, (record) => records.push(record) < count, from)
  return { end, reads, records }
}

test.each([16, 50, 110, 4096])('finds the records and the end with a buffer of %i bytes', async (transitBytes) => {
  const records = recordsIn(LOG).map((record, index) => ({ ...record, zxid: zxid(1, index + 1), path: 'log' }))
  const torn = LOG.subarray(LOG_HEADER_SIZE, 60)
  for (const [content, kind] of [
    [LOG, 'Clean'],
    [padded(LOG), 'Clean'],
    [Buffer.concat([LOG, torn]), 'Torn'],
    [padded(LOG, torn), 'Torn'],
    [padded(LOG, Uint8Array.of(1)), 'Torn'],
  ] as const)
    expect(await scan(content, { transitBytes })).toMatchObject({ records, end: { kind, offset: LOG.length } })
})

test('stops when the caller has enough, and resumes from that offset', async () => {
  const first = await scan(LOG, {}, { count: 1 })
  const rest = await scan(LOG, {}, { from: first.end.offset })
  expect([first.end.kind, first.records.length]).toEqual(['Clean', 1])
  expect([...first.records, ...rest.records]).toMatchObject(recordsIn(LOG))
})

test.each([
  ['an empty file', new Uint8Array(0), { kind: 'Clean', offset: 0 }],
  ['only zeros', padded(), { kind: 'Clean', offset: 0 }],
  ['a part of the header', LOG.subarray(0, 12), { kind: 'Torn', offset: 0 }],
  ['a header without its version', padded(LOG.subarray(0, 7)), { kind: 'Torn', offset: 0 }],
  ['only the header', LOG.subarray(0, LOG_HEADER_SIZE), { kind: 'Clean', offset: LOG_HEADER_SIZE }],
])('finds no record in %s', async (_, content, end) => {
  expect(await scan(content)).toMatchObject({ records: [], end })
})

test('rejects a file of another format', async () => {
  expect(await errorOf(scan(flipped(LOG, 0)))).toMatchObject({ kind: 'CorruptLog', path: 'log', offset: 0 })
})

test('reads the zxid of a record only if the record is long enough to have one', async () => {
  const { records } = await scan(logOf([19, 20].map((length) => new Uint8Array(length).fill(1))))
  expect(records.map((record) => record.zxid)).toEqual([ZERO, zxid(0x01010101, 0x01010101)])
})

test('reads a long log in a few pieces, which grow up to the limit', async () => {
  const transitBytes = 16_384
  const { reads } = await scan(Buffer.concat([logWith(60, 1000), new Uint8Array(40_000)]), { transitBytes })
  expect(Math.max(...reads)).toBe(transitBytes)
  expect(reads.length).toBeLessThan(12)
})

test('allocates no more than the file contains, even for a wrong length', async () => {
  const content = logWith(1, 200).subarray(0, -1)
  content.writeInt32BE(content.length, LOG_HEADER_SIZE + 8)
  const { end, reads } = await scan(content, { transitBytes: 50 })
  expect(end).toMatchObject({ kind: 'Torn', offset: LOG_HEADER_SIZE })
  expect(Math.max(...reads)).toBeLessThanOrEqual(content.length - LOG_HEADER_SIZE)
})

test('accepts a torn record only up to the size of the largest write', async () => {
  const limits = { fieldBytes: 200, syncBytes: 25 }
  const withTail = (length: number): Buffer =>
    padded(LOG, logWith(1, 1000).subarray(LOG_HEADER_SIZE).subarray(0, length))
  expect((await scan(withTail(300), limits)).end).toMatchObject({ kind: 'Torn', offset: LOG.length })
  const error = { kind: 'CorruptLog', offset: LOG.length, tornBytes: 301 }
  expect(await errorOf(scan(withTail(301), limits))).toMatchObject(error)
})
