/**
 * `zab restore <file> --config <zoo.cfg…>` creates data directories from a backup.
 *
 * Exit codes: 0 success, 1 invalid backup, running server or existing data, 2 usage error, 4 interrupted.
 */
import { existsSync } from 'node:fs'
import { isLeft } from 'fp-ts/lib/Either.js'
import * as Zxids from '../../../src/core/zxid.js'
import { showError } from '../../../src/service/configuration/error.js'
import { readStartConfiguration } from '../../../src/shell/configuration/read.js'
import type { StartConfiguration } from '../../../src/configuration/start-configuration.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import type { AddCommand } from '../command.js'
import { integerBetween, withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import { shellQuote } from '../../../src/configuration/shell-quote.js'
import type { JsonFlag } from '../output.js'
import { reportError, reportUsageError, printResult, printText, checkReadable } from '../output.js'
import { reportInterruption, runTask } from '../task.js'

interface Flags extends JsonFlag {
  readonly config: readonly string[]
  readonly reached: number
}

/** Registers `zab restore`. */
export const addRestore: AddCommand = (program, finish) => {
  const command = program
    .command('restore')
    .summary('Create data directories from a backup')
    .description('Create data directories from a backup. Stop all servers first.')
    .argument('<file>', 'file written by zab backup')
    .requiredOption('--config <zoo.cfg...>', 'zoo.cfg of each local server (data directories must be empty)')
    .option(
      '--reached <epoch>',
      'highest epoch reached since an earlier restore of any backup',
      integerBetween(0, Zxids.MAX_EPOCH),
      0,
    )
    .option('--json', 'print the result as JSON')
    .action(async (file: string, flags: Flags) => finish(await restoreBackup(file, flags)))
  withExample(command, 'zab restore monday.snapshot --config /etc/zab/zoo.cfg')
}

/**
 * Restores the backup into the data directory of each given zoo.cfg, and prints the next steps. Returns the exit code.
 */
const restoreBackup = async (file: string, flags: Flags): Promise<number> => {
  const { reached, config } = flags
  const zooCfgs = config.flatMap((name) => (existsSync(name) ? [name] : name.split(',')))
  const problem = checkReadable([file, ...zooCfgs])
  if (problem !== undefined) return reportUsageError(problem)
  const configurations: StartConfiguration[] = []
  for (const zooCfg of zooCfgs) {
    const read = await readStartConfiguration(nodeHost, zooCfg)
    if (isLeft(read)) return reportUsageError(read.left.map(showError).join('\n'))
    configurations.push(read.right.configuration)
  }
  const { ownedByRoot, restore } = await import('../../backup/restore.js')
  const directories = configurations.map(({ dataDir }) => dataDir).join(', ')
  const task = await runTask(`${directories}: not yet fully restored`, () => restore(file, configurations, reached))
  if (isLeft(task)) return reportInterruption(flags, `${task.left}. Move the restored files aside before you retry`)
  const restored = task.right
  if (isLeft(restored)) return reportError(`restore failed: ${restored.left}`, EXIT.violated)
  const { backupZxid, nodes, otherServers, zxid } = restored.right
  const nextStep =
    otherServers.length > 0
      ? `Before you start any server, restore the same file on the other servers: ${otherServers.join(', ')}.`
      : `You can start the ${zooCfgs.length === 1 ? 'server' : 'servers'} now.`
  await printResult(
    flags,
    { nodes, backupZxid: Zxids.show(backupZxid), zxid: Zxids.show(zxid), otherServers },
    `${directories}: restored ${nodes} nodes from zxid ${Zxids.show(backupZxid)}. ` +
      `The new zxid is ${Zxids.show(zxid)}.\n${nextStep}`,
  )
  for (const directory of configurations.flatMap(ownedByRoot))
    await printText(
      'warning: the restored files belong to root. ' +
        `If the server runs as another user, run: chown -R USER: ${shellQuote(directory)}\n`,
      process.stderr,
    )
  return EXIT.held
}
