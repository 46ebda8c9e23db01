/**
 * Replays a scenario and collects the facts for its failure report.
 *
 * A *scenario* is a simulator configuration with a schedule of commands. A *clause* is a numbered rule of the
 * specification. The *fingerprint* identifies a run, so that a replay can detect divergence.
 */
import type { Stage } from '../../../simulation/schedules/stages.js'
import type { FuzzTarget } from '../../../simulation/fuzzing/execute.js'
import type { Scenario } from '../../../simulation/world/scenario/scenario.js'
import { makeExecutor } from '../../../simulation/fuzzing/execute.js'
import type { HostRun } from '../../../simulation/host/run.js'
import type { Command } from '../../../simulation/world/command.js'
import type { Checker, PlainOptions } from '../../../simulation/world/options.js'
import type { RunReport } from '../../../simulation/checks/report.js'
import { runReportOf } from '../../../simulation/checks/report.js'
import type { Shrinking } from '../../../simulation/fuzzing/fuzz.js'
import type { NodeRun } from '../../../oracle/node/run.js'
import { nodeReportOf } from '../../../oracle/node/report.js'
import { NO_DESCRIPTIONS, describeId } from '../../../oracle/report/descriptions.js'
import type { ClauseId } from '../../../src/core/clause.js'
import { readClauseDescriptions } from '../clauses/clause-descriptions.js'
import { clausesOf } from '../../../simulation/fuzzing/related-clauses.js'
import type { Failure } from './failure.js'
import type { FuzzSetup } from '../../../simulation/fuzzing/subject.js'
import type { Replayable } from './token.js'
import { packToken } from './token.js'

/** Runs a schedule with event recording. Returns its report and the clauses that its last step cited. */
const recordRun = (
  subject: FuzzTarget,
  options: PlainOptions,
  commands: readonly Command[],
): { readonly account: RunReport; readonly lastStep: readonly ClauseId[] } => {
  let lastStep: readonly ClauseId[] = []
  const recordClauses: Checker = () => ({ beforeEffects: ({ clauses }) => (lastStep = clauses) })
  const execute = makeExecutor(subject, [recordClauses])
  return { account: runReportOf(execute({ ...options, isRecorded: true }, commands)), lastStep }
}

/** Runs a scenario and returns its report. `bug` is the injected bug, if any. A replay has no `shrinking`. */
export const failureOf = (
  { subject, bug }: Pick<FuzzSetup, 'subject' | 'bug'>,
  scenario: Scenario,
  shrinking?: Shrinking,
): Failure => {
  const { account, lastStep } = recordRun(subject, scenario.options, scenario.commands)
  const { violation } = account
  // If the check was inconclusive, the report lists no violated clauses.
  const definiteViolation = violation?.clause === 'UNKNOWN' ? undefined : violation
  // An injected bug declares the clauses that it breaks. Otherwise they are inferred from the violation.
  const clauses = definiteViolation === undefined ? [] : (bug?.breaks ?? clausesOf(definiteViolation, lastStep))
  const titles = violation === undefined ? NO_DESCRIPTIONS : readClauseDescriptions()
  return {
    ...factsOf(account, scenario, shrinking),
    planted: bug === undefined ? undefined : { id: bug.id, title: bug.title },
    check: violation === undefined ? undefined : describeId(violation.clause, titles),
    clauses,
    // The same clauses, each with its title.
    broken: clauses.map((clause) => describeId(clause, titles)),
  }
}

/**
 * Returns the report of a run of the program `node`. It cites no clauses, because they describe ZooKeeper's design.
 * @param fingerprint the fingerprint of another run of the same schedule
 */
export const nodeFailureOf = (
  { node, stage }: { readonly node: string; readonly stage?: Stage },
  run: NodeRun,
  fingerprint?: number,
  shrinking?: Shrinking,
): Failure => {
  const { options, commands, violation } = run
  const scenario = { options, commands, ...(fingerprint !== undefined && { fingerprint }) }
  const facts = factsOf(nodeReportOf(run), scenario, shrinking)
  return { ...facts, node, stage, planted: undefined, check: violation?.clause, clauses: [], broken: [] }
}

/** Returns the report of a run of whole servers. Its checks see no steps, so it infers no clauses. */
export const hostFailureOf = ({ schedule, violation, report }: HostRun, shrinking?: Shrinking): Failure => {
  const check = violation && describeId(violation.clause, readClauseDescriptions())
  return { ...factsOf(report, schedule, shrinking), planted: undefined, check, clauses: [], broken: [] }
}

const factsOf = (account: RunReport, scenario: Replayable, shrinking: Shrinking | undefined) => ({
  account,
  token: packToken({ ...scenario, fingerprint: account.fingerprint }),
  options: 'level' in scenario ? scenario : scenario.options,
  commandsBefore: shrinking?.commandsBefore ?? scenario.commands.length,
  isShrinkingCutShort: shrinking?.isShrinkingCutShort ?? false,
  // A fingerprint that differs from the recorded one means that the replay has diverged.
  isAnotherRun: scenario.fingerprint !== undefined && scenario.fingerprint !== account.fingerprint,
})
