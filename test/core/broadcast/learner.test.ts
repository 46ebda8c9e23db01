/** Tests of broadcast at a learner. */
import { describe, expect, it } from 'vitest'
import {
  broadcasting,
  commit,
  entries,
  inform,
  leaderInfo,
  newLeader,
  proposal,
  Server,
  sync,
  upToDate,
  vote,
} from '../support/server.js'

const observing = (): Server =>
  new Server(9, { observers: [9] })
    .receivesVote(2, vote(3))
    .receivesVote(3, vote(3))
    .fires('election.finalize')
    .connects(3, 'leader')
    .receives(3, 'leader', leaderInfo(1))
    .syncs()
    .receives(3, 'leader', sync('DIFF', '0:0'), newLeader(1))
    .syncs()
    .receives(3, 'leader', upToDate)

describe('BCAST-2, BCAST-3: PROPOSAL', () => {
  it('logs a proposal and acknowledges it once it is durable (RECV-6)', () => {
    const follower = broadcasting().receives(3, 'leader', proposal('1:1'))
    expect(follower.written()).toEqual(['Append'])
    expect([follower.sent(), follower.clauses]).toEqual([[], ['BCAST-2']])
    expect(follower.syncs().sent()).toEqual(['3: ACK 1:1'])
    expect(follower.clauses).toEqual(['BCAST-3', 'RECV-6'])
  })

  it('sends one ACK per proposal, even if they share an fsync', () => {
    const follower = broadcasting().receives(3, 'leader', proposal('1:1'), proposal('1:2'), proposal('1:3'))
    const last = follower.peer.nextToken - 1
    expect(follower.syncs(last - 1).sent()).toEqual(['3: ACK 1:1', '3: ACK 1:2'])
    expect(follower.syncs(last - 1).effects).toEqual([])
    expect(follower.syncs(last).sent()).toEqual(['3: ACK 1:3'])
  })

  it('ignores a duplicate proposal', () => {
    const follower = broadcasting().receives(3, 'leader', proposal('1:1'))
    const { peer } = follower
    expect(follower.receives(3, 'leader', proposal('1:1')).effects).toEqual([])
    expect(follower.peer).toBe(peer)
  })

  it.each(['1:2', '2:1', '1:7', '3:0'])('abandons the leader if the first proposal is %s instead of 1:1', (zxid) => {
    const follower = broadcasting().receives(3, 'leader', proposal(zxid))
    expect(follower.role).toBe('Looking')
    expect(follower.written()).toEqual([])
    expect(follower.peer.service).toEqual({ kind: 'NotServing' })
  })

  it('ignores a proposal that is not from the leader', () => {
    expect(broadcasting().receives(2, 'leader', proposal('1:1')).effects).toEqual([])
    expect(broadcasting().receives(3, 'learner', proposal('1:1')).effects).toEqual([])
  })
})

describe('BCAST-6, BCAST-7: COMMIT', () => {
  it('delivers the next entry without waiting for the local fsync', () => {
    const follower = broadcasting().receives(3, 'leader', proposal('1:1'), proposal('1:2'), commit('1:1'))
    expect(follower.delivered()).toEqual(['1:1'])
    expect(follower.receives(3, 'leader', commit('1:2')).delivered()).toEqual(['1:2'])
  })

  it('abandons the leader on an out-of-order or unknown COMMIT', () => {
    expect(broadcasting().receives(3, 'leader', proposal('1:1'), proposal('1:2'), commit('1:2')).role).toBe('Looking')
    expect(broadcasting().receives(3, 'leader', commit('1:1')).role).toBe('Looking')
  })

  it('ignores a duplicate COMMIT', () => {
    const follower = broadcasting().receives(3, 'leader', proposal('1:1'), commit('1:1'), commit('1:1'))
    expect(follower.effects).toEqual([])
    expect(follower.role).toBe('Following')
  })

  it('keeps recently delivered entries in the committed window', () => {
    const follower = broadcasting({ limits: { committedWindow: 2 } })
    for (const zxid of ['1:1', '1:2', '1:3']) follower.receives(3, 'leader', proposal(zxid), commit(zxid))
    expect(follower.log()).toEqual(['1:2', '1:3'])
  })
})

describe('OBS-2, OBS-3: INFORM', () => {
  it('logs and delivers the entry without sending ACK', () => {
    const observer = observing().receives(3, 'leader', inform('1:1'))
    expect(observer.effects).toContainEqual(
      expect.objectContaining({ durable: { kind: 'Append', entries: entries('1:1') } }),
    )
    expect(observer.delivered()).toEqual(['1:1'])
    expect(observer.syncs().sent()).toEqual([])
  })

  it('ignores a duplicate INFORM and abandons the leader on a gap', () => {
    expect(observing().receives(3, 'leader', inform('1:1'), inform('1:1')).effects).toEqual([])
    expect(observing().receives(3, 'leader', inform('1:2')).role).toBe('Looking')
  })

  it('delivers an entry that is already logged', () => {
    const observer = observing().receives(3, 'leader', proposal('1:1'), inform('1:1'))
    expect(observer.delivered()).toEqual(['1:1'])
    expect(observer.syncs().sent()).toEqual([])
  })
})
