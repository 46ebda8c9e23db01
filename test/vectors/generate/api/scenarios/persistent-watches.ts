/** Scenarios for addWatch and setWatches2. A persistent or recursive watch stays registered after it fires. */
import { ZERO } from '../../../../../src/core/zxid.js'
import {
  addWatch,
  create,
  event,
  getData,
  NOT_IN_3_8,
  ok,
  remove,
  ROOT,
  scenario,
  setData,
  text,
  withData,
} from '../scenario.js'
import type { Scenario } from '../scenario.js'

const NO_OTHER_WATCHES = { relativeZxid: ZERO, dataWatches: [], existWatches: [], childWatches: [] }

export const persistentWatches: readonly Scenario[] = [
  scenario('addWatch: the reply has a body, even for a missing node', ok(addWatch('/a', 'persistent'))),
  scenario(
    'persistent watch: fires for every change to its node, also after the node is deleted',
    ok(addWatch('/a', 'persistent')),
    ok(create('/a'), event('NodeCreated', '/a')),
    ok(setData('/a', text('1')), event('NodeDataChanged', '/a')),
    ok(setData('/a', text('2')), event('NodeDataChanged', '/a')),
    ok(remove('/a'), event('NodeDeleted', '/a')),
    ok(create('/a'), event('NodeCreated', '/a')),
    ok(remove('/a'), event('NodeDeleted', '/a')),
  ),
  scenario(
    `persistent watch: outlives a one-time watch on the same path${NOT_IN_3_8}`,
    ok(create('/a', withData)),
    ok(addWatch('/a', 'persistent')),
    ok(getData('/a', 'watch')),
    ok(setData('/a', null), event('NodeDataChanged', '/a')),
    ok(setData('/a', text('1')), event('NodeDataChanged', '/a')),
    ok(remove('/a'), event('NodeDeleted', '/a')),
  ),
  scenario(
    'recursive watch: an event has the path of the descendant that changed',
    ok(create('/a')),
    ok(create('/a/b')),
    ok(create('/a/b/c')),
    ok(addWatch('/a', 'recursive')),
    ok(setData('/a/b', text('1')), event('NodeDataChanged', '/a/b')),
    ok(setData('/a/b/c', text('1')), event('NodeDataChanged', '/a/b/c')),
  ),
  scenario(
    'setWatches2: one-time watches report missed changes',
    ok(create('/a')),
    ok(
      {
        op: 'setWatches2',
        relativeZxid: ZERO,
        dataWatches: [ROOT],
        existWatches: [`${ROOT}/a`],
        childWatches: [ROOT],
        persistentWatches: [],
        recursiveWatches: [],
      },
      event('NodeDataChanged', ''),
      event('NodeCreated', '/a'),
      event('NodeChildrenChanged', ''),
    ),
  ),
  scenario(
    'setWatches2: re-registers persistent and recursive watches',
    ok({ op: 'setWatches2', ...NO_OTHER_WATCHES, persistentWatches: [`${ROOT}/a`], recursiveWatches: [`${ROOT}/b`] }),
    ok(create('/a'), event('NodeCreated', '/a')),
    ok(create('/a/c'), event('NodeChildrenChanged', '/a')),
    ok(create('/b'), event('NodeCreated', '/b')),
    ok(create('/b/c'), event('NodeCreated', '/b/c')),
  ),
]
