/** Tests the check of what a peer's packet claims (EDGE-2). extremes.test.ts tries every field in every phase. */
import { describe, expect, it } from 'vitest'
import { MAX_EPOCH } from '../../../src/core/zxid.js'
import { checkedStep, RESERVED_EPOCH } from '../../../src/server/peers/claims.js'
import { MAX_MEMBERS } from '../../../src/membership/configuration-text.js'
import {
  ackEpoch,
  configuration,
  diskOf,
  elected,
  enabled,
  established,
  followerInfo,
  following,
  leaderInfo,
  promised,
  proposal,
  Server,
  sync,
  vote,
} from '../../core/support/server.js'

const checked = { step: checkedStep }

const register = (leader: Server, id: number, acceptedEpoch: number): Server =>
  leader.connects(id, 'learner').receives(id, 'learner', followerInfo(acceptedEpoch))

const leaderAt = (own: number): Server => elected({ ...checked, disk: diskOf(own, 0) })

describe('EDGE-2: the promise in FOLLOWERINFO', () => {
  it.each([
    ['is accepted at the bound', 0, 1_000, 1_001],
    ['is lowered just beyond the bound', 0, 1_001, 1_001],
    ['is lowered up to the limit for catching up', 0, 64_000, 1_001],
    ['is refused beyond the limit for catching up', 0, 64_001, 0],
    ['is refused at the maximum epoch', 0, MAX_EPOCH, 0],
    ['may enter the reserve by a small step', RESERVED_EPOCH - 1, RESERVED_EPOCH + 15, RESERVED_EPOCH + 16],
    ['may not enter the reserve by a larger step', RESERVED_EPOCH - 1, RESERVED_EPOCH + 16, RESERVED_EPOCH - 1],
    ['is accepted if it is -1', 5, -1, 6],
    ['is refused below -1', 5, -7, 5],
  ])('%s', (_, own, reported, expected) => {
    const leader = register(leaderAt(own), 2, reported)
    expect([leader.peer.acceptedEpoch, leader.closed()]).toEqual([expected, expected === own ? ['learner 2'] : []])
  })

  it('is also checked while the server is LOOKING', () => {
    const server = register(new Server(3, checked), 2, MAX_EPOCH - 2)
    expect([server.closed(), server.clauses]).toEqual([['learner 2'], ['EDGE-2']])
    expect(server.receivesVote(2, vote(3)).fires('election.finalize').phase).toBe('CollectingEpochs')
  })

  it('lets a leader catch up with a voter that is far ahead in several attempts', () => {
    const epochs = [1]
    for (const own of epochs) if (own < 3_500) epochs.push(register(leaderAt(own), 2, 3_500).peer.acceptedEpoch)
    expect(epochs).toEqual([1, 1_002, 2_003, 3_004, 3_501])
  })

  it('cannot make a prospective leader step down forever', () => {
    const roleAfter = (own: number): string => register(register(leaderAt(own), 2, 0), 1, own + 2).role
    expect([0, 6, 7, 500].map(roleAfter)).toEqual(['Looking', 'Looking', 'Leading', 'Leading'])
  })

  it('makes an established leader step down only if it is within reach', () => {
    const roleAfter = (epoch: number): string => register(established(checked), 1, epoch).fires('phase.limit').role
    expect([1_001, 1_002].map(roleAfter)).toEqual(['Looking', 'Leading'])
  })
})

it.each([ackEpoch(2, '0:0'), ackEpoch(0, '2:1'), ackEpoch(-2, '0:0')])(
  'EDGE-2: refuses an ACKEPOCH that is inconsistent with the promise: %j',
  (message) => {
    const leader = register(leaderAt(0), 2, 0).syncs().receives(2, 'learner', message)
    expect([leader.closed(), leader.phase]).toEqual([['learner 2'], 'CollectingAckEpochs'])
  },
)

describe('EDGE-2: a learner that claims to be ahead of a prospective leader', () => {
  const OWN_EPOCHS = [1, 7, 8, 500]
  const outcomeOf = (leader: Server): string => (leader.role === 'Leading' ? leader.closed().join() : leader.role)

  it('cannot end every attempt with a more recent history', () => {
    const claim = (own: number): Server =>
      register(leaderAt(own), 2, own).syncs().receives(2, 'learner', ackEpoch(1, '1:1'))
    expect(OWN_EPOCHS.map(claim).map(outcomeOf)).toEqual(['Looking', 'Looking', 'learner 2', 'learner 2'])
  })
})

describe('EDGE-2: the epoch in LEADERINFO', () => {
  const LAST = MAX_EPOCH - 1
  const serverAt = (own: number): Server => new Server(1, { ...checked, disk: diskOf(own, 0) })
  const votedFor = (own: number, epoch: number): Server =>
    serverAt(own)
      .receivesVote(2, vote(3, '0:0', epoch))
      .receivesVote(3, vote(3, '0:0', epoch))
  const promisedAfter = (server: Server, offered: number): number =>
    server.connects(3, 'leader').receives(3, 'leader', leaderInfo(offered)).peer.acceptedEpoch

  it('must be within reach of the winning vote', () => {
    expect([1_901, 1_902].map((offered) => promisedAfter(votedFor(1, 900), offered))).toEqual([1_901, 1])
  })

  it('is raised by votes only to a limited extent if the server has promised an epoch before', () => {
    expect(promisedAfter(votedFor(1, LAST - 1), LAST)).toBe(1)
    expect(promisedAfter(votedFor(1, 20_000), 20_001)).toBe(1)
    expect(promisedAfter(votedFor(1, 5000), 5001)).toBe(5001)
  })

  it('may be high for a new server, but not the last epoch', () => {
    expect(promisedAfter(votedFor(0, 20_000), 20_001)).toBe(20_001)
    expect(promisedAfter(votedFor(0, LAST - 1), LAST)).toBe(0)
  })

  it.each([1, 7])('may be much higher if a quorum already follows the leader in round %i', (round) => {
    const high = vote(3, '0:0', 20_000)
    const server = serverAt(1).receivesVote(2, high, round, 'FOLLOWING').receivesVote(3, high, round, 'LEADING')
    expect(promisedAfter(server, 20_001)).toBe(20_001)
  })

  it('closes the connection if it is out of reach', () => {
    expect(following(checked).receives(3, 'leader', leaderInfo(LAST)).closed()).toEqual(['leader 3'])
  })
})

it.each([[sync('DIFF', '2:1')], [sync('SNAP', '2:1')], [sync('TRUNC', '2:1')], [sync('DIFF', '1:1'), proposal('2:1')]])(
  'EDGE-2: abandons a leader whose sync batch has a zxid from a later epoch: %j',
  (...messages) => {
    const server = promised(checked).receives(3, 'leader', ...messages)
    expect([server.role, server.clauses[0]]).toEqual(['Looking', 'EDGE-2'])
  },
)

describe('EDGE-2: a vote with an impossible epoch', () => {
  const impossible = vote(2, '0:0', MAX_EPOCH)

  it.each([
    ['starts the next round', 5n, 'LOOKING', 6n, [2, 3]],
    ['gets a reply if it is from an earlier round', 0n, 'LOOKING', 1n, [2]],
    ['is ignored in the maximum round', 2n ** 63n - 1n, 'LOOKING', 1n, []],
    ['is ignored if its sender has a leader', 5n, 'LEADING', 1n, []],
  ] as const)('%s', (_, round, state, expectedRound, notified) => {
    const server = new Server(1, checked).receivesVote(2, impossible, round, state)
    expect(server.peer).toMatchObject({ round: expectedRound, role: { proposal: vote(1) } })
    expect(server.notified().map(({ to }) => to)).toEqual(notified)
  })
})

it.each(['LOOKING', 'FOLLOWING', 'OBSERVING'] as const)(
  'EDGE-2: bounds a chain of %s senders that vouch for each other',
  { tags: 'gate' },
  (state) => {
    const server = new Server(1, { ...checked, ...enabled })
    const isRefused = (from: number): boolean =>
      server.receivesVote(from, vote(0), 1, state, configuration([from + 1], '1:1')).clauses.includes('EDGE-2')
    const chain = Array.from({ length: MAX_MEMBERS + 1 }, (_, index) => index + 3)
    expect(chain.findIndex(isRefused)).toBe(chain.indexOf(MAX_MEMBERS - 1))
    // A voter of its own history and an earlier sender still count.
    expect([2, 4].map(isRefused)).toEqual([false, false])
  },
)

it.each([
  ['waits for the voters of a hint with a possible version', MAX_EPOCH - 1, 'Looking'],
  ['counts a vote without a hint that has an impossible version', MAX_EPOCH, 'Following'],
])('EDGE-2: %s', (_, epoch, role) => {
  const server = new Server(1, { ...checked, ...enabled })
  server.receivesVote(2, vote(2), 1, 'LOOKING', configuration([9], `${epoch}:1`))
  expect(server.fires('election.finalize').role).toBe(role)
})
