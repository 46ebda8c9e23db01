/** Renders verdicts as plain text for a terminal. */
import type { Remark } from '../../simulation/reports/columns.js'
import { WIDTH, inColumns, wrapIndented, wrap } from '../../simulation/reports/columns.js'
import type { Coverage, Evidence, Verdict, Violation } from '../verdict.js'
import { showPlace } from '../verdict.js'
import type { Finding, CheckResult } from './results.js'
import { findingsOf, headline, outcomeOf } from './results.js'
import { sanitizeResult } from './sanitize.js'
import type { ClauseDescriptions } from './descriptions.js'
import { NO_DESCRIPTIONS, describeId } from './descriptions.js'
import { pluralize } from '../../src/text/quantities.js'

export interface TextOptions {
  /** Whether to include the coverage of inconclusive verdicts. Consistent verdicts always include it. */
  readonly withCoverage?: boolean
  /** Descriptions to show next to clause ids. */
  readonly descriptions?: ClauseDescriptions
}

/** Returns a text report that ends with a newline. Untrusted text is sanitized. */
export const renderText = (results: readonly CheckResult[], options: TextOptions = {}): string =>
  [
    ...findingsOf(results.map(sanitizeResult)).map((finding) => renderFinding(finding, options)),
    // Put the summary last, where it is easy to find in a log.
    ...(results.length === 1 ? [] : [`${headline(results)}\n`]),
  ].join('\n')

/** Limits the subjects listed per finding. The JSON report lists all of them. */
const MAX_SUBJECTS = 500

/** Renders a finding that is already sanitized (see sanitize.ts). The text ends with a newline. */
export const renderFinding = ({ subjects, verdict }: Finding, options: TextOptions): string => {
  const heads = subjects.slice(0, MAX_SUBJECTS).map((subject) => `${subject}: ${outcomeOf(verdict)}`)
  const omitted = subjects.length - heads.length
  return [...heads, ...(omitted === 0 ? [] : [`… and ${omitted} more`]), ...renderVerdict(verdict, options), ''].join(
    '\n',
  )
}

const renderVerdict = (
  verdict: Verdict,
  { withCoverage = false, descriptions = NO_DESCRIPTIONS }: TextOptions,
): readonly string[] => {
  switch (verdict.kind) {
    case 'Violation':
      return renderViolation(verdict, descriptions)
    case 'Consistent':
      return renderCoverage(verdict.coverage)
    case 'Inconclusive':
      return [
        ...verdict.reasons.map((reason) => `  ${reason}`),
        ...(withCoverage ? renderCoverage(verdict.coverage) : []),
      ]
  }
}

/** Returns the lines of a violation: description, evidence and details. */
const renderViolation = (violation: Violation, descriptions: ClauseDescriptions): readonly string[] => [
  ...(violation.what === '' ? [] : wrapIndented(violation.what, '  ')),
  ...(violation.evidence.length === 0
    ? []
    : ['', '  evidence (the last event is the violation)', ...renderEvidence(violation.evidence)]),
  '',
  ...inColumns(remarksOn(violation, descriptions)),
  // A wrapped command or link could not be copied.
  ...(violation.rerun === undefined ? [] : [`  rerun     ${violation.rerun}`]),
  ...(violation.apacheBug === undefined ? [] : ['', `  ${APACHE_BUG}:`, `  ${violation.apacheBug}`]),
]

export const APACHE_BUG = 'This matches a known bug of Apache ZooKeeper'

/** Returns the labelled details of a violation in display order. */
export const remarksOn = (
  { property, clauses, instead, premise }: Violation,
  descriptions: ClauseDescriptions,
): readonly Remark[] => [
  ...instead.map((possible) => ['valid alternative', possible] as const),
  ...(premise === undefined ? [] : [['failed premise', describeId(premise, descriptions)] as const]),
  ['violated', describeId(property, descriptions)],
  ...clauses.map((clause) => ['clause', describeId(clause, descriptions)] as const),
]

const widest = (texts: readonly string[]): number => texts.reduce((most, { length }) => Math.max(most, length), 0)

/** Long evidence is shortened to its first and last events. The JSON report contains all of it. */
const OPENING = 4
const ENDING = 20
/** The total number of padding columns around a location. */
const MARGIN = 6
/**
 * The minimum width of an event's description. With less space, the description is printed below the event's location.
 */
const MIN_TEXT_WIDTH = 40

/**
 * Returns the lines that list each event with its location, and marks the last event with `>`. Omits the middle of a
 * long list, unless that would save only one event.
 */
const renderEvidence = (evidence: readonly Evidence[]): readonly string[] => {
  const omitted = evidence.length - OPENING - ENDING
  const shown = omitted <= 1 ? evidence : [...evidence.slice(0, OPENING), ...evidence.slice(-ENDING)]
  const places = shown.map(({ place }) => showPlace(place))
  const width = widest(places)
  const fitsBesideLocation = MARGIN + width + MIN_TEXT_WIDTH <= WIDTH
  const lines = shown.map(({ text }, index) => {
    const head = `  ${index === shown.length - 1 ? '>' : ' '} ${places[index] ?? ''}`
    if (!fitsBesideLocation) return [head, ...wrapIndented(text, ' '.repeat(MARGIN))]
    const [first = '', ...more] = wrap(text, WIDTH - MARGIN - width)
    // Two of the MARGIN columns are the gap between the location and the text.
    return [`${head.padEnd(MARGIN - 2 + width)}  ${first}`, ...more.map((line) => ' '.repeat(MARGIN + width) + line)]
  })
  return (
    omitted <= 1 ? lines : [...lines.slice(0, OPENING), [`    … ${omitted} omitted …`], ...lines.slice(OPENING)]
  ).flat()
}

/** Limits the counters in a text report. The JSON report lists all of them. */
const MAX_COUNTS = 100

/** Returns the lines that list what was not checked, the checked properties and the event counts. */
const renderCoverage = ({ grain, counts, notChecked = [] }: Coverage): readonly string[] => {
  const { seen, missing } = splitCounts(counts)
  const shown = seen.slice(0, MAX_COUNTS)
  const width = widest(shown.map(([, count]) => String(count)))
  return [
    ...notChecked.flatMap((sentence) => wrapIndented(`NOT CHECKED: ${sentence}`, '  ')),
    ...(grain.length === 0 ? [] : ['  properties checked', ...grain.map((sentence) => `    ${sentence}`)]),
    ...(seen.length === 0 ? [] : ['  observed']),
    ...shown.map(([what, count]) => `    ${String(count).padStart(width)}  ${what}`),
    ...(seen.length > MAX_COUNTS ? [`    … and ${pluralize(seen.length - MAX_COUNTS, 'more kind')}`] : []),
    ...(missing.length === 0 ? [] : [`  not observed: ${listed(missing)}`]),
  ]
}

/** Returns the non-zero counters and the names of the counters that are zero. */
export const splitCounts = (
  counts: Coverage['counts'],
): { readonly seen: readonly (readonly [string, number])[]; readonly missing: readonly string[] } => ({
  seen: [...counts].filter(([, count]) => count > 0),
  missing: [...counts].flatMap(([what, count]) => (count === 0 ? [what] : [])),
})

const listed = (names: readonly string[]): string =>
  names.length <= MAX_COUNTS
    ? names.join(', ')
    : `${names.slice(0, MAX_COUNTS).join(', ')} and ${names.length - MAX_COUNTS} more`
