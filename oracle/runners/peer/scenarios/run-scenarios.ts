/** Runs scenarios in sequence, each against a newly started server. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Random } from '../../../../simulation/world/random.js'
import { makeRandom } from '../../../../simulation/world/random.js'
import type { Verdict } from '../../../verdict.js'
import { NO_LEADER } from '../../../protocol/checker.js'
import { all, inconclusive, unchecked } from '../../../verdict.js'
import { ScenarioAborted } from './peer-connection.js'
import { canFillDisk } from './full-disk.js'
import { SequenceGenerator } from './generator.js'
import { Recovery } from './recovery.js'
import type { Sequence, RecoveryStep } from './steps.js'
import { ACTIONS, showSequence } from './steps.js'
import type { Scenario, ScenarioName } from './scenarios.js'
import { SCENARIOS } from './scenarios.js'
import type { HarnessOptions } from './harness.js'
import { ScenarioHarness } from './harness.js'
import { pluralize } from '../../../../src/text/quantities.js'

export interface ScenarioOptions extends HarnessOptions {
  readonly seed: number
  /** No new scenario starts after this much time. */
  readonly budgetMs: number
  readonly stop: AbortSignal
  readonly progress: (count: number, what: string) => void
}

export interface RunOptions extends HarnessOptions {
  readonly seed: number
  /** Ends a sequence before its next step. Unlike `stop`, this leaves the steps so far as a complete scenario. */
  readonly shouldEnd?: () => boolean
}

/** A fixed scenario or a sequence of recovery steps. */
export type Selection = ScenarioName | Sequence

export interface ScenarioResult {
  /** For a sequence of steps, the steps that ran. A violation or an abort ends the sequence early. */
  readonly selection: Selection
  readonly directory: string
  readonly verdict: Verdict
  /** The reason why the scenario ended early, or undefined if it completed. */
  readonly abortReason: string | undefined
  /** Whether the server under test sent any election traffic. */
  readonly hasStarted: boolean
  /** Whether the verdict says something about the server under test, rather than only about the scripted peers. */
  readonly isReportable: boolean
}

export interface ScenarioSummary {
  /** The verdicts of the scenarios that had something to check and found no violation. */
  readonly verdicts: readonly Verdict[]
  readonly failures: readonly ScenarioResult[]
  /** The selected scenarios that did not run. Empty after a violation. */
  readonly skipped: readonly Selection[]
  /** Whether the budget ended before all requested scenarios had started. */
  readonly isOutOfTime: boolean
  /** Counts of outcomes, for the final summary. */
  readonly counts: ReadonlyMap<string, number>
}

/** Formats a scenario as an argument of `--scenario`. */
export const showSelection = (selection: Selection): string =>
  typeof selection === 'string' ? selection : showSequence(selection)

const isFullDisk = (selection: Selection): boolean => showSelection(selection).startsWith('full-disk')

/** False for a scenario that fills the disk, if this system cannot simulate that. */
const canRun = (selection: Selection): boolean => !isFullDisk(selection) || canFillDisk()

/** Runs scenarios until the first violation. The seed determines their order and their parameters. */
export const runScenarios = async (
  selections: readonly Selection[],
  options: ScenarioOptions,
): Promise<ScenarioSummary> => {
  const { seed, budgetMs, stop, progress } = options
  const endMs = performance.now() + budgetMs
  const verdicts: Verdict[] = []
  const notChecked: string[] = []
  const counts = new Map<string, number>()
  const ordered = shuffled(selections, makeRandom(seed)).filter(canRun)
  let count = 0
  let isOutOfTime = false
  for (const [index, selection] of ordered.entries()) {
    isOutOfTime = performance.now() > endMs
    if (stop.aborted || isOutOfTime) break
    const title = `scenario ${showSelection(selection)}`
    progress(index, title)
    const directory = join(options.directory, `scenario-${typeof selection === 'string' ? selection : index + 1}`)
    const result = await runScenario(selection, { ...options, directory })
    const { verdict, abortReason, hasStarted } = result
    // If the server does not start, the remaining scenarios cannot run either.
    if (!hasStarted && count > 0) verdicts.push(inconclusive(`the server did not start in ${title}. See ${directory}`))
    if (!hasStarted) break
    count += 1
    // The summary lists each outcome as a label with count 1.
    counts.set(`${title}: ${verdict.kind === 'Violation' ? 'violation' : (abortReason ?? 'completed')}`, 1)
    if (verdict.kind === 'Violation') return { verdicts, failures: [result], skipped: [], isOutOfTime, counts }
    // A correct server ends a full-disk scenario early, because it cannot respond.
    if (abortReason !== undefined && !isFullDisk(selection))
      notChecked.push(`the end of ${title}, because ${abortReason}`)
    if (result.isReportable) verdicts.push(verdict)
    else if (typeof selection !== 'string')
      verdicts.push(inconclusive(`${title} checks nothing. Add a step in which the server takes part, such as sync`))
  }
  const skipped = [...ordered.slice(count), ...selections.filter((selection) => !ordered.includes(selection))]
  for (const selection of skipped) counts.set(`scenario ${showSelection(selection)}: not run`, 1)
  if (skipped.length > 0) notChecked.push(`scenarios that did not run: ${skipped.map(showSelection).join(' ')}`)
  // Without any verdict, the caller reports that nothing was checked.
  if (verdicts.length > 0) verdicts.push(unchecked(notChecked))
  return { verdicts, failures: [], skipped, isOutOfTime, counts }
}

/** Identifies a kind of violation, so that a search reports it only once. Undefined for other verdicts. */
export const findingOf = (verdict: Verdict): string | undefined =>
  verdict.kind === 'Violation' ? `${verdict.clauses[0] ?? ''} (${verdict.property})` : undefined

/**
 * Runs at most `limit` generated sequences. Continues after a violation, and keeps the shortest failure of each kind.
 * Calls `onFinding` for the first failure of each kind.
 */
export const runGenerated = async (
  limit: number,
  options: ScenarioOptions,
  onFinding: (result: ScenarioResult) => void,
): Promise<ScenarioSummary> => {
  const { seed, budgetMs, stop, progress } = options
  const endMs = performance.now() + budgetMs
  const generator = new SequenceGenerator(makeRandom(seed))
  const verdicts: Verdict[] = []
  const failures = new Map<string, ScenarioResult>()
  const shouldEnd = (): boolean => stop.aborted || performance.now() > endMs
  let count = 0
  let hasStarted = true
  for (; count < limit && !shouldEnd(); count += 1) {
    progress(
      count,
      `generated scenarios, ${pluralize(generator.coverage, 'triple')} covered, ${pluralize(failures.size, 'finding')}`,
    )
    const directory = join(options.directory, `scenario-generated-${count + 1}`)
    const result = await runScenario(generator.next(), { ...options, directory, shouldEnd })
    // Stop if the server does not start. The `typeof` test only narrows the type, because this is always a sequence.
    if (!result.hasStarted || typeof result.selection === 'string') {
      verdicts.push(result.verdict)
      hasStarted = false
      break
    }
    const finding = findingOf(result.verdict)
    generator.record(result.selection, finding !== undefined)
    // Keep only the files of runs that need investigation.
    if (result.verdict.kind === 'Consistent') rmSync(directory, { recursive: true })
    if (finding === undefined) {
      if (result.isReportable) verdicts.push(result.verdict)
      continue
    }
    const earlierFailure = failures.get(finding)
    if (earlierFailure === undefined) onFinding(result)
    if (earlierFailure === undefined || lengthOf(result) < lengthOf(earlierFailure)) failures.set(finding, result)
  }
  const isOutOfTime = hasStarted && count < limit && !stop.aborted
  const counts = new Map([
    ['generated scenarios', count],
    ['distinct triples of consecutive steps', generator.coverage],
  ])
  return { verdicts, failures: [...failures.values()], skipped: [], isOutOfTime, counts }
}

const lengthOf = ({ selection }: ScenarioResult): number => (typeof selection === 'string' ? 0 : selection.steps.length)

/**
 * Runs one scenario in `directory` and returns its verdict. The same seed gives the same parameters, regardless of
 * other scenarios. A correct server completes every sequence of steps, so an incomplete sequence is inconclusive.
 * So is any scenario in which the server exits although its disk has space.
 */
export const runScenario = async (
  selection: Selection,
  { seed, shouldEnd, ...options }: RunOptions,
): Promise<ScenarioResult> => {
  const scenario: Scenario = typeof selection === 'string' ? SCENARIOS[selection] : selection
  const { directory } = options
  const harness = new ScenarioHarness(options, 'steps' in scenario ? { voters: scenario.voters } : scenario.membership)
  const steps: RecoveryStep[] = []
  const abortedBecause = await abortReasonOf(async () => {
    await harness.start()
    if ('steps' in scenario) await performSteps(harness, scenario.steps, steps, shouldEnd)
    else await performScript(harness, scenario, seed)
  })
  if (abortedBecause !== undefined && !harness.isDiskFull) await harness.awaitExit()
  const { hasStarted, exitReason } = harness
  const abortReason = exitReason === undefined ? abortedBecause : `the server exited unexpectedly (${exitReason})`
  const ran = typeof selection === 'string' ? selection : { ...selection, steps }
  const checked = await harness.finish()
  const result = { selection: ran, directory, abortReason, hasStarted }
  const hasExitedWithoutCause = exitReason !== undefined && !harness.isDiskFull
  if (abortReason !== undefined && ('steps' in scenario || hasExitedWithoutCause)) {
    const incomplete = inconclusive(`scenario ${showSelection(ran)} ended early: ${abortReason}. See ${directory}`)
    return { ...result, verdict: all([checked, incomplete]), isReportable: true }
  }
  return { ...result, verdict: checked, isReportable: isReportable(checked, harness.hasConnected) }
}

/** Returns whether a verdict has a finding, or covers an established epoch in which the server took part. */
const isReportable = (verdict: Verdict, hasConnected: boolean): boolean => {
  if (verdict.kind === 'Inconclusive') return verdict.reasons.some((reason) => reason !== NO_LEADER)
  return verdict.kind === 'Violation' || hasConnected
}

/** Runs a scenario. Resolves to the reason why it was aborted, or to undefined if it completed. */
const abortReasonOf = async (run: () => Promise<void>): Promise<string | undefined> => {
  try {
    await run()
    return undefined
  } catch (error) {
    if (error instanceof ScenarioAborted) return error.message
    throw error
  }
}

/** Performs recovery steps until `shouldEnd` returns true. Appends each step to `started` before it runs. */
const performSteps = async (
  harness: ScenarioHarness,
  steps: readonly RecoveryStep[],
  started: RecoveryStep[],
  shouldEnd: RunOptions['shouldEnd'],
): Promise<void> => {
  const recovery = new Recovery(harness)
  for (const step of steps) {
    if (shouldEnd?.() === true) return
    if (!harness.isRunning) throw new ScenarioAborted('the run was interrupted')
    started.push(step)
    await recovery.perform(ACTIONS[step])
  }
}

/** Runs a fixed scenario, which needs at least two scripted peers. */
const performScript = async (
  harness: ScenarioHarness,
  scenario: Exclude<Scenario, Sequence>,
  seed: number,
): Promise<void> => {
  const [first, second, ...others] = harness.peers
  if (first !== undefined && second !== undefined)
    await scenario.run(harness, [first, second, ...others], makeRandom(seed))
}

const shuffled = <A>(items: readonly A[], random: Random): readonly A[] =>
  items
    .map((item) => ({ item, sortKey: random.below(1 << 30) }))
    .toSorted((one, other) => one.sortKey - other.sortKey)
    .map(({ item }) => item)
