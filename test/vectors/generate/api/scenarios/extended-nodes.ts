/** Scenarios for containers and TTL nodes. */
import {
  closeSession,
  connects,
  create,
  createContainer,
  createTtl,
  event,
  exists,
  expectReaping,
  fails,
  getChildren,
  heartbeat,
  mode,
  ok,
  remove,
  scenario,
  second,
  setData,
} from '../scenario.js'
import type { Scenario } from '../scenario.js'

const HOUR_MS = 3_600_000n
/** Longer than any stall that leaves a scenario with a verdict. */
const SHORT_TTL_MS = 4000n

export const extendedNodes: readonly Scenario[] = [
  scenario('container: the reply has the stat, and ephemeralOwner is 0', ok(createContainer('/a')), ok(exists('/a'))),
  scenario('TTL: the reply has the stat, and ephemeralOwner is 0', ok(createTtl('/a', HOUR_MS)), ok(exists('/a'))),
  scenario(
    'TTL: must be positive and fit in 40 bits',
    ...[0n, -1n, 2n ** 40n].map((ttlMs) => fails('BADARGUMENTS', createTtl('/a', ttlMs))),
  ),
  scenario(
    'container: is deleted after its last child, and not before',
    ...['/unused', '/parent', '/replaced', '/a', '/b'].map((path) => ok(createContainer(path))),
    ok(create('/parent/a')),
    ok(create('/parent/b')),
    ok(remove('/parent/a')),
    ok(remove('/replaced')),
    ok(create('/replaced')),
    ok(create('/replaced/a')),
    ok(remove('/replaced/a')),
    ok(exists('/a', 'watch')),
    connects(2),
    second(ok(create('/a/a', { flags: mode.ephemeral })), ok(create('/b/a')), ok(remove('/b/a'))),
    closeSession(2),
    expectReaping('/a'),
    expectReaping('/b'),
    event('NodeDeleted', '/a'),
    ok(getChildren('')),
    ok(exists('')),
  ),
  scenario(
    'TTL: the node is deleted once it has no children and no writes for its TTL, and not before',
    // A server that keeps 32 bits of the TTL takes it for 1 ms.
    ok(createTtl('/long', 2n ** 32n + 1n)),
    ok(createTtl('/parent', SHORT_TTL_MS)),
    ok(create('/parent/a')),
    ok(createTtl('/replaced', SHORT_TTL_MS)),
    ok(remove('/replaced')),
    ok(create('/replaced')),
    connects(2),
    second(ok(createTtl('/written', SHORT_TTL_MS)), heartbeat(setData('/written', null))),
    ok(createTtl('/s-', SHORT_TTL_MS, mode.ttlSequential)),
    ok(createTtl('/a', SHORT_TTL_MS)),
    ok(exists('/a', 'watch')),
    expectReaping('/s-0000000005'),
    expectReaping('/a'),
    event('NodeDeleted', '/a'),
    ok(getChildren('')),
  ),
]
