/**
 * `zab check record <hosts>` sends random requests to a running ensemble and saves the client history.
 *
 * Exit codes: 0 success, 2 usage error, 4 no server responded.
 */
import { rmSync, statSync } from 'node:fs'
import { parseAddress } from '../../../src/shell/network/address.js'
import type { Address } from '../../../src/shell/network/address.js'
import type { AddCommand } from '../command.js'
import { integerBetween, stopOnSignal, withExample, ZAB } from '../command.js'
import { budgetOption } from '../duration.js'
import { EXIT } from '../exit-code.js'
import type { JsonFlag } from '../output.js'
import { reportError, reportUsageError, checkNoOverwrite, printResult, checkWritable } from '../output.js'
import { makeProgressLine } from '../progress-line.js'

interface RecordFlags extends JsonFlag {
  /** The duration of the recording, in milliseconds. */
  readonly budget: number
  readonly clients: number
  readonly seed: number
  readonly out: string
}

const CLIENT_PORT = 2181

/** Registers `zab check record`. */
export const addCheckRecord: AddCommand = (check, finish) => {
  const command = check
    .command('record')
    .description('Record a client history from a running ensemble')
    .argument('<hosts>', 'client addresses, such as 127.0.0.1:2181,127.0.0.1:2182')
    .addOption(budgetOption('60s'))
    .option('--clients <number>', 'number of client sessions', integerBetween(1, 1000), 8)
    .option('--seed <number>', 'random seed for the requests', integerBetween(0, 2 ** 31), Date.now() % 1_000_000)
    .option('--out <file>', 'write the client history to this file', 'history.ndjson')
    .option('--json', 'print the summary as JSON')
    .action(async (hosts: string, flags: RecordFlags) => {
      finish(await recordHistory(hosts, flags))
    })
  withExample(command, 'zab check record 127.0.0.1:2181,127.0.0.1:2182 --budget 30s')
}

/**
 * Sends random requests under a temporary znode until the time limit or a signal, and saves them with their responses.
 * Returns the exit code.
 */
const recordHistory = async (hosts: string, flags: RecordFlags): Promise<number> => {
  const { budget, clients, seed, out } = flags
  const servers = hosts.split(',').map(addressOf)
  const known = servers.flatMap((server) => server ?? [])
  if (known.length < servers.length)
    return reportUsageError(`${hosts}: expected a comma-separated list of host:port addresses`)
  const problem = checkWritable('--out', out) ?? checkNoOverwrite('--out', out)
  if (problem !== undefined) return reportUsageError(problem)
  const { recordToFile } = await import('../../../oracle/runners/record/history-file.js')
  const stop = stopOnSignal()
  setTimeout(() => stop.abort(), budget)
  const line = makeProgressLine(process.stderr)
  const root = `/zab-record-${Date.now()}-${seed}`
  const protocolViolated = (reason: string): void => line.note(`a server violated the client protocol: ${reason}`)
  const options = { servers: known, clients, seed, root, stop: stop.signal, protocolViolated }
  const { isRemoved, lastProblem, requests, responses } = await recordToFile(out, options, (counts) =>
    line.tick(() => `${counts.requests} requests, ${counts.responses} responses, ${counts.lost} connections lost`),
  )
  line.end()
  if (responses === 0) {
    // The file has nothing to check, and it would block the next attempt.
    if (statSync(out).isFile()) rmSync(out)
    return reportError(`no server responded at ${hosts}: ${lastProblem}`, EXIT.unknown)
  }
  if (!isRemoved) process.stderr.write(`Could not delete ${root}. Delete it when the ensemble is available again.\n`)
  await printResult(
    flags,
    { file: out, requests, responses },
    `Saved ${requests} requests and ${responses} responses to ${out}. To check them, run: ${ZAB} check history ${out}`,
  )
  return EXIT.held
}

/** Parses `host` or `host:port`. The default port is 2181. */
const addressOf = (text: string): Address | undefined => parseAddress(text) ?? parseAddress(`${text}:${CLIENT_PORT}`)
