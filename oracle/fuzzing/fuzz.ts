/** The search of `zab fuzz`: runs a campaign until a schedule fails or the budget ends, and shrinks the failure. */
import type { CampaignCoverage, Progress, Shard } from '../../model/fuzzing/campaign.js'
import { makeCampaign } from '../../model/fuzzing/campaign.js'
import type { ScheduleConstraints } from '../../model/schedules/schedules.js'
import { shrinkRun } from '../../model/schedules/simplify.js'
import type { FaultName } from '../../model/simulator/faults.js'
import type { CheckedSchedule, Run, Schedule } from '../../model/checks/schedule.js'
import type { CheckedRuns, FuzzSetup } from './subject.js'
import { makeCountingChecker } from './subject.js'

export interface FuzzOptions {
  /** The time limit in milliseconds. It is infinite if only `cases` limits the run. */
  readonly budget: number
  readonly cases?: number
  /** The time limit for shrinking, in milliseconds. */
  readonly shrink: number
  readonly seed: number
  readonly shard: Shard
  readonly servers: number
  readonly observers: number
  readonly clients: number
  readonly faults: readonly FaultName[]
}

/** The side effects of a search. */
export interface FuzzHost {
  readonly nowMs: () => number
  /** Called between two schedules, so that the host can show progress and handle signals. */
  readonly pause: (progress?: Progress) => Promise<void>
  readonly isStopped: () => boolean
}

export interface CampaignSummary {
  /** `incomplete` means that the budget ended before the requested number of schedules, or the first one, had run. */
  readonly outcome: 'held' | 'incomplete' | 'violated' | 'unknown' | 'interrupted'
  /** Present if the time limit ended the search. */
  readonly endedBy?: 'budget'
  readonly seed: number
  readonly shard: Shard
  readonly elapsedMs: number
  readonly progress: Progress
  /** The other runs exercise service features, and have no refinement check. Absent for nodes, which never have one. */
  readonly checkedRuns?: CheckedRuns
  readonly reached: CampaignCoverage
}

/** A source of checked runs: this project's servers, or nodes. */
export interface Search<R extends CheckedSchedule> {
  /** Runs the next schedule. May abandon it once `isOver` returns true, and then resolves to undefined. */
  readonly next: (isOver: () => boolean) => Promise<R | undefined>
  readonly progress: () => Progress
  readonly coverage: () => Pick<CampaignSummary, 'checkedRuns' | 'reached'>
}

/** Creates the campaign for this project's servers. */
export const makeServerCampaign = (target: FuzzSetup, options: FuzzOptions): Search<Run> => {
  const { seed, shard } = options
  const constraints = constraintsOf(target, options)
  const countingChecker = makeCountingChecker()
  const campaign = makeCampaign({ seed, shard, constraints, subject: target.subject, countingChecker })
  return {
    next: () => Promise.resolve(campaign.next().run),
    progress: campaign.progress,
    coverage: () => ({ checkedRuns: countingChecker.checkedRuns(), reached: campaign.reached() }),
  }
}

/** Runs random schedules. Returns the statistics, and the first failing run if there is one. */
export const search = async <R extends CheckedSchedule>(
  campaign: Search<R>,
  { seed, shard, budget, cases = Infinity }: FuzzOptions,
  host: FuzzHost,
): Promise<{ readonly summary: CampaignSummary; readonly failed: R | undefined }> => {
  const startMs = host.nowMs()
  const isOver = (): boolean => host.nowMs() - startMs >= budget || host.isStopped()
  let failed: R | undefined
  while (failed === undefined && !isOver() && campaign.progress().cases < cases) {
    const run = await campaign.next(isOver)
    if (run?.violation !== undefined) failed = run
    await host.pause(campaign.progress())
  }
  const summary: CampaignSummary = {
    ...endingOf(failed, host.isStopped(), campaign.progress().cases, cases),
    seed,
    shard,
    elapsedMs: host.nowMs() - startMs,
    progress: campaign.progress(),
    ...campaign.coverage(),
  }
  return { summary, failed }
}

export interface Shrinking {
  /** The number of commands before shrinking. */
  readonly commandsBefore: number
  /** True if the time limit or a signal ended the shrinking. */
  readonly isShrinkingCutShort: boolean
}

/** Runs one schedule. May abandon it once `isOver` returns true, and then returns undefined. */
type Execute<R> = (schedule: Schedule, isOver: () => boolean) => R | Promise<R | undefined>

/**
 * Returns the simplest run that has the same violation.
 * @param fixed the options that must not change
 */
export const shrinkFailure = async <R extends CheckedSchedule>(
  execute: Execute<R>,
  failed: R,
  { limitMs, fixed = {} }: { readonly limitMs: number; readonly fixed?: Partial<Schedule['options']> },
  host: FuzzHost,
): Promise<{ readonly simplest: R; readonly shrinking: Shrinking }> => {
  const endMs = host.nowMs() + limitMs
  const isOver = (): boolean => host.nowMs() >= endMs || host.isStopped()
  let simplest = failed
  const attempt = async (schedule: Schedule): Promise<Pick<CheckedSchedule, 'violation'>> => {
    await host.pause()
    const run = isOver() ? undefined : await execute(schedule, isOver)
    if (run !== undefined && run.violation?.clause === failed.violation?.clause) simplest = run
    return { violation: run?.violation }
  }
  await shrinkRun(failed, attempt, { isOver, fixed })
  return { simplest, shrinking: { commandsBefore: failed.commands.length, isShrinkingCutShort: isOver() } }
}

/** Returns why a search ended. `wanted` is infinite if only the budget limits the search. */
const endingOf = (
  failed: CheckedSchedule | undefined,
  isStopped: boolean,
  cases: number,
  wanted: number,
): Pick<CampaignSummary, 'outcome' | 'endedBy'> => {
  // The pseudo-clause UNKNOWN means that a checker could not decide.
  if (failed !== undefined) return { outcome: failed.violation?.clause === 'UNKNOWN' ? 'unknown' : 'violated' }
  if (isStopped) return { outcome: 'interrupted' }
  if (cases === wanted) return { outcome: 'held' }
  // A search that has not finished one schedule has checked nothing.
  return { outcome: wanted === Infinity && cases > 0 ? 'held' : 'incomplete', endedBy: 'budget' }
}

/**
 * Returns the limits on generated schedules. If the target has deadlines, a run ends by slowing the leader's disk,
 * crashing the leader and timing the recovery. That needs both faults to be allowed.
 */
const constraintsOf = (
  { fixed, subject, bug }: FuzzSetup,
  { servers, observers, clients, faults }: FuzzOptions,
): ScheduleConstraints => {
  const failover = subject.hasBudgets === true && faults.includes('crash') && faults.includes('slowDisk')
  return {
    voters: servers,
    observers,
    clients,
    fixed: failover ? { ...fixed, failover } : fixed,
    faults,
    // An injected bug may name the workload that exposes it.
    workloads: bug?.variation.schedule && [bug.variation.schedule],
    // About a third of the runs exercise the service (ACLs, quotas, limits) instead of replication. Injected bugs
    // affect only replication, so they get no such runs.
    servicePercent: bug === undefined ? 33 : 0,
  }
}
