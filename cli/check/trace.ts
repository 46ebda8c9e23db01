/** `zab check trace`: what the servers of an ensemble say that they have done. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { linesOf } from '../../oracle/runners/lines.js'
import { readLine } from '../../oracle/trace/codec.js'
import { judgeTraces } from '../../oracle/trace/judge.js'
import type { TraceSource } from '../../oracle/trace/merge.js'
import type { AddCommand } from '../command.js'
import { withExample } from '../command.js'
import { misused, unreadable } from '../fuzz/output.js'
import type { ReportFlags } from './publish.js'
import { publish, withReportOptions } from './publish.js'
import { problemOf } from '../../src/shell/runtime/problem.js'

export const addCheckTrace: AddCommand = (check, finish) => {
  const command = check
    .command('trace')
    .argument('<files...>', 'of each server its trace, one event a line')
    .description('Check server traces of messages, disk writes and deliveries')
    .action(async (files: readonly string[], flags: ReportFlags) => {
      const problem = unreadable(files)
      if (problem !== undefined) return finish(misused(problem))
      try {
        const verdict = await judgeTraces(files.map(sourceOf))
        finish(await publish([{ subject: files.join(', '), verdict }], flags))
      } catch (error) {
        finish(misused(problemOf(error)))
      }
    })
  withReportOptions(command)
  withExample(command, 'zab check trace server.1.ndjson server.2.ndjson server.3.ndjson')
}

/** Rejects with file, line and reason. */
const sourceOf = (file: string): TraceSource => {
  const lines = linesOf(file)
  let line = 0
  return {
    name: file,
    next: async () => {
      for (;;) {
        const { done, value: text } = await lines.next()
        if (done === true) return undefined
        line += 1
        if (text.trim() === '') continue
        const read = readLine(text)
        if (isLeft(read)) throw new Error(`${file}:${line}: ${read.left}`)
        return { line, value: read.right }
      }
    },
  }
}
