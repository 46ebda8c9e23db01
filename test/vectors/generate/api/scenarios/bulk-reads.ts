/** Scenarios for the operations that read several nodes: multiRead, getAllChildrenNumber and getEphemerals. */
import { anyone } from '../acl.js'
import {
  connects,
  create,
  fails,
  mode,
  multiRead,
  ok,
  remove,
  ROOT,
  scenario,
  second,
  text,
  withData,
} from '../scenario.js'
import type { Scenario } from '../scenario.js'

const ephemeral = { flags: mode.ephemeral }

export const bulkReads: readonly Scenario[] = [
  scenario(
    'multiRead: returns one result per read, in order',
    ok(create('/a', { data: text('1') })),
    ok(multiRead(['getChildren', ''], ['getData', '/a'], ['getChildren', '/a'])),
  ),
  scenario(
    'multiRead: a failed read does not affect the other reads',
    ok(create('/a', withData)),
    ok(multiRead(['getData', '/a'], ['getData', '/none'], ['getChildren', '/none'], ['getChildren', ''])),
  ),
  scenario(
    'multiRead: each read requires read permission',
    ok(create('/a', { acl: anyone('w') })),
    ok(multiRead(['getData', '/a'], ['getChildren', '/a'], ['getChildren', ''])),
  ),
  scenario(
    'getAllChildrenNumber: counts all descendants of an existing node',
    ok(create('/a')),
    ok(create('/a/b')),
    ok(create('/a/b/c')),
    ok(create('/ab')),
    ok({ op: 'getAllChildrenNumber', path: `${ROOT}/a` }),
    fails('NONODE', { op: 'getAllChildrenNumber', path: `${ROOT}/none` }),
  ),
  scenario(
    "getEphemerals: lists only the session's own ephemeral nodes that have the prefix",
    connects(2),
    second(ok(create('/a-other', ephemeral))),
    ok(create('/a-own', ephemeral)),
    ok(create('/a-persistent')),
    ok(create('/b', ephemeral)),
    ok({ op: 'getEphemerals', prefix: `${ROOT}/a` }),
  ),
  scenario(
    'getEphemerals: has the full names of sequential nodes, and omits a node that another session deleted',
    ok(create('/s-', { flags: mode.ephemeralSequential })),
    ok(create('/a', ephemeral)),
    connects(2),
    second(ok(remove('/a'))),
    ok({ op: 'getEphemerals', prefix: ROOT }),
  ),
]
