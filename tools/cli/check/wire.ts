/** `zab check wire` checks packet captures of the quorum and election ports. */
import { createReadStream } from 'node:fs'
import type { CaptureSource } from '../../../oracle/capture/captures.js'
import { checkCaptures } from '../../../oracle/capture/captures.js'
import type { AddCommand } from '../command.js'
import { exceptOption, withExample } from '../command.js'
import { reportUsageError, checkReadable } from '../output.js'
import { makeProgressLine } from '../progress-line.js'
import { readEnsemble } from '../../../oracle/runners/tap/ensemble-file.js'
import type { ReportFlags } from './publish.js'
import { publish, withReportOptions } from './publish.js'
import { problemOf } from '../../../src/shell/runtime/problem.js'

interface WireFlags extends ReportFlags {
  readonly config?: string
  readonly complete?: true
  readonly except?: readonly string[]
}

/** Registers `zab check wire`. */
export const addCheckWire: AddCommand = (check, finish) => {
  const command = check
    .command('wire')
    .argument('<files...>', 'full-packet captures of quorum and election traffic (pcap or pcapng)')
    .option('--config <zoo.cfg>', 'read the members from this file (default: detect them)')
    .option('--complete', 'assume that one capture point recorded all traffic')
    .addOption(exceptOption())
    .description('Check packet captures of the traffic between servers')
    .action(async (files: readonly string[], flags: WireFlags) => {
      const problem = checkReadable([...files, ...(flags.config === undefined ? [] : [flags.config])])
      if (problem !== undefined) return finish(reportUsageError(problem))
      if (flags.complete === true && files.length > 1)
        return finish(reportUsageError('--complete describes a single capture. Name one file, or omit the option.'))
      const line = makeProgressLine(process.stderr)
      try {
        const configuration = flags.config === undefined ? undefined : readEnsemble(flags.config).configuration
        const verdict = await checkCaptures(files.map(sourceOf), {
          ...(configuration === undefined ? {} : { configuration }),
          ...(flags.except === undefined ? {} : { except: flags.except }),
          isComplete: flags.complete === true,
          progress: (frames, file) => {
            line.tick(() => `${frames} packets read, now reading ${file}`)
          },
        })
        line.end()
        finish(await publish([{ subject: files.join(', '), verdict }], flags))
      } catch (error) {
        line.end()
        finish(reportUsageError(problemOf(error)))
      }
    })
  withReportOptions(command)
  withExample(command, 'zab check wire ensemble.pcap')
}

const sourceOf = (file: string): CaptureSource => ({
  name: file,
  chunks: () => createReadStream(file, { highWaterMark: 1 << 20 }),
})
