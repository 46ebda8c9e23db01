/** Tests of synchronization at a learner. */
import { describe, expect, it } from 'vitest'
import * as Sequences from '../../../src/core/sequence.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Setting } from '../support/server.js'
import {
  ack,
  commit,
  diskOf,
  following,
  inform,
  leaderInfo,
  newLeader,
  ping,
  promised,
  proposal,
  Server,
  sync,
  upToDate,
  vote,
} from '../support/server.js'

const receiving = (setting: Setting = {}): Server => promised(setting).receives(3, 'leader', sync('DIFF', '1:9'))

/** Returns server 1 with 1:1 in its log, awaiting synchronization in epoch 2. */
const second = (): Server => promised({ disk: diskOf(1, 1, '1:1') }, 2)

describe('SYNC-2: NEWLEADER', () => {
  it('persists the history, then the epoch, and then sends ACK (RECV-3, RECV-4)', () => {
    const server = second().receives(
      3,
      'leader',
      sync('DIFF', '1:3'),
      proposal('1:2'),
      commit('1:2'),
      proposal('1:3'),
      commit('1:3'),
    )
    expect(server.log()).toEqual(['1:1'])
    server.receives(3, 'leader', newLeader(2))
    expect([server.written(), server.sent(), server.peer.currentEpoch]).toEqual([['Append'], [], 1])
    expect(server.peer.role).toMatchObject({ phase: { batch: { snapshot: undefined } } })
    server.syncs()
    expect([server.written(), server.sent(), server.peer.currentEpoch]).toEqual([['CurrentEpoch'], [], 2])
    server.syncs()
    expect([server.written(), server.sent()]).toEqual([[], ['3: ACK 2:0']])
    expect(server.phase).toBe('AwaitingUptodate')
    expect(server.delivered()).toEqual([])
  })

  it('a learner persists only the epoch if the batch is empty', () => {
    const server = receiving().receives(3, 'leader', newLeader(1))
    expect(server.written()).toEqual(['CurrentEpoch'])
    expect(server.syncs().sent()).toEqual(['3: ACK 1:0'])
  })

  it.each([0, 2])('rejects NEWLEADER with epoch %i after promising epoch 1', (epoch) => {
    expect(receiving().receives(3, 'leader', newLeader(epoch)).role).toBe('Looking')
  })

  it('rejects an early or duplicate NEWLEADER', () => {
    expect(promised().receives(3, 'leader', newLeader(1)).role).toBe('Looking')
    expect(receiving().receives(3, 'leader', newLeader(1), newLeader(1)).role).toBe('Looking')
    expect(receiving().receives(3, 'leader', newLeader(1)).syncs().receives(3, 'leader', newLeader(1)).role).toBe(
      'Looking',
    )
  })
})

describe('SYNC-9: TRUNC', () => {
  const longer = (): Server => promised({ disk: diskOf(1, 1, '1:1', '1:2', '1:3') }, 2)

  it('truncates the log before appending new entries', () => {
    const server = longer().receives(3, 'leader', sync('TRUNC', '1:2'))
    expect(server.effects).toEqual([
      { kind: 'Persist', token: 2, durable: { kind: 'Truncate', zxid: { epoch: 1, counter: 2 } } },
    ])
    expect(server.log()).toEqual(['1:1', '1:2'])
    expect(Sequences.toArray(server.peer.pending)).toEqual([{ kind: 'Nothing' }])
    server.receives(3, 'leader', proposal('2:1'), commit('2:1'), newLeader(2))
    expect(server.written()).toEqual(['Append'])
    expect(server.log()).toEqual(['1:1', '1:2', '2:1'])
  })

  it('persists the entries that follow TRUNC before sending ACK (SYNC-15)', () => {
    const server = longer().receives(3, 'leader', sync('TRUNC', '1:2'), proposal('2:1'), commit('2:1'), newLeader(2))
    expect([server.written(), server.sent()]).toEqual([['Append'], []])
    expect([server.syncs().written(), server.sent()]).toEqual([['CurrentEpoch'], []])
    expect(server.syncs().sent()).toEqual(['3: ACK 2:0'])
  })

  it('a learner can truncate the whole log', () => {
    expect(longer().receives(3, 'leader', sync('TRUNC', '0:0')).log()).toEqual([])
  })

  it.each(['0:9', '1:4', '2:1'])(
    'keeps the log and abandons the leader if it lacks the truncation point %s',
    (point) => {
      const server = longer().receives(3, 'leader', sync('TRUNC', point))
      expect([server.role, server.did('HistoriesDiffer'), server.written()]).toEqual(['Looking', true, []])
      expect(server.log()).toEqual(['1:1', '1:2', '1:3'])
    },
  )

  it('abandons the leader instead of truncating delivered entries', () => {
    const server = promised().receives(3, 'leader', sync('DIFF', '1:1'), proposal('0:1'), commit('0:1'), newLeader(1))
    server.syncs().syncs().receives(3, 'leader', upToDate)
    expect(server.delivered()).toEqual(['0:1'])
    server
      .loses(3, 'leader')
      .receivesVote(2, vote(3, '9:9', 9), 2)
      .receivesVote(3, vote(3, '9:9', 9), 2)
      .connects(3, 'leader')
    server.receives(3, 'leader', leaderInfo(2)).syncs().receives(3, 'leader', sync('TRUNC', '0:0'))
    expect([server.role, server.did('HistoriesDiffer'), server.log()]).toEqual(['Looking', true, ['0:1']])
  })
})

describe('SYNC-8: SNAP', () => {
  /** A server that lost its data joins an established ensemble. */
  const lost = (): Server =>
    new Server(1, { disk: { loss: { kind: 'Unknown' } } })
      .receivesVote(2, vote(3), 4, 'FOLLOWING')
      .receivesVote(3, vote(3), 4, 'LEADING')
      .connects(3, 'leader')
      .receives(3, 'leader', leaderInfo(2))
      .syncs()

  it('atomically replaces the history with the snapshot and the following entries (SYNC-14)', () => {
    const server = second().receives(3, 'leader', sync('SNAP', '1:7'), proposal('1:8'), commit('1:8'))
    expect(server.log()).toEqual(['1:1'])
    server.receives(3, 'leader', newLeader(2))
    expect(server.effects).toMatchObject([
      { kind: 'InstallSnapshot', zxid: { epoch: 1, counter: 7 } },
      {
        kind: 'Persist',
        durable: { kind: 'Snapshot', zxid: { epoch: 1, counter: 7 }, entries: [{ transaction: '1:8' }] },
      },
    ])
    expect(server.log()).toEqual(['1:8'])
    expect(server.syncs().written()).toEqual(['CurrentEpoch'])
    expect(server.syncs().sent()).toEqual(['3: ACK 2:0'])
    expect(server.receives(3, 'leader', upToDate).delivered()).toEqual(['1:8'])
  })

  it('keeps the old history if the connection breaks before NEWLEADER', () => {
    const server = second()
      .receives(3, 'leader', sync('SNAP', '1:7'), proposal('1:8'), commit('1:8'))
      .loses(3, 'leader')
    expect([server.role, server.log(), server.written()]).toEqual(['Looking', ['1:1'], []])
  })

  it('expects the next proposal to follow the snapshot', () => {
    expect(second().receives(3, 'leader', sync('SNAP', '1:7'), proposal('1:2')).effects).toEqual([])
    expect(second().receives(3, 'leader', sync('SNAP', '1:7'), proposal('1:9')).role).toBe('Looking')
    expect(
      second().receives(3, 'leader', sync('SNAP', '0:0'), proposal('1:1'), commit('1:1'), newLeader(2)).log(),
    ).toEqual(['1:1'])
  })

  it.each(['SNAP', 'DIFF'] as const)(
    'an incomplete server becomes complete when it adopts the epoch after %s',
    (mode) => {
      const server = lost().receives(3, 'leader', sync(mode, '0:0'), proposal('1:1'), commit('1:1'), newLeader(2))
      expect(server.peer.incomplete).toBeDefined()
      expect(server.syncs().written()).toEqual(['CurrentEpoch'])
      expect(server.peer.incomplete).toBeUndefined()
    },
  )
})

describe('SYNC-10, SYNC-11: the sync batch', () => {
  it('ignores entries that are already in the log or the batch', () => {
    const server = second().receives(
      3,
      'leader',
      sync('DIFF', '1:2'),
      proposal('1:1'),
      proposal('1:2'),
      proposal('1:2'),
      commit('1:2'),
    )
    expect(server.receives(3, 'leader', commit('1:1'), newLeader(2)).role).toBe('Following')
    expect(server.log()).toEqual(['1:1', '1:2'])
  })

  it.each(['1:3', '2:2', '1:9'])('abandons the leader on a gap before %s', (next) => {
    const server = second().receives(3, 'leader', sync('DIFF', '2:9'))
    expect(server.receives(3, 'leader', proposal(next)).role).toBe('Looking')
    expect(server.clauses).toContain('SYNC-11')
  })

  it('abandons the leader on an out-of-order or unknown COMMIT', () => {
    expect(
      second().receives(3, 'leader', sync('DIFF', '1:3'), proposal('1:2'), proposal('1:3'), commit('1:3')).role,
    ).toBe('Looking')
    expect(second().receives(3, 'leader', sync('DIFF', '1:3'), commit('1:2')).role).toBe('Looking')
  })

  it('abandons the leader if the batch has more proposals than the learner may buffer (learnerInbox)', () => {
    const small = receiving({ limits: { learnerInbox: 2 } }).receives(3, 'leader', proposal('1:1'), proposal('1:2'))
    expect(small.role).toBe('Following')
    expect(small.receives(3, 'leader', proposal('1:3')).role).toBe('Looking')
  })

  it('logs and acknowledges uncommitted proposals after acknowledging NEWLEADER', () => {
    const server = receiving().receives(3, 'leader', proposal('1:1'), proposal('1:2'), newLeader(1)).syncs()
    expect(server.sent()).toEqual(['3: ACK 1:0'])
    expect(server.written()).toEqual(['Append', 'Append'])
    expect(server.syncs().sent()).toEqual(['3: ACK 1:1', '3: ACK 1:2'])
  })

  it('buffers messages that arrive while the batch is being persisted (SYNC-13)', () => {
    const server = second().receives(3, 'leader', sync('DIFF', '1:2'), proposal('1:2'), commit('1:2'), newLeader(2))
    server.receives(3, 'leader', proposal('2:1'), commit('2:1'), proposal('2:2')).syncs().syncs()
    expect(server.sent()).toEqual(['3: ACK 2:0'])
    expect(server.log()).toEqual(['1:1', '1:2', '2:1', '2:2'])
    server.syncs().receives(3, 'leader', upToDate)
    expect(server.delivered()).toEqual(['1:1', '1:2', '2:1'])
  })
})

describe('between NEWLEADER and UPTODATE', () => {
  const waiting = (): Server =>
    receiving().receives(3, 'leader', proposal('1:1'), proposal('1:2'), newLeader(1)).syncs().syncs()

  it('defers delivery until UPTODATE', () => {
    const server = waiting().receives(3, 'leader', commit('1:1'))
    expect([server.effects, server.clauses]).toEqual([[], ['SYNC-10']])
    expect(server.receives(3, 'leader', upToDate).delivered()).toEqual(['1:1'])
    expect(server.sent()).toEqual(['3: ACK 1:0'])
  })

  it('rejects an out-of-order or unknown COMMIT and ignores a duplicate', () => {
    expect(waiting().receives(3, 'leader', commit('1:2')).role).toBe('Looking')
    expect(waiting().receives(3, 'leader', commit('1:1'), commit('1:2'), commit('1:3')).role).toBe('Looking')
    expect(waiting().receives(3, 'leader', commit('1:1'), commit('1:1')).role).toBe('Following')
  })

  it('logs and acknowledges a proposal', () => {
    const server = waiting().receives(3, 'leader', proposal('1:3'))
    expect(server.written()).toEqual(['Append'])
    expect(server.syncs().sent()).toEqual(['3: ACK 1:3'])
  })

  it('responds to PING', () => {
    expect(waiting().receives(3, 'leader', ping('1:0')).sent()).toEqual(['3: PING 1:0'])
    expect(receiving().receives(3, 'leader', ping('1:0')).sent()).toEqual([])
  })

  it('keeps INFORMs that reach an observer during synchronization (ZOOKEEPER-1551)', () => {
    const observer = new Server(9, { observers: [9] })
      .receivesVote(2, vote(3))
      .receivesVote(3, vote(3))
      .fires('election.finalize')
    observer.connects(3, 'leader').receives(3, 'leader', leaderInfo(1)).syncs()
    observer.receives(3, 'leader', sync('SNAP', '0:5'), inform('1:1'), newLeader(1), inform('1:2')).syncs().syncs()
    observer.receives(3, 'leader', inform('1:3'), upToDate)
    expect(observer.delivered()).toEqual(['1:1', '1:2', '1:3'])
    expect(observer.peer.service).toEqual({ kind: 'Observer', leader: 3, epoch: 1 })
  })
})

describe('SYNC-3: UPTODATE', () => {
  it('starts serving, updates its vote to the new epoch and sends a second ACK (SYNC-12, ELEC-8)', () => {
    const server = receiving().receives(3, 'leader', newLeader(1)).syncs().receives(3, 'leader', upToDate)
    expect(server.peer.service).toEqual({ kind: 'Follower', leader: 3, epoch: 1 })
    expect(server.sent()).toEqual(['3: ACK 1:0'])
    expect(server.cancelled()).toEqual(['phase.limit'])
    expect(server.set()).toEqual(['liveness 40'])
    expect(server.receivesVote(2, vote(2)).notified()[0]?.notification).toMatchObject({
      state: 'FOLLOWING',
      vote: { leader: 3, peerEpoch: 1 },
    })
    expect(server.receives(3, 'leader', upToDate).effects).toEqual([])
  })

  it('abandons the leader on an early UPTODATE', () => {
    for (const server of [following(), promised(), receiving(), receiving().receives(3, 'leader', newLeader(1))])
      expect(server.receives(3, 'leader', upToDate).role).toBe('Looking')
  })
})

describe('messages in the wrong phase', () => {
  it.each([
    ['PROPOSAL', proposal('1:1')],
    ['COMMIT', commit('1:1')],
    ['INFORM', inform('1:1')],
    ['ACK', ack('1:1')],
  ])('abandons the leader if %s arrives before the sync batch', (_, message) => {
    expect(promised().receives(3, 'leader', message).role).toBe('Looking')
    expect(following().receives(3, 'leader', message).role).toBe('Looking')
  })

  it.each([sync('DIFF', '0:0'), sync('TRUNC', '0:0'), sync('SNAP', '0:0')])(
    'abandons the leader on an early or repeated DIFF, TRUNC or SNAP',
    (message) => {
      expect(receiving().receives(3, 'leader', message).role).toBe('Looking')
      expect(following().receives(3, 'leader', message).role).toBe('Looking')
    },
  )

  it('keeps logged entries after abandoning the leader', () => {
    const server = second().receives(
      3,
      'leader',
      sync('DIFF', '1:2'),
      proposal('1:2'),
      commit('1:2'),
      newLeader(2),
      upToDate,
    )
    expect(server.role).toBe('Looking')
    expect(server.log()).toEqual(['1:1', '1:2'])
    expect(server.peer.currentEpoch).toBe(1)
    expect(Zxids.show(server.notified()[0]?.notification.vote.zxid ?? Zxids.ZERO)).toBe('1:2')
  })
})
