/** `zab check trace` checks the transactions that the servers of an ensemble applied. */
import { checkTraces } from '../../../oracle/trace/checker.js'
import type { AddCommand } from '../command.js'
import { withExample } from '../command.js'
import { reportUsageError } from '../output.js'
import { checkReadable } from '../file-options.js'
import { runTask } from '../task.js'
import type { ReportFlags } from './publish.js'
import { publish, verdictOfTask, withReportOptions } from './publish.js'
import { problemOf } from '../../../src/host/runtime/problem.js'
import { openTrace } from '../../../oracle/runners/files.js'

export const addCheckTrace: AddCommand = (check, finish) => {
  const command = check
    .command('trace')
    .argument('<files...>', 'one NDJSON trace file per server')
    .description('Check the transactions that each server applied')
    .action(async (files: readonly string[], flags: ReportFlags) => {
      const problem = checkReadable(files)
      if (problem !== undefined) return finish(reportUsageError(problem))
      try {
        const verdict = verdictOfTask(
          await runTask('no lines read', (setStatus) => checkTraces(files.map((file) => openTrace(file, setStatus)))),
        )
        finish(await publish([{ subject: files.join(', '), verdict }], flags))
      } catch (error) {
        finish(reportUsageError(problemOf(error)))
      }
    })
  withReportOptions(command)
  withExample(command, 'zab check trace server.1.ndjson server.2.ndjson server.3.ndjson')
}
