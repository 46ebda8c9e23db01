/**
 * `zab cli [hosts] load [file]` creates the nodes that `dump` exported. `--skip-existing` resumes a failed load.
 *
 * Exit codes: 0 success, 1 a write was rejected, 2 usage error or invalid or incomplete input, 4 no response or
 * connection lost.
 */
import { statSync } from 'node:fs'
import { plainValue } from '../../../src/text/plain-text.js'
import { withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import { printText, reportUsageError } from '../output.js'
import { checkReadable, STANDARD_OUTPUT } from '../file-options.js'
import type { LoadCounts } from '../../transfer/load.js'
import { load, readNodes } from '../../transfer/load.js'
import { MAX_NODE_LINE_BYTES } from '../../transfer/node-line.js'
import type { AddTransfer, Target } from './transfer.js'
import { transfer } from './transfer.js'
import { linesUntil } from './input.js'
import { pluralize } from '../../../src/text/quantities.js'

interface LoadFlags {
  readonly overwrite?: true
  readonly skipExisting?: true
  readonly allowIncomplete?: true
  readonly json?: true
}

export const addLoad: AddTransfer = (cli, targetOf, finish) => {
  const command = cli
    .command('load')
    .description('Import znodes from the output of dump')
    .argument('[file]', 'output of dump (- for standard input)', STANDARD_OUTPUT)
    .option('--overwrite', 'replace the data and ACLs of existing nodes')
    .option('--skip-existing', 'leave existing nodes unchanged, to resume an interrupted load')
    .option('--allow-incomplete', 'load a dump even if lines are missing')
    .option('--json', 'print the summary as JSON')
    .action(async (file: string) => {
      finish(await loadDump(targetOf(), file, command.optsWithGlobals()))
    })
  withExample(command, 'zab cli 127.0.0.1:2181 load app.ndjson --skip-existing')
}

const SEQUENCE_SUFFIX = /\d{10}$/

/**
 * Parses the whole input and throws if it is invalid. An interruption is not reported here, because `load` reports it.
 */
const validate = async (nodes: AsyncIterable<unknown>, signal: AbortSignal): Promise<void> => {
  try {
    for await (const _ of nodes) continue
  } catch (error) {
    if (!signal.aborted) throw error
  }
}

/** Creates the nodes of a dump, and prints the counts and any warnings. Returns the exit code. */
const loadDump = async (target: Target, file: string, flags: LoadFlags): Promise<number> => {
  const { overwrite = false, skipExisting = false, json = false } = flags
  if (overwrite && skipExisting) return reportUsageError('--overwrite cannot be combined with --skip-existing')
  const problem = checkReadable([file])
  if (problem !== undefined) return reportUsageError(problem)
  const counts: LoadCounts = { created: 0, skipped: 0, overwritten: 0 }
  const done = (): number => counts.created + counts.skipped + counts.overwritten
  const onExisting = conflictPolicyOf(flags)
  // The first path that looks like a sequential node, for the warning below.
  let sequentialPath: string | undefined
  const errorExitCode = await transfer('load', target, done, async ({ client, signal, tick }) => {
    const read = () => readNodes(linesUntil(signal, file, MAX_NODE_LINE_BYTES), flags.allowIncomplete === true)
    // Validate a regular file before the first write. This is impossible for a pipe, which can be read only once.
    if (file !== STANDARD_OUTPUT && statSync(file).isFile()) await validate(read(), signal)
    await load(client, read(), onExisting, counts, { signal }, ({ path }) => {
      if (SEQUENCE_SUFFIX.test(path)) sequentialPath ??= path
      tick()
    })
  })
  if (sequentialPath !== undefined && counts.created > 0) warnAboutSequenceCounters(sequentialPath)
  const { created, skipped, overwritten } = counts
  const text = `${pluralize(created, 'node')} created, ${skipped} skipped, ${overwritten} overwritten`
  await printText(`${json ? JSON.stringify(counts) : text}\n`)
  if (errorExitCode !== undefined && done() > 0 && onExisting === 'refuse')
    process.stderr.write('To resume, add --skip-existing. To replace existing nodes, add --overwrite.\n')
  return errorExitCode ?? EXIT.held
}

const conflictPolicyOf = ({ overwrite, skipExisting }: LoadFlags): 'overwrite' | 'skip' | 'refuse' => {
  if (overwrite === true) return 'overwrite'
  return skipExisting === true ? 'skip' : 'refuse'
}

/** Warns that a loaded node seems to be sequential, because loading does not restore its parent's counter. */
const warnAboutSequenceCounters = (path: string): void => {
  process.stderr.write(
    `warning: ${plainValue(path)} looks like a sequential node, but sequence counters are not restored. ` +
      'New sequential nodes may sort before loaded ones or fail with NODEEXISTS. See docs/client.md\n',
  )
}
