/**
 * Gives slow disks the time to start or join an epoch (LIVE-2). Until the server serves, each durable write restarts
 * the initLimit timer. Each timeout doubles the limit. Safety does not depend on when a timer fires.
 */
import type { Learner } from '../core/state.js'
import { initLimitTimer } from '../core/timer.js'
import type { Server, Turn } from './state.js'

/** Bounds the doubling, so that the server still detects a frozen peer soon after a long outage. */
const MAX_DOUBLED_MS = 60_000

const limitMs = ({ config, server }: Turn): number => {
  const { afterMs } = initLimitTimer(config.core.timing)
  return Math.max(afterMs, Math.min(afterMs * 2 ** server.attemptLimit.timeouts, MAX_DOUBLED_MS))
}

const restartTimer = (turn: Turn): void =>
  void turn.effects.push({ kind: 'SetTimer', timer: 'phase.limit', afterMs: limitMs(turn) })

/** Restarts the timer if an attempt has begun, or a write has completed, since the last poll. */
export const extendAttempt = (turn: Turn): void => {
  const { attemptLimit, peer } = turn.server
  if (peer.service.kind !== 'NotServing' || peer.role.kind === 'Looking' || peer.role.kind === 'Stopped') return
  const steps = peer.incarnation + peer.nextToken - peer.pending.length
  if (steps === attemptLimit.steps) return
  turn.server.attemptLimit = { ...attemptLimit, steps }
  restartTimer(turn)
}

/**
 * Restarts the timer and returns true, if a serving leader gives a learner more time because earlier ones have timed
 * out. A voter that has only registered may be waiting for this timer to end the epoch (DISC-2), so it takes precedence.
 */
export const postponeTimeout = (turn: Turn): boolean => {
  const { attemptLimit, peer } = turn.server
  const timer = initLimitTimer(turn.config.core.timing)
  const postponedMs = attemptLimit.postponedMs + timer.afterMs
  const isWaiting = joiningLearnersOf(peer).some(({ stage }) => stage.kind === 'Registered')
  const postpones = hasOverdueLearner(peer) && !isWaiting && postponedMs < limitMs(turn)
  turn.server.attemptLimit = { ...attemptLimit, postponedMs: postpones ? postponedMs : 0 }
  if (postpones) turn.effects.push(timer)
  return postpones
}

const joiningLearnersOf = ({ role, service }: Server['peer']): readonly Learner[] =>
  role.kind === 'Leading' && service.kind === 'Leader'
    ? role.learners.filter(({ stage }) => stage.kind !== 'Synced')
    : []

const hasOverdueLearner = (peer: Server['peer']): boolean => joiningLearnersOf(peer).some(({ isOverdue }) => isOverdue)

/** Doubles the limit of the next attempt. If the host does not poll, the server's own attempts keep the fixed limit. */
export const countTimeout = ({ server }: Turn): void => {
  const { attemptLimit, peer } = server
  if ((peer.service.kind === 'NotServing' && peer.attempt !== undefined) || hasOverdueLearner(peer))
    server.attemptLimit = { ...attemptLimit, timeouts: attemptLimit.timeouts + 1 }
}

/** Ends the doubling. An established leader keeps the timer, to check its joining learners once per initLimit. */
export const forgetTimeouts = (turn: Turn): void => {
  const { attemptLimit, peer } = turn.server
  if (attemptLimit.timeouts === 0) return
  turn.server.attemptLimit = { ...attemptLimit, timeouts: 0 }
  if (peer.service.kind === 'Leader') restartTimer(turn)
}
