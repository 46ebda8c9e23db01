/** Relays one port of one member. Data is recorded before it is forwarded, so the capture preserves causal order. */
import type { Server, Socket } from 'node:net'
import { createServer } from 'node:net'
import { once } from 'node:events'
import type { Endpoint } from '../../capture/network/segment.js'
import type { Side } from '../../capture/tcp/connection.js'
import { dial } from './dial.js'
import type { Direction, LinkFault, Route } from './gate.js'
import { Gate } from './gate.js'
import type { ConnectionRecorder } from './recorder.js'

/** Rewrites the first bytes of an incoming connection. Returns undefined if more bytes are needed. */
export type HandshakeRewriter = (bytes: Uint8Array) => Uint8Array | undefined

export interface RelayOptions {
  /** The address on which the relay listens. */
  readonly host: string
  readonly port: number
  /** The member's own port. */
  readonly target: Endpoint
  /** How long to retry a target that does not accept connections. Defaults to a single attempt. */
  readonly retryMs?: number
  readonly rewriteHandshake?: HandshakeRewriter
  readonly open: (dialler: Endpoint, listener: Endpoint) => ConnectionRecorder
}

export interface TapRelay {
  /** Closes all connections but keeps accepting new ones. */
  readonly cut: () => void
  /** Ends the current fault, and applies `fault` to all open and future connections. */
  readonly setFault: (fault: LinkFault | undefined) => void
  /** Closes all connections and stops listening. */
  readonly close: () => void
}

type Gates = Readonly<Record<Direction, Gate>>

/** Starts a relay. Rejects if its port is unavailable. */
export const openRelay = async (options: RelayOptions): Promise<TapRelay> => {
  const gates: Gates = { inbound: new Gate('inbound'), outbound: new Gate('outbound') }
  const sockets = new Set<Socket>()
  const setFault = (fault: LinkFault | undefined): void => {
    for (const gate of Object.values(gates)) gate.setFault(fault)
  }
  const cut = (): void => {
    for (const socket of sockets) socket.destroy()
  }
  const track = (socket: Socket): Socket => {
    sockets.add(socket)
    return socket.on('close', () => sockets.delete(socket))
  }
  const server: Server = createServer({ allowHalfOpen: true, noDelay: true }, (caller) => {
    dial(track(caller), options.target, options.retryMs ?? 0, (member) => relay(caller, track(member), gates, options))
  })
  server.listen(options.port, options.host)
  await once(server, 'listening')
  return {
    cut,
    setFault,
    close: () => {
      server.close()
      setFault(undefined)
      cut()
    },
  }
}

/** Records and forwards both directions between an incoming socket and the member. An error closes both sockets. */
const relay = (caller: Socket, member: Socket, gates: Gates, { rewriteHandshake, open }: RelayOptions): void => {
  const end = (): void => {
    caller.destroy()
    member.destroy()
  }
  caller.on('error', end)
  member.on('error', end)
  const recorded = open(
    endpoint(caller.remoteAddress, caller.remotePort),
    endpoint(member.remoteAddress, member.remotePort),
  )
  forward({ source: caller, destination: member }, gates.inbound, recorderOf(recorded, 'dialler'), rewriteHandshake)
  forward({ source: member, destination: caller }, gates.outbound, recorderOf(recorded, 'listener'))
}

interface DirectionRecorder {
  readonly recordData: (bytes: Uint8Array) => void
  readonly recordClose: () => void
}

/** Returns the recorder for one direction. It records the close once, although a socket emits `end` and `close`. */
const recorderOf = (recorded: ConnectionRecorder, from: Side): DirectionRecorder => {
  let isClosed = false
  return {
    recordData: (bytes) => recorded.recordData(from, bytes),
    recordClose: () => {
      if (isClosed) return
      isClosed = true
      recorded.recordClose(from)
    },
  }
}

/** Records one direction, including its close, and sends it through the gate. A full destination pauses the source. */
const forward = (
  route: Route,
  gate: Gate,
  { recordData, recordClose }: DirectionRecorder,
  rewrite?: HandshakeRewriter,
): void => {
  const { source, destination } = route
  const send = (bytes: Uint8Array): void => {
    recordData(bytes)
    const write = (): void => {
      if (!destination.write(bytes)) source.pause()
    }
    gate.pass(route, write, bytes.length)
  }
  destination.on('drain', () => source.resume())
  source.on('data', rewrite === undefined ? send : withRewrittenHandshake(rewrite, send))
  source.on('end', () => {
    recordClose()
    gate.pass(route, () => destination.end())
  })
  source.on('close', () => {
    recordClose()
    gate.pass(route, () => destination.destroySoon())
  })
  source.resume()
}

type Send = (bytes: Uint8Array) => void

/** Wraps `send` so that it buffers data until the handshake can be rewritten. Later data passes unchanged. */
const withRewrittenHandshake = (rewrite: HandshakeRewriter, send: Send): Send => {
  let buffered: Uint8Array | undefined = new Uint8Array(0)
  return (chunk) => {
    if (buffered === undefined) return send(chunk)
    buffered = Uint8Array.of(...buffered, ...chunk)
    const rewritten = rewrite(buffered)
    if (rewritten === undefined) return
    buffered = undefined
    send(rewritten)
  }
}

/** Returns an endpoint, converting an IPv4-mapped IPv6 address to plain IPv4. */
const endpoint = (host = '0.0.0.0', port = 0): Endpoint => ({ host: host.replace(/^::ffff:(?=\d+\.)/, ''), port })
