/** The service checks compare each serving database with the model, and with a copy that is loaded from its snapshot. */
import { expect, it } from 'vitest'
import { checkService } from '../../../../simulation/checks/service/service-checks.js'
import { makeWorld } from '../../../../simulation/world/world.js'
import { ZERO } from '../../../../src/core/zxid.js'
import * as server from '../../../../src/server/server.js'
import type { Database } from '../../../../src/service/database.js'
import { empty } from '../../../../src/service/database.js'
import * as SortedMaps from '../../../../src/collections/sorted-map.js'

/** Runs one server that starts from the database, and returns each violation as `id: message`. */
const violationsWith = (database: Database): readonly string[] => {
  const violations: string[] = []
  const profile = { limits: [], features: [] }
  const { view, start } = makeWorld({ seed: 1, voters: 1, observers: 0, clients: 0, profile }, server)
  const disk = view.nodeOf(1)?.disk
  disk?.write({ kind: 'persist', token: 0, durable: { kind: 'Snapshot', zxid: ZERO, entries: [] }, snapshot: database })
  disk?.sync(1)
  start([checkService((clause, what) => violations.push(`${clause}: ${what}`))]).run({ kind: 'advance', ms: 1000 })
  return violations
}

it('reports SAME-STATE if a database cannot be loaded from its own snapshot', () => {
  const { root } = empty.tree
  const leaf: typeof root = { ...root, children: SortedMaps.empty() }
  // The slash in this name gives the node a path whose parent does not exist.
  const children = SortedMaps.set(root.children, 'missing/orphan', leaf)
  expect(violationsWith({ ...empty, tree: { ...empty.tree, root: { ...root, children } } })).toContainEqual(
    expect.stringMatching(/^SAME-STATE: .*snapshot.* \/missing\/orphan$/),
  )
  expect(violationsWith(empty)).toEqual([])
})

it('names the znode and the field that differ from the model, and those that a reload changes', () => {
  // The stored digest of the root does not reflect this change, but a reload recomputes it.
  const root = { ...empty.tree.root, stat: { ...empty.tree.root.stat, version: 7 } }
  expect(violationsWith({ ...empty, tree: { ...empty.tree, root } })).toEqual([
    expect.stringMatching(/^SAME-STATE: .* \/: stat\.version: expected 0, got 7$/),
    expect.stringMatching(/^SAME-STATE: .*digest .* \/: -?\d+ .*, -?\d+ /),
  ])
})
