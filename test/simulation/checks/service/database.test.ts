/** The service checks save each serving database as a snapshot, and report a snapshot that cannot be loaded. */
import { expect, it } from 'vitest'
import { checkService } from '../../../../simulation/checks/service/service-checks.js'
import { makeWorld } from '../../../../simulation/world/world.js'
import { ZERO } from '../../../../src/core/zxid.js'
import * as server from '../../../../src/server/server.js'
import type { Database } from '../../../../src/service/database.js'
import { empty } from '../../../../src/service/database.js'
import * as SortedMaps from '../../../../src/service/sorted-map.js'

/** Runs one server that starts from the database, and returns all violated clauses. */
const violationsWith = (database: Database): readonly string[] => {
  const clauses: string[] = []
  const profile = { limits: [], features: [] }
  const { view, start } = makeWorld({ seed: 1, voters: 1, observers: 0, clients: 0, profile }, server)
  const disk = view.nodeOf(1)?.disk
  disk?.write({ kind: 'persist', token: 0, durable: { kind: 'Snapshot', zxid: ZERO, entries: [] }, snapshot: database })
  disk?.sync(1)
  start([checkService((clause) => clauses.push(clause))]).run({ kind: 'advance', ms: 1000 })
  return clauses
}

it('reports SM-5 if a database cannot be loaded from its own snapshot', () => {
  const { root } = empty.tree
  const leaf: typeof root = { ...root, children: SortedMaps.empty() }
  // The slash in this name gives the node a path whose parent does not exist.
  const children = SortedMaps.set(root.children, 'missing/orphan', leaf)
  expect(violationsWith({ ...empty, tree: { ...empty.tree, root: { ...root, children } } })).toContain('SM-5')
  expect(violationsWith(empty)).toEqual([])
})
