/**
 * Implements `zab fuzz`. This module is loaded on demand, so that servers never load the simulator.
 *
 * The *subject* or *target* is the implementation under test.
 */
import { setImmediate } from 'node:timers/promises'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Run } from '../../../model/simulator/schedule.js'
import type { CampaignSummary, FuzzHost } from '../../../oracle/fuzzing/fuzz.js'
import { search, shrinkFailure } from '../../../oracle/fuzzing/fuzz.js'
import { stopOnSignal } from '../command.js'
import { EXIT } from '../exit-code.js'
import { makeProgressLine } from '../progress-line.js'
import type { Failure } from './failure.js'
import type { FuzzFlags } from './flags.js'
import { reportUsageError } from '../output.js'
import { publish, checkReportPaths } from './report.js'
import { failureOf } from './diagnose.js'
import { validateNodes, nodesOf } from './nodes.js'
import type { ExternalNodes, FuzzSetup } from '../../../oracle/fuzzing/subject.js'
import { subjectOf } from '../../../oracle/fuzzing/subject.js'
import { showProgress } from './summary.js'

/** Runs a fuzzing campaign, writes its reports and returns the exit code. */
export const fuzz = async (flags: FuzzFlags): Promise<number> => {
  const { nodes, close } = nodesOf(flags)
  try {
    const usageError = validateNodes(flags, nodes)
    return usageError === undefined ? await fuzzSubject(flags, nodes) : reportUsageError(usageError)
  } finally {
    close()
  }
}

/** Validates the subject and the report paths, then runs the campaign. Returns the exit code. */
const fuzzSubject = async (flags: FuzzFlags, nodes: ExternalNodes | undefined): Promise<number> => {
  const target = subjectOf(flags.bug, nodes)
  if (isLeft(target)) return reportUsageError(target.left)
  const unwritable = checkReportPaths(flags)
  if (unwritable !== undefined) return reportUsageError(unwritable)
  return await searchAndReport(flags, target.right)
}

/** A long interval between progress lines keeps the log of an overnight run short. */
const LOG_MS = 30_000

/**
 * Fuzzes until a failure, a signal or the end of the budget. Shrinks any failure, writes the reports and returns the
 * exit code.
 */
const searchAndReport = async (flags: FuzzFlags, target: FuzzSetup): Promise<number> => {
  const line = makeProgressLine(process.stderr, undefined, LOG_MS)
  const stop = stopOnSignal()
  const host: FuzzHost = {
    nowMs: () => performance.now(),
    pause: (progress) => {
      line.tick((elapsedMs) =>
        progress === undefined ? 'shrinking the failing schedule' : showProgress(progress, elapsedMs, flags.budget),
      )
      // Yield to the event loop, so that signal handlers can run.
      return setImmediate()
    },
    isStopped: () => stop.signal.aborted,
  }
  try {
    const { summary, failed } = await search(target, flags, host)
    const failure = failed && (await shrinkAndDiagnose(target, failed, flags.shrink, host))
    line.end()
    const writeErrors = await publish(flags, summary, failure)
    for (const why of writeErrors) reportUsageError(why)
    // A violation determines the exit code even if a report could not be written.
    return writeErrors.length > 0 && summary.outcome !== 'violated' ? EXIT.usage : EXIT_OF[summary.outcome]
  } finally {
    stop.release()
  }
}

const shrinkAndDiagnose = async (target: FuzzSetup, failed: Run, limitMs: number, host: FuzzHost): Promise<Failure> => {
  const { scenario, isCutShort } = await shrinkFailure(target, failed, limitMs, host)
  return failureOf(target, scenario, { commandsBefore: failed.commands.length, isShrinkingCutShort: isCutShort })
}

const EXIT_OF = {
  held: EXIT.held,
  incomplete: EXIT.budget,
  violated: EXIT.violated,
  unknown: EXIT.unknown,
  interrupted: EXIT.unknown,
} as const satisfies Readonly<Record<CampaignSummary['outcome'], number>>
