/**
 * `zab restore <file> --config <zoo.cfg…>` replaces the data of stopped servers with a backup.
 *
 * Exit codes: 0 success, 1 invalid backup or id, running server or storage error, 2 usage error, 4 interrupted.
 */
import { existsSync, statSync } from 'node:fs'
import { type Either, isLeft, left, right } from 'fp-ts/lib/Either.js'
import * as Zxids from '../../../src/core/zxid.js'
import { errorLines } from '../../../src/text/configuration-error.js'
import { readStartConfiguration } from '../../../src/shell/read-configuration.js'
import type { StartConfiguration } from '../../../src/configuration/start-configuration.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { dataOwnerOf, isRoot } from '../image-user.js'
import { readBackup } from '../../../src/operator/backup/backup-file.js'
import { versionDirectoryOf } from '../../../src/operator/restore/old-data.js'
import { restore, type Restored, type RestoreOptions } from '../../../src/operator/restore/restore.js'
import type { AddCommand } from '../command.js'
import { integerBetween, withExample } from '../command.js'
import { enterImage } from '../enter-image.js'
import { EXIT } from '../exit-code.js'
import { zabCommand } from '../invocation.js'
import { shellQuote } from '../../../src/configuration/shell-quote.js'
import type { JsonFlag } from '../output.js'
import { printResult, printText, reportError, reportUsageError } from '../output.js'
import { checkReadable } from '../file-options.js'
import { reportInterruption, runTask } from '../task.js'

interface Flags extends JsonFlag, RestoreOptions {
  readonly config?: readonly string[]
  readonly fromEnv?: true
}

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
  const readConfiguration = (zooCfg: string) => readStartConfiguration(nodeHost, zooCfg, process.env)
  const task = await runTask(`${zooCfgs.join(', ')}: not yet fully restored`, () =>
    restore(nodeHost, { ...flags, zooCfgs, readConfiguration, readBackup: backup, warn }),
  )
  if (isLeft(task)) return reportInterruption(flags, `${task.left}. Repeat this command`)
  if (isLeft(task.right)) {
    const { code, text } = task.right.left
    return code === 'configuration' ? reportUsageError(text) : reportError(`restore failed: ${text}`, EXIT.violated)
  }
  const restored = task.right.right
  const lines = [...showOutcome(restored), ...showNextSteps(file, zooCfgs, flags, restored)]
  await printResult(flags, summaryOf(restored), lines.join('\n'))
  for (const directory of restored.servers.flatMap(ownedByRoot))
    await warn(
      `the restored files belong to root. If the server runs as another user, run: chown -R USER: ${shellQuote(directory)}`,
    )
  return EXIT.held
}

const warn = (text: string): Promise<void> => printText(`warning: ${text}\n`, process.stderr)

/** Returns the restored directories that belong to root. A server running as another user cannot use them. */
const ownedByRoot = ({ dataDir, dataLogDir }: StartConfiguration): readonly string[] =>
  [...new Set([dataDir, dataLogDir])].filter((directory) => statSync(versionDirectoryOf(directory)).uid === 0)

/** Returns the zoo.cfg files that the flags select, or a usage error. */
const findZooCfgs = async ({ config, fromEnv }: Flags): Promise<Either<string, readonly string[]>> => {
  if ((config === undefined) === (fromEnv === undefined)) return left('pass either --config <zoo.cfg> or --from-env')
  if (config !== undefined) return right(config.flatMap((name) => (existsSync(name) ? [name] : name.split(','))))
  const written = await enterImage(undefined, 'later', dataOwnerOf(process.env))
  return isLeft(written) ? left(errorLines(written.left).join('\n')) : right([written.right])
}

const summaryOf = ({ backupZxid, leftOut, replacedZxid, servers: _servers, zxid, ...rest }: Restored): object => ({
  ...rest,
  backupZxid: Zxids.show(backupZxid),
  replacedZxid: Zxids.show(replacedZxid),
  zxid: Zxids.show(zxid),
  leftOut: leftOut.map(({ id }) => id),
})

const showOutcome = (restored: Restored): readonly string[] => {
  const { backupZxid, kept, leftOut, nodes, replacedZxid, servers, zxid } = restored
  const directories = servers.map(({ dataDir }) => dataDir).join(', ')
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
  { ensembleId, otherServers, servers }: Restored,
): readonly string[] => {
  const start =
    `The new ensemble has ensembleId=${ensembleId}. ` +
    (servers.some(({ isGenerated }) => isGenerated)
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
