/**
 * Ends a discovery or synchronization that has stalled, long before `initLimit` would (LIVE-2).
 *
 * These phases have no heartbeats, so silence alone does not distinguish a frozen peer from a busy one. The limit is
 * therefore short only if a second sign of failure exists. It also doubles after each timeout, until the server serves.
 * A peer that needs up to `initLimit` thus gets that time after a few attempts.
 *
 * Safety does not depend on these limits, because a timer may fire at any time.
 */
import type { CoreConfig } from './config.js'
import type { ServerId } from './configuration.js'
import { isResendOverdue } from './election/overdue.js'
import { isCountedWith, isLeading } from './leader/learners.js'
import type { LearnerPeer } from './learner/learner.js'
import { isLearning } from './learner/learner.js'
import { onPhaseLimit } from './learner/liveness.js'
import { isVotingMember, quorumsOf } from './membership.js'
import type { Notification } from './message.js'
import type { Attempt, Peer } from './state.js'
import type { Outcome } from './step.js'
import { become, stay } from './step.js'
import { leaderSyncLimitMs } from './timer.js'

const MIN_LIMIT_MS = 1000

/** Records a LOOKING voter. It is stuck if one round lasts twice its wait for better votes. */
export const watchVoter = <T>({ timing }: CoreConfig, peer: Peer<T>, from: ServerId, sent: Notification): Peer<T> => {
  const { attempt } = peer
  if (attempt === undefined || sent.state !== 'LOOKING' || !isVotingMember(peer, from)) return peer
  const known = attempt.looking.get(from)
  const first =
    known !== undefined && known.round === sent.round ? known : { round: sent.round, sinceMs: attempt.ageMs }
  // Time advances only at polls, so a round must also span two of them.
  const stuckAfterMs = Math.max(2 * timing.finalizeWaitMs, timing.tickTimeMs / 2)
  const isVoterStuck = attempt.isVoterStuck || attempt.ageMs - first.sinceMs > stuckAfterMs
  return { ...peer, attempt: { ...attempt, looking: new Map([...attempt.looking, [from, first]]), isVoterStuck } }
}

/** Records progress, or ends the attempt or an overdue round. Waiting for this server's own disk counts as progress. */
export const onPolled = <T>(
  config: CoreConfig,
  peer: Peer<T>,
  hasProgressed: boolean,
  otherImplementations: readonly ServerId[],
): Outcome<T> => {
  if (peer.role.kind === 'Looking')
    return isResendOverdue(config, peer, peer.role, otherImplementations)
      ? become(peer, { role: 'Looking' }, ['ELEC-11'])
      : stay(peer)
  if (peer.service.kind !== 'NotServing' || peer.role.kind === 'Stopped') return stay(peer)
  const before = attemptOf(peer)
  const intervalMs = config.timing.tickTimeMs / 2
  const ageMs = before.ageMs + intervalMs
  if (hasProgressed || peer.pending.length > 0 || before.ageMs === 0)
    return stay({ ...peer, attempt: { ...before, ageMs, idleMs: 0, isVoterStuck: false } })
  const attempt: Attempt = { ...before, ageMs, idleMs: before.idleMs + intervalMs }
  const limit = limitMs(config, peer, attempt, otherImplementations)
  if (limit === undefined || attempt.idleMs < limit * attempt.backoff) return stay({ ...peer, attempt })
  const stalled: Peer<T> = { ...peer, attempt: { ...attempt, backoff: 2 * attempt.backoff } }
  return isLearning(stalled) ? onPhaseLimit(stalled) : become(stalled, { role: 'Looking' }, ['LIVE-2'])
}

const attemptOf = ({ attempt, incarnation }: Peer<unknown>): Attempt =>
  attempt !== undefined && attempt.incarnation === incarnation
    ? attempt
    : { incarnation, backoff: attempt?.backoff ?? 1, ageMs: 0, idleMs: 0, looking: new Map(), isVoterStuck: false }

/** Returns the time for which the first attempt may make no progress, or undefined if only initLimit applies. */
const limitMs = (
  config: CoreConfig,
  peer: Peer<unknown>,
  { isVoterStuck }: Attempt,
  otherImplementations: readonly ServerId[],
): number | undefined => {
  const { timing } = config
  if (isVoterStuck || lacksQuorum(config, peer)) return Math.max(timing.syncLimit * timing.tickTimeMs, MIN_LIMIT_MS)
  // An abandoned Apache ZooKeeper leader waits for its whole initLimit, so a wrong timeout would be expensive.
  if (!isLearning(peer) || otherImplementations.includes(peer.role.leader) || mayWaitLong(config, peer))
    return undefined
  // The leader may be waiting for a disk, so allow it the time that it allows a follower.
  return Math.max(leaderSyncLimitMs(timing), timing.minAckTimeoutMs)
}

/** Returns whether this server is elected, but too few voters are connected to it. */
const lacksQuorum = ({ rules }: CoreConfig, peer: Peer<unknown>): boolean =>
  isLeading(peer) &&
  !rules.premises['DISC-2.quorum'](
    quorumsOf(peer),
    isCountedWith(peer, () => true),
  )

/** Returns whether a healthy leader may be synchronizing other voters, or deferring a new epoch (DISC-2). */
const mayWaitLong = ({ rules }: CoreConfig, peer: LearnerPeer<unknown>): boolean => {
  const { finalVote, leader, phase } = peer.role
  if (phase.kind === 'AwaitingLeaderInfo') return peer.acceptedEpoch > finalVote.vote.peerEpoch
  const isEnough = rules.premises['SYNC-3.quorum'](quorumsOf(peer), (id) => id === peer.self || id === leader)
  return phase.kind === 'AwaitingUptodate' && !isEnough
}
