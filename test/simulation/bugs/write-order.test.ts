/** Tests that each patch breaks one order of writes and messages, and that the server then continues normally. */
import { describe, expect, it } from 'vitest'
import * as Order from '../../../simulation/bugs/write-order.js'
import type { CoreProgram } from '../../../simulation/bugs/fault.js'
import type { Server } from '../../core/support/server.js'
import {
  ack,
  ackEpoch,
  broadcasting,
  commit,
  elected,
  established,
  followerInfo,
  following,
  leaderInfo,
  newLeader,
  promised,
  proposal,
  sync,
} from '../../core/support/server.js'

/** Returns the writes and messages of the last step, and the phase after it. */
const outcomeOf = (server: Server) => [server.written(), server.sent(), server.phase]

describe('discovery', () => {
  const registered = (step: CoreProgram): Server =>
    elected({ step }).connects(2, 'learner').receives(2, 'learner', followerInfo(0))

  it('sends a single LEADERINFO before the promise is durable', () => {
    const leader = registered(Order.offersBeforePromise)
    expect(outcomeOf(leader)).toEqual([['AcceptedEpoch'], ['2: LEADERINFO 1'], 'CollectingAckEpochs'])
    expect(outcomeOf(leader.syncs())).toEqual([[], [], 'CollectingAckEpochs'])
  })

  it('sends a single ACKEPOCH before the promise is durable', () => {
    const server = following({ step: Order.acknowledgesBeforePromise }).receives(3, 'leader', leaderInfo(1))
    expect(outcomeOf(server)).toEqual([['AcceptedEpoch'], ['3: ACKEPOCH 0 0:0'], 'AwaitingSync'])
    expect(outcomeOf(server.syncs())).toEqual([[], [], 'AwaitingSync'])
  })

  it.each([
    ['before it is durable', Order.leadsBeforeEpoch, ['CurrentEpoch']],
    ['without writing it', Order.leadsWithoutEpoch, []],
  ])('synchronizes learners in its epoch %s', (_, step, written) => {
    const leader = registered(step).syncs().receives(2, 'learner', ackEpoch(0, '0:0'))
    expect([leader.written(), leader.phase]).toEqual([written, 'CollectingAcks'])
    expect(leader.peer.pending).toHaveLength(written.length)
  })
})

describe('synchronization', () => {
  /** Returns a follower that has received one committed transaction and NEWLEADER. */
  const afterNewLeader = (step: CoreProgram, mode: 'DIFF' | 'SNAP' = 'DIFF'): Server =>
    promised({ step }).receives(3, 'leader', sync(mode, '0:0'), proposal('1:1'), commit('1:1'), newLeader(1))

  it('waits for the history but not for the epoch', () => {
    const server = afterNewLeader(Order.acknowledgesBeforeEpoch)
    expect(outcomeOf(server)).toEqual([['Append'], [], 'Acknowledging'])
    expect(outcomeOf(server.syncs())).toEqual([['CurrentEpoch'], ['3: ACK 1:0'], 'AwaitingUptodate'])
  })

  it('waits for neither the history nor the epoch', () => {
    const server = afterNewLeader(Order.acknowledgesBeforeHistory)
    expect(outcomeOf(server)).toEqual([['Append', 'CurrentEpoch'], ['3: ACK 1:0'], 'AwaitingUptodate'])
    expect(outcomeOf(server.syncs())).toEqual([[], [], 'AwaitingUptodate'])
  })

  it('persists the epoch before the history, and keeps proposals in order', () => {
    const server = afterNewLeader(Order.persistsEpochFirst)
    expect([server.written(), server.sent(), server.log()]).toEqual([['CurrentEpoch'], [], []])
    server.receives(3, 'leader', proposal('1:2')).syncs()
    expect([server.written(), server.sent(), server.log()]).toEqual([['Append'], [], ['1:1']])
    server.syncs()
    expect([server.written(), server.sent(), server.log()]).toEqual([['Append'], ['3: ACK 1:0'], ['1:1', '1:2']])
    expect(server.syncs().sent()).toEqual(['3: ACK 1:2'])
  })

  it('waits for the epoch but not for a snapshot, and handles DIFF correctly', () => {
    const server = afterNewLeader(Order.acknowledgesBeforeSnapshot, 'SNAP')
    expect([server.written(), server.sent()]).toEqual([['CurrentEpoch'], []])
    expect(outcomeOf(server.syncs())).toEqual([['Snapshot'], ['3: ACK 1:0'], 'AwaitingUptodate'])
    const correct = afterNewLeader(Order.acknowledgesBeforeSnapshot)
    expect([correct.written(), correct.syncs().written(), correct.sent()]).toEqual([['Append'], ['CurrentEpoch'], []])
  })
})

describe('broadcast', () => {
  const step = Order.acknowledgesBeforeEntry

  it('sends a single ACK before the write', () => {
    const server = broadcasting({ step }).receives(3, 'leader', proposal('1:1'))
    expect(server.effects.map(({ kind }) => kind)).toEqual(['Send', 'Persist'])
    expect(server.sent()).toEqual(['3: ACK 1:1'])
    expect(server.syncs().sent()).toEqual([])
  })

  it('counts the leader before its fsync', () => {
    expect(established({ step }).submits('a').receives(2, 'learner', ack('1:1')).delivered()).toEqual(['a'])
  })
})
