/** The peer test: tests a live server with scripted scenarios and random faults, and shrinks the failures. */
import type { CheckResult } from '../../report/results.js'
import { all, inconclusive } from '../../verdict.js'
import type { ScenarioSummary } from './scenarios/run-scenarios.js'
import { runGenerated, runScenarios, showSelection } from './scenarios/run-scenarios.js'
import { scenarioNames } from './scenarios/scenarios.js'
import { SUBJECT } from './scenarios/harness.js'
import { runWithFaults } from './fault-run.js'
import type { PeerTestOutcome, PeerTestOptions } from './options.js'
import { pluralize } from '../../../src/text/quantities.js'

/**
 * Runs the plan. Resolves after stopping all server processes. A phase that finds a violation is the last one. An
 * interrupted run is at best inconclusive.
 */
export const testPeer = async (options: PeerTestOptions): Promise<PeerTestOutcome> => {
  const outcome = await runPlan(options)
  return options.stop.aborted ? { ...outcome, results: [...outcome.results, INTERRUPTED] } : outcome
}

const INTERRUPTED: CheckResult = { subject: 'test run', verdict: inconclusive('the run was interrupted') }

/**
 * Runs the selected phases. The full plan gives fixed scenarios half of the budget, generated scenarios a third
 * of the remainder, and random faults the remaining time. It stops after the first phase that fails.
 */
const runPlan = async (options: PeerTestOptions): Promise<PeerTestOutcome> => {
  const { plan, budgetMs, stop, onFinding } = options
  if (plan.kind === 'Replay') return runWithFaults(options)
  if (plan.kind === 'Scenarios') {
    const selected = await runScenarios(plan.selections, options)
    return { ...summarize([requiringAll(selected)]), ...(selected.isOutOfTime && { budget: 'TooShort' }) }
  }
  if (plan.kind === 'Generated') {
    const generated = await runGenerated(plan.limit, options, onFinding)
    const budget = plan.limit === Infinity ? 'Used' : 'TooShort'
    return { ...summarize([requiringCount(plan.limit, generated)]), ...(generated.isOutOfTime && { budget }) }
  }
  const endMs = performance.now() + budgetMs
  /** Returns the options with a budget of this fraction of the remaining time. */
  const withShare = (share: number): PeerTestOptions => ({ ...options, budgetMs: share * (endMs - performance.now()) })
  const fixed = await runScenarios(scenarioNames, withShare(1 / 2))
  if (fixed.failures.length > 0) return summarize([fixed])
  const summaries = [
    fixed.isOutOfTime ? requiringAll(fixed) : fixed,
    await runGenerated(Infinity, withShare(1 / 3), onFinding),
  ]
  const scripted = summarize(summaries)
  if (scripted.failures.length > 0 || stop.aborted) return scripted
  const faultRun = await runWithFaults(withShare(1))
  // The fault run continues until the budget ends, unless it meets a problem.
  const isOutOfTime = !options.stop.aborted && faultRun.results.every(({ verdict }) => verdict.kind === 'Consistent')
  return {
    ...faultRun,
    ...(isOutOfTime && { budget: fixed.isOutOfTime ? 'TooShort' : 'Used' }),
    // The fault run has checked the server, so drop the placeholder for scenarios that checked nothing.
    results: [...scripted.results.filter((result) => result !== NOTHING_CHECKED), ...faultRun.results],
    eventCounts: new Map([...scripted.eventCounts, ...faultRun.eventCounts]),
  }
}

/** Makes the summary inconclusive if a scenario did not run. */
const requiringAll = (summary: ScenarioSummary): ScenarioSummary => {
  if (summary.skipped.length === 0) return summary
  const names = summary.skipped.map(showSelection).join(' ')
  const cause = summary.isOutOfTime ? 'the budget ended' : 'the server did not start, or they need prlimit (Linux)'
  const why = `these scenarios did not run, because ${cause}: ${names}`
  return { ...summary, verdicts: [...summary.verdicts, inconclusive(why)] }
}

/** Makes the summary inconclusive if the user asked for `limit` generated scenarios, and the budget ended first. */
const requiringCount = (limit: number, summary: ScenarioSummary): ScenarioSummary =>
  summary.isOutOfTime && limit !== Infinity
    ? {
        ...summary,
        verdicts: [
          ...summary.verdicts,
          inconclusive(`the budget ended before ${pluralize(limit, 'scenario')} had run`),
        ],
      }
    : summary

/** Merges the results of scenario phases. They have no fault schedule, so `script` and `walkMs` are empty. */
const summarize = (summaries: readonly ScenarioSummary[]): PeerTestOutcome => {
  const failures = summaries.flatMap((summary) => summary.failures)
  const verdicts = summaries.flatMap((summary) => summary.verdicts)
  const result = verdicts.length === 0 ? NOTHING_CHECKED : { subject: 'scenarios', verdict: all(verdicts) }
  const eventCounts = new Map(summaries.flatMap(({ counts }) => [...counts]))
  return {
    subject: SUBJECT,
    results: failures.length > 0 ? [] : [result],
    failures,
    script: [],
    walkMs: 0,
    eventCounts,
  }
}

const NOTHING_CHECKED: CheckResult = {
  subject: 'scenarios',
  verdict: inconclusive('no scenario both involved the server and established a leader, so there is nothing to check'),
}
