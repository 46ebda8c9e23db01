/** Tests the content and order of snapshot items, and rebuilding a database from them. */
import * as E from 'fp-ts/lib/Either.js'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { MAX_COUNTER } from '../../src/core/zxid.js'
import { OPEN, READ_ONLY } from '../../src/service/acl.js'
import { digestOf, empty } from '../../src/service/database.js'
import { prepare } from '../../src/service/prepare.js'
import { databaseFold, itemsOf } from '../../src/service/snapshot.js'
import { CONTAINER_OWNER, ZERO_STAT } from '../../src/service/stat.js'
import { draftOf, find, finish, update } from '../../src/service/tree.js'
import { cover } from '../support/cover.js'
import { commands, contextAt, rebuildDatabase, run, view } from './histories.js'
import type { Database } from '../../src/service/database.js'
import type { SnapshotItem } from '../../src/service/snapshot.js'
import { pack } from '../../src/service/packed.js'
import { nodeDigest } from '../../src/service/digest.js'
import { canonicalAcl } from '../../src/service/access/authorization.js'
import { value } from '../support/decoded.js'

const restore = (items: Iterable<SnapshotItem>): E.Either<string, Database> =>
  rebuildDatabase(items, empty.lastProcessed)

const node = (path: string): SnapshotItem => ({ kind: 'node', path, data: null, acl: OPEN, stat: ZERO_STAT })

const sorted = (items: Iterable<SnapshotItem>): readonly SnapshotItem[] =>
  [...items].sort((one, other) => (pathOf(one) < pathOf(other) ? -1 : 1))

const pathOf = (item: SnapshotItem): string => (item.kind === 'node' ? item.path : '')

const anyZxid = fc.record({ epoch: fc.integer(), counter: fc.nat({ max: MAX_COUNTER }) })
const anyTime = fc.integer({ min: Number.MIN_SAFE_INTEGER, max: Number.MAX_SAFE_INTEGER })
const anyStat = fc.record({
  czxid: anyZxid,
  mzxid: anyZxid,
  pzxid: anyZxid,
  ctimeMs: anyTime,
  mtimeMs: anyTime,
  version: fc.integer(),
  cversion: fc.integer(),
  aversion: fc.integer(),
  ephemeralOwner: fc.oneof(
    fc.constant(0n),
    fc.constant(CONTAINER_OWNER),
    fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  ),
})

/** Generates names from arbitrary UTF-16 code units, including lone surrogates. */
const anyName = fc
  .array(fc.integer({ min: 0, max: 0xffff }), { minLength: 1, maxLength: 6 })
  .map((units) => String.fromCharCode(...units).replaceAll('/', '.'))

describe('snapshot', () => {
  it('of a new database contains the same znodes as in Apache ZooKeeper', () => {
    const items = [...itemsOf(empty)]
    expect(items.map((item) => item.kind === 'node' && item.path).sort()).toEqual([
      '',
      '/zookeeper',
      '/zookeeper/config',
      '/zookeeper/quota',
    ])
    expect(items[0]).toMatchObject({ path: '' })
    expect(items.find((item) => item.kind === 'node' && item.path === '/zookeeper/config')).toEqual({
      kind: 'node',
      path: '/zookeeper/config',
      data: new Uint8Array(0),
      acl: READ_ONLY,
      stat: { ...ZERO_STAT, aversion: -1 },
    })
  })

  it('is read back as the same state', async () => {
    const classify = cover({ hasFiveZnodes: 30, hasEphemerals: 40, hasSessions: 10 })
    await fc.assert(
      fc.property(commands(40), (history) => {
        const database = run(history).at(-1)?.after ?? empty
        const { tree, ephemerals, sessions } = database
        const hasFiveZnodes = tree.nodeCount - empty.tree.nodeCount >= 5
        classify({ hasFiveZnodes, hasEphemerals: ephemerals.size > 0, hasSessions: sessions.size > 0 })
        const back = rebuildDatabase(itemsOf(database), database.lastProcessed)
        expect(E.isRight(back) && view(back.right)).toEqual(view(database))
      }),
      { numRuns: 50 },
    )
  })

  it('preserves any path, data, ACL and stat', async () => {
    const next = <A>(endless: Iterator<A>): A => {
      const result = endless.next()
      return result.done === true ? expect.fail('the iterator has ended') : result.value
    }
    await fc.assert(
      fc.property(
        fc.uniqueArray(anyName, { maxLength: 20 }),
        fc.iterator(anyStat, { minLength: Infinity }),
        fc.iterator(fc.option(fc.uint8Array({ maxLength: 300 })), { minLength: Infinity }),
        fc.iterator(fc.constantFrom(OPEN, READ_ONLY, []), { minLength: Infinity }),
        (names, stats, datas, acls) => {
          const paths = names.flatMap((name, index) => [`/${name}`, ...(index % 3 === 0 ? [`/${name}/${name}`] : [])])
          const items = ['', ...paths].map((path): SnapshotItem => {
            const [stat, data, acl] = [next(stats), next(datas), next(acls)]
            return { kind: 'node', path, data, acl, stat }
          })
          const restored = restore(items)
          expect(E.isRight(restored) && sorted(itemsOf(restored.right))).toEqual(sorted(items))
        },
      ),
      { numRuns: 30 },
    )
  })

  it('is rejected if a child precedes its parent, a path is duplicated or the root is missing', () => {
    expect(restore([node(''), node('/a/b'), node('/a')])).toEqual(E.left('/a/b'))
    expect(restore([node(''), node('/a'), node('/a')])).toEqual(E.left('/a'))
    expect(restore([node(''), node('')])).toEqual(E.left(''))
    expect(restore([node('/a'), node('')])).toEqual(E.left('/a'))
    expect(restore([node(''), node('a')])).toEqual(E.left('a'))
    expect(restore([node(''), node('//a')])).toEqual(E.left('//a'))
    expect(restore([])).toEqual(E.left(''))
  })

  it('is unaffected by updates made during iteration', () => {
    const request = { op: 'create', path: '/a', data: null, acl: OPEN, flags: 0 } as const
    const before = prepare(empty, contextAt(1, 7n), request).applied.database
    const items = itemsOf(before)[Symbol.iterator]()
    const first = items.next()
    const after = prepare(before, contextAt(2, 7n), { op: 'delete', path: '/a', version: -1 }).applied.database
    expect(find(after.tree, '/a')).toBeUndefined()
    const rest = Array.from({ [Symbol.iterator]: () => items })
    expect(first.done).toBe(false)
    expect(rest.map((item) => item.kind === 'node' && item.path)).toContain('/a')
  })

  it('of a tree 5,000 levels deep can be loaded and updated without a stack overflow', () => {
    const depth = 5000
    const paths = Array.from({ length: depth }, (_, index) => '/a'.repeat(index + 1))
    const built = restore([node(''), ...paths.map(node)])
    if (E.isLeft(built)) throw new Error(built.left)
    const deepest = paths.at(-1) ?? ''
    expect(built.right.tree.nodeCount).toBe(depth + 1)
    expect([...itemsOf(built.right)]).toHaveLength(depth + 1)
    const draft = draftOf(built.right.tree)
    update(draft, deepest, { data: null, acl: OPEN, stat: { ...ZERO_STAT, version: 1 } })
    const changed = { ...built.right, tree: finish(draft) }
    expect(find(changed.tree, deepest)?.stat.version).toBe(1)
    expect(find(built.right.tree, deepest)?.stat.version).toBe(0)
    expect(digestOf(changed)).not.toBe(digestOf(built.right))
  })
})

it('reports the footprint of the nodes that it has loaded so far', () => {
  const builder = databaseFold.start()
  const loadedBytes = (): number => databaseFold.footprintOf?.(builder).bytes ?? expect.fail()
  expect(loadedBytes()).toBe(0)
  databaseFold.add(builder, node(''))
  const withRoot = loadedBytes()
  databaseFold.add(builder, node('/a'))
  expect(loadedBytes()).toBeGreaterThan(withRoot)
})

it.each([
  ['in pre-order', ['', '/p', '/p/a']],
  ['after a znode of another parent', ['', '/p', '/p/a', '/q']],
])('loads packed siblings %s with the same result as single znodes', (_, paths) => {
  const [names, acl, data] = [['bb', 'c'], canonicalAcl(READ_ONLY), Uint8Array.of(1, 2, 3)]
  const earlier = paths.map((path) => ({ ...node(path), acl }))
  const stored = names.map((name) => ({
    packed: pack(data, ZERO_STAT),
    acl,
    digest: nodeDigest(`/p/${name}`, data, ZERO_STAT),
  }))
  const builder = earlier.reduce((all, item) => databaseFold.add(all, item), databaseFold.start())
  databaseFold.addLeaves?.(builder, { prefix: '/p/', acl, names, stored })
  const single = value(restore([...earlier, ...names.map((name) => ({ ...node(`/p/${name}`), acl, data }))]))
  expect(view(value(databaseFold.finish(builder, empty.lastProcessed)))).toEqual(view(single))
})

it('loads the same tree from any order in which parents precede their children', () => {
  const [preOrder, byDepth] = [
    ['', '/a', '/a/x', '/a/y', '/b'],
    ['', '/b', '/a', '/b/z', '/a/y', '/a/x'],
  ]
  expect(view(value(restore(byDepth.map(node))))).toEqual(view(value(restore([...preOrder, '/b/z'].map(node)))))
  expect(restore(['', '/a', '/a/', '/x/y'].map(node))).toEqual(E.left('/a/'))
})

it('lists its sessions and the ACLs in use without a visit of the znodes', () => {
  const session = { kind: 'session', id: 7n, timeoutMs: 4000 } as const
  const items = itemsOf(value(restore([session, ...itemsOf(empty)])))
  expect([...(items.tables?.() ?? [])]).toEqual([session, { kind: 'acl', acl: READ_ONLY }])
})
