/** One session of the load client: src/client's, but it ends with its connection. What is lost counts; it is not made up for. */
import type { Notice } from '../../../src/client/effect.js'
import type { ClientOperation } from '../../../src/client/operation.js'
import type { Zxid } from '../../../src/core/zxid.js'
import type { Address } from '../../../src/shell/configuration/start-configuration.js'
import { ClientSession } from '../../../src/shell/client/session.js'

/** How many requests are pending, the job says. */
const CONFIG = { sessionTimeoutMs: 40_000, reconnectDelayMs: 0, maximumPending: Infinity }

/** `error`: ZooKeeper's code, 0 for none. */
export type OnReply = (error: number, zxid: Zxid) => void

export class Session {
  /** Called for each answer, in the order of the requests. */
  onReply: OnReply = () => undefined
  /** Called once, when the connection is gone or says what it must not. */
  onClose: (reason: string) => void = () => undefined
  private readonly session: ClientSession<undefined>
  private problem: string | undefined

  constructor(
    address: Address,
    limitMs: number,
    private readonly onBegin: () => void,
  ) {
    this.session = new ClientSession({
      servers: [address],
      config: { ...CONFIG, connectTimeoutMs: limitMs },
      told: (notice) => this.told(notice),
    })
  }

  /** All that one turn of the event loop asks for goes out together. */
  ask(request: ClientOperation): void {
    this.session.submit(request, undefined)
  }

  /** A single request. Rejects when the connection is lost first. Not to be mixed with `ask`. */
  call(request: ClientOperation): Promise<{ readonly error: number; readonly zxid: Zxid }> {
    return new Promise((resolve, reject) => {
      this.onReply = (error, zxid) => resolve({ error, zxid })
      this.onClose = (reason) => reject(new Error(reason))
      this.ask(request)
    })
  }

  destroy(): void {
    this.session.breakOff()
  }

  private told(notice: Notice<undefined>): void {
    switch (notice.kind) {
      case 'Completed':
        if (notice.outcome.kind === 'Answered') this.onReply(notice.outcome.reply.error, notice.outcome.reply.zxid)
        return
      case 'SessionConnected':
        return this.onBegin()
      case 'ConnectionLost':
        this.problem = notice.reason
        return this.session.abandon()
      case 'SessionEnded':
        return this.onClose(this.problem ?? notice.reason)
      case 'WatchFired':
      case 'WatchesRestored':
      case 'ProtocolViolated':
        return
    }
  }
}

/** Connects, and waits for a new session. Rejects with the reason, at the latest after `limitMs`. */
export const openSession = (address: Address, limitMs: number): Promise<Session> =>
  new Promise((resolve, reject) => {
    const session: Session = new Session(address, limitMs, () => resolve(session))
    session.onClose = (reason) => reject(new Error(`${address.host}:${address.port}: ${reason}`))
  })
