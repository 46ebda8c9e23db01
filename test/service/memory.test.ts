/**
 * What a tree keeps is what is in it: not the transactions that brought it, nor the paths by which its nodes were named. Otherwise
 * a client that writes much and leaves little fills the memory of all servers.
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { zxid } from '../../src/core/zxid.js'
import { OPEN } from '../../src/service/acl.js'
import type { Acl } from '../../src/service/acl.js'
import { apply } from '../../src/service/apply.js'
import type { Database } from '../../src/service/database.js'
import { empty } from '../../src/service/database.js'
import type { SimpleRecord, TransactionRecord } from '../../src/service/transaction.js'
import { ownText } from '../../src/service/own-text.js'
import * as SortedMaps from '../../src/service/sorted-map.js'
import * as Watches from '../../src/service/watch.js'
import { decodeTransaction, encodeTransaction } from '../../src/wire/transaction.js'
import { usedBytes } from '../support/used-bytes.js'

/** As a learner gets it: from bytes. */
const applied = (database: Database, counter: number, record: TransactionRecord): Database => {
  const bytes = encodeTransaction(zxid(1, counter), { sessionId: 1n, cxid: 0, timeMs: 0, record, digest: undefined })
  const decoded = decodeTransaction(bytes)
  if (isLeft(decoded)) throw new Error(decoded.left.what)
  return apply(database, decoded.right).database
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

/** Bytes by which memory has grown, for each of the nodes. */
const growth = (start: Database, recordOf: (index: number) => TransactionRecord): number => {
  const before = usedBytes()
  let database = start
  for (let index = 0; index < NODES; index++) database = applied(database, 1_000 + index, recordOf(index))
  const grown = usedBytes() - before
  expect(database.tree.nodeCount).toBeGreaterThan(0)
  return grown / NODES
}

it('is not the transaction of which a node has a small part', () => {
  let database = applied(empty, 1, create('/large'))
  for (let index = 0; index < NODES; index++) database = applied(database, 2 + index, create(`/small-${index}`))
  const records = (index: number): TransactionRecord => ({
    type: 'multi',
    records: [set(`/small-${index}`, 1, 1), set('/large', LONG, index + 1)],
  })
  expect(growth(database, records)).toBeLessThan(LONG / 10)
})

it('is not the path, of which a child has the end', () => {
  const parent = `/${'parent'.repeat(LONG / 6)}`
  const database = applied(empty, 1, create(parent))
  expect(growth(database, (index) => create(`${parent}/a child with a name of its own ${index}`))).toBeLessThan(
    LONG / 10,
  )
})

it('is not the path by which a node was changed last', () => {
  const parent = `/${'parent'.repeat(LONG / 6)}`
  const pathOf = (index: number): string => `${parent}/a child with a name of its own ${index}`
  let database = applied(empty, 1, create(parent))
  for (let index = 0; index < NODES; index++) database = applied(database, 2 + index, create(pathOf(index)))
  expect(growth(database, (index) => set(pathOf(index), 1, 1))).toBeLessThan(LONG / 10)
})

it('is one access list, however many nodes have an equal one', () => {
  const listOf = (permissions: number): readonly Acl[] => [
    { permissions, id: { scheme: 'digest', id: 'u'.repeat(LONG) } },
  ]
  // Two of them in turn: not only the list of the node before.
  const recordOf = (index: number): SimpleRecord => create(`/node-${index}`, undefined, listOf(1 + (index % 2)))
  expect(growth(empty, recordOf)).toBeLessThan(LONG / 10)
})

it('is not the path of a child, of whose parent somebody is to hear', () => {
  const parent = '/a node with a name of its own'
  const table = Watches.register(Watches.empty, 'persistent', parent, 1)
  const before = usedBytes()
  const notices = Array.from(
    { length: NODES },
    // Made anew each time, as it comes from bytes.
    (_, index) =>
      Watches.fire(table, { type: 'created', path: `${parent}/${ownText('n'.repeat(LONG))}${index}` }).notifications,
  )
  expect((usedBytes() - before) / NODES).toBeLessThan(LONG / 10)
  expect(new Set(notices.flat().map(({ path }) => path))).toEqual(new Set([parent]))
})

it('has no object for each counter of a zxid', () => {
  const before = usedBytes()
  const zxids = Array.from({ length: 100_000 }, (_, counter) => zxid(1, counter))
  // An object of two fields, and its place in the list.
  expect((usedBytes() - before) / zxids.length).toBeLessThan(40 + 8 + 4)
})

it('keeps no spare capacity in a map of one entry', () => {
  const before = usedBytes()
  const maps = Array.from({ length: 50_000 }, (_, key) => SortedMaps.set(SortedMaps.empty<number, true>(), key, true))
  expect((usedBytes() - before) / maps.length).toBeLessThan(250)
})
