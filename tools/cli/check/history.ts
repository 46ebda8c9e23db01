/** `zab check history` checks the requests and responses that clients recorded. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { MAXIMUM_MOVES } from '../../../oracle/history/checker.js'
import type { CheckResult } from '../../../oracle/report/results.js'
import type { AddCommand } from '../command.js'
import { integerBetween, withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import type { ReportFlags } from './publish.js'
import { publish, withReportOptions } from './publish.js'
import type { HistoryOptions } from '../../../oracle/runners/files.js'
import { checkHistoryFile } from '../../../oracle/runners/files.js'

/** Registers `zab check history`. */
export const addCheckHistory: AddCommand = (check, finish) => {
  const command = check
    .command('history')
    .argument('<files...>', 'NDJSON or Jepsen register histories (- reads standard input)')
    .description('Check a client history against the consistency guarantees')
    .option(
      '--max-moves <number>',
      'maximum steps when searching for a valid operation order',
      integerBetween(1, 1e9),
      MAXIMUM_MOVES,
    )
    .option('--initial <value>', 'set the initial value of Jepsen registers', 'nil')
  withExample(withReportOptions(command), 'zab check history run.ndjson').action(
    async (files: readonly string[], flags: HistoryOptions & ReportFlags) => {
      const results: CheckResult[] = []
      for (const file of files) {
        const verdict = await checkHistoryFile(file, flags)
        if (isLeft(verdict)) {
          process.stderr.write(`${verdict.left}\n`)
          return finish(EXIT.usage)
        }
        results.push({ subject: file, verdict: verdict.right })
      }
      finish(await publish(results, flags))
    },
  )
}
