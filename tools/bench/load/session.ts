/** A session of the load client. It reconnects only on request, so a connection loss cannot go unnoticed. */
import type { ClientOperation, Notice } from '../../../src/client/protocol.js'
import type { Address } from '../../../src/addresses/host-port.js'
import { errorCode } from '../../../src/service/error.js'
import type { Reply } from '../../../src/service/response.js'
import { ClientSession } from '../../../src/client/shell/session.js'
import { clientNetwork } from '../../../src/transport/node/network.js'

/**
 * The session needs no limit on pending requests, because the job already enforces one. The delay keeps hundreds of
 * sessions from flooding the servers with connections during an election.
 */
const CONFIG = { reconnectDelayMs: 250, maxPending: Infinity }

/** The callbacks of a session that survives the loss of its connection. */
interface Reconnection {
  readonly onLost: () => void
  /** Called when a server has restored all watches of the session. */
  readonly onRestored: () => void
}

export class Session {
  /** Called for each response, in request order. */
  onReply: (reply: Reply) => void = () => undefined
  /** Called for each watch event. */
  onEvent: (path: string) => void = () => undefined
  /** Called once, when the connection closes or the server violates the protocol. */
  onClose: (reason: string) => void = () => undefined
  /** While this is set, a connection loss makes the session try the next server instead of closing. */
  reconnection: Reconnection | undefined
  private readonly session: ClientSession<undefined>
  private problem: string | undefined

  constructor(
    servers: readonly Address[],
    limitMs: number,
    sessionTimeoutMs: number,
    private readonly onConnected: () => void,
  ) {
    this.session = new ClientSession({
      network: clientNetwork(),
      servers,
      config: { ...CONFIG, connectTimeoutMs: limitMs, sessionTimeoutMs },
      onNotice: (notice) => this.onNotice(notice),
    })
  }

  /** Queues a request. Requests from the same event loop iteration are sent as one batch. */
  send(request: ClientOperation): void {
    this.session.submit(request, undefined)
  }

  /**
   * Sends one request and returns its result. Rejects on connection loss. Do not use it while other requests are
   * outstanding.
   */
  call(request: ClientOperation): Promise<Reply> {
    return new Promise((resolve, reject) => {
      this.onReply = resolve
      this.onClose = (reason) => reject(new Error(reason))
      this.send(request)
    })
  }

  /** Like `call`, but pipelines one or more requests. Also rejects after any error code other than `allowed`. */
  callAll(requests: readonly ClientOperation[], allowed: number = errorCode.OK): Promise<void> {
    return new Promise((resolve, reject) => {
      let answered = 0
      this.onClose = (reason) => reject(new Error(reason))
      this.onReply = ({ error }) => {
        if (error !== errorCode.OK && error !== allowed) reject(new Error(`${requests[answered]?.op}: error ${error}`))
        answered += 1
        if (answered === requests.length) resolve()
      }
      for (const request of requests) this.send(request)
    })
  }

  /** Waits for a watch event and returns its path. Rejects on connection loss. */
  nextEvent(): Promise<string> {
    return new Promise((resolve, reject) => {
      this.onEvent = resolve
      this.onClose = (reason) => reject(new Error(reason))
    })
  }

  destroy(): void {
    this.session.dropConnection()
  }

  /** Passes the client's events to the callbacks. */
  private onNotice(notice: Notice<undefined>): void {
    switch (notice.kind) {
      case 'Completed':
        // A request without a response is reported through `onClose`, when the session ends.
        if (notice.outcome.kind === 'Answered') this.onReply(notice.outcome.reply)
        return
      case 'SessionConnected':
        return this.onConnected()
      case 'ConnectionLost':
        if (this.reconnection !== undefined) return this.reconnection.onLost()
        // Abandoning the session prevents a reconnect. It triggers `SessionEnded`, which reports this original cause.
        this.problem = notice.reason
        return this.session.abandon()
      case 'SessionEnded':
        return this.onClose(this.problem ?? notice.reason)
      case 'WatchFired':
        return this.onEvent(notice.notification.path)
      case 'WatchesRestored':
        return this.reconnection?.onRestored()
      case 'ProtocolViolated':
        return
    }
  }
}

/**
 * Opens a new session. Rejects if the connection fails or takes longer than `limitMs`.
 *
 * @param others the servers to try, in this order, if the session reconnects
 */
export const openSession = (
  address: Address,
  limitMs: number,
  others: readonly Address[] = [],
  sessionTimeoutMs = 40_000,
): Promise<Session> =>
  new Promise((resolve, reject) => {
    const session: Session = new Session([address, ...others], limitMs, sessionTimeoutMs, () => resolve(session))
    session.onClose = (reason) => reject(new Error(`${address.host}:${address.port}: ${reason}`))
  })
