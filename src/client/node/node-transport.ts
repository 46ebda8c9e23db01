/** Runs the client API on Node's sockets and timers. */
import { randomBytes } from 'node:crypto'
import { isIP } from 'node:net'
import { inspect } from 'node:util'
import type { ClientCredential } from '../api/options.js'
import { protocolConfig } from '../api/options.js'
import type { ClientTransport } from '../api/transport.js'
import type { Credentials } from '../../service/sasl/client.js'
import type { Address } from '../../transport/address.js'
import { showAddress } from '../../transport/address.js'
import { nodeClock } from './node-clock.js'
import type { ConnectOptions } from './options.js'
import { type ClientNetwork, ClientSession } from '../shell/session.js'

const RECONNECT_DELAY_MS = 200
/**
 * Node fires a timer immediately if its delay exceeds this value. The client therefore treats longer delays as
 * infinite.
 */
const MAX_TIMER_MS = 0x7fffffff
/**
 * The minimum number of servers assumed when computing the timeout per connection attempt. A single host name may
 * resolve to a whole ensemble.
 */
const ASSUMED_ENSEMBLE_SIZE = 3

/** Returns a transport that tries the servers in the given order. */
export const nodeTransport = (
  servers: readonly Address[],
  options: ConnectOptions,
  network: ClientNetwork,
  clock = nodeClock,
): ClientTransport => {
  // The server count divides the timeout among connection attempts. One host name may stand for a whole ensemble.
  const hasName = servers.some(({ host }) => isIP(host) === 0)
  const count = Math.max(servers.length, hasName ? ASSUMED_ENSEMBLE_SIZE : 1)
  const credentials = saslOf(options.credentials)
  const config = {
    ...protocolConfig(count, options.sessionTimeoutMs, options.connectTimeoutMs),
    reconnectDelayMs: RECONNECT_DELAY_MS,
    startLogin: credentials && (() => ({ credentials, nonce: randomBytes(18).toString('base64') })),
  }
  return {
    servers: servers.map(showAddress),
    open: (onNotice) => new ClientSession({ network, clock, servers, config, onNotice }),
    setTimer: (afterMs, run) => {
      const timer = afterMs <= MAX_TIMER_MS ? clock.setTimeout(run, afterMs) : undefined
      return () => clock.clearTimeout(timer)
    },
    defer: (task) => void clock.setImmediate(task),
    reportError: (error) =>
      process.emitWarning('A watcher or listener of zab/client failed. Use the option onError to handle this.', {
        code: 'ZAB_CALLBACK_FAILED',
        detail: inspect(error),
      }),
  }
}

/** Parses the `sasl` credential as `user:password`. Unlike other schemes, SASL runs during the handshake. */
const saslOf = (credentials: readonly ClientCredential[] = []): Credentials | undefined => {
  const auth = credentials.find(({ scheme }) => scheme === 'sasl')?.auth
  if (auth === undefined) return undefined
  const text = typeof auth === 'string' ? auth : new TextDecoder().decode(auth)
  const colon = text.indexOf(':')
  return colon < 0 ? { user: text, password: '' } : { user: text.slice(0, colon), password: text.slice(colon + 1) }
}
