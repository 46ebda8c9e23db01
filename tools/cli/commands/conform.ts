/**
 * `zab conform <hosts>` runs the API test, which compares a running server with Apache ZooKeeper through the
 * client protocol. `zab conform --server <command>` runs the peer test, which starts a server and tests it with
 * simulated peers and injected faults.
 *
 * Exit codes: 0 consistent, 1 violation, 2 usage error, 3 the budget ended before all selected scenarios,
 * 4 inconclusive.
 */
import type { Command } from 'commander'
import { Option } from 'commander'
import { withReportOptions } from '../check/publish.js'
import { withTls } from '../client/credentials.js'
import type { AddCommand } from '../command.js'
import { exceptOption, integerBetween, withExample } from '../command.js'
import type { ApiTestFlags } from '../conform/api.js'
import type { PeerTestFlags } from '../conform/peer.js'
import { budgetOption, durationOption } from '../duration.js'

type Flags = ApiTestFlags & Omit<PeerTestFlags, 'server' | 'budget'> & { readonly server?: string }

/** The help lists the options of each form under its heading. */
const WITH_HOSTS = 'Options with <hosts>:'
const WITH_SERVER = 'Options with --server:'

const SERVER_BUDGET_MS = 180_000

export const addConform: AddCommand = (program, finish) => {
  const command = program
    .command('conform')
    .description('Test a ZooKeeper-compatible server for conformance')
    .usage('<hosts> [options]\n       zab conform --server <command> [options]')
    .argument('[hosts]', 'client addresses of a running server or ensemble, such as 127.0.0.1:2181')
    .addOption(budgetOption())
    .option('--seed <number>', 'random seed', integerBetween(0, 2 ** 31), 1)
    .option('--scenario <names...>', 'run only these scenarios, or the phases generated and clients')
    .option(
      '--cases <number>',
      'stop after this many rounds, or generated scenarios with --server',
      integerBetween(1, 2 ** 31),
    )
    .option('--out-dir <directory>', 'save the evidence here (default: temporary directory)')
    .action(async (hosts: string | undefined, flags: Flags) => {
      finish(await runForm(command, hosts, flags))
    })
  withReportOptions(command).helpOption('-h, --help')
  withTls(command.optionsGroup(WITH_HOSTS))
    .option('--skip <names...>', 'do not run these scenarios')
    .option('--strict', 'also fail on harmless differences from Apache ZooKeeper')
    .option('--expect <file>', 'do not fail on the known differences in this file')
    .option('--write-expect <file>', 'write the differences of this run to this file')
  withServerOptions(command.optionsGroup(WITH_SERVER))
  withExample(command, 'zab conform 127.0.0.1:2181 --expect known-differences.txt')
}

const withServerOptions = (command: Command): Command =>
  command
    .option('--server <command>', 'start this server among simulated peers ({cfg} becomes its zoo.cfg)')
    .addOption(durationOption('--shrink', 'time limit for shrinking each failure (default: 3m if generated, else 0)'))
    .addOption(new Option('--replay <schedule>', 'replay the file that an earlier run saved').conflicts('scenario'))
    .addOption(new Option('--generate', 'run only generated scenarios').conflicts(['scenario', 'replay']))
    .addOption(exceptOption())

/** Runs the form of the command that the arguments select. Resolves to the exit code. */
const runForm = async (command: Command, hosts: string | undefined, flags: Flags): Promise<number> => {
  const { server, budget = SERVER_BUDGET_MS } = flags
  if (hosts !== undefined) {
    rejectOptions(command, WITH_SERVER, `the address ${hosts}`)
    const { runApiTest } = await import('../conform/api.js')
    return runApiTest(hosts, flags)
  }
  if (server === undefined)
    return command.error('error: pass an address, such as 127.0.0.1:2181, before the options, or pass --server')
  rejectOptions(command, WITH_HOSTS, '--server')
  const { runPeerTest } = await import('../conform/peer.js')
  return runPeerTest({ ...flags, server, budget })
}

/** Ends the command with a usage error if the command line has an option that is listed under `heading`. */
const rejectOptions = (command: Command, heading: string, form: string): void => {
  const misplaced = command.options.find(
    (option) => option.helpGroupHeading === heading && command.getOptionValueSource(option.attributeName()) === 'cli',
  )
  if (misplaced !== undefined) command.error(`error: --${misplaced.name()} cannot be used with ${form}`)
}
