/** Tests which replicated data a server reports as not fitting. */
import { expect, it } from 'vitest'
import { misfitsOf } from '../../src/admin/misfits.js'
import { type Acl, OPEN, permission, READ_ONLY } from '../../src/service/acl.js'
import { draftOf, empty, finish } from '../../src/service/database.js'
import * as SortedMaps from '../../src/collections/sorted-map.js'
import { ZERO_STAT } from '../../src/service/stat.js'
import { insert } from '../../src/service/tree.js'
import { configOf } from '../server/ensemble.js'

const SASL: Acl = { permissions: permission.ALL, id: { scheme: 'sasl', id: 'kafka' } }

it.each([
  [[], {}, [SASL, ...OPEN]],
  [['acls'], {}, [SASL, ...READ_ONLY]],
  [['tree'], { treeBytes: empty.tree.footprint.bytes }, OPEN],
  [['tree'], { treeHeapBytes: empty.tree.footprint.bytes }, OPEN],
  [['sessions'], { sessions: 1 }, OPEN],
])('reports %j', (resources, limits, acl) => {
  const draft = draftOf({ ...empty, sessions: SortedMaps.fromEntries([[1n, 4000]]) })
  insert(draft.tree, '/a', { data: null, acl, stat: ZERO_STAT })
  const misfits = misfitsOf(configOf({ participants: 1, limits }, 1), Infinity, finish(draft))
  expect(misfits.map(({ resource }) => resource)).toEqual(resources)
})

it.each([
  [[], { treeHeapBytes: 10_000 }],
  [['tree'], { treeHeapBytes: 1000 }],
  [['tree'], { treeHeapBytes: 10_000, treeBytes: 1_000_000 }],
])('reports %j for a value of 1 MB under the limits %j', (resources, limits) => {
  const draft = draftOf(empty)
  insert(draft.tree, '/a', { data: new Uint8Array(1_000_000), acl: OPEN, stat: ZERO_STAT })
  const misfits = misfitsOf(configOf({ participants: 1, limits }, 1), Infinity, finish(draft))
  expect(misfits.map(({ resource }) => resource)).toEqual(resources)
})
