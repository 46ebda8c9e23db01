/** Helpers shared by followers and observers (OBS-1). */
import type { Effect } from '../effect.js'
import type { Failure } from '../election/suspects.js'
import { recordFailure } from '../election/suspects.js'
import type { LearnerMessage } from '../message.js'
import type { Learning, LearnerPhase, Peer } from '../state.js'
import type { ClauseId } from '../clause.js'
import type { Outcome } from '../step.js'
import { become } from '../step.js'
import type { Epoch } from '../zxid.js'

/** A peer in the FOLLOWING or OBSERVING state. */
export type LearnerPeer<T> = Peer<T, Learning<T>>

/** Returns whether the peer is a follower or an observer. */
export const isLearning = <T>(peer: Peer<T>): peer is LearnerPeer<T> =>
  peer.role.kind === 'Following' || peer.role.kind === 'Observing'

/** Returns the learner with its phase replaced. */
export const withPhase = <T>(peer: LearnerPeer<T>, phase: LearnerPhase<T>): LearnerPeer<T> => ({
  ...peer,
  role: { ...peer.role, phase },
})

/** Returns the learner as it starts to serve clients (SYNC-3). */
export const startServing = <T>(peer: LearnerPeer<T>, epoch: Epoch): LearnerPeer<T> => {
  const { kind, leader, finalVote } = peer.role
  const role: Learning<T> = {
    ...peer.role,
    phase: { kind: 'Broadcasting', epoch },
    // ELEC-8: servers that join later must see the new epoch in this server's vote.
    finalVote: { ...finalVote, vote: { ...finalVote.vote, peerEpoch: epoch } },
  }
  return { ...peer, role, service: { kind: kind === 'Observing' ? 'Observer' : 'Follower', leader, epoch } }
}

/** Returns the effect that sends a message to the leader. */
export const sendToLeader = <T>(peer: LearnerPeer<T>, message: LearnerMessage): Effect<T> => ({
  kind: 'Send',
  to: peer.role.leader,
  side: 'leader',
  message,
})

/**
 * Returns to LOOKING because the leader is stale, lost or violating the protocol. Records a failure if the leader has
 * not synchronized this server (ELEC-15).
 */
export const abandon = <T>(
  peer: LearnerPeer<T>,
  clauses: readonly ClauseId[],
  effects: readonly Effect<T>[] = [],
): Outcome<T, never> =>
  peer.role.phase.kind === 'Broadcasting'
    ? become(peer, { role: 'Looking' }, clauses, effects)
    : become(recordFailure(peer, peer.role.leader, 'Aborted'), { role: 'Looking' }, [...clauses, 'ELEC-15'], effects)

/** Returns to LOOKING and suspects the leader, because it is unreachable or has exceeded initLimit (ELEC-15). */
export const abandonUnresponsive = <T>(
  peer: LearnerPeer<T>,
  failure: Failure,
  clauses: readonly ClauseId[],
): Outcome<T, never> =>
  become(recordFailure(peer, peer.role.leader, failure), { role: 'Looking' }, [...clauses, 'ELEC-15'])
