/**
 * `zab tap` relays the traffic between the servers of an ensemble, and records and checks it.
 *
 * Exit codes: 0 consistent, 1 violation, 2 usage error, 4 inconclusive.
 */
import type { AddCommand } from '../command.js'
import { exceptOption, integerBetween, withExample } from '../command.js'
import { withReportOptions } from '../check/publish.js'
import type { TapFlags } from '../tap/run.js'

const FIRST_PORT = 28_880

/** Registers `zab tap`. */
export const addTap: AddCommand = (program, finish) => {
  const command = program
    .command('tap')
    .summary('Record and check the traffic between running servers')
    .description(
      'Record and check the traffic between running servers. The servers connect through relays. Ctrl-C stops the recording.',
    )
    .argument('<zoo.cfg...>', "each server's zoo.cfg, or a shared one (without myid)")
    .option('--directory <directory>', 'write the capture and the modified zoo.cfg files here', 'tap')
    .option('--host <address>', 'listen on this address, which all servers must reach', '127.0.0.1')
    .option('--port <port>', 'first relay port (each server needs two)', integerBetween(1, 65_000), FIRST_PORT)
    .option('--complete', 'assume the servers have always connected through the relays')
    .addOption(exceptOption())
    .action(async (files: readonly string[], flags: TapFlags) => {
      const { tap } = await import('../tap/run.js')
      finish(await tap(files, flags))
    })
  withReportOptions(command)
  withExample(command, 'zab tap /etc/zookeeper/conf/zoo.cfg')
}
