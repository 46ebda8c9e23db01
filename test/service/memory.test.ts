/**
 * Tests that the data tree does not retain transaction buffers or full paths. Otherwise a client could exhaust the
 * memory of all servers while storing little data.
 */
import { expect, it } from 'vitest'
import { makeRandom } from '../../simulation/world/random.js'
import { zxid } from '../../src/core/zxid.js'
import { OPEN } from '../../src/service/acl.js'
import type { Acl } from '../../src/service/acl.js'
import { apply } from '../../src/service/apply.js'
import type { Database } from '../../src/service/database.js'
import { empty } from '../../src/service/database.js'
import type { SimpleRecord, TransactionRecord } from '../../src/service/transaction.js'
import { heapBytesOf } from '../../src/service/footprint.js'
import { detachString } from '../../src/service/path.js'
import { MAX_PACKED_BYTES } from '../../src/service/packed.js'
import * as SortedMaps from '../../src/collections/sorted-map.js'
import * as Watches from '../../src/service/watch.js'
import { decodeTransaction, encodeTransaction } from '../../src/wire/transaction.js'
import { usedBytes, usedHeapBytes } from '../support/used-bytes.js'
import { sampled } from '../support/campaign.js'
import { value } from '../support/decoded.js'

/** Applies a record after encoding and decoding it, as a learner would receive it. */
const applyEncoded = (database: Database, counter: number, record: TransactionRecord): Database => {
  const bytes = encodeTransaction(zxid(1, counter), { sessionId: 1n, cxid: 0, timeMs: 0, record, digest: undefined })
  return apply(database, value(decodeTransaction(bytes))).database
}

const create = (path: string, data = new Uint8Array(0), acl = OPEN): SimpleRecord => ({
  type: 'create',
  path,
  data,
  acl,
  ephemeral: false,
  parentCversion: -1,
})

const set = (path: string, length: number, version: number): SimpleRecord => ({
  type: 'setData',
  path,
  data: new Uint8Array(length),
  version,
})

const NODES = 200
const LONG = 100_000

/** Returns the memory growth per znode, in bytes. */
const growth = (start: Database, recordOf: (index: number) => TransactionRecord): number => {
  const before = usedBytes()
  let database = start
  for (let index = 0; index < NODES; index++) database = applyEncoded(database, 1_000 + index, recordOf(index))
  const grown = usedBytes() - before
  expect(database.tree.nodeCount).toBeGreaterThan(0)
  return grown / NODES
}

it("a small znode does not keep a large transaction's buffer alive", () => {
  let database = applyEncoded(empty, 1, create('/large'))
  for (let index = 0; index < NODES; index++) database = applyEncoded(database, 2 + index, create(`/small-${index}`))
  const records = (index: number): TransactionRecord => ({
    type: 'multi',
    records: [set(`/small-${index}`, 1, 1), set('/large', LONG, index + 1)],
  })
  expect(growth(database, records)).toBeLessThan(LONG / 10)
})

it('does not retain the full path of a created znode', () => {
  const parent = `/${'parent'.repeat(LONG / 6)}`
  const database = applyEncoded(empty, 1, create(parent))
  expect(growth(database, (index) => create(`${parent}/a child with a name of its own ${index}`))).toBeLessThan(
    LONG / 10,
  )
})

it('does not retain the full path of an updated znode', { tags: 'full' }, () => {
  const parent = `/${'parent'.repeat(LONG / 6)}`
  const pathOf = (index: number): string => `${parent}/a child with a name of its own ${index}`
  let database = applyEncoded(empty, 1, create(parent))
  for (let index = 0; index < NODES; index++) database = applyEncoded(database, 2 + index, create(pathOf(index)))
  expect(growth(database, (index) => set(pathOf(index), 1, 1))).toBeLessThan(LONG / 10)
})

it('stores equal ACLs only once', () => {
  const aclOf = (permissions: number): readonly Acl[] => [
    { permissions, id: { scheme: 'digest', id: 'u'.repeat(LONG) } },
  ]
  // Alternate between two ACLs, so that caching only the last ACL would fail the test.
  const recordOf = (index: number): SimpleRecord => create(`/node-${index}`, undefined, aclOf(1 + (index % 2)))
  expect(growth(empty, recordOf)).toBeLessThan(LONG / 10)
})

it("a watch notification for a parent does not keep the child's path in memory", () => {
  const parent = '/a node with a name of its own'
  const table = Watches.register(Watches.empty, 'persistent', parent, 1)
  const before = usedBytes()
  const notices = Array.from(
    { length: NODES },
    // Allocate a new string each time, as decoding would.
    (_, index) =>
      Watches.fire(table, { type: 'created', path: `${parent}/${detachString('n'.repeat(LONG))}${index}` })
        .notifications,
  )
  expect((usedBytes() - before) / NODES).toBeLessThan(LONG / 10)
  expect(new Set(notices.flat().map(({ path }) => path))).toEqual(new Set([parent]))
})

it('takes less than 350 bytes for a znode with 100 bytes of data', () => {
  const count = 50_000
  const before = usedBytes()
  let database = empty
  for (let index = 0; index < count; index++)
    database = applyEncoded(database, 1 + index, create(`/n-${index}`, new Uint8Array(100)))
  expect((usedBytes() - before) / count).toBeLessThan(350)
  expect(database.tree.nodeCount).toBe(empty.tree.nodeCount + count)
})

it('stores zxid counters without boxing them', () => {
  const before = usedBytes()
  const zxids = Array.from({ length: 100_000 }, (_, counter) => zxid(1, counter))
  // Allow for an object with two fields and its array slot.
  expect((usedBytes() - before) / zxids.length).toBeLessThan(40 + 8 + 4)
})

it('does not keep spare capacity in a map of one entry', () => {
  const before = usedBytes()
  const maps = Array.from({ length: 50_000 }, (_, key) => SortedMaps.set(SortedMaps.empty<number, true>(), key, true))
  expect((usedBytes() - before) / maps.length).toBeLessThan(250)
})

const digestAcl = (index: number, entries: number, name = 'user'): readonly Acl[] =>
  Array.from({ length: entries }, (_, entry) => ({
    permissions: 31,
    id: { scheme: 'digest', id: `${name}-${index}-${entry}:${'h'.repeat(28)}` },
  }))

/** Each prefix length needs its own lookup table. */
const networkAcl = (index: number): readonly Acl[] =>
  Array.from({ length: 24 }, (_, entry) => ({
    permissions: 31,
    id: { scheme: 'ip', id: `10.${index >> 8}.${index & 255}.0/${entry + 8}` },
  }))

/** Returns the path of a znode in a chain of ten, in which no znode has a second child. */
const chainPath = (index: number): string => `/${Math.floor(index / 10)}${'/a'.repeat(index % 10)}`

const ephemeral = (path: string): SimpleRecord => ({
  ...{ type: 'create', path, data: null, acl: OPEN },
  ...{ ephemeral: true, parentCversion: -1 },
})

/** The bounds on the measured memory, as a share of the estimate. A low estimate could exhaust the heap. */
const [MIN_SHARE, MAX_SHARE] = [0.3, 1.05]

/** Lets the interning table release the ACLs of earlier tests. */
const releaseAcls = async (): Promise<void> => {
  for (let times = 0; times < 3; times++) await new Promise((resolve) => setImmediate(resolve, usedBytes()))
}

it.each<[string, count: number, (index: number) => SimpleRecord]>(
  sampled(4, [
    ['empty znodes', 30_000, (index) => create(`/${index}`)],
    ['small values', 30_000, (index) => create(`/${index}`, new Uint8Array(64))],
    ['values just too large to pack', 5_000, (index) => create(`/${index}`, new Uint8Array(MAX_PACKED_BYTES + 1))],
    ['large values', 500, (index) => create(`/${index}`, new Uint8Array(LONG))],
    ['only children', 30_000, (index) => create(chainPath(index), new Uint8Array(64))],
    ['long names', 10_000, (index) => create(`/${index}`.padEnd(900, 'n'))],
    ['non-ASCII names', 10_000, (index) => create(`/${index}`.padEnd(900, '€'))],
    ['ephemeral znodes', 30_000, (index) => ephemeral(`/${index}`)],
    ['ephemeral znodes with non-ASCII names', 10_000, (index) => ephemeral(`/${index}`.padEnd(900, '€'))],
    ['a shared ACL', 10_000, (index) => create(`/${index}`, undefined, digestAcl(0, 20))],
    ['distinct ACLs', 10_000, (index) => create(`/${index}`, undefined, digestAcl(index, 1))],
    ['distinct non-ASCII ACLs', 3_000, (index) => create(`/${index}`, undefined, digestAcl(index, 1, '€'.repeat(900)))],
    ['distinct long ACLs', 2_000, (index) => create(`/${index}`, undefined, digestAcl(index, 20))],
    ['distinct network ACLs', 2_000, (index) => create(`/${index}`, undefined, networkAcl(index))],
  ]),
)('estimates the memory of %s', async (_, count, recordOf) => {
  await releaseAcls()
  const before = usedBytes()
  let database = empty
  for (let index = 0; index < count; index++) database = applyEncoded(database, 1 + index, recordOf(index))
  const share = (usedBytes() - before) / database.tree.footprint.bytes
  expect(database.tree.nodeCount).toBe(empty.tree.nodeCount + count)
  expect(share).toBeLessThan(MAX_SHARE)
  expect(share).toBeGreaterThan(MIN_SHARE)
})

it.each([
  [MAX_PACKED_BYTES + 1, 10_000],
  [10_000, 5_000],
])('estimates the heap of znodes with %i bytes of data', { tags: 'gate' }, (length, count) => {
  const before = usedHeapBytes()
  let database = empty
  for (let index = 0; index < count; index++)
    database = applyEncoded(database, 1 + index, create(`/${index}`, new Uint8Array(length)))
  const share = (usedHeapBytes() - before) / heapBytesOf(database.tree.footprint)
  expect(share).toBeLessThan(MAX_SHARE)
  expect(share).toBeGreaterThan(MIN_SHARE)
})

const remove = (path: string): SimpleRecord => ({ type: 'delete', path })

const SURVIVORS = 1_000

/** Yields the records for each survivor and for `others` znodes that are written next to it and then deleted. */
function* withSurvivors(others: number, recordsOf: (path: string) => readonly SimpleRecord[]): Generator<SimpleRecord> {
  const all = Array.from({ length: SURVIVORS * (1 + others) }, (_, index) => recordsOf(`/${index}`))
  yield* all.flat()
  for (const [index, records] of all.entries())
    for (const record of index % (1 + others) === 0 ? [] : records.toReversed())
      if (record.type === 'create') yield remove(record.path)
}

function* randomOverwrites(): Generator<SimpleRecord> {
  const random = makeRandom(1)
  for (let index = 0; index < SURVIVORS; index++) yield create(`/${index}`)
  for (let version = 1; version < 10 * SURVIVORS; version++)
    yield set(`/${random.below(SURVIVORS)}`, random.below(1.2 * MAX_PACKED_BYTES), version)
}

/** Applies the records and returns the footprint. Only `held` refers to the result. */
const applyAll = (held: { database: Database }, records: Iterable<SimpleRecord>): number => {
  let counter = 0
  for (const record of records) held.database = applyEncoded(held.database, ++counter, record)
  return held.database.tree.footprint.bytes
}

const VALUE = new Uint8Array(260)
const parent = (path: string): readonly SimpleRecord[] => [create(path, VALUE), create(`${path}/a`)]

it.each<[string, () => Iterable<SimpleRecord>]>(
  sampled(5, [
    ['one survivor per slab', () => withSurvivors(14, (path) => [create(path, VALUE)])],
    ['deletes of 99 % of the znodes', () => withSurvivors(99, (path) => [create(path, new Uint8Array(100))])],
    ['random overwrites', randomOverwrites],
    ['leaves that gain children', () => withSurvivors(7, parent)],
    ['overwrites of parents', () => withSurvivors(7, (path) => [...parent(path), set(path, VALUE.length, 1)])],
    ['parents that lose their children', () => withSurvivors(0, (path) => [...parent(path), remove(`${path}/a`)])],
  ]),
)('stays within the estimate after %s', { tags: 'gate' }, async (_, records) => {
  const [held, twin] = [{ database: empty }, { database: empty }]
  // Dropping the last tree of a shape frees up to 200 KB more, regardless of the tree's size. So a twin stays alive.
  applyAll(twin, records())
  const bytes = applyAll(held, records())
  await releaseAcls()
  // Measure what dropping the tree frees, which excludes compiled code and other leftovers of the run.
  const used = usedBytes()
  held.database = empty
  const share = (used - usedBytes()) / bytes
  expect(twin.database.tree.footprint.bytes).toBe(bytes)
  expect(share).toBeLessThan(MAX_SHARE)
  expect(share).toBeGreaterThan(MIN_SHARE)
})
