/** Scenarios for addWatch and setWatches2. A persistent or recursive watch stays registered after it fires. */
import { ZERO } from '../../../../../src/core/zxid.js'
import type { Request } from '../../../../../src/service/request.js'
import { anyone } from '../acl.js'
import {
  addWatch,
  closeSession,
  connects,
  create,
  event,
  exists,
  fails,
  getData,
  mode,
  NOT_IN_3_8,
  ok,
  remove,
  ROOT,
  scenario,
  second,
  setData,
  text,
  withData,
} from '../scenario.js'
import type { Scenario } from '../scenario.js'

type WatchList = 'data' | 'exist' | 'child' | 'persistent' | 'recursive'

/** Returns the request of a client that has seen no transaction, so every change counts as missed. */
const setWatches2 = (lists: Partial<Record<WatchList, readonly string[]>>): Request => {
  const pathsOf = (list: WatchList): readonly string[] => (lists[list] ?? []).map((path) => ROOT + path)
  return {
    op: 'setWatches2',
    relativeZxid: ZERO,
    dataWatches: pathsOf('data'),
    existWatches: pathsOf('exist'),
    childWatches: pathsOf('child'),
    persistentWatches: pathsOf('persistent'),
    recursiveWatches: pathsOf('recursive'),
  }
}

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
    'persistent watch: reports changes to the list of children, and no other change below its node',
    ok(create('/a')),
    ok(addWatch('/a', 'persistent')),
    ok(create('/a/b'), event('NodeChildrenChanged', '/a')),
    ok(setData('/a/b', text('1'))),
    ok(create('/a/b/c')),
    ok(remove('/a/b/c')),
    ok(remove('/a/b'), event('NodeChildrenChanged', '/a')),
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
    'recursive watch: reports NodeCreated and NodeDeleted, and never NodeChildrenChanged',
    ok(addWatch('/a', 'recursive')),
    ok(create('/a'), event('NodeCreated', '/a')),
    ok(create('/a/b'), event('NodeCreated', '/a/b')),
    ok(remove('/a/b'), event('NodeDeleted', '/a/b')),
    ok(remove('/a'), event('NodeDeleted', '/a')),
  ),
  scenario(
    'recursive watch: ignores its parent and a sibling whose name has the same prefix',
    ok(addWatch('/a', 'recursive')),
    ok(setData('', text('1'))),
    ok(create('/ab')),
  ),
  scenario(
    'recursive watch: overlapping watches send one event per change',
    ok(create('/a')),
    ok(addWatch('/a', 'recursive')),
    ok(addWatch('/a/b', 'recursive')),
    fails('NONODE', exists('/a/b', 'watch')),
    ok(create('/a/b'), event('NodeCreated', '/a/b')),
  ),
  scenario(
    "recursive watch: reports the deletion of a closed session's ephemeral node",
    ok(create('/a')),
    connects(2),
    second(ok(create('/a/b', { flags: mode.ephemeral }))),
    ok(addWatch('/a', 'recursive')),
    closeSession(2),
    event('NodeDeleted', '/a/b'),
  ),
  scenario(
    'recursive watch: an event requires read permission on the descendant',
    ok(create('/a')),
    ok(addWatch('/a', 'recursive')),
    ok(create('/a/b', { acl: anyone('w') })),
    ok(setData('/a/b', text('1'))),
    ok(remove('/a/b')),
    ok(remove('/a'), event('NodeDeleted', '/a')),
  ),
  scenario(
    'setWatches2: re-registers persistent and recursive watches',
    ok(setWatches2({ persistent: ['/a'], recursive: ['/b'] })),
    ok(create('/a'), event('NodeCreated', '/a')),
    ok(create('/a/c'), event('NodeChildrenChanged', '/a')),
    ok(create('/b'), event('NodeCreated', '/b')),
    ok(create('/b/c'), event('NodeCreated', '/b/c')),
  ),
  scenario(
    'setWatches2: persistent and recursive watches do not report missed changes',
    ok(create('/a')),
    ok(setWatches2({ persistent: ['/a', '/gone'], recursive: ['/a', '/gone'] })),
    ok(remove('/a'), event('NodeDeleted', '/a')),
  ),
  scenario(
    'setWatches2: handles one-time watches like setWatches',
    ok(create('/a')),
    ok(setWatches2({ data: ['/a'], exist: ['/b'] }), event('NodeDataChanged', '/a')),
    ok(create('/b'), event('NodeCreated', '/b')),
  ),
  scenario(
    'setWatches2: a child watch reports a missed change',
    ok(create('/a')),
    ok(setWatches2({ child: [''] }), event('NodeChildrenChanged', '')),
  ),
  scenario(
    'persistent watch: outlives a closed session that watched the same path',
    ok(addWatch('/a', 'persistent')),
    connects(2),
    second(ok(addWatch('/a', 'persistent'))),
    closeSession(2),
    ok(create('/a'), event('NodeCreated', '/a')),
  ),
]
