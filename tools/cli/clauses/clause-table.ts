/**
 * Renders the coverage table of `zab clauses` as text or JSON.
 *
 * A *clause* is a numbered rule of the specification. Its *coverage* lists the code, tests and lemmas that cite its id.
 * A *premise* is a named condition of a clause that the protocol code evaluates.
 */
import type { Citation, Coverage } from '../../../spec/clauses/citations.js'
import { uncited, untested } from '../../../spec/clauses/citations.js'
import type { Clause, Premise } from '../../../spec/clauses/parse.js'
import type { Verdicts } from '../../../model/simulator/recording.js'

/** How often each premise evaluated to true and to false. Undefined if no simulation was run. */
export type Evidence = ReadonlyMap<string, Verdicts> | undefined

/** The ids of implemented `must` clauses that lack a citation. */
export interface Gaps {
  readonly withoutCode: readonly string[]
  readonly withoutTest: readonly string[]
}

/**
 * Returns the implemented `must` clauses that lack a citation in the code or in the tests. Any such clause makes the
 * command fail.
 */
export const gapsIn = (table: readonly Coverage[]): Gaps => ({
  withoutCode: requiredIdsOf(uncited(table)),
  withoutTest: requiredIdsOf(untested(table)),
})

const requiredIdsOf = (clauses: readonly Clause[]): readonly string[] =>
  clauses.flatMap((clause) => (clause.force === 'must' ? [clause.id] : []))

const INDENT = ' '.repeat(10)
const COLUMN = 10

/** Renders one line per clause, followed by its code, tests, lemmas and premises. */
export const renderText = (table: readonly Coverage[], evidence: Evidence): string =>
  [
    ...table.flatMap(({ clause, code, tests, lemmas }) => [
      `${clause.id.padEnd(INDENT.length)}${clause.force.padEnd(5)} ${clause.status.padEnd(12)} ${clause.title}`,
      ...rows('code', code.map(showCitation(', '))),
      ...rows('tests', tests.map(showCitation(' | '))),
      ...rows('lemmas', lemmas),
      ...rows('premises', clause.premises.map(showPremise(evidence))),
      ...rows(
        'decided',
        clause.decisions.map(({ name, file }) => `${file}: ${name}`),
      ),
    ]),
    '',
    summary(table, evidence),
  ].join('\n')

const rows = (label: string, lines: readonly string[]): readonly string[] =>
  lines.map((line, index) => `${INDENT}${(index === 0 ? label : '').padEnd(COLUMN)}${line}`)

const showCitation =
  (separator: string) =>
  ({ file, names }: Citation): string =>
    names.length === 0 ? file : `${file}: ${names.join(separator)}`

const showPremise =
  (evidence: Evidence) =>
  ({ name }: Premise): string =>
    evidence === undefined ? name : `${name.padEnd(26)} ${showVerdicts(evidence.get(name))}`

/** Formats how often a premise evaluated to true and to false. */
export const showVerdicts = (seen: Verdicts | undefined): string =>
  `true ${showCount(seen?.true)}  false ${showCount(seen?.false)}`

const showCount = (count = 0): string => (count === 0 ? 'not in this run' : `✓ ${count}`)

/** Returns the footer of the table: the coverage totals, and the required clauses that lack a citation. */
const summary = (table: readonly Coverage[], evidence: Evidence): string => {
  const implemented = table.filter(({ clause }) => clause.status === 'implemented')
  const count = (has: (row: Coverage) => boolean): number => implemented.filter(has).length
  const { withoutCode, withoutTest } = gapsIn(table)
  const lines = [
    `${table.length} clauses, ${implemented.length} implemented; ` +
      `of these, ${count(({ code }) => code.length > 0)} cited in code, ${count(({ tests }) => tests.length > 0)} in tests, ` +
      `${count(({ lemmas }) => lemmas.length > 0)} in the abstract system`,
    ...(evidence === undefined ? ['premises: not evaluated'] : [premiseSummary(table, evidence)]),
    ...(withoutCode.length > 0 ? [`required clauses that no code cites: ${withoutCode.join(' ')}`] : []),
    ...(withoutTest.length > 0 ? [`required clauses that no test cites: ${withoutTest.join(' ')}`] : []),
  ]
  return lines.join('\n')
}

/** Returns a line that counts the premises, and those that the simulations saw both true and false. */
const premiseSummary = (table: readonly Coverage[], evidence: ReadonlyMap<string, Verdicts>): string => {
  const names = table.flatMap(({ clause }) => clause.premises.map(({ name }) => name))
  const seenBothWays = names.filter((name) => {
    const seen = evidence.get(name)
    return seen !== undefined && seen.true > 0 && seen.false > 0
  })
  return `${names.length} premises, ${seenBothWays.length} of them evaluated to both true and false`
}

/** Renders one JSON object per clause. Premises include counts only if a simulation was run. */
export const renderJson = (table: readonly Coverage[], evidence: Evidence): string =>
  JSON.stringify(
    table.map(({ clause, code, tests, lemmas }) => ({
      ...clause,
      code,
      tests,
      lemmas,
      premises: clause.premises.map((premise) => ({ ...premise, seen: evidence?.get(premise.name) })),
    })),
    undefined,
    2,
  )
