/**
 * Replays a scenario and collects the facts for its failure report.
 *
 * A *scenario* is a simulator configuration with a schedule of commands. The *fingerprint* identifies a run, so that a
 * replay can detect divergence.
 */
import type { Stage } from '../../../simulation/schedules/stages.js'
import type { FuzzTarget } from '../../../simulation/fuzzing/execute.js'
import type { Scenario } from '../../../simulation/world/scenario/scenario.js'
import { makeExecutor } from '../../../simulation/fuzzing/execute.js'
import type { HostRun } from '../../../simulation/host/run-schedule.js'
import type { Command } from '../../../simulation/world/command.js'
import type { Checker, PlainOptions } from '../../../simulation/world/options.js'
import type { Violation } from '../../../simulation/world/state.js'
import type { RunReport } from '../../../simulation/checks/report.js'
import { runReportOf } from '../../../simulation/checks/report.js'
import type { Shrinking } from '../../../simulation/fuzzing/fuzz.js'
import type { NodeRun } from '../../../oracle/node/run-nodes.js'
import { nodeReportOf } from '../../../oracle/node/report.js'
import { describeId, descriptionsOf } from '../../../oracle/report/descriptions.js'
import type { ClauseId } from '../../../src/core/clause.js'
import { readRules } from '../clauses/clause-descriptions.js'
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
  return {
    ...factsOf(account, scenario, shrinking),
    planted: bug === undefined ? undefined : { id: bug.id, title: bug.title },
    ...rulesOf(account.violation, { breaks: bug?.breaks, lastStep }),
  }
}

const NO_RULES = { check: undefined, clauses: [], broken: [], suspects: [], code: {} }

/**
 * Looks up the failed check, its clauses and their files. A clause is known to be broken only if an injected bug
 * `breaks` it, or if it is the failed check. Otherwise the report lists only the clauses that may be broken, as
 * `suspects`.
 */
const rulesOf = (
  violation: Violation | undefined,
  { breaks, lastStep }: { readonly breaks?: readonly ClauseId[] | undefined; readonly lastStep?: readonly ClauseId[] },
): Pick<Failure, keyof typeof NO_RULES> => {
  if (violation === undefined) return NO_RULES
  const rules = readRules()
  const titles = descriptionsOf(rules.clauses, rules.invariants)
  const check = describeId(violation.clause, titles)
  if (violation.clause === 'UNKNOWN') return { ...NO_RULES, check }
  const related = clausesOf(violation, lastStep)
  const clauses = breaks ?? related.filter((id) => id === violation.clause)
  const ensuring = rules.invariants.find(({ id }) => id === violation.clause)?.ensuredBy ?? []
  const suspects = clauses.length > 0 ? [] : [...new Set([...related, ...ensuring])]
  const cited = [...clauses, ...suspects].flatMap((id) => rules.clauses.filter((clause) => clause.id === id))
  return {
    check,
    clauses,
    broken: clauses.map((clause) => describeId(clause, titles)),
    suspects,
    code: Object.fromEntries(cited.map(({ id, code }) => [id, code])),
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
  return {
    ...facts,
    ...NO_RULES,
    node,
    stage,
    notChecked: run.notChecked,
    planted: undefined,
    check: violation?.clause,
  }
}

/** Returns the report of a run of whole servers. */
export const hostFailureOf = ({ schedule, violation, report }: HostRun, shrinking?: Shrinking): Failure => ({
  ...factsOf(report, schedule, shrinking),
  planted: undefined,
  ...rulesOf(violation, {}),
})

/** Returns the parts of a report that do not depend on what was tested. */
const factsOf = (account: RunReport, scenario: Replayable, shrinking: Shrinking | undefined) => ({
  account,
  token: packToken({ ...scenario, fingerprint: account.fingerprint }),
  options: 'level' in scenario ? scenario : scenario.options,
  commandsBefore: shrinking?.commandsBefore ?? scenario.commands.length,
  isShrinkingCutShort: shrinking?.isShrinkingCutShort ?? false,
  // A fingerprint that differs from the recorded one means that the replay has diverged.
  isAnotherRun: scenario.fingerprint !== undefined && scenario.fingerprint !== account.fingerprint,
})
