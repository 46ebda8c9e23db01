/** The input type and assertions of the checks that follow one server. */
import type { ServerTimer } from '../../src/server/event.js'
import { describeDifferences } from '../world/differences.js'
import type { Report, WorldStep } from '../world/world-hooks.js'

/** A step, and a function that reports violations of its server. */
export interface ObservedStep extends WorldStep {
  readonly report: Report
}

export const hasFired = ({ event }: Pick<WorldStep, 'event'>, timer: ServerTimer): boolean =>
  event.kind === 'TimerFired' && event.timer === timer

/** Reports `clause` with the fields that differ, if any. Pass several values as a record, so that each has a name. */
export const expectEqual = (
  step: ObservedStep,
  clause: string,
  subject: string,
  actual: unknown,
  expected: unknown,
): void => {
  const differences = describeDifferences(expected, actual)
  if (differences !== undefined) step.report(clause, `${subject}: ${differences}`)
}

export const expectAtMost = (step: ObservedStep, subject: string, actual: number, limit: number): void => {
  if (actual > limit) step.report('LIMITS', `${subject}: ${actual} exceeds the limit of ${limit}`)
}

export const sumOf = <A>(items: Iterable<A>, measure: (item: A) => number): number =>
  [...items].reduce((sum, item) => sum + measure(item), 0)

export const utf8Bytes = (text: string): number => new TextEncoder().encode(text).length
