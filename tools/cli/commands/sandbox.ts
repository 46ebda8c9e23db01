/** `zab sandbox` serves a simulated ensemble on loopback ports, and injects faults on request. */
import { InvalidArgumentError, Option } from 'commander'
import { DEFAULT_FAULTS } from '../../../simulation/testing/fault.js'
import { MAX_LIMIT_TICKS } from '../../../simulation/testing/servers.js'
import type { AddCommand } from '../command.js'
import { integerBetween, listOf, withExample } from '../command.js'
import { durationOption } from '../duration.js'
import type { SandboxFlags } from '../sandbox/run-sandbox.js'

const MAX_SERVERS = 31
/** Leaves a port for each further server. */
const MAX_FIRST_PORT = 65_536 - 2 * MAX_SERVERS

const KINDS = [...new Set(DEFAULT_FAULTS.map(({ kind }) => kind))]

const readKind = (text: string): string => {
  if (KINDS.some((kind) => kind === text)) return text
  throw new InvalidArgumentError(`Allowed choices are ${KINDS.join(', ')}.`)
}

const DESCRIPTION = `Serve a simulated ensemble on loopback ports, to test any ZooKeeper application.
Nothing is stored on disk. See docs/testing.md.

Run the command after --, and exit with its exit code. Its environment has:
  ZAB_CONNECT  the connect string
  ZAB_CONTROL  the URL of an HTTP interface that injects faults

If the command fails or is stopped, print a diagnosis, the requests and faults.
Without a command, serve until Ctrl-C.`

export const addSandbox: AddCommand = (program, finish) => {
  const command = program
    .command('sandbox')
    .summary('Test an application against an ensemble that fails on request')
    .description(DESCRIPTION)
    .usage('[options] [-- command...]')
    .argument('[command...]', 'command to run against the ensemble')
    .option('--servers <number>', 'number of voters', integerBetween(1, MAX_SERVERS), 3)
    .option('--observers <number>', 'number of observers', integerBetween(0, MAX_SERVERS), 0)
    .option('--port <port>', 'first of consecutive ports (default: free ports)', integerBetween(1, MAX_FIRST_PORT))
    .addOption(durationOption('--tick-time', "servers' tickTime; sessions last 2 to 20 ticks (default: 2s)"))
    .option('--init-limit <number>', "servers' initLimit in ticks (default: 10)", integerBetween(1, MAX_LIMIT_TICKS))
    .option('--sync-limit <number>', "servers' syncLimit in ticks (default: 5)", integerBetween(1, MAX_LIMIT_TICKS))
    .option('--chaos', 'inject random faults')
    .addOption(
      new Option('--without <kinds...>', 'faults that --chaos omits').choices(KINDS).argParser(listOf(readKind)),
    )
    .option('--seed <number>', 'seed of the faults and delays (default: random)', integerBetween(0, 0xffff_ffff))
    .option('--runs <number>', 'try this many seeds, until the command fails', integerBetween(1, 1_000_000))
    .addOption(durationOption('--timeout', 'limit per run; print the report and exit with 3'))
    .option('--json', 'print the addresses as one line of JSON')
    .action(async (words: readonly string[], flags: SandboxFlags) => {
      const { runSandbox } = await import('../sandbox/run-sandbox.js')
      finish(await runSandbox(flags, words))
    })
  withExample(command, 'zab sandbox --chaos --runs 10 --timeout 5m -- pytest')
}
