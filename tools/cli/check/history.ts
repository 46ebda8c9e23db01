/** `zab check history` checks the requests and responses that clients recorded. */
import { Option } from 'commander'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, right } from 'fp-ts/lib/Either.js'
import { MAXIMUM_MOVES } from '../../../oracle/history/checker.js'
import type { CheckResult } from '../../../oracle/report/results.js'
import type { Verdict } from '../../../oracle/verdict.js'
import { inconclusive } from '../../../oracle/verdict.js'
import type { AddCommand } from '../command.js'
import { integerBetween, withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import { runTask } from '../task.js'
import type { ReportFlags } from './publish.js'
import { publish, withReportOptions } from './publish.js'
import type { RegisterOptions } from '../../../oracle/history/registers/checker.js'
import { readHistoryFile } from '../../../oracle/runners/files.js'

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
    .option('--initial <value>', 'set the initial value of Jepsen registers (default: nil)')
    .addOption(
      new Option('--registers <layout>', 'say whether Jepsen values are [key value]').choices([
        'single',
        'independent',
      ]),
    )
  withExample(withReportOptions(command), 'zab check history run.ndjson').action(
    async (files: readonly string[], flags: RegisterOptions & ReportFlags) => {
      const results: CheckResult[] = []
      for (const file of files) {
        const task = await checkFile(file, flags)
        if (isLeft(task)) {
          results.push({ subject: file, verdict: inconclusive(task.left) })
          break
        }
        if (isLeft(task.right)) {
          process.stderr.write(`${task.right.left}\n`)
          return finish(EXIT.usage)
        }
        results.push({ subject: file, verdict: task.right.right })
      }
      finish(await publish(results, flags))
    },
  )
}

/** Reads and then checks one file. The outer Left is an interruption, and the inner Left is an error in the file. */
const checkFile = async (file: string, options: RegisterOptions): Promise<Either<string, Either<string, Verdict>>> => {
  const read = await runTask(`reading ${file}`, (setStatus) => readHistoryFile(file, options, setStatus))
  if (isLeft(read)) return read
  const check = read.right
  return isLeft(check) ? right(check) : runTask(`read all of ${file}, checking it`, check.right)
}
