/** The decisions about the ensemble's own session secret. SESS-10. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { View } from '../../../src/server/part.js'
import * as KnownPeers from '../../../src/server/peers/known-peers.js'
import { initial as initialServer, step } from '../../../src/server/server.js'
import {
  beforeAdoptingEpoch,
  decideUse,
  initial,
  protectsNewSessions,
  recover,
  sessionIdFrom,
} from '../../../src/server/sessions/secret.js'
import { secret } from '../../../src/service/secret.js'
import { AUTOMATIC_KEY, hasMark, sessionKeysOf, withMark } from '../../../src/service/session-key.js'
import { configOf, Ensemble } from '../ensemble.js'
import { passwordOf } from '../../../src/service/session.js'
import { empty } from '../../../src/service/database.js'
import { emptyDisk } from '../../../simulation/refinement/disk.js'

const config = configOf({ participants: 3, observers: 1 }, 1)
const view: View = { config, now: { monotonicMs: 0, wallMs: 0 }, server: initialServer(config) }
const [OWN, LEADERS] = [secret('a'.repeat(64)), secret('b'.repeat(64))]
const holding = (isInUse: boolean) => ({ ...initial(config), current: { value: OWN, isInUse } })

it.each([
  ['begins once all voters store it', false, [2, 3], [], true],
  ['waits for a voter that it has never seen', false, [2, 4], [], false],
  ['does not wait for a voter that an earlier leader has seen', true, [2], [], true],
  ['ends when a voter returns with Apache ZooKeeper', true, [2], [3], false],
  ['ends for an observer with Apache ZooKeeper too', true, [2, 3], [4], false],
  ['ignores a server that is no member', true, [2, 3], [9], true],
])('the use of the secret %s', (_, wasInUse, withSecret, otherImplementations, isInUse) => {
  const known = { ...KnownPeers.initial, withSecret, otherImplementations }
  const { effects, state } = decideUse(view, holding(wasInUse), known)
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

it('sets and removes the mark of any id, and changes only four bits of its clock', async () => {
  const sessionId = fc.tuple(fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n), fc.boolean())
  await fc.assert(
    fc.property(sessionId, fc.boolean(), ([bits, wasMarked], isMarked) => {
      const id = withMark(withMark(bits, wasMarked), isMarked)
      expect([hasMark(id), (id ^ bits) & ~(0xfn << 52n)]).toEqual([isMarked, 0n])
    }),
  )
})

const RESTORED = 'restored-7-00000000-00000000'

it.each([
  ['no secret', 0, undefined, undefined, { value: OWN, isInUse: false }],
  ['a stored secret', 7, RESTORED, { value: LEADERS, isInUse: false }, { value: LEADERS, isInUse: false }],
  ['the epoch of a restore', 7, RESTORED, undefined, { value: OWN, isInUse: true }],
  ['an epoch after a restore', 8, RESTORED, undefined, { value: OWN, isInUse: false }],
])('recovers its secret and its use from a disk with %s', (_, currentEpoch, ensembleId, automaticSecret, current) => {
  const own = { ...config, drawnSecret: OWN, ensembleId }
  const disk = { durable: { ...emptyDisk, currentEpoch }, database: empty, applied: 0, automaticSecret }
  expect(recover(own, { kind: 'Started', ...disk }).current).toEqual(current)
})

it('marks no session while it issues public passwords', () => {
  expect(hasMark(sessionIdFrom(config, holding(true), 1n))).toBe(false)
})

describe('an ensemble whose servers have drawn different secrets', () => {
  const start = (): Ensemble =>
    Ensemble.started({
      participants: 3,
      serving: { service: { ...config.service, sessionKeys: [AUTOMATIC_KEY] } },
      step: (own, server, event, now) => {
        const tagged = event.kind === 'Notified' ? { history: { id: '' }, ...event } : event
        return step({ ...own, drawnSecret: own.core.self === 3 ? LEADERS : OWN }, server, tagged, now)
      },
    })

  it("stores the leader's secret on every server, and resumes a session anywhere, but not with its public password", () => {
    const ensemble = start()
    const former = ensemble.connect(1).session ?? expect.fail()
    for (const id of [1, 2, 3]) {
      const stored = ensemble.effects(id).findLast((each) => each.kind === 'RecordSecret')
      expect(stored).toEqual({ kind: 'RecordSecret', secret: { value: LEADERS, isInUse: true } })
      expect(ensemble.connect(id, { former }).transcript).toEqual(['connected'])
    }
    const refused = ensemble.connect(2, { former: { ...former, password: passwordOf(former.sessionId) } })
    expect([refused.transcript, ensemble.closeReasonOf(refused)]).toEqual([[], 'unknown_key'])
  })

  it('returns to public passwords at once when a voter of Apache ZooKeeper notifies the leader', () => {
    const ensemble = start()
    const vote = { leader: 3, zxid: empty.lastProcessed, peerEpoch: 1 }
    const notification = { state: 'FOLLOWING', vote, round: 1n, configurationVersion: vote.zxid } as const
    const notified = { kind: 'Notified', from: 2, notification } as const
    expect(ensemble.preview(3, [notified]).filter(({ kind }) => kind === 'Send')).toEqual([])
    ensemble.post(3, { ...notified, history: undefined, isOtherImplementation: true })
    ensemble.run()
    const { password, sessionId } = ensemble.connect(1).session ?? expect.fail()
    expect(password).toEqual(passwordOf(sessionId))
  })
})
