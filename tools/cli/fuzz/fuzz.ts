/**
 * Implements `zab fuzz`. This module is loaded on demand, so that servers never load the simulator.
 *
 * The *subject* or *target* is the implementation under test.
 */
import { setImmediate } from 'node:timers/promises'
import { isLeft } from 'fp-ts/lib/Either.js'
import { makeExecutor } from '../../../simulation/fuzzing/execute.js'
import { plainOptions } from '../../../simulation/world/options.js'
import type { Run, Schedule } from '../../../simulation/checks/schedule.js'
import type { CampaignSummary, Checked, FuzzHost, Search } from '../../../simulation/fuzzing/fuzz.js'
import { DEFAULT_SERVERS, search, shrinkFailure, shrinkHostFailure } from '../../../simulation/fuzzing/fuzz.js'
import { makeCaseRunner } from '../../../simulation/fuzzing/case-runner.js'
import { casesOf, isDefaultDraw } from '../../../simulation/fuzzing/cases.js'
import { CORPUS } from '../../../simulation/fuzzing/corpus.js'
import { makeServerSearch } from '../../../simulation/fuzzing/server-search.js'
import { levelsOf } from '../../../simulation/fuzzing/levels.js'
import { isCheckpoint, STAGE, STAGES } from '../../../simulation/schedules/stages.js'
import { makeNodeCampaign } from '../../../oracle/node/campaign.js'
import { NODE_FAILED } from '../../../oracle/node/protocol.js'
import type { NodeRun } from '../../../oracle/node/run-nodes.js'
import { runNodes } from '../../../oracle/node/run-nodes.js'
import { nodeReportOf } from '../../../oracle/node/report.js'
import { stopOnSignal } from '../command.js'
import { EXIT } from '../exit-code.js'
import { makeProgressLine } from '../progress-line.js'
import type { Failure } from './failure.js'
import type { FuzzFlags } from './flags.js'
import { reportError, reportUsageError } from '../output.js'
import { publish, checkReportPaths } from './report.js'
import { failureOf, hostFailureOf, nodeFailureOf } from './diagnose.js'
import { nodeFaultsOf, withNodes } from './nodes.js'
import { subjectOf } from '../../../simulation/fuzzing/subject.js'
import { withStage } from './stage.js'
import { showProgress } from './summary.js'
import { startWorkers, WorkerDeath } from './workers.js'

/** Runs a fuzzing campaign, writes its reports and returns the exit code. */
export const fuzz = async (flags: FuzzFlags): Promise<number> => {
  const unwritable = checkReportPaths(flags)
  if (unwritable !== undefined) return reportUsageError(unwritable)
  const { signal, release } = stopOnSignal()
  try {
    return await (flags.node === undefined ? fuzzServers(flags, signal) : fuzzNodes(flags.node, flags, signal))
  } catch (error) {
    if (error instanceof WorkerDeath) return reportError(error.message, EXIT.unknown)
    throw error
  } finally {
    release()
  }
}

/** The default limits for shrinking. A run of whole servers takes much longer than one in the world. */
const SHRINK_MS = 20_000
const HOST_SHRINK_MS = 120_000
const NODE_SHRINK_STEPS = 150_000

const fuzzServers = async (flags: FuzzFlags, signal: AbortSignal): Promise<number> => {
  const target = subjectOf(flags.bug)
  if (isLeft(target)) return reportUsageError(target.left)
  const levels = levelsOf(flags.level, flags.faults)
  if (isLeft(levels)) return reportUsageError(levels.left)
  const { subject, bug } = target.right
  const execute = ({ options, commands }: Schedule): Run => makeExecutor(subject)(options, commands)
  const runner = makeCaseRunner(target.right, flags)
  const corpus = bug === undefined && isDefaultDraw(flags) ? CORPUS : undefined
  const cases = casesOf(flags.seed, flags.shard, levels.right, corpus)
  const workers = startWorkers(flags, runner)
  const campaign = makeServerSearch(runner, levels.right, { cases, limit: flags.cases ?? Infinity }, workers)
  return searchAndReport(flags, signal, campaign, async (failed, host) => {
    if ('schedule' in failed) {
      const { simplest, shrinking } = await shrinkHostFailure(failed, flags.shrink ?? HOST_SHRINK_MS, host)
      return hostFailureOf(simplest, shrinking)
    }
    const { simplest, shrinking } = await shrinkFailure(execute, failed, { limitMs: flags.shrink ?? SHRINK_MS }, host)
    const { options, commands } = simplest
    return failureOf(target.right, { options: plainOptions(options), commands, ...(bug && { bug: bug.id }) }, shrinking)
  }).finally(workers.stop)
}

const fuzzNodes = async (node: string, flags: FuzzFlags, signal: AbortSignal): Promise<number> => {
  const { stage = STAGE.everything, cases = STAGES[stage].schedules } = flags
  const servers = stage === STAGE.oneServer ? 1 : (flags.servers ?? DEFAULT_SERVERS)
  if (stage < STAGE.everything && flags.servers !== undefined && servers < DEFAULT_SERVERS)
    return reportUsageError(`--servers ${flags.servers} does not suit --stage ${stage}. Omit --servers`)
  const faults = nodeFaultsOf(flags.faults)
  if (isLeft(faults)) return reportUsageError(faults.left)
  return withNodes({ node, servers }, signal, (nodes) => {
    const campaign = makeNodeCampaign(nodes, { ...flags, servers, stage, faults: faults.right })
    const execute = (schedule: Schedule, isOver: () => boolean) => runNodes(nodes, stage, schedule, isOver)
    return searchAndReport({ ...flags, cases }, signal, campaign, async (failed, host) => {
      if (failed.violation?.clause === 'UNKNOWN') return nodeFailureOf({ ...flags, node }, failed)
      // Stage 4 is not shrunk, because a schedule without its pauses could need a rule that a later part teaches.
      const { simplest, shrinking } = isCheckpoint(stage)
        ? { simplest: failed, shrinking: undefined }
        : await shrinkNodeFailure(execute, failed, flags.shrink, host)
      // Report the observed run in any case. A second run only shows whether a replay can reproduce it.
      const again = await execute(simplest, host.isStopped)
      return nodeFailureOf({ ...flags, node }, simplest, again && nodeReportOf(again).fingerprint, shrinking)
    })
  })
}

/** Shrinks for `limitMs`, or by default for a fixed number of steps, so that every machine prints the same report. */
const shrinkNodeFailure = (
  execute: (schedule: Schedule, isOver: () => boolean) => Promise<NodeRun | undefined>,
  failed: NodeRun,
  limitMs: number | undefined,
  host: FuzzHost,
) => {
  let stepsLeft = limitMs === undefined ? NODE_SHRINK_STEPS : Infinity
  const executeAndCount: typeof execute = async (schedule, isOver) => {
    const run = await execute(schedule, isOver)
    stepsLeft -= run?.entries.length ?? 0
    return run
  }
  // A program that hangs takes much time for few steps.
  const defaultMs = failed.violation?.clause === NODE_FAILED ? SHRINK_MS : Infinity
  // In a smaller ensemble, the program could fail for another reason.
  const limits = { limitMs: limitMs ?? defaultMs, fixed: { voters: failed.options.voters } }
  return shrinkFailure(executeAndCount, failed, limits, {
    ...host,
    isStopped: () => stepsLeft <= 0 || host.isStopped(),
  })
}

/** A long interval between progress lines keeps the log of an overnight run short. */
const LOG_MS = 30_000
const STAGE_LOG_MS = 5000

/**
 * Fuzzes until a failure, a signal or the end of the budget. Shrinks any failure, writes the reports and returns the
 * exit code.
 */
const searchAndReport = async <R extends Checked>(
  flags: FuzzFlags,
  signal: AbortSignal,
  campaign: Search<R>,
  shrinkAndDiagnose: (failed: R, host: FuzzHost) => Promise<Failure>,
): Promise<number> => {
  const line = makeProgressLine(process.stderr, undefined, flags.node === undefined ? LOG_MS : STAGE_LOG_MS)
  const host: FuzzHost = {
    nowMs: () => performance.now(),
    pause: (progress) => {
      line.tick((elapsedMs) =>
        progress === undefined ? 'shrinking the failing schedule' : showProgress(progress, elapsedMs, flags),
      )
      // Yield to the event loop, so that signal handlers can run.
      return setImmediate()
    },
    isStopped: () => signal.aborted,
  }
  const { summary: searched, failed } = await search(campaign, flags, host)
  const summary = flags.node === undefined ? searched : withStage(searched, flags)
  const failure = failed && (await shrinkAndDiagnose(failed, host))
  line.end()
  const writeErrors = await publish(flags, summary, failure)
  for (const why of writeErrors) reportUsageError(why)
  // A violation determines the exit code even if a report could not be written.
  return writeErrors.length > 0 && summary.outcome !== 'violated' ? EXIT.usage : EXIT_OF[summary.outcome]
}

const EXIT_OF = {
  held: EXIT.held,
  incomplete: EXIT.budget,
  violated: EXIT.violated,
  unknown: EXIT.unknown,
  interrupted: EXIT.unknown,
} as const satisfies Readonly<Record<CampaignSummary['outcome'], number>>
