/** A relay in front of a server's client port. It changes decoded messages, to imitate another implementation. */
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { connect, createServer } from 'node:net'
import { isLeft } from 'fp-ts/lib/Either.js'
import { onTestFinished } from 'vitest'
import type { ConnectRequest, Request } from '../../src/service/request.js'
import type { ConnectResponse, Reply, WatchNotification } from '../../src/service/response.js'
import { decodeClientRequest, decodeConnectRequest, decodeConnectResponse, decodeReply } from '../../src/wire/client.js'
import { intAt } from '../../src/wire/jute.js'
import { value } from './decoded.js'
import { freePort } from './ports.js'
import { RawConnection } from './raw.js'

/** The changes on one connection. A message passes unchanged if its function is absent. */
export interface Changes {
  readonly connectRequest?: (request: ConnectRequest) => ConnectRequest
  readonly connectResponse?: (response: ConnectResponse) => ConnectResponse
  readonly request?: (request: Request) => Request
  /** `request` is what the client sent, and `outstanding` counts its later requests that have no reply yet. */
  readonly reply?: (reply: Reply, request: Request, outstanding: number) => readonly Reply[]
  readonly event?: (event: WatchNotification) => readonly WatchNotification[]
  /** Runs when the client has closed the connection. Returns whether the relay then closes the session too. */
  readonly shouldCloseSession?: () => boolean
  /** The role in the response to `srvr`. Without it, the relay does not respond. */
  readonly role?: string
}

/** Sends a request in the client's session. The client does not see the reply. */
export type Inject = (request: Request) => void

const INJECTED_XID = 2 ** 31 - 1

/** Starts a relay that stops when the test ends, and returns its port. `changes` is called for each connection. */
export const startRelay = (serverPort: number, changes: (inject: Inject) => Changes): Promise<number> =>
  listen((socket) => {
    const upstream = connect({ host: '127.0.0.1', port: serverPort, noDelay: true })
    const server = new RawConnection(upstream)
    const inject: Inject = (request) => server.write([{ xid: INJECTED_XID, request }])
    const hooks = changes(inject)
    socket.once('data', (chunk: Buffer) => {
      if (hooks.role !== undefined && chunk.toString().startsWith('srvr')) socket.end(`Mode: ${hooks.role}\n`)
    })
    socket.on('close', () => {
      // A busy server drops the waiting requests of a closed connection, so the relay lets the server disconnect.
      if (hooks.shouldCloseSession?.() === true) inject({ op: 'closeSession' })
      else upstream.end()
    })
    upstream.on('close', () => socket.end())
    relay(new RawConnection(socket), server, hooks)
  })

/** Accepts connections on a loopback port until the test ends, and returns the port. */
export const listen = async (onConnection: (socket: Socket) => void): Promise<number> => {
  const port = await freePort()
  const listener = createServer({ noDelay: true }, (socket) => onConnection(socket.on('error', () => undefined)))
  await once(listener.listen(port, '127.0.0.1'), 'listening')
  onTestFinished(() => void listener.close())
  return port
}

const relay = (client: RawConnection, server: RawConnection, changes: Changes): void => {
  const pending = new Map<number, { readonly original: Request; readonly sent: Request }>()
  const forwardRequest = (frame: Uint8Array): void => {
    const decoded = decodeClientRequest(frame)
    if (isLeft(decoded)) return server.write([framed(frame)])
    const { xid, request: original } = decoded.right
    const sent = changes.request?.(original) ?? original
    pending.set(xid, { original, sent })
    // A malformed request cannot be encoded again.
    server.write([sent === original ? framed(frame) : { xid, request: sent }])
  }
  const forwardReply = (frame: Uint8Array): void => {
    const xid = intAt(frame, 0)
    if (xid === INJECTED_XID) return
    const { original, sent } = pending.get(xid) ?? UNSOLICITED
    pending.delete(xid)
    const message = value(decodeReply(frame, sent.op))
    if (message.kind === 'WatchNotification') client.write(changes.event?.(message) ?? [message])
    else client.write(changes.reply?.(message, original, pending.size) ?? [message])
  }
  onEachFrame(client, forwardRequest, (frame) => {
    const request = value(decodeConnectRequest(frame))
    server.write([changes.connectRequest?.(request) ?? request])
  })
  onEachFrame(server, forwardReply, (frame) => {
    const response = value(decodeConnectResponse(frame))
    client.write([changes.connectResponse?.(response) ?? response])
  })
}

/** Stands for the request of a watch event, or of a reply whose reserved xid was in use twice. */
const UNSOLICITED = { original: { op: 'ping' }, sent: { op: 'ping' } } as const

type FrameHandler = (frame: Uint8Array) => void

const onEachFrame = (connection: RawConnection, onMessage: FrameHandler, onHandshake: FrameHandler): void => {
  let handle = onHandshake
  connection.onFrames = (frames) => {
    for (const frame of frames) {
      handle(frame)
      handle = onMessage
    }
  }
}

const framed = (frame: Uint8Array): Uint8Array => {
  const prefix = Buffer.alloc(4)
  prefix.writeInt32BE(frame.length)
  return Buffer.concat([prefix, frame])
}
