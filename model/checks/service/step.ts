/** The input type and assertions of the service checks. */
import type { ServerTimer } from '../../../src/server/event.js'
import { isSameValue } from '../../simulator/equality.js'
import type { Report, Step } from '../../simulator/world-observer.js'

/** A step, and a function that reports violations of its server. */
export interface ObservedStep extends Step {
  readonly report: Report
}

/** Returns whether `timer` triggered the step. */
export const hasFired = ({ event }: ObservedStep, timer: ServerTimer): boolean =>
  event.kind === 'TimerFired' && event.timer === timer

const MAX_SHOWN = 600

/** Formats a value as JSON of bounded length for a violation report. Byte arrays are abbreviated. */
const show = (value: unknown): string => JSON.stringify(value ?? null, (_, part) => toJson(part)).slice(0, MAX_SHOWN)

const toJson = (value: unknown): unknown => {
  if (typeof value === 'bigint') return String(value)
  return value instanceof Uint8Array ? `${value.length} bytes: ${value.subarray(0, 20).join(' ')}` : value
}

/** Reports `clause` unless the two values are structurally equal. */
export const expectEqual = (
  step: ObservedStep,
  clause: string,
  subject: string,
  actual: unknown,
  expected: unknown,
): void => {
  if (!isSameValue(actual, expected)) step.report(clause, `${subject}: got ${show(actual)}, expected ${show(expected)}`)
}

/** Reports a value that exceeds its limit. */
export const expectAtMost = (step: ObservedStep, subject: string, actual: number, limit: number): void => {
  if (actual > limit) step.report('LIMITS', `${subject}: ${actual} exceeds the limit of ${limit}`)
}

/** Returns the sum of `measure` over all items. */
export const sumOf = <A>(items: Iterable<A>, measure: (item: A) => number): number =>
  [...items].reduce((sum, item) => sum + measure(item), 0)

/** Returns the length of the text in UTF-8 bytes. */
export const utf8Bytes = (text: string): number => new TextEncoder().encode(text).length
