/** Tests the record, the effects and the validation order of each write request. */
import { describe, expect, it } from 'vitest'
import { OPEN, READ_ONLY, SUPER } from '../../src/service/acl.js'
import {
  digestOf,
  empty,
  ephemeralCountOf,
  ephemeralsOf,
  sessionsOf,
  someEphemeralsOf,
  withConfigurationText,
} from '../../src/service/database.js'
import { errorCode } from '../../src/service/error.js'
import { expansionOf, prepare, prepareHistoryId, prepareRemoval } from '../../src/service/prepare.js'
import { find, statOf } from '../../src/service/tree.js'
import { contextAt, entryOf } from './histories.js'
import type { Acl } from '../../src/service/acl.js'
import { withoutSecrets } from '../../src/service/settings.js'
import type { Database } from '../../src/service/database.js'
import type { ErrorName } from '../../src/service/error.js'
import type { WriteContext } from '../../src/service/prepare.js'
import type { MultiOperation, WriteRequest } from '../../src/service/request.js'
import type { Tree } from '../../src/service/tree.js'
import { CONFIGURATION_PATH, ID_PATH } from '../../src/service/path.js'
import { withRequestedStats } from '../../src/service/apply.js'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

type Overrides = Partial<Extract<MultiOperation, { readonly op: 'create' | 'create2' }>>

const create = (
  path: string,
  overrides: Overrides = {},
): Extract<MultiOperation, { readonly op: 'create' | 'create2' }> => ({
  op: 'create',
  path,
  data: bytes('x'),
  acl: OPEN,
  flags: 0,
  ...overrides,
})
const remove = (path: string, version = -1): MultiOperation & WriteRequest => ({ op: 'delete', path, version })
const setData = (path: string, version = -1): MultiOperation & WriteRequest => ({
  op: 'setData',
  path,
  data: bytes('new'),
  version,
})
const check = (path: string, version = -1): MultiOperation => ({ op: 'check', path, version })

const after = (...requests: readonly WriteRequest[]): Database =>
  requests.reduce((database, request, index) => {
    const { record, applied } = prepare(database, contextAt(index + 1, 7n), request)
    expect(record.type).not.toBe('error')
    return applied.database
  }, empty)

const at = (tree: Tree, path: string): ReturnType<typeof statOf> => {
  const node = find(tree, path)
  if (node === undefined) throw new Error(`znode ${path} does not exist`)
  return statOf(node)
}

const expectError = (
  database: Database,
  request: Parameters<typeof prepare>[2],
  name: ErrorName,
  overrides: Partial<WriteContext> = {},
): void => {
  const context = { ...contextAt(100, 7n), ...overrides }
  const { record, digest, applied } = prepare(database, context, request)
  expect(record).toEqual({ type: 'error', error: errorCode[name] })
  expect(digest).toBeUndefined()
  expect(applied.result).toEqual({ error: errorCode[name], body: undefined })
  expect(applied.changes).toEqual([])
  // Only the zxid has advanced.
  expect(applied.database).toEqual({ ...database, lastProcessed: context.zxid })
  expect(applied.database.tree).toBe(database.tree)
}

describe('create', () => {
  it("starts all versions at 0 and advances only the parent's cversion and pzxid", () => {
    const database = after(create('/a'), create('/a/b'))
    const zxid = { epoch: 1, counter: 2 }
    expect(at(database.tree, '/a/b')).toEqual({
      czxid: zxid,
      mzxid: zxid,
      pzxid: zxid,
      ctimeMs: 1_795_490_070_002,
      mtimeMs: 1_795_490_070_002,
      version: 0,
      cversion: 0,
      aversion: 0,
      ephemeralOwner: 0n,
      dataLength: 1,
      childCount: 0,
    })
    const parent = at(database.tree, '/a')
    expect(parent).toMatchObject({ pzxid: zxid, cversion: 1, childCount: 1, version: 0, mtimeMs: 1_795_490_070_001 })
    expect(parent.mzxid).toEqual({ epoch: 1, counter: 1 })
  })

  it('returns the path, adds the stat for create2 and preserves the record type', () => {
    const first = prepare(empty, contextAt(1, 7n), create('/a'))
    expect(first.applied.result).toEqual({ error: 0, body: { op: 'create', path: '/a' } })
    expect(first.record).toEqual({
      type: 'create',
      path: '/a',
      data: bytes('x'),
      acl: OPEN,
      ephemeral: false,
      parentCversion: 1,
    })
    expect(first.applied.changes).toEqual([{ type: 'created', path: '/a', acl: OPEN, parentAcl: OPEN }])
    expect(first.digest).toBe(digestOf(first.applied.database))
    const second = prepare(empty, contextAt(1, 7n), create('/a', { op: 'create2' }))
    expect(second.record).toMatchObject({ type: 'create2' })
    const stat = at(second.applied.database.tree, '/a')
    expect(second.applied.result.body).toEqual({ op: 'create2', path: '/a', stat })
  })

  it('reports a cversion that counts both child creations and deletions', () => {
    const database = after(create('/a'), create('/a/b'), create('/a/c'), remove('/a/b'))
    expect(find(database.tree, '/a')?.stat.cversion).toBe(2)
    expect(at(database.tree, '/a')).toMatchObject({ cversion: 3, childCount: 1 })
    expect(at(empty.tree, '/').cversion).toBe(-1)
  })

  it("numbers sequential znodes by the parent's stored cversion, even with an empty name prefix", () => {
    const database = after(
      create('/a'),
      create('/a/s-', { flags: 2 }),
      create('/a/s-', { flags: 2 }),
      remove('/a/s-0000000000'),
      create('/a/', { flags: 3 }),
      create('/', { flags: 2 }),
    )
    for (const path of ['/a/s-0000000001', '/a/0000000002', '/0000000001'])
      expect(find(database.tree, path)).toBeDefined()
    expect(at(database.tree, '/a/0000000002').ephemeralOwner).toBe(7n)
    expect(at(database.tree, '/a/s-0000000001').ephemeralOwner).toBe(0n)
  })

  it('allows znodes under /zookeeper', () => {
    expect(find(after(create('/zookeeper/quota/a')).tree, '/zookeeper/quota/a')).toBeDefined()
  })

  it('validates in the same order as ZooKeeper', () => {
    const database = after(create('/a'), create('/e', { flags: 1 }), create('/ro', { acl: READ_ONLY }))
    const expired = { session: 'expired' } as const
    expectError(database, create('bad', { flags: 7 }), 'BADARGUMENTS', expired)
    expectError(database, create('/n', { flags: -1 }), 'BADARGUMENTS', expired)
    expectError(database, create('/n', { flags: 5 }), 'BADARGUMENTS', expired)
    const settings = { ...withoutSecrets, hasExtendedTypes: false }
    expectError(database, create('/n', { flags: 5 }), 'UNIMPLEMENTED', { ...expired, settings })
    expectError(database, create('bad', { acl: null }), 'SESSIONEXPIRED', expired)
    expectError(database, create('bad', { acl: null }), 'SESSIONMOVED', { session: 'moved' })
    expectError(database, create('bad', { acl: null }), 'BADARGUMENTS')
    expectError(database, create('/x\0', { acl: null }), 'BADARGUMENTS')
    expectError(database, create('/none/x', { acl: null }), 'INVALIDACL')
    expectError(database, create('/none/x', { acl: [] }), 'INVALIDACL')
    expectError(database, create('/none/.'), 'NONODE')
    expectError(database, create('none/x'), 'NONODE')
    expectError(database, create('/a//x'), 'NONODE')
    expectError(database, create('/ro/.'), 'NOAUTH')
    expectError(database, create('/a/.'), 'BADARGUMENTS')
    expectError(database, create('/a/'), 'BADARGUMENTS')
    expectError(database, create('//'), 'BADARGUMENTS')
    expectError(database, create('/a'), 'NODEEXISTS')
    expectError(database, create('/'), 'NODEEXISTS')
    expectError(database, create('/e/x'), 'NOCHILDRENFOREPHEMERALS')
  })

  it('lets the superuser bypass ACLs', () => {
    const database = after(create('/ro', { acl: READ_ONLY }))
    const context = { ...contextAt(9, 7n), ids: [{ scheme: 'super', id: '' }] }
    expect(prepare(database, context, create('/ro/x')).record.type).toBe('create')
  })
})

describe('delete', () => {
  it('returns NONODE for a path that starts with two slashes', () => {
    const database = after(create('/a'))
    expectError(database, remove('//a'), 'NONODE')
    expectError(database, remove('//'), 'NONODE')
    expectError(database, { op: 'deleteContainer', path: '//a' }, 'NONODE')
  })

  it("removes the znode and advances the parent's pzxid, but not its stored cversion", () => {
    const before = after(create('/a'), create('/a/b', { flags: 1 }))
    expect(ephemeralsOf(before, 7n)).toEqual(['/a/b'])
    const { record, applied } = prepare(before, contextAt(3, 7n), remove('/a/b'))
    expect(record).toEqual({ type: 'delete', path: '/a/b' })
    expect(applied.result).toEqual({ error: 0, body: undefined })
    expect(applied.changes).toMatchObject([{ type: 'deleted', path: '/a/b' }])
    expect(find(applied.database.tree, '/a/b')).toBeUndefined()
    expect(find(applied.database.tree, '/a')?.stat).toMatchObject({ cversion: 1, pzxid: { epoch: 1, counter: 3 } })
    expect(ephemeralsOf(applied.database, 7n)).toEqual([])
    expect(applied.database.ephemerals.size).toBe(0)
  })

  it('validates in the same order as ZooKeeper', () => {
    const database = after(create('/a'), create('/a/b'), create('/ro', { acl: READ_ONLY }))
    expectError(database, remove('bad'), 'SESSIONEXPIRED', { session: 'expired' })
    for (const path of ['bad', '/x\0', '/', '/zookeeper', '/zookeeper/quota', '/zookeeper/config'])
      expectError(database, remove(path), 'BADARGUMENTS')
    expectError(database, remove('/none/x', 5), 'NONODE')
    expectError(database, remove('/ro/x', 5), 'NOAUTH')
    expectError(database, remove('/x', 5), 'NONODE')
    expectError(database, remove('/a', 5), 'BADVERSION')
    expectError(database, remove('/a', 0), 'NOTEMPTY')
  })
})

describe('setData', () => {
  it('replaces the data and updates version, mzxid and mtime', () => {
    const { record, applied } = prepare(after(create('/a')), contextAt(2, 7n), setData('/a', 0))
    expect(record).toEqual({ type: 'setData', path: '/a', data: bytes('new'), version: 1 })
    const stat = at(applied.database.tree, '/a')
    expect(applied.result).toEqual({ error: 0, body: { op: 'setData', stat } })
    expect(applied.changes).toMatchObject([{ type: 'dataChanged', path: '/a' }])
    expect(stat).toMatchObject({
      version: 1,
      dataLength: 3,
      czxid: { epoch: 1, counter: 1 },
      mzxid: { epoch: 1, counter: 2 },
      pzxid: { epoch: 1, counter: 1 },
      ctimeMs: 1_795_490_070_001,
      mtimeMs: 1_795_490_070_002,
    })
  })

  it('updates the root, which both "/" and the empty path refer to', () => {
    const database = after(setData('/'))
    expect(find(database.tree, '')).toBe(find(database.tree, '/'))
    expect(at(database.tree, '/').version).toBe(1)
  })

  it('validates in the same order as ZooKeeper', () => {
    const database = after(create('/a'), create('/ro', { acl: READ_ONLY }))
    expectError(database, setData('bad'), 'SESSIONEXPIRED', { session: 'expired' })
    expectError(database, setData('/none/'), 'BADARGUMENTS')
    expectError(database, setData('/none', 5), 'NONODE')
    expectError(database, setData('/ro', 5), 'NOAUTH')
    expectError(database, setData('/a', 5), 'BADVERSION')
    expectError(database, setData('/zookeeper/config'), 'NOAUTH')
  })

  it('wraps versions at 32 bits', () => {
    const start = withConfigurationText(empty, 'v', { epoch: 0, counter: 0 })
    const context = { ...contextAt(1, 7n), ids: [{ scheme: 'super', id: '' }] }
    expect(prepare(start, context, setData('/zookeeper/config')).record).toMatchObject({ version: 0 })
  })
})

describe('setACL', () => {
  const setAcl = (path: string, acl: readonly Acl[] | null = READ_ONLY, version = -1): WriteRequest => ({
    op: 'setACL',
    path,
    acl,
    version,
  })

  it('replaces the ACL, increments only aversion and triggers no watches', () => {
    const database = after(create('/a'))
    const { record, applied } = prepare(database, contextAt(2, 7n), setAcl('/a', READ_ONLY, 0))
    expect(record).toEqual({ type: 'setACL', path: '/a', acl: READ_ONLY, version: 1 })
    const stat = { ...at(database.tree, '/a'), aversion: 1 }
    expect(applied.result).toEqual({ error: 0, body: { op: 'setData', stat } })
    expect(applied.changes).toEqual([])
    expectError(applied.database, setData('/a'), 'NOAUTH')
  })

  it('validates in the same order as ZooKeeper', () => {
    const database = after(create('/a'), create('/ro', { acl: READ_ONLY }))
    expectError(database, setAcl('bad', null), 'SESSIONEXPIRED', { session: 'expired' })
    expectError(database, setAcl('bad', null), 'BADARGUMENTS')
    expectError(database, setAcl('/none', null), 'INVALIDACL')
    expectError(database, setAcl('/none'), 'NONODE')
    expectError(database, setAcl('/ro', READ_ONLY, 5), 'NOAUTH')
    expectError(database, setAcl('/a', READ_ONLY, 5), 'BADVERSION')
  })

  it("replaces `auth` with the client's authenticated identities", () => {
    const bob = { scheme: 'digest', id: 'bob:x' }
    const context = { ...contextAt(2, 7n), ids: [{ scheme: 'ip', id: '127.0.0.1' }, bob] }
    const request = setAcl('/a', [{ permissions: 31, id: { scheme: 'auth', id: '' } }])
    expect(prepare(after(create('/a')), context, request).record).toMatchObject({ acl: [{ permissions: 31, id: bob }] })
    expectError(after(create('/a')), request, 'INVALIDACL')
  })
})

describe('container and TTL znodes', () => {
  const container = { ...create('/c'), op: 'createContainer', flags: 4 } as const
  const createTtl = (flags: number, ttlMs: bigint): WriteRequest => ({ ...create('/t'), op: 'createTTL', flags, ttlMs })
  const reap = (path: string): WriteRequest => ({ op: 'deleteContainer', path })

  it('report an ephemeral owner of 0 and can have children', () => {
    const { record, applied } = prepare(empty, contextAt(1, 7n), container)
    expect(record).toMatchObject({ type: 'createContainer', parentCversion: 1 })
    expect(applied.result.body).toMatchObject({ op: 'create2', path: '/c', stat: { ephemeralOwner: 0n } })
    expect(after(container, create('/c/x'), createTtl(5, 1n), create('/t/x')).tree.nodeCount).toBe(8)
    expect(prepare(empty, contextAt(1, 7n), createTtl(6, 9n)).record).toMatchObject({ path: '/t0000000000', ttlMs: 9n })
  })

  it.each([
    ['create', 4, '/c', 'BADVERSION'],
    ['create2', 4, '/c', 'BADVERSION'],
    ['createContainer', 1, '/c', 'OK'],
    ['createContainer', 3, '/c0000000000', 'OK'],
  ] as const)('get their node type from opcode %s, even if the flags are %i', (op, flags, path, reaped) => {
    const { record, applied } = prepare(empty, contextAt(1, 7n), { ...container, op, flags })
    expect(record).toMatchObject({ type: op, path })
    expect([...ephemeralsOf(applied.database, 7n)]).toEqual([])
    expect(prepare(applied.database, contextAt(2, 7n), reap(path)).applied.result.error).toBe(errorCode[reaped])
  })

  it('require a valid mode and TTL', () => {
    for (const [flags, ttlMs] of [
      [0, 1n],
      [5, 0n],
      [5, -1n],
      [5, 1n << 40n],
    ] as const)
      expectError(empty, createTtl(flags, ttlMs), 'BADARGUMENTS')
    expectError(empty, { ...container, flags: 5 }, 'BADARGUMENTS')
    expect(after(createTtl(5, (1n << 40n) - 1n)).tree.nodeCount).toBe(5)
  })

  it('deleteContainer removes only empty container and TTL znodes, and only if the client has permission', () => {
    const database = after(
      container,
      create('/c/x'),
      create('/p'),
      create('/ro'),
      { ...container, path: '/ro/c' },
      {
        op: 'setACL',
        path: '/ro',
        acl: READ_ONLY,
        version: -1,
      },
    )
    expectError(database, reap('/none'), 'NONODE')
    expectError(database, reap('/c'), 'NOTEMPTY')
    expectError(database, reap('/p'), 'BADVERSION')
    expectError(database, reap('/ro/c'), 'NOAUTH')
    expectError(database, reap('/'), 'BADARGUMENTS')
    const leaders = { ...contextAt(9, 0n), session: 'expired' } as const
    expect(prepare(database, leaders, reap('/ro/c')).record).toEqual({ type: 'deleteContainer', path: '/ro/c' })
  })
})

describe('multi', () => {
  const multi = (...operations: readonly MultiOperation[]): WriteRequest => ({ op: 'multi', operations })

  it('applies all operations in order under one zxid', () => {
    const request = multi(
      create('/a'),
      create('/a/s', { op: 'create2', flags: 2 }),
      create('/a/s', { flags: 2 }),
      setData('/a', 0),
      check('/a', 1),
      remove('/a/s0000000000'),
    )
    const { record, digest, applied } = prepare(empty, contextAt(1, 7n), request)
    // The create2 is logged as a create, so that ZooKeeper 3.8.0 can apply it.
    expect(record.type === 'multi' && record.records.map(({ type }) => type)).toEqual([
      'create',
      'create',
      'create',
      'setData',
      'check',
      'delete',
    ])
    expect(record).toMatchObject({
      records: [{}, { parentCversion: 1 }, { parentCversion: 2 }, {}, { version: 2 }, {}],
    })
    expect(digest).toBe(digestOf(applied.database))
    expect(applied.result.body).toMatchObject({
      op: 'multi',
      results: [
        { op: 'create', path: '/a' },
        { op: 'create', path: '/a/s0000000000' },
        { op: 'create', path: '/a/s0000000001' },
        { op: 'setData', stat: { version: 1 } },
        { op: 'check' },
        { op: 'delete' },
      ],
    })
    expect(applied.changes).toMatchObject([
      { type: 'created', path: '/a' },
      { type: 'created', path: '/a/s0000000000' },
      { type: 'created', path: '/a/s0000000001' },
      { type: 'dataChanged', path: '/a' },
      { type: 'deleted', path: '/a/s0000000000' },
    ])
    expect(at(applied.database.tree, '/a').pzxid).toEqual({ epoch: 1, counter: 1 })
  })

  it.each([7, 100, -1])(
    'applies nothing if a createTTL has the invalid mode %i, and reports that operation',
    (flags) => {
      const invalid = { ...create('/b', { flags }), op: 'createTTL' as const, ttlMs: 1000n }
      const untried = { type: 'error', error: errorCode.RUNTIMEINCONSISTENCY }
      const { record, applied } = prepare(empty, contextAt(1, 7n), multi(create('/a'), invalid, create('/c')))
      expect(record).toMatchObject({
        type: 'multi',
        records: [{ type: 'create' }, { type: 'error', error: errorCode.BADARGUMENTS }, untried],
      })
      expect(applied.result).toMatchObject({ error: errorCode.OK })
      expect(find(applied.database.tree, '/a')).toBeUndefined()
      const { record: other } = prepare(empty, contextAt(1, 7n), multi(remove('/none'), invalid))
      expect(other).toMatchObject({ records: [{ error: errorCode.NONODE }, untried] })
    },
  )

  it('creates a container if either the mode or the opcode requests one', () => {
    const request = multi(create('/a', { flags: 4 }), { ...create('/b'), op: 'createContainer', flags: 0 })
    const { record, applied } = prepare(empty, contextAt(1, 7n), request)
    expect(record).toMatchObject({ records: [{ type: 'createContainer' }, { type: 'createContainer' }] })
    expect(applied.result.body).toMatchObject({ results: [{ op: 'create2', path: '/a' }, { op: 'create2' }] })
  })

  it('ignores the TTL if the mode is not a TTL mode', () => {
    const withTtl = { ...create('/a'), op: 'createTTL' as const, ttlMs: 1000n }
    const { record } = prepare(empty, contextAt(1, 7n), multi(withTtl, { ...withTtl, path: '/b', flags: 4 }))
    expect(record).toMatchObject({ records: [{ type: 'create' }, { type: 'createContainer' }] })
  })

  it.each([-1, 5, 6, 7])(
    'returns MARSHALLINGERROR for mode %i without a TTL, before it tries any operation',
    (flags) => {
      expectError(empty, multi(remove('/none'), create('/a', { flags })), 'MARSHALLINGERROR')
    },
  )

  it('applies nothing if an operation fails, and marks later operations as not attempted', () => {
    const before = after(create('/a'))
    const request = multi(create('/a/s', { flags: 2 }), check('/a', 9), setData('/a'))
    const { record, digest, applied } = prepare(before, contextAt(2, 7n), request)
    expect(record).toMatchObject({
      type: 'multi',
      records: [
        { type: 'create', path: '/a/s0000000000' },
        { type: 'error', error: errorCode.BADVERSION },
        { type: 'error', error: errorCode.RUNTIMEINCONSISTENCY },
      ],
    })
    expect(applied.result).toEqual({
      error: 0,
      body: {
        op: 'multi',
        results: [
          { op: 'error', error: 0 },
          { op: 'error', error: errorCode.BADVERSION },
          { op: 'error', error: errorCode.RUNTIMEINCONSISTENCY },
        ],
      },
    })
    expect(digest).toBe(digestOf(before))
    expect(applied.database.tree).toBe(before.tree)
    expect(applied.database.lastProcessed).toEqual({ epoch: 1, counter: 2 })
    // The failed multi did not consume a sequence number.
    const next = prepare(applied.database, contextAt(3, 7n), create('/a/s', { flags: 2 }))
    expect(next.record).toMatchObject({ path: '/a/s0000000000' })
  })

  it('validates the session, path and permission of each check operation', () => {
    const context = { ...contextAt(2, 7n), session: 'expired' } as const
    const database = after(create('/wo', { acl: [{ permissions: 4, id: { scheme: 'world', id: 'anyone' } }] }))
    const codes = (request: WriteRequest, given: WriteContext): unknown => {
      const { record } = prepare(database, given, request)
      return record.type === 'multi' ? record.records.map((each) => (each.type === 'error' ? each.error : 0)) : record
    }
    expect(codes(multi(check('/')), context)).toEqual([errorCode.SESSIONEXPIRED])
    expect(codes(multi(), context)).toEqual([])
    expect(codes(multi(check('/x/')), contextAt(2, 7n))).toEqual([errorCode.BADARGUMENTS])
    expect(codes(multi(check('/x')), contextAt(2, 7n))).toEqual([errorCode.NONODE])
    expect(codes(multi(check('/wo', 3)), contextAt(2, 7n))).toEqual([errorCode.NOAUTH])
  })
})

describe('sessions', () => {
  it('are created by a transaction', () => {
    const { record, digest, applied } = prepare(empty, contextAt(1, 7n), { op: 'createSession', timeoutMs: 6000 })
    expect(record).toEqual({ type: 'createSession', timeoutMs: 6000 })
    expect(digest).toBe(1371985504n)
    expect([...sessionsOf(applied.database)]).toEqual([[7n, 6000]])
  })

  it('delete their ephemeral znodes in the closeSession transaction, even after expiry', () => {
    const before = after(
      { op: 'createSession', timeoutMs: 6000 },
      create('/a'),
      create('/a/e', { flags: 1 }),
      create('/f', { flags: 1 }),
      create('/g', { flags: 1 }),
      remove('/g'),
    )
    const context = { ...contextAt(9, 7n), session: 'expired' } as const
    const { record, applied } = prepare(before, context, { op: 'closeSession' })
    expect(record.type === 'closeSession' && [...(record.paths ?? [])].sort()).toEqual(['/a/e', '/f'])
    expect([...applied.changes].sort((first, second) => (first.path < second.path ? -1 : 1))).toMatchObject([
      { type: 'deleted', path: '/a/e' },
      { type: 'deleted', path: '/f' },
    ])
    expect(find(applied.database.tree, '/f')).toBeUndefined()
    expect(at(applied.database.tree, '/a').pzxid).toEqual({ epoch: 1, counter: 9 })
    expect([...sessionsOf(applied.database)]).toEqual([])
  })
})

describe('a malformed request', () => {
  it('becomes an error transaction that consumes a zxid', () => {
    expectError(empty, { op: 'malformed' }, 'MARSHALLINGERROR')
  })
})

describe('ephemeral znodes', () => {
  const ephemeral = (path: string) => create(path, { flags: 1 })
  const database = after(ephemeral('/a'), ephemeral('/é'), ephemeral('/c'))

  it('cannot belong to a local session', () => {
    expectError(empty, ephemeral('/a'), 'SESSIONEXPIRED', { session: 'local' })
    expect(prepare(empty, { ...contextAt(1, 7n), session: 'local' }, create('/a')).record.type).toBe('create')
  })

  it('must fit into the closeSession record of their session (ZOOKEEPER-4306)', () => {
    const limit = { ephemeralLimitBytes: 4 * 4 + Buffer.byteLength('/a/é/c/d') }
    const typeOf = (before: Database, request: WriteRequest) =>
      prepare(before, { ...contextAt(9, 7n), ...limit }, request).record.type
    expectError(database, ephemeral('/dd'), 'QUOTAEXCEEDED', limit)
    expect([typeOf(database, ephemeral('/d')), typeOf(database, create('/dd'))]).toEqual(['create', 'create'])
    const { applied } = prepare(database, contextAt(8, 7n), remove('/c'))
    expect(typeOf(applied.database, ephemeral('/1234567'))).toBe('create')
  })

  it('can be removed in parts before their session closes (SESS-1)', () => {
    const some = someEphemeralsOf(database, 7n, 2)
    const rest = prepareRemoval(database, contextAt(9, 0n), some).applied.database
    expect([...some, ...someEphemeralsOf(rest, 7n, 2)].toSorted()).toEqual(['/a', '/c', '/é'])
    expect([ephemeralCountOf(database, 7n), ephemeralCountOf(rest, 7n), ephemeralCountOf(rest, 8n)]).toEqual([3, 1, 0])
    expect(someEphemeralsOf(rest, 8n, 2)).toEqual([])
  })
})

describe('a full tree', () => {
  const database = after(create('/a'))
  const treeLimits = { treeBytes: 0, treeHeapBytes: 0 }
  const prepareIn = (request: WriteRequest) => prepare(database, { ...contextAt(9, 7n), treeLimits }, request)

  it('refuses only the writes that enlarge it', () => {
    expectError(database, setData('/a'), 'SYSTEMERROR', { treeLimits })
    expect([create('/b'), remove('/a')].map((request) => prepareIn(request).isTreeFull)).toEqual([true, undefined])
  })

  it('fails a multi at its first operation that stores data', () => {
    expect(prepareIn({ op: 'multi', operations: [check('/a'), create('/b'), create('/c')] }).record).toMatchObject({
      records: [{ type: 'check' }, { error: errorCode.SYSTEMERROR }, { error: errorCode.RUNTIMEINCONSISTENCY }],
    })
  })
})

it("estimates the growth of a request from its `auth` entries and the client's authenticated identities", () => {
  const auth: Acl = { permissions: 1, id: { scheme: 'auth', id: '' } }
  const ids = ['digest', 'sasl', 'x509', 'ip'].map((scheme) => ({ scheme, id: 'bob' }))
  // An encoded entry has its permissions and two length prefixes.
  const entryBytes = 3 * 12 + ['digest', 'bob', 'sasl', 'bob', 'x509', 'bob'].join('').length
  const single = create('/a', { acl: [auth, ...OPEN, auth] })
  expect(expansionOf(single, ids)).toBe(2 * entryBytes)
  expect(expansionOf({ op: 'multi', operations: [single, remove('/a'), single] }, ids)).toBe(4 * entryBytes)
})

describe("the leader's own transactions", () => {
  const withId = (): Database => prepareHistoryId(empty, contextAt(1, 0n), 'first').applied.database

  it('create the id of the history, and confirm that same id without triggering watches (RECV-16.8)', () => {
    const { database, changes } = prepareHistoryId(withId(), contextAt(2, 0n), 'second').applied
    const stat = { version: 1, ephemeralOwner: 0n, czxid: { counter: 1 }, mzxid: { counter: 2 } }
    expect(find(database.tree, ID_PATH)).toMatchObject({ data: bytes('first'), acl: READ_ONLY, stat })
    expect([changes, at(database.tree, CONFIGURATION_PATH).cversion]).toEqual([[], 1])
  })

  it('leave an id that even the superuser can only check', () => {
    for (const request of [remove(ID_PATH), setData(ID_PATH)])
      expectError(withId(), request, 'NOAUTH', { ids: [SUPER] })
    const { record } = prepare(withId(), contextAt(2, 7n), { op: 'multi', operations: [check(ID_PATH)] })
    expect(record).toMatchObject({ records: [{ type: 'check' }] })
  })
})

it('adds a stat only to the successful create2 operations of a multi', () => {
  const resultOf = (request: WriteRequest) => {
    const { applied, record } = prepare(empty, contextAt(1, 7n), request)
    return {
      ...applied,
      sent: withRequestedStats(request, entryOf(contextAt(1, 7n), record, undefined), applied.result),
    }
  }
  const withStat = create('/b', { op: 'create2', flags: 1 })
  const { database, sent } = resultOf({ op: 'multi', operations: [create('/a'), withStat] })
  const results = [
    { op: 'create', path: '/a' },
    { op: 'create2', path: '/b', stat: at(database.tree, '/b') },
  ]
  expect(sent).toEqual({ error: errorCode.OK, body: { op: 'multi', results } })
  const failed = resultOf({ op: 'multi', operations: [withStat, withStat] })
  for (const each of [resultOf(withStat), failed]) expect(each.sent).toEqual(each.result)
})
