/** A fuzzing campaign runs random schedules and measures their coverage. Coverage does not steer the search. */
import { sample } from '../schedules/combinators.js'
import type { ScheduleConstraints } from '../schedules/schedules.js'
import { schedules } from '../schedules/schedules.js'
import type { Checker } from '../world/options.js'
import { seedOfCase } from '../world/random.js'
import type { Verdicts } from '../world/recording.js'
import { recording } from '../world/recording.js'
import type { Scenario } from '../world/scenario/scenario.js'
import type { Run } from '../checks/schedule.js'
import { makeCoverageMonitor } from './coverage/monitor.js'
import { probes } from './coverage/probes.js'
import type { FuzzTarget } from './execute.js'
import { makeExecutor } from './execute.js'

/** One of the parallel parts of a campaign. Shard i of m runs cases i, i + m, i + 2m, and so on, counting from 1. */
export interface Shard {
  readonly index: number
  readonly count: number
}

export interface CampaignOptions {
  readonly seed: number
  readonly shard?: Shard
  readonly constraints: ScheduleConstraints
  readonly subject: FuzzTarget
  /** Replaces the fuzz target's checkers during the campaign. */
  readonly countingChecker?: CountingChecker
}

/** A checker that adds its own coverage probes to the standard probes. */
export interface CountingChecker {
  readonly names: readonly string[]
  readonly checkers: (count: (name: string) => void) => readonly Checker[]
}

export interface Progress {
  readonly cases: number
  readonly steps: number
  readonly commits: number
  readonly simulatedMs: number
}

export const NO_PROGRESS: Progress = { cases: 0, steps: 0, commits: 0, simulatedMs: 0 }

export const addProgress = (one: Progress, other: Progress): Progress => ({
  cases: one.cases + other.cases,
  steps: one.steps + other.steps,
  commits: one.commits + other.commits,
  simulatedMs: one.simulatedMs + other.simulatedMs,
})

/** The cumulative coverage of a campaign. */
export interface CampaignCoverage {
  /** The hit count of every probe by name, including probes with no hits. */
  readonly probes: ReadonlyMap<string, number>
  /** The number of cases that exercised each clause. */
  readonly clauses: ReadonlyMap<string, number>
  readonly premises: ReadonlyMap<string, Verdicts>
}

export interface CampaignCase {
  readonly run: Run
  readonly scenario: Scenario
}

export interface Campaign {
  readonly next: () => CampaignCase
  readonly progress: () => Progress
  readonly reached: () => CampaignCoverage
}

/** Creates a campaign whose cases depend only on its options. */
export const makeCampaign = (options: CampaignOptions): Campaign => {
  const { seed, shard = { index: 1, count: 1 }, constraints } = options
  const { execute, reached } = instrument(options)
  const arbitrary = schedules(constraints)
  let progress = NO_PROGRESS

  const next = (): CampaignCase => {
    // Shards interleave their case numbers, so that no two shards draw the same seed.
    const caseNumber = progress.cases * shard.count + shard.index - 1
    const scenario = sample(arbitrary, seedOfCase(seed, caseNumber))
    const run = execute(scenario)
    progress = addProgress(progress, progressOf(run))
    return { run, scenario }
  }
  return { next, progress: () => progress, reached }
}

/** Returns the progress that one run has made. */
export const progressOf = ({ world }: Run): Progress => ({
  cases: 1,
  steps: world.steps(),
  commits: world.commits().length,
  simulatedMs: world.nowMs(),
})

/**
 * Returns `execute`, which runs a scenario against the target (`subject`), and `reached`, which returns the coverage of
 * all runs so far. Coverage counts three things: probes (named situations that the fuzzer should reach), clauses of
 * the specification, and outcomes of the clauses' conditions (premises).
 */
export const instrument = ({
  subject,
  countingChecker,
}: Pick<CampaignOptions, 'subject' | 'countingChecker'>): {
  readonly execute: (scenario: Scenario) => Run
  readonly reached: () => CampaignCoverage
} => {
  const counts = new Map([...Object.values(probes), ...(countingChecker?.names ?? [])].map((name) => [name, 0]))
  const clauses = new Map<string, number>()
  // Wrap the protocol's rules, to count how often each premise is true and false.
  const { rules, verdicts } = recording(subject.rules)
  const monitor: Checker = () => makeCoverageMonitor((probe) => increment(counts, probes[probe]))
  // A counting checker replaces the target's own checkers, and contributes probes of its own.
  const checkers = countingChecker?.checkers((name) => increment(counts, name)) ?? subject.checkers ?? []
  const execute = makeExecutor({ ...subject, rules, checkers }, [monitor])
  return {
    execute: ({ options, commands }: Scenario): Run => {
      const run = execute(options, commands)
      for (const clause of run.world.clausesReached()) increment(clauses, clause)
      return run
    },
    reached: (): CampaignCoverage => ({ probes: counts, clauses, premises: verdicts() }),
  }
}

const increment = (counts: Map<string, number>, name: string): void => {
  counts.set(name, (counts.get(name) ?? 0) + 1)
}
