/** A fuzzing campaign runs random schedules. These are its shards, and its measures of progress and coverage. */
import { clauseIds } from '../../src/core/clause.js'
import { unseen, type Verdicts } from '../world/recording.js'

/** One of the parallel parts of a campaign. Shard i of m runs cases i, i + m, i + 2m, and so on, counting from 1. */
export interface Shard {
  readonly index: number
  readonly count: number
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

/** The number of runs that the refinement checker has started, by result. */
export interface CheckedRuns {
  /** Runs that were checked to their end. */
  readonly complete: number
  /** Runs whose check ended without a verdict, because the specification cannot explain a loss of data. */
  readonly unexplained: number
}

/** Returns the probes that no run reached. */
export const unreachedProbes = ({ probes }: CampaignCoverage): readonly string[] =>
  [...probes].flatMap(([name, count]) => (count === 0 ? [name] : []))

/** Returns the clauses that no step cited. */
export const uncitedClauses = ({ clauses }: CampaignCoverage): readonly string[] =>
  clauseIds.filter((id) => !clauses.has(id))

/** Returns the premise outcomes that never occurred, such as `ELEC-3.better: true`. */
export const unseenPremiseOutcomes = ({ premises }: CampaignCoverage): readonly string[] =>
  unseen([...premises.keys()], premises)
