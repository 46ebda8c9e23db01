/** A fuzzing campaign for whole servers (simulation/host). */
import { excuses } from '../host/ensemble/excuses.js'
import type { HostRun } from '../host/run.js'
import { runHostSchedule } from '../host/run.js'
import { hostProbes } from '../host/ensemble/run-log.js'
import { sample } from '../schedules/combinators.js'
import type { HostConstraints } from '../schedules/host.js'
import { hostSchedules } from '../schedules/host.js'
import { seedOfCase } from '../world/random.js'
import type { CampaignCoverage, Progress, Shard } from './campaign.js'
import { addProgress, NO_PROGRESS } from './campaign.js'

export interface HostCampaign {
  /** Runs the next case. The caller must await it before it starts another. */
  readonly next: () => Promise<HostRun>
  readonly progress: () => Progress
  /** Returns the number of cases that reached each probe. A prefix distinguishes the names from the world's. */
  readonly probes: () => CampaignCoverage['probes']
  /** Returns the number of uses of every excuse. */
  readonly excuses: () => Readonly<Record<string, number>>
}

/** Five voters take twice as long, and few bugs need them. By default, a search starts with this many cases of three. */
const SMALL_CASES = 12

/** Creates a campaign whose cases depend only on its arguments. */
export const makeHostCampaign = (seed: number, shard: Shard, constraints: HostConstraints): HostCampaign => {
  const small = hostSchedules({ ...constraints, voters: constraints.voters ?? 3 })
  const varied = hostSchedules(constraints)
  const counts = new Map(hostProbes.map((name) => [name, 0]))
  const uses = new Map(Object.keys(excuses).map((name) => [name, 0]))
  let progress = NO_PROGRESS
  const next = async (): Promise<HostRun> => {
    const caseNumber = progress.cases * shard.count + shard.index - 1
    const arbitrary = caseNumber < SMALL_CASES ? small : varied
    const run = await runHostSchedule(sample(arbitrary, seedOfCase(seed, caseNumber)))
    const { commits, excused, reached, report } = run
    progress = addProgress(progress, { cases: 1, steps: report.steps, commits, simulatedMs: report.durationMs })
    for (const name of reached) counts.set(name, (counts.get(name) ?? 0) + 1)
    for (const [name, count] of excused) uses.set(name, (uses.get(name) ?? 0) + count)
    return run
  }
  const probes = () => new Map([...counts].map(([name, count]) => [`whole servers: ${name}`, count]))
  return { next, progress: () => progress, probes, excuses: () => Object.fromEntries(uses) }
}
