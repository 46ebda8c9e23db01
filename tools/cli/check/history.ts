/** `zab check history` checks the requests and responses that clients recorded. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, right } from 'fp-ts/lib/Either.js'
import { checkParsedHistory, MAXIMUM_MOVES } from '../../../oracle/history/checker.js'
import type { CheckResult } from '../../../oracle/report/results.js'
import type { Verdict } from '../../../oracle/verdict.js'
import { inconclusive } from '../../../oracle/verdict.js'
import type { AddCommand } from '../command.js'
import { integerBetween, withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import { runTask } from '../task.js'
import type { ReportFlags } from './publish.js'
import { publish, withReportOptions } from './publish.js'
import { readHistoryFile } from '../../../oracle/runners/files.js'

interface Flags extends ReportFlags {
  readonly maxMoves: number
}

export const addCheckHistory: AddCommand = (check, finish) => {
  const command = check
    .command('history')
    .argument('<files...>', 'NDJSON histories (- reads standard input)')
    .description('Check a client history against the consistency guarantees')
    .option(
      '--max-moves <number>',
      'maximum steps when searching for a valid operation order',
      integerBetween(1, 1e9),
      MAXIMUM_MOVES,
    )
  withExample(withReportOptions(command), 'zab check history run.ndjson').action(
    async (files: readonly string[], flags: Flags) => {
      const results: CheckResult[] = []
      for (const file of files) {
        const task = await checkFile(file, flags.maxMoves)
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
const checkFile = async (file: string, maxMoves: number): Promise<Either<string, Either<string, Verdict>>> => {
  const read = await runTask(`reading ${file}`, (setStatus) => readHistoryFile(file, setStatus))
  if (isLeft(read)) return read
  const history = read.right
  if (isLeft(history)) return right(history)
  return runTask(`read all of ${file}, checking it`, () => right(checkParsedHistory(file, history.right, maxMoves)))
}
