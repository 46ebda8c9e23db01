/**
 * Checks the client connections of one process by counting their bytes. The clients themselves check the content, but
 * they recover from a lost or closed connection without complaint.
 */
import type { ServerEffect } from '../../../src/server/effect.js'
import type { ConnectionId } from '../../../src/server/event.js'
import { encodeClientMessage, encodeConnectRequest } from '../../../src/wire/client.js'
import { Writer } from '../../../src/wire/jute.js'
import { PORTS, zooCfgOf } from '../installation.js'
import type { HostHooks, HostStep } from '../observe.js'
import type { TcpSocket } from '../tcp-socket.js'
import type { Context } from './context.js'

const LENGTH_BYTES = 4
const DEFAULT_MAX_CLIENTS = 60
/** One in this many new connections checks that the server has forgotten the closed ones. */
const COUNT_INTERVAL = 8

/** A connection as the pure server sees it. */
class Client {
  state: 'unknown' | 'reading' | 'paused' | 'closed' = 'unknown'
  /** The size of the requests that the server has received, and of the messages that it has sent. */
  receivedBytes = 0
  sentBytes = 0
  awaitsReady = false

  constructor(readonly socket: TcpSocket) {}

  /** Describes what the shell must do next, unless it waits for the client to read. */
  outstanding(): string | undefined {
    const { socket, state } = this
    const { bytesRead = 0, bytesWritten = 0 } = socket.peer ?? {}
    if (state === 'unknown') return socket.hasEnded ? 'close' : undefined
    if (socket.isClosed) return state === 'closed' ? undefined : 'report the end of'
    if (bytesRead < socket.bytesWritten) return undefined
    if (state === 'closed') return 'close'
    if (socket.bytesWritten < this.sentBytes) return 'write a response to'
    if (this.awaitsReady) return 'continue'
    if (state === 'paused') return undefined
    if (socket.hasEnded) return 'close'
    return this.receivedBytes < bytesWritten ? 'read a request from' : undefined
  }
}

export class ClientCheck implements HostHooks {
  /** The port numbers its connections in the order in which it accepts them. */
  private readonly clients = new Map<ConnectionId, Client>()
  private accepted = 0
  private open = 0
  private readonly writer = new Writer()

  constructor(private readonly context: Context) {}

  opened(_: number, socket: TcpSocket): void {
    if (socket.port !== PORTS.client) return
    if (socket.destroyed) return this.checkRefusal()
    const { clients, obligations, report, server } = this.context
    const [id, client] = [(this.accepted += 1), new Client(socket)]
    this.clients.set(id, client)
    const end = obligations.add({
      clause: 'CLIENT-PORT',
      servers: [server],
      outstanding: () => {
        if (socket.destroyed && (client.state === 'closed' || client.state === 'unknown')) end()
        const action = socket.destroyed && client.state === 'unknown' ? undefined : client.outstanding()
        return action && `server ${server.id} does not ${action} client connection ${id}`
      },
      progress: () => client.receivedBytes + socket.bytesRead + socket.bytesWritten,
      healthySinceMs: () => server.machine.node.lateUntilMs.get(clients) ?? 0,
    })
    this.open += 1
    socket.once('close', () => {
      this.open -= 1
      this.checkOutput(id, client)
    })
    const count = id % COUNT_INTERVAL === 0 ? (server.view?.().connectionCount ?? 0) : 0
    if (count > this.open) report('CLIENT-PORT', `keeps ${count} client connections, but only ${this.open} are open`)
  }

  /** A server may refuse a connection only at its limit for one address, which all clients share. */
  private checkRefusal(): void {
    const { ensemble, report } = this.context
    const limit = Number(zooCfgOf(ensemble.schedule)['maxClientCnxns'] ?? DEFAULT_MAX_CLIENTS) || Infinity
    if (this.open < limit) report('CLIENT-PORT', `refuses a client, although it has only ${this.open}`)
  }

  beforeEffects({ event }: HostStep): void {
    if (!('connection' in event)) return
    const client = this.clients.get(event.connection)
    const fail = (what: string): void =>
      this.context.report('CLIENT-PORT', `${what} client connection ${event.connection}`)
    if (client === undefined || (client.state === 'unknown') !== (event.kind === 'ClientOpened'))
      return fail(`reports ${event.kind} for the unknown`)
    if (event.kind === 'ClientOpened') client.state = 'reading'
    if (event.kind === 'ClientReady') client.awaitsReady = false
    if (event.kind === 'ClientConnect') client.receivedBytes += this.sizeOf(encodeConnectRequest, event.request)
    if (event.kind === 'ClientRequested') {
      client.receivedBytes += LENGTH_BYTES + event.bytes
      if (client.state !== 'reading') fail(`reads from the ${client.state}`)
      if (client.receivedBytes > client.socket.bytesRead) fail('invents a request on')
    }
    if (event.kind === 'ClientClosed') {
      if (!client.socket.hasEnded) fail('needlessly closes')
      client.state = 'closed'
    }
  }

  beforeEffect(_: number, effect: ServerEffect): void {
    const client = 'connection' in effect ? this.clients.get(effect.connection) : undefined
    if (client === undefined || client.state === 'closed') return
    if (effect.kind === 'ClientSend') client.sentBytes += this.sizeOf(encodeClientMessage, effect.message)
    if (effect.kind === 'ClientContinue') client.awaitsReady = true
    if (effect.kind === 'ClientPause') client.state = 'paused'
    if (effect.kind === 'ClientResume') client.state = 'reading'
    if (effect.kind === 'ClientClose') client.state = 'closed'
  }

  /** A server must write all messages before it closes a connection, unless the client has left or does not read. */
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
