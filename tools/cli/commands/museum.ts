/**
 * `zab museum` lists and explains known ZooKeeper replication bugs. `--search` injects them into the core, and
 * exploration or fuzzing must detect each bug. If a bug is listed as detectable by exploration, detection by fuzzing
 * alone is not enough.
 *
 * Exit codes: 0 success, 1 a bug was missed, 2 unknown bug, 3 the time limit ended a search first, 4 interrupted.
 */
import { Option } from 'commander'
import type { AddCommand } from '../command.js'
import { integerBetween, withExample } from '../command.js'
import type { Flags } from '../museum/museum.js'

/** Registers `zab museum`. */
export const addMuseum: AddCommand = (program, finish) => {
  const command = program
    .command('museum')
    .description('List, explain and search for known bugs')
    .argument('[id]', 'bug to explain, such as ZK-2845')
    .addOption(
      new Option('--search', 'inject the bugs and show which checker detects each').conflicts([
        'by',
        'mermaid',
        'record',
      ]),
    )
    .option('--seed <number>', 'random seed for the schedules', integerBetween(0, 0x7fffffff), 1)
    .addOption(
      new Option(
        '--by <search>',
        'choose which search supplies the counterexample (default: exploration, if available)',
      ).choices(['exploration', 'fuzzing']),
    )
    .option('--mermaid', 'include the sequence diagram as Mermaid source')
    .option('--json', 'print the result as JSON')
    .option('--record', 're-record outdated counterexamples, or those of the given bug')
    .option('--root <directory>', 'project checkout that --record writes to', '.')
    .action(async (id: string | undefined, flags: Flags) => {
      const { museum } = await import('../museum/museum.js')
      finish(await museum(id, flags))
    })
  withExample(command, 'zab museum ZK-2845')
}
