/** Writes fuzzing results to the terminal, to report files and to GitHub Actions. */
import { explainerPage } from '../../explainer/load-page.js'
import { renderPage } from '../../../simulation/fuzzing/page.js'
import type { Failure } from './failure.js'
import { DIVERGENCE_NOTE, notesOf, replayCommandOf, settingsOf, violatedIdOf } from './failure.js'
import type { FuzzFlags } from './flags.js'
import { stepSummary } from './github.js'
import { renderJunit } from './junit.js'
import { appendStepSummary, checkWritable, commandLine, STANDARD_OUTPUT, writeHtml, writeOut } from '../file-options.js'
import { printReport, printText } from '../output.js'
import type { FuzzSummary } from './stage.js'
import { renderSummary, summaryToJson } from './summary.js'
import { reportForTerminal } from './terminal.js'

type Files = Pick<FuzzFlags, 'junit' | 'json' | 'html'>

/** Returns an error message if a requested report cannot be written. This check runs before fuzzing starts. */
export const checkReportPaths = ({ junit, json, html }: Files): string | undefined => {
  if (junit === STANDARD_OUTPUT && json === true)
    return '--junit - --json: only one report can go to standard output. Specify a file for --junit'
  if (html === STANDARD_OUTPUT) return '--html -: cannot write HTML to standard output. Specify a file'
  return checkWritable('--junit', junit) ?? checkWritable('--html', html)
}

/** Prints the results and writes all requested reports. Returns one error message per failed write. */
export const publish = async (
  flags: Files & Pick<FuzzFlags, 'coverage'>,
  summary: FuzzSummary,
  failure: Failure | undefined,
): Promise<readonly string[]> => {
  const { junit, json, html, coverage } = flags
  const isStdoutTaken = junit === STANDARD_OUTPUT || json === true
  const textStream = isStdoutTaken ? process.stderr : process.stdout
  if (failure !== undefined) await printReport(`${reportForTerminal(failure)}\n\n`, textStream)
  await printReport(`${renderSummary(summary, coverage === true)}\n`, textStream)
  // Print the replay command last, where it is easy to find in a CI log.
  if (failure !== undefined) await printText(`to reproduce: ${replayCommandOf(failure)}\n`, textStream)
  if (json === true) await printText(`${summaryToJson(summary, failure)}\n`)
  const problems = [
    appendStepSummary(() => stepSummary(summary, failure)),
    junit === undefined ? undefined : await writeOut('--junit', junit, renderJunit(summary, failure)),
    html === undefined ? undefined : writePage(html, failure, summary.seed),
  ]
  return problems.flatMap((problem) => problem ?? [])
}

/**
 * Writes the explainer with the run embedded. Whole servers and external implementations cannot run in a browser, so
 * they get a static report instead. `seed` is that of the search, or of a replayed schedule. Returns an error message
 * on failure.
 */
export const writePage = (file: string, failure: Failure | undefined, seed: number): string | undefined => {
  if (failure === undefined) {
    process.stderr.write(`Did not write ${file}, because no schedule failed.\n`)
    return undefined
  }
  const { account, token, node, options, isAnotherRun } = failure
  const warning = isAnotherRun ? DIVERGENCE_NOTE : undefined
  const command = commandLine()
  const notes = [...notesOf(failure), `command: ${command}`, `seed: ${seed}`]
  return writeHtml(
    file,
    node === undefined && !('level' in options)
      ? explainerPage({ token, command, seed, verdict: verdictOf(failure), warning })
      : renderPage(account, replayCommandOf(failure), notes, settingsOf(failure)),
  )
}

/** Returns the verdict in the words of the terminal. */
export const verdictOf = (failure: Failure): string => {
  const { violation } = failure.account
  if (violation === undefined) return 'held'
  return violation.clause === 'UNKNOWN' ? 'unknown' : `violated: ${violatedIdOf(failure)}`
}
