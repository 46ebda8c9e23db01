/**
 * `zab backup <source> --out <file>` saves a consistent snapshot from a running server or from its files.
 *
 * Exit codes: 0 written and verified, 1 failed, 2 usage error, 4 interrupted.
 */
import { existsSync, rmSync } from 'node:fs'
import { type Either, isLeft, left, map, right } from 'fp-ts/lib/Either.js'
import { locateArgument, type Location } from '../../../oracle/runners/directories/location.js'
import { LOCAL_SERVER } from '../../../src/client/connect-string.js'
import { historyIdIn } from '../../../src/server/peers/history-id.js'
import { parsePort } from '../../../src/service/configuration/host.js'
import { isUrl, parseTypedAddress } from '../../../src/service/configuration/typed-address.js'
import { plaintext } from '../../../src/transport/node/network.js'
import { backUp, directorySource, isReplaceable, partOf, type Source } from '../../../src/operator/backup/back-up.js'
import { adminSource } from '../../../src/operator/node/admin-snapshot.js'
import type { Host } from '../../../src/host/host.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { privateFileSystem } from '../../../src/storage/node/file-system.js'
import * as Zxids from '../../../src/core/zxid.js'
import { nodeCount } from '../../../src/service/database.js'
import { compressionOf } from '../../../src/storage/compression.js'
import type { AccessFlags } from '../client/credentials.js'
import { credentialsOf, dialOf, withAuth, withTls } from '../client/credentials.js'
import type { AddCommand } from '../command.js'
import { withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import {
  reportError,
  reportUsageError,
  checkNoOverwrite,
  printResult,
  STANDARD_OUTPUT,
  checkWritable,
} from '../output.js'
import { reportInterruption, runTask } from '../task.js'

interface Flags extends AccessFlags {
  readonly out: string
  readonly allowIncomplete?: true
  readonly json?: true
}

/** A backup belongs to the user who takes it, and not to the owner of its directory. */
const host: Host = { ...nodeHost, files: { ...nodeHost.files, ...privateFileSystem } }

/** Registers `zab backup`. */
export const addBackup: AddCommand = (program, finish) => {
  const command = program
    .command('backup')
    .description('Save the state of an ensemble to a file')
    .argument('<source>', 'host:port of an admin server, or a zoo.cfg, dataDir or dataDir:dataLogDir')
    .requiredOption('--out <file>', 'write the backup to this new file')
    .option('--allow-incomplete', 'save the readable state of damaged or incomplete files')
    .option('--json', 'print the summary as JSON')
  withTls(withAuth(command, 'digest:user:password of the superuser')).action(async (source: string, flags: Flags) =>
    finish(await runBackup(source, flags)),
  )
  withExample(
    command,
    'zab backup 127.0.0.1:8080 --auth digest:admin --password-file data/admin.password --out monday.snapshot',
  )
}

/** Validates the arguments, writes the backup and returns the exit code. */
const runBackup = async (source: string, flags: Flags): Promise<number> => {
  const { out } = flags
  const problem = await checkOutput(out)
  if (problem !== undefined) return reportUsageError(problem)
  const from = chooseSource(source, flags)
  if (isLeft(from)) return reportUsageError(from.left)
  const task = await runTask(`${out} is not yet written and verified`, () => backUp(host, from.right, out))
  if (isLeft(task)) {
    rmSync(partOf(out), { force: true })
    return await reportInterruption(flags, task.left)
  }
  const written = task.right
  if (isLeft(written)) return reportFailure(written.left.text)
  const { database, zxid } = written.right
  const historyId = historyIdIn(database)
  const summary = { file: out, zxid: Zxids.show(zxid), nodes: nodeCount(database), historyId }
  const origin = historyId === undefined ? '' : `\nThe data has the id ${historyId}`
  await printResult(flags, summary, `${out}: saved ${summary.nodes} nodes, up to zxid ${Zxids.show(zxid)}${origin}`)
  return EXIT.held
}

/** Returns a usage error unless `out` names a new, uncompressed regular file. */
const checkOutput = async (out: string): Promise<string | undefined> => {
  // The backup is first written to the temporary file `partOf(out)`, which must not be overwritten either.
  const problem =
    checkWritable('--out', out) ?? checkNoOverwrite('--out', out) ?? checkNoOverwrite('--out', partOf(out))
  if (problem !== undefined) return problem
  if (out === STANDARD_OUTPUT || !(await isReplaceable(host, out)))
    return `--out ${out}: not a regular file. Specify a new file`
  if (compressionOf(out) === 'none') return undefined
  return `--out ${out}: compressed output is not supported. Remove the extension, and compress the file afterwards`
}

/**
 * Interprets the argument as local files if it exists or has the form `dataDir:dataLogDir`. Otherwise it is the address
 * of an admin server. Returns Left for a usage error.
 */
const chooseSource = (source: string, flags: Flags): Either<string, Source> => {
  const typed = parseTypedAddress(parsePort(source) ? `${LOCAL_SERVER.host}:${source}` : source, 1, 'host:port')
  const [port] = isLeft(typed) ? [] : typed.right.ports
  const isPair = port === undefined && source.split(':').length === 2 && !isUrl(source)
  if (existsSync(source) || isPair)
    return map((location: Location) =>
      directorySource(host, {
        location,
        allowsIncomplete: flags.allowIncomplete === true,
        warn,
      }),
    )(locateArgument(source))
  if (isLeft(typed) && source.includes(':')) return typed
  if (isLeft(typed) || port === undefined)
    return left(`${source}: not found. Specify a dataDir, a zoo.cfg, or the host:port of an admin server`)
  const [credential, ...others] = credentialsOf(flags)
  if (others.length > 0)
    return left("--auth is given twice, but an admin server takes one credential. Give only the superuser's")
  return right(
    adminSource({ address: { host: typed.right.host, port }, credential, dial: dialOf(flags) ?? plaintext.dial }),
  )
}

const warn = (text: string): void => void process.stderr.write(`warning: ${text}\n`)

const reportFailure = (why: string): number => reportError(`backup failed: ${why}`, EXIT.violated)
