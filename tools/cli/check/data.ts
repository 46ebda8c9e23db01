/**
 * `zab check data` checks the data directories of the members of one ensemble.
 *
 * Exit codes: 0 consistent, 1 violation, 2 usage error or unreadable directory, 4 inconclusive.
 * With `--explain`: 0 a server can start from each directory, 1 a directory is damaged or a server would refuse to start.
 */
import { InvalidArgumentError, Option } from 'commander'
import type { Zxid } from '../../../src/core/zxid.js'
import { parse } from '../../../src/core/zxid.js'
import type { AddCommand } from '../command.js'
import { listOf, serversOf, withExample } from '../command.js'
import type { DataFlags } from './check-data.js'
import { withReportOptions } from './publish.js'

export const addCheckData: AddCommand = (check, finish) => {
  const command = check
    .command('data')
    .description('Compare or explain data directories without modifying them')
    .argument('[directory...]', "each server's dataDir, dataDir:dataLogDir or zoo.cfg, or their parent", ['data'])
    .option('--voters <ids>', 'set the voters, such as 1,2,3 (default: detect them)', serversOf)
    .option('--committed <zxid>', 'assert that a zxid like 1:7 was committed (repeatable)', listOf(readZxid))
    .option('--running', 'accept copies that were made while servers ran')
    .addOption(
      new Option('--explain', 'describe each directory and what a restart would do').conflicts([
        'voters',
        'committed',
        'running',
        'junit',
        'html',
        'coverage',
      ]),
    )
    .action(async (directories: readonly string[], flags: DataFlags) => {
      const { checkData } = await import('./check-data.js')
      finish(await checkData(directories, flags))
    })
  withReportOptions(command)
  withExample(command, 'zab check data /var/lib/zookeeper-1 /var/lib/zookeeper-2 /var/lib/zookeeper-3')
}

const readZxid = (text: string): Zxid => {
  const zxid = parse(text)
  if (zxid !== undefined) return zxid
  throw new InvalidArgumentError('Expected a zxid such as 1:7.')
}
