/**
 * `zab conform --server <command>` tests a live server against simulated peers and injects faults.
 *
 * Exit codes: 0 consistent, 1 violation, 2 usage error, 3 the budget ended before all of `--scenario` or `--cases`,
 * 4 inconclusive.
 */
import { Option } from 'commander'
import { withReportOptions } from '../check/publish.js'
import type { AddCommand } from '../command.js'
import { exceptOption, integerBetween, withExample } from '../command.js'
import { budgetOption, durationOption } from '../duration.js'
import type { ConformFlags } from '../conform/run.js'

/** Registers `zab conform`. */
export const addConform: AddCommand = (program, finish) => {
  const command = program
    .command('conform')
    .description('Test a live server with simulated peers and injected faults')
    .requiredOption('--server <command>', 'command that starts the server ({cfg} becomes its zoo.cfg)')
    .addOption(budgetOption('3m'))
    .option('--seed <number>', 'random seed for the schedule', integerBetween(0, 2 ** 31), 1)
    .addOption(durationOption('--shrink', 'time limit for shrinking each failure (default: 3m if generated, else 0)'))
    .addOption(new Option('--replay <schedule>', 'replay the file that an earlier run saved').conflicts('scenario'))
    .option('--scenario <names...>', 'run only these scenarios or sequences, such as 3:sync,write,lead')
    .addOption(new Option('--generate', 'run only generated scenarios').conflicts(['scenario', 'replay']))
    .addOption(
      new Option('--cases <number>', 'stop after this many generated scenarios (implies --generate)')
        .argParser(integerBetween(1, 2 ** 31))
        .implies({ generate: true })
        .conflicts(['scenario', 'replay']),
    )
    .option('--out-dir <directory>', 'save data and logs here (default: temporary directory)')
    .addOption(exceptOption())
    .action(async (flags: ConformFlags) => {
      const { runConform } = await import('../conform/run.js')
      finish(await runConform(flags))
    })
  withReportOptions(command)
  withExample(command, "zab conform --server 'zkServer.sh start-foreground {cfg}' --generate --budget 10m")
}
