/** Tests of leader election, by clause (ELEC-1 … ELEC-11). */
import { describe, expect, it } from 'vitest'
import * as Votes from '../../../src/core/vote.js'
import * as Zxids from '../../../src/core/zxid.js'
import { configuration, diskOf, enabled, Server, vote, weightless, z } from '../support/server.js'

const proposalOf = ({ peer: { role } }: Server): Votes.Vote | undefined =>
  role.kind === 'Looking' ? role.proposal : undefined
const receivedBy = ({ peer: { role } }: Server): readonly number[] =>
  role.kind === 'Looking' ? [...role.received.keys()] : []

describe('ELEC-1, ELEC-2: starting an election', () => {
  it('a LOOKING server starts the next round, votes for itself and notifies every other voter', () => {
    const server = new Server(1, { disk: diskOf(2, 2, '1:1', '2:1'), observers: [9] })
    expect(server.notified().map(({ to }) => to)).toEqual([2, 3])
    expect(server.notified()[0]?.notification).toEqual({
      state: 'LOOKING',
      vote: vote(1, '2:1', 2),
      round: 1n,
      configurationVersion: Zxids.ZERO,
    })
    expect(server.set()).toEqual(['election.resend 200'])
    expect(receivedBy(server)).toEqual([1])
  })

  it('a non-voter starts with the lowest possible vote, which is not counted', () => {
    const server = new Server(9, { observers: [9] })
    expect(proposalOf(server)).toEqual(Votes.MINIMAL_VOTE)
    expect(server.notified().map(({ to }) => to)).toEqual([1, 2, 3])
    expect(server.receivesVote(2, vote(2)).fires('election.finalize').role).toBe('Looking')
  })

  it('the only voter of an ensemble elects itself immediately', () => {
    expect(new Server(1, { voters: [1] }).role).toBe('Leading')
  })
})

describe('ELEC-3, ELEC-4: notifications from LOOKING servers', () => {
  it('a LOOKING server adopts a better vote and broadcasts it', () => {
    const server = new Server(1, { voters: [1, 2, 3, 4, 5] }).receivesVote(2, vote(2))
    expect(proposalOf(server)).toEqual(vote(2))
    expect(server.notified().map(({ to, notification }) => [to, notification.vote.leader])).toEqual([
      [2, 2],
      [3, 2],
      [4, 2],
      [5, 2],
    ])
    expect(receivedBy(server)).toEqual([1, 2])
  })

  it('a LOOKING server records a worse vote without replying', () => {
    const server = new Server(3, { voters: [1, 2, 3, 4, 5] }).receivesVote(2, vote(2))
    expect(proposalOf(server)).toEqual(vote(3))
    expect(server.effects).toEqual([])
    expect(receivedBy(server)).toEqual([3, 2])
  })

  it('on joining a later round, a server discards old votes and compares the received vote with its own initial vote', () => {
    const server = new Server(2, { voters: [1, 2, 3, 4, 5] }).receivesVote(5, vote(5)).receivesVote(1, vote(1), 7)
    expect(server.peer.round).toBe(7n)
    expect(proposalOf(server)).toEqual(vote(2))
    expect(receivedBy(server)).toEqual([2, 1])
    expect(server.notified().map(({ notification }) => notification.round)).toEqual([7n, 7n, 7n, 7n])
    expect(proposalOf(new Server(2, { voters: [1, 2, 3, 4, 5] }).receivesVote(3, vote(3), 7))).toEqual(vote(3))
  })

  it('replies to a vote from an earlier round without adopting it', () => {
    const server = new Server(1).receivesVote(2, vote(2), 5).receivesVote(3, vote(3), 4)
    expect(server.notified()).toEqual([
      {
        kind: 'Notify',
        to: 3,
        notification: { state: 'LOOKING', vote: vote(2), round: 5n, configurationVersion: Zxids.ZERO },
      },
    ])
    expect(proposalOf(server)).toEqual(vote(2))
    expect(receivedBy(server)).toEqual([1, 2])
  })

  it('an observer does not reply to a vote from an earlier round', () => {
    const server = new Server(9, { observers: [9] }).receivesVote(2, vote(2), 5).receivesVote(3, vote(3), 4)
    expect(server.effects).toEqual([])
  })

  it('does not adopt a candidate of weight 0 (QUO-2)', () => {
    expect(proposalOf(new Server(1, { ensemble: weightless }).receivesVote(3, vote(3, '9:9', 9)))).toEqual(vote(1))
    expect(proposalOf(new Server(1, { ensemble: weightless }).receivesVote(2, vote(2)))).toEqual(vote(2))
  })
})

describe('ELEC-5: ending an election', () => {
  it('a LOOKING server waits for a better vote after reaching a quorum', () => {
    const server = new Server(1, { voters: [1, 2, 3, 4, 5] }).receivesVote(2, vote(3)).receivesVote(3, vote(3))
    expect(server.set()).toEqual(['election.finalize 200'])
    expect(server.role).toBe('Looking')
    expect(server.fires('election.finalize').role).toBe('Following')
    expect(server.cancelled()).toEqual(['election.resend', 'election.finalize'])
  })

  it('cancels the timer that ends the election when a better vote arrives', () => {
    const server = new Server(1, { voters: [1, 2, 3, 4, 5] })
      .receivesVote(2, vote(3))
      .receivesVote(3, vote(3))
      .receivesVote(4, vote(5))
    expect(server.cancelled()).toEqual(['election.finalize'])
    expect(proposalOf(server)).toEqual(vote(5))
    expect(server.fires('election.finalize').role).toBe('Looking')
  })

  it('stays LOOKING when a changed vote breaks the quorum', () => {
    const server = new Server(1, { voters: [1, 2, 3, 4, 5] })
      .receivesVote(2, vote(3))
      .receivesVote(3, vote(3))
      .receivesVote(3, vote(2))
    expect(server.fires('election.finalize').role).toBe('Looking')
  })

  it('restarts the wait for a better vote after regaining a quorum', () => {
    const server = new Server(1, { voters: [1, 2, 3, 4, 5] })
      .receivesVote(2, vote(3))
      .receivesVote(3, vote(3))
      .receivesVote(3, vote(2))
    expect(server.fires('election.finalize').receivesVote(4, vote(3)).set()).toEqual(['election.finalize 200'])
    expect(server.fires('election.finalize').role).toBe('Following')
  })

  it('decides immediately when all voters agree', () => {
    expect(new Server(1).receivesVote(2, vote(3)).receivesVote(3, vote(3)).role).toBe('Following')
    expect(new Server(3).receivesVote(1, vote(3)).receivesVote(2, vote(3)).role).toBe('Leading')
  })

  it('makes the winner the leader and the other servers learners', () => {
    expect(new Server(3).receivesVote(2, vote(3)).fires('election.finalize').role).toBe('Leading')
    const observer = new Server(9, { observers: [9] }).receivesVote(2, vote(3)).receivesVote(3, vote(3))
    expect(observer.role).toBe('Looking')
    expect(observer.fires('election.finalize').role).toBe('Observing')
  })

  it('counts only votes that match in every field', () => {
    const server = new Server(1, { voters: [1, 2, 3, 4, 5] })
      .receivesVote(2, vote(5, '1:1', 1))
      .receivesVote(3, vote(5, '1:0', 1))
    expect(server.set()).toEqual([])
  })
})

describe('ELEC-6, ELEC-7: joining an existing leader', () => {
  it('joins a leader of the current round once a quorum votes for it and it reports LEADING', () => {
    const server = new Server(1).receivesVote(2, vote(3), 1, 'FOLLOWING')
    expect(server.role).toBe('Looking')
    server.receivesVote(3, vote(3), 1, 'LEADING')
    expect(server.role).toBe('Following')
    expect(server.peer.round).toBe(1n)
  })

  it('joins a leader of another round and adopts that round, even if the votes for it carry different zxids', () => {
    const server = new Server(1)
      .receivesVote(2, vote(3, '0:0', 4), 8, 'FOLLOWING')
      .receivesVote(3, vote(3, '0:7', 4), 9, 'LEADING')
    expect(server.role).toBe('Following')
    expect(server.peer.round).toBe(9n)
  })

  it('counts LOOKING servers toward a quorum in the current round', () => {
    const server = new Server(1, { voters: [1, 2, 3, 4, 5] })
      .receivesVote(2, vote(3))
      .receivesVote(3, vote(3), 1, 'LEADING')
    expect(server.role).toBe('Following')
  })

  it('does not combine LOOKING votes with votes from another round', () => {
    const voters = [1, 2, 3, 4, 5, 6, 7]
    const server = new Server(1, { voters }).receivesVote(2, vote(3)).receivesVote(4, vote(3), 8, 'FOLLOWING')
    expect(server.receivesVote(3, vote(3), 1, 'LEADING').role).toBe('Looking')
  })

  it('keeps waiting for a better vote when a notification from another round arrives', () => {
    const server = new Server(1, { voters: [1, 2, 3, 4, 5] })
      .receivesVote(3, vote(3), 1, 'LEADING')
      .receivesVote(2, vote(3))
    expect(server.set()).toEqual(['election.finalize 200'])
    expect(server.receivesVote(4, vote(3), 8, 'FOLLOWING').role).toBe('Looking')
  })

  it('does not join until the leader reports LEADING', () => {
    const server = new Server(1).receivesVote(2, vote(3), 8, 'FOLLOWING').receivesVote(3, vote(3), 8, 'FOLLOWING')
    expect(server.role).toBe('Looking')
  })

  it('does not join without a quorum that agrees on the epoch', () => {
    expect(
      new Server(1, { voters: [1, 2, 3, 4, 5] })
        .receivesVote(2, vote(3), 8, 'FOLLOWING')
        .receivesVote(3, vote(3), 8, 'LEADING').role,
    ).toBe('Looking')
    expect(
      new Server(1).receivesVote(2, vote(3, '0:0', 3), 8, 'FOLLOWING').receivesVote(3, vote(3, '0:0', 4), 8, 'LEADING')
        .role,
    ).toBe('Looking')
  })

  it('accepts votes for itself only from the current round (ZOOKEEPER-1514)', () => {
    const returned = new Server(3).receivesVote(1, vote(3), 5, 'FOLLOWING').receivesVote(2, vote(3), 5, 'FOLLOWING')
    expect(returned.role).toBe('Looking')
    const present = new Server(3).receivesVote(1, vote(3), 1, 'FOLLOWING').receivesVote(2, vote(3), 1, 'FOLLOWING')
    expect(present.role).toBe('Leading')
  })

  it('ignores OBSERVING notifications', () => {
    const server = new Server(1).receivesVote(2, vote(3), 8, 'OBSERVING').receivesVote(3, vote(3), 8, 'LEADING')
    expect(server.role).toBe('Looking')
  })
})

describe('ELEC-8: a server that has a leader', () => {
  const follower = (): Server => new Server(1).receivesVote(2, vote(3), 4).receivesVote(3, vote(3), 4)

  it('replies to LOOKING servers with the vote that won its election', () => {
    const server = follower().receivesVote(2, vote(2), 9)
    expect(server.notified()).toEqual([
      {
        kind: 'Notify',
        to: 2,
        notification: { state: 'FOLLOWING', vote: vote(3), round: 4n, configurationVersion: Zxids.ZERO },
      },
    ])
  })

  it('an observer replies only to non-voters', () => {
    const observer = new Server(9, { observers: [8, 9] }).receivesVote(2, vote(3), 4).receivesVote(3, vote(3), 4)
    expect(observer.fires('election.finalize').role).toBe('Observing')
    expect(observer.receivesVote(2, vote(2), 9).effects).toEqual([])
    expect(observer.receivesVote(8, Votes.MINIMAL_VOTE, 9).notified()).toEqual([
      {
        kind: 'Notify',
        to: 8,
        notification: { state: 'OBSERVING', vote: vote(3), round: 4n, configurationVersion: Zxids.ZERO },
      },
    ])
  })

  it('an observer sends its configuration to a voter that has an older one', () => {
    const ensemble = configuration([1, 2, 3], '1:1', [9])
    const observer = new Server(9, { ...enabled, ensemble })
    const notifies = (from: number, state: 'LOOKING' | 'FOLLOWING' | 'LEADING', version: string): Server =>
      observer.on({
        kind: 'Notified',
        from,
        notification: { state, vote: vote(3), round: 4n, configurationVersion: z(version) },
      })
    notifies(2, 'FOLLOWING', '1:1')
    expect(notifies(3, 'LEADING', '1:1').role).toBe('Observing')
    expect(notifies(1, 'LOOKING', '1:1').effects).toEqual([])
    expect(notifies(1, 'LOOKING', '1:0').notified()).toMatchObject([
      { to: 1, notification: { configuration: ensemble } },
    ])
  })

  it('does not reply to FOLLOWING or LEADING servers', () => {
    expect(follower().receivesVote(2, vote(3), 4, 'FOLLOWING').effects).toEqual([])
    expect(follower().receivesVote(3, vote(3), 4, 'LEADING').effects).toEqual([])
  })
})

describe('ELEC-9: non-voters', () => {
  it('replies to a LOOKING non-voter but never counts its vote', () => {
    const server = new Server(1, { observers: [9] }).receivesVote(9, vote(3))
    expect(server.notified().map(({ to }) => to)).toContain(9)
    server.receivesVote(9, vote(3), 1, 'OBSERVING')
    expect(server.notified()).toEqual([])
    expect(receivedBy(server)).toEqual([1])
    expect(new Server(1, { observers: [9] }).receivesVote(9, vote(3)).receivesVote(3, vote(3), 8, 'LEADING').role).toBe(
      'Looking',
    )
  })

  it('ignores a vote for a non-voter', () => {
    const server = new Server(1, { observers: [9] }).receivesVote(2, vote(9, '9:9', 9))
    expect(server.effects).toEqual([])
    expect(proposalOf(server)).toEqual(vote(1))
  })
})

describe('ELEC-11: resending notifications', () => {
  it('doubles the resend interval up to the maximum', () => {
    const server = new Server(1)
    const intervals = Array.from({ length: 5 }, () => Number(server.fires('election.resend').set()[0]?.split(' ')[1]))
    expect(intervals).toEqual([400, 800, 1600, 3000, 3000])
    expect(server.notified().map(({ to }) => to)).toEqual([2, 3])
  })
})
