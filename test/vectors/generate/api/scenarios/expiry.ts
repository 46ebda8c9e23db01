/** Scenarios that wait for session timeouts. Connection 1 observes, and the other connections have brief sessions. */
import type { Scenario } from '../scenario.js'
import { connects, create, cut, event, exists, expectExpiry, expectRejection, fails, getChildren } from '../scenario.js'
import { fourth, getData, heartbeat, mode, ok, scenario, second, setData, third, waits, withData } from '../scenario.js'
import { HISTORIES } from './ephemerals.js'

const ephemeral = { ...withData, flags: mode.ephemeral }
const brief = { isBrief: true }
const ownsNode = [...connects(2, 'new', brief), ...second(ok(create('/a', ephemeral)))]
/** One of two servers is a follower, which must report its clients' activity to the leader. */
const ownsNodeElsewhere = [
  ...connects(3, 'new', { ...brief, isElsewhere: true }),
  ...third(ok(create('/b', ephemeral))),
]

/** A session without heartbeats lasts for one timeout and one tick, and a tick is at most half a timeout by default. */
const BEYOND_EXPIRY = 2
/** A client takes up to a third of its timeout to find another server. */
const RECONNECTING = 0.3

const SILENCES = { 'an open connection': heartbeat(null), 'a closed connection': cut() }

export const expiries: readonly Scenario[] = [
  ...Object.entries(SILENCES).map(([name, silence]) =>
    scenario(
      `expiry: a silent session with ${name} ends after its timeout, which triggers the watches on its ephemeral nodes`,
      ownsNode,
      ok(create('/b')),
      second(ok(create('/b/c', ephemeral)), ok(create('/persistent'))),
      ok(getData('/a', 'watch')),
      ok(getChildren('/b', 'watch')),
      second(silence, expectExpiry('/a')),
      event('NodeDeleted', '/a'),
      event('NodeChildrenChanged', '/b'),
      ok(getChildren('')),
      ok(exists('')),
      ok(exists('/b')),
      expectRejection(3, 2),
      ok(create('/a', ephemeral)),
    ),
  ),
  scenario(
    'expiry: deletes the same ephemeral nodes as closing the session',
    ownsNode,
    // A server without create2 should not lose this scenario.
    ...Object.entries(HISTORIES).flatMap(([name, history], index) =>
      name.includes('create2') ? [] : history(`/n${index}-`),
    ),
    second(cut(), expectExpiry('/a')),
    ok(getChildren('')),
  ),
  scenario(
    'expiry: pings keep a session and its watches alive, and a later write has a later mtime',
    ownsNode,
    ownsNodeElsewhere,
    second(ok(getData('/a', 'watch')), waits(BEYOND_EXPIRY)),
    ok(exists('/a')),
    ok(exists('/b')),
    ok(setData('/a', null)),
    second(event('NodeDataChanged', '/a')),
  ),
  scenario(
    'expiry: reads keep a session alive, and so do writes',
    ownsNode,
    second(heartbeat(exists('/a'))),
    ownsNodeElsewhere,
    third(heartbeat(exists('/b'))),
    connects(4, 'new', brief),
    fourth(ok(create('/c', ephemeral)), heartbeat(setData('/c', null)), waits(BEYOND_EXPIRY)),
    ok(getChildren('')),
  ),
  scenario(
    'expiry: a session outlives its connection, stays alive at another server, and expires there',
    ownsNode,
    second(cut(), waits(RECONNECTING)),
    ok(exists('/a')),
    connects(3, 2, { ...brief, isElsewhere: true }),
    third(waits(BEYOND_EXPIRY - 2 * RECONNECTING), ok(exists('/a')), cut(), expectExpiry('/a')),
    fails('NONODE', exists('/a')),
  ),
]
