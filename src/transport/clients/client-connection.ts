/**
 * One client. It splits the input into a four-letter word or into frames, and turns the frames that its throttle
 * releases into server events. It also performs the server's effects on this client.
 *
 * Invariants:
 * - The server learns of the connection only with its session request. ClientOpened precedes every other event.
 * - ClientClosed follows ClientOpened, unless the server itself has closed the connection.
 */
import * as E from 'fp-ts/lib/Either.js'
import { ConnectionStatistics } from '../../admin/client-statistics.js'
import { ARGUMENT_BYTES, TELNET_CLOSE, wordOf } from '../../admin/four-letter-words.js'
import type { ConnectionView } from '../../admin/view.js'
import { assert } from '../../host/runtime/assert.js'
import { problemOf } from '../../host/runtime/problem.js'
import type { TlsPeer } from '../../host/transport.js'
import type { ConnectionId, Now } from '../../server/event.js'
import type { Reason } from '../../server/reason.js'
import { errorCode } from '../../service/error.js'
import type { ClientMessage } from '../../service/response.js'
import { type SessionId, showSessionId } from '../../service/session.js'
import { decodeClientRequest, decodeConnectRequest } from '../../wire/client.js'
import type { WireError } from '../../wire/error.js'
import { FrameSplitter, PREFIX_BYTES } from '../../wire/frame.js'
import { type Connection, isLoss, malformed } from '../connection.js'
import { ResponseWriter } from './response-writer.js'
import type { Shared } from './shared.js'
import { isPing, opcodeOf, Throttle } from './throttle.js'

export class ClientConnection {
  readonly statistics: ConnectionStatistics
  /** True from ClientOpened until the server closes the connection. */
  isKnownToServer = false
  /** True once the server has responded to the session request. */
  hasSession = false
  private splitter: FrameSplitter
  private readonly throttle: Throttle
  private readonly responses: ResponseWriter
  private readonly establishedAtMs: number
  /** The event loop turn of the last ClientHeld event. */
  private heldTurn: Now | undefined
  private wasDenied = false
  /** True while a ClientReady event waits for the output to drain. */
  private isReadyPending = false

  constructor(
    private readonly id: ConnectionId,
    readonly connection: Connection,
    private readonly tlsPeer: TlsPeer | undefined,
    private readonly shared: Shared,
  ) {
    const { dispatch, limits, maxFrameBytes, statistics, turn } = shared
    this.statistics = new ConnectionStatistics(statistics, () => turn.now().monotonicMs)
    this.splitter = new FrameSplitter(maxFrameBytes, Math.min(maxFrameBytes, limits.sliceBytes))
    this.throttle = new Throttle(connection, this, shared)
    this.responses = new ResponseWriter(connection, shared)
    this.establishedAtMs = turn.now().wallMs
    connection.name = `client ${connection.remote}`
    connection.explain = (reason) => this.explain(reason)
    const limit = ['sessionlessTimeoutMs', limits.sessionlessTimeoutMs] as const
    connection.setDeadline(limits.sessionlessTimeoutMs, () => connection.close({ code: 'handshake_timeout', limit }))
    connection.readPrefix((bytes) => this.readPrefix(bytes))
    connection.onDrain = () => this.handleDrain()
    connection.socket.allowHalfOpen = true
    connection.onInputEnd = (reason) => this.throttle.endInput(reason)
    connection.onClose = () => {
      this.release()
      this.responses.release()
      if (this.isKnownToServer) dispatch({ kind: 'ClientClosed', connection: id })
    }
  }

  get pendingBytes(): number {
    return this.splitter.pending
  }

  // --- Effects of the server

  send(message: ClientMessage): void {
    const { connection } = this
    const { clientOutputBytes } = this.shared.buffers
    if (connection.unsentBytes > clientOutputBytes)
      connection.close({ code: 'output_unread', limit: ['clientOutputBytes', clientOutputBytes] })
    if (!connection.isOpen) return
    this.statistics.recordSent(message)
    if (message.kind === 'Reply' && message.error === errorCode.NOAUTH) this.reportDenial()
    if (message.kind === 'ConnectResponse') this.startSession(message.sessionId)
    else this.reportIfHeld()
    this.responses.write(message)
  }

  /**
   * Tells the server that it leaves this client's pings unread, so that the session does not expire while the client
   * believes that it is connected (SESS-7.7). A client that does not read its messages has caused the pause itself.
   */
  private reportIfHeld(): void {
    const { dispatch, turn } = this.shared
    if (!this.throttle.isHeld || this.connection.isCongested || this.heldTurn === turn.now()) return
    this.heldTurn = turn.now()
    dispatch({ kind: 'ClientHeld', connection: this.id })
  }

  /** Logs the connection's first NOAUTH. This is the only trace of a wrong `digest` password. */
  private reportDenial(): void {
    if (this.wasDenied) return
    this.wasDenied = true
    this.shared.log.info(`${this.connection.name} got NOAUTH. Check its credentials and the ACL`, 'client.denied')
  }

  pause(): void {
    this.throttle.pause()
  }

  resume(): void {
    this.throttle.resume()
  }

  /** Dispatches ClientReady in a later time slice, once the output has drained. */
  continue(): void {
    this.isReadyPending = false
    this.shared.turn.later(() => {
      if (!this.connection.isOpen) return
      // If the client is still behind, `handleDrain` calls this method again.
      this.isReadyPending = this.connection.isCongested
      if (!this.isReadyPending) this.shared.dispatch({ kind: 'ClientReady', connection: this.id })
    })
  }

  end(reason: Reason): void {
    this.isKnownToServer = false
    this.connection.end(reason)
    this.release()
  }

  private release(): void {
    this.throttle.release()
    this.splitter = new FrameSplitter(0)
    this.shared.active.delete(this.connection)
  }

  private handleDrain(): void {
    this.shared.active.add(this.connection)
    if (this.isReadyPending && !this.connection.isCongested) this.continue()
    if (this.throttle.frames.length > 0) this.throttle.dispatchFrames()
  }

  // --- Input

  /** The first four bytes are either a four-letter word or the length of a frame. */
  private readPrefix(bytes: Buffer): void {
    const { connection, splitter } = this
    if (bytes.length < PREFIX_BYTES) return
    const code = bytes.readUint32BE()
    if (code === TELNET_CLOSE) return connection.close({ code: 'completed' })
    const word = wordOf(code)
    if (word === undefined)
      return connection.readMessages(
        (chunk) => splitter.split(chunk),
        (frames, chunkBytes) => this.throttle.push(frames, chunkBytes),
        bytes,
        (error) => this.explainFrame(error),
      )
    // Only `stmk` has an argument. Wait until it has arrived.
    if (word === 'stmk' && bytes.length < PREFIX_BYTES + ARGUMENT_BYTES) return
    this.statistics.recordReceived(PREFIX_BYTES)
    connection.stream(this.responses.respondTo(word, word === 'stmk' ? bytes.readBigInt64BE(PREFIX_BYTES) : 0n))
    connection.end({ code: 'completed' })
  }

  /** Adds what only the port knows: whether the client had stopped sending or reading. */
  private explain(reason: Reason): Reason {
    const { connection } = this
    const { allowanceTurn } = this.throttle
    // A TCP health check sends no data.
    if (isLoss(reason) && connection.socket.bytesRead === 0) return { code: 'completed' }
    if (allowanceTurn === undefined || !(isLoss(reason) || reason.code === 'session_gone')) return reason
    const idleMs = Math.round(performance.now() - allowanceTurn.monotonicMs)
    const facts = `the last request or ping was read ${idleMs} ms ago, and ${connection.unsentBytes} bytes wait for the client to read`
    return { ...reason, detail: reason.detail === undefined ? facts : `${reason.detail}; ${facts}` }
  }

  /** Explains an invalid frame. Before the session request, a huge length is probably the start of another protocol. */
  private explainFrame(error: WireError): Reason {
    if (error.length === undefined) return malformed(error)
    if (!this.isKnownToServer)
      return { code: 'protocol_error', detail: `a session request of ${error.length} bytes. It may be TLS or HTTP` }
    const limit = ['jute.maxbuffer', this.shared.maxFrameBytes, 'bytes'] as const
    return { code: 'request_too_large', limit, detail: `it has ${error.length} bytes` }
  }

  private startSession(id: SessionId): void {
    this.hasSession = true
    this.nameSession(id)
  }

  private nameSession(id: SessionId): void {
    if (id !== 0n) this.connection.name = `client ${this.connection.remote} of session ${showSessionId(id)}`
  }

  /** Dispatches a frame that has left the queue. */
  dispatchFrame(frame: Uint8Array): void {
    this.statistics.recordReceived(PREFIX_BYTES + frame.length)
    if (this.isKnownToServer) this.dispatchRequest(frame)
    else this.dispatchConnect(frame)
  }

  /** Handles the first frame, which requests a session. Only now does the server learn of the connection. */
  private dispatchConnect(frame: Uint8Array): void {
    const { connection, id, shared } = this
    const request = this.decode(decodeConnectRequest, frame)
    if (request === undefined) return
    this.nameSession(request.sessionId)
    connection.clearDeadline()
    this.isKnownToServer = true
    // Session id 0 requests a new session.
    this.statistics.recordSessionRequest(request.sessionId === 0n)
    const subject = this.tlsPeer?.subject()
    shared.dispatch({ kind: 'ClientOpened', connection: id, address: connection.host, subject })
    shared.dispatch({ kind: 'ClientConnect', connection: id, request })
  }

  /** Decodes a request, starts measuring its latency and passes it to the server. */
  private dispatchRequest(frame: Uint8Array): void {
    const request = this.decode(decodeClientRequest, frame)
    if (request === undefined) return
    assert(
      this.connection.isOpen && (!this.throttle.isPausedByServer || isPing(frame)),
      'a paused client sends only pings',
    )
    this.statistics.recordRequest(request.xid, opcodeOf(frame))
    this.shared.dispatch({ kind: 'ClientRequested', connection: this.id, request, bytes: frame.length })
  }

  /** Decodes a frame or closes the connection. An exception, such as an oversized string, affects only this client. */
  private decode<A>(decode: (frame: Uint8Array) => E.Either<WireError, A>, frame: Uint8Array): A | undefined {
    try {
      const decoded = decode(frame)
      if (E.isRight(decoded)) return decoded.right
      this.connection.close(malformed(decoded.left))
    } catch (error) {
      this.connection.close({ code: 'protocol_error', detail: problemOf(error) })
    }
    return undefined
  }

  /** Returns the connection's state and statistics for admin commands. */
  view(): ConnectionView {
    const { connection, establishedAtMs, id } = this
    const { last, latency, received, sent } = this.statistics
    return {
      id,
      remote: connection.remote,
      isSecure: this.tlsPeer !== undefined,
      paused: this.throttle.isPausedByServer || !connection.isOpen || connection.isCongested,
      outstanding: this.throttle.frames.length,
      received,
      sent,
      establishedAtMs,
      lastReceivedAtMs: this.throttle.allowanceTurn?.monotonicMs,
      last,
      latency,
    }
  }
}
