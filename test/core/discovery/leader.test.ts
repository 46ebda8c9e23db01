/** Tests of discovery at the leader: choosing, persisting and offering the new epoch. */
import { describe, expect, it } from 'vitest'
import { ackEpoch, diskOf, elected, established, followerInfo, Server, vote } from '../support/server.js'

const withRegisteredFollower = (acceptedEpoch: number, setting = {}): Server =>
  elected(setting).connects(2, 'learner').receives(2, 'learner', followerInfo(acceptedEpoch))

it('a leader with a complete history compares followers with its currentEpoch, not the epoch of its last zxid', () => {
  expect(elected({ disk: diskOf(1, 0, '1:1') }).peer.role).toMatchObject({ summary: { currentEpoch: 0 } })
})

describe('DISC-2: choosing the epoch', () => {
  it('the leader waits until a quorum, including itself, has registered', () => {
    const leader = elected({ voters: [1, 2, 3, 4, 5] })
    leader.receivesVote(1, vote(3)).receivesVote(2, vote(3)).fires('election.finalize')
    leader.connects(1, 'learner').receives(1, 'learner', followerInfo(0))
    expect(leader.phase).toBe('CollectingEpochs')
    leader.connects(2, 'learner').receives(2, 'learner', followerInfo(0))
    expect(leader.phase).toBe('StoringAcceptedEpoch')
  })

  it('the leader chooses the highest acceptedEpoch plus one', () => {
    expect(withRegisteredFollower(6).peer.acceptedEpoch).toBe(7)
    expect(withRegisteredFollower(2, { disk: diskOf(4, 4) }).peer.acceptedEpoch).toBe(5)
  })

  it('chooses an epoch above those of all learners that connected during the election', () => {
    const server = new Server(3)
    server.connects(1, 'learner').receives(1, 'learner', followerInfo(0))
    server.connects(2, 'learner').receives(2, 'learner', followerInfo(5))
    server.receivesVote(1, vote(3)).receivesVote(2, vote(3))
    expect([server.phase, server.peer.acceptedEpoch]).toEqual(['StoringAcceptedEpoch', 6])
  })

  it('ignores the acceptedEpoch of an observer', () => {
    const leader = elected({ observers: [9] })
      .connects(9, 'learner')
      .receives(9, 'learner', followerInfo(8, 'observer'))
    expect(leader.phase).toBe('CollectingEpochs')
    leader.connects(2, 'learner').receives(2, 'learner', followerInfo(1))
    expect(leader.peer.acceptedEpoch).toBe(2)
  })

  it('counts only voters that register as followers (OBS-1)', () => {
    const leader = elected({ observers: [9] })
    leader.connects(2, 'learner').receives(2, 'learner', followerInfo(1, 'observer'))
    leader.connects(9, 'learner').receives(9, 'learner', followerInfo(1, 'participant'))
    expect(leader.phase).toBe('CollectingEpochs')
  })

  it('does not count a disconnected learner', () => {
    const leader = elected({ voters: [1, 2, 3, 4, 5] })
    leader.receivesVote(1, vote(3)).receivesVote(2, vote(3)).fires('election.finalize')
    leader.connects(1, 'learner').receives(1, 'learner', followerInfo(0)).loses(1, 'learner')
    leader.connects(2, 'learner').receives(2, 'learner', followerInfo(0))
    expect(leader.phase).toBe('CollectingEpochs')
  })
})

describe('DISC-3: offering the epoch', () => {
  it("sends LEADERINFO only after the leader's own acceptedEpoch is durable (RECV-1, ZOOKEEPER-1291)", () => {
    const leader = withRegisteredFollower(0)
    expect(leader.written()).toEqual(['AcceptedEpoch'])
    expect(leader.sent()).toEqual([])
    expect(leader.syncs().sent()).toEqual(['2: LEADERINFO 1'])
  })

  it('sends LEADERINFO to learners that register during or after the write of acceptedEpoch', () => {
    const leader = withRegisteredFollower(0).connects(1, 'learner').receives(1, 'learner', followerInfo(0))
    expect([leader.sent(), leader.clauses]).toEqual([[], ['DISC-3']])
    expect(leader.syncs().sent()).toEqual(['2: LEADERINFO 1', '1: LEADERINFO 1'])
    leader.connects(9, 'learner').receives(9, 'learner', followerInfo(0, 'observer'))
    expect(leader.sent()).toEqual(['9: LEADERINFO 1'])
  })
})

describe('DISC-5, DISC-6: ending discovery', () => {
  it('persists currentEpoch after a quorum of ACKEPOCHs and before synchronization', () => {
    const leader = withRegisteredFollower(0).syncs().receives(2, 'learner', ackEpoch(0, '0:0'))
    expect(leader.phase).toBe('StoringCurrentEpoch')
    expect(leader.written()).toEqual(['CurrentEpoch'])
    expect(leader.sent()).toEqual([])
    expect(leader.syncs().sent()).toEqual(['2: DIFF 0:0', '2: NEWLEADER 1'])
    expect(leader.phase).toBe('CollectingAcks')
    expect(leader.clauses).toEqual(['DISC-6', 'RECV-5', 'SYNC-1', 'SYNC-4', 'SYNC-5', 'SYNC-7', 'SYNC-3'])
  })

  it('synchronizes a learner only after its ACKEPOCH', () => {
    const leader = withRegisteredFollower(0).connects(1, 'learner').receives(1, 'learner', followerInfo(0)).syncs()
    leader.receives(2, 'learner', ackEpoch(0, '0:0'))
    expect(leader.syncs().sent()).toEqual(['2: DIFF 0:0', '2: NEWLEADER 1'])
    expect(leader.receives(1, 'learner', ackEpoch(0, '0:0')).sent()).toEqual(['1: DIFF 0:0', '1: NEWLEADER 1'])
  })

  it('synchronizes a learner that had already promised the epoch, but does not count its promise (DISC-4, DISC-7)', () => {
    const leader = withRegisteredFollower(0).syncs().receives(2, 'learner', ackEpoch(-1, '0:0'))
    expect(leader.phase).toBe('CollectingAckEpochs')
    leader.connects(1, 'learner').receives(1, 'learner', followerInfo(0), ackEpoch(0, '0:0')).syncs()
    expect(leader.sent()).toEqual(['2: DIFF 0:0', '2: NEWLEADER 1', '1: DIFF 0:0', '1: NEWLEADER 1'])
  })

  it('does not count a server that lost its data (ELEC-10)', () => {
    expect(withRegisteredFollower(0).syncs().receives(2, 'learner', ackEpoch(0, '-1:4294967295')).phase).toBe(
      'CollectingAckEpochs',
    )
  })

  it.each([
    ['a newer epoch', 2, '0:0'],
    ['the same epoch and a longer history', 1, '1:3'],
  ])('the leader steps down for a follower with %s', (_, currentEpoch, lastZxid) => {
    const leader = withRegisteredFollower(1, { disk: diskOf(1, 1, '1:1', '1:2') }).syncs()
    leader.receives(2, 'learner', ackEpoch(currentEpoch, lastZxid))
    expect(leader.role).toBe('Looking')
    expect(leader.closed()).toEqual(['learner 2'])
    expect(leader.clauses).toEqual(['DISC-5', 'ELEC-1'])
  })

  it.each([
    ['an older epoch and a longer history', 0, '1:9', 'participant' as const],
    ['the same summary', 1, '1:2', 'participant' as const],
    ['a newer history but no vote', 1, '1:7', 'observer' as const],
    ['a newer history but a repeated promise', -1, '1:7', 'participant' as const],
  ])('keeps leading when a learner has %s', (_, currentEpoch, lastZxid, role) => {
    const leader = elected({ disk: diskOf(1, 1, '1:1', '1:2') })
    leader.connects(1, 'learner').receives(1, 'learner', followerInfo(0))
    leader.connects(2, 'learner').receives(2, 'learner', followerInfo(0, role)).syncs()
    expect(leader.receives(2, 'learner', ackEpoch(currentEpoch, lastZxid)).role).toBe('Leading')
    expect(leader.closed()).toEqual([])
  })

  it('compares a learner with the epoch and last zxid that the leader had before discovery (ZOOKEEPER-790)', () => {
    const leader = withRegisteredFollower(0).syncs()
    expect(leader.peer.role).toMatchObject({ summary: { currentEpoch: 0, lastZxid: { epoch: 0, counter: 0 } } })
    expect(leader.receives(2, 'learner', ackEpoch(0, '0:1')).role).toBe('Looking')
  })

  it('stops checking whether a learner is ahead once a quorum has sent ACKEPOCH', () => {
    const leader = withRegisteredFollower(0).connects(1, 'learner').receives(1, 'learner', followerInfo(0)).syncs()
    leader.receives(2, 'learner', ackEpoch(0, '0:0')).receives(1, 'learner', ackEpoch(0, '1:7'))
    expect([leader.role, leader.clauses]).toEqual(['Leading', ['DISC-5']])
    expect(leader.syncs().sent()).toEqual(['2: DIFF 0:0', '2: NEWLEADER 1', '1: TRUNC 0:0', '1: NEWLEADER 1'])
  })
})

describe('DISC-2: epoch exhaustion', () => {
  it('stops with a fatal error when no epoch is left', () => {
    const leader = withRegisteredFollower(0, { disk: diskOf(0x7ffffffe, 0) })
    expect([leader.role, leader.clauses]).toEqual(['Stopped', ['DISC-2']])
    expect(leader.effects).toEqual([expect.objectContaining({ kind: 'Fatal' })])
  })
})

describe('DISC-2: a prospective leader', () => {
  it('steps down if a voter registers with a later epoch', () => {
    const leader = withRegisteredFollower(0).connects(1, 'learner').receives(1, 'learner', followerInfo(2))
    expect([leader.role, leader.clauses]).toEqual(['Looking', ['DISC-2', 'DISC-4', 'ELEC-1']])
  })
})

describe('DISC-2: an established leader', () => {
  const withVoterAhead = (): Server => established().connects(1, 'learner').receives(1, 'learner', followerInfo(9))

  it('keeps serving and does not reply when a voter registers with a later epoch', () => {
    expect([withVoterAhead().role, withVoterAhead().effects, withVoterAhead().clauses]).toEqual([
      'Leading',
      [],
      ['DISC-2'],
    ])
  })

  it('steps down at the next periodic check if a voter has registered with a later epoch', () => {
    expect(withVoterAhead().fires('phase.limit').role).toBe('Looking')
  })

  it('exceeds that promise in its next epoch, even if the voter is late again', () => {
    const leader = withVoterAhead().fires('phase.limit')
    const { role, round } = leader.peer
    leader.receivesVote(2, role.kind === 'Looking' ? role.proposal : expect.fail(), round).fires('election.finalize')
    expect(leader.connects(2, 'learner').receives(2, 'learner', followerInfo(1)).peer.acceptedEpoch).toBe(10)
  })

  it('keeps leading if the voter with the later epoch has disconnected', () => {
    expect(withVoterAhead().loses(1, 'learner').fires('phase.limit').role).toBe('Leading')
  })
})

describe('unexpected messages and timeouts', () => {
  it('ignores an early ACKEPOCH, a duplicate FOLLOWERINFO and messages without a connection', () => {
    const leader = elected().connects(2, 'learner')
    const before = leader.peer
    expect(leader.receives(2, 'learner', ackEpoch(9, '9:9')).peer).toBe(before)
    expect(leader.receives(1, 'learner', followerInfo(9)).peer).toBe(before)
    const chosen = leader.receives(2, 'learner', followerInfo(0)).peer
    expect(leader.receives(2, 'learner', followerInfo(9)).peer).toBe(chosen)
  })

  it('steps down if discovery exceeds initLimit (LIVE-2)', () => {
    expect(elected().set()).toContain('phase.limit 20000')
    for (const leader of [elected(), withRegisteredFollower(0), withRegisteredFollower(0).syncs()])
      expect(leader.fires('phase.limit').role).toBe('Looking')
  })
})

describe('learners that connect during the election', () => {
  it('keeps an early FOLLOWERINFO until the server is elected', () => {
    const server = new Server(3).connects(2, 'learner').receives(2, 'learner', followerInfo(4))
    expect(server.effects).toEqual([])
    server.receivesVote(2, vote(3)).fires('election.finalize')
    expect(server.written()).toEqual(['AcceptedEpoch'])
    expect(server.syncs().sent()).toEqual(['2: LEADERINFO 5'])
  })

  it('drops a waiting learner when it disconnects or another server is elected', () => {
    const gone = new Server(3).connects(2, 'learner').receives(2, 'learner', followerInfo(4)).loses(2, 'learner')
    expect(gone.receivesVote(2, vote(3)).fires('election.finalize').phase).toBe('CollectingEpochs')
    const other = new Server(3).connects(1, 'learner').connects(2, 'learner').receives(2, 'learner', followerInfo(4))
    expect(other.loses(1, 'learner').receivesVote(2, vote(3)).fires('election.finalize').syncs().sent()).toEqual([
      '2: LEADERINFO 5',
    ])
    const mistaken = new Server(1).connects(2, 'learner').receivesVote(2, vote(3)).receivesVote(3, vote(3))
    expect(mistaken.closed()).toEqual(['learner 2'])
  })
})
