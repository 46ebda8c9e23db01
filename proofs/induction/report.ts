/**
 * Renders the results of a proof run as text or JSON.
 *
 * An *obligation* is one solver query, and is *discharged* once it is proved.
 */
import type { SafetyProperty } from '../../spec/properties.js'
import type { System } from '../../spec/logic/system.js'
import type { Obligation } from './obligations.js'
import { isInductive } from './obligations.js'
import { alignColumns, pluralize, showDuration } from '../../src/service/format.js'

/** An obligation is *skipped* if it is still undecided when another one is refuted. */
export type Verdict = 'discharged' | 'refuted' | 'unknown' | 'skipped'

export interface Result {
  readonly obligation: Obligation
  readonly verdict: Verdict
  /** The total time of all attempts, in milliseconds. */
  readonly ms: number
  readonly attempts: number
  /** True if the recorded unsat core was sufficient for the proof. */
  readonly isByRecord: boolean
  /** The reason if the verdict is `unknown`. The size of the counterexample, if known, if it is `refuted`. */
  readonly remark: string
  /** The solver's model if the obligation was refuted. */
  readonly model: string
  /** The hypotheses in the recorded unsat core that no longer exist. */
  readonly lost: readonly string[]
}

export interface Report {
  readonly engine: string
  readonly seed: number
  readonly results: readonly Result[]
  readonly seconds: number
  /** The number of obligations selected for this run. */
  readonly asked: number
}

/** The claim that each kind of obligation supports, in the order of the report. */
const CLAIMS: Readonly<Record<Obligation['kind'], string>> = {
  initiation: 'the invariant holds initially',
  consecution: 'every action preserves the invariant',
  safety: 'the invariant implies the properties',
  locality: 'guards and updates are local',
  stability: 'guards need no message to be absent',
}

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

/** Renders one row per kind of obligation. The first column is aligned left, and the other three right. */
const renderTable = (results: Report['results']): readonly string[] =>
  alignColumns('lrrr', [
    ['claim', 'obligations', 'discharged', 'seconds'],
    ...Object.entries(CLAIMS).flatMap(([kind, claim]) => {
      const ofKind = results.filter(({ obligation }) => obligation.kind === kind)
      return ofKind.length === 0 ? [] : [rowOf(claim, ofKind)]
    }),
  ])

/** Lists the proofs that needed more than their recorded unsat core, unless the run used no recorded core at all. */
const renderStaleCores = (results: Report['results']): readonly string[] => {
  const stale = results.filter(
    ({ obligation, isByRecord, verdict }) => verdict === 'discharged' && !isByRecord && isInductive(obligation),
  )
  if (stale.length === 0 || !results.some(({ isByRecord }) => isByRecord)) return []
  return [
    `proved without a recorded unsat core (run --record): ${stale.map(({ obligation }) => obligation.name).join('; ')}`,
  ]
}

/** Renders the failures, a table of results and the verdict. */
export const renderText = (report: Report): string => {
  const { results, asked, seconds, engine, seed } = report
  return [
    ...renderFailures(results),
    ...renderTable(results),
    '',
    ...renderStaleCores(results),
    ...(isOutOfTime(report) ? ['incomplete: solver calls reached the time limit. Raise --timeout'] : []),
    `${isProved(report) ? 'proved' : 'NOT proved'}: ${count(results, 'discharged')} of ${asked} obligations ` +
      `discharged in ${showDuration(seconds * 1000)} by ${engine}, seed ${seed}`,
  ].join('\n')
}

/** Renders the theorem: its hypotheses, which are the system's axioms, and the lines of its conclusion. */
export const renderTheorem = ({ axioms }: System, conclusion: readonly string[]): string => {
  const names = axioms.map(({ name }) => name)
  const half = Math.ceil(names.length / 2)
  return [
    `Theorem. Take any servers, quorums, epochs and zxids that satisfy ${names.length} axioms,`,
    'where genesis is epoch 0 and origin is zxid 0:0:',
    ...alignColumns(
      'll',
      names.slice(0, half).map((name, row) => [`  ${name}`, names[half + row] ?? '']),
    ),
    ...conclusion,
  ].join('\n')
}

/** Renders the anomaly that each property rules out, for application developers. Lines fit in 80 columns. */
export const renderGuarantees = (properties: readonly SafetyProperty[]): string =>
  [
    'With any number of servers, the properties rule out, for example:',
    ...properties.map(({ name, otherwise }) => `  ${name.padEnd(22)}${otherwise}`),
  ].join('\n')

/** Renders the failures and a one-line summary for one seed of a `--seeds` run. */
export const renderRun = (report: Report): string => {
  const [slowest] = [...report.results].sort((a, b) => b.ms - a.ms)
  return [
    ...renderFailures(report.results),
    `seed ${report.seed}: ${count(report.results, 'discharged')} of ${report.asked} discharged ` +
      `in ${showDuration(report.seconds * 1000)}` +
      (slowest === undefined ? '' : `, the slowest in ${showDuration(slowest.ms)}: ${slowest.obligation.name}`),
  ].join('\n')
}

/** Returns a table row: the claim, its number of obligations, the number discharged, and the total seconds. */
const rowOf = (claim: string, results: readonly Result[]): readonly string[] => [
  claim,
  String(results.length),
  String(count(results, 'discharged')),
  (results.reduce((sum, { ms }) => sum + ms, 0) / 1000).toFixed(2),
]

/** Names each refuted or unknown obligation, and each lost hypothesis that may be the cause. */
const renderFailures = (results: readonly Result[]): readonly string[] => {
  const failures = results.filter(({ verdict }) => verdict === 'refuted' || verdict === 'unknown')
  if (failures.length === 0) return []
  const skipped = count(results, 'skipped')
  const lost = new Set(failures.flatMap((result) => result.lost))
  return [
    ...failures.flatMap(({ obligation, verdict, remark }) => [
      `${verdict}: ${obligation.name} (${obligation.goal.why})`,
      ...(remark === '' ? [] : remark.split('\n').map((line) => `  ${line}`)),
    ]),
    ...(skipped === 0 ? [] : [`skipped after the refutation: ${pluralize(skipped, 'undecided obligation')}`]),
    ...[...lost].map((name) => `the recorded proof needs a hypothesis that no longer exists: "${name}"`),
    '',
  ]
}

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
      obligations: report.results.map(({ obligation, verdict, ms, attempts, isByRecord, remark, model }) => ({
        name: obligation.name,
        kind: obligation.kind,
        step: obligation.step,
        verdict,
        ms: Math.round(ms),
        attempts,
        isByRecord,
        ...(remark === '' ? {} : { remark }),
        ...(model === '' ? {} : { model }),
      })),
    },
    undefined,
    2,
  )
