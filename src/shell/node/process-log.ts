/**
 * The server log. It uses pino to write one line per event to stderr, as text or JSON.
 *
 * ```text
 * 2026-02-11T09:00:00.000Z INFO  leading, epoch 2 [election.leads]
 * {"level":"info","time":"2026-02-11T09:00:00.000Z","event":"election.leads","msg":"leading, epoch 2"}
 * ```
 *
 * Messages are escaped, truncated and rate-limited (log-limit.ts). Write failures do not stop the server. The next
 * successful write reports the number of lost lines.
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { pino } from 'pino'
import { readJson } from '../../text/json.js'
import { limits } from '../../configuration/limits.js'
import type { LogLevel } from '../../server/log-event.js'
import type { Log } from '../../host/runtime/log.js'
import { rateLimitLog } from '../../host/runtime/log-limit.js'
import { plainLine } from '../../text/plain-text.js'
import { lineWriter, type WriteLine } from './standard-streams.js'
import { pluralize } from '../../text/quantities.js'

const logRecord = t.type({ level: t.string, time: t.string, event: t.string, msg: t.string })

/** Formats a pino record as text. A record that cannot be parsed is passed through unchanged. */
const formatLine = (json: string): string => {
  const record = readJson(logRecord, json)
  if (isLeft(record)) return `${json.trimEnd()}\n`
  const { event, level, time, msg } = record.right
  return `${time} ${level.toUpperCase().padEnd(5)} ${msg} [${event}]\n`
}

/** Returns a writer that counts failed writes and reports the count with the next successful write. */
const countingLost = (write: WriteLine, lineOf: (text: string) => string): ((line: string) => void) => {
  let lost = 0
  let cause = ''
  return (line) => {
    const before = lost === 0 ? '' : lineOf(`${pluralize(lost, 'log line')} could not be written (${cause})`)
    const failure = write(`${before}${line}`)
    if (failure === undefined) lost = 0
    else {
      lost += 1
      cause = failure
    }
  }
}

export interface LogSettings {
  readonly isJson: boolean
  /** The minimum level to log. */
  readonly level: LogLevel
}

/** Reads `ZAB_LOG_FORMAT` and `ZAB_LOG_LEVEL`. Missing or invalid values default to text and `info`. */
export const logSettingsFrom = ({ ZAB_LOG_FORMAT: format, ZAB_LOG_LEVEL: level }: NodeJS.ProcessEnv): LogSettings => ({
  isJson: format === 'json',
  level: level === 'warn' || level === 'error' ? level : 'info',
})

/** Creates the rate-limited process log, which writes to stderr by default. */
export const makeLog = (
  write: WriteLine = lineWriter(),
  { isJson, level }: LogSettings = logSettingsFrom(process.env),
): Log => {
  const show = isJson ? (json: string): string => json : formatLine
  const lostLine = (msg: string): string =>
    show(`${JSON.stringify({ level: 'warn', time: new Date().toISOString(), event: 'log.unwritten', msg })}\n`)
  const put = countingLost(write, lostLine)
  const logger = pino(
    {
      base: null,
      level,
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    { write: (json: string) => put(show(json)) },
  )
  const plain = (text: string): string => plainLine(text, limits.lineCharacters)
  return rateLimitLog(
    {
      info: (text, event) => logger.info({ event }, plain(text)),
      warn: (text, event) => logger.warn({ event }, plain(text)),
      error: (text, event) => logger.error({ event }, plain(text)),
    },
    () => performance.now(),
    { perLevel: limits.logLines, perEvent: 0.4 * limits.logLines },
  )
}
