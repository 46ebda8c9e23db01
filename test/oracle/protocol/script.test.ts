/** Runs the protocol checker on short message sequences that are based on real ensembles. */
import { describe, expect, it } from 'vitest'
import { checkProtocol, createProtocolChecker, MAX_EPOCHS } from '../../../oracle/protocol/checker.js'
import type { Content, EventDetail, ProtocolEvent } from '../../../oracle/protocol/event.js'
import { staticConfiguration } from '../../../src/core/configuration.js'
import type { QuorumMessage } from '../../../src/core/message.js'
import type { Zxid } from '../../../src/core/zxid.js'
import { ZERO, zxid } from '../../../src/core/zxid.js'
import { mentioning } from '../../support/messages.js'

type SentMessage = readonly [from: number, to: number, message: QuorumMessage<Content>]

const eventsOf = (script: readonly (SentMessage | EventDetail)[]): readonly ProtocolEvent[] =>
  script.map((each, position) => ({
    place: { source: 'script', unit: 'line', position },
    detail: 'kind' in each ? each : { kind: 'Sent', from: each[0], to: each[1], message: each[2] },
  }))

const check = (script: readonly (SentMessage | EventDetail)[], ...except: readonly string[]) =>
  checkProtocol({ voters: [1, 2, 3], observers: [], except }, eventsOf(script))

/** Returns the messages of a joining learner, from FOLLOWERINFO to DIFF. */
const joins = (
  learner: number,
  leader: number,
  epoch: number,
  last = ZERO,
  reported = last,
): readonly SentMessage[] => [
  [
    learner,
    leader,
    { type: 'FOLLOWERINFO', role: 'participant', acceptedEpoch: epoch - 1, configurationVersion: ZERO },
  ],
  [leader, learner, { type: 'LEADERINFO', epoch }],
  [learner, leader, { type: 'ACKEPOCH', currentEpoch: epoch - 1, lastZxid: reported }],
  [leader, learner, { type: 'DIFF', zxid: last }],
]

const starts = (learner: number, leader: number, epoch: number): readonly SentMessage[] => [
  [leader, learner, { type: 'NEWLEADER', epoch }],
  [learner, leader, { type: 'ACK', zxid: zxid(epoch, 0) }],
  [leader, learner, { type: 'UPTODATE' }],
]

const write = zxid(1, 1)
const proposal: QuorumMessage<Content> = { type: 'PROPOSAL', entry: { zxid: write, transaction: 'a' } }

/** Server 2 leads epoch 1. Both followers have acknowledged a write, but no COMMIT has been sent. */
const acknowledged: readonly SentMessage[] = [
  ...joins(1, 2, 1),
  ...starts(1, 2, 1),
  ...joins(3, 2, 1),
  ...starts(3, 2, 1),
  [2, 1, proposal],
  [2, 3, proposal],
  [1, 2, { type: 'ACK', zxid: write }],
  [3, 2, { type: 'ACK', zxid: write }],
]

it('accepts a late COMMIT from a paused leader after a later epoch committed the same write', () => {
  const meanwhile = [...joins(1, 3, 2, write), ...starts(1, 3, 2)]
  const late: readonly SentMessage[] = [[2, 1, { type: 'COMMIT', zxid: write }]]
  expect(check([...acknowledged, ...meanwhile, ...late])).toMatchObject({ kind: 'Consistent' })
})

it('counts the logging of a proposal as synchronize, the name that saved reports have', () => {
  const countsOf = (script: readonly SentMessage[]): ReadonlyMap<string, number> => {
    const verdict = check(script)
    return verdict.kind === 'Consistent' ? verdict.coverage.counts : expect.fail(verdict.kind)
  }
  const [before, after] = [countsOf(acknowledged.slice(0, -2)), countsOf(acknowledged)]
  expect([before.get('synchronize'), after.get('synchronize'), after.has('logProposal')]).toEqual([0, 2, false])
})

it('rejects a COMMIT that no follower acknowledged', () => {
  const others = acknowledged.filter(([, , message]) => message.type !== 'ACK' || message.zxid !== write)
  expect(check([...others, [2, 1, { type: 'COMMIT', zxid: write }]])).toMatchObject({ kind: 'Violation' })
})

it('rejects two proposals with the same zxid and different content', () => {
  const other: SentMessage = [2, 3, { type: 'PROPOSAL', entry: { zxid: write, transaction: 'b' } }]
  expect(check([...acknowledged.slice(0, -3), other])).toMatchObject({ kind: 'Violation', property: 'H2' })
})

it('rejects a COMMIT to a follower that was not sent the proposal', () => {
  const unsent = acknowledged.slice(0, -1).filter(([, to, message]) => to !== 3 || message !== proposal)
  expect(check([...unsent, [2, 3, { type: 'COMMIT', zxid: write }]])).toMatchObject({ property: 'COMMIT' })
})

/** Server 1 reports a log without the write that it acknowledged, so server 3 sends the write again. */
const forgotten: readonly SentMessage[] = [
  ...acknowledged,
  ...joins(1, 3, 2, write, ZERO),
  [3, 1, proposal],
  [3, 1, { type: 'COMMIT', zxid: write }],
  ...starts(1, 3, 2),
]

it('rejects a server that has lost an acknowledged proposal', () => {
  expect(check(forgotten)).toMatchObject({ kind: 'Violation', clauses: ['BCAST-3', 'RECV-6', 'RECV-13'] })
})

it('does not report any further violation after a lost proposal if BCAST-3 is ignored', () => {
  const violation = check(forgotten)
  if (violation.kind !== 'Violation') return expect.fail(violation.kind)
  expect(check(forgotten, 'BCAST-3')).toMatchObject({
    kind: 'Inconclusive',
    reasons: [expect.stringMatching(mentioning('BCAST-3', 'crash', violation.what))],
  })
})

/** Returns the vote that server 1 casts for itself after a restart. */
const votes = (peerEpoch: number, last: Zxid): EventDetail => ({
  kind: 'Notified',
  from: 1,
  to: 2,
  notification: {
    state: 'LOOKING',
    vote: { leader: 1, zxid: last, peerEpoch },
    round: 1n,
    configurationVersion: ZERO,
  },
})

/** Server 1 missed the write, and the leader of epoch 2 has just resent it. */
const synchronizing: readonly SentMessage[] = [
  ...acknowledged.filter(([from, , message]) => from !== 1 || message.type !== 'ACK' || message.zxid !== write),
  ...joins(1, 3, 2, write, ZERO),
  [3, 1, proposal],
  [3, 1, { type: 'NEWLEADER', epoch: 2 }],
]

it('infers from an election vote that currentEpoch was persisted before the history (ZK-4643)', () => {
  expect(check([...synchronizing, votes(1, ZERO)]).kind).toBe('Consistent')
  expect(check([...synchronizing, votes(2, write)]).kind).toBe('Consistent')
  expect(check([...synchronizing, votes(2, ZERO)])).toMatchObject({
    kind: 'Violation',
    clauses: ['SYNC-2', 'RECV-3'],
  })
})

it('infers from an election vote that NEWLEADER was acknowledged before currentEpoch was persisted (ZK-1282)', () => {
  const afterAck: readonly SentMessage[] = [...synchronizing, [1, 3, { type: 'ACK', zxid: zxid(2, 0) }]]
  expect(check([...afterAck, votes(2, write)]).kind).toBe('Consistent')
  expect(check([...afterAck, votes(1, write)])).toMatchObject({
    kind: 'Violation',
    clauses: ['SYNC-2', 'RECV-4', 'DISC-4'],
  })
})

it('infers from a restart that NEWLEADER was acknowledged before the history was persisted (ZK-3911)', () => {
  const afterAck: readonly SentMessage[] = [...synchronizing, [1, 3, { type: 'ACK', zxid: zxid(2, 0) }]]
  const recovers = (lastZxid: Zxid): EventDetail => ({
    kind: 'Started',
    server: 1,
    found: { currentEpoch: 2, lastZxid },
  })
  expect(check([...afterAck, recovers(write)]).kind).toBe('Consistent')
  expect(check([...afterAck, recovers(ZERO)])).toMatchObject({ clauses: ['SYNC-2', 'RECV-4', 'RECV-13'] })
})

it('rejects an epoch that starts without a quorum of new promises', () => {
  const repeated: SentMessage = [1, 2, { type: 'ACKEPOCH', currentEpoch: -1, lastZxid: ZERO }]
  expect(check(joins(1, 2, 1).with(2, repeated))).toMatchObject({ kind: 'Violation', property: 'startEpoch' })
})

it('takes LEADERINFO as the promise of its sender, whose disk it cannot see', () => {
  const script = [...joins(1, 2, 1).slice(0, 3), ...joins(3, 2, 1), ...joins(1, 2, 1).slice(3), ...starts(1, 2, 1)]
  expect(check(script).kind).toBe('Consistent')
})

it('accepts a follower that catches up from before the origin', () => {
  const origin = zxid(5, 7)
  const missing = [zxid(5, 6), origin].map(
    (at): SentMessage => [2, 1, { type: 'PROPOSAL', entry: { zxid: at, transaction: 'a' } }],
  )
  const events = eventsOf([...joins(1, 2, 6, origin, zxid(5, 5)), ...missing, ...starts(1, 2, 6)])
  expect(checkProtocol({ voters: [1, 2, 3], observers: [], origin }, events).kind).toBe('Consistent')
})

it('rejects an ACK of the initial history after the ACK of NEWLEADER, as Apache ZooKeeper 3.8.0 sends it', () => {
  const late: readonly SentMessage[] = [
    ...synchronizing.slice(0, -1),
    [3, 1, { type: 'COMMIT', zxid: write }],
    ...starts(1, 3, 2),
    [1, 3, { type: 'ACK', zxid: write }],
  ]
  expect(check(late)).toMatchObject({
    kind: 'Violation',
    clauses: ['SYNC-2', 'RECV-3', 'SYNC-10'],
  })
})

it('rejects an ACK of a transaction that the leader never proposed', () => {
  expect(check([...acknowledged, [1, 2, { type: 'ACK', zxid: zxid(0, 8) }]])).toMatchObject({
    kind: 'Violation',
    property: 'zxid',
  })
})

const tail = zxid(1, 2)
const uncommitted: QuorumMessage<Content> = { type: 'PROPOSAL', entry: { zxid: tail, transaction: 'b' } }

/** Only server 1 has logged the tail. Server 3 has established epoch 2 without it. */
const withTail: readonly SentMessage[] = [
  ...acknowledged,
  [2, 1, uncommitted],
  [1, 2, { type: 'ACK', zxid: tail }],
  ...joins(2, 3, 2, write),
  ...starts(2, 3, 2),
]

it.each<QuorumMessage<Content>>([
  { type: 'TRUNC', zxid: write },
  { type: 'SNAP', zxid: write },
])('accepts that an interrupted $type removes an acknowledged tail, but nothing more (SYNC-14)', (message) => {
  const promised = [...withTail, ...joins(1, 3, 2, write, tail).slice(0, -1)]
  const interrupted: readonly SentMessage[] = [...promised, [3, 1, message]]
  expect(check([...interrupted, votes(1, tail)]).kind).toBe('Consistent')
  expect(check([...interrupted, votes(1, write)]).kind).toBe('Consistent')
  expect(check([...interrupted, votes(1, ZERO)])).toMatchObject({ kind: 'Violation', property: 'crash' })
  expect(check([...promised, votes(1, write)])).toMatchObject({ kind: 'Violation', property: 'crash' })
})

describe('a crash during a truncation of several entries (SYNC-14)', () => {
  const third = zxid(1, 3)
  const proposes = (at: Zxid, to = 1): SentMessage => [
    2,
    to,
    { type: 'PROPOSAL', entry: { zxid: at, transaction: 'b' } },
  ]
  const acks = (at: Zxid, from = 1): SentMessage => [from, 2, { type: 'ACK', zxid: at }]
  const restarts = (acceptedEpoch: number, lastZxid: Zxid): EventDetail => ({
    kind: 'Started',
    server: 1,
    found: { acceptedEpoch, currentEpoch: 1, lastZxid },
  })
  /** Returns the violated property, or else the kind of the verdict. */
  const resultOf = (script: readonly (SentMessage | EventDetail)[]): string => {
    const verdict = check(script)
    return verdict.kind === 'Violation' ? verdict.property : verdict.kind
  }
  /** Only server 1 has acknowledged 1:2 and 1:3. */
  const logged = [...acknowledged, ...[tail, third].flatMap((at) => [proposes(at), acks(at)])]

  describe('in a new epoch', () => {
    const promised = [
      ...logged,
      ...joins(2, 3, 2, write),
      ...starts(2, 3, 2),
      ...joins(1, 3, 2, write, third).slice(0, -1),
    ]
    const truncating: readonly SentMessage[] = [...promised, [3, 1, { type: 'TRUNC', zxid: write }]]

    it.each<[string, readonly (SentMessage | EventDetail)[], Zxid, string]>([
      ['has not begun', truncating, third, 'Consistent'],
      ['is halfway', truncating, tail, 'Consistent'],
      ['is complete', truncating, write, 'Consistent'],
      ['has gone too far', truncating, ZERO, 'crash'],
      ['was never requested', promised, tail, 'crash'],
      ['is undone after a restart', [...truncating, restarts(2, tail)], third, 'log'],
    ])('judges a truncation that %s', (_, script, last, expected) => {
      expect([restarts(2, last), votes(1, last)].map((report) => resultOf([...script, report]))).toEqual([
        expected,
        expected,
      ])
    })

    it('rejects a log that is still halfway after the ACK of NEWLEADER', () => {
      expect(resultOf([...truncating, ...starts(1, 3, 2), votes(2, tail)])).toBe('log')
    })
  })

  describe('after a reconnection to the same leader', () => {
    const commits = (at: Zxid, to: number): SentMessage => [2, to, { type: 'COMMIT', zxid: at }]
    const reconnects: readonly SentMessage[] = [
      [1, 2, { type: 'FOLLOWERINFO', role: 'participant', acceptedEpoch: 1, configurationVersion: ZERO }],
      [2, 1, { type: 'LEADERINFO', epoch: 1 }],
      [1, 2, { type: 'ACKEPOCH', currentEpoch: -1, lastZxid: third }],
    ]
    const reconnected = [...logged, commits(write, 3), ...reconnects]
    const truncates: SentMessage = [2, 1, { type: 'TRUNC', zxid: write }]
    const truncating = [...reconnected, truncates]
    const synchronized = [...truncating, proposes(tail), proposes(third), ...starts(1, 2, 1)]
    const withServer3 = [proposes(tail, 3), acks(tail, 3), commits(tail, 3)]

    it.each<[string, readonly (SentMessage | EventDetail)[], Zxid, string]>([
      ['has not begun', truncating, third, 'Consistent'],
      ['is halfway', truncating, tail, 'Consistent'],
      ['is complete', truncating, write, 'Consistent'],
      ['is complete, before the proposals are logged again', synchronized, write, 'Consistent'],
      ['drops a proposal that two other servers have committed', [...truncating, ...withServer3], write, 'Consistent'],
      ['has gone too far', truncating, ZERO, 'crash'],
      ['was never requested', reconnected, tail, 'crash'],
      ['drops a proposal that is acknowledged again', [...synchronized, acks(tail)], write, 'crash'],
      ['continues after a restart', [...truncating, restarts(1, tail)], write, 'crash'],
      [
        'drops a proposal whose commit needs its ACK',
        [...truncating, proposes(tail, 3), commits(tail, 3)],
        write,
        'synchronize',
      ],
    ])('judges a truncation that %s', (_, script, last, expected) => {
      expect([restarts(1, last), votes(1, last)].map((report) => resultOf([...script, report]))).toEqual([
        expected,
        expected,
      ])
    })
  })
})

/** A follower of epoch 2 reconnects and receives DIFF. */
const rejoins = (follower: 1 | 2): readonly SentMessage[] => [
  [follower, 3, { type: 'FOLLOWERINFO', role: 'participant', acceptedEpoch: 2, configurationVersion: ZERO }],
  [3, follower, { type: 'LEADERINFO', epoch: 2 }],
  [follower, 3, { type: 'ACKEPOCH', currentEpoch: -1, lastZxid: write }],
  [3, follower, { type: 'DIFF', zxid: write }],
]

it('cites SYNC-4 if a sync batch contains a transaction that the new epoch discarded', () => {
  expect(check([...withTail, ...rejoins(2)]).kind).toBe('Consistent')
  expect(check([...withTail, ...rejoins(2), [3, 2, uncommitted]])).toMatchObject({
    clauses: ['SYNC-4', 'SYNC-11', 'SYNC-5', 'BCAST-1'],
  })
})

it.each<readonly [string, QuorumMessage<Content>]>([
  ['RECV-7', { type: 'TRUNC', zxid: write }],
  ['SYNC-8', { type: 'SNAP', zxid: write }],
])('cites %s if a discarded tail reappears after synchronization', (clause, message) => {
  const promised = [...withTail, ...joins(1, 3, 2, write, tail).slice(0, -1)]
  const synchronized: readonly SentMessage[] = [...promised, [3, 1, message], ...starts(1, 3, 2)]
  expect(check([...synchronized, votes(2, write)]).kind).toBe('Consistent')
  const violation = { clauses: [clause, 'BCAST-2', 'ELEC-1', 'DISC-4'] }
  expect(check([...synchronized, votes(2, tail)])).toMatchObject(violation)
  expect(check([...synchronized, ...rejoins(1), votes(2, tail)])).toMatchObject(violation)
})

describe('a change of the voters 1, 2 and 3, of which server 2 leads', () => {
  const LEARNERS = [1, 3, 4, 5]
  const change = zxid(1, 2)
  const broadcast = (message: QuorumMessage<Content>) => LEARNERS.map((to): SentMessage => [2, to, message])
  const reconfigures = (at: Zxid, voters: readonly number[]) =>
    broadcast({ type: 'PROPOSAL', entry: { zxid: at, transaction: 'r', configuration: staticConfiguration(voters) } })
  const acks = (from: readonly number[], at: Zxid) => from.map((id): SentMessage => [id, 2, { type: 'ACK', zxid: at }])
  /** A write and then the change are outstanding. */
  const pending = (voters: readonly number[]): readonly SentMessage[] => [
    ...LEARNERS.flatMap((id) => [...joins(id, 2, 1), ...starts(id, 2, 1)]),
    ...broadcast(proposal),
    ...reconfigures(change, voters),
  ]
  const commits = (voters: readonly number[], at: Zxid, from: readonly number[]) =>
    check([...pending(voters), ...acks(from, at), ...broadcast({ type: 'COMMIT', zxid: at })])

  it.each([
    ['a single change with a new quorum', [1, 2, 3, 4], change, [1, 4]],
    ['a larger change with both quorums', [2, 4, 5], change, [1, 4]],
    ['the write before a single change with an old quorum', [1, 2, 3, 4], write, [1]],
    ['the write before a larger change with an old quorum', [2, 4, 5], write, [1]],
  ])('accepts the commit of %s', (_, voters, at, from) => {
    expect(commits(voters, at, from)).toMatchObject({ kind: 'Consistent' })
  })

  it.each([
    ['a single change with only an old quorum', [1, 2, 3, 4], change, [1]],
    ['a larger change with only an old quorum', [2, 4, 5], change, [1, 3]],
    ['a larger change with only a new quorum', [2, 4, 5], change, [4, 5]],
    ['the write before a larger change with only a new quorum', [2, 4, 5], write, [4, 5]],
  ])('rejects the commit of %s', (_, voters, at, from) => {
    expect(commits(voters, at, from)).toMatchObject({
      property: 'commit',
      clauses: expect.arrayContaining(['RECFG-3']),
    })
  })

  it('rejects a second change while the first is pending', () => {
    expect(check([...pending([1, 2]), ...reconfigures(zxid(1, 3), [2])])).toMatchObject({
      property: 'propose',
      clauses: ['RECFG-1'],
    })
  })

  it('accepts a second change that the leader logged after a commit, although it sent neither', () => {
    const second = zxid(1, 3)
    const restarted: EventDetail = { kind: 'Started', server: 2, found: { lastZxid: second } }
    const synchronizes = [...joins(1, 2, 2, second, change), ...reconfigures(second, [1, 2, 4]).slice(0, 1)]
    expect(check([...pending([1, 2]), ...acks([1], change), restarted, ...synchronizes]).kind).toBe('Consistent')
  })

  it('accepts a leader that Apache ZooKeeper appoints without an election', () => {
    const handOver = [
      ...[...pending([3, 4, 5]), ...acks([1, 3, 4], change), ...broadcast({ type: 'COMMIT', zxid: write })],
      ...broadcast({ type: 'COMMITANDACTIVATE', zxid: change, leader: 5 }),
    ]
    expect(check([...handOver, ...joins(4, 5, 2, change), ...starts(4, 5, 2)])).toMatchObject({ kind: 'Consistent' })
  })
})

/** Server 2 offers each epoch from 2 to `last`. */
const offersUpTo = (last: number): readonly SentMessage[] =>
  Array.from({ length: last - 1 }, (_, index) => [2, 1, { type: 'LEADERINFO', epoch: index + 2 }])

it('checks MAX_EPOCHS epochs, and is inconclusive about 100,000', { tags: 'full' }, () => {
  const checker = createProtocolChecker({ voters: [1, 2, 3], observers: [] })
  const events = eventsOf([...acknowledged, ...offersUpTo(100_000)])
  const limit = acknowledged.length + MAX_EPOCHS - 1
  events.slice(0, limit).forEach(checker.add)
  expect([checker.end().kind, checker.committed()]).toEqual(['Consistent', []])
  events.slice(limit).forEach(checker.add)
  expect([checker.end().kind, checker.committed()]).toEqual(['Inconclusive', undefined])
})

it('is inconclusive after fewer epochs if the voters have changed often', { tags: 'gate' }, () => {
  const configuration = staticConfiguration([1, 2, 3])
  const changes = Array.from({ length: 100 }, (_, index): readonly SentMessage[] => {
    const at = zxid(1, index + 1)
    return [
      [2, 1, { type: 'PROPOSAL', entry: { zxid: at, transaction: 'a', configuration } }],
      [1, 2, { type: 'ACK', zxid: at }],
      [2, 1, { type: 'COMMITANDACTIVATE', zxid: at, leader: 2 }],
    ]
  })
  const kindAfter = (epochs: number) =>
    check([...joins(1, 2, 1), ...starts(1, 2, 1), ...changes.flat(), ...offersUpTo(epochs)]).kind
  expect([MAX_EPOCHS / 10, MAX_EPOCHS / 10 + 1].map(kindAfter)).toEqual(['Consistent', 'Inconclusive'])
})
