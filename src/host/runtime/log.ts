import type { EventAt, LogLevel } from '../../server/log-event.js'
import { pluralize } from '../../text/quantities.js'

/** A server's logger. Each line has a message and a stable event name. */
export type Log = { readonly [L in LogLevel]: (text: string, event: EventAt<L>) => void }

/** A logging function that takes the level as an argument. */
export type LogAtLevel = <L extends LogLevel>(level: L, text: string, event: EventAt<L>) => void

/** Returns a function that writes to `log` at any level. */
export const logAtLevel =
  (log: Log): LogAtLevel =>
  (level, text, event) =>
    log[level](text, event)

/** The event that reports dropped lines, by their highest level. */
export const DROPPED_EVENTS = { info: 'log.limited-info', warn: 'log.limited', error: 'log.limited-errors' } as const

/** A log that discards all lines. */
export const silentLog: Log = { info: () => undefined, warn: () => undefined, error: () => undefined }

/**
 * Returns a function that forwards at most one message per second and appends the number of suppressed messages. It is
 * for warnings that repeat under load, which would otherwise use up their event's share of the log.
 */
export const throttleMessages = (
  emit: (text: string) => void,
  nowMs = (): number => performance.now(),
): ((text: string) => void) => {
  let second = -1
  let suppressed = 0
  return (text) => {
    const current = Math.floor(nowMs() / 1000)
    if (current === second) {
      suppressed += 1
      return
    }
    emit(suppressed === 0 ? text : `${text}; ${pluralize(suppressed, 'earlier message')} suppressed`)
    second = current
    suppressed = 0
  }
}
