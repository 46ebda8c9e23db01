/** Tests which notifications reach the core, and what a server records about their senders (RECV-16). */
import { expect, it } from 'vitest'
import { ZERO } from '../../src/core/zxid.js'
import type { Notified } from '../../src/server/event.js'
import { withoutOldMembers } from '../../src/server/identity.js'
import { step } from '../../src/server/server.js'
import { decodeSender, encodeNotification } from '../../src/wire/election.js'
import { Ensemble } from './ensemble.js'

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
])('with the id %s, ignores the tag %s: %s', (own, tag, isIgnored) => {
  expect(receiverWith(own)(tag).clauses.includes('RECV-16')).toBe(isIgnored)
})

it.each([
  [0, true],
  [2, false],
  [1004, true],
])('after a restore, passes on a configuration of epoch %i: %s', (epoch, isKept) => {
  const config = { ...Ensemble.started({ participants: 3 }).configuration(1), ensembleId: RESTORED }
  const members = { configuration: config.core.ensemble, configurationVersion: { epoch, counter: 0 } }
  const event: Notified = { kind: 'Notified', from: 2, notification: { ...notification, ...members } }
  expect('configuration' in withoutOldMembers(config, event).notification).toBe(isKept)
})

it('logs other ids once per minute, and responds only to a LOOKING sender', () => {
  const receive = receiverWith('a')
  const following = { notification: { ...notification, state: 'FOLLOWING' } } as const
  const steps = [receive('b'), receive('c', { from: 9 }, 59_000), receive('b', following, 61_000)]
  expect(steps.map(({ effects }) => effects.map(({ kind }) => kind))).toEqual([['Notify', 'Log'], ['Notify'], ['Log']])
})

it('records another implementation only for a voter, and only until it sends a tag', () => {
  const receive = receiverWith('a')
  const steps = [receive(undefined), receive(undefined), receive(undefined, { from: 9 }), receive('')]
  expect(steps.map(({ server }) => server.otherImplementations)).toEqual([[2], [2], [2], []])
})
