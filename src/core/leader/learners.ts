/** Helpers for the leader's state, and for its record of each learner. */
import type { ServerId } from '../configuration.js'
import type { Effect } from '../effect.js'
import { copyLeading, copyLearner, withRole } from '../fast-copy.js'
import type { LeaderMessage } from '../message.js'
import type { LeaderPhase, Leading, Learner, LearnerStage, Peer } from '../state.js'
import type { Epoch, Zxid } from '../zxid.js'
import { newLeaderZxid } from '../zxid.js'

/** A peer in the LEADING state. */
export type Leader<T> = Peer<T, Leading>

/** Returns whether the peer is a prospective or established leader. */
export const isLeading = <T>(peer: Peer<T>): peer is Leader<T> => peer.role.kind === 'Leading'

/** Returns the leader with its phase replaced. */
export const withLeaderPhase = <T>(peer: Leader<T>, phase: LeaderPhase): Leader<T> =>
  withRole(peer, copyLeading(peer.role, { phase, learners: peer.role.learners, ownAck: peer.role.ownAck }))

/** Returns the leader with a new zxid for the durable end of its own log. */
export const withOwnAck = <T>(peer: Leader<T>, ownAck: Zxid): Leader<T> =>
  withRole(peer, copyLeading(peer.role, { phase: peer.role.phase, learners: peer.role.learners, ownAck }))

/** Returns the leader with its learners replaced. */
export const withLearners = <T>(peer: Leader<T>, learners: readonly Learner[]): Leader<T> =>
  withRole(peer, copyLeading(peer.role, { phase: peer.role.phase, learners, ownAck: peer.role.ownAck }))

/** Returns the learner with this id, if any. */
export const learnerOf = (role: Leading, id: ServerId): Learner | undefined =>
  role.learners.find((learner) => learner.id === id)

/** Adds the learner, or replaces the one with the same id. */
export const withLearner = <T>(peer: Leader<T>, learner: Learner): Leader<T> => {
  const { learners } = peer.role
  const index = learners.findIndex(({ id }) => id === learner.id)
  return withLearners(peer, index < 0 ? [...learners, learner] : learners.with(index, learner))
}

/** Records the learner's progress. */
export const withStage = <T>(peer: Leader<T>, learner: Learner, stage: LearnerStage): Leader<T> =>
  withLearner(peer, copyLearner(learner, { stage }))

/** Removes the learner with this id. */
export const withoutLearner = <T>(peer: Leader<T>, id: ServerId): Leader<T> =>
  withLearners(
    peer,
    peer.role.learners.filter((learner) => learner.id !== id),
  )

/** Returns the leader as it starts to broadcast and to serve clients (SYNC-3). */
export const establish = <T>(peer: Leader<T>, epoch: Epoch): Leader<T> => {
  const { finalVote } = peer.role
  const role: Leading = {
    ...peer.role,
    phase: { kind: 'Broadcasting', epoch, lastProposed: newLeaderZxid(epoch) },
    // ELEC-8: servers that join later must see the new epoch in the leader's vote.
    finalVote: { ...finalVote, vote: { ...finalVote.vote, peerEpoch: epoch } },
    lagMark: newLeaderZxid(epoch),
  }
  return { ...peer, role, service: { kind: 'Leader', epoch } }
}

/** Returns whether the learner has been sent its sync batch, and so receives every new transaction (SYNC-7). */
export const isInForwardingSet = ({ stage }: Learner): boolean =>
  stage.kind === 'Synchronizing' || stage.kind === 'Synced'

/**
 * Returns a predicate for quorum checks. It accepts the leader, and every voting follower that satisfies `hasStage`
 * (OBS-1).
 */
export const isCountedWith =
  (peer: Leader<unknown>, hasStage: (learner: Learner) => boolean) =>
  (server: ServerId): boolean =>
    server === peer.self ||
    peer.role.learners.some((learner) => learner.isCounted && learner.id === server && hasStage(learner))

/** Returns the effect that sends a message to a learner. */
export const send = <T>(to: ServerId, message: LeaderMessage<T>): Effect<T> => ({
  kind: 'Send',
  to,
  side: 'learner',
  message,
})

/** Returns the effect that closes a learner's connection. */
export const disconnect = <T>(from: ServerId): Effect<T> => ({ kind: 'Disconnect', from, side: 'learner' })
