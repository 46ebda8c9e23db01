/** Counts and logs the end of every session, connection, lease and role. */
import type { StatisticsRecorder } from '../../admin/client-statistics.js'
import type { Limits } from '../../configuration/limits.js'
import type { LogLine } from '../../server/log-event.js'
import { type Ending, lineOf, REASONS } from '../../server/reason.js'
import { DROPPED_EVENTS, type Log, logAtLevel } from './log.js'
import { pluralize } from '../../text/quantities.js'

/** The log of a running server. */
export interface EndingLog extends Log {
  readonly ended: (ending: Ending) => void
}

/** The endings of one subject and reason since `startMs`. */
interface Period {
  readonly startMs: number
  count: number
}

/**
 * Adds `ended` to a log. Each pair of subject and reason has its own rate limit, so a flood hides no other reason.
 * @param describeDelays returns the evidence to append to a timeout
 */
export const withEndings = (
  log: Log,
  statistics: Pick<StatisticsRecorder, 'recordEnding'>,
  { expiryLines, linesPerReason, timeoutMs: periodMs }: Limits,
  describeDelays: () => string,
): EndingLog => {
  const periods = new Map<string, Period>()

  /** Counts a line. The first one beyond the limit schedules a summary for the end of the period. */
  const isWithinLimit = (key: string, [level, , event]: LogLine): boolean => {
    const maxLines = event === 'session.expired' ? expiryLines : linesPerReason
    const nowMs = performance.now()
    const known = periods.get(key)
    const period = known !== undefined && nowMs < known.startMs + periodMs ? known : { startMs: nowMs, count: 0 }
    periods.set(key, period)
    period.count += 1
    const summarize = (): void =>
      logAtLevel(log)(
        level,
        `dropped ${pluralize(period.count - maxLines, 'more line')} in ${periodMs} ms for ${key}`,
        DROPPED_EVENTS[level],
      )
    if (period.count === maxLines + 1) setTimeout(summarize, period.startMs + periodMs - nowMs).unref()
    return period.count <= maxLines
  }

  const ended = (ending: Ending): void => {
    const { reason, subject } = ending
    statistics.recordEnding(subject, reason.code)
    const line = lineOf(ending)
    if (line === undefined || !isWithinLimit(`${subject} ${reason.code}`, line)) return
    const [level, text, event] = line
    logAtLevel(log)(level, REASONS[reason.code].kind === 'timeout' ? `${text}. ${describeDelays()}` : text, event)
  }
  return { ...log, ended }
}
