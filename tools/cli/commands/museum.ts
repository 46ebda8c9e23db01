/**
 * `zab museum` lists and explains known ZooKeeper replication bugs. `zab fuzz --bug` and `zab explore --bug` search
 * for them.
 *
 * Exit codes: 0 success, 1 a bug was not reproduced, 2 unknown bug, 3 the time limit ended `--record`, 4 interrupted.
 */
import { Option } from 'commander'
import type { AddCommand } from '../command.js'
import { integerBetween, maintainerOption, withExample } from '../command.js'
import type { Flags } from '../museum/museum.js'

export const addMuseum: AddCommand = (program, finish) => {
  const command = program
    .command('museum')
    .description('List and explain known bugs')
    .argument('[id]', 'bug to explain, such as ZK-2845')
    .addOption(
      new Option(
        '--by <search>',
        'choose which search supplies the counterexample (default: exploration, if available)',
      ).choices(['exploration', 'fuzzing']),
    )
    .option('--mermaid', 'include the sequence diagram as Mermaid source')
    .option('--json', 'print the result as JSON')
    .addOption(maintainerOption('--record'))
    .addOption(maintainerOption('--seed <number>').argParser(integerBetween(0, 0x7fffffff)).default(1))
    .addOption(maintainerOption('--root <directory>').default('.'))
    .action(async (id: string | undefined, flags: Flags) => {
      const { museum } = await import('../museum/museum.js')
      finish(await museum(id, flags))
    })
  withExample(command, 'zab museum ZK-2845')
}
