/** Tests which notifications reach the core, and what a server records about their senders (RECV-16). */
import { expect, it } from 'vitest'
import { ZERO } from '../../src/core/zxid.js'
import type { Notified } from '../../src/server/event.js'
import { foreignLearnerRefusal, isForeign } from '../../src/server/identity.js'
import { step } from '../../src/server/server.js'
import { decodeSender, encodeNotification } from '../../src/wire/election.js'
import { MAX_MEMBERS } from '../../src/service/configuration/text.js'
import { configOf, Ensemble } from './ensemble.js'

const RESTORED = 'restored-1003-5f0c9a1e-7b2d44c0'
const vote = { leader: 2, zxid: ZERO, peerEpoch: 0 }
const notification = { state: 'LOOKING', vote, round: 1n, configurationVersion: ZERO } as const

/** Returns a function that passes a notification with a tag to one serving server. */
const receiverWith = (ensembleId: string | undefined) => {
  const ensemble = Ensemble.started({ participants: 3 })
  const config = { ...ensemble.configuration(1), ensembleId }
  let server = ensemble.server(1)
  return (tag: string | undefined, changes: Partial<Notified> = {}, laterMs = 0) => {
    const sender = decodeSender(encodeNotification(notification, 'version=0', tag).subarray(4))
    const event: Notified = { kind: 'Notified', from: 2, notification, ...sender, ...changes }
    const result = step(config, server, event, { wallMs: 0, monotonicMs: ensemble.nowMs + laterMs })
    server = result.server
    return result
  }
}

it.each([
  ['a', 'a', false],
  ['a', '', false],
  ['a', undefined, false],
  [undefined, 'a', false],
  [RESTORED, '', true],
  [undefined, RESTORED, true],
  [RESTORED, undefined, false],
  ['a', 'a.b-'.repeat(32), true],
])('with the id %s, refuses the tag %s at both ports: %s', (own, tag, isIgnored) => {
  expect(receiverWith(own)(tag).clauses.includes('RECV-16')).toBe(isIgnored)
  expect(foreignLearnerRefusal(own, tag)?.code).toBe(isIgnored ? 'peer_refused' : undefined)
})

it.each([
  ['accepts a zoo.cfg', 0, 1, false],
  ['ignores an older configuration', 1002, 1, true],
  ['accepts the restored configuration', 1003, 1, false],
  ['without reconfiguration accepts any version', 1002, 0, false],
])('RECV-16.4: a restored server %s from Apache ZooKeeper', (_, epoch, joiners, isIgnored) => {
  const config = { ...configOf({ participants: 3, joiners }, 1), ensembleId: RESTORED }
  const sent = { ...notification, configurationVersion: { epoch, counter: 0 } }
  expect(isForeign(config, { kind: 'Notified', from: 2, notification: sent, isOtherImplementation: true })).toBe(
    isIgnored,
  )
})

it('logs other ids once per minute, and responds only to a LOOKING sender', () => {
  const receive = receiverWith('a')
  const following = { notification: { ...notification, state: 'FOLLOWING' } } as const
  const steps = [receive('b'), receive('c', { from: 9 }, 59_000), receive('b', following, 61_000)]
  expect(steps.map(({ effects }) => effects.map(({ kind }) => kind))).toEqual([['Notify', 'Log'], ['Notify'], ['Log']])
})

it('records another implementation until the server sends a tag', () => {
  const receive = receiverWith('a')
  const steps = [receive(undefined), receive(undefined), receive(undefined, { from: 9 }), receive('')]
  expect(steps.map(({ server }) => server.otherImplementations)).toEqual([[2], [2], [9, 2], [9]])
})

it('bounds the recorded non-members, and never forgets a member for them', () => {
  const receive = receiverWith('a')
  for (let from = 3; from < 2 * MAX_MEMBERS; from += 1) receive(undefined, { from })
  const { otherImplementations } = receive('').server
  expect([otherImplementations.length, otherImplementations.at(-1)]).toEqual([MAX_MEMBERS + 1, 3])
})
