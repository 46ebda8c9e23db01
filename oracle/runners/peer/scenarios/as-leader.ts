/** The protocol steps of a scripted peer that leads the server under test. */
import type { Entry } from '../../../../src/core/message.js'
import type { Zxid } from '../../../../src/core/zxid.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { Packet } from '../../../../src/server/packet.js'
import type { Transaction } from '../../../../src/service/transaction.js'
import type { ScriptedPeer } from './scripted-peer.js'
import type { PeerConnection } from './peer-connection.js'
import type { ScenarioHarness } from './harness.js'

/**
 * Runs discovery for `epoch` (DISC-1 to DISC-4). Returns the connection and the last zxid that the learner reported.
 */
export const discover = async (
  harness: ScenarioHarness,
  leader: ScriptedPeer,
  epoch: number,
): Promise<readonly [PeerConnection, Zxid]> => {
  const isAlreadyLeading = leader.current === epoch
  const connection = await acceptLearner(harness, leader, isAlreadyLeading)
  offer(connection, leader, epoch)
  const { lastZxid } = await connection.waitFor('ACKEPOCH')
  return [connection, lastZxid]
}

/**
 * Elects `leader` and waits for the server under test to send FOLLOWERINFO. Returns the connection.
 * @param isSettled whether the other peers already follow `leader`
 */
export const acceptLearner = async (
  harness: ScenarioHarness,
  leader: ScriptedPeer,
  isSettled = false,
): Promise<PeerConnection> => {
  harness.elect(leader, harness.peers, isSettled)
  const connection = await harness.acceptAs(leader)
  await connection.waitFor('FOLLOWERINFO')
  return connection
}

/** Raises the leader's accepted epoch to `epoch` and sends LEADERINFO (DISC-3). */
export const offer = (connection: PeerConnection, leader: ScriptedPeer, epoch: number): void => {
  leader.accepted = Math.max(leader.accepted, epoch)
  connection.send({ type: 'LEADERINFO', epoch })
}

/** Returns the packets that make a learner's history match the leader's (SYNC-4 to SYNC-6). */
export const batchFor = (leader: ScriptedPeer, learnerEnd: Zxid, isSnapshot = false): readonly Packet[] => {
  if (isSnapshot) return [{ type: 'SNAP', zxid: leader.last, snapshot: leader.database }]
  // The last zxid that both histories share. The learner receives all later entries.
  const point = leader.pointAt(learnerEnd)
  return [
    isPrefix(leader, learnerEnd) ? { type: 'DIFF', zxid: leader.last } : { type: 'TRUNC', zxid: point },
    ...leader.after(point).flatMap((entry): readonly Packet[] => [
      { type: 'PROPOSAL', entry },
      { type: 'COMMIT', zxid: entry.zxid },
    ]),
  ]
}

/** A learner at ⟨e, 0⟩ has the initial history of e, which scripted leaders always keep (SYNC-6). */
const isPrefix = (leader: ScriptedPeer, learnerEnd: Zxid): boolean =>
  learnerEnd.counter === 0 || Zxids.equals(leader.pointAt(learnerEnd), learnerEnd)

/** Returns true if SYNC-4 allows DIFF or TRUNC. It requires SNAP if the histories diverge across epochs. */
export const canAvoidSnapshot = (leader: ScriptedPeer, learnerEnd: Zxid): boolean =>
  isPrefix(leader, learnerEnd) || Zxids.isAfter(learnerEnd, leader.last)

/** Sends the sync batch, followed by NEWLEADER (SYNC-1). */
export const synchronize = (
  connection: PeerConnection,
  leader: ScriptedPeer,
  learnerEnd: Zxid,
  isSnapshot = false,
): void => {
  leader.current = leader.accepted
  connection.send(...batchFor(leader, learnerEnd, isSnapshot))
  connection.send({ type: 'NEWLEADER', epoch: leader.current })
}

/** Runs the whole leader handshake, up to UPTODATE, and returns the connection. */
export const lead = async (harness: ScenarioHarness, leader: ScriptedPeer, epoch: number): Promise<PeerConnection> => {
  const [connection, end] = await discover(harness, leader, epoch)
  synchronize(connection, leader, end)
  await connection.waitFor('ACK')
  connection.send({ type: 'UPTODATE' })
  return connection
}

/** Proposes `count` transactions and waits for their acknowledgements. Returns the proposals. */
export const propose = async (
  connection: PeerConnection,
  leader: ScriptedPeer,
  count: number,
): Promise<readonly Entry<Transaction>[]> => {
  const entries = Array.from({ length: count }, () => leader.propose())
  connection.send(...entries.map((entry): Packet => ({ type: 'PROPOSAL', entry })))
  await waitForAck(connection, leader.last)
  return entries
}

/** Proposes `count` transactions, waits for their acknowledgements and commits them (BCAST-1 to BCAST-5). */
export const write = async (connection: PeerConnection, leader: ScriptedPeer, count: number): Promise<void> => {
  const entries = await propose(connection, leader, count)
  connection.send(...entries.map(({ zxid }): Packet => ({ type: 'COMMIT', zxid })))
}

/**
 * Sends `count` proposals that only the server under test logs, and returns them. This simulates a leader that crashes
 * before logging its own proposals.
 */
export const leaveUncommittedTail = async (
  connection: PeerConnection,
  leader: ScriptedPeer,
  count: number,
): Promise<readonly Entry<Transaction>[]> => {
  const end = leader.last
  const entries = await propose(connection, leader, count)
  leader.truncate(end)
  return entries
}

/** Waits for an ACK of `zxid` or a later zxid. One ACK may cover several proposals. */
const waitForAck = async (connection: PeerConnection, zxid: Zxid): Promise<void> => {
  for (let last = Zxids.ZERO; Zxids.isBefore(last, zxid);) last = (await connection.waitFor('ACK')).zxid
}
