/**
 * Counterexamples as plain data, which can be replayed without a schedule generator.
 *
 * A `Variation` is an injected bug with its simulator options. The *refinement checker* verifies that the specification
 * allows each step of each server.
 */
import type { Command } from '../world/command.js'
import type { Checker, CheckSelection } from '../world/options.js'
import type { Run } from '../checks/schedule.js'
import { runSchedule } from '../checks/schedule.js'
import { refinement } from '../refinement/refinement.js'
import type { Variation } from './bug.js'
import { checksOf, worldOf } from './variation-world.js'

export interface BugCounterexample {
  /** The simulator's seed, which determines delays and all other random choices. */
  readonly seed: number
  /** The checkers that can end the run. `world` means the simulator and election checks, and `all` adds refinement. */
  readonly checkedBy: 'world' | 'all'
  /** The id of the check that fails. */
  readonly check: string
  readonly commands: readonly Command[]
}

export interface Replay {
  readonly run: Run
  /** The refinement checker's first violation, which may occur before the run ends. */
  readonly violation: string | undefined
}

/** The id prefix of refinement violations. The name of the action, statement or message follows it. */
export const REFINEMENT = 'refinement: '

/** Creates a refinement checker that prefixes its violation ids with `REFINEMENT`. */
export const checkSteps: Checker = (options, report) =>
  refinement()(options, (id, what) => report(`${REFINEMENT}${id}`, what))

/** Replays a counterexample, always with the refinement checker. `isRecorded` keeps the journal that reports need. */
export const replay = (
  variation: Variation,
  { seed, checkedBy, commands }: Omit<BugCounterexample, 'check'>,
  isRecorded = false,
): Replay => {
  let violation: string | undefined
  /** Records the first refinement violation. It ends the run only if the counterexample relies on this checker. */
  const recordingChecker: Checker = (options, report) =>
    checkSteps(options, (id, what) => {
      violation ??= what
      if (checkedBy === 'all') report(id, what)
    })
  const run = runChecked(variation, seed, commands, { refinement: recordingChecker }, isRecorded)
  return { run, violation }
}

/** Runs one schedule with the museum's checks for the mutant, and with `checks`. */
export const runChecked = (
  variation: Variation,
  seed: number,
  commands: readonly Command[],
  checks: CheckSelection = {},
  isRecorded = false,
): Run => {
  const options = { ...worldOf(variation, seed), checks: { ...checksOf(variation), ...checks }, isRecorded }
  return runSchedule(options, commands, variation.program)
}
