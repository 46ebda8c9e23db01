/** Tests the fence, at which a voter that has lost data waits for a fresh commit (ELEC-10.5). */
import { describe, expect, it } from 'vitest'
import { faults } from '../../../simulation/bugs/catalogue.js'
import { needsFreshEntry, step } from '../../../src/core/peer.js'
import * as Zxids from '../../../src/core/zxid.js'
import { ensembleOf, Network } from '../support/network.js'
import type { Server } from '../support/server.js'
import {
  ack,
  configuration,
  emptyDisk,
  enabled,
  established,
  followerInfo,
  synchronizing,
  vote,
} from '../support/server.js'

const UNTRUSTED = { type: 'ACKEPOCH', currentEpoch: 0, lastZxid: Zxids.UNTRUSTED } as const

const reportsLoss = (leader: Server, id = 1, role: 'participant' | 'observer' = 'participant'): Server =>
  leader.connects(id, 'learner').receives(id, 'learner', followerInfo(0, role), UNTRUSTED)
const commits = (leader: Server, zxid: string): Server => leader.submits(zxid).syncs().receives(2, 'learner', ack(zxid))
const sentToFirst = (leader: Server): readonly string[] => leader.sent().filter((each) => each.startsWith('1: '))

describe('ELEC-10.5: the leader', () => {
  it('sends the snapshot when it commits an entry that it proposed after ACKEPOCH', () => {
    const leader = reportsLoss(commits(established(), '1:1'))
    expect([leader.effects, leader.clauses, needsFreshEntry(leader.peer)]).toEqual([[], ['ELEC-10'], true])
    expect([leader.submits('fresh').sent(), needsFreshEntry(leader.peer)]).toEqual([['2: PROPOSAL 1:2'], false])
    leader.syncs().receives(2, 'learner', ack('1:2'))
    expect([sentToFirst(leader), needsFreshEntry(leader.peer)]).toEqual([['1: SNAP 1:2', '1: NEWLEADER 1'], false])
  })

  it('sends the snapshot when its own disk completes the quorum', () => {
    const leader = reportsLoss(commits(established(), '1:1')).submits('fresh')
    expect(sentToFirst(leader.receives(2, 'learner', ack('1:2')).syncs())).toEqual(['1: SNAP 1:2', '1: NEWLEADER 1'])
  })

  it('does not count an entry that was in flight before ACKEPOCH', () => {
    const leader = reportsLoss(commits(established(), '1:1').submits('old').syncs()).submits('fresh').syncs()
    expect(sentToFirst(leader.receives(2, 'learner', ack('1:2')))).toEqual([])
    expect(sentToFirst(leader.receives(2, 'learner', ack('1:3')))).toContain('1: SNAP 1:3')
  })

  it('does not count an entry that it proposed before the first commit of its epoch', () => {
    const leader = reportsLoss(established()).submits('first').submits('second').syncs()
    for (const zxid of ['1:1', '1:2']) expect(sentToFirst(leader.receives(2, 'learner', ack(zxid)))).toEqual([])
    expect(sentToFirst(commits(leader, '1:3'))).toContain('1: SNAP 1:3')
  })

  it('ignores the ACKs of a voter at the fence', () => {
    const leader = reportsLoss(synchronizing()).receives(1, 'learner', ack('1:0'))
    expect([leader.phase, needsFreshEntry(leader.peer)]).toEqual(['CollectingAcks', false])
    leader.receives(2, 'learner', ack('1:0')).submits('a').syncs()
    expect([leader.phase, leader.receives(1, 'learner', ack('1:1')).delivered()]).toEqual(['Broadcasting', []])
  })

  it('sets a new fence for a voter that reconnects', () => {
    const leader = reportsLoss(reportsLoss(commits(established(), '1:1')).submits('stale').syncs())
    expect(sentToFirst(leader.receives(2, 'learner', ack('1:2')))).toEqual([])
  })

  it('needs no fresh entry once a reconfiguration has removed it', () => {
    const leader = established({ ...enabled, voters: [2, 3] })
      .reconfigures(configuration([2, 3]))
      .syncs()
    leader.receives(2, 'learner', ack('1:1')).reconfigures(configuration([2]))
    reportsLoss(leader).receives(2, 'learner', ack('1:2'))
    expect([leader.delivered(), sentToFirst(leader), needsFreshEntry(leader.peer)]).toEqual([['reconfig'], [], false])
  })

  it('fences a voter that registers as an observer', () => {
    const leader = reportsLoss(commits(established(), '1:1'), 1, 'observer')
    expect([leader.effects, sentToFirst(commits(leader, '1:2'))]).toEqual([[], ['1: SNAP 1:2', '1: NEWLEADER 1']])
  })

  it.each([
    ['an observer', { observers: [4] }, 'observer'],
    ['a non-member', enabled, 'participant'],
  ] as const)('fences %s, which a later epoch may have made a voter', (_, setting, role) => {
    const leader = reportsLoss(established(setting), 4, role)
    expect([leader.sent(), needsFreshEntry(leader.peer)]).toEqual([[], true])
  })
})

describe('ELEC-10.5: five servers and a lost promise', () => {
  /** Restarts the server, and lets stale votes of three other voters elect `leader`. */
  const restart = (network: Network, id: number, leader: number): Network => {
    network.crash(id).settle().start(id)
    for (const from of [...new Set([leader, 1, 2, 3, 4, 5])].filter((other) => other !== id).slice(0, 3)) {
      const notification = { vote: vote(leader, '1:1', 1), round: 1n, configurationVersion: Zxids.ZERO }
      network.forgeNotification(id, from, { ...notification, state: from === leader ? 'LEADING' : 'FOLLOWING' })
    }
    return network.settle()
  }

  it.each([
    ['keeps a later write, because the last promise reports the fresh entry', {}, ['a', 'fresh', 'b']],
    ['loses a later write without the fence', faults['leader synchronizes a wiped voter at once'], ['a']],
  ])('%s', (_, options, kept) => {
    const network = new Network(ensembleOf([1, 2, 3, 4, 5]), options).start(1, 2, 3, 4, 5).elect()
    network.submit(5, 'a').settle().autoSync = false
    // Server 4 offers epoch 2 to servers 1 and 3. Only server 1 stores its promise, and then loses its disk.
    for (const id of [4, 1, 3]) restart(network, id, 4)
    for (const id of [4, 1]) expect([network.sync(id), network.settle().node(id).disk.acceptedEpoch]).toEqual([true, 2])
    network.node(1).disk = { ...emptyDisk, loss: { kind: 'Empty' } }
    // Server 4 does not notice the crash, and keeps counting the promise.
    network.step = (config, peer, event) =>
      peer.self === 4 && event.kind === 'Disconnected' && event.from === 1
        ? { state: peer, effects: [], clauses: [] }
        : step(config, peer, event)
    // Servers 1 and 3 return to leader 5. Servers 2, 3 and 5 are a quorum, and none has promised epoch 2.
    restart(network, 3, 5).autoSync = true
    if (needsFreshEntry(restart(network, 1, 5).node(5).peer)) network.submit(5, 'fresh').settle()
    expect(network.node(1).peer.service).toEqual({ kind: 'Follower', leader: 5, epoch: 1 })
    // Server 3 completes the quorum of promises for server 4. Servers 1, 2 and 5 commit another write.
    expect(restart(network, 3, 4).submit(5, 'b').settle().deliveredBy(5)).toContain('b')
    for (const id of [1, 2, 3, 4, 5]) network.crash(id)
    expect(network.settle().start(1, 3, 4).elect().deliveredBy(4)).toEqual(kept)
  })
})
