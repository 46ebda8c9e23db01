/**
 * Formats the report of a violation: its cause, the related clauses and their files, the schedule, the trace and the
 * settings.
 *
 * The `account` of a failure is the simulator's report of the run.
 */
import type { Stage } from '../../../simulation/schedules/stages.js'
import type { HostSchedule } from '../../../simulation/host/schedule/schedule.js'
import { describeHostSettings } from '../../../simulation/host/schedule/show.js'
import { faultsIn } from '../../../simulation/host/schedule/faults.js'
import type { Remark } from '../../../simulation/reports/columns.js'
import { inColumns, wrapIndented, wrapNumbered } from '../../../simulation/reports/columns.js'
import type { PlainOptions } from '../../../simulation/world/options.js'
import type { RunReport } from '../../../simulation/checks/report.js'
import { firstLine } from '../../../simulation/world/reports/narrative.js'
import { describeSettings } from '../../../simulation/world/settings.js'
import type { Shrinking } from '../../../simulation/fuzzing/fuzz.js'
import type { Bug } from '../../../simulation/museum/bug.js'
import { actionNames } from '../../../simulation/refinement/mapping.js'
import { linesWithoutClauses } from '../../../simulation/refinement/violation.js'
import { plainValue } from '../../../src/text/plain-text.js'
import { ADVICE, DEFINITIONS, explainUnchecked } from '../../../oracle/node/properties.js'
import { numberItems } from '../../../oracle/node/report.js'
import type { ClauseId } from '../../../src/core/clause.js'
import { zabCommand } from '../invocation.js'
import { pluralize } from '../../../src/text/quantities.js'

/** The data for the report of one run. Despite the name, a replay that holds has one too, without a violation. */
export interface Failure extends Shrinking {
  readonly account: RunReport
  /** The injected museum bug, if any. */
  readonly planted: Pick<Bug, 'id' | 'title'> | undefined
  /** The id and title of the failed check, or undefined if there is no violation. */
  readonly check: string | undefined
  /** The clauses that are known to be broken, most relevant first. */
  readonly clauses: readonly ClauseId[]
  /** The entries of `clauses`, each with its title. */
  readonly broken: readonly string[]
  /** If no clause is known to be broken: those of the failed action, or those that ensure the failed invariant. */
  readonly suspects: readonly string[]
  /** For each entry of `clauses` and `suspects`, the files that implement it. */
  readonly code: Readonly<Record<string, readonly string[]>>
  readonly token: string
  /** The values of `--node` and `--stage`, if any. The replay token does not include them. */
  readonly node?: string
  readonly stage?: Stage | undefined
  /** The ids of the properties that a run of `--node` could not check. */
  readonly notChecked?: readonly string[]
  /** The settings of the run. For whole servers, they are part of the schedule. */
  readonly options: PlainOptions | HostSchedule
  /** True if this run's fingerprint differs from the one in the replay token. */
  readonly isAnotherRun: boolean
}

/** Formats the full report of a run. The settings come last, because they can fill a screen. */
export const renderFailure = (failure: Failure): string => {
  const { account } = failure
  return [
    ...verdictOf(failure),
    ...(account.violation === undefined ? [] : ['', ...scheduleOf(failure)]),
    '',
    'trace:',
    ...(account.trace === undefined ? [] : wrapIndented(NODE_TRACE_LEGEND, '  ')),
    ...traceOf(account).split('\n').flatMap(wrapNumbered),
    ...optionalSection('evidence', evidenceOf(failure)),
    ...codeOf(failure),
    ...optionalSection('settings', settingsOf(failure)),
  ].join('\n')
}

/** Formats a run of `--node` for the terminal: the verdict, and at most twenty steps. */
export const renderBrief = (failure: Failure): string => {
  const { account } = failure
  const remarks = remarksOn(failure).filter((remark) => account.trace?.facts.includes(remark) !== true)
  return [
    ...verdictOf(failure, remarks),
    '',
    `main steps, of ${account.items.length}, as "event → actions" (#3 is a disk's third record):`,
    ...account.summary.split('\n').flatMap(wrapNumbered),
    ...optionalSection('evidence', shortenEvidence(evidenceOf(failure))),
  ].join('\n')
}

/** The number of lines that a brief report keeps from each end of the evidence. */
const EVIDENCE_END_LINES = 7

/** The first frame of a stack trace is often a helper that only throws. */
const KEPT_FRAMES = 2

const isFrame = (line: string): boolean => /^(?:\s|\\t)+at /.test(line)

/** Omits the outer frames of stack traces. Some languages print the error before them, and some after. */
export const shortenEvidence = (evidence: readonly string[]): readonly string[] => {
  const isOuterFrame = (index: number): boolean =>
    index >= KEPT_FRAMES && evidence.slice(index - KEPT_FRAMES, index + 1).every(isFrame)
  const lines = evidence.filter((line, index) => line.trim() !== '' && !isOuterFrame(index))
  const omitted = lines.length - 2 * EVIDENCE_END_LINES
  return omitted > 1 ? lines.toSpliced(EVIDENCE_END_LINES, omitted, `… ${omitted} lines omitted …`) : lines
}

/** Returns the steps to print. With `--node`, these are all but repetitions, unless the run has exceeded its limits. */
const traceOf = ({ violation, summary, items, trace }: RunReport): string =>
  trace === undefined || violation?.clause === 'UNKNOWN' ? summary : numberItems(items, new Set(trace.items))

/** Returns the section that lists the files of each clause. */
const codeOf = ({ code }: Failure): readonly string[] => {
  const rows = Object.entries(code).map(([id, files]): Remark => [id, files.join(', ')])
  return rows.length === 0 ? [] : ['', 'code:', ...inColumns(rows)]
}

const optionalSection = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : ['', `${title}:`, ...lines.flatMap((line) => wrapIndented(line, '  '))]

/** Returns the command line that replays the failure. */
export const replayCommandOf = ({ token, node, stage }: Pick<Failure, 'token' | 'node' | 'stage'>): string =>
  zabCommand(
    'fuzz',
    '--replay',
    token,
    node === undefined ? [] : ['--node', node],
    stage === undefined ? [] : ['--stage', stage],
  )

/** Returns the header lines of a report: the verdict and its details. */
const verdictOf = (failure: Failure, remarks = remarksOn(failure)): readonly string[] => {
  const { violation, steps, durationMs } = failure.account
  return [
    ...(violation === undefined
      ? [`held: ${pluralize(steps, 'step')}, ${durationMs} ms of simulated time`]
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

/** A schedule is longer than this only if shrinking did not finish. The replay token has all commands. */
const MAX_COMMANDS = 40

/** Returns the last commands with their numbers. If the trace shows the final write of a run, explains that write. */
const scheduleOf = ({ account: { commands, summary }, commandsBefore }: Failure): readonly string[] => {
  const numbered = commands.map((command, index) => `${String(index + 1).padStart(4)}. ${plainValue(command)}`)
  const omitted = commands.length - MAX_COMMANDS
  return [
    commandsBefore === commands.length
      ? 'schedule:'
      : `schedule (shrunk from ${pluralize(commandsBefore, 'command')}):`,
    ...(commands.length === 0 ? ['      the failure needs no faults and no other requests'] : []),
    ...(omitted > 0 ? [`      … ${pluralize(omitted, 'command')} omitted …`] : []),
    ...numbered.slice(-MAX_COMMANDS).flatMap(wrapNumbered),
    ...(summary.includes('/settled') ? ['      finally, all faults end and client 0 creates /settled'] : []),
  ]
}

/** Returns the `[label, text]` pairs below the verdict: the injected bug, the clauses, the check and the ensemble. */
const remarksOn = (failure: Failure): readonly Remark[] => {
  const { account, check, planted, broken, suspects, node, isShrinkingCutShort, isAnotherRun } = failure
  const { violation, trace } = account
  const { notChecked = [] } = failure
  const advice = node === undefined ? undefined : ADVICE[violation?.clause ?? '']
  const definition = node === undefined ? undefined : DEFINITIONS[violation?.clause ?? '']
  return [
    ...(planted === undefined ? [] : [['injected bug', `${planted.id}: ${planted.title}`] as const]),
    ...broken.filter((clause) => clause !== check).map((clause) => ['clause', clause] as const),
    ...(definition === undefined ? [] : [['property', definition] as const]),
    ...(advice === undefined ? [] : [['note', advice] as const]),
    ...explainUnchecked(violation === undefined ? notChecked : []).map((text) => ['not checked', text] as const),
    ...(trace?.facts ?? []),
    ...(violation === undefined || definition !== undefined
      ? []
      : [['failed check', `${describeCheck(check ?? violation.clause)}, at ${violation.atMs} ms`] as const]),
    ...(suspects.length === 0 ? [] : [['suspects', `${suspects.join(', ')}. ${CAUSE_NOTE}`] as const]),
    ['ensemble', describeEnsemble(failure)],
    ...(isShrinkingCutShort ? [['note', SHRINKING_NOTE] as const] : []),
    ...(isAnotherRun ? [['note', node === undefined ? DIVERGENCE_NOTE : NODE_DIVERGENCE_NOTE] as const] : []),
  ]
}

/** A check of refinement has no title, only the name of an action, such as `commit`. */
const describeCheck = (check: string): string =>
  actionNames.includes(check) ? `whether the specification allows the action "${check}"` : check

const describeEnsemble = ({ node, options }: Failure): string => {
  if (node !== undefined) return pluralize(options.voters, 'server')
  const kind = 'level' in options ? 'running as whole servers' : pluralize(options.clients, 'client')
  return `${pluralize(options.voters, 'voter')}, ${pluralize(options.observers, 'observer')}, ${kind}`
}

/** Returns one line per setting that differs from the default. The program of `--node` has no settings. */
export const settingsOf = ({ node, options }: Failure): readonly string[] => {
  if (node !== undefined) return []
  if (!('level' in options)) return describeSettings(options)
  return [`faults: ${faultsIn(options).join(', ') || 'none'}`, ...describeHostSettings(options)]
}

/** Returns the details of a verdict as `label: text` lines. */
export const notesOf = (failure: Failure): readonly string[] =>
  remarksOn(failure).map(([label, text]) => `${label}: ${text}`)

/**
 * Returns the remaining lines of the checker's message. Omits the clauses cited by the last step, because they are
 * rarely the clauses that the bug violates.
 */
const evidenceOf = ({ account: { violation } }: Failure): readonly string[] =>
  linesWithoutClauses(violation?.what ?? '').slice(1)

const NODE_TRACE_LEGEND =
  'Each step is "event → actions", and #3 is the third record on a disk. Repeated steps are omitted. ' +
  'A message to the sender itself arrives at once, and has a step only if it causes an action.'

/** A bug in another clause can break an invariant too, for example by electing a leader that lacks a commit. */
const CAUSE_NOTE = 'Start there, although the cause may be elsewhere'

const SHRINKING_NOTE =
  'shrinking did not finish, so the failure may not need all the commands and settings below. Raise --shrink'

export const DIVERGENCE_NOTE =
  'this run differs from the recorded one, because the token comes from a different version of the code'

const NODE_DIVERGENCE_NOTE = 'two runs of this schedule differ, so the program has changed or is not deterministic'

/** Returns the failure for JSON output, without the long event journal. */
export const failureToJson = ({
  account: { items: _items, trace: _trace, ...account },
  ...failure
}: Failure): FailureInJson => ({
  account,
  ...failure,
})

export type FailureInJson = Omit<Failure, 'account'> & { readonly account: Omit<RunReport, 'items' | 'trace'> }
