/** After a pause of its process, a server waits for one tick before it expires sessions. SESS-2. */
import { expect, it } from 'vitest'
import type { View } from '../../../src/server/part.js'
import { initial as initialServer } from '../../../src/server/server.js'
import { canExpireSessions, initial, onTimerFired } from '../../../src/server/sessions/process-pauses.js'
import { configOf } from '../ensemble.js'

const config = configOf({ participants: 3 }, 1)
const { peer } = initialServer(config)
const SERVICES = { leader: { kind: 'Leader', epoch: 1 }, follower: { kind: 'Follower', leader: 2, epoch: 1 } } as const

// A tick is 2000 ms. The first timer ends a pause, so the later ones count from time 0.
it.each([
  ['leader', 'waits for a tick after a pause', [], 1999, false],
  ['leader', 'waits no longer', [], 2000, true],
  ['leader', 'tolerates a gap of 3/4 tick', [9000, 10_500], 10_500, true],
  ['leader', 'takes a longer gap for a pause', [9000, 10_501], 10_501, false],
  ['follower', 'tolerates a gap of 5/4 ticks', [9000, 11_500], 11_500, true],
  ['follower', 'takes a longer gap for a pause', [9000, 11_501], 11_501, false],
  ['leader', 'ignores a second pause within five ticks', [10_000], 10_000, true],
] as const)('a %s %s', (role, _, timersMs, nowMs, canExpire) => {
  const at = (ms: number): View => ({
    config,
    now: { monotonicMs: 1e6 + ms, wallMs: 0 },
    server: { peer, service: SERVICES[role], sessionSecret: { current: undefined } },
  })
  const pauses = [0, ...timersMs].reduce((earlier, ms) => onTimerFired(at(ms), earlier), initial)
  expect(canExpireSessions(at(nowMs), pauses)).toBe(canExpire)
})
