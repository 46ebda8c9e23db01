/**
 * `zab status [hosts]` is a health check for probes and scripts. It sends `srvr`, which ZooKeeper servers always allow.
 * `ruok` is unsuitable, because a server without a quorum also responds with `imok`.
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
import { fourLetter, CLOSED_WITHOUT_RESPONSE } from '../../../src/shell/client/four-letter.js'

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
    .action(async (servers: readonly Address[] = [LOCAL_SERVER], flags: TlsFlags) => {
      const connect = dialOf(flags)
      const query = async (server: Address) => {
        const { exitCode, text } = interpretStatus(await fourLetter(server, 'srvr', TIMEOUT_MS, connect))
        return { exitCode, line: `${showAddress(server)}: ${text}\n` }
      }
      const results = await Promise.all(servers.map(query))
      process.stdout.write(results.map(({ line }) => line).join(''))
      // Report the worst status, so that a rolling restart proceeds only when all servers are serving.
      finish(results.reduce<number>((worst, { exitCode }) => Math.max(worst, exitCode), EXIT.held))
    })
  withExample(withTls(command), 'zab status 127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183')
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
export const interpretStatus = (
  response: Either<string, string>,
): { readonly exitCode: number; readonly text: string } => {
  if (response._tag === 'Left') return { exitCode: EXIT.unknown, text: `no response: ${response.left}` }
  if (response.right === '')
    return {
      exitCode: EXIT.unknown,
      text: `${CLOSED_WITHOUT_RESPONSE}. Otherwise, check that this is the client port and not the admin port`,
    }
  const mode = /^Mode: ([a-z-]+)$/m.exec(response.right)?.[1]
  // A server that is not ready may add a `Reason:` line. Only bounded, printable ASCII is passed on.
  const reason = /^Reason(: [ -~]{1,500})$/m.exec(response.right)?.[1] ?? ''
  if (mode === undefined)
    return response.right.startsWith(NOT_SERVING)
      ? { exitCode: EXIT.violated, text: `alive but not serving${reason}` }
      : { exitCode: EXIT.unknown, text: 'not a ZooKeeper response. Check that this is the client port' }
  if (mode === 'read-only') return { exitCode: EXIT.violated, text: 'serving reads only (no quorum)' }
  if (reason !== '') return { exitCode: EXIT.violated, text: `serving as ${mode}, but not ready${reason}` }
  return { exitCode: EXIT.held, text: `serving as ${mode}` }
}
