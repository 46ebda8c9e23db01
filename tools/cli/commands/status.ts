/**
 * `zab status [hosts]` is a health check for probes and scripts. It sends `srvr`, which ZooKeeper servers always allow.
 * `ruok` is unsuitable, because a server without a quorum also responds with `imok`.
 *
 * `--send` sends any four-letter word instead, like `echo mntr | nc host port`, and prints the response.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { InvalidArgumentError } from 'commander'
import { parseConnectString } from '../../../src/client/connect-string.js'
import { showAddress } from '../../../src/service/configuration/host.js'
import type { Address } from '../../../src/service/configuration/host.js'
import type { TlsFlags } from '../client/credentials.js'
import { dialOf, withTls } from '../client/credentials.js'
import type { AddCommand } from '../command.js'
import { addressIn, LOCAL_SERVER, withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import type { JsonFlag } from '../output.js'
import { printResult, printText, reportError } from '../output.js'
import { fourLetter, isNotOnWhitelist, CLOSED_WITHOUT_RESPONSE } from '../../../src/shell/node/client/four-letter.js'

interface Flags extends TlsFlags, JsonFlag {
  readonly send?: string
}

interface ServerResult {
  readonly exitCode: number
  readonly text: string
}

const TIMEOUT_MS = 5000

/** Registers `zab status`. */
export const addStatus: AddCommand = (program, finish) => {
  const command = program
    .command('status')
    .summary('Check whether servers are serving')
    .description(
      'Check whether servers are serving. Exit codes: 0 serving, 1 alive but not ready, 4 no response. With several servers, the highest code applies.',
    )
    .argument('[hosts]', 'comma-separated client addresses (default: 127.0.0.1:2181)', readServers)
    .option('--send <word>', 'print the response to this four-letter word, such as mntr', readWord)
    .option('--json', 'print the results as JSON')
    .action(async (servers: readonly Address[] = [LOCAL_SERVER], flags: Flags) => {
      const exitCodes = await (flags.send === undefined
        ? printStatus(servers, flags)
        : printResponses(flags.send, servers, flags))
      // Report the worst status, so that a rolling restart proceeds only when all servers are serving.
      finish(exitCodes.reduce((worst, exitCode) => Math.max(worst, exitCode), EXIT.held))
    })
  withExample(withTls(command), 'zab status 127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183')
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
  await printResult(flags, results, results.map(({ address, text }) => `${address}: ${text}`).join('\n'))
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

/** Parses a connect string or a local port number. Ignores a chroot path. */
const readServers = (text: string): readonly Address[] => {
  const one = addressIn(text)
  if (one !== undefined) return [one]
  const several = parseConnectString(text)
  if (several._tag === 'Right') return several.right.servers
  throw new InvalidArgumentError(`${several.left}.`)
}

/** The response of a ZooKeeper server that has no leader. */
const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests'

/** Returns the exit code and status text for a `srvr` response, or for a connection error (Left). */
export const interpretStatus = (response: Either<string, string>): ServerResult => {
  if (response._tag === 'Left') return { exitCode: EXIT.unknown, text: `no response: ${response.left}` }
  if (response.right === '')
    return {
      exitCode: EXIT.unknown,
      text: `${CLOSED_WITHOUT_RESPONSE}. Otherwise, check that this is the client port and not the admin port`,
    }
  const mode = /^Mode: ([a-z-]+)$/m.exec(response.right)?.[1]
  // A server that is not ready may add a `Reason:` line. Only bounded, printable ASCII is passed on.
  const reason = /^Reason(: [ -~]{1,1000})$/m.exec(response.right)?.[1] ?? ''
  if (mode === undefined)
    return response.right.startsWith(NOT_SERVING)
      ? { exitCode: EXIT.violated, text: `alive but not serving${reason}` }
      : { exitCode: EXIT.unknown, text: 'not a ZooKeeper response. Check that this is the client port' }
  if (mode === 'read-only') return { exitCode: EXIT.violated, text: 'serving reads only (no quorum)' }
  if (reason !== '') return { exitCode: EXIT.violated, text: `serving as ${mode}, but not ready${reason}` }
  return { exitCode: EXIT.held, text: `serving as ${mode}` }
}
