/**
 * Checks the client connections of one process by counting their bytes. The clients themselves check the content, but
 * they recover from a lost or closed connection without complaint.
 */
import type { Limits } from '../../../../src/configuration/limits.js'
import type { ServerEffect } from '../../../../src/server/effect.js'
import type { ConnectionId } from '../../../../src/server/event.js'
import { encodeClientMessage, encodeConnectRequest } from '../../../../src/wire/client.js'
import { Writer } from '../../../../src/wire/jute.js'
import { LENGTH_BYTES } from '../../clients/frames.js'
import { PORTS, zooCfgOf } from '../../ensemble/installation.js'
import type { HostHooks, HostStep } from '../../ensemble/observe.js'
import type { TcpSocket } from '../../system/tcp-socket.js'
import { type Context, isBacklogFull, limitsOf } from './context.js'

const DEFAULT_MAX_CLIENTS = 60
/** Back-pressure delays neither a ping nor a login. */
const URGENT: readonly string[] = ['ping', 'auth', 'sasl']

/** A connection as the pure server sees it. */
interface Client {
  readonly socket: TcpSocket
  state: 'unknown' | 'reading' | 'paused' | 'closed'
  /** The size of the requests that the server has received, and of the messages that it has sent. */
  receivedBytes: number
  sentBytes: number
  /** Their numbers. */
  received: number
  sent: number
}

export class ClientCheck implements HostHooks {
  /** The port numbers its connections in the order in which it accepts them. */
  private readonly clients = new Map<ConnectionId, Client>()
  private accepted = 0
  /** The address of each open socket. */
  private readonly open = new Map<TcpSocket, string | undefined>()
  private readonly writer = new Writer()
  private readonly zooCfg: Readonly<Record<string, string>>
  private readonly limits: Limits

  constructor(private readonly context: Context) {
    this.zooCfg = zooCfgOf(context.ensemble.schedule)
    this.limits = limitsOf(context)
  }

  opened(_: number, socket: TcpSocket): void {
    if (socket.port !== PORTS.client) return
    this.checkLimit(socket)
    if (socket.destroyed) return
    const id = (this.accepted += 1)
    const client: Client = { socket, state: 'unknown', receivedBytes: 0, sentBytes: 0, received: 0, sent: 0 }
    this.clients.set(id, client)
    this.open.set(socket, socket.remoteAddress)
    socket.once('close', () => {
      this.open.delete(socket)
      this.checkOutput(id, client)
    })
  }

  /** Checks that a client is refused exactly when the open sockets have reached a limit, in total or per address. */
  private checkLimit({ destroyed: isRefused, remoteAddress }: TcpSocket): void {
    const { report } = this.context
    const { maxClientCnxns = DEFAULT_MAX_CLIENTS, maxCnxns } = this.zooCfg
    const [perAddress, total] = [Number(maxClientCnxns) || Infinity, Number(maxCnxns) || Infinity]
    const fromAddress = [...this.open.values()].filter((address) => address === remoteAddress).length
    const isFull = fromAddress >= perAddress || this.open.size >= total
    if (isRefused !== isFull)
      report(
        'COUNTERS',
        `${isRefused ? 'refuses' : 'accepts'} a client while ${this.open.size} of ${total} sockets are open, and ${fromAddress} of ${perAddress} from its address`,
      )
  }

  beforeEffects({ event }: HostStep): void {
    if (!('connection' in event)) return
    const client = this.clients.get(event.connection)
    const fail = (what: string): void =>
      this.context.report('CLIENT-PORT', `${what} client connection ${event.connection}`)
    if (client === undefined || (client.state === 'unknown') !== (event.kind === 'ClientOpened'))
      return fail(`reports ${event.kind} for the unknown`)
    if (event.kind === 'ClientOpened') client.state = 'reading'
    if (event.kind === 'ClientOpened' || event.kind === 'ClientRequested') client.received += 1
    if (event.kind === 'ClientReady' && this.isCongested(client)) fail('asks for more output for the congested')
    if (event.kind === 'ClientConnect') client.receivedBytes += this.sizeOf(encodeConnectRequest, event.request)
    if (event.kind === 'ClientRequested') {
      client.receivedBytes += LENGTH_BYTES + event.bytes
      const isAllowed = client.state === 'reading' || (client.state === 'paused' && event.request.request.op === 'ping')
      if (!isAllowed) fail(`reads from the ${client.state}`)
      if (client.receivedBytes > client.socket.bytesRead) fail('invents a request on')
      const mustWait = !URGENT.includes(event.request.request.op) && !this.context.server.isStopping
      if (mustWait && this.isCongested(client)) fail('reads from the congested')
      if (mustWait && isBacklogFull(this.context, this.limits)) fail('has a full backlog, but reads from')
    }
    if (event.kind === 'ClientClosed') {
      if (!client.socket.hasEnded) fail('needlessly closes')
      client.state = 'closed'
    }
  }

  beforeEffect(_: number, effect: ServerEffect): void {
    const client = 'connection' in effect ? this.clients.get(effect.connection) : undefined
    if (client === undefined || client.state === 'closed') return
    if (effect.kind === 'ClientSend') {
      client.sentBytes += this.sizeOf(encodeClientMessage, effect.message)
      client.sent += 1
    }
    if (effect.kind === 'ClientPause') client.state = 'paused'
    if (effect.kind === 'ClientResume') client.state = 'reading'
    if (effect.kind !== 'ClientClose') return
    client.state = 'closed'
    this.checkStatistics(effect.connection, client)
  }

  /** Returns whether the output that the kernel has not accepted exceeds its limit and the socket's own buffer. */
  private isCongested({ sentBytes, socket }: Client): boolean {
    const unsentBytes = sentBytes - (socket.bytesWritten - socket.writableLength)
    return !socket.destroyed && unsentBytes > this.limits.transitBytes + socket.writableHighWaterMark
  }

  /** Compares the numbers that `cons` shows for a connection. No checker sees all requests of a server that stops. */
  private checkStatistics(id: ConnectionId, { received, sent, socket }: Client): void {
    const { report, server } = this.context
    if (server.isStarting || server.isStopping || socket.destroyed) return
    const shown = Iterator.from(server.view?.().connections() ?? []).find((each) => each.id === id)
    if (shown?.received !== received || shown.sent !== sent)
      report(
        'COUNTERS',
        `counts ${shown?.received} requests and ${shown?.sent} responses on client connection ${id}, instead of ${received} and ${sent}`,
      )
  }

  /** Checks that a closed connection has got all its messages, unless the client has left or does not read. */
  private checkOutput(id: ConnectionId, { sentBytes, socket, state }: Client): void {
    const isUndisturbed = state !== 'unknown' && !socket.hasEnded && socket.peer?.bytesRead === socket.bytesWritten
    if (isUndisturbed && socket.bytesWritten !== sentBytes)
      this.context.report(
        'CLIENT-PORT',
        `writes ${socket.bytesWritten} of ${sentBytes} bytes to client connection ${id}`,
      )
  }

  private sizeOf<A>(encode: (writer: Writer, message: A) => void, message: A): number {
    this.writer.reset()
    encode(this.writer, message)
    return this.writer.length
  }
}
