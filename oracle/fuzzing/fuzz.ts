/** The search of `zab fuzz`: runs a campaign until a schedule fails or the budget ends, and shrinks the failure. */
import type { CampaignCoverage, Progress, Shard } from '../../model/fuzzing/campaign.js'
import { makeCampaign } from '../../model/fuzzing/campaign.js'
import { makeExecutor } from '../../model/fuzzing/execute.js'
import type { ScheduleConstraints } from '../../model/schedules/schedules.js'
import { shrinkRun } from '../../model/schedules/simplify.js'
import type { FaultName } from '../../model/simulator/faults.js'
import { plainOptions } from '../../model/simulator/options.js'
import type { Scenario } from '../../model/simulator/scenario/scenario.js'
import type { Run, Schedule } from '../../model/simulator/schedule.js'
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
  /** `incomplete` means that the budget ended before the requested number of schedules had run. */
  readonly outcome: 'held' | 'incomplete' | 'violated' | 'unknown' | 'interrupted'
  /** Present if the time limit ended the search. */
  readonly endedBy?: 'budget'
  readonly seed: number
  readonly shard: Shard
  readonly elapsedMs: number
  readonly progress: Progress
  /** The other runs exercise service features, and have no refinement check. */
  readonly checkedRuns: CheckedRuns
  readonly reached: CampaignCoverage
}

/** Runs random schedules. Returns the statistics, and the first failing run if there is one. */
export const search = async (
  target: FuzzSetup,
  options: FuzzOptions,
  host: FuzzHost,
): Promise<{ readonly summary: CampaignSummary; readonly failed: Run | undefined }> => {
  const { seed, shard, budget, cases = Infinity } = options
  const constraints = constraintsOf(target, options)
  const countingChecker = makeCountingChecker()
  const campaign = makeCampaign({ seed, shard, constraints, subject: target.subject, countingChecker })
  const startMs = host.nowMs()
  const isOver = (): boolean => host.nowMs() - startMs >= budget || campaign.progress().cases >= cases
  let failed: Run | undefined
  while (failed === undefined && !isOver() && !host.isStopped()) {
    const { run } = campaign.next()
    if (run.violation !== undefined) failed = run
    await host.pause(campaign.progress())
  }
  const summary: CampaignSummary = {
    ...endingOf(failed, host.isStopped(), cases - campaign.progress().cases),
    seed,
    shard,
    elapsedMs: host.nowMs() - startMs,
    progress: campaign.progress(),
    checkedRuns: countingChecker.checkedRuns(),
    reached: campaign.reached(),
  }
  return { summary, failed }
}

/** Returns the simplest scenario with the run's violation, and whether the time limit or a signal ended the search. */
export const shrinkFailure = async (
  { subject, bug }: FuzzSetup,
  failed: Run,
  limitMs: number,
  host: FuzzHost,
): Promise<{ readonly scenario: Scenario; readonly isCutShort: boolean }> => {
  const endMs = host.nowMs() + limitMs
  const execute = async ({ options, commands }: Schedule): Promise<Run> => {
    await host.pause()
    return makeExecutor(subject)(options, commands)
  }
  const isOver = (): boolean => host.nowMs() >= endMs || host.isStopped()
  const { options, commands } = await shrinkRun(failed, execute, { isOver })
  return { scenario: { options: plainOptions(options), commands, ...(bug && { bug: bug.id }) }, isCutShort: isOver() }
}

/** Returns why a search ended. `casesLeft` is infinite if only the budget limits the search. */
const endingOf = (
  failed: Run | undefined,
  isStopped: boolean,
  casesLeft: number,
): Pick<CampaignSummary, 'outcome' | 'endedBy'> => {
  // The pseudo-clause UNKNOWN means that a checker could not decide.
  if (failed !== undefined) return { outcome: failed.violation?.clause === 'UNKNOWN' ? 'unknown' : 'violated' }
  if (isStopped) return { outcome: 'interrupted' }
  if (casesLeft === 0) return { outcome: 'held' }
  return { outcome: casesLeft === Infinity ? 'held' : 'incomplete', endedBy: 'budget' }
}

/**
 * Returns the limits on generated schedules. If the target has deadlines, a run ends by slowing the leader's disk,
 * crashing the leader and timing the recovery. That needs both faults to be allowed.
 */
const constraintsOf = (
  { fixed, subject, bug, nodeFlags }: FuzzSetup,
  { servers, observers, clients, faults }: FuzzOptions,
): ScheduleConstraints => {
  const isExternal = nodeFlags !== undefined
  const failover = subject.hasBudgets === true && faults.includes('crash') && faults.includes('slowDisk')
  return {
    voters: servers,
    observers,
    clients,
    fixed: failover ? { ...fixed, failover } : fixed,
    // External implementations support only a fixed membership with majority quorums.
    faults: isExternal ? faults.filter((fault) => fault !== 'reconfigure') : faults,
    isPlain: isExternal,
    // An injected bug may name the workload that exposes it.
    workloads: bug?.variation.schedule && [bug.variation.schedule],
    // About a third of the runs exercise the service (ACLs, quotas, limits) instead of replication. Injected bugs
    // and external implementations affect only replication, so they get no such runs.
    servicePercent: bug === undefined && !isExternal ? 33 : 0,
  }
}
