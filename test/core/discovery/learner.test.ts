/** Tests of discovery at a learner (DISC-1, DISC-4). */
import { describe, expect, it } from 'vitest'
import {
  broadcasting,
  diskOf,
  followerInfo,
  following,
  leaderInfo,
  newLeader,
  promised,
  Server,
  sync,
  vote,
} from '../support/server.js'

const decided = (): Server => new Server(1).receivesVote(2, vote(3)).receivesVote(3, vote(3))

describe('DISC-1: connecting to the leader', () => {
  it('a learner connects and starts the initLimit timer', () => {
    const server = decided()
    expect(server.did('Connect')).toBe(true)
    expect(server.set()).toEqual(['phase.limit 20000'])
    expect(server.phase).toBe('Connecting')
  })

  it('a learner sends its acceptedEpoch in FOLLOWERINFO', () => {
    expect(following({ disk: diskOf(4, 2) }).sent()).toEqual(['3: FOLLOWERINFO participant 4'])
    const observer = new Server(9, { observers: [9] })
      .receivesVote(2, vote(3))
      .receivesVote(3, vote(3))
      .fires('election.finalize')
    expect(observer.connects(3, 'leader').sent()).toEqual(['3: FOLLOWERINFO observer 0'])
  })

  it('retries a failed connection 20 times', () => {
    const server = decided()
    for (let attempt = 0; attempt < 20; attempt++) {
      expect(server.loses(3, 'leader').set()).toEqual(['learner.reconnect 100'])
      expect(server.fires('learner.reconnect').effects).toEqual([{ kind: 'Connect', to: 3 }])
      expect(server.clauses).toEqual(['DISC-1'])
    }
    expect(server.loses(3, 'leader').role).toBe('Looking')
  })

  it('reconnects only if the connection breaks before LEADERINFO', () => {
    expect(following().loses(3, 'leader').set()).toEqual(['learner.reconnect 100'])
    expect(promised().loses(3, 'leader').role).toBe('Looking')
  })

  it('returns to LOOKING after initLimit (LIVE-2)', () => {
    for (const server of [decided(), following(), promised()]) expect(server.fires('phase.limit').role).toBe('Looking')
  })

  it('cites SYNC-1 for the timeout only if it had connected', () => {
    expect(decided().fires('phase.limit').clauses).toEqual(['DISC-1', 'ELEC-15', 'ELEC-1'])
    expect(following().fires('phase.limit').clauses).toEqual(['DISC-1', 'SYNC-1', 'ELEC-15', 'ELEC-1'])
  })

  it('ignores the result of a log search that it started as a leader', () => {
    const server = following().finds(2, '1:1', '1:2', { isWhole: true, transactions: 1, share: 0.1 })
    expect([server.phase, server.effects]).toEqual(['AwaitingLeaderInfo', []])
  })

  it('restarts the initLimit timer while a snapshot is arriving (LIVE-2)', () => {
    expect(promised().progresses(3, 'leader').set()).toEqual(['phase.limit 20000'])
    const receiving = promised().receives(3, 'leader', sync('SNAP', '1:5'))
    expect(receiving.progresses(3, 'leader').set()).toEqual(['phase.limit 20000'])
    // Progress from another server or in another phase does not extend the timeout.
    expect(promised().progresses(2, 'leader').effects).toEqual([])
    for (const server of [following(), receiving.receives(3, 'leader', newLeader(1)), broadcasting()])
      expect(server.progresses(3, 'leader').effects).toEqual([])
  })

  it('closes connections to servers other than its leader', () => {
    expect(decided().connects(2, 'leader').closed()).toEqual(['leader 2'])
    expect(decided().connects(2, 'learner').closed()).toEqual(['learner 2'])
    expect(following().connects(3, 'leader').effects).toEqual([])
  })
})

describe('DISC-4: LEADERINFO', () => {
  it('persists a newer epoch before sending ACKEPOCH (RECV-2)', () => {
    const server = following({ disk: diskOf(2, 1, '1:1', '1:2') }).receives(3, 'leader', leaderInfo(3))
    expect(server.written()).toEqual(['AcceptedEpoch'])
    expect(server.sent()).toEqual([])
    expect(server.peer.acceptedEpoch).toBe(3)
    expect(server.syncs().sent()).toEqual(['3: ACKEPOCH 1 1:2'])
    expect(server.phase).toBe('AwaitingSync')
  })

  it('reports epoch −1 if it has already promised the offered epoch (DISC-7)', () => {
    const server = following({ disk: diskOf(3, 1, '1:1') }).receives(3, 'leader', leaderInfo(3))
    // The earlier promise may not be durable yet, so this response also waits for a write (RECV-2).
    expect([server.written(), server.sent()]).toEqual([['AcceptedEpoch'], []])
    expect(server.syncs().sent()).toEqual(['3: ACKEPOCH -1 1:1'])
  })

  it('a learner rejects an older epoch', () => {
    const server = following({ disk: diskOf(3, 1) }).receives(3, 'leader', leaderInfo(2))
    expect(server.role).toBe('Looking')
    expect(server.closed()).toEqual(['leader 3'])
  })

  it('accepts LEADERINFO only once and only from the leader', () => {
    expect(promised().receives(3, 'leader', leaderInfo(9)).role).toBe('Looking')
    expect(following().receives(2, 'leader', leaderInfo(9)).effects).toEqual([])
  })

  it('reports last zxid −1 after losing its data (ELEC-10)', () => {
    const server = new Server(1, { disk: { loss: { kind: 'Unknown' } } })
      .receivesVote(2, vote(3), 4, 'FOLLOWING')
      .receivesVote(3, vote(3), 4, 'LEADING')
    server.connects(3, 'leader').receives(3, 'leader', leaderInfo(1)).syncs()
    expect(server.sent()).toEqual(['3: ACKEPOCH 0 -1:4294967295'])
  })
})

describe('a message that only a learner sends', () => {
  it('makes a learner disconnect if it comes from the leader', () => {
    expect(following().receives(3, 'leader', followerInfo(1)).role).toBe('Looking')
  })
})
