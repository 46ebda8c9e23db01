/**
 * Renders the results of a proof run as text or JSON.
 *
 * An *obligation* is one solver query, and is *discharged* once it is proved.
 */
import type { SafetyProperty } from '../../spec/properties.js'
import type { Obligation } from './obligations.js'
import { alignColumns, showDuration } from '../../src/service/format.js'

export type Verdict = 'discharged' | 'refuted' | 'unknown'

export interface Result {
  readonly obligation: Obligation
  readonly verdict: Verdict
  /** The total time of all attempts, in milliseconds. */
  readonly ms: number
  readonly attempts: number
  /** True if the recorded unsat core was sufficient for the proof. */
  readonly isByRecord: boolean
  /** The solver's model if the obligation was refuted, or the reason if the verdict is `unknown`. */
  readonly remark: string
}

export interface Report {
  readonly engine: string
  readonly seed: number
  readonly results: readonly Result[]
  readonly seconds: number
  /** The number of obligations selected for this run. */
  readonly asked: number
}

const SLOWEST = 5

const count = (results: readonly Result[], verdict: Verdict): number =>
  results.filter((result) => result.verdict === verdict).length

/** Returns true if every selected obligation is proved. */
export const isProved = ({ results, asked }: Report): boolean => count(results, 'discharged') === asked

/** Returns true if the solver refuted at least one obligation. */
export const isRefuted = ({ results }: Report): boolean => count(results, 'refuted') > 0

/** The remark on an obligation whose last attempt reached the time limit. */
export const TIMEOUT = 'timeout'

/** Returns true if the proof is incomplete only because solver calls reached their time limit. */
export const isOutOfTime = (report: Report): boolean =>
  !isProved(report) && report.results.every(({ verdict, remark }) => verdict === 'discharged' || remark === TIMEOUT)

/** Renders one row per step and the totals. The first column is aligned left, and the other three right. */
const renderTable = (results: Report['results']): readonly string[] => {
  const resultsOf = (step: string): Report['results'] => results.filter(({ obligation }) => obligation.step === step)
  return alignColumns('lrrr', [
    ['step', 'obligations', 'discharged', 'seconds'],
    ...stepsOf(results).map((step) => rowOf(step, resultsOf(step))),
    rowOf('all', results),
  ])
}

/** Lists the proofs that needed more than their recorded unsat core, unless the run used no recorded core at all. */
const renderStaleCores = (results: Report['results']): readonly string[] => {
  const stale = results.filter(({ isByRecord, verdict }) => verdict === 'discharged' && !isByRecord)
  if (stale.length === 0 || !results.some(({ isByRecord }) => isByRecord)) return []
  return [`proved without a recorded unsat core: ${stale.map(({ obligation }) => obligation.name).join('; ')}`]
}

/** Renders the failures, a table of results per step and the verdict. */
export const renderText = (report: Report): string => {
  const { results, asked, seconds, engine, seed } = report
  const slowest = [...results].sort((a, b) => b.ms - a.ms).slice(0, SLOWEST)
  return [
    ...results.flatMap(renderFailure),
    ...renderTable(results),
    '',
    `slowest: ${slowest.map(({ obligation, ms }) => `${obligation.name} ${showDuration(ms)}`).join('; ')}`,
    ...renderStaleCores(results),
    ...(isOutOfTime(report) ? ['incomplete: solver calls reached the time limit. Raise --timeout'] : []),
    `${isProved(report) ? 'proved' : 'NOT proved'}: ${count(results, 'discharged')} of ${asked} obligations ` +
      `discharged in ${showDuration(seconds * 1000)} by ${engine}, seed ${seed}`,
  ].join('\n')
}

/** Renders the anomaly that each property rules out, for application developers. Lines fit in 80 columns. */
export const renderGuarantees = (properties: readonly SafetyProperty[]): string =>
  [
    'In the abstract system, with any number of servers, this rules out for example:',
    ...properties.map(({ name, otherwise }) => `  ${name.padEnd(22)}${otherwise}`),
  ].join('\n')

/** Renders the failures and a one-line summary for one seed of a `--seeds` run. */
export const renderRun = (report: Report): string => {
  const [slowest] = [...report.results].sort((a, b) => b.ms - a.ms)
  return [
    ...report.results.flatMap(renderFailure),
    `seed ${report.seed}: ${count(report.results, 'discharged')} of ${report.asked} discharged ` +
      `in ${showDuration(report.seconds * 1000)}` +
      (slowest === undefined ? '' : `, the slowest in ${showDuration(slowest.ms)}: ${slowest.obligation.name}`),
  ].join('\n')
}

const stepsOf = (results: readonly Result[]): readonly string[] => [
  ...new Set(results.map(({ obligation }) => obligation.step)),
]

/** Returns a table row: the step, its number of obligations, the number discharged, and the total seconds. */
const rowOf = (step: string, results: readonly Result[]): readonly string[] => [
  step,
  String(results.length),
  String(count(results, 'discharged')),
  (results.reduce((sum, { ms }) => sum + ms, 0) / 1000).toFixed(2),
]

const renderFailure = ({ obligation, verdict, remark }: Result): readonly string[] =>
  verdict === 'discharged'
    ? []
    : [`${verdict}: ${obligation.name} (${obligation.goal.why})`, ...remark.split('\n').map((line) => `  ${line}`)]

/** Renders the report as JSON, with one entry per obligation. */
export const renderJson = (report: Report): string =>
  JSON.stringify(
    {
      proved: isProved(report),
      ...(isOutOfTime(report) && { endedBy: 'timeout' }),
      engine: report.engine,
      seed: report.seed,
      seconds: report.seconds,
      asked: report.asked,
      discharged: count(report.results, 'discharged'),
      obligations: report.results.map(({ obligation, verdict, ms, attempts, isByRecord, remark }) => ({
        name: obligation.name,
        step: obligation.step,
        verdict,
        ms: Math.round(ms),
        attempts,
        isByRecord,
        ...(remark === '' ? {} : { remark }),
      })),
    },
    undefined,
    2,
  )
