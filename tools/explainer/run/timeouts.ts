/** Finds the timeout that a server is waiting for, so that the page can show it running down and expiring. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Timing } from '../../../src/core/config.js'
import type { Peer } from '../../../src/core/peer.js'
import type { Activity } from '../../../src/core/timer.js'
import { ageActivity, initLimitTimer, leaderLivenessTimer, learnerLivenessTimer } from '../../../src/core/timer.js'
import type { Frame, ServerFrame } from './frame.js'
import { hasQuorum } from './status.js'

/** The timers that change a server's role or close a connection. The others only repeat a message. */
const SHOWN_TIMERS = ['liveness', 'phase.limit', 'election.finalize'] as const
type ShownTimer = (typeof SHOWN_TIMERS)[number]

export type Timeout =
  | { readonly kind: 'running'; readonly timer: ShownTimer; readonly expiresAtMs: number; readonly durationMs: number }
  | { readonly kind: 'expired'; readonly timer: ShownTimer }

/**
 * Returns the timeout that expires in this frame, or else the one that is running down. Heartbeats constantly restart
 * the timeouts of a healthy ensemble, so those are omitted.
 */
export const timeoutOf = ({ id, isUp, isPaused, state, config }: ServerFrame, frame: Frame): Timeout | undefined => {
  if (!isUp || isPaused || state === undefined || config === undefined) return undefined
  const expired = SHOWN_TIMERS.find((timer) =>
    frame.handled.some(({ server, event }) => server === id && event.kind === 'TimerFired' && event.timer === timer),
  )
  if (expired !== undefined) return { kind: 'expired', timer: expired }
  const wait = waitOf(state.peer, config.core.timing, frame)
  const dueMs = frame.pendingEvents.find(
    (pending) => pending.kind === 'timer' && pending.server === id && pending.timer === wait?.timer,
  )?.atMs
  if (wait === undefined || dueMs === undefined) return undefined
  return { kind: 'running', timer: wait.timer, expiresAtMs: dueMs + wait.extraMs, durationMs: wait.durationMs }
}

interface Wait {
  readonly timer: ShownTimer
  readonly durationMs: number
  /** The time from the timer's next firing to the timeout. A silent peer times out only at the third check. */
  readonly extraMs: number
}

/** Returns what a server waits for: a better vote, or a peer whose messages cannot arrive. */
const waitOf = (peer: Peer<unknown>, timing: Timing, frame: Frame): Wait | undefined => {
  const { self, role } = peer
  const initLimit: Wait = { timer: 'phase.limit', durationMs: initLimitTimer(timing).afterMs, extraMs: 0 }
  const syncLimitMs = timing.syncLimit * timing.tickTimeMs
  switch (role.kind) {
    case 'Stopped':
      return undefined
    case 'Looking':
      return { timer: 'election.finalize', durationMs: timing.finalizeWaitMs, extraMs: 0 }
    case 'Following':
    case 'Observing': {
      if (canReach(role.leader, self, frame)) return undefined
      if (role.phase.kind !== 'Broadcasting') return initLimit
      const extraMs = remainingChecksMs(role.activity, (activity) => learnerLivenessTimer(timing, activity).afterMs)
      return { timer: 'liveness', durationMs: syncLimitMs, extraMs }
    }
    case 'Leading': {
      if (role.phase.kind !== 'Broadcasting') return hasQuorum(peer, frame) ? undefined : initLimit
      const checkMs = leaderLivenessTimer(timing).afterMs
      const waits = role.learners
        .filter(({ id, stage }) => stage.kind === 'Synced' && !canReach(id, self, frame))
        .map(({ activity }) => remainingChecksMs(activity, () => checkMs))
      if (waits.length === 0) return undefined
      return {
        timer: 'liveness',
        durationMs: syncLimitMs + checkMs,
        extraMs: waits.reduce((one, other) => Math.min(one, other)),
      }
    }
  }
}

/** Returns the time from the next liveness check to the one at which a silent peer times out. */
const remainingChecksMs = (activity: Activity, intervalMs: (activity: Activity) => number): number => {
  const next = ageActivity(activity)
  return next === undefined ? 0 : intervalMs(next) + remainingChecksMs(next, intervalMs)
}

/** Returns whether `from` is running and its packets can arrive at `to`. */
const canReach = (from: ServerId, to: ServerId, { servers, cuts }: Frame): boolean =>
  servers.some(({ id, isUp, isPaused }) => id === from && isUp && !isPaused) &&
  !cuts.some((cut) => cut.port === 'quorum' && cut.from === from && cut.to === to)
