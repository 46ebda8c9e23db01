// Tests that snapshot files round-trip for any chunking, and that any changed byte is detected.
import { Readable } from 'node:stream'
import ADLER32 from 'adler-32'
import * as fc from 'fast-check'
import { isLeft, left } from 'fp-ts/lib/Either.js'
import { describe, expect, test } from 'vitest'
import { zxid } from '../../src/core/zxid.js'
import type { Zxid } from '../../src/core/zxid.js'
import type { SnapshotItem } from '../../src/service/snapshot.js'
import {
  encodeSnapshotFile,
  isCompleteSnapshotFile,
  isSealed,
  SnapshotFileDecoder,
} from '../../src/wire/snapshot-file.js'
import type { DecodedSnapshotFile, SnapshotDigest } from '../../src/wire/snapshot-file.js'
import { anyZxid, long, snapshotItems } from './arbitraries.js'
import { itemsFold } from './collecting-fold.js'
import type { Collected } from './collecting-fold.js'
import { chunksOf, concat, feedAndOverwrite, fromHex, value } from './support.js'

const NAME = zxid(1, 2)
const LIMIT = 1 << 16

const decode = (chunks: readonly Uint8Array[]): DecodedSnapshotFile<Collected> => {
  const decoder = new SnapshotFileDecoder(itemsFold, LIMIT)
  for (const chunk of chunks) value(feedAndOverwrite(decoder, chunk))
  return value(decoder.finish(NAME))
}

const isRefused = (bytes: Uint8Array): boolean => {
  const decoder = new SnapshotFileDecoder(itemsFold, LIMIT)
  return isLeft(decoder.feed(bytes)) || isLeft(decoder.finish(NAME))
}

const root: SnapshotItem = {
  kind: 'node',
  path: '',
  data: new Uint8Array(0),
  acl: [{ permissions: 31, id: { scheme: 'world', id: 'anyone' } }],
  stat: {
    czxid: zxid(0, 0),
    mzxid: zxid(0, 0),
    pzxid: zxid(0, 0),
    ctimeMs: 0,
    mtimeMs: 0,
    version: 0,
    cversion: 0,
    aversion: 0,
    ephemeralOwner: 0n,
  },
}

const digests = fc.option(fc.record({ zxid: anyZxid, digest: long }), { nil: undefined })
const lastZxids = fc.option(anyZxid, { nil: undefined })

test('round-trips items and trailers for any chunking', () =>
  fc.assert(
    fc.property(
      snapshotItems,
      digests,
      lastZxids,
      fc.array(fc.nat(), { maxLength: 9 }),
      fc.boolean(),
      (items, digest, last, cuts, isMarked) => {
        const bytes = concat(encodeSnapshotFile(items, digest, last, isMarked))
        expect(isCompleteSnapshotFile(bytes.length, bytes.subarray(-5))).toBe(true)
        const database = { lastProcessed: NAME, items }
        expect(decode(chunksOf(bytes, cuts))).toEqual({ database, digest, isMarked, lastZxid: last })
      },
    ),
    { numRuns: 200 },
  ))

test('writes the same file from a single-use generator as from an array', () => {
  const items = [root, { ...root, path: '/a', acl: [] }]
  function* once(): Generator<SnapshotItem> {
    yield* items
  }
  expect(concat(encodeSnapshotFile(once(), undefined, undefined))).toEqual(
    concat(encodeSnapshotFile(items, undefined, undefined)),
  )
})

test('encodes a large tree in chunks of about 64 KiB', () => {
  const items = Array.from({ length: 3000 }, (_, index) => ({ ...root, path: index === 0 ? '' : `/${index}` }))
  const sizes = [...encodeSnapshotFile(items, undefined, undefined)].map((chunk) => chunk.length)
  expect(sizes.length).toBeGreaterThan(3)
  expect(Math.max(...sizes)).toBeLessThan(70_000)
  expect(decode([...encodeSnapshotFile(items, undefined, undefined)]).database.items).toEqual(items)
})

test('decodes an unknown ACL id in a fuzzy snapshot as an empty ACL', () => {
  const bytes = concat(encodeSnapshotFile([root], undefined, undefined))
  // The root's ACL id follows the header, two counts, an empty path and empty data.
  new DataView(bytes.buffer).setBigInt64(16 + 4 + 4 + 4 + 4, 9n)
  const gathered: SnapshotItem[] = []
  const decoder = new SnapshotFileDecoder({ ...itemsFold, start: () => gathered }, LIMIT)
  value(decoder.feed(bytes))
  expect(gathered).toEqual([{ ...root, acl: [] }])
})

describe('damaged snapshot files', () => {
  const file = (digest: SnapshotDigest | undefined, last: Zxid | undefined): Uint8Array =>
    concat(
      encodeSnapshotFile(
        [{ kind: 'session', id: 5n, timeoutMs: 4 }, root, { ...root, path: '/a', acl: [] }],
        digest,
        last,
      ),
    )
  const digest = { zxid: NAME, digest: 7n }

  test('rejects a change to any single byte', () => {
    const bytes = file(digest, NAME)
    for (let at = 0; at < bytes.length; at++) {
      const bad = bytes.slice()
      bad[at] = (bad[at] ?? 0) ^ 1
      expect([at, isRefused(bad)]).toEqual([at, true])
    }
  })

  test('rejects a truncated file unless it ends right after a checksum and its end marker', () => {
    const bytes = file(digest, NAME)
    const whole = [file(undefined, undefined).length, file(digest, undefined).length, bytes.length]
    for (let size = 0; size <= bytes.length; size++) {
      expect([size, isRefused(bytes.subarray(0, size))]).toEqual([size, !whole.includes(size)])
    }
  })

  test('recognizes the final checksum for any chunking, and misses it after a change or a truncation', async () => {
    const bytes = file(digest, NAME)
    const variants = [bytes, bytes.with(20, 1), bytes.subarray(0, -1), bytes.subarray(0, 5)]
    for (const cuts of [[], [3, 10, 14, bytes.length - 5]]) {
      const verdicts = await Promise.all(variants.map((each) => isSealed(Readable.from(chunksOf(each, cuts)))))
      expect(verdicts).toEqual([true, false, false, false])
    }
  })

  test('reports the offset in the file at which it has found the damage', () => {
    const bytes = file(undefined, undefined)
    const errors = [bytes.subarray(0, 50), bytes.with(20, 1)].map((damaged) => {
      const decoder = new SnapshotFileDecoder(itemsFold, LIMIT)
      value(decoder.feed(damaged))
      return { ...decoder.finish(NAME), isLayoutKnown: decoder.isLayoutKnown }
    })
    expect(errors).toMatchObject([
      { left: { kind: 'Truncated', offset: 50 }, isLayoutKnown: false },
      { left: { kind: 'BadChecksum', offset: bytes.length }, isLayoutKnown: false },
    ])
  })

  test.each([1, 3])('ignores a digest of version %i', (version) => {
    const bytes = Buffer.from(file(digest, undefined))
    // The version follows the zxid. The checksum follows the digest.
    const versionAt = file(undefined, undefined).length + 8
    const checksumAt = versionAt + 12
    bytes.writeInt32BE(version, versionAt)
    // Version 1 has a string, here of four characters.
    bytes.writeInt32BE(version === 1 ? 4 : 99, versionAt + 4)
    bytes.writeBigInt64BE(BigInt(ADLER32.buf(bytes.subarray(0, checksumAt)) >>> 0), checksumAt)
    expect(decode([bytes]).digest).toBeUndefined()
  })

  test('rejects trailing bytes and oversized trailers', () => {
    expect(isRefused(concat([file(digest, NAME), new Uint8Array(1)]))).toBe(true)
    const decoder = new SnapshotFileDecoder(itemsFold, LIMIT)
    value(decoder.feed(file(digest, NAME)))
    expect(isLeft(decoder.feed(new Uint8Array(300)))).toBe(true)
  })

  test('propagates an error from the consumer of the snapshot items', () => {
    const decoder = new SnapshotFileDecoder({ ...itemsFold, finish: () => left('no parent') }, LIMIT)
    value(decoder.feed(file(digest, undefined)))
    expect(decoder.finish(NAME)).toMatchObject({ left: { kind: 'BadValue', what: 'no parent' } })
    expect(decoder.isLayoutKnown).toBe(true)
  })

  test('isCompleteSnapshotFile rejects a short file or a wrong ending', () => {
    expect([9, 10].map((size) => isCompleteSnapshotFile(size, fromHex('000000012f')))).toEqual([false, true])
    expect(isCompleteSnapshotFile(10, fromHex('000000012e'))).toBe(false)
    expect(isCompleteSnapshotFile(10, fromHex('0000'))).toBe(false)
  })
})

test('visits at most 5,000 items between two chunks', () => {
  let walked = 0
  let longest = 0
  let atLastChunk = 0
  const nodes = 40_000
  const items: Iterable<SnapshotItem> = {
    *[Symbol.iterator]() {
      for (let index = 0; index < nodes; index += 1) {
        walked += 1
        yield index === 0 ? root : { ...root, path: `/${index}` }
      }
    },
  }
  for (const chunk of encodeSnapshotFile(items, undefined, undefined)) {
    longest = Math.max(longest, walked - atLastChunk)
    atLastChunk = walked
    expect(chunk.length).toBeLessThan(1 << 17)
  }
  // The first pass collects the ACL table, and the second writes the nodes.
  expect(walked).toBe(2 * nodes)
  expect(longest).toBeLessThanOrEqual(5_000)
})
