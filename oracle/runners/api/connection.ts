/** A client connection that sends exactly what a scenario says. It never retries or reconnects. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { ZERO } from '../../../src/core/zxid.js'
import type { ConnectRequest, Request } from '../../../src/service/request.js'
import type { ConnectResponse } from '../../../src/service/response.js'
import type { Socket } from '../../../src/host/socket.js'
import { problemOf } from '../../../src/host/runtime/problem.js'
import { decodeConnectResponse, encodeClientRequest, encodeConnectRequest } from '../../../src/wire/client.js'
import { FrameSplitter } from '../../../src/wire/frame.js'
import { Writer } from '../../../src/wire/jute.js'
import type { DecodedReply, Entry } from '../../api/transcript.js'
import { decodeFrame } from '../../api/transcript.js'

/** The protocol reserves an xid for each of these requests. */
const RESERVED_XIDS: Readonly<Record<string, number>> = { ping: -2, auth: -4, setWatches: -8, setWatches2: -8 }

/**
 * A resumed session's xids follow this one. Apache ZooKeeper can answer a write with the result of an earlier
 * connection's write that has the same xid (SESS-8).
 */
const RESUMED_XID = 1_000_000

/** No scenario has a larger response, or more frames on one connection. */
const MAX_FRAME_BYTES = 1 << 20
const MAX_FRAMES = 4000

/** The wait for the reply to closeSession in a teardown. Some servers send none. */
const CLOSE_MS = 250
const MIN_PING_INTERVAL_MS = 100
const HEARTBEAT_INTERVAL_MS = 500

const NEW_SESSION: ConnectRequest = {
  protocolVersion: 0,
  lastZxidSeen: ZERO,
  timeoutMs: 30_000,
  sessionId: 0n,
  password: new Uint8Array(16),
  readOnly: false,
}

/** A frame that is not a response. */
export type Unsolicited =
  Omit<Extract<Entry, { readonly kind: 'Event' }>, 'on'> | Omit<Extract<Entry, { readonly kind: 'Stray' }>, 'on'>

interface Outstanding {
  readonly xid: number
  readonly op: Request['op']
  readonly sentMs: number
  readonly onReply: (reply: DecodedReply) => void
}

export class Connection {
  session: ConnectResponse | undefined
  /** Why the connection is closed, or undefined while it is open. */
  closure: string | undefined
  /** The number of watch events received. */
  events = 0
  /** The time of the last message to the server, from `performance.now`. */
  lastSentMs = performance.now()
  /** The longest wait for a response, or for a disconnect in its place. */
  longestWaitMs = 0
  private outstanding: readonly Outstanding[] = []
  private xid: number
  private frames = 0
  private pings: NodeJS.Timeout | undefined
  private readonly splitter = new FrameSplitter(MAX_FRAME_BYTES)
  private readonly waiters = new Set<() => void>()

  /** Sends the ConnectRequest. `claim` replaces fields of a request for a new session. */
  constructor(
    private readonly socket: Socket,
    claim: Partial<ConnectRequest> = {},
    private readonly onUnsolicited: (frame: Unsolicited) => void = () => undefined,
  ) {
    this.xid = claim.sessionId === undefined ? 0 : RESUMED_XID
    socket.on('data', (chunk: Uint8Array) => this.receive(chunk))
    socket.on('error', (error) => this.close(problemOf(error)))
    socket.on('close', () => this.close('the server closed the connection'))
    const writer = new Writer()
    encodeConnectRequest(writer, { ...NEW_SESSION, ...claim })
    socket.write(writer.written())
  }

  get isOpen(): boolean {
    return this.closure === undefined
  }

  get isIdle(): boolean {
    return this.outstanding.length === 0
  }

  /** The session timeout that the server granted, or 0 without a session. */
  get timeoutMs(): number {
    return this.session?.timeoutMs ?? 0
  }

  /** Waits for the ConnectResponse. Returns whether the server granted a session. */
  async hasSession(limitMs: number): Promise<boolean> {
    await this.until(() => this.session !== undefined, limitMs)
    return this.timeoutMs > 0
  }

  send(request: Request, onReply: Outstanding['onReply']): void {
    const xid = RESERVED_XIDS[request.op] ?? ++this.xid
    this.outstanding = [...this.outstanding, { xid, op: request.op, sentMs: performance.now(), onReply }]
    const writer = new Writer()
    encodeClientRequest(writer, { xid, request })
    if (!this.isOpen) return
    this.lastSentMs = performance.now()
    this.socket.write(writer.written())
  }

  /** Replaces the request that keeps an idle session alive. With null, the connection sends none. */
  setHeartbeat(request: Request | null, intervalMs = Math.min(HEARTBEAT_INTERVAL_MS, this.timeoutMs / 3)): void {
    clearInterval(this.pings)
    if (request === null || !this.isOpen) return
    const beat = (): void => (this.isIdle || request.op === 'ping' ? this.send(request, () => undefined) : undefined)
    this.pings = setInterval(beat, Math.max(MIN_PING_INTERVAL_MS, intervalMs))
  }

  /** Sends a request and returns its reply, or undefined if the connection closes or the time limit expires first. */
  async call(request: Request, limitMs: number): Promise<DecodedReply | undefined> {
    const replies: DecodedReply[] = []
    this.send(request, (reply) => replies.push(reply))
    await this.until(() => replies.length > 0, limitMs)
    return replies[0]
  }

  /** Waits until the condition holds, the connection closes or the time limit expires. */
  until(condition: () => boolean, limitMs: number): Promise<void> {
    return new Promise((resolve) => {
      const stop = (): void => {
        clearTimeout(timer)
        this.waiters.delete(check)
        resolve()
      }
      const check = (): void => (!this.isOpen || condition() ? stop() : undefined)
      // If this process was paused, the timer fires before the socket is read. The immediate runs after that read.
      const timer = setTimeout(() => setImmediate(stop), limitMs)
      this.waiters.add(check)
      check()
    })
  }

  /** Closes the session, if there is one, and then the connection. */
  async end(): Promise<void> {
    if (this.session !== undefined) await this.call({ op: 'closeSession' }, CLOSE_MS)
    this.close()
  }

  /** Without a reason, the client closes the connection. */
  close(reason?: string): void {
    const [oldest] = this.outstanding
    if (this.isOpen && reason !== undefined && oldest !== undefined) this.noteWait(oldest.sentMs)
    this.closure ??= reason ?? 'the client closed the connection'
    clearInterval(this.pings)
    this.socket.destroy()
    for (const check of this.waiters) check()
  }

  private receive(chunk: Uint8Array): void {
    const frames = this.splitter.split(chunk)
    if (isLeft(frames)) return this.reject()
    for (const frame of frames.right) {
      if (!this.isOpen) return
      if (++this.frames > MAX_FRAMES) this.close('the server sent too many frames')
      else if (this.session === undefined) this.receiveSession(frame)
      else this.receiveFrame(frame)
    }
    for (const check of this.waiters) check()
  }

  private receiveSession(frame: Uint8Array): void {
    const response = decodeConnectResponse(frame)
    if (isLeft(response)) return this.reject()
    this.session = response.right
    this.noteWait(this.lastSentMs)
    // Without pings, a short session would expire while another connection waits.
    this.setHeartbeat({ op: 'ping' }, this.timeoutMs / 3)
  }

  private receiveFrame(bytes: Uint8Array): void {
    const frame = decodeFrame(bytes)
    if (frame.kind === 'Undecodable') return this.reject()
    if (frame.kind === 'Event') {
      this.events++
      return this.onUnsolicited(frame)
    }
    const request = this.outstanding.find(({ xid }) => xid === frame.xid)
    if (request === undefined) return this.onUnsolicited({ kind: 'Stray', problem: 'unknown-xid' })
    this.outstanding = this.outstanding.filter((each) => each !== request)
    this.noteWait(request.sentMs)
    request.onReply(frame.decode(request.op))
  }

  private noteWait(sentMs: number): void {
    this.longestWaitMs = Math.max(this.longestWaitMs, performance.now() - sentMs)
  }

  private reject(): void {
    this.onUnsolicited({ kind: 'Stray', problem: 'undecodable' })
    this.close("the response is not in ZooKeeper's client protocol")
  }
}
