// Tests writing and reading compressed snapshots, including corrupt files.
import * as fs from 'node:fs'
import * as path from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import { isLeft, isRight } from 'fp-ts/lib/Either.js'
import { beforeEach, describe, expect, it } from 'vitest'
import { zxid } from '../../../src/core/zxid.js'
import { digestOf, empty } from '../../../src/service/database.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { nodeFileSystem } from '../../../src/storage/node/file-system.js'
import type { Compression } from '../../../src/storage/snapshots/compression.js'
import { compressedStream, SnappyError, uncompressedStream } from '../../../src/storage/node/snappy.js'
import {
  renameToSnapshot,
  looksComplete,
  readSnapshot,
  writeSnapshot,
} from '../../../src/storage/snapshots/snapshots.js'
import { messageWith } from '../../support/messages.js'
import { temporaryDirectory } from '../../support/ensemble.js'

async function* chunks(...all: readonly Uint8Array[]): AsyncGenerator<Uint8Array, void> {
  for (const chunk of all) yield Promise.resolve(chunk)
}

const gather = async (stream: AsyncIterable<Uint8Array>): Promise<Buffer> => {
  const all: Uint8Array[] = []
  for await (const chunk of stream) all.push(chunk)
  return Buffer.concat(all)
}

describe('snappy', () => {
  const readBlock = async (block: readonly number[]): Promise<Buffer> => {
    const header = await gather(compressedStream(chunks()))
    return gather(uncompressedStream(chunks(header, Uint8Array.of(0, 0, 0, block.length, ...block))))
  }

  it('rejects a block whose declared size exceeds the limit', async () => {
    await expect(readBlock([0x81, 0x80, 0x40])).rejects.toMatchObject({ message: messageWith(2 ** 20 + 1) })
  })

  it.each([
    ['an unterminated size', [0x80]],
    ['less data than declared', [2, 0, 7]],
    ['more data than declared', [1, 4, 7, 7]],
    ['a truncated literal', [2, 4, 7]],
    ['a copy offset that points before the block', [5, 0, 7, 1, 2]],
  ])('rejects a block with %s', async (_, block) => {
    await expect(readBlock(block)).rejects.toBeInstanceOf(SnappyError)
  })

  it('reads a stream split at any byte, and throws only SnappyError for corrupt input', async () => {
    const input = Buffer.from('/application/node-'.repeat(9000))
    const packed = await gather(compressedStream(chunks(input)))
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: packed.length }), async (at) => {
        const pieces = chunks(packed.subarray(0, at), packed.subarray(at))
        expect((await gather(uncompressedStream(pieces))).equals(input)).toBe(true)
      }),
      { numRuns: 30 },
    )
    await fc.assert(
      fc.property(fc.nat(packed.length - 1), fc.integer({ min: 1, max: 255 }), fc.boolean(), async (at, by, isCut) => {
        const damaged = Buffer.from(isCut ? packed.subarray(0, at) : packed)
        if (!isCut) damaged[at] = (damaged[at] ?? 0) ^ by
        await gather(uncompressedStream(chunks(damaged))).catch((error: unknown) =>
          expect(error).toBeInstanceOf(SnappyError),
        )
      }),
    )
  })
})

describe('a snapshot', () => {
  let dataDirectory = ''
  beforeEach(() => {
    dataDirectory = temporaryDirectory()
  })

  const write = async (compression: Compression): Promise<string> => {
    const directory = { host: nodeHost, fileSystem: nodeFileSystem, dataDirectory, compression }
    const writing = path.join(dataDirectory, 'saving-snapshot.100000005')
    await writeSnapshot(directory, writing, zxid(1, 5), empty)
    // The compression setting may change between the write and the rename.
    await renameToSnapshot({ ...directory, compression: 'none' }, writing, zxid(1, 5))
    const [name = ''] = fs.readdirSync(dataDirectory)
    return name
  }
  const read = (name: string) =>
    readSnapshot({ host: nodeHost, fileSystem: nodeFileSystem, dataDirectory }, name, zxid(1, 5))

  it.each([
    ['none', 'snapshot.100000005'],
    ['gz', 'snapshot.100000005.gz'],
    ['snappy', 'snapshot.100000005.snappy'],
  ] as const)('with compression %s gets the matching file name and can be read back', async (compression, name) => {
    expect(await write(compression)).toBe(name)
    expect(await looksComplete({ host: nodeHost, fileSystem: nodeFileSystem, dataDirectory }, name)).toBe(true)
    const found = await read(name)
    expect(isRight(found) && digestOf(found.right.database)).toBe(digestOf(empty))
  })

  it('compressed with gzip can be read by gunzip', async () => {
    const name = await write('gz')
    const plain = gunzipSync(fs.readFileSync(path.join(dataDirectory, name)))
    expect(plain.subarray(0, 4).toString()).toBe('ZKSN')
  })

  it.each(['gz', 'snappy'] as const)(
    'with compression %s is rejected if it is corrupt, truncated or in another format',
    async (compression) => {
      const name = await write(compression)
      const file = path.join(dataDirectory, name)
      const whole = fs.readFileSync(file)
      const reasonFor = async (content: Uint8Array): Promise<string | undefined> => {
        fs.writeFileSync(file, content)
        const found = await read(name)
        return isLeft(found) ? found.left : undefined
      }
      expect(await reasonFor(whole.subarray(0, -30))).toBeDefined()
      expect(await reasonFor(Buffer.from('ZKSN'))).toEqual(messageWith(compression === 'gz' ? 'gzip' : 'snappy'))
      expect(await looksComplete({ host: nodeHost, fileSystem: nodeFileSystem, dataDirectory }, name)).toBe(false)
      const flipped = Buffer.from(whole)
      flipped[whole.length >> 1] = (flipped[whole.length >> 1] ?? 0) ^ 0x40
      expect(await reasonFor(flipped)).toBeDefined()
      if (compression === 'gz') expect(await reasonFor(gzipSync('something else, and long enough'))).toMatch(/magic/)
    },
  )
})
