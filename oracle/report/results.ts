/** The check results from which all report formats are rendered. */
import type { Verdict } from '../verdict.js'
import { all } from '../verdict.js'

/** A verdict with the name of its input, as one entry of a report. */
export interface CheckResult {
  /** The checked input, such as file names, an address or a command. */
  readonly subject: string
  /** The result of checking the subject. */
  readonly verdict: Verdict
}

/** A verdict on one or more inputs. */
export interface Finding {
  readonly subjects: readonly string[]
  readonly verdict: Verdict
}

/** Returns the violations, then the inconclusive results, then all consistent results merged into one finding. */
export const findingsOf = (results: readonly CheckResult[]): readonly Finding[] => {
  const held = results.filter(({ verdict }) => verdict.kind === 'Consistent')
  return [
    ...[
      ...results.filter(({ verdict }) => verdict.kind === 'Violation'),
      ...results.filter(({ verdict }) => verdict.kind === 'Inconclusive'),
    ].map(({ subject, verdict }) => ({ subjects: [subject], verdict })),
    ...(held.length === 0
      ? []
      : [{ subjects: held.map(({ subject }) => subject), verdict: all(held.map(({ verdict }) => verdict)) }]),
  ]
}

/** Returns the kind of a verdict in lower case. */
export const outcomeOf = ({ kind }: Verdict): 'violation' | 'inconclusive' | 'consistent' => {
  switch (kind) {
    case 'Violation':
      return 'violation'
    case 'Inconclusive':
      return 'inconclusive'
    case 'Consistent':
      return 'consistent'
  }
}

/** Returns a summary such as `3 checked: 1 violation, 2 consistent`. */
export const headline = (results: readonly CheckResult[]): string => {
  const outcomes = results.map(({ verdict }) => outcomeOf(verdict))
  const counts = (['violation', 'inconclusive', 'consistent'] as const).flatMap((outcome) => {
    const count = outcomes.filter((other) => other === outcome).length
    return count === 0 ? [] : [`${count} ${outcome}${outcome === 'violation' && count > 1 ? 's' : ''}`]
  })
  return results.length === 0 ? 'nothing was checked' : `${results.length} checked: ${counts.join(', ')}`
}
