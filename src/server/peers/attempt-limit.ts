/**
 * Gives slow disks the time to start or join an epoch (LIVE-2). Until the server serves, each durable write restarts
 * the initLimit timer. Each timeout doubles the limit. Safety does not depend on when a timer fires.
 */
import type { Learner } from '../../core/state.js'
import { initLimitTimer } from '../../core/timer.js'
import type { ServerEffect } from '../effect.js'
import { type Outcome, outcome, type View } from '../part.js'

export interface AttemptLimit {
  /** The timeouts since the server last began or ceased to serve. */
  readonly timeouts: number
  /** A counter of progress at the last poll: the roles that the server has entered, plus its durable writes. */
  readonly steps: number
  /** The time by which a leader has postponed its next check of the joining learners. */
  readonly postponedMs: number
}

export const initial: AttemptLimit = { timeouts: 0, steps: 0, postponedMs: 0 }

/** Bounds the doubling, so that the server still detects a frozen peer soon after a long outage. */
const MAX_DOUBLED_MS = 60_000

const limitMs = ({ config }: View, { timeouts }: AttemptLimit): number => {
  const { afterMs } = initLimitTimer(config.core.timing)
  return Math.max(afterMs, Math.min(afterMs * 2 ** timeouts, MAX_DOUBLED_MS))
}

const timerOf = (view: View, limit: AttemptLimit): ServerEffect => ({
  kind: 'SetTimer',
  timer: 'phase.limit',
  afterMs: limitMs(view, limit),
})

/** Restarts the timer if an attempt has begun, or a write has completed, since the last poll. */
export const extendAttempt = (view: View, limit: AttemptLimit): Outcome<AttemptLimit> => {
  const { incarnation, nextToken, pending, role, service } = view.server.peer
  if (service.kind !== 'NotServing' || role.kind === 'Looking' || role.kind === 'Stopped') return outcome(limit)
  const steps = incarnation + nextToken - pending.length
  return steps === limit.steps ? outcome(limit) : outcome({ ...limit, steps }, [timerOf(view, limit)])
}

/**
 * Restarts the timer, if a serving leader gives a learner more time because earlier ones have timed out. A voter that
 * has only registered may be waiting for this timer to end the epoch (DISC-2), so it takes precedence. Otherwise
 * the core handles the timeout, and a failed attempt doubles the limit of the next one. If the host does not poll, the
 * server's own attempts keep the fixed limit.
 */
export const onTimeout = (view: View, limit: AttemptLimit): Outcome<AttemptLimit> => {
  const { peer } = view.server
  const timer = initLimitTimer(view.config.core.timing)
  const postponedMs = limit.postponedMs + timer.afterMs
  const isWaiting = joiningLearnersOf(peer).some(({ stage }) => stage.kind === 'Registered')
  const hasOverdueLearner = joiningLearnersOf(peer).some(({ isOverdue }) => isOverdue)
  if (hasOverdueLearner && !isWaiting && postponedMs < limitMs(view, limit))
    return outcome({ ...limit, postponedMs }, [timer])
  const isCounted = (peer.service.kind === 'NotServing' && peer.attempt !== undefined) || hasOverdueLearner
  return outcome({ ...limit, postponedMs: 0, timeouts: limit.timeouts + (isCounted ? 1 : 0) })
}

/** Returns whether `onTimeout` has restarted the timer. The caller then does not pass the event to the core. */
export const isPostponed = ({ postponedMs }: AttemptLimit): boolean => postponedMs > 0

const joiningLearnersOf = ({ role, service }: View['server']['peer']): readonly Learner[] =>
  role.kind === 'Leading' && service.kind === 'Leader'
    ? role.learners.filter(({ stage }) => stage.kind !== 'Synced')
    : []

/** Ends the doubling. An established leader keeps the timer, to check its joining learners once per initLimit. */
export const forgetTimeouts = (view: View, limit: AttemptLimit): Outcome<AttemptLimit> => {
  const next = { ...limit, timeouts: 0 }
  return outcome(next, limit.timeouts > 0 && view.server.peer.service.kind === 'Leader' ? [timerOf(view, next)] : [])
}
