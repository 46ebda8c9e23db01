/**
 * Ends a discovery or synchronization that has stalled, long before `initLimit` would (LIVE-2).
 *
 * These phases have no heartbeats, so silence alone does not distinguish a frozen peer from a busy one. The limit is
 * therefore short only if a second sign of failure exists. It also doubles after each timeout, until the server serves.
 * A peer that needs up to `initLimit` thus gets that time after a few attempts.
 *
 * Safety does not depend on these limits, because the core allows a timer to fire at any time.
 */
import type { CoreConfig } from '../core/config.js'
import { isCountedWith, isLeading } from '../core/leader/learners.js'
import { isLearning, type LearnerPeer } from '../core/learner/learner.js'
import { isVotingMember, quorumSystems } from '../core/membership.js'
import type { Peer } from '../core/state.js'
import { leaderSyncLimitMs } from '../core/timer.js'
import type { Notified, Polled } from './event.js'
import { baseLimits } from './limits.js'
import { runCore } from './replica.js'
import type { Attempt, Server, Turn } from './state.js'

/** Records a LOOKING voter. It is stuck if one round lasts twice its wait for better votes. */
export const watchVoter = ({ config, now, server }: Turn, { from, notification: { round, state } }: Notified): void => {
  const attempt = attemptOf(server)
  if (attempt === undefined || state !== 'LOOKING' || !isVotingMember(server.peer, from)) return
  const first = attempt.looking.get(from)
  if (first?.round !== round)
    server.attempt = { ...attempt, looking: new Map(attempt.looking).set(from, { round, sinceMs: now.monotonicMs }) }
  else if (now.monotonicMs - first.sinceMs > 2 * config.core.timing.finalizeWaitMs)
    server.attempt = { ...attempt, isVoterStuck: true }
}

/** Records progress, or ends the attempt. Waiting for this server's own disk counts as progress. */
export const checkStall = (turn: Turn, { isInputPaused, transferredBytes }: Polled): void => {
  const { config, server } = turn
  const attempt = attemptOf(server)
  if (attempt === undefined) return
  const hasProgressed = transferredBytes !== attempt.transferredBytes || server.peer.pending.length > 0 || isInputPaused
  server.attempt = hasProgressed
    ? { ...attempt, transferredBytes, idleMs: 0, isVoterStuck: false }
    : { ...attempt, idleMs: attempt.idleMs + config.tickTimeMs / 2 }
  if (server.attempt.idleMs < limitMs(config.core, server) * 2 ** server.stalls) return
  server.stalls += 1
  runCore(turn, { kind: 'TimerFired', timer: 'phase.limit' })
}

/** Returns the current attempt, or undefined while the server elects a leader or serves. */
const attemptOf = ({ attempt, peer }: Server): Attempt | undefined => {
  if (peer.service.kind !== 'NotServing' || !(isLeading(peer) || isLearning(peer))) return undefined
  if (attempt?.incarnation === peer.incarnation) return attempt
  return { incarnation: peer.incarnation, transferredBytes: 0, idleMs: 0, looking: new Map(), isVoterStuck: false }
}

/** Returns the time for which the first attempt may make no progress. */
const limitMs = (config: CoreConfig, { attempt, otherImplementations, peer }: Server): number => {
  const { timing } = config
  if (attempt?.isVoterStuck === true || lacksQuorum(config, peer))
    return Math.max(timing.syncLimit * timing.tickTimeMs, baseLimits.intervalMs)
  // An abandoned Apache ZooKeeper leader waits for its whole initLimit, so a wrong timeout would be expensive.
  if (!isLearning(peer) || otherImplementations.includes(peer.role.leader) || mayWaitLong(config, peer)) return Infinity
  // The leader may be waiting for a disk, so allow it the time that it allows a follower.
  return Math.max(leaderSyncLimitMs(timing), timing.minAckTimeoutMs)
}

/** Returns whether this server is elected, but too few voters are connected to it. */
const lacksQuorum = ({ rules }: CoreConfig, peer: Peer<unknown>): boolean =>
  isLeading(peer) &&
  !rules.premises['DISC-2.quorum'](
    quorumSystems(peer),
    isCountedWith(peer, () => true),
  )

/** Returns whether a healthy leader may be synchronizing other voters, or deferring a new epoch (DISC-2). */
const mayWaitLong = ({ rules }: CoreConfig, peer: LearnerPeer<unknown>): boolean => {
  const { finalVote, leader, phase } = peer.role
  if (phase.kind === 'AwaitingLeaderInfo') return peer.acceptedEpoch > finalVote.vote.peerEpoch
  const isEnough = rules.premises['SYNC-3.quorum'](quorumSystems(peer), (id) => id === peer.self || id === leader)
  return phase.kind === 'AwaitingUptodate' && !isEnough
}
