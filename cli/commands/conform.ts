/**
 * `zab conform --server <command>`: a live server among members that are played, with faults.
 *
 * Exit codes: 0 consistent, 1 violation, 2 wrong usage, 4 inconclusive.
 */
import { Option } from 'commander'
import { withReportOptions } from '../check/publish.js'
import type { AddCommand } from '../command.js'
import { exceptOption, integerBetween, withExample } from '../command.js'
import type { ConformFlags } from '../conform/run.js'
import { millisecondsOf } from '../fuzz/flags.js'

export const addConform: AddCommand = (program, finish) => {
  const command = program
    .command('conform')
    .description('Test a live server against simulated peers with faults')
    .requiredOption('--server <command>', 'how it is started; {cfg} stands for its zoo.cfg')
    .addOption(
      new Option('--budget <time>', 'how long, as 90s, 10m or 2h').argParser(millisecondsOf).default(60_000, '60s'),
    )
    .option('--seed <n>', 'same seed, same moves', integerBetween(0, 2 ** 31), 1)
    .addOption(
      new Option('--shrink <time>', 'after a violation, how long fewer moves are sought that do the same')
        .argParser(millisecondsOf)
        .default(0, 'not at all'),
    )
    .option('--replay <file>', 'the moves of an earlier run, as it has left them')
    .option('--scene <names...>', 'only these of the places that it is led to before faults are drawn')
    .option(
      '--directory <directory>',
      'for data, logs, moves and the capture; a new one in the temporary directory if nothing is said',
    )
    .addOption(exceptOption())
    .action(async (flags: ConformFlags) => {
      const { runConform } = await import('../conform/run.js')
      finish(await runConform(flags))
    })
  withReportOptions(command)
  withExample(
    command,
    "zab conform --server 'java -cp /usr/share/java/zookeeper.jar org.apache.zookeeper.server.quorum.QuorumPeerMain {cfg}'",
  )
}
