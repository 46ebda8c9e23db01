/** Scenarios for containers and TTL nodes. They omit automatic deletion, which ZooKeeper runs once per minute. */
import {
  closeSession,
  connects,
  create,
  createContainer,
  createTtl,
  exists,
  fails,
  mode,
  ok,
  remove,
  scenario,
  second,
} from '../scenario.js'
import type { Scenario } from '../scenario.js'

const HOUR_MS = 3_600_000n

export const extendedNodes: readonly Scenario[] = [
  scenario('container: the reply has the stat, and ephemeralOwner is 0', ok(createContainer('/a')), ok(exists('/a'))),
  scenario(
    'container: outlives its session and accepts children',
    connects(2),
    second(ok(createContainer('/a'))),
    closeSession(2),
    ok(create('/a/b')),
    fails('NOTEMPTY', remove('/a')),
  ),
  scenario('TTL: the reply has the stat, and ephemeralOwner is 0', ok(createTtl('/a', HOUR_MS)), ok(exists('/a'))),
  scenario(
    'TTL: the node outlives its session and accepts children',
    connects(2),
    second(ok(createTtl('/a', HOUR_MS))),
    closeSession(2),
    ok(create('/a/b')),
  ),
  scenario('TTL: the sequential mode appends a counter', ok(createTtl('/s-', HOUR_MS, mode.ttlSequential))),
  scenario(
    'TTL: must be positive and fit in 40 bits',
    ...[0n, -1n, 2n ** 40n].map((ttlMs) => fails('BADARGUMENTS', createTtl('/a', ttlMs))),
  ),
]
