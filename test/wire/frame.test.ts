// Tests that frames are reassembled in order from arbitrary chunks, and that invalid lengths are rejected early.
// Also tests that StreamBuffer releases large buffers and rarely reallocates.
import * as fc from 'fast-check'
import { isLeft } from 'fp-ts/lib/Either.js'
import { expect, test } from 'vitest'
import { FrameSplitter, RecordStream, StreamBuffer } from '../../src/wire/frame.js'
import { bytes } from './arbitraries.js'
import { chunksOf, concat, encoded, fromHex, value } from './support.js'

const framed = (frame: Uint8Array): Uint8Array => encoded((writer) => writer.buffer(frame))

test('returns the same frames for any chunking of a stream', () =>
  fc.assert(
    fc.property(fc.array(bytes, { maxLength: 6 }), fc.array(fc.nat(), { maxLength: 12 }), (frames, cuts) => {
      const splitter = new FrameSplitter(64)
      const chunks = chunksOf(concat(frames.map(framed)), cuts)
      expect(chunks.flatMap((chunk) => value(splitter.split(chunk)))).toEqual(frames)
      expect(splitter.pending).toBe(0)
    }),
  ))

test('returns the same long frames for any mix of long and short chunks, and counts the pending bytes', async () => {
  const lengths = fc.array(fc.constantFrom(0, 5, 8188, 30_000, 60_000), { minLength: 1, maxLength: 4 })
  const sizes = fc.array(fc.constantFrom(1, 3, 8191, 8192, 8192, 20_000), { minLength: 8, maxLength: 30 })
  await fc.assert(
    fc.property(lengths, sizes, (lengths, sizes) => {
      const frames = lengths.map((length) => new Uint8Array(length).map((_, index) => index % 251))
      const stream = concat(frames.map(framed))
      const splitter = new FrameSplitter(60_000)
      const found: Uint8Array[] = []
      let at = 0
      for (const size of [...sizes, stream.length]) {
        const chunk = stream.slice(at, at + size)
        at += chunk.length
        found.push(...value(splitter.split(chunk)))
        expect(splitter.pending).toBe(found.reduce((rest, { length }) => rest - 4 - length, at))
      }
      expect(Buffer.compare(concat(found.map(framed)), stream)).toBe(0)
    }),
    { numRuns: 40 },
  )
})

test('assembles a long frame in a buffer of its exact size', () => {
  const stream = framed(new Uint8Array(600_000))
  const splitter = new FrameSplitter(600_000)
  const frames: Uint8Array[] = []
  for (let at = 0; at < stream.length; at += 65_536)
    frames.push(...value(splitter.split(stream.slice(at, at + 65_536))))
  expect(frames.map(({ buffer }) => buffer.byteLength)).toEqual([stream.length])
})

test('does not copy a frame that lies within one chunk', () => {
  const chunk = framed(fromHex('616263'))
  expect(value(new FrameSplitter(8).split(chunk))[0]?.buffer).toBe(chunk.buffer)
})

test('does not overwrite returned frames when later chunks arrive', () => {
  const splitter = new FrameSplitter(64)
  const first = [fromHex('000000'), fromHex('0201'), fromHex('02000000')].flatMap((chunk) =>
    value(splitter.split(chunk)),
  )
  value(splitter.split(fromHex('01ff')))
  expect(first).toEqual([fromHex('0102')])
})

test.each([
  ['ffffffff', 'BadLength'],
  ['00000009', 'TooLong'],
])('rejects frame length 0x%s as soon as the length prefix is complete', (digits, kind) => {
  const splitter = new FrameSplitter(8)
  const prefix = fromHex(digits)
  expect(value(splitter.split(prefix.subarray(0, 3)))).toEqual([])
  const result = splitter.split(prefix.subarray(3))
  expect(isLeft(result) && result.left.kind).toBe(kind)
})

test('reassembles a large frame that arrives byte by byte', () => {
  const length = 200_000
  const splitter = new FrameSplitter(length)
  const stream = framed(new Uint8Array(length).fill(7))
  let frames = 0
  for (let at = 0; at < stream.length; at++) frames += value(splitter.split(stream.subarray(at, at + 1))).length
  expect(frames).toBe(1)
})

test('reports the same offset of an invalid record for any chunking of a stream', () => {
  // The third record has two bytes, which exceeds the limit.
  const stream = fromHex('00000001aa00000001bb00000002cccc')
  for (let cut = 0; cut < stream.length; cut++) {
    const records = new RecordStream({ readRecord: (reader) => void reader.buffer('data') })
    const error = records.feed(stream.subarray(0, cut), 1) ?? records.feed(stream.subarray(cut), 1)
    expect(error).toMatchObject({ kind: 'TooLong', offset: 14 })
  }
})

const LONG = 16 * 1024 * 1024

test('releases the memory of a long record once it is consumed', () => {
  const buffer = new StreamBuffer()
  buffer.keep(buffer.append(new Uint8Array(LONG)), 0)
  // Append the record's last byte and the first three bytes of the next record.
  buffer.keep(buffer.append(Uint8Array.of(0, 1, 2, 3)), LONG + 1)
  const next = buffer.append(Uint8Array.of(4))
  expect(next).toEqual(Uint8Array.of(1, 2, 3, 4))
  expect(next.buffer.byteLength).toBeLessThan(LONG / 1000)
})

test('rarely reallocates while a long record arrives in small chunks', () => {
  const buffer = new StreamBuffer()
  const allocations = new Set<ArrayBufferLike>()
  buffer.keep(buffer.append(new Uint8Array(2_500_000)), 0)
  for (let chunk = 0; chunk < 1000; chunk++) {
    const bytes = buffer.append(new Uint8Array(1400))
    allocations.add(bytes.buffer)
    buffer.keep(bytes, 0)
  }
  expect(allocations.size).toBeLessThan(3)
})
