/**
 * Tests extreme values for every numeric message field in every role and phase. Durable state must stay within its
 * bounds, votes must have valid epochs (EDGE-2), and elections must still finish.
 */
import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import type { Event } from '../../src/core/event.js'
import { lastZxid } from '../../src/core/history.js'
import type { ConnectionSide, Notification, QuorumMessage } from '../../src/core/message.js'
import type { Peer } from '../../src/core/peer.js'
import { step as uncheckedStep } from '../../src/core/peer.js'
import * as Zxids from '../../src/core/zxid.js'
import { configurationsOf } from '../../src/server/peers/admission.js'
import { checkedStep, epochLimits } from '../../src/server/peers/claims.js'
import {
  ack,
  ackEpoch,
  broadcasting,
  configuration,
  diskOf,
  elected,
  enabled,
  entry,
  established,
  followerInfo,
  following,
  promised,
  Server,
  sync,
  synchronizing,
  vote,
  z,
} from '../core/support/server.js'
import { inFullRun } from '../support/campaign.js'

type Messages = { readonly [Type in QuorumMessage<string>['type']]: Extract<QuorumMessage<string>, { type: Type }> }

const advertised = configuration([1, 2, 3], '1:1')
const reconfiguration = { ...entry('1:1'), configuration: advertised }

/** One message of each type. Adding a message type causes a compile error until it is listed here. */
const messages: Messages = {
  FOLLOWERINFO: { type: 'FOLLOWERINFO', role: 'participant', acceptedEpoch: 0, configurationVersion: Zxids.ZERO },
  ACKEPOCH: { type: 'ACKEPOCH', currentEpoch: 0, lastZxid: Zxids.ZERO },
  ACK: { type: 'ACK', zxid: z('1:1') },
  PING: { type: 'PING', zxid: z('1:1') },
  LEADERINFO: { type: 'LEADERINFO', epoch: 1 },
  DIFF: { type: 'DIFF', zxid: Zxids.ZERO },
  TRUNC: { type: 'TRUNC', zxid: Zxids.ZERO },
  SNAP: { type: 'SNAP', zxid: z('1:1'), configuration: advertised },
  PROPOSAL: { type: 'PROPOSAL', entry: reconfiguration },
  COMMIT: { type: 'COMMIT', zxid: z('1:1') },
  INFORM: { type: 'INFORM', entry: reconfiguration },
  COMMITANDACTIVATE: { type: 'COMMITANDACTIVATE', zxid: z('1:1'), leader: 2 },
  INFORMANDACTIVATE: { type: 'INFORMANDACTIVATE', entry: reconfiguration, leader: 2 },
  NEWLEADER: { type: 'NEWLEADER', epoch: 1 },
  UPTODATE: { type: 'UPTODATE' },
}

const notification: Notification = {
  state: 'LOOKING',
  vote: vote(2, '1:1', 1),
  round: 1n,
  configurationVersion: advertised.version,
  configuration: advertised,
}

const EXTREMES = (own: number): readonly number[] => [
  -(2 ** 63),
  -0x80000000,
  -1,
  0,
  own - 1,
  own + 1,
  own + epochLimits.step,
  own + epochLimits.step + 1,
  0x7ffffffe,
  0x7fffffff,
  2 ** 53,
  2 ** 63 - 1,
]

/**
 * Returns one copy of the value per numeric field, with that field replaced. In a configuration, only the version
 * varies.
 */
const variants = <A>(value: A, replacement: number): readonly A[] => {
  if (typeof value === 'number') return [replacement as A]
  if (typeof value === 'bigint') return [roundOf(replacement) as A]
  if (typeof value !== 'object' || value === null || 'quorums' in value)
    return typeof value === 'object' && value !== null && 'version' in value
      ? variants(value.version, replacement).map((version) => ({ ...value, version }))
      : []
  return Object.entries(value).flatMap(([key, field]) =>
    variants(field, replacement).map((changed) => ({ ...value, [key]: changed })),
  )
}

const LAST_ROUND = 2n ** 63n - 1n

const roundOf = (number: number): bigint => (BigInt(number) > LAST_ROUND ? LAST_ROUND : BigInt(number))

type StepFunction = typeof checkedStep<string>
type Situation = (step: StepFunction) => Server

const disk = diskOf(1, 1, '1:1')

const situations: Readonly<Record<string, Situation>> = {
  looking: (step) => new Server(3, { step, ...enabled, disk }),
  'collecting epochs': (step) => elected({ step, ...enabled, disk }).connects(2, 'learner'),
  'storing its promise': (step) =>
    elected({ step, ...enabled })
      .connects(2, 'learner')
      .receives(2, 'learner', followerInfo(0)),
  'collecting ACKEPOCHs': (step) =>
    elected({ step, ...enabled })
      .connects(2, 'learner')
      .receives(2, 'learner', followerInfo(0))
      .syncs(),
  'storing its epoch': (step) =>
    elected({ step, ...enabled })
      .connects(2, 'learner')
      .receives(2, 'learner', followerInfo(0))
      .syncs()
      .receives(2, 'learner', ackEpoch(0, '0:0')),
  synchronizing: (step) => synchronizing({ step, ...enabled }).connects(1, 'learner'),
  established: (step) =>
    established({ step, ...enabled })
      .submits('a')
      .syncs()
      .connects(1, 'learner'),
  'established, with a non-member connected': (step) => established({ step, ...enabled }).connects(9, 'learner'),
  following: (step) => following({ step, ...enabled, disk }),
  promised: (step) => promised({ step, ...enabled }),
  receiving: (step) => promised({ step, ...enabled }).receives(3, 'leader', sync('DIFF', '0:0')),
  acknowledging: (step) =>
    promised({ step, ...enabled }).receives(3, 'leader', sync('DIFF', '0:0'), messages.NEWLEADER),
  broadcasting: (step) => broadcasting({ step, ...enabled }),
}

const events = (own: number): readonly Event<string>[] =>
  EXTREMES(own).flatMap((extreme): readonly Event<string>[] => [
    ...Object.values(messages).flatMap((message: QuorumMessage<string>) =>
      variants(message, extreme).flatMap((changed) =>
        ([1, 2, 3, 9] as const).flatMap((from) =>
          (['leader', 'learner'] as const).map((side: ConnectionSide) => ({
            kind: 'Received' as const,
            from,
            side,
            message: changed,
          })),
        ),
      ),
    ),
    ...variants(notification, extreme).flatMap((changed) =>
      ([2, 9] as const).map((from) => ({ kind: 'Notified' as const, from, notification: changed })),
    ),
    { kind: 'Persisted', token: extreme },
  ])

const votedEpoch = ({ role }: Peer<string>): Zxids.Epoch =>
  role.kind === 'Stopped' ? 0 : (role.kind === 'Looking' ? role.proposal : role.finalVote.vote).peerEpoch

/** Returns a description of the first bound that the step violated, if any. */
const findViolation = (before: Peer<string>, after: Peer<string>): string | undefined => {
  const wrong = [
    after.acceptedEpoch > before.acceptedEpoch + epochLimits.step + 1 && 'acceptedEpoch moved too far',
    after.acceptedEpoch < before.acceptedEpoch && 'acceptedEpoch decreased',
    after.acceptedEpoch >= Zxids.MAX_EPOCH && 'acceptedEpoch reached the maximum',
    after.currentEpoch > after.acceptedEpoch && 'currentEpoch exceeds acceptedEpoch',
    votedEpoch(after) >= Zxids.MAX_EPOCH && 'the vote has an invalid epoch',
    !(after.nextToken >= before.nextToken && after.nextToken <= before.nextToken + 9) && 'nextToken is out of range',
    after.pending.length > before.pending.length + 9 && 'too many writes are pending',
    lastZxid(after.history).epoch > after.acceptedEpoch && 'the epoch of the last zxid exceeds acceptedEpoch',
    configurationsOf(after).some(({ version }) => version.epoch >= Zxids.MAX_EPOCH) &&
      'the configuration version reached the maximum',
  ]
  return wrong.find((text) => text !== false)
}

/** Returns every violation, with the event that caused it. */
const run = (step: StepFunction, among = Object.entries(situations)): readonly string[] =>
  among.flatMap(([name, situation]) => {
    const own = situation(step).peer.acceptedEpoch
    return events(own).flatMap((event) => {
      const server = situation(step)
      const before = server.peer
      const wrong = findViolation(before, server.on(event).syncs().peer)
      return wrong === undefined ? [] : [`${name}: ${wrong}: ${inspect(event, { depth: null })}`]
    })
  })

/** Returns whether the server can still win an election without changing its acceptedEpoch. */
const canBeElected = (server: Server): boolean => {
  const { peer } = server
  server.fires('phase.limit').loses(2, 'learner').fires('leader.ping')
  const { round, acceptedEpoch } = server.peer
  const own = vote(server.self, Zxids.show(lastZxid(peer.history)), server.peer.currentEpoch)
  server.receivesVote(2, own, round).receivesVote(1, own, round).fires('election.finalize')
  return server.role === 'Leading' && server.peer.acceptedEpoch === acceptedEpoch
}

describe('extreme values in messages', () => {
  it('keeps the state within bounds in every phase', () => {
    expect(run(checkedStep)).toEqual([])
  })

  it('a server can still win an election after receiving extreme values', { tags: 'full' }, () => {
    const stuck = Object.entries(situations).flatMap(([name, situation]) =>
      events(1)
        .filter((event) => event.kind === 'Notified' || (event.kind === 'Received' && event.side === 'learner'))
        .flatMap((event) => {
          const server = situation(checkedStep).on(event).syncs()
          return server.role === 'Stopped' ? [`${name}: ${inspect(event, { depth: null })}`] : []
        }),
    )
    expect(stuck).toEqual([])
    for (const round of [-LAST_ROUND, 2n ** 53n + 1n, LAST_ROUND])
      expect(canBeElected(new Server(3, { step: checkedStep, disk }).receivesVote(2, vote(2, '1:1', 1), round))).toBe(
        true,
      )
    expect(canBeElected(established().receives(2, 'learner', ack('1:4294967295')))).toBe(true)
  })

  it.each([
    ['Received', /acceptedEpoch moved too far/],
    ['Notified', /the vote has an invalid epoch/],
    ...inFullRun(['Notified', /the configuration version reached the maximum/]),
  ] as const)('detects out-of-bounds state if %s events reach the core unchecked: %s', (kind, pattern) => {
    const step: StepFunction = (config, peer, event) =>
      (event.kind === kind ? uncheckedStep : checkedStep)(config, peer, event)
    expect(Object.entries(situations).some((each) => pattern.test(run(step, [each]).join('\n')))).toBe(true)
  })
})
