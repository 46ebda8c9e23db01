/**
 * `zab local` runs one real server against every permitted behaviour of its peers. It checks each step against the
 * abstract system, with no limit on the length of a run.
 *
 * Exit codes: 0 all steps held, 1 violated (prints a counterexample), 2 unknown fault, 3 time limit reached.
 */
import { Option } from 'commander'
import type { AddCommand } from '../command.js'
import { integerBetween, withExample } from '../command.js'
import type { Flags } from '../explore/local.js'

/** Registers `zab local`. */
export const addLocal: AddCommand = (program, finish) => {
  const command = program
    .command('local')
    .description('Check every step of one server against arbitrary peer behavior')
    .addOption(
      new Option('--decides <side>', 'choose which side is a quorum by itself: the checked server or the others')
        .choices(['others', 'server'])
        .default('others'),
    )
    .option('--epochs <number>', 'number of epochs', integerBetween(1, 4), 2)
    .option('--transactions <number>', 'number of transactions per epoch', integerBetween(0, 3), 1)
    .option('--writes <number>', 'maximum number of disk writes in flight', integerBetween(1, 6), 2)
    .option('--max-seconds <number>', 'stop after this many seconds', integerBetween(1, 10_000_000))
    .option('--fault <name>', 'inject this bug into the core')
    .option('--json', 'print the result as JSON')
    .action(async (flags: Flags) => {
      const { localCommand } = await import('../explore/local.js')
      finish(localCommand(flags))
    })
  withExample(command, "zab local --fault 'leader commits without a quorum'")
}
