/**
 * Implements `zab fuzz`. This module is loaded on demand, so that servers never load the simulator.
 *
 * The *subject* or *target* is the implementation under test. The *corpus* holds saved schedules that added coverage.
 */
import { setImmediate } from 'node:timers/promises'
import { isLeft, right } from 'fp-ts/lib/Either.js'
import type { Scenario } from '../../../model/simulator/scenario/scenario.js'
import type { CampaignSummary, FuzzHost } from '../../../oracle/fuzzing/fuzz.js'
import { search, shrinkFailure } from '../../../oracle/fuzzing/fuzz.js'
import { EXIT } from '../exit-code.js'
import { makeProgressLine } from '../progress-line.js'
import { addToCorpus, readCorpus } from './corpus.js'
import type { FuzzFlags } from './flags.js'
import { reportUsageError } from '../output.js'
import { publish, checkReportPaths } from './report.js'
import { failureOf } from './diagnose.js'
import { validateCorpusOnNodes, validateNodes, nodesOf } from './nodes.js'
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

/** Validates the subject, the corpus and the report paths, then runs the campaign. Returns the exit code. */
const fuzzSubject = async (flags: FuzzFlags, nodes: ExternalNodes | undefined): Promise<number> => {
  const target = subjectOf(flags.bug, nodes)
  if (isLeft(target)) return reportUsageError(target.left)
  const corpus = flags.corpus === undefined ? right([]) : readCorpus(flags.corpus)
  if (isLeft(corpus)) return reportUsageError(corpus.left)
  const unsupported = nodes && validateCorpusOnNodes(corpus.right)
  if (unsupported !== undefined) return reportUsageError(unsupported)
  const unwritable = checkReportPaths(flags)
  if (unwritable !== undefined) return reportUsageError(unwritable)
  return await searchAndReport(flags, target.right, corpus.right)
}

/** A long interval between progress lines keeps the log of an overnight run short. */
const LOG_MS = 30_000

/**
 * Fuzzes until a failure, a signal or the end of the budget. Shrinks any failure, writes the reports and returns the
 * exit code.
 */
const searchAndReport = async (flags: FuzzFlags, target: FuzzSetup, corpus: readonly Scenario[]): Promise<number> => {
  const line = makeProgressLine(process.stderr, undefined, LOG_MS)
  let corpusError: string | undefined
  let isInterrupted = false
  const interrupt = (): void => {
    isInterrupted = true
  }
  const host: FuzzHost = {
    nowMs: () => performance.now(),
    pause: (progress) => {
      if (progress !== undefined) line.tick((elapsedMs) => showProgress(progress, elapsedMs, flags.budget))
      // Yield to the event loop, so that signal handlers can run.
      return setImmediate()
    },
    isStopped: () => isInterrupted || corpusError !== undefined,
    keep: (scenario) => {
      if (flags.corpus !== undefined) corpusError = addToCorpus(flags.corpus, scenario)
    },
  }
  // The first signal stops the search and prints the results so far. Sending the same signal again kills the process.
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt)
  try {
    const { summary, failed } = await search(target, flags, corpus, host)
    line.end()
    const failure =
      failed && failureOf(target, await shrinkFailure(target, failed, flags.shrink, host), failed.commands.length)
    const writeErrors = [corpusError ?? [], await publish(flags, summary, failure)].flat()
    for (const why of writeErrors) reportUsageError(why)
    // A violation determines the exit code even if a report could not be written.
    return writeErrors.length > 0 && summary.outcome !== 'violated' ? EXIT.usage : EXIT_OF[summary.outcome]
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt)
  }
}

const EXIT_OF = {
  held: EXIT.held,
  violated: EXIT.violated,
  unknown: EXIT.unknown,
  interrupted: EXIT.unknown,
} as const satisfies Readonly<Record<CampaignSummary['outcome'], number>>
