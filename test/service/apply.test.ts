/**
 * Tests `apply` with transactions from other implementations and old logs. If a record conflicts with the tree, `apply`
 * must report an error and make only the changes that log replay requires.
 */
import { describe, expect, it } from 'vitest'
import { OPEN, READ_ONLY } from '../../src/service/acl.js'
import { apply } from '../../src/service/apply.js'
import { empty, ephemeralsOf, reapableOf, sessionsOf } from '../../src/service/database.js'
import { errorCode } from '../../src/service/error.js'
import * as SortedMaps from '../../src/collections/sorted-map.js'
import { prepare } from '../../src/service/prepare.js'
import { isEphemeral, ttlOwner } from '../../src/service/stat.js'
import { find, statOf } from '../../src/service/tree.js'
import { contextAt, entryOf } from './histories.js'
import type { ApplyResult } from '../../src/service/apply.js'
import type { Database } from '../../src/service/database.js'
import type { TransactionRecord } from '../../src/service/transaction.js'

const applyOne = (database: Database, counter: number, record: TransactionRecord): ApplyResult =>
  apply(database, entryOf(contextAt(counter, 7n), record, undefined))

const applyAll = (...records: readonly TransactionRecord[]): Database =>
  records.reduce((database, record, index) => applyOne(database, index + 1, record).database, empty)

const create = (path: string, parentCversion: number, ephemeral = false): TransactionRecord & { type: 'create' } => ({
  type: 'create',
  path,
  data: null,
  acl: OPEN,
  ephemeral,
  parentCversion,
})

const storedStat = (database: Database, path: string): unknown => find(database.tree, path)?.stat

describe('SM-3: lastProcessed advances after all effects', () => {
  it('makes all effects of a transaction visible at its zxid, and none earlier', () => {
    const session = applyOne(empty, 1, { type: 'createSession', timeoutMs: 6000 }).database
    const records = [create('/a', 1), create('/a/e', 1, true)] as const
    const both = applyOne(session, 2, { type: 'multi', records }).database
    expect(both.lastProcessed).toEqual({ epoch: 1, counter: 2 })
    expect([find(both.tree, '/a'), find(both.tree, '/a/e')]).not.toContain(undefined)
    expect(ephemeralsOf(both, 7n)).toEqual(['/a/e'])
    expect(session.lastProcessed).toEqual({ epoch: 1, counter: 1 })
    expect([find(session.tree, '/a'), ...ephemeralsOf(session, 7n)]).toEqual([undefined])
    const closed = applyOne(both, 3, { type: 'closeSession', paths: ['/a/e'] }).database
    expect(closed.lastProcessed).toEqual({ epoch: 1, counter: 3 })
    expect([...sessionsOf(closed), ...ephemeralsOf(closed, 7n), find(closed.tree, '/a/e')]).toEqual([undefined])
    expect([...sessionsOf(both)]).toEqual([[7n, 6000]])
  })
})

describe('apply', () => {
  it('keeps containers when a session closes, even if its id equals their special ephemeralOwner value', () => {
    const record = { type: 'createContainer', path: '/c', parentCversion: 1, data: null, acl: OPEN } as const
    const before = applyAll(record, create('/c/x', 1))
    const context = contextAt(3, -(2n ** 63n))
    const opened = apply(before, entryOf(context, { type: 'createSession', timeoutMs: 6000 }, undefined)).database
    const { applied, record: closing } = prepare(opened, context, { op: 'closeSession' })
    expect(closing).toEqual({ type: 'closeSession', paths: [] })
    const replayed = apply(opened, entryOf(context, { type: 'closeSession', paths: undefined }, undefined))
    for (const { database } of [applied, replayed]) {
      expect(find(database.tree, '/c/x')).toBeDefined()
      expect([...SortedMaps.keys(reapableOf(database))]).toEqual(['/c'])
    }
  })

  it('creates container and TTL znodes that no session owns', () => {
    const common = { data: null, acl: OPEN }
    const container = applyOne(empty, 1, { type: 'createContainer', path: '/c', parentCversion: 1, ...common })
    expect(storedStat(container.database, '/c')).toMatchObject({ ephemeralOwner: -(2n ** 63n) })
    const stat = { ephemeralOwner: 0n }
    expect(container.result).toMatchObject({ error: 0, body: { op: 'create2', path: '/c', stat } })
    const record = { type: 'createTTL', path: '/t', parentCversion: 2, ttlMs: 60_000n, ...common } as const
    const ttl = applyOne(container.database, 2, record)
    expect(storedStat(ttl.database, '/t')).toMatchObject({ ephemeralOwner: ttlOwner(60_000n) })
    expect(SortedMaps.keys(reapableOf(ttl.database))).toHaveLength(2)
    const node = find(ttl.database.tree, '/t')
    expect(node === undefined ? undefined : statOf(node).ephemeralOwner).toBe(0n)
    const gone = applyOne(ttl.database, 3, { type: 'deleteContainer', path: '/c' })
    expect(gone.changes).toMatchObject([{ type: 'deleted', path: '/c' }])
  })

  it('does not mistake a session id for a container or TTL marker, even if the server id is high', () => {
    expect([1n, -1n, BigInt.asIntN(64, 0xff00010000000000n), ttlOwner(1n), 0n, -(2n ** 63n)].map(isEphemeral)).toEqual([
      true,
      true,
      true,
      false,
      false,
      false,
    ])
  })

  it('changes only the ACL and aversion on setACL', () => {
    const before = applyAll(create('/a', 1))
    const { database, changes, result } = applyOne(before, 2, {
      type: 'setACL',
      path: '/a',
      acl: READ_ONLY,
      version: 1,
    })
    expect(find(database.tree, '/a')?.acl).toEqual(READ_ONLY)
    expect(storedStat(database, '/a')).toEqual({ ...find(before.tree, '/a')?.stat, aversion: 1 })
    expect(changes).toEqual([])
    expect(result).toMatchObject({ error: 0, body: { op: 'setData', stat: { aversion: 1 } } })
  })

  it('writes the configuration from a reconfig record', () => {
    const data = new Uint8Array([1])
    const { database } = applyOne(empty, 1, { type: 'reconfig', path: '/zookeeper/config', data, version: -1 })
    expect(find(database.tree, '/zookeeper/config')).toMatchObject({ data, stat: { version: -1 } })
  })

  it('deletes ephemeral znodes that a closeSession record omits, and ignores missing paths', () => {
    const before = applyAll(create('/e', 1, true), create('/f', 2, true))
    expect([...ephemeralsOf(before, 7n)].sort()).toEqual(['/e', '/f'])
    const old = applyOne(before, 3, { type: 'closeSession', paths: undefined })
    expect(old.changes).toHaveLength(2)
    const listed = applyOne(before, 3, { type: 'closeSession', paths: ['/none', '/none/x', '/f'] })
    expect(listed.changes).toMatchObject([
      { type: 'deleted', path: '/f' },
      { type: 'deleted', path: '/e' },
    ])
    expect(listed.database.ephemerals.size).toBe(0)
  })

  it("increments the parent's cversion if an old log does not record it", () => {
    expect(storedStat(applyAll(create('/a', -1), create('/b', -1)), '/')).toMatchObject({ cversion: 2 })
  })

  it("never decreases the parent's cversion", () => {
    const database = applyAll(create('/a', 9), create('/b', 3))
    expect(storedStat(database, '/')).toMatchObject({ cversion: 9, pzxid: { epoch: 1, counter: 1 } })
  })

  it("keeps the parent's later pzxid when replaying a creation that the parent already counts (SM-4)", () => {
    const fuzzy = applyAll(create('/p', 1), create('/p/a', 1), { type: 'delete', path: '/p/a' })
    expect(storedStat(applyOne(fuzzy, 2, create('/p/a', 1)).database, '/p')).toEqual(storedStat(fuzzy, '/p'))
  })

  it("updates only the ACL and the parent's stat when replaying the creation of an existing znode", () => {
    const before = applyAll(create('/a', 1))
    const again = applyOne(before, 2, { ...create('/a', 5), data: new Uint8Array(3), acl: READ_ONLY })
    expect(again.result).toEqual({ error: errorCode.NODEEXISTS, body: undefined })
    expect(again.changes).toEqual([])
    expect(find(again.database.tree, '/a')).toMatchObject({ data: null, acl: READ_ONLY })
    expect(storedStat(again.database, '/a')).toEqual(storedStat(before, '/a'))
    expect(storedStat(again.database, '/')).toMatchObject({ cversion: 5, pzxid: { epoch: 1, counter: 2 } })
  })

  it('reports an error for a missing or invalid path and still advances the zxid', () => {
    const records: readonly TransactionRecord[] = [
      create('/none/x', 1),
      create('x', 1),
      { type: 'delete', path: '/none/x' },
      { type: 'delete', path: 'x' },
      { type: 'setData', path: '/none', data: null, version: 1 },
      { type: 'setACL', path: '/none', acl: OPEN, version: 1 },
    ]
    for (const record of records) {
      const { database, result, changes } = applyOne(empty, 4, record)
      expect(result.error).toBe(errorCode.NONODE)
      expect(changes).toEqual([])
      expect(database.tree).toBe(empty.tree)
      expect(database.lastProcessed).toEqual({ epoch: 1, counter: 4 })
    }
    expect(applyOne(empty, 1, create('/', 1)).result.error).toBe(errorCode.NODEEXISTS)
    expect(applyOne(empty, 1, { type: 'delete', path: '/' }).result.error).toBe(errorCode.NONODE)
  })

  it("advances the parent's pzxid when replaying the deletion of a missing znode", () => {
    const { database, result } = applyOne(applyAll(create('/a', 1)), 2, { type: 'delete', path: '/b' })
    expect(result.error).toBe(errorCode.NONODE)
    expect(storedStat(database, '/')).toMatchObject({ cversion: 1, pzxid: { epoch: 1, counter: 2 } })
  })

  it('deletes a znode with its descendants, and removes them from the index of ephemeral znodes', () => {
    const full = applyAll(create('/a', 1), create('/a/b', 1), create('/a/b/e', 1, true))
    const { database } = applyOne(full, 9, { type: 'delete', path: '/a' })
    expect(database.tree.nodeCount).toBe(empty.tree.nodeCount)
    expect(database.tree.approximateDataSize).toBe(empty.tree.approximateDataSize)
    expect(database.ephemerals.size).toBe(0)
  })

  it('maps unknown error codes to SYSTEMERROR', () => {
    expect(applyOne(empty, 1, { type: 'error', error: -125 }).result.error).toBe(errorCode.QUOTAEXCEEDED)
    expect(applyOne(empty, 1, { type: 'error', error: -9999 }).result.error).toBe(errorCode.SYSTEMERROR)
  })
})
