/**
 * `zab restore <file> --config <zoo.cfg…>` replaces the data of stopped servers with a backup.
 *
 * Exit codes: 0 success, 1 invalid backup or id, running server or storage error, 2 usage error, 4 interrupted.
 */
import { existsSync } from 'node:fs'
import { type Either, isLeft, left, right } from 'fp-ts/lib/Either.js'
import * as Zxids from '../../../src/core/zxid.js'
import { showError } from '../../../src/service/configuration/error.js'
import { readStartConfiguration } from '../../../src/shell/read-configuration.js'
import type { StartConfiguration } from '../../../src/configuration/start-configuration.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { dataOwnerOf, isRoot } from '../image-user.js'
import { readEditableSync } from '../../../src/host/node/small-file.js'
import { problemOf } from '../../../src/host/runtime/problem.js'
import { readBackup } from '../../../src/operator/backup/backup-file.js'
import { writeId } from '../../../src/operator/restore/ensemble-id.js'
import { ownedByRoot, restore, type Restored, type RestoreOptions } from '../../../src/operator/restore/restore.js'
import type { AddCommand } from '../command.js'
import { integerBetween, withExample } from '../command.js'
import { enterImage } from '../enter-image.js'
import { EXIT } from '../exit-code.js'
import { zabCommand } from '../invocation.js'
import { shellQuote } from '../../../src/configuration/shell-quote.js'
import type { JsonFlag } from '../output.js'
import { reportError, reportUsageError, printResult, printText, checkReadable } from '../output.js'
import { reportInterruption, runTask } from '../task.js'

interface Flags extends JsonFlag, RestoreOptions {
  readonly config?: readonly string[]
  readonly fromEnv?: true
}

/** Registers `zab restore`. */
export const addRestore: AddCommand = (program, finish) => {
  const command = program
    .command('restore')
    .summary('Create a new ensemble from a backup')
    .description('Create a new ensemble from a backup. Stop all servers first.')
    .argument('<file>', 'file written by zab backup')
    .option('--config <zoo.cfg...>', 'zoo.cfg of each local server')
    .option('--from-env', 'drop root, and create missing files from ZOO_* variables')
    .option('--ensemble-id <id>', 'id that the first restore printed, or "new"')
    .option(
      '--reached <epoch>',
      'highest epoch of the old ensemble (first restore only)',
      integerBetween(0, Zxids.MAX_EPOCH),
      0,
    )
    .option('--clone', 'make a separate copy, for other clients than the original')
    .option('--json', 'print the result as JSON')
    .action(async (file: string, flags: Flags) => finish(await restoreBackup(file, flags)))
  withExample(command, 'zab restore monday.snapshot --config /etc/zab/zoo.cfg')
}

/**
 * Restores the backup into the data directory of each given zoo.cfg, and prints the next steps. Returns the exit code.
 */
const restoreBackup = async (file: string, flags: Flags): Promise<number> => {
  const unreadable = checkReadable([file])
  // A backup is private to the user that has taken it, so read it before `--from-env` drops root.
  const early = flags.fromEnv && isRoot() && unreadable === undefined ? await readBackup(nodeHost, file) : undefined
  const backup = async () => early ?? readBackup(nodeHost, file)
  const found = await findZooCfgs(flags)
  if (isLeft(found)) return reportUsageError(found.left)
  const zooCfgs = found.right
  const problem = unreadable ?? checkReadable(zooCfgs)
  if (problem !== undefined) return reportUsageError(problem)
  const configurations: StartConfiguration[] = []
  for (const zooCfg of zooCfgs) {
    const read = await readStartConfiguration(nodeHost, zooCfg, process.env)
    if (isLeft(read)) return reportUsageError(read.left.map(showError).join('\n'))
    // The new id is written last, so refuse a file that cannot take it before any data changes.
    const editable = readEditableSync(zooCfg)
    if (isLeft(editable)) return reportUsageError(showError(editable.left))
    configurations.push(read.right.configuration)
  }
  const directories = configurations.map(({ dataDir }) => dataDir).join(', ')
  const warn = (text: string) => printText(`warning: ${text}\n`, process.stderr)
  const task = await runTask(`${directories}: not yet fully restored`, () =>
    restore(backup, configurations, flags, warn),
  )
  if (isLeft(task)) return reportInterruption(flags, `${task.left}. Repeat this command`)
  const restored = task.right
  if (isLeft(restored)) return reportError(`restore failed: ${restored.left}`, EXIT.violated)
  const unedited = await writeIds(zooCfgs, restored.right.ensembleId)
  const isGenerated = configurations.some((each) => each.isGenerated === true)
  const steps = showNextSteps(file, zooCfgs, flags, restored.right, isGenerated)
  const lines = [...showOutcome(directories, restored.right), ...steps]
  await printResult(flags, { ...summaryOf(restored.right), unedited }, lines.join('\n'))
  for (const directory of configurations.flatMap(ownedByRoot))
    await printText(
      'warning: the restored files belong to root. ' +
        `If the server runs as another user, run: chown -R USER: ${shellQuote(directory)}\n`,
      process.stderr,
    )
  return EXIT.held
}

/** Returns the zoo.cfg files that the flags select, or a usage error. */
const findZooCfgs = async ({ config, fromEnv }: Flags): Promise<Either<string, readonly string[]>> => {
  if ((config === undefined) === (fromEnv === undefined)) return left('pass either --config <zoo.cfg> or --from-env')
  if (config !== undefined) return right(config.flatMap((name) => (existsSync(name) ? [name] : name.split(','))))
  const written = await enterImage(undefined, 'later', dataOwnerOf(process.env))
  return isLeft(written) ? left(written.left.map(showError).join('\n')) : right([written.right])
}

/** Sets the id in each zoo.cfg. Warns about the files that it cannot edit, and returns them. */
const writeIds = async (zooCfgs: readonly string[], id: string): Promise<readonly string[]> => {
  const unedited: string[] = []
  for (const zooCfg of zooCfgs)
    await writeId(zooCfg, id).catch((thrown: unknown) => {
      unedited.push(zooCfg)
      const remedy = `The server refuses to start until you set ensembleId=${id}`
      return printText(`warning: cannot edit ${zooCfg}: ${problemOf(thrown)}. ${remedy}\n`, process.stderr)
    })
  return unedited
}

const summaryOf = ({ backupZxid, leftOut, replacedZxid, zxid, ...rest }: Restored): object => ({
  ...rest,
  backupZxid: Zxids.show(backupZxid),
  replacedZxid: Zxids.show(replacedZxid),
  zxid: Zxids.show(zxid),
  leftOut: leftOut.map(({ id }) => id),
})

const showOutcome = (directories: string, restored: Restored): readonly string[] => {
  const { backupZxid, kept, leftOut, nodes, replacedZxid, zxid } = restored
  const lines = [
    `${directories}: restored ${nodes} nodes. The new zxid is ${Zxids.show(zxid)}.`,
    `In the new ensemble, all writes after zxid ${Zxids.show(backupZxid)} are lost, and all sessions have ended.`,
  ]
  if (Zxids.isAfter(replacedZxid, backupZxid) && !Zxids.equals(replacedZxid, zxid))
    lines.push(
      `The replaced data had reached the later zxid ${Zxids.show(replacedZxid)}, although it may not be readable that far.`,
    )
  if (kept.length > 0) lines.push(`The old files are in ${kept.join(', ')}`)
  for (const { host, id } of leftOut)
    lines.push(
      `The old server ${id} (${host}) does not respond. It must stay stopped, or it may elect a second leader.`,
    )
  return lines
}

const showNextSteps = (
  file: string,
  [zooCfg = '']: readonly string[],
  { clone, fromEnv }: Flags,
  { ensembleId, otherServers }: Restored,
  isGenerated: boolean,
): readonly string[] => {
  const start =
    `The new ensemble has ensembleId=${ensembleId}. ` +
    (isGenerated
      ? 'When all servers are restored, start them. Then "zab member refresh" copies this id to the folders on your workstation.'
      : "When all servers are restored, set this id wherever zoo.cfg comes from, such as ZOO_ENSEMBLE_ID or the chart's ensembleId, and start them.")
  const warnings = clone
    ? []
    : ['Every old server that you do not restore must stay stopped, even if it is unreachable.']
  if (otherServers.length === 0) return [...warnings, start]
  const configuration = fromEnv ? ['--from-env'] : ['--config', zooCfg]
  return [
    ...warnings,
    start,
    `Before you start any server, run this for each other server (${otherServers.join(', ')}) that is reachable and not restored yet, with its own configuration:`,
    `  ${zabCommand('restore', file, configuration, clone ? ['--clone'] : [], '--ensemble-id', ensembleId)}`,
  ]
}
