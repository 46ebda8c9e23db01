/**
 * From a run that failed to a simpler one with the same finding: commands are left out, then the world gets smaller, and
 * commands do less.
 */
import type { Command } from '../command.js'
import { plainOptions } from '../options.js'
import type { Run, Trial } from '../schedule.js'
import type { Simplification, SimplerTrials } from './delta-debugging.js'
import { halvingLengths, simplify, withoutRuns } from './delta-debugging.js'
import { simplerCommands } from './simpler-commands.js'
import { smallerWorlds } from './smaller-worlds.js'

/** Runs a schedule in the way in which the finding was made. */
export type Execute = (options: Run['options'], commands: readonly Command[]) => Run

/** Gives the best run so far after each trial. `isWorldFixed`: only the commands may change. */
export function* shrinking(run: Run, execute: Execute, isWorldFixed = false): Generator<Run, void> {
  const clause = run.violation?.clause
  if (clause === undefined) return
  let best = run
  const trials = simplify<Trial>(run, isWorldFixed ? simplerRuns : simplerRunsAndWorlds)
  for (let trial = trials.next(); trial.done !== true; ) {
    const made = execute(trial.value.options, trial.value.commands)
    const isSame = made.violation?.clause === clause
    if (isSame) best = made
    yield best
    trial = trials.next(isSame ? made : undefined)
  }
}

const withoutCommands =
  (length: number): SimplerTrials<Trial> =>
  ({ options, commands }) =>
    withoutRuns(length)(commands).map((fewer) => ({ options, commands: fewer }))

const simplerRuns: Simplification<Trial> = {
  passes: ({ commands }) => [...halvingLengths(commands.length).map(withoutCommands), simplerCommands],
  keyOf: ({ options, commands }) => JSON.stringify([plainOptions(options), commands]),
}

const SEEDS = [1, 2, 3] as const

/** One command fewer, or a smaller world, with another seed. */
const underOtherSeeds = (trial: Trial): readonly Trial[] =>
  [...withoutCommands(1)(trial), ...smallerWorlds(trial)].flatMap(({ options, commands }) =>
    SEEDS.map((seed) => ({ options: { ...options, seed }, commands })),
  )

const simplerRunsAndWorlds: Simplification<Trial> = {
  ...simplerRuns,
  passes: ({ commands }) => [...halvingLengths(commands.length).map(withoutCommands), smallerWorlds, simplerCommands],
  // Chance may stand in the way: what is left may hang on a delay that another seed does not have.
  lastResort: underOtherSeeds,
}
