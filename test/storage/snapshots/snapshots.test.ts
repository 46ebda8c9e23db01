/** Snapshots are written and fsynced in batches, so that they do not stall a log on the same disk. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { left, right } from 'fp-ts/lib/Either.js'
import { expect, test } from 'vitest'
import * as Zxids from '../../../src/core/zxid.js'
import { OPEN } from '../../../src/service/acl.js'
import { type Database, digestOf, empty } from '../../../src/service/database.js'
import { prepare } from '../../../src/service/prepare.js'
import { limits } from '../../../src/configuration/limits.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { nodeFileSystem } from '../../../src/storage/node/file-system.js'
import type { File, FileSystem } from '../../../src/host/file-system.js'
import {
  exactPointOf,
  hasWrongDigest,
  snapshotChunks,
  writeSnapshot,
} from '../../../src/storage/snapshots/snapshots.js'
import { contextAt } from '../../service/histories.js'

const NODE_BYTES = 500_000
const NODES = 20
const ZXID = Zxids.zxid(1, NODES)

/** Returns a database whose snapshot needs three batches. Every znode has different data. */
const largeDatabase = (): Database => {
  let database = empty
  for (let number = 1; number <= NODES; number += 1) {
    const data = new Uint8Array(NODE_BYTES).fill(number)
    const request = { op: 'create', path: `/n${number}`, data, acl: OPEN, flags: 0 } as const
    database = prepare(database, contextAt(number, 7n), request).applied.database
  }
  return database
}

/** Writes a snapshot to a fake file. Operations that `overrides` omits do nothing. */
const writeTo = (overrides: Partial<File>, database = largeDatabase(), isCancelled?: () => boolean): Promise<void> => {
  const file: File = {
    path: 'snapshot',
    size: () => Promise.resolve(0),
    read: () => Promise.resolve(0),
    write: () => Promise.resolve(),
    truncate: () => Promise.resolve(),
    sync: () => Promise.resolve(),
    close: () => Promise.resolve(),
    ...overrides,
  }
  const fileSystem: FileSystem = { ...nodeFileSystem, open: () => Promise.resolve(file) }
  return writeSnapshot(
    { host: nodeHost, fileSystem, dataDirectory: '/nowhere' },
    'snapshot',
    ZXID,
    database,
    isCancelled,
  )
}

/** Takes more event loop turns than encoding the whole snapshot. */
const slowOperation = async (): Promise<void> => {
  for (let turn = 0; turn < 2 * NODES; turn += 1) await nextTurn()
}

test('limits unsynced snapshot data to syncBytes plus about one znode', async () => {
  const atRisk = { now: 0, most: 0, ever: 0 }
  await writeTo({
    write: (_, length) => {
      atRisk.now += length
      atRisk.ever += length
      atRisk.most = Math.max(atRisk.most, atRisk.now)
      return Promise.resolve()
    },
    sync: async () => {
      await slowOperation()
      atRisk.now = 0
    },
  })
  expect(atRisk.ever).toBeGreaterThan(2 * limits.syncBytes)
  expect(atRisk.most).toBeGreaterThanOrEqual(limits.syncBytes)
  expect(atRisk.most).toBeLessThan(limits.syncBytes + 2 * NODE_BYTES)
  expect(atRisk.now).toBe(0)
})

test('does not reuse a buffer before a slow disk has stored it', async () => {
  const database = largeDatabase()
  const expected = Buffer.concat([...snapshotChunks(ZXID, database, true)])
  const stored = Buffer.alloc(expected.length)
  const write: File['write'] = async (source, length, position) => {
    await slowOperation()
    stored.set(source.subarray(0, length), position)
  }
  await writeTo({ write }, database)
  expect(stored.equals(expected)).toBe(true)
})

test('encodes the next batch during an fsync, and lets the event loop run between chunks', async () => {
  let chunks = 0
  const countChunk = (): boolean => {
    chunks += 1
    return false
  }
  const chunksPerTurn: number[] = []
  const sync = async (): Promise<void> => {
    const before = chunks
    await nextTurn()
    await nextTurn()
    chunksPerTurn.push((chunks - before) / 2)
  }
  await writeTo({ sync }, largeDatabase(), countChunk)
  expect(chunksPerTurn[0]).toBeGreaterThan(0)
  expect(chunksPerTurn[0]).toBeLessThanOrEqual(1)
})

test.each([1, 2, 3])('rejects and stops writing if fsync %i fails', async (failing) => {
  const failure = new Error('disk failure')
  let syncs = 0
  const sync = (): Promise<void> => (++syncs === failing ? Promise.reject(failure) : Promise.resolve())
  await expect(writeTo({ sync })).rejects.toBe(failure)
  expect(syncs).toBe(failing)
})

test('closes a cancelled snapshot only after the write in flight has finished', async () => {
  const events: string[] = []
  const write = async (): Promise<void> => {
    events.push('started')
    await slowOperation()
    events.push('finished')
  }
  const close = (): Promise<void> => {
    events.push('closed')
    return Promise.resolve()
  }
  await writeTo({ write, close }, largeDatabase(), () => events.length > 0)
  expect(events).toEqual(['started', 'finished', 'closed'])
})

test.each([
  ['a matching digest', ZXID, { zxid: ZXID, digest: digestOf(empty) }, true, false],
  ['a wrong digest', ZXID, { zxid: ZXID, digest: -1n }, false, true],
  ['the digest of a later transaction', ZXID, { zxid: Zxids.next(ZXID), digest: -1n }, false, false],
  ['a digest before the first transaction', Zxids.ZERO, { zxid: Zxids.ZERO, digest: -1n }, false, false],
  ['no digest', ZXID, undefined, false, false],
])('decides whether a snapshot with %s is exact, or known to be wrong', (_, label, digest, isExact, isWrong) => {
  const decoded = { database: empty, digest, isMarked: false, lastZxid: undefined }
  expect(exactPointOf(decoded)).toEqual(isExact ? right(ZXID) : left(expect.any(String)))
  expect(hasWrongDigest(decoded, label)).toBe(isWrong)
})
