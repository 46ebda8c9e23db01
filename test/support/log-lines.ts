/** Matches log lines and error messages by event name and values, independently of their wording. */
import type { LogEvent } from '../../src/server/log-event.js'

type Value = string | number

/** Excludes digits that are part of a name, address, zxid or timestamp. */
const wholeNumber = (digits: string): string => String.raw`(?<!\w[.:-]?)${digits}(?![.:-]?\d|x)`

const patternOf = (value: Value): string =>
  typeof value === 'number' ? wholeNumber(String(value)) : value.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&')

/** Matches a line that contains all the values, in any order. */
export const withValues = (...values: readonly Value[]): RegExp =>
  new RegExp(`^${values.map((value) => `(?=.*${patternOf(value)})`).join('')}.*`, 'm')

/** Matches a log line that has this event name and contains all the values. */
export const eventLine = (event: LogEvent, ...values: readonly Value[]): RegExp => withValues(`[${event}]`, ...values)

/** Appends the event name, as the text log does. */
export const tagged = (text: string, event: LogEvent): string => `${text} [${event}]`

export const matchingLines = (log: string, pattern: RegExp): readonly string[] =>
  log.split('\n').filter((line) => pattern.test(line))

/** The decimal integers in a message, in order of appearance. */
export const numbersIn = (text: string): readonly number[] =>
  (text.match(new RegExp(wholeNumber('\\d+'), 'g')) ?? []).map(Number)
