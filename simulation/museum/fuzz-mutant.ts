/** Fuzzes a mutant with random schedules until a check fails. */
import { seedOfCase } from '../world/random.js'
import { drawCommands } from '../schedules/workloads/workloads.js'
import type { CheckSelection } from '../world/options.js'
import type { Run } from '../checks/schedule.js'
import type { Variation } from './bug.js'
import { runChecked } from './counterexample.js'
import { worldOf } from './variation-world.js'

export interface FuzzMutantOptions {
  readonly seed: number
  /** The maximum number of schedules to run. */
  readonly schedules: number
  /** Checks to run in addition to the museum's. */
  readonly checks?: CheckSelection
  /** Called before each schedule. Returning true stops the search. */
  readonly isOver?: () => boolean
}

export interface FailingRun {
  /** The id of the violated clause or property. */
  readonly clause: string
  readonly run: Run
}

/** Returns the first run that exposes the mutant, or undefined if the search reaches its limit. */
export const fuzzMutant = (
  variation: Variation,
  { seed, schedules: limit, checks, isOver = () => false }: FuzzMutantOptions,
): FailingRun | undefined => {
  for (let count = 1; count <= limit && !isOver(); count++) {
    const worldSeed = seedOfCase(seed, count - 1)
    const commands = drawCommands(worldOf(variation, worldSeed), variation.schedule)
    const run = runChecked(variation, worldSeed, commands, checks)
    if (run.violation !== undefined) return { clause: run.violation.clause, run }
  }
  return undefined
}
