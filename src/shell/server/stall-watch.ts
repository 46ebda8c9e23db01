/**
 * Ends a discovery or synchronization that has stalled, long before `initLimit` would (LIVE-2).
 *
 * These phases have no heartbeats, so silence alone does not distinguish a frozen peer from a busy one. The limit is
 * therefore short only if a second sign of failure exists. It also doubles after each timeout, until the server serves.
 * A peer that needs up to `initLimit` thus gets that time after a few attempts.
 *
 * Safety does not depend on these limits, because the core allows a timer to fire at any time.
 */
import type { CoreConfig } from '../../core/config.js'
import type { ServerId } from '../../core/configuration.js'
import { isCountedWith, isLeading } from '../../core/leader/learners.js'
import { isLearning, type LearnerPeer } from '../../core/learner/learner.js'
import { isVotingMember, quorumSystems } from '../../core/membership.js'
import type { Notification } from '../../core/message.js'
import type { Peer } from '../../core/state.js'
import { leaderSyncLimitMs } from '../../core/timer.js'
import type { Round } from '../../core/vote.js'
import type { Limits } from '../../configuration/limits.js'
import type { QuorumPort } from '../network/quorum-port.js'

export interface StallWatchOptions {
  readonly config: CoreConfig
  readonly limits: Limits
  readonly peer: () => Peer<unknown>
  readonly quorum: Pick<QuorumPort, 'isInputPaused' | 'transferredBytes'>
  readonly isOtherImplementation: (id: ServerId) => boolean
  /** Fires the core's `initLimit` timer. */
  readonly expire: () => void
}

/** The time in one role, from the end of an election until the server serves. */
class Attempt {
  transferredBytes = 0
  /** The time without progress. It counts checks instead of reading a clock, so a pause of the process does not count. */
  idleMs = 0
  /** When each voter was first seen LOOKING in its current round. */
  readonly looking = new Map<ServerId, { readonly round: Round; readonly sinceMs: number }>()
  /** True if, since the last progress, a voter has failed to find a leader. A live leader would have responded to it. */
  isVoterStuck = false

  constructor(readonly incarnation: number) {}
}

export class StallWatch {
  private attempt: Attempt | undefined
  /** The number of timeouts since the server last served. */
  private timeouts = 0
  private readonly timer: NodeJS.Timeout

  constructor(private readonly options: StallWatchOptions) {
    const intervalMs = options.config.timing.tickTimeMs / 2
    this.timer = setInterval(() => this.check(intervalMs), intervalMs).unref()
  }

  /** Call for each election notification. A voter is stuck if one round lasts twice its wait for better votes. */
  onNotification(from: ServerId, { round, state }: Notification): void {
    const { config, peer } = this.options
    const attempt = this.currentAttempt()
    if (attempt === undefined || state !== 'LOOKING' || !isVotingMember(peer(), from)) return
    const first = attempt.looking.get(from)
    if (first?.round !== round) attempt.looking.set(from, { round, sinceMs: performance.now() })
    else attempt.isVoterStuck ||= performance.now() - first.sinceMs > 2 * config.timing.finalizeWaitMs
  }

  stop(): void {
    clearInterval(this.timer)
  }

  /** Returns undefined while the server elects a leader or serves. */
  private currentAttempt(): Attempt | undefined {
    const peer = this.options.peer()
    if (peer.service.kind !== 'NotServing' || !(isLeading(peer) || isLearning(peer))) return undefined
    if (this.attempt?.incarnation !== peer.incarnation) this.attempt = new Attempt(peer.incarnation)
    return this.attempt
  }

  /** Records progress, or ends the attempt. Waiting for this server's own disk counts as progress. */
  private check(elapsedMs: number): void {
    const { expire, quorum } = this.options
    const [peer, attempt] = [this.options.peer(), this.currentAttempt()]
    if (peer.service.kind !== 'NotServing') this.timeouts = 0
    if (attempt === undefined) return
    const transferredBytes = quorum.transferredBytes()
    const hasProgressed =
      transferredBytes !== attempt.transferredBytes || peer.pending.length > 0 || quorum.isInputPaused()
    attempt.transferredBytes = transferredBytes
    attempt.idleMs = hasProgressed ? 0 : attempt.idleMs + elapsedMs
    if (hasProgressed) attempt.isVoterStuck = false
    if (attempt.idleMs < this.limitMs(peer, attempt) * 2 ** this.timeouts) return
    this.timeouts += 1
    expire()
  }

  /** Returns the time for which the first attempt may make no progress. */
  private limitMs(peer: Peer<unknown>, { isVoterStuck }: Attempt): number {
    const { config, isOtherImplementation, limits } = this.options
    const { timing } = config
    if (isVoterStuck || lacksQuorum(config, peer))
      return Math.max(timing.syncLimit * timing.tickTimeMs, limits.intervalMs)
    // An abandoned Apache ZooKeeper leader waits for its whole initLimit, so a wrong timeout would be expensive.
    if (!isLearning(peer) || isOtherImplementation(peer.role.leader) || mayWaitLong(config, peer)) return Infinity
    // The leader may be waiting for a disk, so allow it the time that it allows a follower.
    return Math.max(leaderSyncLimitMs(timing), timing.minAckTimeoutMs)
  }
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
