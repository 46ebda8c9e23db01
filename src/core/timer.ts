/** The timers of a server and the state of its failure detector. */
import type { Timing } from './config.js'

/** The names of all timers. Setting a timer that is already running restarts it. */
export const timerNames = [
  /** Resends the notifications (ELEC-11). */
  'election.resend',
  /** Ends the wait for a better vote (ELEC-5). */
  'election.finalize',
  /** Limits discovery and synchronization to initLimit (LIVE-2). */
  'phase.limit',
  /** Makes the leader send PING and check its quorum every half tick (BCAST-8). */
  'leader.ping',
  /** Makes a leader or learner check for silent peers (BCAST-8). */
  'liveness',
  /** Makes a learner retry a failed connection to the leader. */
  'learner.reconnect',
] as const

/**
 * Identifies a timer. At most one timer per name runs at a time.
 *
 * @useDeclaredType
 */
export type TimerName = (typeof timerNames)[number]

/** The effect that starts or restarts a timer. The caller reports TimerFired after `afterMs` milliseconds. */
export interface SetTimer {
  readonly kind: 'SetTimer'
  /** If this timer is running, the caller cancels it first. */
  readonly timer: TimerName
  /** The delay in milliseconds. It may be fractional. */
  readonly afterMs: number
}

/** Returns the effect that starts the initLimit timeout for discovery and synchronization. */
export const initLimitTimer = ({ initLimit, tickTimeMs }: Timing): SetTimer => ({
  kind: 'SetTimer',
  timer: 'phase.limit',
  afterMs: initLimit * tickTimeMs,
})

/** Schedules the leader's next liveness check, after half of syncLimit (BCAST-8.1). */
export const leaderLivenessTimer = (timing: Timing): SetTimer => ({
  kind: 'SetTimer',
  timer: 'liveness',
  afterMs: leaderSyncLimitMs(timing) / 2,
})

/** Returns the syncLimit that a leader applies to its learners, in milliseconds. */
export const leaderSyncLimitMs = ({ leaderSyncLimit = 0, syncLimit, tickTimeMs }: Timing): number =>
  Math.max(leaderSyncLimit, syncLimit) * tickTimeMs

/** Schedules the next PING, after half a tick (BCAST-8). */
export const pingTimer = ({ tickTimeMs }: Timing): SetTimer => ({
  kind: 'SetTimer',
  timer: 'leader.ping',
  afterMs: tickTimeMs / 2,
})

/**
 * Schedules a learner's next liveness check (BCAST-8.3). The learner checks at short intervals until one interval
 * passes without a message from the leader. It then waits for the rest of syncLimit. A silent leader is therefore
 * detected at most one short interval after syncLimit.
 */
export const learnerLivenessTimer = ({ syncLimit, tickTimeMs }: Timing, activity: Activity): SetTimer => ({
  kind: 'SetTimer',
  timer: 'liveness',
  afterMs: (activity === 'silent' ? syncLimit - SHORT_CHECK_TICKS : SHORT_CHECK_TICKS) * tickTimeMs,
})

/** The short check interval, in ticks. It is much shorter than the half tick between PINGs. */
const SHORT_CHECK_TICKS = 1 / 50

/**
 * The number of liveness checks since the peer's last message: zero, one or two (BCAST-8). The peer times out at the
 * third check. A leader checks twice per syncLimit, so it disconnects a silent learner after 1 to 1.5 times syncLimit.
 */
export type Activity = 'active' | 'quiet' | 'silent'

/** Returns the activity after one more liveness check, or undefined if the peer has timed out. */
export const ageActivity = (activity: Activity): Activity | undefined => {
  switch (activity) {
    case 'active':
      return 'quiet'
    case 'quiet':
      return 'silent'
    case 'silent':
      return undefined
  }
}
