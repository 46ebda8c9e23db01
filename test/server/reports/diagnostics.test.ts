/** A learner logs why it leaves its leader, and a leader logs why it steps down. BCAST-8, LIVE-2, SYNC-11. */
import { describe, expect, it } from 'vitest'
import type { ServerId } from '../../../src/core/configuration.js'
import * as Sequences from '../../../src/core/sequence.js'
import { zxid } from '../../../src/core/zxid.js'
import type { Packet } from '../../../src/server/packet.js'
import { eventLine, integersIn, mentioning, messageWith, tagged } from '../../support/messages.js'
import { create, createEphemeral, closeSession, reconfig } from '../requests.js'
import { Ensemble, withoutZxids } from '../ensemble.js'
import { lineOf } from '../../../src/server/reason.js'
import type { ServerEvent } from '../../../src/server/event.js'
import type { Server } from '../../../src/server/server.js'
import * as Leases from '../../../src/server/sessions/lease.js'
import { reportSynchronization } from '../../../src/server/reports/diagnostics.js'

const LEADER = 3

/**
 * Returns an ensemble that has committed 1:1. Its leader is paused, so the test can send packets in the leader's place.
 */
const withPausedLeader = (id: ServerId) => {
  const ensemble = Ensemble.started({ participants: 3, observers: 1 })
  ensemble.connect(LEADER)
  const entry = Sequences.last(ensemble.server(LEADER).peer.history.entries) ?? expect.unreachable()
  ensemble.pause(LEADER)
  return {
    ensemble,
    entryAt: (counter: number) => ({ ...entry, zxid: zxid(1, counter) }),
    receive: (packet: Packet): void => {
      ensemble.post(id, { kind: 'Received', from: LEADER, side: 'leader', packet })
      ensemble.run()
    },
    awaitSync: (): void =>
      ensemble.alter(id, (server) => {
        const { role } = server.peer
        if (!('leader' in role)) return expect.unreachable()
        return { ...server, peer: { ...server.peer, role: { ...role, phase: { kind: 'AwaitingSync', epoch: 1 } } } }
      }),
    warnings: () => warnings(ensemble, id),
  }
}

describe.each([
  ['a follower', 1, 'PROPOSAL'],
  ['an observer', 4, 'INFORM'],
] as const)('%s', (_, id, type) => {
  it('logs that the leader has been silent for syncLimit', () => {
    const { ensemble, warnings } = withPausedLeader(id)
    ensemble.advance(15_000)
    expect(warnings()).toEqual([expect.stringMatching(eventLine('leader.silent', LEADER, 'syncLimit', 10_000))])
  })

  it('logs a synchronization that exceeds initLimit', () => {
    const { awaitSync, ensemble, warnings } = withPausedLeader(id)
    awaitSync()
    ensemble.post(id, { kind: 'TimerFired', timer: 'phase.limit' })
    ensemble.run()
    expect(warnings()).toEqual([expect.stringMatching(eventLine('leader.silent', LEADER, 'initLimit', 20_000))])
  })

  it.each(['synchronization', 'broadcast'])(
    'a history gap during %s is reported with the leader, the zxids and the fix',
    (phase) => {
      const { awaitSync, ensemble, entryAt, receive, warnings } = withPausedLeader(id)
      if (phase === 'synchronization') {
        awaitSync()
        receive({ type: 'DIFF', zxid: zxid(1, 9) })
      }
      for (const counter of [2, 9]) receive({ type, entry: entryAt(counter) })
      const facts = [LEADER, '1:2', '1:9', 'docs/migrate.md']
      expect(warnings()).toEqual([expect.stringMatching(eventLine('history.gap', ...facts))])
      expect(ensemble.server(id).leaderRefusal).toMatch(mentioning(...facts))
    },
  )

  it.each<Packet>([
    { type: 'COMMIT', zxid: zxid(1, 9) },
    { type: 'DIFF', zxid: zxid(1, 9) },
    { type: 'ACK', zxid: zxid(1, 1) },
  ])('a learner keeps reporting an unexpected $type packet until the learner serves again', (packet) => {
    const { ensemble, receive, warnings } = withPausedLeader(id)
    receive(packet)
    expect(warnings()).toEqual([expect.stringMatching(eventLine('leader.refused', LEADER, packet.type))])
    expect(ensemble.server(id).leaderRefusal).toMatch(mentioning(packet.type))
    ensemble.resume(LEADER)
    ensemble.advance(5000)
    expect(ensemble.server(id).leaderRefusal).toBeUndefined()
  })
})

const warnings = (ensemble: Ensemble, id: ServerId): readonly string[] =>
  ensemble
    .effects(id)
    .map((effect) => (effect.kind === 'Ended' ? lineOf(effect) : effect.kind === 'Log' ? effect.line : undefined))
    .flatMap((line) => (line?.[0] === 'warn' ? [tagged(line[1], line[2])] : []))

const ascending = (a: number, b: number): number => a - b

describe('a leader that loses its quorum', () => {
  it('logs one line with the connected voters and the time since each disconnect', () => {
    const ensemble = Ensemble.started({ participants: 5, observers: 1 })
    const { leader } = ensemble
    const [first = 0, second = 0, third = 0, fourth = 0] = ensemble.followers
    ensemble.crash(first)
    ensemble.advance(3000)
    ensemble.crash(second)
    expect(warnings(ensemble, leader)).toEqual([])
    ensemble.crash(third)
    ensemble.advance(2000)
    const [line = '', ...more] = warnings(ensemble, leader)
    expect(more).toEqual([])
    expect(line).toMatch(eventLine('quorum.lost', 'quorum_disconnected'))
    const numbers = integersIn(line)
    const lostAgo = (id: ServerId): number => numbers[numbers.lastIndexOf(id) + 1] ?? 0
    expect(lostAgo(first)).toBe(lostAgo(second) + 3000)
    expect(lostAgo(third)).toBe(lostAgo(second))
    // The line has no duration for the connected voter, and does not list the observer.
    const [epoch, synchronized, otherVoters] = [1, 1, 4]
    const lost = [first, second, third].flatMap((id) => [id, lostAgo(id)])
    expect(numbers.toSorted(ascending)).toEqual([epoch, synchronized, otherVoters, fourth, ...lost].toSorted(ascending))
  })

  it('lists voters that never connected', () => {
    const ensemble = new Ensemble({ participants: 3 })
    ensemble.startEmpty(1)
    ensemble.startEmpty(2)
    ensemble.advance(5000)
    const { leader } = ensemble
    ensemble.crash(3 - leader)
    ensemble.advance(2000)
    expect(warnings(ensemble, leader)).toEqual([expect.stringMatching(eventLine('quorum.lost', 3))])
    // The line contains the epoch, two counts and two server ids. Only the crashed server has a duration.
    expect(warnings(ensemble, leader).flatMap(integersIn)).toHaveLength(6)
  })
})

describe('a leader that finds no quorum', () => {
  it('logs which step was pending when initLimit expired', () => {
    const ensemble = new Ensemble({ participants: 3 })
    ensemble.holdsPersisted = true
    ensemble.startEmpty(1)
    ensemble.startEmpty(2)
    ensemble.advance(25_000)
    expect([1, 2].flatMap((id) => warnings(ensemble, id))).toContainEqual(
      expect.stringMatching(eventLine('quorum.lost', 'initLimit', 20_000, 1)),
    )
  })
})

describe('an ensemble that keeps its quorum', () => {
  it('does not log a warning when a follower restarts', () => {
    const ensemble = Ensemble.started({ participants: 3 })
    const [first = 0] = ensemble.followers
    ensemble.crash(first)
    ensemble.advance(60_000)
    ensemble.startEmpty(first)
    ensemble.advance(5000)
    expect([1, 2, 3].flatMap((id) => warnings(ensemble, id))).toEqual([])
  })
})

it('an observer that has promised a later epoch than its leader names the remedy once', () => {
  const ensemble = Ensemble.started({ participants: 3, observers: 1 })
  ensemble.alter(4, (server) => ({ ...server, peer: { ...server.peer, acceptedEpoch: 9 } }))
  ensemble.post(4, { kind: 'Disconnected', from: LEADER, side: 'leader' })
  ensemble.advance(5000)
  expect(warnings(ensemble, 4)).toEqual([expect.stringContaining('#a-server-without-a-vote-is-ahead')])
})

describe('the reasons that a server records', () => {
  const ensemble = Ensemble.started({ participants: 3, observers: 1 })
  const { connection } = ensemble.connect(LEADER)
  const fires = (timer: 'liveness' | 'phase.limit' | 'leader.ping'): ServerEvent => ({ kind: 'TimerFired', timer })
  const sends = (from: ServerId, packet: Packet): ServerEvent => ({ kind: 'Received', from, side: 'learner', packet })
  const registers = (from: ServerId, acceptedEpoch: number): readonly ServerEvent[] => [
    { kind: 'Connected', from, side: 'learner' },
    sends(from, { type: 'FOLLOWERINFO', role: 'participant', acceptedEpoch, configurationVersion: zxid(0, 0) }),
  ]
  const write: ServerEvent = {
    kind: 'ClientRequested',
    connection,
    request: { xid: 1, request: create('/a') },
    bytes: 9,
  }
  const responds = [sends(1, { type: 'PING', zxid: zxid(0, 0), touched: [] }), fires('liveness')]
  const silence = [fires('liveness'), fires('liveness'), fires('liveness')]

  const effectsOf = (events: readonly ServerEvent[], changes?: Partial<Server>) =>
    ensemble.preview(LEADER, events, changes)
  const limitOf = (limitMs: number): unknown => [expect.any(String), limitMs, 'ms']

  it.each<[string, readonly ServerEvent[], object]>([
    ['is silent', silence, { code: 'learner_silent', limit: limitOf(10_000) }],
    [
      'acknowledges nothing',
      [write, ...responds, ...responds, ...responds],
      { code: 'learner_lagging', limit: limitOf(10_000) },
    ],
    [
      'does not synchronize',
      [...registers(1, 1), fires('phase.limit'), fires('phase.limit')],
      { code: 'sync_timeout', limit: limitOf(20_000) },
    ],
    ['claims an implausible epoch', registers(1, 99_999), { code: 'peer_refused', detail: messageWith(99_999) }],
    ['needs a later epoch', [...registers(1, 5), fires('phase.limit')], { code: 'role_ended' }],
  ])('explain the disconnect of a follower that %s', (_, events, reason) => {
    expect(effectsOf(events).findLast((each) => each.kind === 'Disconnect' && each.from === 1)).toMatchObject({
      reason,
    })
  })

  it.each<[string, readonly ServerEvent[], Partial<Server>, string]>([
    ['a voter has promised a later epoch', [...registers(1, 5), fires('phase.limit')], {}, 'voter_ahead'],
    ['its epoch has no zxid left', [write], withoutZxids(ensemble.server(LEADER)), 'epoch_exhausted'],
    [
      'its voters are connected but not in sync',
      [...registers(1, 1), ...registers(2, 1), fires('leader.ping')],
      {},
      'quorum_lost',
    ],
    ['its voters have long been silent', [...silence, fires('leader.ping')], { lease: Leases.initial }, 'quorum_lost'],
  ])('explain that a leader steps down because %s', (_, events, start, code) => {
    const endings = effectsOf(events, start).filter((each) => each.kind === 'Ended')
    expect(endings).toMatchObject([{ subject: 'role', reason: { code }, isQuiet: false }])
  })

  it('explain why a follower closes the connection of a learner', () => {
    expect(ensemble.preview(1, [{ kind: 'Connected', from: 2, side: 'learner' }])).toMatchObject([
      { kind: 'Disconnect', reason: { code: 'not_leading' } },
    ])
  })

  it('come with a warning about an implausible epoch', () => {
    expect(effectsOf(registers(1, 99_999))).toContainEqual({
      kind: 'Log',
      line: ['warn', messageWith(99_999), 'peer.implausible'],
    })
  })
})

it('logs the synchronization of each learner at the leader', () => {
  const lines = Ensemble.started({ participants: 3, observers: 1 }).logged(LEADER, 'learner.synchronized')
  expect(lines.flatMap(integersIn).toSorted(ascending)).toEqual([1, 2, 4])
})

it('records a reconfiguration as the reason why the removed leader and its followers leave their roles', () => {
  const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
  ensemble.connect(LEADER).request(reconfig({ leaving: String(LEADER) }))
  ensemble.advance(1000)
  for (const id of [1, LEADER])
    expect(ensemble.effects(id).find((each) => each.kind === 'Ended')).toMatchObject({
      reason: { code: 'reconfigured' },
    })
})

it('logs an expiry at the leader, and at a follower only if it deletes nodes', () => {
  const ensemble = Ensemble.started({ participants: 2 })
  const [owner, polite] = [ensemble.connect(1), ensemble.connect(1)]
  ensemble.connect(1)
  owner.request(createEphemeral('/lock'))
  for (const request of [createEphemeral('/closed'), closeSession]) polite.request(request)
  ensemble.advance(14_000)
  const reasonsAt = (id: ServerId) => ensemble.effects(id).flatMap((each) => (each.kind === 'Ended' ? each.reason : []))
  const expired = { code: 'session_expired', limit: [expect.any(String), 10_000, 'ms'] }
  expect(reasonsAt(2)).toMatchObject([expired, expired])
  expect(reasonsAt(2)).toContainEqual({ ...expired, detail: messageWith(1, '/lock') })
  expect(reasonsAt(1)).toEqual([{ code: 'expired_by_leader', detail: messageWith('/lock') }])
})

describe('the end of a role', () => {
  const endingsOf = (ensemble: Ensemble, id: ServerId, events: readonly ServerEvent[], changes?: Partial<Server>) =>
    ensemble.preview(id, events, changes).filter((each) => each.kind === 'Ended')
  const polls = Array.from({ length: 20 }, (): ServerEvent => ({ kind: 'Polled', hasProgressed: false }))
  const stalled = { limit: ['initLimit', 20_000, 'ms'], detail: messageWith(10_000) }

  it.each<[Packet, string | number]>([
    [{ type: 'DIFF', zxid: zxid(1, 9) }, '1:9'],
    [{ type: 'LEADERINFO', epoch: 77 }, 77],
    [{ type: 'NEWLEADER', epoch: 0 }, 0],
  ])('names the refused packet %j, and is quiet if that refusal repeats', (packet, fact) => {
    const { ensemble } = withPausedLeader(1)
    const events = [{ kind: 'Received', from: LEADER, side: 'leader', packet }] as const
    const [first] = endingsOf(ensemble, 1, events)
    expect(first).toMatchObject({
      isQuiet: false,
      reason: { code: 'leader_refused', detail: messageWith(packet.type, fact) },
    })
    expect(first?.reason.detail).not.toContain('#a-server-without-a-vote-is-ahead')
    expect(endingsOf(ensemble, 1, events, { leaderRefusal: first?.reason.detail })).toMatchObject([{ isQuiet: true }])
  })

  it('is quiet if the packet check has logged the refusal, and takes no premature entry for a gap', () => {
    const reasons = [zxid(5, 1), zxid(1, 2)].map((at) => {
      const { awaitSync, ensemble, entryAt } = withPausedLeader(1)
      awaitSync()
      const packet = { type: 'PROPOSAL', entry: { ...entryAt(2), zxid: at } } as const
      return endingsOf(ensemble, 1, [{ kind: 'Received', from: LEADER, side: 'leader', packet }])
    })
    expect(reasons.flat()).toMatchObject([
      { isQuiet: true, reason: { code: 'leader_refused', detail: messageWith('5:1') } },
      { isQuiet: false, reason: { code: 'leader_refused', detail: messageWith('PROPOSAL', '1:2') } },
    ])
  })

  it('reports the stall of a learner and of an elected server that has no learners', () => {
    const ensemble = new Ensemble({ participants: 2 })
    for (const id of [1, 2]) ensemble.inject({ kind: 'restart', server: id })
    const endings = [1, 2].map((id) => {
      while (['Stopped', 'Looking'].includes(ensemble.server(id).peer.role.kind)) ensemble.runSome(1, 1000)
      return endingsOf(ensemble, id, polls)
    })
    expect(endings.flat()).toMatchObject(
      ['leader_silent', 'quorum_lost'].map((code) => ({ reason: { code, ...stalled } })),
    )
  })
})

it('logs the range that a learner receives from the log', () => {
  expect(reportSynchronization(2, { after: zxid(1, 5), upTo: zxid(1, 9) })).toMatchObject({
    line: ['info', messageWith(2, '1:5', '1:9'), 'learner.synchronized'],
  })
})

it.each([
  ['TRUNC', 40_000],
  ['SNAP', 4000],
])('logs the %s that removes an uncommitted write of a former leader', (type, timeoutMs) => {
  const ensemble = Ensemble.started({ participants: 3 })
  // Once the new leader has expired the session, the two histories branch.
  const client = ensemble.connect(LEADER, { timeoutMs })
  ensemble.inject({ kind: 'isolate', server: LEADER })
  client.request(create('/lost'))
  ensemble.advance(30_000)
  ensemble.inject({ kind: 'reset', first: 2, second: LEADER })
  ensemble.inject({ kind: 'heal' })
  ensemble.advance(5000)
  expect(ensemble.logged(2, 'learner.synchronized').at(-1)).toEqual(messageWith(LEADER, type))
})
