/** The search of `zab fuzz`: runs a campaign until a schedule fails or the budget ends, and shrinks the failure. */
import type { CampaignCoverage, CheckedRuns, Progress, Shard } from './campaign.js'
import type { HostRun } from '../host/run-schedule.js'
import { runHostSchedule } from '../host/run-schedule.js'
import type { HostSchedule } from '../host/schedule/schedule.js'
import { simplerHostSchedules } from '../schedules/host.js'
import { shrink } from '../schedules/shrink.js'
import { shrinkRun } from '../schedules/simplify.js'
import type { AnyFault } from '../world/faults.js'
import type { CheckedSchedule, Schedule } from '../checks/schedule.js'
import type { Level } from './levels.js'

export interface FuzzOptions {
  /** The time limit in milliseconds. It is infinite if only `cases` limits the run. */
  readonly budget: number
  readonly cases?: number
  readonly seed: number
  readonly shard: Shard
  /** The number of voters. By default, whole servers vary it, and other searches use `DEFAULT_SERVERS`. */
  readonly servers?: number
  /** Whole servers have at most this number. */
  readonly observers: number
  readonly clients: number
  /** Each level injects those of the faults that it has. */
  readonly faults: readonly AnyFault[]
}

export const DEFAULT_SERVERS = 3

/** The side effects of a search. */
export interface FuzzHost {
  readonly nowMs: () => number
  /** Called between two schedules, so that the host can show progress and handle signals. */
  readonly pause: (progress?: Progress) => Promise<void>
  readonly isStopped: () => boolean
}

/** Counts the kinds of boundary between two writes of a node (oracle/node/boundaries.ts). */
export interface BoundaryCounts {
  /** The number of kinds in the drawn schedules. */
  readonly seen: number
  /** The number of those kinds at which the search has aimed a crash. */
  readonly tried: number
  /** The number of additional runs for these crashes. */
  readonly runs: number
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
  /** The number of schedules per level of the search. Absent for nodes. */
  readonly levels?: Readonly<Partial<Record<Level, number>>>
  /** The results of the refinement check in the world's runs. Absent without the world. */
  readonly checkedRuns?: CheckedRuns
  /** The number of times that the checks of whole servers have used each excuse. Absent without that level. */
  readonly excuses?: Readonly<Record<string, number>>
  /** The ids of the properties that the runs of nodes have checked. Present only for nodes. */
  readonly checked?: readonly string[]
  /** The ids of the properties of deliveries that some run could not check. Present only for nodes. */
  readonly notChecked?: readonly string[]
  /** All properties that are not in `checked`, and the kinds of fault that no run had. Present only for nodes. */
  readonly leftOut?: { readonly checks: readonly string[]; readonly faults: readonly string[] }
  /** Present if the search aims crashes between the writes of nodes. */
  readonly boundaries?: BoundaryCounts
  readonly reached: CampaignCoverage
}

/** A run of any kind, with its verdict. */
export type Checked = Pick<CheckedSchedule, 'violation'>

/** A source of checked runs: this project's servers, or nodes. */
export interface Search<R extends Checked> {
  /** Runs the next schedule. May abandon it once `isOver` returns true, and then resolves to undefined. */
  readonly next: (isOver: () => boolean) => Promise<R | undefined>
  /** Returns whether schedules have started that `next` has not yet counted. They may finish after the budget. */
  readonly isBusy?: () => boolean
  readonly progress: () => Progress
  readonly coverage: () => Omit<CampaignSummary, 'outcome' | 'endedBy' | 'seed' | 'shard' | 'elapsedMs' | 'progress'>
}

/** Runs random schedules. Returns the statistics, and the first failing run if there is one. */
export const search = async <R extends Checked>(
  campaign: Search<R>,
  { seed, shard, budget, cases = Infinity }: FuzzOptions,
  host: FuzzHost,
): Promise<{ readonly summary: CampaignSummary; readonly failed: R | undefined }> => {
  const startMs = host.nowMs()
  const isOver = (): boolean => host.nowMs() - startMs >= budget || host.isStopped()
  let failed: R | undefined
  const hasMore = (): boolean => campaign.progress().cases < cases && (campaign.isBusy?.() === true || !isOver())
  while (failed === undefined && !host.isStopped() && hasMore()) {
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
  const attempt = async (schedule: Schedule): Promise<Checked> => {
    await host.pause()
    const run = isOver() ? undefined : await execute(schedule, isOver)
    if (run !== undefined && run.violation?.clause === failed.violation?.clause) simplest = run
    return { violation: run?.violation }
  }
  await shrinkRun(failed, attempt, { isOver, fixed })
  return { simplest, shrinking: { commandsBefore: failed.commands.length, isShrinkingCutShort: isOver() } }
}

/** Returns the simplest run of whole servers that has the same violation. */
export const shrinkHostFailure = async (
  failed: HostRun,
  limitMs: number,
  host: FuzzHost,
): Promise<{ readonly simplest: HostRun; readonly shrinking: Shrinking }> => {
  const endMs = host.nowMs() + limitMs
  const isOver = (): boolean => host.nowMs() >= endMs || host.isStopped()
  let simplest = failed
  const attempt = async (schedule: HostSchedule): Promise<HostSchedule | undefined> => {
    await host.pause()
    const run = await runHostSchedule(schedule)
    if (run.violation?.clause !== failed.violation?.clause) return undefined
    simplest = run
    return run.schedule
  }
  await shrink(failed.schedule, simplerHostSchedules, attempt, isOver)
  return { simplest, shrinking: { commandsBefore: failed.schedule.commands.length, isShrinkingCutShort: isOver() } }
}

/** Returns why a search ended. `wanted` is infinite if only the budget limits the search. */
const endingOf = (
  failed: Checked | undefined,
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
