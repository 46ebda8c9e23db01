/**
 * `zab restore <file> --config <zoo.cfg…>` creates data directories from a backup.
 *
 * Exit codes: 0 success, 1 invalid backup or id, running server or existing data, 2 usage error, 4 interrupted.
 */
import { existsSync } from 'node:fs'
import { isLeft } from 'fp-ts/lib/Either.js'
import * as Zxids from '../../../src/core/zxid.js'
import { showError } from '../../../src/service/configuration/error.js'
import { readStartConfiguration } from '../../../src/shell/configuration/read.js'
import type { StartConfiguration } from '../../../src/configuration/start-configuration.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { problemOf } from '../../../src/shell/runtime/problem.js'
import type { Restored, RestoreOptions } from '../../backup/restore.js'
import type { AddCommand } from '../command.js'
import { integerBetween, withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import { zabCommand } from '../invocation.js'
import { shellQuote } from '../../../src/configuration/shell-quote.js'
import type { JsonFlag } from '../output.js'
import { reportError, reportUsageError, printResult, printText, checkReadable } from '../output.js'
import { reportInterruption, runTask } from '../task.js'

interface Flags extends JsonFlag, RestoreOptions {
  readonly config: readonly string[]
}

/** Registers `zab restore`. */
export const addRestore: AddCommand = (program, finish) => {
  const command = program
    .command('restore')
    .summary('Create data directories from a backup')
    .description('Create a new ensemble from a backup. Stop all servers first.')
    .argument('<file>', 'file written by zab backup')
    .requiredOption('--config <zoo.cfg...>', 'zoo.cfg of each local server (data directories must be empty)')
    .option('--ensemble-id <id>', 'id that the first restore printed, or "new"')
    .option(
      '--reached <epoch>',
      'highest epoch of the old ensemble (first restore only)',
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
  const zooCfgs = flags.config.flatMap((name) => (existsSync(name) ? [name] : name.split(',')))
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
  const task = await runTask(`${directories}: not yet fully restored`, () => restore(file, configurations, flags))
  if (isLeft(task)) return reportInterruption(flags, `${task.left}. Move the restored files aside before you retry`)
  const restored = task.right
  if (isLeft(restored)) return reportError(`restore failed: ${restored.left}`, EXIT.violated)
  const { backupZxid, ensembleId, nodes, otherServers, zxid } = restored.right
  const unedited = await writeIds(zooCfgs, ensembleId)
  await printResult(
    flags,
    { ensembleId, nodes, backupZxid: Zxids.show(backupZxid), zxid: Zxids.show(zxid), otherServers, unedited },
    `${directories}: restored ${nodes} nodes from zxid ${Zxids.show(backupZxid)}. ` +
      `The new zxid is ${Zxids.show(zxid)}.\n${showNextSteps(file, zooCfgs, restored.right)}`,
  )
  for (const directory of configurations.flatMap(ownedByRoot))
    await printText(
      'warning: the restored files belong to root. ' +
        `If the server runs as another user, run: chown -R USER: ${shellQuote(directory)}\n`,
      process.stderr,
    )
  return EXIT.held
}

/** Sets the id in each zoo.cfg. Warns about the files that it cannot edit, and returns them. */
const writeIds = async (zooCfgs: readonly string[], id: string): Promise<readonly string[]> => {
  const { writeId } = await import('../../backup/ensemble-id.js')
  const unedited: string[] = []
  for (const zooCfg of zooCfgs)
    await writeId(zooCfg, id).catch((thrown: unknown) => {
      unedited.push(zooCfg)
      const remedy = `The server refuses to start until you set ensembleId=${id}`
      return printText(`warning: cannot edit ${zooCfg}: ${problemOf(thrown)}. ${remedy}\n`, process.stderr)
    })
  return unedited
}

const showNextSteps = (
  file: string,
  [zooCfg = '']: readonly string[],
  { ensembleId, otherServers }: Restored,
): string =>
  `The new ensemble has ensembleId=${ensembleId}. If zoo.cfg is generated or copied, set the id at its source too: ` +
  "ZOO_ENSEMBLE_ID, the chart's ensembleId, or the folders of zab init.\n" +
  (otherServers.length === 0
    ? 'Then start the ensemble.'
    : `Before you start any server, run this for each of the other servers (${otherServers.join(', ')}) that is not restored yet:\n` +
      `  ${zabCommand('restore', file, '--config', zooCfg, '--ensemble-id', ensembleId)}`)
