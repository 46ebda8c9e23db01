/**
 * Gives slow disks the time to start an epoch (LIVE-2). Until the server serves, each durable write restarts the
 * initLimit timer, and each timeout doubles it. Safety does not depend on when a timer fires.
 */
import { initLimitTimer } from '../core/timer.js'
import type { Turn } from './state.js'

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

/** Doubles the limit of the next attempt. A host that does not poll keeps the fixed limit. */
export const countTimeout = ({ server }: Turn): void => {
  const { attemptLimit, peer } = server
  if (peer.service.kind === 'NotServing' && peer.attempt !== undefined)
    server.attemptLimit = { ...attemptLimit, timeouts: attemptLimit.timeouts + 1 }
}

/** Ends the doubling. An established leader keeps the timer, to check its joining learners once per initLimit. */
export const forgetTimeouts = (turn: Turn): void => {
  const { attemptLimit, peer } = turn.server
  if (attemptLimit.timeouts === 0) return
  turn.server.attemptLimit = { ...attemptLimit, timeouts: 0 }
  if (peer.service.kind === 'Leader') restartTimer(turn)
}
