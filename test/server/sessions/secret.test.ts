/** The decisions about the ensemble's own session secret. SESS-10. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import type { View } from '../../../src/server/part.js'
import * as KnownPeers from '../../../src/server/peers/known-peers.js'
import { initial as initialServer } from '../../../src/server/server.js'
import { beforeAdoptingEpoch, decideUse, initial, protectsNewSessions } from '../../../src/server/sessions/secret.js'
import { secret } from '../../../src/service/secret.js'
import { hasMark, sessionKeysOf, withMark } from '../../../src/service/session-key.js'
import { configOf } from '../ensemble.js'

const config = configOf({ participants: 3, observers: 1 }, 1)
const view: View = { config, now: { monotonicMs: 0, wallMs: 0 }, server: initialServer(config) }
const [OWN, LEADERS] = [secret('a'.repeat(64)), secret('b'.repeat(64))]
const holding = (isInUse: boolean) => ({ ...initial(config), current: { value: OWN, isInUse } })

it.each([
  ['begins once all voters store it', false, [2, 3], [], true],
  ['waits for a voter that it has never seen', false, [2, 4], [], false],
  ['does not wait for a voter that an earlier leader has seen', true, [2], [], true],
  ['ends when a voter returns with an older release', true, [2], [3], false],
  ['ends for an observer with an older release too', true, [2, 3], [4], false],
  ['ignores a server that is no member', true, [2, 3], [9], true],
])('the use of the secret %s', (_, wasInUse, withSecret, withoutSecret, isInUse) => {
  const { effects, state } = decideUse(view, holding(wasInUse), { ...KnownPeers.initial, withSecret, withoutSecret })
  expect(state.current).toEqual({ value: OWN, isInUse })
  expect(effects).toEqual(isInUse === wasInUse ? [] : [{ kind: 'RecordSecret', secret: state.current }])
})

it.each([
  ['takes the secret of its leader', LEADERS, { value: LEADERS, isInUse: true }],
  ['keeps its own unused under a leader without one', undefined, { value: OWN, isInUse: false }],
])('a learner %s', (_, offered, stored) => {
  expect(beforeAdoptingEpoch(view, { ...holding(true), offered }).effects).toEqual([
    { kind: 'RecordSecret', secret: stored },
  ])
})

it.each([
  ['automatic', true, true],
  ['automatic', false, false],
  ['public', true, false],
  [`${'c'.repeat(32)},public`, true, false],
  [`${'c'.repeat(32)},automatic`, false, false],
  ['c'.repeat(32), false, true],
])('reports whether sessionSecrets=%s protects new sessions, if the use is %s', (entries, isInUse, protects) => {
  const service = { ...config.service, sessionKeys: sessionKeysOf(secret(entries)) }
  expect(protectsNewSessions(service, { value: OWN, isInUse })).toBe(protects)
})

it('sets and removes the mark of any id, and changes only four bits of its clock', () => {
  const sessionId = fc.tuple(fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n), fc.boolean())
  fc.assert(
    fc.property(sessionId, fc.boolean(), ([bits, wasMarked], isMarked) => {
      const id = withMark(withMark(bits, wasMarked), isMarked)
      expect([hasMark(id), (id ^ bits) & ~(0xfn << 52n)]).toEqual([isMarked, 0n])
    }),
  )
})
