/** Tests of the leader's search of its on-disk log (SYNC-4.4). */
import { describe, expect, it } from 'vitest'
import type { Server } from '../support/server.js'
import { ack, ackEpoch, elected, established, followerInfo, joins, z } from '../support/server.js'

describe('SYNC-4.4: a learner behind the committed window', () => {
  const found = { isWhole: true, transactions: 1, share: 0.1 }
  /**
   * Returns a leader that is searching its log for a learner at 1:1. The window starts after 1:2, and 1:3 is
   * outstanding.
   */
  const searchingLeader = (snapshotSizeFactor = 0.33): Server => {
    const leader = established({ limits: { committedWindow: 0, snapshotSizeFactor } })
    leader.submits('a').submits('b').syncs().receives(2, 'learner', ack('1:2')).submits('c')
    return leader.connects(1, 'learner').receives(1, 'learner', followerInfo(1), ackEpoch(-1, '1:1'))
  }

  it('the leader searches its on-disk log without blocking other learners', () => {
    const leader = searchingLeader()
    const range = { after: z('1:1'), upTo: z('1:2') }
    const most = { transactions: 75_000, share: 0.33 }
    expect(leader.effects).toEqual([{ kind: 'SeekLog', learner: 1, range, most }])
    expect(leader.clauses).toEqual(['SYNC-4'])
    expect(leader.submits('d').sent()).toEqual(['2: PROPOSAL 1:4'])
  })

  it('the leader skips the search only if snapshotSizeFactor is negative', () => {
    expect([0, -1].map((factor) => searchingLeader(factor).did('SeekLog'))).toEqual([true, false])
  })

  it('receives the whole sync batch at once, including entries added while the leader searched its log', () => {
    const leader = searchingLeader()
      .syncs()
      .receives(2, 'learner', ack('1:3'))
      .submits('d')
      .finds(1, '1:1', '1:2', found)
    expect(leader.sent()).toEqual(['1: DIFF 1:3', '1: PROPOSAL 1:4', '1: NEWLEADER 1'])
    // The window advanced to 1:3 during the search.
    expect(leader.effects[1]).toEqual({ kind: 'SendLog', to: 1, range: { after: z('1:1'), upTo: z('1:3') } })
    expect(leader.submits('e').sent()).toEqual(['2: PROPOSAL 1:5', '1: PROPOSAL 1:5'])
  })

  it('receives SNAP if the on-disk log of the leader has a gap or ends before the committed window', () => {
    expect(
      searchingLeader()
        .finds(1, '1:1', '1:2', { ...found, isWhole: false })
        .sent()[0],
    ).toBe('1: SNAP 1:2')
    const limits = { committedWindow: 0, snapshotSizeFactor: 0.33 }
    const leader = joins(established({ observers: [9], limits }), 1)
      .submits('a')
      .submits('b')
      .syncs()
    leader.receives(2, 'learner', ack('1:2')).connects(9, 'learner')
    leader.receives(9, 'learner', followerInfo(1, 'observer'), ackEpoch(-1, '1:1'))
    // Entry 1:3 is durable on both followers but not on the leader.
    leader.submits('c').receives(1, 'learner', ack('1:3')).receives(2, 'learner', ack('1:3'))
    expect(leader.finds(9, '1:1', '1:2', found).sent()[0]).toBe('9: SNAP 1:3')
  })

  it('the leader ignores a log search result for a learner that has disconnected', () => {
    expect(searchingLeader().loses(1, 'learner').finds(1, '1:1', '1:2', found).effects).toEqual([])
  })

  it('a prospective leader ignores the result of a log search that it has not started', () => {
    const leader = elected().connects(2, 'learner').receives(2, 'learner', followerInfo(0)).syncs()
    expect(leader.receives(2, 'learner', ackEpoch(0, '0:0')).finds(2, '0:0', '1:2', found).effects).toEqual([])
  })

  it('the leader ignores a log search result that is a duplicate or does not match its request', () => {
    const leader = searchingLeader()
    expect(leader.finds(1, '1:0', '1:2', found).effects).toEqual([])
    expect(leader.finds(1, '1:1', '1:3', found).effects).toEqual([])
    expect(leader.finds(2, '1:1', '1:2', found).effects).toEqual([])
    expect(leader.finds(1, '1:1', '1:2', found).sent()).not.toEqual([])
    expect(leader.finds(1, '1:1', '1:2', found).effects).toEqual([])
  })
})
