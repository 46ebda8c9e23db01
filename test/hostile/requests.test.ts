/**
 * Prepares and applies worst-case requests of up to 1 MB. If the cost of each operation grew with the size of the
 * state, these tests would exceed their timeout.
 */
import { describe, expect, it } from 'vitest'
import { zxid } from '../../src/core/zxid.js'
import { OPEN } from '../../src/service/acl.js'
import type { Acl } from '../../src/service/acl.js'
import { apply } from '../../src/service/apply.js'
import { digestOf, empty } from '../../src/service/database.js'
import type { Database } from '../../src/service/database.js'
import { errorCode } from '../../src/service/error.js'
import { prepare } from '../../src/service/prepare.js'
import type { MultiOperation, WriteRequest } from '../../src/service/request.js'
import { databaseFold, itemsOf } from '../../src/service/snapshot.js'
import { restore } from '../../src/service/set-watches.js'
import * as Watches from '../../src/service/watch.js'
import { encodeRequestBody } from '../../src/wire/client.js'
import { Writer } from '../../src/wire/jute.js'
import { contextAt } from '../service/histories.js'
import { collidingNames } from '../support/colliding-names.js'

const SESSION = 7n
const MAX_FRAME_BYTES = 1_048_575

const sizeOf = (request: WriteRequest): number => {
  const writer = new Writer()
  encodeRequestBody(writer, request)
  return writer.length
}

let counter = 0

/**
 * Prepares the request as the leader and applies it as a follower. Asserts that both succeed with equal node counts.
 */
const execute = (database: Database, request: WriteRequest): Database => {
  expect(sizeOf(request)).toBeLessThanOrEqual(MAX_FRAME_BYTES)
  counter += 1
  const { record, digest, applied } = prepare(database, contextAt(counter, SESSION), request)
  const { result, database: other } = apply(database, {
    zxid: zxid(1, counter),
    transaction: { sessionId: SESSION, cxid: 0, timeMs: 0, record, digest, bytes: new Uint8Array(0) },
  })
  expect(applied.result.error).toBe(errorCode.OK)
  expect(result.error).toBe(errorCode.OK)
  expect(other.tree.nodeCount).toBe(applied.database.tree.nodeCount)
  return applied.database
}

const create = (path: string, rest: Partial<Extract<MultiOperation, { readonly op: 'create' | 'create2' }>> = {}) =>
  ({ op: 'create', path, data: null, acl: OPEN, flags: 0, ...rest }) as const

const multi = (operations: readonly MultiOperation[]): WriteRequest => ({ op: 'multi', operations })

const times = <A>(count: number, make: (index: number) => A): readonly A[] =>
  Array.from({ length: count }, (_, index) => make(index))

describe('a request of up to 1 MB', () => {
  it('creates and deletes 18,000 children of a 1 MB node, updating the parent’s digest each time', {
    tags: 'full',
  }, () => {
    const big = execute(empty, create('/big', { data: new Uint8Array(1_000_000).fill(7) }))
    const full = execute(big, multi(times(18_000, (index) => create(`/big/${index}`, { acl: OPEN }))))
    const emptied = execute(
      full,
      multi(times(18_000, (index) => ({ op: 'delete', path: `/big/${index}`, version: -1 }))),
    )
    expect(emptied.tree.nodeCount).toBe(big.tree.nodeCount)
  })

  it('can run 30,000 checks on a node with a long ACL', () => {
    const acl: readonly Acl[] = [
      ...times(20_000, (index) => ({
        permissions: 2,
        id: { scheme: 'ip', id: `10.0.${index >> 8}.${index & 255}/32` },
      })),
      ...OPEN,
    ]
    const listed = execute(empty, create('/listed', { acl }))
    execute(listed, multi(times(30_000, () => ({ op: 'check', path: '/listed', version: -1 }))))
  })

  it('can create nodes with long ACLs', () => {
    const acl: readonly Acl[] = times(29_000, (index) => ({
      permissions: 31,
      id: { scheme: 'ip', id: `10.${index >> 8}.${index & 255}.1` },
    }))
    expect(execute(empty, create('/own', { acl })).tree.nodeCount).toBe(empty.tree.nodeCount + 1)
    const short = acl.slice(0, 90)
    execute(empty, multi(times(300, (index) => create(`/own-${index}`, { acl: short.map((entry) => ({ ...entry })) }))))
  })

  it('can create nodes at a depth of 3,000', { tags: 'full' }, () => {
    const path = '/a'.repeat(3000)
    let database = empty
    for (let from = 1; from <= 3000; from += 100)
      database = execute(database, multi(times(100, (index) => create(path.slice(0, 2 * (from + index))))))
    database = execute(database, multi(times(150, (index) => create(`${path}/${index}`))))
    expect(database.tree.nodeCount).toBe(empty.tree.nodeCount + 3150)
  })
})

describe('nodes whose names have the same hash', () => {
  const names = collidingNames(16_384)
  const populate = (flags: number): Database => {
    let database = execute(empty, create('/p'))
    for (let from = 0; from < names.length; from += 4096)
      database = execute(database, multi(names.slice(from, from + 4096).map((name) => create(`/p/${name}`, { flags }))))
    return database
  }

  it('can be created, restored from a snapshot, and deleted', () => {
    const full = populate(0)
    let builder = databaseFold.start()
    for (const item of itemsOf(full)) builder = databaseFold.add(builder, item)
    const restored = databaseFold.finish(builder, full.lastProcessed)
    expect(restored).toMatchObject({ _tag: 'Right' })
    if (restored._tag === 'Right') expect(digestOf(restored.right)).toBe(digestOf(full))
    const rest = names.reduce(
      (database, name) =>
        prepare(database, contextAt(counter, SESSION), { op: 'delete', path: `/p/${name}`, version: -1 }).applied
          .database,
      full,
    )
    expect(rest.tree.nodeCount).toBe(empty.tree.nodeCount + 1)
  })

  it('are deleted with their session if they are ephemeral', { tags: 'full' }, () => {
    const full = populate(1)
    expect(execute(full, { op: 'closeSession' }).tree.nodeCount).toBe(empty.tree.nodeCount + 1)
  })

  it('can be watched, and the watches are removed on disconnect', () => {
    const request = { op: 'setWatches', relativeZxid: zxid(0, 0), dataWatches: [], childWatches: [] } as const
    const { table } = restore(empty, Watches.empty, { id: 1, ids: [] }, { ...request, existWatches: names })
    expect(table.size).toBe(names.length)
    expect(Watches.sweep(Watches.removeConnection(table, 1), names.length)).toEqual(Watches.empty)
  })
})
