/**
 * `zab backup <source> --out <file>` saves a consistent snapshot from a running server or from its files. With `--keep`
 * instead, it maintains the server's daily backups.
 *
 * Exit codes: 0 written and verified, 1 failed, 2 usage error, 4 interrupted.
 */
import { existsSync, rmSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { Option } from 'commander'
import { type Either, isLeft, left, right } from 'fp-ts/lib/Either.js'
import { locateArgument, type Location } from '../../../src/operator/node/location.js'
import { BACKUP_DIRECTORY_VARIABLE } from '../../../src/admin/daily-backups.js'
import { LOCAL_SERVER } from '../../../src/client/connect-string.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Host } from '../../../src/host/host.js'
import {
  backUp,
  directorySource,
  canReplace,
  type OnTemporary,
  type Source,
} from '../../../src/operator/backup/back-up.js'
import { backUpDaily, type DailyResult } from '../../../src/operator/backup/back-up-daily.js'
import type { Backup } from '../../../src/operator/backup/backup-file.js'
import type { BackupFailure } from '../../../src/operator/backup/failure.js'
import { type AskOwner, waitWhileUnready } from '../../../src/operator/backup/readiness.js'
import { askUnlockedServer } from '../../../src/operator/backup/unlocked-server.js'
import { type AdminServer, adminSource } from '../../../src/operator/node/admin-snapshot.js'
import { historyIdIn } from '../../../src/server/peers/history-id.js'
import { isWildcardHost, parsePort } from '../../../src/addresses/host-port.js'
import { isUrl, parseTypedAddress } from '../../../src/addresses/typed-address.js'
import { nodeCount } from '../../../src/service/database.js'
import { pluralize } from '../../../src/text/quantities.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { compressionOf } from '../../../src/storage/snapshots/compression.js'
import { privateFileSystem } from '../../../src/storage/node/file-system.js'
import { askLockOwner } from '../../../src/storage/node/lock.js'
import { plaintext } from '../../../src/transport/node/network.js'
import type { AccessFlags } from '../client/credentials.js'
import { credentialsOf, dialOf, withAuth, withTls } from '../client/credentials.js'
import type { AddCommand } from '../command.js'
import { integerBetween, withExample } from '../command.js'
import { durationOption } from '../duration.js'
import { EXIT } from '../exit-code.js'
import { printResult, reportError, reportUsageError } from '../output.js'
import { checkNoOverwrite, checkWritable, STANDARD_OUTPUT } from '../file-options.js'
import { reportInterruption, runTask } from '../task.js'

interface Flags extends AccessFlags {
  readonly out?: string
  readonly keep?: number
  /** In milliseconds. */
  readonly wait?: number
  readonly allowIncomplete?: true
  readonly json?: true
}

const MAX_KEPT = 10_000

export const addBackup: AddCommand = (program, finish) => {
  const keep = new Option(
    '--keep <number>',
    `save daily to $${BACKUP_DIRECTORY_VARIABLE} or DATADIR-backups, and keep this many`,
  )
  const command = program
    .command('backup')
    .description('Save the state of an ensemble to a file')
    .argument('<source>', 'host:port of an admin server, or a zoo.cfg, dataDir or dataDir:dataLogDir')
    .option('--out <file>', 'write the backup to this new file')
    .addOption(keep.argParser(integerBetween(1, MAX_KEPT)).conflicts(['out', 'allowIncomplete']))
    .addOption(durationOption('--wait', 'with --keep, wait this long for the server to become ready').conflicts('out'))
    .option('--allow-incomplete', 'save damaged or incomplete files, or an unready server')
    .option('--json', 'print the summary as JSON')
  withTls(withAuth(command, 'digest:user:password of the superuser')).action(async (source: string, flags: Flags) =>
    finish(await (flags.keep === undefined ? saveOne(source, flags) : saveDaily(source, flags.keep, flags))),
  )
  withExample(
    command,
    'zab backup 127.0.0.1:8080 --auth digest:admin --password-file data/admin.password --out monday.snapshot',
  )
}

/** A single backup belongs to the user who takes it, and not to the owner of its directory. */
const privateHost: Host = { ...nodeHost, files: { ...nodeHost.files, ...privateFileSystem } }

/** Validates the arguments, writes one backup and returns the exit code. */
const saveOne = async (argument: string, flags: Flags): Promise<number> => {
  const { out } = flags
  if (out === undefined) return reportUsageError('--out is missing. Name a new file, as in --out monday.snapshot')
  const problem = await checkOutput(out)
  if (problem !== undefined) return reportUsageError(problem)
  const chosen = chooseSource(argument, flags)
  if (isLeft(chosen)) return reportUsageError(chosen.left)
  const from = chosen.right
  const source = 'address' in from ? adminSource(from) : localSource(from, flags.allowIncomplete === true)
  const work = (onTemporary: OnTemporary) => backUp(privateHost, source, out, onTemporary)
  return run(flags, out, work, (backup) => describeSaved(out, backup))
}

/**
 * Returns the source for local files. It asks the owner of their lock whether the server is ready. Apache ZooKeeper
 * takes no lock, so it is asked at its client port, which only a zoo.cfg reveals.
 */
const localSource = (location: Location, allowsIncomplete: boolean): Source => {
  const settings = location.settings === undefined || isLeft(location.settings) ? undefined : location.settings.right
  const listening = settings?.clientAddress ?? settings?.secureClientAddress
  const address = listening && (isWildcardHost(listening.host) ? { ...listening, host: LOCAL_SERVER.host } : listening)
  const askOwner: AskOwner = async () => {
    const owner = await askOwnerOf(location)()
    return owner.kind === 'None' && address !== undefined ? askUnlockedServer(plaintext.dial, address) : owner
  }
  const onApacheFiles = (): void =>
    warn(
      `${location.name}: if Apache ZooKeeper runs on these files without a quorum, they may be outdated. ` +
        'To check that, pass its zoo.cfg instead',
    )
  const source = { location, allowsIncomplete, warn, ...(address === undefined && { onApacheFiles }) }
  return directorySource(nodeHost, source, askOwner)
}

/** Saves the backup of the day, if it is due, and returns the exit code. */
const saveDaily = async (argument: string, count: number, flags: Flags): Promise<number> => {
  const chosen = chooseSource(argument, flags)
  if (isLeft(chosen)) return reportUsageError(chosen.left)
  const location = chosen.right
  if ('address' in location)
    return reportUsageError(`--keep needs the server's files, but ${argument} is an address. Pass its zoo.cfg`)
  const askOwner = askOwnerOf(location)
  await waitWhileUnready(askOwner, flags.wait ?? 0, () => process.stderr.write('Waiting until the server is ready\n'))
  const named = process.env[BACKUP_DIRECTORY_VARIABLE] ?? ''
  const task = { location, count, directory: named === '' ? undefined : resolve(named), askOwner, warn }
  const work = (onTemporary: OnTemporary) => backUpDaily(nodeHost, { ...task, onTemporary })
  return run(flags, 'the backup', work, describeDaily)
}

const askOwnerOf =
  ({ dataDirectory }: Location): AskOwner =>
  () =>
    askLockOwner(dirname(dataDirectory))

interface Summary {
  readonly facts: object
  readonly lines: readonly string[]
}

/** Runs a backup, prints its outcome and returns the exit code. */
const run = async <Result>(
  flags: Flags,
  name: string,
  work: (onTemporary: OnTemporary) => Promise<Either<BackupFailure, Result>>,
  describe: (result: Result) => Summary,
): Promise<number> => {
  const temporaries: string[] = []
  const task = await runTask(`${name} is not yet written and verified`, () =>
    work((temporary) => temporaries.push(temporary)),
  )
  if (isLeft(task)) {
    for (const temporary of temporaries) rmSync(temporary, { force: true })
    return reportInterruption(flags, task.left)
  }
  const outcome = task.right
  if (isLeft(outcome)) return reportError(`backup failed: ${outcome.left.text}`, EXIT.violated)
  const { facts, lines } = describe(outcome.right)
  await printResult(flags, facts, lines.join('\n'))
  return EXIT.held
}

const describeSaved = (file: string, backup: Backup): Summary => {
  const [zxid, nodes, historyId] = [Zxids.show(backup.zxid), nodeCount(backup.database), historyIdIn(backup.database)]
  const origin = historyId === undefined ? [] : [`The data has the id ${historyId}`]
  return {
    facts: { file, zxid, nodes, historyId },
    lines: [`${file}: saved ${nodes} nodes, up to zxid ${zxid}`, ...origin],
  }
}

const describeDaily = ({ deleted, earlier, file, saved }: DailyResult): Summary => {
  const { facts, lines } = saved
    ? describeSaved(file, saved)
    : { facts: { file }, lines: [`${file}: the backup of this day already exists`] }
  const advice =
    `${dirname(file)} has ${pluralize(earlier.length, 'backup')} from before the data was restored or replaced. ` +
    'Delete the files earlier-* when you no longer need them'
  return {
    facts: { ...facts, deleted, earlier },
    lines: [...lines, ...deleted.map((each) => `Deleted ${each}`), ...(earlier.length > 0 ? [advice] : [])],
  }
}

/** Returns a usage error unless `out` names a new, uncompressed regular file. */
const checkOutput = async (out: string): Promise<string | undefined> => {
  const problem = checkWritable('--out', out) ?? checkNoOverwrite('--out', out)
  if (problem !== undefined) return problem
  if (out === STANDARD_OUTPUT || !(await canReplace(nodeHost, out)))
    return `--out ${out}: not a regular file. Specify a new file`
  if (compressionOf(out) === 'none') return undefined
  return `--out ${out}: compressed output is not supported. Remove the extension, and compress the file afterwards`
}

/**
 * Interprets the argument as local files if it exists or has the form `dataDir:dataLogDir`. Otherwise it is the address
 * of an admin server. Returns Left for a usage error.
 */
const chooseSource = (source: string, flags: Flags): Either<string, Location | AdminServer> => {
  const typed = parseTypedAddress(parsePort(source) ? `${LOCAL_SERVER.host}:${source}` : source, 1, 'host:port')
  const [port] = isLeft(typed) ? [] : typed.right.ports
  if (existsSync(source) || (port === undefined && isPair(source))) return locateArgument(source)
  if (isLeft(typed) && source.includes(':')) return typed
  if (isLeft(typed) || port === undefined)
    return left(`${source}: not found. Specify a dataDir, a zoo.cfg, or the host:port of an admin server`)
  const [credential, ...others] = credentialsOf(flags)
  if (others.length > 0)
    return left("--auth is given twice, but an admin server takes one credential. Give only the superuser's")
  return right({ address: { host: typed.right.host, port }, credential, dial: dialOf(flags) ?? plaintext.dial })
}

/** Tells `dataDir:dataLogDir` from a mistyped address, such as `host:8080/`. */
const isPair = (source: string): boolean => {
  const [first = '', second = '', ...rest] = source.split(':')
  const isAddress = isUrl(source) || (/^\d+\//.test(second) && !existsSync(first))
  return source.includes(':') && rest.length === 0 && !isAddress
}

const warn = (text: string): void => void process.stderr.write(`warning: ${text}\n`)
