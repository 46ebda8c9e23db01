/**
 * Records traffic between scripted peers. The checker needs these messages, but the server under test never receives
 * them.
 */
import type { Entry } from '../../../../src/core/message.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { Transaction } from '../../../../src/service/transaction.js'
import { batchFor } from './as-leader.js'
import type { ScriptedPeer } from './scripted-peer.js'
import type { PeerLink, ScenarioHarness } from './harness.js'

/** A scripted follower and its link to a scripted leader. */
export interface Follower {
  readonly peer: ScriptedPeer
  readonly send: PeerLink
}

/**
 * Records the handshakes in which `peers` synchronize with `leader` in `epoch`. Unless the epoch is already
 * established, they must form a quorum with the leader.
 */
export const establishEpoch = (
  harness: ScenarioHarness,
  leader: ScriptedPeer,
  peers: readonly ScriptedPeer[],
  epoch: number,
): readonly Follower[] => {
  // A new epoch starts with an election. Each loop below then completes one phase for all followers.
  if (leader.current !== epoch) for (const peer of peers) harness.recordVote(leader, peer)
  leader.accepted = leader.current = epoch
  const followers = peers.map((peer) => ({ peer, send: harness.linkPeers(peer, leader) }))
  for (const { peer, send } of followers) {
    const { accepted: acceptedEpoch } = peer
    send(peer, { type: 'FOLLOWERINFO', role: 'participant', acceptedEpoch, configurationVersion: Zxids.ZERO })
  }
  for (const { peer, send } of followers) {
    send(leader, { type: 'LEADERINFO', epoch })
    // -1 means that the peer had already promised this epoch.
    send(peer, { type: 'ACKEPOCH', currentEpoch: epoch > peer.accepted ? peer.current : -1, lastZxid: peer.last })
  }
  for (const { peer, send } of followers) {
    send(leader, ...batchFor(leader, peer.last), { type: 'NEWLEADER', epoch })
    send(peer, { type: 'ACK', zxid: Zxids.newLeaderZxid(epoch) })
    peer.log = leader.log
    peer.accepted = peer.current = epoch
  }
  for (const { send } of followers) send(leader, { type: 'UPTODATE' })
  return followers
}

/** Records that the followers log and acknowledge a proposal. */
export const replicate = (leader: ScriptedPeer, followers: readonly Follower[], entry: Entry<Transaction>): void => {
  for (const { peer, send } of followers) {
    peer.append(entry)
    send(leader, { type: 'PROPOSAL', entry })
    send(peer, { type: 'ACK', zxid: entry.zxid })
  }
}

/** Records `count` transactions that the peers log and the leader commits. */
export const commitBetweenPeers = (leader: ScriptedPeer, followers: readonly Follower[], count: number): void => {
  for (let index = 0; index < count; index += 1) {
    const entry = leader.propose()
    replicate(leader, followers, entry)
    for (const { send } of followers) send(leader, { type: 'COMMIT', zxid: entry.zxid })
  }
}
