/**
 * Implements `zab tap`. This module is loaded on demand.
 *
 * The command relays the traffic between the servers of an ensemble, and records and checks it.
 */
import { once } from 'node:events'
import { join } from 'node:path'
import { renderText } from '../../../oracle/report/text.js'
import type { ConfigFile } from '../../../oracle/runners/tap/tap.js'
import { openTap } from '../../../oracle/runners/tap/tap.js'
import { makeDirectorySync } from '../../../src/shell/storage/make-directory.js'
import { readEnsemble } from '../../../oracle/runners/tap/ensemble-file.js'
import type { ReportFlags } from '../check/publish.js'
import { publish } from '../check/publish.js'
import { readClauseDescriptions } from '../clauses/clause-descriptions.js'
import { reportUsageError, checkNoOverwrite } from '../output.js'
import { makeProgressLine } from '../progress-line.js'
import { problemOf } from '../../../src/shell/runtime/problem.js'
import { stopOnSignal } from '../command.js'

export interface TapFlags extends ReportFlags {
  readonly directory: string
  readonly host: string
  readonly port: number
  readonly complete?: true
  readonly except?: readonly string[]
}

/** Runs the relays until a signal stops them, then prints the verdict. Resolves to the exit code. */
export const tap = async (files: readonly string[], flags: TapFlags): Promise<number> => {
  const stop = stopOnSignal()
  const file = join(flags.directory, 'ensemble.pcap')
  const line = makeProgressLine(process.stderr)
  try {
    const [first, ...others] = files.map(readEnsemble)
    if (first === undefined) return reportUsageError('pass at least one zoo.cfg')
    const problem = checkNoOverwrite('--directory', file)
    if (problem !== undefined) return reportUsageError(problem)
    makeDirectorySync(flags.directory)
    const { configFiles, packetCount, end } = await openTap([first, ...others], {
      ...flags,
      file,
      except: flags.except ?? [],
      isComplete: flags.complete === true,
      // The ensemble depends on the relays, so relaying and checking continue after a write error.
      onWriteError: (error) => line.note(`stopped writing ${file}: ${problemOf(error)}`),
      onViolation: (verdict) =>
        line.note(
          renderText([{ subject: file, verdict }], { withCoverage: false, descriptions: readClauseDescriptions() }),
        ),
    })
    line.note(instructions(file, configFiles))
    const timer = setInterval(() => line.tick(() => `${packetCount()} packets`), 1000)
    if (!stop.signal.aborted) await once(stop.signal, 'abort')
    clearInterval(timer)
    line.end()
    return await publish([{ subject: file, verdict: end() }], flags)
  } catch (error) {
    return reportUsageError(problemOf(error))
  }
}

/** Explains how to route the servers through the relays. `written` lists the modified zoo.cfg files. */
const instructions = (capture: string, written: readonly ConfigFile[]): string =>
  [
    `recording to ${capture}`,
    'Checking starts at the next election. Restart the servers one at a time, the leader last, with these files:',
    ...written.map(({ server, file }) => `  server ${server}: ${file}`),
    'Ctrl-C stops the relays. Before you press it, restart the servers with their original files.',
  ].join('\n')
