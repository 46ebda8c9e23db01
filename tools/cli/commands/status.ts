/**
 * `zab status [hosts]` checks a whole ensemble from any of its addresses.
 *
 * `--alone` checks only the given servers, for probes. It sends `srvr`, which ZooKeeper servers always allow. `ruok` is
 * unsuitable, because a server without a quorum also responds with `imok`.
 *
 * `--send` sends any four-letter word instead, like `echo mntr | nc host port`, and prints the response.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { InvalidArgumentError } from 'commander'
import { showAddress } from '../../../src/addresses/host-port.js'
import type { Address } from '../../../src/addresses/host-port.js'
import type { AccessFlags, ClientFileFlags, TlsFlags } from '../client/credentials.js'
import { credentialsOf, networkOf, withClientFile, withTls } from '../client/credentials.js'
import { resolveHosts } from '../client/open.js'
import type { AddCommand } from '../command.js'
import { withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import type { JsonFlag } from '../output.js'
import { printResult, printText, reportError, reportUsageError } from '../output.js'
import { showLines, showVerdict } from '../status/show.js'
import { checkEnsemble, STATUS_TIMEOUT_MS } from '../../../src/operator/survey/check-ensemble.js'
import { readSummary } from '../../../src/operator/survey/survey.js'
import { fourLetter, isNotOnWhitelist, CLOSED_WITHOUT_RESPONSE } from '../../../src/client/shell/four-letter.js'

interface Flags extends AccessFlags, ClientFileFlags, JsonFlag {
  readonly alone?: true
  readonly fromEnv?: true
  readonly send?: string
}

interface ServerResult {
  readonly exitCode: number
  readonly text: string
}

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
      const verdict = await checkEnsemble(networkOf(flags), servers, credentialsOf(flags))
      const { result, ...facts } = verdict
      await printResult(flags, { exitCode: EXIT[result], ...facts }, showVerdict(verdict))
      finish(EXIT[result])
    })
  withClientFile(command, () => command.opts<Flags>().fromEnv === undefined)
  withExample(withTls(command), 'zab status 127.0.0.1:2181')
}

/** Prints the readiness of this container's server. Docker allows only the exit codes 0 and 1. */
const printHealth = async (flags: Flags): Promise<number> => {
  const { checkHealth, healthSocketOf } = await import('../../../src/shell/node/health-socket.js')
  const health = await checkHealth(healthSocketOf(process.env), STATUS_TIMEOUT_MS)
  const result: ServerResult =
    health._tag === 'Right'
      ? { exitCode: EXIT.held, text: health.right }
      : { exitCode: EXIT.violated, text: health.left }
  await printResult(flags, result, result.text)
  return result.exitCode
}

const highest = (exitCodes: readonly number[]): number =>
  exitCodes.reduce((worst, exitCode) => Math.max(worst, exitCode), EXIT.held)

/** Sends a word to all servers at once. A response is Left after a connection error. */
const askAll = (word: string, servers: readonly Address[], flags: TlsFlags) =>
  Promise.all(
    servers.map(async (server) => ({
      address: showAddress(server),
      response: await fourLetter(server, word, STATUS_TIMEOUT_MS, networkOf(flags).dial),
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
