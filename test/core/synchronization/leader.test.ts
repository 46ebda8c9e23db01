/** Tests of synchronization at the leader. */
import { describe, expect, it } from 'vitest'
import { ack, ackEpoch, diskOf, elected, established, followerInfo, joins, synchronizing } from '../support/server.js'

describe('SYNC-1, SYNC-5: the sync batch', () => {
  it('contains each entry with its COMMIT and ends with NEWLEADER', () => {
    const leader = synchronizing(
      { disk: diskOf(1, 1, '1:1', '1:2') },
      { acceptedEpoch: 1, currentEpoch: 1, lastZxid: '1:1' },
    )
    expect(leader.sent()).toEqual(['2: DIFF 1:2', '2: PROPOSAL 1:2', '2: COMMIT 1:2', '2: NEWLEADER 2'])
  })

  it('consists only of messages if the entries are in memory', () => {
    expect(synchronizing().effects.map(({ kind }) => kind)).toEqual(['Send', 'Send'])
  })

  it('starts with TRUNC if the learner has uncommitted entries', () => {
    const leader = synchronizing({ disk: diskOf(2, 2, '1:1') }, { acceptedEpoch: 1, currentEpoch: 1, lastZxid: '1:2' })
    expect(leader.sent()).toEqual(['2: TRUNC 1:1', '2: NEWLEADER 3'])
  })

  it('contains a snapshot of the applied state followed by the remaining entries', () => {
    const leader = established({ limits: { committedWindow: 0 } })
    leader.submits('a').syncs().receives(2, 'learner', ack('1:1')).submits('b')
    leader.connects(1, 'learner').receives(1, 'learner', followerInfo(0), ackEpoch(0, '0:0'))
    expect(leader.sent()).toEqual(['1: SNAP 1:1', '1: PROPOSAL 1:2', '1: NEWLEADER 1'])
  })
})

describe('SYNC-7: the forwarding set', () => {
  it('excludes a learner from COMMITs until the leader has sent its sync batch', () => {
    const leader = established().submits('a').syncs().connects(1, 'learner').receives(1, 'learner', followerInfo(0))
    expect(leader.receives(2, 'learner', ack('1:1')).sent()).toEqual(['2: COMMIT 1:1'])
  })
})

describe('SYNC-6: a learner at ⟨e, 0⟩', () => {
  it('sends DIFF to a learner at ⟨e, 0⟩ if the leader last adopted epoch e, even if e has no entries', () => {
    // The leader crashed between persisting the history and the epoch (SYNC-14). It has currentEpoch 2 and entry 3:1.
    const leader = synchronizing(
      { disk: diskOf(3, 2, '1:1', '3:1') },
      { acceptedEpoch: 3, currentEpoch: 2, lastZxid: '2:0' },
    )
    expect(leader.sent()).toEqual(['2: DIFF 3:1', '2: PROPOSAL 3:1', '2: COMMIT 3:1', '2: NEWLEADER 4'])
  })

  it('cites extra clauses when it synchronizes a learner whose last zxid is ⟨e, 0⟩, or an observer (OBS-2)', () => {
    const batch = ['SYNC-1', 'SYNC-4', 'SYNC-5', 'SYNC-7']
    const leader = established({ observers: [9] })
      .connects(1, 'learner')
      .receives(1, 'learner', followerInfo(0))
    expect(leader.receives(1, 'learner', ackEpoch(0, '0:0')).clauses).toEqual(batch)
    leader.connects(1, 'learner').receives(1, 'learner', followerInfo(0))
    expect(leader.receives(1, 'learner', ackEpoch(0, '1:0')).clauses).toEqual([...batch, 'SYNC-6'])
    leader.connects(9, 'learner').receives(9, 'learner', followerInfo(0, 'observer'))
    expect(leader.receives(9, 'learner', ackEpoch(0, '0:0')).clauses).toEqual([...batch, 'OBS-2'])
  })
})

describe('SYNC-7: a learner that joins while proposals are outstanding', () => {
  it('receives those proposals before NEWLEADER and misses no later message (ZOOKEEPER-962)', () => {
    const leader = established().submits('a').submits('b')
    leader.connects(1, 'learner').receives(1, 'learner', followerInfo(0), ackEpoch(0, '0:0'))
    expect(leader.sent()).toEqual(['1: DIFF 0:0', '1: PROPOSAL 1:1', '1: PROPOSAL 1:2', '1: NEWLEADER 1'])
    expect(leader.submits('c').sent()).toEqual(['2: PROPOSAL 1:3', '1: PROPOSAL 1:3'])
    expect(leader.syncs().receives(2, 'learner', ack('1:2')).sent()).toEqual([
      '2: COMMIT 1:1',
      '1: COMMIT 1:1',
      '2: COMMIT 1:2',
      '1: COMMIT 1:2',
    ])
  })

  it('receives only committed entries if it is an observer (OBS-2)', () => {
    const leader = established({ observers: [9] }).submits('a')
    leader.connects(9, 'learner').receives(9, 'learner', followerInfo(0, 'observer'), ackEpoch(0, '0:0'))
    expect(leader.sent()).toEqual(['9: DIFF 0:0', '9: NEWLEADER 1'])
    expect(leader.submits('b').sent()).toEqual(['2: PROPOSAL 1:2'])
    expect(leader.syncs().receives(2, 'learner', ack('1:1')).sent()).toEqual(['2: COMMIT 1:1', '9: INFORM 1:1'])
  })
})

describe('SYNC-3: becoming established', () => {
  it('delivers the initial history and sends UPTODATE once a quorum acknowledges NEWLEADER', () => {
    const leader = synchronizing({ disk: diskOf(1, 1, '1:1') }, { acceptedEpoch: 1, currentEpoch: 1, lastZxid: '1:1' })
    expect(leader.delivered()).toEqual([])
    leader.receives(2, 'learner', ack('2:0'))
    expect(leader.delivered()).toEqual(['1:1'])
    expect(leader.sent()).toEqual(['2: UPTODATE'])
    expect(leader.peer.service).toEqual({ kind: 'Leader', epoch: 2 })
    expect(leader.set()).toEqual(['leader.ping 1000', 'liveness 5000'])
  })

  it('does not resend COMMIT for the initial history (SYNC-5)', () => {
    const leader = synchronizing({ disk: diskOf(1, 1, '1:1') }, { acceptedEpoch: 1, currentEpoch: 1, lastZxid: '1:1' })
    leader.receives(2, 'learner', ack('2:0'))
    expect(leader.effects.map(({ kind }) => kind)).toEqual([
      'Deliver',
      'Send',
      'ServiceChanged',
      'SetTimer',
      'SetTimer',
    ])
    expect(leader.clauses).toEqual(['BCAST-5', 'BCAST-6', 'SYNC-3', 'BCAST-1', 'ELEC-8'])
  })

  it('the leader commits nothing if the initial history is empty', () => {
    expect(established().clauses).toEqual(['SYNC-3', 'BCAST-1', 'ELEC-8'])
  })

  it('the leader updates its vote to the new epoch (ELEC-8)', () => {
    const leader = established()
    expect(leader.peer.role).toMatchObject({ finalVote: { vote: { leader: 3, peerEpoch: 1 } } })
  })

  it('does not count an ACK from an observer', () => {
    const leader = elected({ observers: [9] })
    leader.connects(2, 'learner').receives(2, 'learner', followerInfo(0))
    leader.connects(9, 'learner').receives(9, 'learner', followerInfo(0, 'observer')).syncs()
    leader.receives(2, 'learner', ackEpoch(0, '0:0')).receives(9, 'learner', ackEpoch(0, '0:0')).syncs()
    expect(leader.receives(9, 'learner', ack('1:0')).phase).toBe('CollectingAcks')
    expect(leader.clauses).toEqual(['SYNC-3'])
    expect(leader.receives(2, 'learner', ack('1:0')).sent()).toEqual(['2: UPTODATE', '9: UPTODATE'])
  })

  it('does not count an ACK from another epoch', () => {
    expect(synchronizing().receives(2, 'learner', ack('0:0'), ack('2:0'), ack('2:1')).phase).toBe('CollectingAcks')
  })

  it('sends UPTODATE only to synchronized learners, then starts serving and sets its timers', () => {
    const leader = synchronizing().connects(1, 'learner').receives(2, 'learner', ack('1:0'))
    expect(leader.sent()).toEqual(['2: UPTODATE'])
    expect(leader.effects.map(({ kind }) => kind)).toEqual(['Send', 'ServiceChanged', 'SetTimer', 'SetTimer'])
  })

  it('sends UPTODATE to a late learner immediately and ignores its second ACK (SYNC-12)', () => {
    const leader = joins(established(), 1)
    expect([leader.sent(), leader.clauses]).toEqual([['1: UPTODATE'], ['SYNC-3', 'BCAST-5']])
    expect(leader.receives(1, 'learner', ack('1:0')).effects).toEqual([])
  })

  it('the leader counts itself only when its own epoch is durable (RECV-5)', () => {
    const leader = elected().connects(2, 'learner').receives(2, 'learner', followerInfo(0)).syncs()
    leader.receives(2, 'learner', ackEpoch(0, '0:0')).receives(2, 'learner', ack('1:0'))
    expect(leader.phase).toBe('StoringCurrentEpoch')
  })
})

describe('an early ACK of a proposal', () => {
  it('counts only after the learner acknowledges NEWLEADER', () => {
    const leader = established().submits('a').syncs().loses(2, 'learner')
    leader.connects(1, 'learner').receives(1, 'learner', followerInfo(0), ackEpoch(0, '0:0'))
    leader.receives(1, 'learner', ack('1:1'))
    expect(leader.delivered()).toEqual([])
    leader.receives(1, 'learner', ack('1:0'))
    expect(leader.delivered()).toEqual(['a'])
    expect(leader.sent()).toEqual(['1: UPTODATE', '1: COMMIT 1:1'])
  })
})
