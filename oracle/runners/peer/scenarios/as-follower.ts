/** The protocol steps of a scripted peer that follows the server under test. */
import type { Zxid } from '../../../../src/core/zxid.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { Packet } from '../../../../src/server/packet.js'
import type { ScriptedPeer } from './scripted-peer.js'
import type { PeerConnection } from './peer-connection.js'
import type { ScenarioHarness } from './harness.js'

type Role = 'participant' | 'observer'

/** Connects to the server under test and registers as a learner (DISC-1). */
export const join = async (
  harness: ScenarioHarness,
  peer: ScriptedPeer,
  role: Role = 'participant',
): Promise<PeerConnection> => {
  const connection = await harness.connectAs(peer)
  register(connection, peer, role)
  return connection
}

/** Sends FOLLOWERINFO with the peer's accepted epoch (DISC-1). */
export const register = (connection: PeerConnection, { accepted }: ScriptedPeer, role: Role = 'participant'): void =>
  connection.send({ type: 'FOLLOWERINFO', role, acceptedEpoch: accepted, configurationVersion: Zxids.ZERO })

/** Waits for LEADERINFO and responds with ACKEPOCH (DISC-4). */
export const promise = async (connection: PeerConnection, peer: ScriptedPeer): Promise<void> => {
  const { epoch } = await connection.waitFor('LEADERINFO')
  const isNew = epoch > peer.accepted
  peer.accepted = Math.max(epoch, peer.accepted)
  // -1 means that the peer had already promised this epoch, so this ACKEPOCH does not count toward the quorum.
  connection.send({ type: 'ACKEPOCH', currentEpoch: isNew ? peer.current : -1, lastZxid: peer.last })
}

/** Receives the leader's history and acknowledges NEWLEADER (SYNC-4, SYNC-2). */
export const catchUp = async (connection: PeerConnection, peer: ScriptedPeer): Promise<void> => {
  await receive(connection, peer, 'NEWLEADER')
  acknowledge(connection, peer)
}

/** Adopts the accepted epoch and acknowledges NEWLEADER (SYNC-2). */
export const acknowledge = (connection: PeerConnection, peer: ScriptedPeer): void => {
  peer.current = peer.accepted
  connection.send({ type: 'ACK', zxid: Zxids.newLeaderZxid(peer.current) })
}

/** Runs the whole learner handshake, up to UPTODATE, and returns the connection. */
export const follow = async (harness: ScenarioHarness, peer: ScriptedPeer): Promise<PeerConnection> => {
  const connection = await join(harness, peer)
  await promise(connection, peer)
  await catchUp(connection, peer)
  await receive(connection, peer, 'UPTODATE')
  return connection
}

/** Applies incoming packets to the peer's log until a packet of type `until` arrives. Returns that packet. */
export const receive = async (
  connection: PeerConnection,
  peer: ScriptedPeer,
  until: Packet['type'],
): Promise<Packet> => {
  for (;;) {
    const packet = await connection.next()
    if (packet.type === 'TRUNC') peer.truncate(packet.zxid)
    if (packet.type === 'SNAP') install(peer, packet.zxid)
    if ((packet.type === 'PROPOSAL' || packet.type === 'INFORM') && Zxids.isAfter(packet.entry.zxid, peer.last))
      peer.append(packet.entry)
    if (packet.type === until) return packet
  }
}

const install = (peer: ScriptedPeer, zxid: Zxid): void => {
  peer.base = zxid
  peer.log = []
}

/** A peer that follows the server under test. */
export interface Learner {
  readonly peer: ScriptedPeer
  readonly connection: PeerConnection
}

/** Forwards `count` writes to the leader. Every learner acknowledges each proposal and waits for its commit (BCAST-3). */
export const write = async (learners: readonly Learner[], count: number): Promise<void> => {
  for (let index = 0; index < count; index += 1) {
    // Only the first learner forwards the request.
    for (const { peer, connection } of learners.slice(0, 1)) forwardRequest(connection, peer)
    for (const { peer, connection } of learners) {
      await receive(connection, peer, 'PROPOSAL')
      connection.send({ type: 'ACK', zxid: peer.last })
    }
    for (const { peer, connection } of learners) await receive(connection, peer, 'COMMIT')
  }
}

/** Forwards a createSession request, which makes the leader propose a transaction (FWD-1). */
export const forwardRequest = (connection: PeerConnection, { id, last }: ScriptedPeer): void => {
  // The top byte of a session id is the server id. The last zxid makes the lower bits differ between requests.
  const sessionId = (BigInt(id) << 56n) | BigInt(last.epoch * 100_000 + last.counter)
  const request = { sessionId, cxid: 0, request: { op: 'createSession', timeoutMs: 40_000 }, ids: [] } as const
  connection.send({ type: 'REQUEST', request })
}
