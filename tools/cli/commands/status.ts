/**
 * `zab status [hosts]` checks a whole ensemble from any of its addresses.
 *
 * `--alone` checks only the given servers, for probes. It sends `srvr`, which ZooKeeper servers always allow. `ruok` is
 * unsuitable, because a server without a quorum also responds with `imok`.
 *
 * `--send` sends any four-letter word instead, like `echo mntr | nc host port`, and prints the response.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Either } from 'fp-ts/lib/Either.js'
import { InvalidArgumentError } from 'commander'
import { limits } from '../../../src/configuration/limits.js'
import { showAddress } from '../../../src/service/configuration/host.js'
import type { Address } from '../../../src/service/configuration/host.js'
import type { ClientFileFlags, TlsFlags } from '../client/credentials.js'
import { accessOf, dialOf, withClientFile, withTls } from '../client/credentials.js'
import { open, resolveHosts } from '../client/open.js'
import type { AddCommand } from '../command.js'
import { withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import type { JsonFlag } from '../output.js'
import { printResult, printText, reportError, reportUsageError } from '../output.js'
import { showLines, showVerdict } from '../status/show.js'
import { type Access, type Membership, readSummary, survey } from '../../../src/operator/survey/survey.js'
import { type Verdict, verdictOf } from '../../../src/operator/survey/verdict.js'
import { fourLetter, isNotOnWhitelist, CLOSED_WITHOUT_RESPONSE } from '../../../src/client/shell/four-letter.js'

interface Flags extends TlsFlags, ClientFileFlags, JsonFlag {
  readonly alone?: true
  readonly fromEnv?: true
  readonly send?: string
}

interface ServerResult {
  readonly exitCode: number
  readonly text: string
}

const TIMEOUT_MS = 5000
const RETRIES = 3

/** Registers `zab status`. */
export const addStatus: AddCommand = (program, finish) => {
  const command = program
    .command('status')
    .summary('Check an ensemble, and show which servers may be stopped')
    .description(
      'Check every member of an ensemble, and show which servers may be stopped. Exit codes: 0 all checks pass, 1 a check fails, 4 a result is unknown.',
    )
    .argument('[hosts]', 'comma-separated client addresses (default: from the client file, or 127.0.0.1:2181)')
    .option('--alone', 'check only whether the given servers are serving')
    .option('--from-env', 'check only the server in this container')
    .option('--send <word>', 'print the response to this four-letter word, such as mntr', readWord)
    .option('--json', 'print the results as JSON')
    .action(async (hosts: string | undefined, flags: Flags) => {
      const target = resolveHosts(hosts, flags.clientFile?.servers)
      if (target._tag === 'Left') return finish(reportUsageError(target.left))
      const { servers } = target.right
      if (flags.fromEnv && (command.args.length > 0 || flags.send !== undefined))
        return finish(reportUsageError('--from-env cannot be combined with hosts or --send. Pass only one of them'))
      if (flags.fromEnv) return finish(await printHealth(flags))
      if (flags.send !== undefined) return finish(highest(await printResponses(flags.send, servers, flags)))
      if (flags.alone === true) return finish(highest(await printStatus(servers, flags)))
      const verdict = await checkEnsemble(servers, accessFor(flags), RETRIES)
      await printResult(flags, verdict, showVerdict(verdict))
      finish(verdict.exitCode)
    })
  withClientFile(command, () => command.opts<Flags>().fromEnv === undefined)
  withExample(withTls(command), 'zab status 127.0.0.1:2181')
}

/** Prints the readiness of this container's server. Docker allows only the exit codes 0 and 1. */
const printHealth = async (flags: Flags): Promise<number> => {
  const { checkHealth, healthSocketOf } = await import('../../../src/shell/node/health-socket.js')
  const health = await checkHealth(healthSocketOf(process.env), TIMEOUT_MS)
  const result: ServerResult =
    health._tag === 'Right'
      ? { exitCode: EXIT.held, text: health.right }
      : { exitCode: EXIT.violated, text: health.left }
  await printResult(flags, result, result.text)
  return result.exitCode
}

/** Asks again if only paths are in doubt, because the servers need a moment to test them after a start. */
const checkEnsemble = async (servers: readonly Address[], access: Access, retries: number): Promise<Verdict> => {
  const verdict = verdictOf(await survey(servers, access))
  const isAboutPaths = verdict.findings.every(({ check }) => check === 'path' || check === 'failover')
  if (verdict.exitCode === EXIT.held || !isAboutPaths || retries === 0) return verdict
  await sleep(limits.intervalMs)
  return checkEnsemble(servers, access, retries - 1)
}

const highest = (exitCodes: readonly number[]): number =>
  exitCodes.reduce((worst, exitCode) => Math.max(worst, exitCode), EXIT.held)

const accessFor = (flags: TlsFlags): Access => {
  const dial = dialOf(flags)
  return {
    send: (address, word) => fourLetter(address, word, TIMEOUT_MS, dial),
    readMembership: (address) => readMembership(address, flags).catch(() => undefined),
  }
}

/** The top byte of a session id is the id of the server that has issued it. */
const readMembership = async (address: Address, flags: TlsFlags): Promise<Membership> => {
  const timeouts = { connectTimeoutMs: TIMEOUT_MS, requestTimeoutMs: TIMEOUT_MS }
  const client = await open(showAddress(address), { ...accessOf(flags), ...timeouts })
  try {
    return { id: Number(BigInt.asUintN(8, client.sessionId >> 56n)), text: (await client.config()).text }
  } finally {
    await client.close()
  }
}

/** Sends a word to all servers at once. A response is Left after a connection error. */
const askAll = (word: string, servers: readonly Address[], flags: TlsFlags) =>
  Promise.all(
    servers.map(async (server) => ({
      address: showAddress(server),
      response: await fourLetter(server, word, TIMEOUT_MS, dialOf(flags)),
    })),
  )

/** Prints one line per server. Returns one exit code per server. */
const printStatus = async (servers: readonly Address[], flags: Flags): Promise<readonly number[]> => {
  const responses = await askAll('srvr', servers, flags)
  const results = responses.map(({ address, response }) => ({ address, ...interpretStatus(response) }))
  await printResult(flags, results, showLines(results.map(({ address, text }) => `${address}: ${text}`)))
  return results.map(({ exitCode }) => exitCode)
}

/** Prints each response, below its address if there are several servers. Returns one exit code per server. */
const printResponses = async (word: string, servers: readonly Address[], flags: Flags): Promise<readonly number[]> => {
  const responses = await askAll(word, servers, flags)
  const results = responses.map(({ address, response }) => ({ address, ...interpretResponse(word, response) }))
  if (flags.json === true) await printText(`${JSON.stringify(results)}\n`)
  else
    for (const { address, exitCode, text } of results)
      if (exitCode === EXIT.held) await printText(servers.length > 1 ? `${address}:\n${text}` : text)
      else reportError(`${address}: ${text}`, exitCode)
  return results.map(({ exitCode }) => exitCode)
}

/** Returns the response to `word` with a final newline, or an error message with its exit code. */
const interpretResponse = (word: string, response: Either<string, string>): ServerResult => {
  if (response._tag === 'Left')
    return { exitCode: EXIT.unknown, text: `${response.left}. Check that a server is running at that address` }
  if (response.right === '')
    return {
      exitCode: EXIT.violated,
      text: `${CLOSED_WITHOUT_RESPONSE}. Otherwise, check that the server supports ${word}`,
    }
  if (isNotOnWhitelist(response.right)) {
    const remedy = 'Add it to 4lw.commands.whitelist in zoo.cfg and restart the server'
    return { exitCode: EXIT.violated, text: `${response.right.trimEnd()} ${remedy}` }
  }
  return { exitCode: EXIT.held, text: response.right.endsWith('\n') ? response.right : `${response.right}\n` }
}

const readWord = (text: string): string => {
  if (/^[a-z]{4}$/.test(text)) return text
  throw new InvalidArgumentError('Expected four lowercase letters, such as srvr.')
}

/** Returns the exit code and status text for a `srvr` response, or for a connection error (Left). */
export const interpretStatus = (response: Either<string, string>): ServerResult => {
  const { problem, role } = readSummary(response)
  if (role === undefined) return { exitCode: EXIT.unknown, text: problem ?? '' }
  if (problem === undefined) return { exitCode: EXIT.held, text: `serving as ${role}` }
  return { exitCode: EXIT.violated, text: `not ready (${role}): ${problem}` }
}
