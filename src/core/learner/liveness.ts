/** Failure detection at a learner: connection retries (DISC-1), synchronization timeouts (LIVE-2) and heartbeats. */
import type { CoreConfig } from '../config.js'
import type { Learning } from '../state.js'
import type { Outcome } from '../step.js'
import { outcome, stay } from '../step.js'
import { ageActivity, initLimitTimer, learnerLivenessTimer } from '../timer.js'
import type { Zxid } from '../zxid.js'
import type { LearnerPeer } from './learner.js'
import { abandon, abandonUnresponsive, sendToLeader, withPhase } from './learner.js'

/**
 * Handles a lost connection to the leader (DISC-1.3). Before LEADERINFO, the learner retries because the leader may not
 * be ready. After LEADERINFO or the last retry, it returns to LOOKING.
 */
export const onLeaderDisconnected = <T>(config: CoreConfig, peer: LearnerPeer<T>): Outcome<T> => {
  const { phase } = peer.role
  if (phase.kind !== 'Connecting' && phase.kind !== 'AwaitingLeaderInfo') return abandon(peer, ['BCAST-8'])
  if (phase.attemptsLeft === 0) return abandonUnresponsive(peer, 'Unreachable', ['DISC-1'])
  return outcome(
    withPhase(peer, { kind: 'Connecting', attemptsLeft: phase.attemptsLeft - 1 }),
    [{ kind: 'SetTimer', timer: 'learner.reconnect', afterMs: config.timing.reconnectDelayMs }],
    ['DISC-1'],
  )
}

/** Retries the connection to the leader (DISC-1). */
export const onReconnectTimer = <T>(peer: LearnerPeer<T>): Outcome<T> =>
  peer.role.phase.kind === 'Connecting'
    ? outcome(peer, [{ kind: 'Connect', to: peer.role.leader }], ['DISC-1'])
    : stay(peer)

/** Abandons a leader that has not synchronized this server within initLimit (LIVE-2). */
export const onPhaseLimit = <T>(peer: LearnerPeer<T>): Outcome<T> => {
  const { kind } = peer.role.phase
  // Synchronization has finished, so the timeout no longer applies.
  if (kind === 'Broadcasting') return stay(peer)
  return abandonUnresponsive(peer, 'TimedOut', kind === 'Connecting' ? ['DISC-1'] : ['DISC-1', 'SYNC-1'])
}

/**
 * Restarts the initLimit timer while the sync batch is arriving (LIVE-2). The learner then has a full initLimit to
 * persist the batch.
 */
export const onBatchProgress = <T>({ timing }: CoreConfig, peer: LearnerPeer<T>): Outcome<T> => {
  const { kind } = peer.role.phase
  return kind === 'AwaitingSync' || kind === 'Receiving'
    ? outcome(peer, [initLimitTimer(timing)], ['LIVE-2'])
    : stay(peer)
}

/** Marks the leader as active. Every message counts as a heartbeat (BCAST-8). */
export const markActive = <T>({ timing }: CoreConfig, peer: LearnerPeer<T>): Outcome<T, Learning<T>> => {
  const { activity } = peer.role
  if (activity === 'active') return stay(peer)
  const active: LearnerPeer<T> = { ...peer, role: { ...peer.role, activity: 'active' } }
  // In the `silent` state, the next liveness check is up to syncLimit away. Switch back to the short interval, so that
  // a new failure is detected in time.
  return activity === 'silent' ? outcome(active, [learnerLivenessTimer(timing, 'active')], ['BCAST-8']) : stay(active)
}

/** Replies to the leader's heartbeat, once this server has acknowledged NEWLEADER. */
export const onPing = <T>(peer: LearnerPeer<T>, zxid: Zxid): Outcome<T> => {
  const { phase } = peer.role
  return phase.kind === 'Broadcasting' || phase.kind === 'AwaitingUptodate'
    ? outcome(peer, [sendToLeader(peer, { type: 'PING', zxid })], ['BCAST-8'])
    : stay(peer)
}

/** Abandons a leader that has been silent for syncLimit (BCAST-8.3, LIVE-3). */
export const onLivenessTimer = <T>(config: CoreConfig, peer: LearnerPeer<T>): Outcome<T> => {
  const activity = ageActivity(peer.role.activity)
  return activity === undefined
    ? abandon(peer, ['BCAST-8'])
    : outcome(
        { ...peer, role: { ...peer.role, activity } },
        [learnerLivenessTimer(config.timing, activity)],
        ['BCAST-8'],
      )
}
