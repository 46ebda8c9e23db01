/** Summarizes an API test, and converts it to the results that the other renderers take. */
import type { Remark } from '../../simulation/reports/columns.js'
import { pluralize } from '../../src/text/quantities.js'
import { plainLine } from '../../src/text/plain-text.js'
import type { Assessment } from '../api/assessment.js'
import type { CheckOutcome, Difference, NotChecked, ScenarioResult } from '../api/result.js'
import { showScenarios } from '../api/result.js'
import type { Coverage, Verdict, Violation } from '../verdict.js'
import { NO_COVERAGE } from '../verdict.js'
import type { ClauseDescriptions } from './descriptions.js'
import type { CheckResult } from './results.js'
import { sanitizeResult } from './sanitize.js'
import { renderFinding } from './text.js'

export interface ApiReport extends Assessment {
  /** The addresses of the servers. */
  readonly subject: string
  /** Returns the command that shows a difference again, and the link to a matching bug. */
  readonly adviceOn: (difference: Difference) => Pick<Violation, 'rerun' | 'apacheBug'>
}

const MAX_LINE = 400

/** Returns one result per new violation, one per passed scenario, and one for the remainder of the run. */
export const resultsOf = (report: ApiReport): readonly CheckResult[] => {
  const { subject, scenarios, clients = NO_COVERAGE.counts, reasons } = report
  const notChecked = [...report.notChecked.map(showGap), ...toleratedIn(report).map((remark) => remark.join(': '))]
  const coverage = { ...NO_COVERAGE, counts: clients, ...(notChecked.length > 0 && { notChecked }) }
  const remainder: Verdict =
    reasons.length > 0 ? { kind: 'Inconclusive', reasons, coverage } : { kind: 'Consistent', coverage }
  return [
    ...violationsOf(report),
    ...scenarios
      .filter(({ outcome }) => outcome.kind === 'Passed')
      .map(({ name }): CheckResult => ({ subject: name, verdict: { kind: 'Consistent', coverage: NO_COVERAGE } })),
    { subject: `other checks of ${subject}`, verdict: remainder },
  ]
}

const violationsOf = ({ unexpected, adviceOn }: ApiReport): readonly CheckResult[] =>
  unexpected.map((difference) => {
    const { id, what, rule, clauses, scenarios } = difference
    // The name of the scenario is too long to repeat on every line, and the command has it.
    const evidence = difference.evidence.map((event) =>
      event.place.source === scenarios[0] ? { ...event, place: { ...event.place, source: 'scenario' } } : event,
    )
    return {
      subject: id,
      verdict: { kind: 'Violation', property: rule, clauses, what, instead: [], evidence, ...adviceOn(difference) },
    }
  })

/** Returns the counts, one line per cause, and then the details of each new violation. Untrusted text is sanitized. */
export const renderApiReport = (report: ApiReport, descriptions: ClauseDescriptions): string => {
  const gaps = pluralize(report.notChecked.length, 'item')
  const headline = `${report.subject}: ${verdictOf(report)}: ${countOutcomes(report.scenarios)}; ${gaps} not checked`
  const remarks: readonly Remark[] = [
    ...report.unexpected.map((difference): Remark => ['failed', describe(difference)]),
    ...report.reasons.map((reason): Remark => ['incomplete', reason]),
    ...toleratedIn(report),
    ...report.notChecked.map((gap): Remark => ['not checked', showGap(gap)]),
    ...report.absent.map((id): Remark => ['not observed', `${id}, which is a known difference`]),
    ...(report.clients === undefined ? [] : [['clients', showCounts(report.clients)] as const]),
  ]
  const width = Math.max(0, ...new Set(remarks.map(([label]) => label.length)))
  // The lines are not wrapped, so that each cause stays on one line.
  const summary = [
    headline,
    ...remarks.map(([label, text]) => `  ${label.padEnd(width)}  ${plainLine(text, MAX_LINE)}`),
  ]
  const details = violationsOf(report)
    .map(sanitizeResult)
    .map(({ subject, verdict }) => renderFinding({ subjects: [subject], verdict }, { descriptions }))
  // A log is read from its end, so the headline is repeated after the details.
  return [`${summary.join('\n')}\n`, ...details, ...(details.length === 0 ? [] : [`${headline}\n`])].join('\n')
}

const verdictOf = ({ unexpected, reasons }: Assessment): string => {
  if (unexpected.length > 0) return 'violation'
  return reasons.length > 0 ? 'inconclusive' : 'consistent'
}

/** Returns a text such as `107 scenarios passed, 3 failed, 0 not supported`. */
const countOutcomes = (scenarios: readonly ScenarioResult[]): string => {
  const count = (kind: CheckOutcome['kind']): number => scenarios.filter(({ outcome }) => outcome.kind === kind).length
  const skipped = count('NotChecked') === 0 ? '' : `, ${count('NotChecked')} left out`
  const notRun = count('NotRun') === 0 ? '' : `, ${count('NotRun')} without a verdict`
  return `${pluralize(count('Passed'), 'scenario')} passed, ${count('Failed')} failed, ${count('NotSupported')} not supported${skipped}${notRun}`
}

/** Returns one remark for each observation that does not fail the run. */
const toleratedIn = ({ expected, differences, notes }: Assessment): readonly Remark[] => [
  ...expected.map((difference): Remark => ['known', describe(difference)]),
  ...differences.filter(({ kind }) => kind === 'Dialect').map(({ what }): Remark => ['harmless', what]),
  ...notes.map((note): Remark => ['note', note]),
]

const showGap = ({ what, why }: NotChecked): string => `${what}, because ${why}`

/** Adds the scenario of the example, because a text such as `err: expected NOAUTH, got OK` needs its context. */
const describe = ({ what, scenarios }: Difference): string =>
  scenarios.length === 0 ? what : `${what} (in ${showScenarios(scenarios)})`

/** Each name has one plural noun, as in `requests of unknown outcome`. */
const showCounts = (counts: Coverage['counts']): string =>
  [...counts].map(([what, count]) => pluralize(count, what.replace(/s\b/, ''), what)).join(', ')
