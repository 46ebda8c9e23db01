/** A starting server loads its database through the snapshot code, and the simulator reports a failure to do so. */
import { expect, it } from 'vitest'
import { makeWorld } from '../../../../simulation/world/world.js'
import { ZERO } from '../../../../src/core/zxid.js'
import * as server from '../../../../src/server/server.js'
import type { Database } from '../../../../src/service/database.js'
import { empty } from '../../../../src/service/database.js'
import * as SortedMaps from '../../../../src/service/sorted-map.js'

/** Starts three voters, one of them from the database, and returns the violated clause. */
const violationAtStartup = (database: Database): string | undefined => {
  const profile = { limits: [], features: [] }
  const { view, start } = makeWorld({ seed: 1, voters: 3, observers: 0, clients: 0, profile }, server)
  const disk = view.nodeOf(1)?.disk
  disk?.write({ kind: 'persist', token: 0, durable: { kind: 'Snapshot', zxid: ZERO, entries: [] }, snapshot: database })
  disk?.sync(1)
  return start([]).violation()?.clause
}

it('reports a recovered database that cannot be loaded from its own snapshot', () => {
  const { root } = empty.tree
  const leaf: typeof root = { ...root, children: SortedMaps.empty() }
  // The slash in this name gives the node a path whose parent does not exist.
  const children = SortedMaps.set(root.children, 'missing/orphan', leaf)
  expect(violationAtStartup({ ...empty, tree: { ...empty.tree, root: { ...root, children } } })).toBe('SM-5')
  expect(violationAtStartup(empty)).toBeUndefined()
})
