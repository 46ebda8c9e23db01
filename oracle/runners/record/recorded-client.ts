/** A client that records its requests, responses and watch events. It opens a new session when its session expires. */
import type { ClientOperation, Notice } from '../../../src/client/protocol.js'
import { resultOf } from '../../../model/simulator/clients/result.js'
import type { Operation } from '../../../model/sequential/service.js'
import { show } from '../../../src/core/zxid.js'
import type { Request } from '../../../src/service/request.js'
import type { Reply } from '../../../src/service/response.js'
import type { Address } from '../../../src/shell/network/address.js'
import { ClientSession } from '../../../src/shell/client/session.js'
import type { HistoryEvent } from '../../history/event.js'
import { showSessionId } from '../../../src/service/session.js'
import { historyOperationOf, resultOf as historyResultOf } from '../../history/encode.js'

/** Receives the reply, or undefined if the request was never sent or its outcome is unknown. */
type ReplyCallback = (reply: Reply | undefined) => void

/** The timeouts are short, so that clients detect a lost leader quickly and sessions can expire. */
const CONFIG = { sessionTimeoutMs: 6000, connectTimeoutMs: 2000, reconnectDelayMs: 100, maxPending: 1000 }

export interface RecordedClientOptions {
  readonly servers: readonly Address[]
  /** Appends an event to the client history. */
  readonly write: (event: HistoryEvent) => void
  /** Called when a connection fails. */
  readonly lost: (reason: string) => void
  /** Called when a server violates the client protocol. The client then drops the connection. */
  readonly protocolViolated: (reason: string) => void
}

export class RecordedClient {
  private session: ClientSession<ReplyCallback>
  private name = ''

  constructor(private readonly options: RecordedClientOptions) {
    this.session = this.openSession()
  }

  /** Submits an operation. Resolves to its reply, or to undefined if it was never sent or its outcome is unknown. */
  call(operation: ClientOperation): Promise<Reply | undefined> {
    return new Promise((resolve) => {
      this.session.submit(operation, resolve)
    })
  }

  /** Opens a session whose requests and notices are recorded. */
  private openSession(): ClientSession<ReplyCallback> {
    const { servers } = this.options
    return new ClientSession<ReplyCallback>({
      servers,
      config: CONFIG,
      onSend: (xid, request) => {
        this.recordRequest(xid, request)
      },
      onNotice: (notice) => {
        this.recordNotice(notice)
      },
    })
  }

  private recordRequest(xid: number, request: Request): void {
    const operation = request.op === 'sync' ? ({ op: 'sync' } as const) : historyOperationOf(request as Operation)
    // Internal requests of the client library, such as pings, have reserved negative xids.
    if (xid > 0 && operation !== undefined) this.options.write({ event: 'invoke', session: this.name, xid, operation })
  }

  /**
   * Writes a notice from the client library to the history. A completed request also resolves its `call`, through the
   * callback in `token`. An expired session is replaced.
   */
  private recordNotice(notice: Notice<ReplyCallback>): void {
    const { write, lost, protocolViolated } = this.options
    const session = this.name
    switch (notice.kind) {
      case 'SessionConnected':
        this.name = showSessionId(notice.sessionId)
        return write({ event: 'connected', session: this.name })
      case 'WatchesRestored':
        return write({ event: 'restored', session, zxid: show(notice.zxid) })
      case 'WatchFired':
        return write({ event: 'watch', session, type: notice.notification.type, path: notice.notification.path })
      case 'ConnectionLost':
        return lost(notice.reason)
      case 'ProtocolViolated':
        return protocolViolated(notice.reason)
      case 'SessionEnded':
        if (notice.reason !== 'Expired') return
        write({ event: 'expired', session })
        this.session = this.openSession()
        return
      case 'Completed': {
        const { outcome, token: resolveCall } = notice
        if (outcome.kind === 'Answered') {
          const { reply } = outcome
          write({
            event: 'return',
            session,
            xid: reply.xid,
            zxid: show(reply.zxid),
            result: historyResultOf(resultOf(reply)),
          })
        } else if (outcome.kind === 'Unknown') write({ event: 'unknown', session, xid: outcome.xid })
        // Any other outcome means that the request was never sent, so the history has no `invoke` to complete.
        resolveCall(outcome.kind === 'Answered' ? outcome.reply : undefined)
      }
    }
  }
}
