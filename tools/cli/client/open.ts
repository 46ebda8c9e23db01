/** Opens a client session for a command, and fails fast if no server is running. */
import { type Either, isRight } from 'fp-ts/lib/Either.js'
import { type ConnectString, LOCAL_SERVER, parseConnectString } from '../../../src/client/connect-string.js'
import type { Client, ConnectOptions } from '../../../src/client/node/index.js'
import { connect, isError, ZooKeeperError } from '../../../src/client/node/index.js'
import { CONNECTION_CLOSED } from '../../../src/client/shell/session.js'
import { showAddress } from '../../../src/addresses/host-port.js'
import { EXIT } from '../exit-code.js'
import { zabCommand } from '../invocation.js'
import { reportUsageError } from '../output.js'

/** This timeout leaves enough time for a leader election. */
const CONNECT_TIMEOUT_MS = 10_000

/**
 * Parses the connect string of a command. The client file supplies the ports that it omits, or the whole string.
 *
 * @param listed the connect string of the client file, if there is one
 */
export const resolveHosts = (given: string | undefined, listed: string | undefined): Either<string, ConnectString> => {
  const known = parseConnectString(listed ?? showAddress(LOCAL_SERVER))
  return given !== undefined && isRight(known) ? parseConnectString(given, known.right.servers) : known
}

/**
 * Calls `connect`, but rejects with CONNECTIONLOSS as soon as every host has refused the connection or failed to
 * resolve.
 */
export const open = async (hosts: string, options: ConnectOptions = {}): Promise<Client> => {
  const allRefused = new AbortController()
  const refusing = new Map<string, string>()
  const parsed = parseConnectString(hosts)
  // `connect` reports an invalid string.
  const count = new Set(isRight(parsed) ? parsed.right.servers.map(showAddress) : []).size
  /** Records the servers that are certainly not running, and aborts once that covers all of them. */
  const onConnectionLost = (server: string, reason: string): void => {
    options.onConnectionLost?.(server, reason)
    if (/ECONNREFUSED|ENOTFOUND/.test(reason)) refusing.set(server, reason)
    if (refusing.size === count) allRefused.abort()
  }
  const signal = options.signal === undefined ? allRefused.signal : AbortSignal.any([options.signal, allRefused.signal])
  try {
    return await connect(hosts, { connectTimeoutMs: CONNECT_TIMEOUT_MS, ...options, onConnectionLost, signal })
  } catch (error) {
    // Only the abort by `allRefused` becomes a connection error. `unsent` means that no request reached a server.
    if (!isError(error, 'ABORTED') || !allRefused.signal.aborted) throw error
    throw new ZooKeeperError('CONNECTIONLOSS', 'unsent', {
      reason: `cannot connect to ${hosts}: ${[...refusing.values()].join('; ')}`,
    })
  }
}

/** Prints a connection error with advice, and returns the exit code. Rethrows anything but a ZooKeeperError. */
export const reportConnectError = (error: unknown): number => {
  if (!isError(error)) throw error
  if (error.code === 'BADARGUMENTS') return reportUsageError(error.reason ?? error.message)
  process.stderr.write(`error: ${error.message}${remedyOf(error)}\n`)
  return error.code === 'CONNECTIONLOSS' ? EXIT.unknown : EXIT.violated
}

/** Returns advice to append to a connection error, or an empty string if there is none. */
const remedyOf = ({ code, message }: ZooKeeperError): string => {
  if (code === 'CONNECTIONLOSS') return `; ${connectionLossRemedy(message)}`
  // In `--auth bob:secret`, `bob` is parsed as the scheme. The client cannot reject an unknown scheme, because servers
  // may define their own.
  return code === 'AUTHFAILED' ? '; use --auth digest:user:password or sasl:user:password' : ''
}

/**
 * Returns advice for a lost connection. A server without a quorum closes client connections, unless both sides allow
 * read-only mode.
 */
const connectionLossRemedy = (message: string): string =>
  message.includes(CONNECTION_CLOSED)
    ? `the server may have no leader (run ${zabCommand('status', 'HOSTS')}), require TLS (set ZAB_CLIENT, or add --tls-ca and --tls-key), or refuse this client (see its log)`
    : 'check that a server is running at that address'
