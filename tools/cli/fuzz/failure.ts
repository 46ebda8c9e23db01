/**
 * Formats the report of a violation: its cause, the related clauses and the trace.
 *
 * A *clause* is a numbered rule of the specification. The `account` of a failure is the simulator's report of the run.
 */
import type { Remark } from '../../../model/reports/columns.js'
import { inColumns, wrapIndented, wrapNumbered } from '../../../model/reports/columns.js'
import type { PlainOptions } from '../../../model/simulator/options.js'
import type { RunReport } from '../../../model/simulator/report.js'
import { firstLine } from '../../../model/simulator/reports/narrative.js'
import type { Groups } from '../../../model/simulator/quorums.js'
import type { Bug } from '../../../proofs/museum/bug.js'
import { linesWithoutClauses } from '../../../proofs/refinement/violation.js'
import type { ClauseId } from '../../../src/core/clause.js'
import { ZAB } from '../command.js'
import { pluralize } from '../../../src/service/format.js'

export interface Failure {
  readonly account: RunReport
  /** The injected museum bug, if any. */
  readonly planted: Pick<Bug, 'id' | 'title'> | undefined
  /** The id and title of the failed check, or undefined if there is no violation. */
  readonly check: string | undefined
  /** The clauses related to the injected bug or the violation, most relevant first. */
  readonly clauses: readonly ClauseId[]
  /** The entries of `clauses`, each with its title. */
  readonly broken: readonly string[]
  readonly token: string
  /** The flags that select an external implementation. The replay token does not include them. */
  readonly nodeFlags?: string
  readonly options: PlainOptions
  /** The number of commands before shrinking. */
  readonly commandsBefore: number
  /** True if this run's fingerprint differs from the one in the replay token. */
  readonly isAnotherRun: boolean
}

/** Formats a failure for the terminal. */
export const renderFailure = (failure: Failure): string => {
  const { account } = failure
  return [
    ...verdictOf(failure),
    '',
    'trace:',
    ...account.summary.split('\n').flatMap(wrapNumbered),
    ...evidenceOf(failure),
  ].join('\n')
}

/** Returns the command line that replays the failure. */
export const replayCommandOf = ({ token, nodeFlags }: Pick<Failure, 'token' | 'nodeFlags'>): string =>
  [ZAB, 'fuzz', '--replay', token, ...(nodeFlags === undefined ? [] : [nodeFlags])].join(' ')

/** Returns the header lines of a report: the verdict and its details. */
export const verdictOf = (failure: Failure): readonly string[] => {
  const { violation, steps, durationMs } = failure.account
  const remarks = [...remarksOn(failure), ['ensemble', settingOf(failure)] as const]
  return [
    ...(violation === undefined
      ? [`held: ${steps} steps, ${durationMs} ms of simulated time`]
      : [
          violation.clause === 'UNKNOWN'
            ? 'unknown: the checks were inconclusive'
            : `violated: ${violatedIdOf(failure)}`,
          ...wrapIndented(describeViolation(failure), '  '),
        ]),
    '',
    ...inColumns(remarks),
  ]
}

/** Returns the first line of the checker's message. */
export const describeViolation = ({ account: { violation } }: Failure): string => firstLine(violation?.what ?? '')

/**
 * Returns the id for the report's title. This is the first clause that the injected bug violates, or else the failed
 * check, or else `held`.
 */
export const violatedIdOf = ({ account: { violation }, planted, clauses }: Failure): string =>
  (planted === undefined ? undefined : clauses[0]) ?? violation?.clause ?? 'held'

/** Describes the simulated ensemble and the length of the schedule. */
export const settingOf = ({ account, options, commandsBefore }: Failure): string =>
  [
    `${pluralize(options.voters, 'voter')}, ${pluralize(options.observers, 'observer')}, ${pluralize(options.clients, 'client')}`,
    ...(options.groups === undefined ? [] : [`server weights: ${options.groups.map(showGroup).join(' | ')}`]),
    ...(options.epochsUsed === undefined ? [] : [`${options.epochsUsed} epochs already used`]),
    ...(options.countersUsed === undefined
      ? []
      : [`${options.countersUsed} zxid counter values skipped at the start of each epoch`]),
    ...(options.lasting === undefined ? [] : [`permanent fault on a minority of servers: ${options.lasting}`]),
    ...(options.failover === true ? ['a failover at the end'] : []),
    pluralize(account.commands.length, 'command'),
    ...(commandsBefore === account.commands.length ? [] : [`${commandsBefore} before shrinking`]),
  ].join('; ')

/** Formats voter weights, as in `server 1 has 3, server 2 has 1`. */
const showGroup = (group: Groups[number]): string =>
  group.map(({ voter, weight }) => `server ${voter} has ${weight}`).join(', ')

/** Returns the `[label, text]` pairs below the verdict: the injected bug, the clauses and the failed check. */
const remarksOn = ({ account: { violation }, check, planted, broken, isAnotherRun }: Failure): readonly Remark[] => [
  ...(planted === undefined ? [] : [['injected bug', `${planted.id}: ${planted.title}`] as const]),
  ...broken.map((clause) => ['clause', clause] as const),
  ...(violation === undefined
    ? []
    : [['found by', `the check ${check ?? violation.clause}, at ${violation.atMs} ms`] as const]),
  ...(isAnotherRun ? [['note', DIVERGENCE_NOTE] as const] : []),
]

/** Returns the details of a verdict as `label: text` lines. */
export const notesOf = (failure: Failure): readonly string[] =>
  remarksOn(failure).map(([label, text]) => `${label}: ${text}`)

/**
 * Returns the remaining lines of the checker's message. Omits the clauses cited by the last step, because they are
 * rarely the clauses that the bug violates.
 */
const evidenceOf = ({ account: { violation } }: Failure): readonly string[] => {
  const lines = linesWithoutClauses(violation?.what ?? '').slice(1)
  return lines.length === 0 ? [] : ['', 'evidence:', ...lines.flatMap((line) => wrapIndented(line, '  '))]
}

const DIVERGENCE_NOTE =
  'this run differs from the recorded one, because the token comes from a different version of the code'

/** Returns the failure for JSON output, without the long event journal. */
export const failureToJson = ({ account: { items: _items, ...account }, ...failure }: Failure): FailureInJson => ({
  account,
  ...failure,
})

export type FailureInJson = Omit<Failure, 'account'> & { readonly account: Omit<RunReport, 'items'> }
