/**
 * Apache ZooKeeper accepts a vote with any round or value, if the sender claims to be a voter. These tests send a
 * forged vote to such a server. The election must still succeed, even if the quorum needs that server (EDGE-2).
 */
import { describe, expect, it } from 'vitest'
import { step as uncheckedStep } from '../../src/core/peer.js'
import { rules } from '../../src/core/rules.js'
import type { Vote } from '../../src/core/vote.js'
import * as Zxids from '../../src/core/zxid.js'
import { checkedStep } from '../../src/server/peers/claims.js'
import { ensembleOf, Network } from '../core/support/network.js'

const APACHE = 1
const ZAB_SERVERS = [2, 3] as const
/** These servers are down, so the quorum needs all three other servers. */
const ABSENT = [4, 5] as const

const MAX_ROUND = 2n ** 63n - 1n
const ROUNDS = [-MAX_ROUND - 1n, 1n, 2n, 2n ** 48n + 1n, 2n ** 53n + 1n, MAX_ROUND - 1n, MAX_ROUND]

const impossible: Vote = { leader: ABSENT[0], zxid: Zxids.zxid(Zxids.MAX_EPOCH, 7), peerEpoch: Zxids.MAX_EPOCH }
const possible: Vote = { ...impossible, peerEpoch: Zxids.MAX_EPOCH - 1 }

/** Returns whether three of five servers elect a leader after one of them has accepted the forged vote. */
const canElect = (round: bigint, vote: Vote, zabStep: Network['step'] = checkedStep, epoch = 0): boolean => {
  const network = new Network(ensembleOf([APACHE, ...ZAB_SERVERS, ...ABSENT]), { rules })
  network.step = (config, peer, event) => (config.self === APACHE ? uncheckedStep : zabStep)(config, peer, event)
  for (const node of network.nodes.values()) node.disk = { ...node.disk, acceptedEpoch: epoch, currentEpoch: epoch }
  network.start(APACHE)
  network.forgeNotification(APACHE, ABSENT[0], { state: 'LOOKING', vote, round, configurationVersion: Zxids.ZERO })
  network.start(...ZAB_SERVERS)
  for (let attempt = 0; attempt < 5 && !network.elect(3).isServing(); attempt += 1)
    // Time out the servers that are waiting for an absent peer.
    for (const id of [APACHE, ...ZAB_SERVERS])
      if (network.node(id).peer.role.kind !== 'Looking') network.fire(id, 'phase.limit').settle()
  return network.isServing()
}

describe('an election in which an Apache ZooKeeper server has accepted a forged vote', () => {
  it.each(ROUNDS)('succeeds if the forged vote has round %s', (round) => {
    expect(canElect(round, possible)).toBe(true)
  })

  it('succeeds if the other servers lower the epoch of the forged vote, unless the vote has the maximum round', () => {
    expect(ROUNDS.filter((round) => !canElect(round, possible, checkedStep, 5))).toEqual([MAX_ROUND])
  })

  it('succeeds despite an impossible epoch in the vote, unless the vote also has the maximum round', () => {
    expect(ROUNDS.filter((round) => !canElect(round, impossible))).toEqual([MAX_ROUND])
  })

  it('would fail if the other servers simply ignored votes with an impossible epoch', () => {
    const ignoring: Network['step'] = (config, peer, event) =>
      event.kind === 'Notified' && event.notification.vote.peerEpoch === Zxids.MAX_EPOCH
        ? { state: peer, effects: [], clauses: [] }
        : checkedStep(config, peer, event)
    expect(canElect(2n, impossible, ignoring)).toBe(false)
  })
})

/** Returns whether server 1 joins a running ensemble although it receives a forged vote before every message. */
const canJoin = (peerEpoch: Zxids.Epoch): boolean => {
  const network = new Network(ensembleOf([1, 2, 3]))
  network.step = checkedStep
  network.start(2, 3)
  network.elect(3)
  network.start(1)
  const isLooking = (): boolean => network.node(1).peer.role.kind === 'Looking'
  for (let step = 0; step < 200 && isLooking(); step += 1) {
    const { round } = network.node(1).peer
    const vote: Vote = { leader: 2, zxid: Zxids.ZERO, peerEpoch }
    network.forgeNotification(1, 2, { state: 'LOOKING', vote, round, configurationVersion: Zxids.ZERO })
    if (!network.deliver((count) => (7 * step + 3) % count)) network.fire(1, 'election.resend')
  }
  return !isLooking()
}

describe('a continuous stream of forged votes', () => {
  it.each([0, Zxids.MAX_EPOCH - 1, Zxids.MAX_EPOCH])(
    'does not prevent a server from joining (forged epoch: %s)',
    (epoch) => {
      expect(canJoin(epoch)).toBe(true)
    },
  )
})
