/**
 * The TLS transport. A connection is passed to the port after its handshake and certificate checks succeed.
 *
 * During a rolling migration to TLS, a port can also accept plaintext. The first byte identifies the protocol.
 */
import {
  createSecureContext,
  createServer,
  type SecureContext,
  type SecureContextOptions,
  type Server,
  type TLSSocket,
} from 'node:tls'
import { limits } from '../../../configuration/limits.js'
import type { Socket } from '../../../host/socket.js'
import { HandshakeQueue, type QueuedHandshake } from '../../handshake-queue.js'
import { plainIp, remoteOf } from '../../listener.js'
import { makePendingConnections } from '../../pending.js'
import { problemOf } from '../../../host/runtime/problem.js'
import type { Transport } from '../../../host/transport.js'
import { isValidForHost, tlsPeerOf } from './names.js'
import { secureDial } from './secure-dial.js'
import type { TlsSettings } from '../../../configuration/tls-settings.js'
import type { Reason } from '../../../server/reason.js'
import type { EndingLog } from '../../../host/runtime/endings.js'

export interface SecureTransportOptions {
  readonly settings: Pick<TlsSettings, 'clientAuth' | 'handshakeTimeoutMs' | 'verifiesClientHost' | 'verifiesHost'>
  readonly credentials: SecureContextOptions
  readonly log: Pick<EndingLog, 'ended'>
  /** Whether to limit pending handshakes by evicting the oldest. If false, the port must limit connections itself. */
  readonly evictsOldest: boolean
  /** The last check of an incoming connection. If it returns false, it has closed the socket. */
  readonly admit?: (socket: TLSSocket) => boolean
}

export interface SecureTransport extends Transport {
  /** Like `accept`, but also accepts plaintext connections. */
  readonly acceptEither: Transport['accept']
  /** Replaces the credentials for new connections. */
  readonly renew: (credentials: SecureContextOptions) => void
  /** Closes connections whose handshake is not done. */
  readonly stop: () => void
}

/** Creates a TLS transport. Throws if OpenSSL rejects the credentials. */
export const makeSecureTransport = (options: SecureTransportOptions): SecureTransport => {
  const handshakes = new Handshakes(options)
  let context = handshakes.use(options.credentials)
  return {
    accept: (accepted, ready, isUseful) => handshakes.expect(accepted, ready, false, isUseful),
    acceptEither: (accepted, ready, isUseful) => handshakes.expect(accepted, ready, true, isUseful),
    dial: secureDial(() => context, options.settings.verifiesHost),
    tlsPeerOf,
    renew: (credentials) => {
      context = handshakes.use(credentials)
    },
    stop: () => handshakes.stop(),
  }
}

/** The first byte of a TLS handshake. No ZooKeeper protocol starts with this byte. */
const HANDSHAKE = 0x16

/** An accepted connection that has not completed its handshake. */
interface PendingHandshake extends QueuedHandshake {
  readonly accepted: Socket
  readonly ready: (socket: Socket) => void
  readonly mayBePlain: boolean
  /** The first bytes, while the connection is queued. Unread bytes in the socket would hide that it has closed. */
  head?: Uint8Array | undefined
  /** Starts again when the connection leaves the queue. */
  timeout: NodeJS.Timeout
}

class Handshakes {
  private readonly server: Server
  /** Keyed by both endpoints, because Node does not expose the TCP socket underneath a TLS socket. */
  private readonly handshakes = new Map<string, PendingHandshake>()
  private readonly pending = makePendingConnections<string>(limits, (endpoints, reason) =>
    this.refuse(endpoints, reason),
  )
  private readonly queue = new HandshakeQueue(limits)

  constructor(private readonly options: SecureTransportOptions) {
    const requestCert = options.settings.clientAuth !== 'none'
    // Node would reject invalid certificates silently. `problemWith` checks them instead, so that the reason is logged.
    this.server = createServer({ ca: [], requestCert, rejectUnauthorized: false })
    this.server.on('secureConnection', (socket) => this.handleSecureConnection(socket))
    this.server.on('tlsClientError', (error, socket) =>
      this.refuse(endpointsOf(socket), { code: 'tls_failed', detail: problemOf(error).trim() }),
    )
  }

  /** Makes new handshakes use these credentials. Returns their context, which also serves outgoing connections. */
  use(credentials: SecureContextOptions): SecureContext {
    // OpenSSL requires a session id context of a server that verifies clients.
    const context = createSecureContext({ ...credentials, sessionIdContext: 'zab' })
    this.server.setSecureContext(credentials)
    // That call drops `allowPartialTrustChain`, so this replaces its result. If Node renamed the
    // field, the server would refuse the chains that end before a root, and admit no others than now.
    Object.assign(this.server, { _sharedCreds: context })
    return context
  }

  /**
   * Tracks an accepted socket until its handshake succeeds and `ready` is called, or until it fails or times out. With
   * `mayBePlain`, a plaintext connection is passed to `ready` too.
   */
  expect(accepted: Socket, ready: PendingHandshake['ready'], mayBePlain: boolean, isUseful = () => true): void {
    const endpoints = endpointsOf(accepted)
    this.handshakes.set(endpoints, {
      accepted,
      ready,
      mayBePlain,
      isUseful,
      address: accepted.remoteAddress ?? '',
      start: () => this.begin(endpoints),
      timeout: this.startTimeout(endpoints),
    })
    if (this.options.evictsOldest) this.pending.add(endpoints, accepted.remoteAddress)
    accepted.on('error', () => undefined)
    accepted.once('close', () => this.handleClose(endpoints))
    accepted.once('readable', () => this.detectProtocol(accepted, endpoints))
  }

  stop(): void {
    for (const endpoints of this.handshakes.keys()) this.settle(endpoints)?.accepted.destroy()
  }

  private startTimeout(endpoints: string): NodeJS.Timeout {
    const { handshakeTimeoutMs } = this.options.settings
    const reason: Reason = { code: 'handshake_timeout', limit: ['handshakeDetectionTimeoutMillis', handshakeTimeoutMs] }
    return setTimeout(() => this.refuse(endpoints, this.delayOf(endpoints) ?? reason), handshakeTimeoutMs)
  }

  /** Returns the reason to report if a connection ends while it is queued. */
  private delayOf(endpoints: string): Reason | undefined {
    const { length } = this.queue
    const handshake = this.handshakes.get(endpoints)
    if (handshake?.head === undefined) return undefined
    if (!handshake.isUseful()) return { code: 'not_serving' }
    return length > 1 ? { code: 'handshake_backlog', detail: `${length} connections wait` } : undefined
  }

  private handleClose(endpoints: string): void {
    const delay = this.delayOf(endpoints)
    if (delay === undefined) this.settle(endpoints)
    else this.refuse(endpoints, delay)
  }

  /** Removes and returns a pending handshake, and cancels its timeout. */
  private settle(endpoints: string, outcome: 'succeeded' | 'failed' = 'failed'): PendingHandshake | undefined {
    const handshake = this.handshakes.get(endpoints)
    this.handshakes.delete(endpoints)
    this.pending.delete(endpoints)
    clearTimeout(handshake?.timeout)
    if (handshake !== undefined) this.queue.remove(handshake, outcome)
    return handshake
  }

  /** Closes a connection whose handshake is pending, and logs the reason. */
  private refuse(endpoints: string, reason: Reason): void {
    const handshake = this.settle(endpoints)
    if (handshake === undefined) return
    this.options.log.ended({ subject: 'tls', name: `connection from ${remoteOf(handshake.accepted)}`, reason })
    handshake.accepted.destroy()
  }

  /** Detects TLS or plaintext from the first byte. Closes a connection that ended without data. */
  private detectProtocol(accepted: Socket, endpoints: string): void {
    const head: unknown = accepted.read()
    if (!(head instanceof Uint8Array)) return void accepted.destroy()
    if (head[0] === HANDSHAKE) return this.enqueue(endpoints, head)
    // Put the bytes back for the protocol that reads them.
    accepted.unshift(head)
    if (this.handshakes.get(endpoints)?.mayBePlain === true) this.settle(endpoints)?.ready(accepted)
    else this.refuse(endpoints, { code: 'tls_failed', detail: 'the peer sent plaintext to a TLS port' })
  }

  private enqueue(endpoints: string, head: Uint8Array): void {
    const handshake = this.handshakes.get(endpoints)
    if (handshake === undefined) return
    handshake.head = head
    this.queue.add(handshake)
  }

  /** Starts a queued handshake, unless its client has left. */
  private begin(endpoints: string): void {
    const handshake = this.handshakes.get(endpoints)
    if (handshake?.accepted.readable !== true) return
    handshake.accepted.unshift(handshake.head)
    handshake.head = undefined
    clearTimeout(handshake.timeout)
    handshake.timeout = this.startTimeout(endpoints)
    this.server.emit('connection', handshake.accepted)
  }

  /** Checks the peer's certificate after the TLS handshake, and passes the socket to the port if it is acceptable. */
  private handleSecureConnection(socket: TLSSocket): void {
    const endpoints = endpointsOf(socket)
    const problem = this.problemWith(socket)
    if (problem !== undefined) return this.refuse(endpoints, { code: 'tls_failed', detail: problem })
    if (this.options.admit?.(socket) === false) return void this.settle(endpoints)?.accepted.destroy()
    const handshake = this.settle(endpoints, 'succeeded')
    if (handshake === undefined) socket.destroy()
    else handshake.ready(socket)
  }

  /** Returns why the peer's certificate, or its absence, is unacceptable. Returns undefined if the peer may connect. */
  private problemWith(socket: TLSSocket): string | undefined {
    const { clientAuth, verifiesClientHost } = this.options.settings
    const certificate = socket.getPeerX509Certificate()
    if (certificate === undefined) return clientAuth === 'need' ? 'the peer presented no certificate' : undefined
    if (!socket.authorized) return `the peer's certificate was rejected: ${String(socket.authorizationError)}`
    return !verifiesClientHost || isValidForHost(certificate, plainIp(socket.remoteAddress ?? ''))
      ? undefined
      : "the peer's certificate is not valid for its source address (subjectAltName); reissue it with that IP " +
          'address, or set clientHostnameVerification=false'
  }
}

/** Returns a key that is unique among open connections. */
const endpointsOf = ({ localAddress, localPort, remoteAddress, remotePort }: Socket): string =>
  [remoteAddress, remotePort, localAddress, localPort].join(' ')
