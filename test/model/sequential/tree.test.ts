// The model's tree keeps running totals, so that no operation visits a whole subtree or all nodes of a session.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Context } from '../../../model/sequential/context.js'
import { write } from '../../../model/sequential/operations.js'
import { countDescendants } from '../../../model/sequential/rare-operations.js'
import type { Tree } from '../../../model/sequential/tree.js'
import { BLANK, lengthOf, makeTree, parentOf, undo } from '../../../model/sequential/tree.js'
import { ZERO } from '../../../src/core/zxid.js'

const PATHS = ['/a', '/a/b', '/a/b/é', '/ab']
const sum = (numbers: readonly number[]): number => numbers.reduce((one, other) => one + other, 0)

it('has the totals of a recount after any changes and undos', async () => {
  const node = fc
    .tuple(fc.option(fc.uint8Array({ maxLength: 5 })), fc.constantFrom(0n, 1n, 2n))
    .map(([data, ephemeralOwner]) => ({ ...BLANK, data, ephemeralOwner }))
  const change = fc.tuple(fc.constantFrom(...PATHS), fc.option(node, { nil: undefined }), fc.constantFrom(0, 0, 0, 2))
  await fc.assert(
    fc.property(fc.array(change, { minLength: 5, maxLength: 20 }), (changes) => {
      const tree = makeTree()
      for (const [path, next, undone] of changes) {
        tree.set(path, next)
        undo(tree.log, Math.max(0, tree.log.length - undone))
      }
      for (const root of ['/', ...PATHS]) {
        const paths = tree.paths().filter((path) => root === '/' || `${path}/`.startsWith(`${root}/`))
        const bytes = sum(paths.map((path) => lengthOf(tree.get(path)?.data)))
        expect(tree.usageOf(root)).toEqual({ count: paths.length, bytes })
        const children = paths.filter((path) => path !== root && parentOf(path) === root)
        expect(new Set(tree.childrenOf(root).keys())).toEqual(new Set(children.map((path) => path.split('/').at(-1))))
      }
      for (const session of [1n, 2n]) {
        const owned = PATHS.filter((path) => tree.get(path)?.ephemeralOwner === session)
        expect(tree.ownedBy(session).toSorted()).toEqual(owned)
        expect(tree.ownedBytes(session)).toBe(sum(owned.map((path) => 4 + Buffer.byteLength(path))))
      }
    }),
  )
})

const context: Context = {
  ...{ session: 7n, ids: 'everything', zxid: ZERO, hasExtendedTypes: true, hasSasl: false, hasX509: false },
  ...{ enforcesQuotas: true, ephemeralLimitBytes: 1_000_000, multiReadBytes: Infinity },
}

/** Returns the number of nodes that a create and a count read, below a quota with `size` ephemeral nodes. */
const nodesRead = (size: number): number => {
  const create = (tree: Tree, path: string, flags = 0, text = '') =>
    write(tree, context, { op: 'create', path, data: Buffer.from(text), acl: null, flags }).error
  const tree = makeTree()
  for (const path of ['/a', '/zookeeper/quota/a', '/zookeeper/quota/a/zookeeper_stats']) create(tree, path)
  create(tree, '/zookeeper/quota/a/zookeeper_limits', 0, `countHardLimit=${size + 2}`)
  for (let index = 0; index < size; index++) create(tree, `/a/${index}`, 1)
  let count = 0
  const counted = <A>(nodes: number, result: A): A => {
    count += nodes
    return result
  }
  const counting: Tree = {
    ...tree,
    paths: () => counted(size, tree.paths()),
    get: (path) => counted(1, tree.get(path)),
    ownedBy: (session) => counted(size, tree.ownedBy(session)),
  }
  expect([create(counting, '/a/last', 1), create(counting, '/a/excess', 1)]).toEqual(['OK', 'QUOTAEXCEEDED'])
  expect(countDescendants(counting, context, '/a').count).toBe(size + 1)
  return count
}

it('reads no more nodes if the quota and the session have ten times as many', () => {
  expect(nodesRead(100)).toBe(nodesRead(10))
})
