/**
 * Runs scenarios in the world, and measures their coverage. Coverage counts three things: probes (named situations that
 * the fuzzer should reach), clauses of the specification, and outcomes of the clauses' conditions (premises). It does
 * not steer the search.
 */
import type { Run } from '../checks/schedule.js'
import { actionNames } from '../refinement/mapping.js'
import { refinement, runEvents, situations } from '../refinement/refinement.js'
import type { Checker } from '../world/options.js'
import { recording } from '../world/recording.js'
import type { Scenario } from '../world/scenario/scenario.js'
import type { Progress } from './campaign.js'
import { addProgress, NO_PROGRESS } from './campaign.js'
import { makeCoverageMonitor } from './coverage/monitor.js'
import { probes } from './coverage/probes.js'
import type { FuzzTarget } from './execute.js'
import { makeExecutor } from './execute.js'
import type { Tally } from './tally.js'

export interface MeasuredTarget {
  readonly execute: (scenario: Scenario) => Run
  /** Returns the counts of all runs so far. Later runs change its maps. */
  readonly tally: () => Tally
}

/** Wraps a target in counters that start at zero. If it selects the check `refinement`, that adds probes of its own. */
export const measure = (target: FuzzTarget): MeasuredTarget => {
  const isRefined = target.checks?.refinement === true
  const counts = new Map([...Object.values(probes), ...(isRefined ? REFINEMENT_PROBES : [])].map((name) => [name, 0]))
  const clauses = new Map<string, number>()
  let progress = NO_PROGRESS
  let [started, unexplained] = [0, 0]
  const count = (event: string): void => {
    if (REFINEMENT_PROBES.has(probeOf(event))) increment(counts, probeOf(event))
    if (event === runEvents.started) started += 1
    if (event === runEvents.unexplainedLoss) unexplained += 1
  }
  // Wrap the protocol's rules, to count how often each premise is true and false.
  const { rules, verdicts } = recording(target.rules)
  const monitor: Checker = () => makeCoverageMonitor((probe) => increment(counts, probes[probe]))
  const checks = { ...target.checks, ...(isRefined && { refinement: refinement({ count }) }) }
  const execute = makeExecutor({ ...target, rules, checks }, [monitor])
  return {
    execute: ({ options, commands }) => {
      const run = execute(options, commands)
      for (const clause of run.world.clausesReached()) increment(clauses, clause)
      progress = addProgress(progress, progressOf(run))
      return run
    },
    tally: () => ({
      progress,
      levels: { world: progress.cases },
      checkedRuns: { complete: started - unexplained, unexplained },
      reached: { probes: counts, clauses, premises: verdicts() },
    }),
  }
}

const probeOf = (event: string): string => (actionNames.includes(event) ? `action: ${event}` : event)

/** The events of the refinement checker that appear in the coverage report. */
const REFINEMENT_PROBES: ReadonlySet<string> = new Set([
  situations.withdrawn,
  situations.truncated,
  situations.halfway,
  ...actionNames.map(probeOf),
])

const progressOf = ({ world }: Run): Progress => ({
  cases: 1,
  steps: world.steps(),
  commits: world.commits().length,
  simulatedMs: world.nowMs(),
})

const increment = (counts: Map<string, number>, name: string): void => {
  counts.set(name, (counts.get(name) ?? 0) + 1)
}
