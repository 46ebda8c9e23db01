/** Shrinks the failures of a peer test by running simpler inputs on real processes. */
import { join } from 'node:path'
import type { Simplification } from '../../../simulation/schedules/shrink.js'
import { shrink, withoutChunks } from '../../../simulation/schedules/shrink.js'
import type { PeerTestOptions } from './options.js'
import { testPeer } from './peer-test.js'
import type { TimedMove } from './walk.js'
import type { CheckResult } from '../../report/results.js'
import { simplerSequences } from './scenarios/generator.js'
import type { ScenarioResult } from './scenarios/run-scenarios.js'
import { findingOf, runScenario } from './scenarios/run-scenarios.js'
import { pluralize } from '../../../src/text/quantities.js'

interface Shrinking {
  readonly settings: PeerTestOptions
  /** Called before each trial, with a description of it. */
  readonly onTrial: (text: string) => void
  /** The time limit per failure. */
  readonly limitMs: number
}

/**
 * Runs simpler inputs on real processes until the time limit. `run` resolves to the failing part of its input, or to
 * undefined if the failure did not recur.
 */
const shrinkOnProcesses = <A>(
  failed: A,
  simplification: Simplification<A>,
  { settings, limitMs }: Shrinking,
  run: (input: A, count: number) => Promise<A | undefined>,
): Promise<A> => {
  const endMs = performance.now() + limitMs
  let count = 0
  const isOver = (): boolean => performance.now() >= endMs || settings.stop.aborted
  return shrink(failed, simplification, (input) => run(input, (count += 1)), isOver)
}

/** Returns the simplest run found that has the same kind of violation. Fixed scenarios are not shrunk. */
export const shrinkSequence = async (failure: ScenarioResult, shrinking: Shrinking): Promise<ScenarioResult> => {
  if (typeof failure.selection === 'string') return failure
  const finding = findingOf(failure.verdict) ?? ''
  let simplest = failure
  await shrinkOnProcesses(failure.selection, simplerSequences, shrinking, async (sequence, count) => {
    shrinking.onTrial(`shrinking ${finding}, trial ${count}: ${pluralize(sequence.steps.length, 'step')}`)
    const directory = `${failure.directory}-trial-${count}`
    const result = await runScenario(sequence, { ...shrinking.settings, directory })
    if (findingOf(result.verdict) !== finding || typeof result.selection === 'string') return undefined
    simplest = result
    return result.selection
  })
  return simplest
}

const violatedClauses = (results: readonly CheckResult[]): readonly string[] =>
  results.flatMap(({ verdict }) => (verdict.kind === 'Violation' ? verdict.clauses.slice(0, 1) : []))

const shorterSchedules: Simplification<readonly TimedMove[]> = {
  simpler: withoutChunks,
  keyOf: (script) => JSON.stringify(script),
}

/** Returns the shortest schedule found that violates at least one of the clauses that the original violated. */
export const shrinkSchedule = async (
  results: readonly CheckResult[],
  moves: readonly TimedMove[],
  shrinking: Shrinking,
): Promise<readonly TimedMove[]> => {
  const { settings, onTrial } = shrinking
  const broken = violatedClauses(results)
  if (broken.length === 0) return moves
  return shrinkOnProcesses(moves, shorterSchedules, shrinking, async (script, count) => {
    onTrial(`trial ${count}: ${pluralize(script.length, 'step')}`)
    const directory = join(settings.directory, `trial-${count}`)
    const rerun = await testPeer({ ...settings, plan: { kind: 'Replay', script }, directory })
    return violatedClauses(rerun.results).some((clause) => broken.includes(clause)) ? script : undefined
  })
}
