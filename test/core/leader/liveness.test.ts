/** Tests of failure detection at the leader (BCAST-8). */
import { describe, expect, it } from 'vitest'
import { defaultTiming } from '../../../src/core/config.js'
import { leaderLivenessTimer } from '../../../src/core/timer.js'
import { ack, ackEpoch, elected, established, followerInfo, joins, ping, synchronizing } from '../support/server.js'

const LIVENESS = 'liveness'
const SHORT = { tickTimeMs: 500, syncLimit: 3 }

describe('a leader', () => {
  it('sends a PING every half tick to each learner that receives its transactions', () => {
    const leader = joins(established({ observers: [9] }), 9, 'observer').submits('a')
    leader.connects(1, 'learner')
    expect(leader.fires('leader.ping').sent()).toEqual(['2: PING 1:1', '9: PING 1:1'])
    expect(leader.set()).toEqual(['leader.ping 1000'])
  })

  it('steps down without a quorum of synchronized followers, even with observers connected (BCAST-8, OBS-1)', () => {
    const leader = joins(established({ observers: [9] }), 9, 'observer').loses(2, 'learner')
    expect(leader.role).toBe('Leading')
    expect(leader.fires('leader.ping').role).toBe('Looking')
    expect(leader.closed()).toEqual(['learner 9'])
    expect(leader.peer.service).toEqual({ kind: 'NotServing' })
  })

  it('does not count unsynchronized followers', () => {
    const leader = established()
      .loses(2, 'learner')
      .connects(1, 'learner')
      .receives(1, 'learner', followerInfo(0), ackEpoch(0, '0:0'))
    expect(leader.fires('leader.ping').role).toBe('Looking')
  })
})

describe('learner timeouts', () => {
  it('disconnects a silent learner at the third liveness check (BCAST-8, LIVE-3)', () => {
    const leader = established().fires(LIVENESS).fires(LIVENESS)
    expect(leader.closed()).toEqual([])
    expect(leader.set()).toEqual(['liveness 5000'])
    expect(leader.fires(LIVENESS).closed()).toEqual(['learner 2'])
  })

  it('resets the timeout on any message', () => {
    const leader = established()
      .fires(LIVENESS)
      .fires(LIVENESS)
      .receives(2, 'learner', ping('1:0'))
      .fires(LIVENESS)
      .fires(LIVENESS)
    expect(leader.closed()).toEqual([])
    expect(leader.fires(LIVENESS).closed()).toEqual(['learner 2'])
  })

  it('disconnects a follower that still responds but is behind with its ACKs at two consecutive checks', () => {
    const heartbeat = () => ping('1:0')
    const leader = established().submits('a').fires(LIVENESS).receives(2, 'learner', heartbeat())
    // A follower lags if it has not acknowledged the proposals made before the previous check. The first check
    // therefore cannot detect lag.
    leader.fires(LIVENESS).receives(2, 'learner', heartbeat())
    expect(leader.closed()).toEqual([])
    expect(leader.fires(LIVENESS).closed()).toEqual(['learner 2'])
  })

  it('gives a responsive follower at least 5 s to acknowledge, although syncLimit is 1.5 s (BCAST-8)', () => {
    const leader = established({ timing: SHORT }).submits('a')
    // The checks are 750 ms apart. The fourth marks the proposal, and the twelfth follows 6 s later.
    for (let check = 1; check < 12; check++)
      expect(leader.receives(2, 'learner', ping('1:0')).fires(LIVENESS).closed()).toEqual([])
    expect(leader.receives(2, 'learner', ping('1:0')).fires(LIVENESS).closed()).toEqual(['learner 2'])
  })

  it('checks for lag at every liveness check if syncLimit is exactly 5 s', () => {
    const leader = established({ timing: { tickTimeMs: 500, syncLimit: 10 } }).submits('a')
    const runCheck = () => leader.receives(2, 'learner', ping('1:0')).fires(LIVENESS).closed()
    // The first check marks the proposal, and the next two find it unacknowledged.
    expect([runCheck(), runCheck(), runCheck()]).toEqual([[], [], ['learner 2']])
  })

  it.each([
    [0, 750],
    [10, 2500],
  ])('with a leaderSyncLimit of %i, checks its learners every %i ms', (leaderSyncLimit, afterMs) => {
    expect(leaderLivenessTimer({ ...defaultTiming, ...SHORT, leaderSyncLimit }).afterMs).toBe(afterMs)
  })

  it('disconnects a silent learner between two lag checks', () => {
    const leader = established({ timing: SHORT }).fires(LIVENESS).fires(LIVENESS)
    expect(leader.fires(LIVENESS).closed()).toEqual(['learner 2'])
  })

  it('the leader keeps a follower that catches up in time', () => {
    const leader = established()
      .submits('a')
      .fires(LIVENESS)
      .fires(LIVENESS)
      .receives(2, 'learner', ack('1:1'))
      .fires(LIVENESS)
    expect(leader.closed()).toEqual([])
  })

  it('keeps a follower that lags at every check, until one proposal has waited for two intervals (BCAST-8)', () => {
    const leader = established().submits('a').fires(LIVENESS).submits('b').fires(LIVENESS)
    for (const zxid of ['1:1', '1:2', '1:3'])
      expect(leader.receives(2, 'learner', ack(zxid)).submits('c').fires(LIVENESS).closed()).toEqual([])
    expect(leader.receives(2, 'learner', ping('1:0')).fires(LIVENESS).closed()).toEqual(['learner 2'])
  })

  it('does not expect ACKs from an observer', () => {
    const leader = joins(established({ observers: [9] }), 9, 'observer').submits('a')
    for (let check = 0; check < 5; check++) {
      leader.receives(2, 'learner', ack('1:1')).receives(9, 'learner', ping('1:0'))
      expect(leader.fires(LIVENESS).closed()).toEqual([])
    }
  })

  it('disconnects a learner that is still unsynchronized when the initLimit timer fires a second time', () => {
    const leader = established().connects(1, 'learner')
    expect(leader.fires('phase.limit').closed()).toEqual([])
    expect(leader.set()).toEqual(['phase.limit 20000'])
    expect(leader.fires('phase.limit').closed()).toEqual(['learner 1'])
    expect(leader.role).toBe('Leading')
  })

  it('resets the timeout when synchronization starts (LIVE-2)', () => {
    const leader = established().connects(1, 'learner').fires('phase.limit')
    leader.receives(1, 'learner', followerInfo(0), ackEpoch(0, '0:0'))
    expect(leader.fires('phase.limit').closed()).toEqual([])
    expect(leader.fires('phase.limit').closed()).toEqual(['learner 1'])
  })

  it('extends the timeout only while synchronization makes progress (LIVE-2)', () => {
    const leader = established().connects(1, 'learner').receives(1, 'learner', followerInfo(0), ackEpoch(0, '0:0'))
    for (let check = 0; check < 5; check++) {
      leader.fires('phase.limit')
      expect(leader.closed()).toEqual([])
      expect(leader.progresses(1, 'learner').effects).toEqual([])
    }
    expect(leader.fires('phase.limit').fires('phase.limit').closed()).toEqual(['learner 1'])
  })

  it('ignores progress events before synchronization starts', () => {
    const leader = established().connects(1, 'learner').fires('phase.limit').progresses(1, 'learner')
    expect(leader.fires('phase.limit').closed()).toEqual(['learner 1'])
  })

  it('gives a newly synchronized follower two check intervals to acknowledge outstanding proposals', () => {
    const leader = joins(established().submits('a').fires(LIVENESS).fires(LIVENESS), 1)
    const runCheck = () =>
      leader.receives(1, 'learner', ping('1:0')).receives(2, 'learner', ping('1:0')).fires(LIVENESS)
    expect(runCheck().closed()).toEqual(['learner 2'])
    expect(runCheck().closed()).toEqual(['learner 1'])
  })

  it('the leader keeps a learner that finishes synchronization', () => {
    const leader = joins(established().fires('phase.limit'), 1).fires('phase.limit').fires('phase.limit')
    expect(leader.closed()).toEqual([])
  })
})

describe('a prospective leader', () => {
  it('extends initLimit only for a voter that makes progress (LIVE-2)', () => {
    const leader = synchronizing({ observers: [9] })
    expect(leader.progresses(2, 'learner').set()).toEqual(['phase.limit 20000'])
    leader.connects(9, 'learner').receives(9, 'learner', followerInfo(0, 'observer'), ackEpoch(0, '0:0'))
    expect(leader.progresses(9, 'learner').set()).toEqual([])
    expect(leader.fires('phase.limit').role).toBe('Looking')
  })

  it('ignores the ping and liveness timers', () => {
    expect(elected().fires('leader.ping').effects).toEqual([])
    expect(elected().fires(LIVENESS).effects).toEqual([])
  })
})
