/**
 * Detects pauses of the process, such as SIGSTOP, swapping or a VM migration. Client heartbeats may still be waiting in
 * socket buffers or on learners. The server must receive them before it expires any session. SESS-2.
 */
import type { View } from '../part.js'

/** Both times are on the monotonic clock. */
export interface ProcessPauses {
  /** The time at which the last timer fired. */
  readonly timerFiredMs: number
  /** The time at which the last pause ended. */
  readonly resumedAtMs: number
}

export const initial: ProcessPauses = { timerFiredMs: 0, resumedAtMs: 0 }

/**
 * A leader assumes that its process was paused if no timer fires for this many ticks. Its PING timer normally fires
 * every half tick.
 */
const MAX_LEADER_GAP_TICKS = 3 / 4
/** The pause threshold for other servers, which check their local sessions every tick. */
const MAX_GAP_TICKS = 5 / 4
/**
 * The minimum interval between two recorded pauses. Without it, an overloaded server could postpone session expiry
 * forever.
 */
const MIN_PAUSE_INTERVAL_TICKS = 5

/** Detects a pause from the time since the last timer. Timers fire regularly, regardless of traffic. */
export const onTimerFired = (
  { config: { tickTimeMs }, now: { monotonicMs }, server }: View,
  { resumedAtMs, timerFiredMs }: ProcessPauses,
): ProcessPauses => {
  const maxGapTicks = server.service.kind === 'Leader' ? MAX_LEADER_GAP_TICKS : MAX_GAP_TICKS
  const wasPaused = monotonicMs - timerFiredMs > maxGapTicks * tickTimeMs
  const isNew = monotonicMs - resumedAtMs > MIN_PAUSE_INTERVAL_TICKS * tickTimeMs
  return { timerFiredMs: monotonicMs, resumedAtMs: wasPaused && isNew ? monotonicMs : resumedAtMs }
}

/** Returns true if a tick has passed since the last pause. By then every learner has listed its active sessions. */
export const canExpireSessions = ({ config, now }: View, { resumedAtMs }: ProcessPauses): boolean =>
  now.monotonicMs - resumedAtMs >= config.tickTimeMs
