/** Runs the client API on the sockets and timers of a host. */
import { limits as defaultLimits, type Limits } from '../../configuration/limits.js'
import type { Host } from '../../host/host.js'
import type { Clock } from '../../host/runtime/clock.js'
import { parseIpAddress } from '../../addresses/ip.js'
import { ApplicationSession } from '../api/application-session.js'
import type { Client } from '../api/client.js'
import type { ClientCredential, SessionOptions } from '../api/options.js'
import { protocolConfig } from '../api/options.js'
import { SessionClient } from '../api/session-client.js'
import type { ClientTransport } from '../api/transport.js'
import type { Credentials } from '../../service/sasl/client.js'
import type { Address } from '../../transport/address.js'
import { showAddress } from '../../transport/address.js'
import { type ClientNetwork, ClientSession } from './session.js'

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

/** The facilities that a client needs. */
export interface ClientHost extends Pick<Host, 'randomBytes'>, Pick<ClientTransport, 'reportError'> {
  readonly network: ClientNetwork
  readonly clock: Clock
  /** The fuzzer passes a smaller limit. */
  readonly limits?: Pick<Limits, 'requestWindowBytes'>
}

interface EstablishOptions extends SessionOptions {
  readonly connectTimeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
}

/** Resolves to a client once a server has granted its session and accepted its credentials. */
export const establish = async (
  transport: ClientTransport,
  chroot: string,
  options: EstablishOptions,
): Promise<Client> => {
  // The transport performs the SASL login.
  const others = (options.credentials ?? []).filter(({ scheme }) => scheme !== 'sasl')
  const session = new ApplicationSession(transport, chroot, options, others)
  await session.establish(options.connectTimeoutMs, options.signal)
  return new SessionClient(session)
}

/** Returns a transport that tries the servers in the given order. */
export const transportOver = (
  { clock, network, randomBytes, reportError, limits = defaultLimits }: ClientHost,
  servers: readonly Address[],
  options: EstablishOptions,
): ClientTransport => {
  // The server count divides the timeout among connection attempts. One host name may stand for a whole ensemble.
  const hasName = servers.some(({ host }) => parseIpAddress(host) === undefined)
  const count = Math.max(servers.length, hasName ? ASSUMED_ENSEMBLE_SIZE : 1)
  const credentials = saslOf(options.credentials)
  const config = {
    ...protocolConfig(count, options.sessionTimeoutMs, options.connectTimeoutMs),
    reconnectDelayMs: RECONNECT_DELAY_MS,
    windowBytes: limits.requestWindowBytes,
    startLogin: credentials && (() => ({ credentials, nonce: randomBytes(18).toBase64() })),
  }
  return {
    servers: servers.map(showAddress),
    open: (onNotice) => new ClientSession({ network, clock, servers, config, onNotice }),
    adopt: (channel) => {
      if (channel instanceof ClientSession) channel.redirect({ network, servers, config })
    },
    setTimer: timerOf(clock),
    defer: (task) => void clock.setImmediate(task),
    reportError,
  }
}

/** Returns a `setTimer` on this clock. A delay that is too long for one timer never elapses. */
export const timerOf =
  (clock: Clock): ClientTransport['setTimer'] =>
  (afterMs, run) => {
    const timer = afterMs <= MAX_TIMER_MS ? clock.setTimeout(run, afterMs) : undefined
    return () => clock.clearTimeout(timer)
  }

/** Parses the `sasl` credential as `user:password`. Unlike other schemes, SASL runs during the handshake. */
const saslOf = (credentials: readonly ClientCredential[] = []): Credentials | undefined => {
  const auth = credentials.find(({ scheme }) => scheme === 'sasl')?.auth
  if (auth === undefined) return undefined
  const text = typeof auth === 'string' ? auth : new TextDecoder().decode(auth)
  const colon = text.indexOf(':')
  return colon < 0 ? { user: text, password: '' } : { user: text.slice(0, colon), password: text.slice(colon + 1) }
}
