/** Draws and runs single cases of a search of this project's servers. */
import type { Run } from '../checks/schedule.js'
import { excuses } from '../host/ensemble/excuses.js'
import { hostProbes } from '../host/ensemble/run-log.js'
import type { HostRun } from '../host/run-schedule.js'
import { runHostSchedule } from '../host/run-schedule.js'
import type { HostSchedule } from '../host/schedule/schedule.js'
import { sample } from '../schedules/combinators.js'
import { hostSchedules } from '../schedules/host.js'
import type { ScheduleConstraints } from '../schedules/schedules.js'
import { schedules } from '../schedules/schedules.js'
import { faultNames, hostFaultNames } from '../world/faults.js'
import { seedOfCase } from '../world/random.js'
import type { Scenario } from '../world/scenario/scenario.js'
import { NO_PROGRESS } from './campaign.js'
import type { Case, DrawOptions } from './cases.js'
import { DEFAULT_SERVERS } from './fuzz.js'
import type { Level } from './levels.js'
import { measure } from './measure.js'
import type { FuzzSetup } from './subject.js'
import type { Tally } from './tally.js'
import { NO_TALLY } from './tally.js'

export interface FinishedCase {
  readonly run: Run | HostRun
  readonly tally: Tally
}

export interface CaseRunner {
  readonly draw: (drawn: Case) => Scenario | HostSchedule
  /** The caller must await one case before it starts another in the same thread. */
  readonly run: (drawn: Case) => Promise<FinishedCase>
  /** Returns the tally of a level before its first case, which names everything that the level counts. */
  readonly emptyTally: (level: Level) => Tally
}

/** Five voters take twice as long, and few bugs need them. By default, whole servers start with this many cases of three. */
const SMALL_CASES = 12

/** Creates a runner whose results depend only on the arguments and the case. */
export const makeCaseRunner = (target: FuzzSetup, options: DrawOptions): CaseRunner => {
  const { servers, observers } = options
  const faults = hostFaultNames.filter((name) => options.faults.includes(name))
  const world = schedules(constraintsOf(target, options))
  const small = hostSchedules({ voters: servers ?? DEFAULT_SERVERS, observers, faults })
  const varied = hostSchedules({ voters: servers, observers, faults })
  const draw: CaseRunner['draw'] = ({ level, seed, number, timingSeed }) => {
    if (level === 'host') {
      const schedule = sample(number < SMALL_CASES ? small : varied, seedOfCase(seed, number))
      return { ...schedule, seed: timingSeed ?? schedule.seed }
    }
    const { options: drawn, commands } = sample(world, seedOfCase(seed, number))
    return { options: timingSeed === undefined ? drawn : withTiming(drawn, timingSeed), commands }
  }
  return {
    draw,
    run: async (drawn) => {
      const schedule = draw(drawn)
      if ('level' in schedule) {
        const run = await runHostSchedule(schedule)
        return { run, tally: hostTallyOf(run) }
      }
      const { execute, tally } = measure(target.subject)
      const run = execute(schedule)
      return { run, tally: tally() }
    },
    emptyTally: (level) => (level === 'world' ? measure(target.subject).tally() : hostTallyOf(undefined)),
  }
}

/** The remainders of a world's seed by 2, 3 and 5 select some of its settings. */
const SETTINGS_IN_SEED = 30
const TIMINGS = Math.floor(2 ** 32 / SETTINGS_IN_SEED)

const withTiming = (options: Scenario['options'], timingSeed: number): Scenario['options'] => ({
  ...options,
  seed: (options.seed % SETTINGS_IN_SEED) + SETTINGS_IN_SEED * (timingSeed % TIMINGS),
})

const hostTallyOf = (run: HostRun | undefined): Tally => ({
  progress:
    run === undefined
      ? NO_PROGRESS
      : { cases: 1, steps: run.report.steps, commits: run.commits, simulatedMs: run.report.durationMs },
  levels: { host: run === undefined ? 0 : 1 },
  excuses: {
    ...Object.fromEntries(Object.keys(excuses).map((name) => [name, 0])),
    ...Object.fromEntries(run?.excused ?? []),
  },
  reached: {
    ...NO_TALLY.reached,
    // A prefix distinguishes the names from the world's.
    probes: new Map(hostProbes.map((name) => [`whole servers: ${name}`, run?.reached.has(name) === true ? 1 : 0])),
  },
})

/**
 * Returns the limits on generated schedules. If the target has deadlines, a run ends by slowing the leader's disk,
 * crashing the leader and timing the recovery. That needs both faults to be allowed.
 */
const constraintsOf = (
  { fixed, subject, bug }: FuzzSetup,
  { servers = DEFAULT_SERVERS, observers, clients, faults }: DrawOptions,
): ScheduleConstraints => {
  const failover = subject.checks?.budgets === true && faults.includes('crash') && faults.includes('slowDisk')
  return {
    voters: servers,
    observers,
    clients,
    fixed: failover ? { ...fixed, failover } : fixed,
    faults: faultNames.filter((name) => faults.includes(name)),
    // An injected bug may name the workload that exposes it.
    workloads: bug?.variation.schedule && [bug.variation.schedule],
    // About a third of the runs exercise the service (ACLs, quotas, limits) instead of replication. Injected bugs
    // affect only replication, so they get no such runs.
    servicePercent: bug === undefined ? 33 : 0,
    // Busy clients expose bugs in watches. They nearly double the cost of a run, so most runs do without them.
    busyPercent: bug === undefined ? 25 : 0,
    // The workloads of injected bugs aim at the usual timeouts.
    timeoutsPercent: bug === undefined ? 40 : 0,
  }
}
