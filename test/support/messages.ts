/** Checks the values in messages, log lines and command output without depending on their wording. */
import { expect } from 'vitest'
import type { LogEvent } from '../../src/server/log-event.js'

export type Value = string | number | RegExp

/**
 * Returns a pattern that matches a number unless it is part of a name, address, zxid or timestamp. For example, 2 does
 * not match in `12`, `1:2` or `DISC-2`.
 */
const standalone = (digits: string): string => String.raw`(?<!\w[.:-]?)${digits}(?![.:-]?\d|x)`

const patternOf = (value: Value): string => {
  if (value instanceof RegExp) return value.source
  const literal = RegExp.escape(String(value))
  if (typeof value === 'number') return standalone(literal)
  return `${/^\w/.test(value) ? '\\b' : ''}${literal}${/\w$/.test(value) ? '\\b' : ''}`
}

const allOf = (values: readonly Value[], flags: string): RegExp =>
  new RegExp(`^${values.map((value) => `(?=.*(?:${patternOf(value)}))`).join('')}.+`, flags)

/** Matches non-empty text that contains every value as a whole token, in any order. */
export const mentioning = (...values: readonly Value[]): RegExp => allOf(values, 's')

/** {@link mentioning} as an asymmetric matcher, for use inside `toEqual` and `toMatchObject`. */
export const messageWith = (...values: readonly Value[]): unknown => expect.stringMatching(mentioning(...values))

/** Matches a single line that contains every value. */
export const lineWith = (...values: readonly Value[]): RegExp => allOf(values, 'm')

/** Matches a log line that has this event name and contains every value. */
export const eventLine = (event: LogEvent, ...values: readonly Value[]): RegExp => lineWith(`[${event}]`, ...values)

/** Appends the event name, as the text log does. */
export const tagged = (text: string, event: LogEvent): string => `${text} [${event}]`

export const matchingLines = (log: string, pattern: RegExp): readonly string[] =>
  log.split('\n').filter((line) => pattern.test(line))

/** All decimal numbers, in order of appearance. Thousands separators are allowed. */
export const numbersIn = (text = ''): readonly number[] =>
  Array.from(text.matchAll(/\d+(?:,\d{3})*(?:\.\d+)?/g), ([digits]) => Number(digits.replaceAll(',', '')))

/** The integers that are not part of a name, address, zxid or timestamp, in order of appearance. */
export const integersIn = (text: string): readonly number[] =>
  (text.match(new RegExp(standalone('\\d+'), 'g')) ?? []).map(Number)

/** Returns the distinct `--long` options in the text, sorted. */
export const optionsIn = (text: string): readonly string[] => [...new Set(text.match(/--[a-z][a-z-]*/g))].toSorted()

export const firstLine = (text: string): string => text.split('\n')[0] ?? ''

export const lastLine = (text: string): string => text.trimEnd().split('\n').at(-1) ?? ''

/** Removes line wrapping and indentation. */
export const unwrap = (text: string): string => text.replace(/\s+/g, ' ')
