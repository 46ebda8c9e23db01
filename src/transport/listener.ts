/** Listens on all addresses of a host. Every port of a server is opened here. */
import { once } from 'node:events'
import { type Either, isLeft, isRight, left, right } from 'fp-ts/lib/Either.js'
import type { Limits } from '../configuration/limits.js'
import type { Bound, Network } from '../host/host.js'
import type { Log } from '../host/runtime/log.js'
import { codeOf, problemOf } from '../host/runtime/problem.js'
import { isWildcardHost } from '../addresses/host-port.js'
import { type Address, isWildcard, showAddress } from './address.js'
import type { Socket } from '../host/socket.js'

/** An open port. */
export interface Listener {
  /** The bound port, which is the same on all addresses. The system chooses it if the caller requested port 0. */
  readonly port: number
  /** The bound addresses. */
  readonly hosts: readonly string[]
  /** Stops listening. Existing connections stay open. A second call does nothing. */
  readonly close: () => void
}

/** The reason why a port could not be opened. */
export interface ListenProblem {
  /** After `NotYet`, the name or address may still become available. After `Never`, the operator must intervene. */
  readonly kind: 'NotYet' | 'Never'
  readonly reason: string
}

/** Error codes for an address or address family that this machine does not currently have. */
const ABSENT: readonly string[] = ['EADDRNOTAVAIL', 'EAFNOSUPPORT', 'EINVAL']

const REMEDIES: Readonly<Record<string, string>> = {
  EADDRINUSE:
    '; stop the process that uses this port, or configure another port if that process does not use this data directory',
  EACCES: '; ports below 1024 require privileges, so configure a higher port',
}

/** With port 0, the port chosen for the first address may be in use on another. This bounds the retries. */
const FREE_PORT_ATTEMPTS = 10

/**
 * Listens on all available addresses of a host, or returns Left. Accepted sockets ignore errors, because a close event
 * always follows. Warns if some addresses cannot be bound or a connection cannot be accepted.
 */
export const listen = async (
  network: Pick<Network, 'listen' | 'lookup'>,
  address: Address,
  accepted: (socket: Socket) => void,
  { warn }: Pick<Log, 'warn'>,
): Promise<Either<ListenProblem, Listener>> => {
  const describe = (reason: string): string => `cannot listen on ${showAddress(address)}: ${reason}`
  const ips = isWildcard(address) ? [address.host] : await network.lookup(address.host).catch(problemOf)
  if (typeof ips === 'string')
    return left({ kind: 'NotYet', reason: describe(`${address.host} does not resolve: ${ips}`) })
  // As in Java, a wildcard means one dual-stack socket.
  const hosts = ips.some(isWildcardHost) ? [undefined] : ips
  for (let attempt = 1; ; attempt++) {
    const { listener, errors } = await bindEach(network, hosts, address.port, accepted, warn)
    const reasons = errors.map((error) => `${problemOf(error)}${REMEDIES[codeOf(error)] ?? ''}`)
    // True if nothing failed, or only addresses that this machine lacks. Those are tolerated if another one is bound.
    const isAbsent = errors.every((error) => ABSENT.includes(codeOf(error)))
    if (isAbsent && listener.hosts.length > 0) {
      for (const reason of reasons) warn(describe(`${reason}; listening on the host's other addresses`), 'port.partial')
      return right(listener)
    }
    listener.close()
    // Retry only for port 0, where the system may choose a port that is free on all addresses next time.
    if (isAbsent || address.port !== 0 || attempt === FREE_PORT_ATTEMPTS)
      return left({ kind: isAbsent ? 'NotYet' : 'Never', reason: describe(reasons.join('; ')) })
  }
}

/** Binds the addresses sequentially, so that port 0 resolves to the same port on all of them. */
const bindEach = async (
  network: Pick<Network, 'listen'>,
  wanted: readonly (string | undefined)[],
  requestedPort: number,
  accepted: (socket: Socket) => void,
  warn: Log['warn'],
): Promise<{ readonly listener: Listener; readonly errors: readonly unknown[] }> => {
  const bound: Bound[] = []
  const errors: unknown[] = []
  let port = requestedPort
  // A failed accept, for example for lack of file descriptors, affects only that connection.
  const failed = ({ message }: Error): void =>
    warn(`a connection to port ${port} could not be accepted: ${message}`, 'port.partial')
  for (const ip of wanted)
    try {
      const one = await network.listen({ ip, port }, (socket) => accepted(socket.on('error', () => undefined)), failed)
      bound.push(one)
      port = one.port
    } catch (error) {
      errors.push(error)
    }
  const close = (): void => bound.splice(0).forEach((one) => one.close())
  return { listener: { port, hosts: bound.map(({ ip }) => ip), close }, errors }
}

/**
 * Calls `open` until it succeeds, fails permanently or `limits.addressWaitMs` has passed. In a container, the host name
 * and address may become available after the process starts. Returns undefined as soon as `stopping` is aborted.
 *
 * @param remedy the advice for a name or address that is not available
 */
export const listenWithRetry = async (
  open: () => Promise<Either<ListenProblem, Listener>>,
  remedy: string,
  stopping: AbortSignal,
  log: Log,
  limits: Limits,
  sleep = (ms: number): Promise<unknown> => sleepUnlessAborted(ms, stopping),
): Promise<Either<string, Listener> | undefined> => {
  const period = `${limits.addressWaitMs / 1000} s`
  const stopped = once(stopping, 'abort').then(() => undefined)
  for (let waitedMs = 0; !stopping.aborted; waitedMs += limits.intervalMs) {
    const opening = open()
    // An unresponsive DNS server must not delay shutdown.
    const opened = await Promise.race([stopped, opening])
    // Shutdown came first. Close the listener if it still opens.
    if (opened === undefined) return void opening.then((late) => isRight(late) && late.right.close())
    if (!isLeft(opened)) {
      if (waitedMs > 0)
        log.info(`listening on ${opened.right.hosts.join(', ')}, port ${opened.right.port}`, 'port.opened')
      return opened
    }
    const { kind, reason } = opened.left
    if (kind === 'Never') return left(reason)
    if (waitedMs >= limits.addressWaitMs) return left(`${reason}; gave up after ${period}. ${remedy}`)
    if (waitedMs === 0) log.warn(`${reason}; retrying for up to ${period}. ${remedy}`, 'port.busy')
    await sleep(limits.intervalMs)
  }
  return undefined
}

const sleepUnlessAborted = (ms: number, signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    if (signal.aborted) return resolve()
    const wake = (): void => {
      clearTimeout(timer)
      signal.removeEventListener('abort', wake)
      resolve()
    }
    const timer = setTimeout(wake, ms)
    signal.addEventListener('abort', wake)
  })

/** Formats the socket's remote address for the log. */
export const remoteOf = (socket: Socket): string =>
  socket.remoteAddress === undefined
    ? 'unknown address'
    : showAddress({ host: plainIp(socket.remoteAddress), port: socket.remotePort ?? 0 })

/** Converts an IPv4-mapped IPv6 address to IPv4. Returns other addresses unchanged. */
export const plainIp = (ip: string): string => (/^::ffff:\d/i.test(ip) && ip.includes('.') ? ip.slice(7) : ip)
