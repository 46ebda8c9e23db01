/** Shared output code of the checking commands: prints verdicts, writes reports and computes the exit code. */
import { randomUUID } from 'node:crypto'
import type { Command } from 'commander'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft } from 'fp-ts/lib/Either.js'
import { withoutCommands } from '../../../simulation/reports/github.js'
import type { ClauseDescriptions } from '../../../oracle/report/descriptions.js'
import { renderStepSummary } from '../../../oracle/report/github.js'
import type { CheckResult } from '../../../oracle/report/results.js'
import type { RunInJson } from '../../../oracle/report/json.js'
import { renderJson } from '../../../oracle/report/json.js'
import { renderJunit } from '../../../oracle/report/junit.js'
import { renderPage } from '../../../oracle/report/page.js'
import { renderText } from '../../../oracle/report/text.js'
import type { Verdict } from '../../../oracle/verdict.js'
import { inconclusive } from '../../../oracle/verdict.js'
import { EXIT } from '../exit-code.js'
import { appendStepSummary, checkWritable, commandLine, STANDARD_OUTPUT, writeHtml, writeOut } from '../file-options.js'
import { printReport, printText, reportUsageError } from '../output.js'
import { readClauseDescriptions } from '../clauses/clause-descriptions.js'

export interface ReportFlags {
  /** Prints one JSON object to standard output instead of text. */
  readonly json?: true
  /** The path of the JUnit report. */
  readonly junit?: string
  /** The path of the HTML report. */
  readonly html?: string
  /** Prints coverage for inconclusive verdicts too. */
  readonly coverage?: true
}

/** Adds the report options. If a report path is not writable, the command exits with code 2 before it does any work. */
export const withReportOptions = (command: Command): Command =>
  command
    .option('--json', 'print one JSON object instead of text')
    .option('--junit <file>', 'write a JUnit report')
    .option('--html <file>', 'write a self-contained HTML report')
    .option('--coverage', 'show coverage for inconclusive verdicts too')
    .hook('preAction', (_, action) => {
      const problem = unwritableReport(action.opts<ReportFlags>())
      if (problem !== undefined) action.error(`error: ${problem}`, { exitCode: EXIT.usage })
    })

/** Returns an error message if a requested report cannot be written. `withReportOptions` already runs this check. */
export const unwritableReport = ({ junit, html }: ReportFlags): string | undefined => {
  for (const [flag, file] of [
    ['--junit', junit],
    ['--html', html],
  ] as const) {
    if (file === STANDARD_OUTPUT) return `${flag} -: standard output is reserved for the verdict. Pass a file name.`
    const problem = checkWritable(flag, file)
    if (problem !== undefined) return problem
  }
  return undefined
}

interface PublishOptions {
  /** Additional fields of the JSON report. The JUnit report also lists the parts that were not checked. */
  readonly run?: RunInJson
  /** Replaces the text report. It must sanitize untrusted text. */
  readonly render?: (descriptions: ClauseDescriptions) => string
}

/**
 * Prints the verdicts and writes the requested reports. On GitHub Actions, it adds a job summary.
 * Resolves to the exit code of the worst verdict. Failing to write a report counts as a usage error.
 */
export const publish = async (
  results: readonly CheckResult[],
  { json, junit, html, coverage }: ReportFlags,
  { run, render }: PublishOptions = {},
): Promise<number> => {
  const clauseTexts = readClauseDescriptions()
  const isOnGithub = process.env['GITHUB_ACTIONS'] === 'true'
  if (json === true) await printText(`${renderJson(results, run)}\n`)
  else {
    const text =
      render?.(clauseTexts) ?? renderText(results, { withCoverage: coverage === true, descriptions: clauseTexts })
    // The text quotes untrusted input, which GitHub must not interpret as workflow commands.
    await printReport(isOnGithub ? withoutCommands(text, randomUUID()) : text)
  }
  const problems = [
    junit === undefined
      ? undefined
      : await writeOut('--junit', junit, renderJunit(results, clauseTexts, run?.notChecked)),
    html === undefined ? undefined : writeHtml(html, renderPage(results, clauseTexts, commandLine())),
    appendStepSummary(() => renderStepSummary(results, clauseTexts)),
  ].flatMap((problem) => problem ?? [])
  for (const problem of problems) reportUsageError(problem)
  const exitCode = exitCodeOf(results.map(({ verdict }) => verdict))
  // The exit code reports a violation even if a report could not be written.
  return problems.length > 0 && exitCode !== EXIT.violated ? EXIT.usage : exitCode
}

/** Returns the verdict of a check that `runTask` ran. An interrupted check is inconclusive. */
export const verdictOfTask = (task: Either<string, Verdict>): Verdict =>
  isLeft(task) ? inconclusive(task.left) : task.right

/** Returns the exit code of the worst verdict. An empty list is inconclusive. */
export const exitCodeOf = (verdicts: readonly Verdict[]): number => {
  if (verdicts.some(({ kind }) => kind === 'Violation')) return EXIT.violated
  return verdicts.length > 0 && verdicts.every(({ kind }) => kind === 'Consistent') ? EXIT.held : EXIT.unknown
}
