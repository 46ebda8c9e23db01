/**
 * The fixture for tests that must control the bytes on a connection: malformed frames, chosen xids, stalled readers and
 * recordings. It never pings or reconnects. Other tests use `zab/client`.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { isLeft } from 'fp-ts/lib/Either.js'
import { ZERO } from '../../src/core/zxid.js'
import type { ClientRequest, ConnectRequest, Request } from '../../src/service/request.js'
import type { ClientMessage, ConnectResponse, Reply, WatchNotification } from '../../src/service/response.js'
import {
  decodeConnectResponse,
  decodeReply,
  encodeClientMessage,
  encodeClientRequest,
  encodeConnectRequest,
} from '../../src/wire/client.js'
import { FrameSplitter } from '../../src/wire/frame.js'
import { Writer } from '../../src/wire/jute.js'
import { value } from './decoded.js'
import { WAIT_TIMEOUT_MS, within } from './wait.js'

/** A message of the client protocol, or bytes to send as they are. */
export type RawMessage = ConnectRequest | ClientRequest | ClientMessage | Uint8Array

/** Encodes messages with their length prefixes. */
export const bytesOf = (messages: readonly RawMessage[]): Uint8Array => {
  const writer = new Writer()
  for (const message of messages) {
    if (message instanceof Uint8Array) writer.raw(message)
    else if ('kind' in message) encodeClientMessage(writer, message)
    else if ('request' in message) encodeClientRequest(writer, message)
    else encodeConnectRequest(writer, message)
  }
  return writer.written()
}

/** Returns a request for a new session, with the given fields replaced. */
export const connectRequest = (fields: Partial<ConnectRequest> = {}): ConnectRequest => ({
  protocolVersion: 0,
  lastZxidSeen: ZERO,
  timeoutMs: 10_000,
  sessionId: 0n,
  password: new Uint8Array(16),
  readOnly: false,
  ...fields,
})

/** The protocol reserves an xid for each of these requests. */
const RESERVED_XIDS: Readonly<Partial<Record<Request['op'], number>>> = { ping: -2, auth: -4, setWatches: -8 }

const MAX_FRAME_BYTES = 1 << 27

export class RawConnection {
  /** The received frames that have not been consumed, without their length prefixes. */
  frames: Uint8Array[] = []
  /** Receives the frames of each chunk. Replace it to drop, change or count frames. */
  onFrames = (frames: readonly Uint8Array[]): void => frames.forEach((frame) => this.frames.push(frame))
  /** The number of bytes received. */
  bytes = 0
  isClosed = false
  /** The latest ordinary xid. */
  xid = 0
  /** Undefined once the peer has sent bytes that are not frames. */
  private splitter: FrameSplitter | undefined = new FrameSplitter(MAX_FRAME_BYTES)
  private readonly waiters = new Set<() => void>()

  constructor(readonly socket: Socket) {
    socket.on('data', (chunk: Buffer) => this.receive(chunk))
    // The server may reset the connection, which then counts as closed.
    socket.on('error', () => undefined)
    socket.on('close', () => this.close())
  }

  /** Connects to a port on loopback, without a handshake. */
  static async open<A>(this: new (socket: Socket) => A, port: number): Promise<A> {
    const socket = connect({ host: '127.0.0.1', port, noDelay: true })
    await once(socket, 'connect')
    return new this(socket)
  }

  /** Sends a ConnectRequest and returns the response. */
  async handshake(fields?: Partial<ConnectRequest>): Promise<ConnectResponse> {
    this.write([connectRequest(fields)])
    return value(decodeConnectResponse(await this.expectFrame()))
  }

  /** Sends the messages in one socket write. */
  write(messages: readonly RawMessage[]): void {
    if (!this.isClosed) this.socket.write(bytesOf(messages))
  }

  /** Gives a request its reserved xid, or else the next xid of this connection. */
  numbered(request: Request): ClientRequest {
    return { xid: RESERVED_XIDS[request.op] ?? ++this.xid, request }
  }

  /** Numbers the requests and sends them in one socket write. */
  send(requests: readonly Request[]): void {
    this.write(requests.map((request) => this.numbered(request)))
  }

  /** Consumes the next frame. Returns undefined if the connection closes or the time limit expires first. */
  async nextFrame(limitMs?: number): Promise<Uint8Array | undefined> {
    await this.until(() => this.frames.length > 0 || this.splitter === undefined, limitMs)
    if (this.frames.length === 0 && this.splitter === undefined) throw new Error('the server sent an invalid frame')
    return this.frames.shift()
  }

  /** Consumes the next frame, which must be a watch event or a reply to the operation `op`. */
  async reply(op: Request['op']): Promise<Reply | WatchNotification> {
    return value(decodeReply(await this.expectFrame(), op))
  }

  /** Waits until the condition holds, the connection closes or the time limit expires. By default there is no limit. */
  until(isEnough: () => boolean, limitMs?: number): Promise<void> {
    return new Promise((resolve) => {
      const stop = (): void => {
        clearTimeout(timer)
        this.waiters.delete(check)
        resolve()
      }
      const check = (): void => (this.isClosed || isEnough() ? stop() : undefined)
      const timer = limitMs === undefined ? undefined : setTimeout(stop, limitMs)
      this.waiters.add(check)
      check()
    })
  }

  /** Waits until the connection closes or the time limit expires. */
  end(limitMs?: number): Promise<void> {
    return this.until(() => false, limitMs)
  }

  /** Drops the connection without closing the session. */
  close(): void {
    this.isClosed = true
    this.socket.destroy()
    for (const check of this.waiters) check()
  }

  private async expectFrame(): Promise<Uint8Array> {
    const frame = await this.nextFrame()
    if (frame === undefined) throw new Error('the connection was closed')
    return frame
  }

  private receive(chunk: Uint8Array): void {
    this.bytes += chunk.length
    const frames = this.splitter?.split(chunk)
    if (frames === undefined || isLeft(frames)) this.splitter = undefined
    else this.onFrames(frames.right)
    for (const check of this.waiters) check()
  }
}

/**
 * Sends the bytes, waits for the connection to close, and returns the number of bytes received. In `end` mode, the
 * sender closes the connection after the last byte. In `wait` mode, the server must close it.
 */
export const sendRaw = async (
  port: number,
  parts: Iterable<Uint8Array>,
  afterwards: 'end' | 'wait' = 'end',
): Promise<number> => {
  const connection = await RawConnection.open(port)
  const { socket } = connection
  const iterator = parts[Symbol.iterator]()
  const writeParts = (): void => {
    for (let next = iterator.next(); next.done !== true; next = iterator.next()) if (!socket.write(next.value)) return
    if (afterwards === 'end') socket.end()
  }
  socket.on('drain', writeParts)
  writeParts()
  await within(`the connection to port ${port} to close`, connection.end(), WAIT_TIMEOUT_MS)
  return connection.bytes
}
