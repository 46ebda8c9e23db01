/**
 * The client API without sockets or real timers. The test plays the server, and each of its steps resolves once the
 * application has seen the consequences. The protocol's own timer never fires unasked, so no session times out.
 */
import { setImmediate as nextTask } from 'node:timers/promises'
import { ApplicationSession } from '../../../src/client/api/application-session.js'
import type { SessionOptions } from '../../../src/client/api/options.js'
import { protocolConfig } from '../../../src/client/api/options.js'
import { SessionClient } from '../../../src/client/api/session-client.js'
import type { ClientTransport, PendingRequest } from '../../../src/client/api/transport.js'
import { ProtocolClient } from '../../../src/client/client.js'
import { isError } from '../../../src/client/error.js'
import { UNTRUSTED } from '../../../src/core/zxid.js'
import type { ErrorName } from '../../../src/service/error.js'
import type { Request } from '../../../src/service/request.js'
import type { ClientMessage, ResponseBody, WatchEventType } from '../../../src/service/response.js'
import { clientStat, ZERO_STAT } from '../../../src/service/stat.js'
import { connectResponse, replyTo, SESSION } from '../driver.js'

export const STAT = clientStat(ZERO_STAT, 0, 0)
export const DATA: ResponseBody = { op: 'getData', data: null, stat: STAT }

/** A client of the servers `a:1` and `b:1`, with the chroot `/app`. */
export class ScriptedSession {
  readonly session: ApplicationSession
  readonly client: SessionClient
  /** The requests of the current connection that have no response yet. */
  readonly inFlight: { readonly xid: number; readonly request: Request }[] = []
  readonly timers = new Set<{ readonly atMs: number; readonly run: () => void }>()
  /** The errors that no `onError` has handled. */
  readonly reported: unknown[] = []
  private readonly protocol: ProtocolClient<PendingRequest>
  private readonly tasks: (() => void)[] = []
  private nowMs = 0

  constructor(options: SessionOptions = {}) {
    let notify: Parameters<ClientTransport['open']>[0]
    const config = { ...protocolConfig(2), servers: 2, reconnectDelayMs: 0 }
    const protocol = new ProtocolClient<PendingRequest>(
      config,
      () => 0,
      (effect) => {
        if (effect.kind === 'Send') this.inFlight.push(effect)
        else if (effect.kind === 'Connect' || effect.kind === 'Disconnect') this.inFlight.length = 0
        else if (effect.kind !== 'SetTimer' && effect.kind !== 'CancelTimer') notify(effect)
      },
    )
    const transport: ClientTransport = {
      servers: ['a:1', 'b:1'],
      open: (listener) => {
        notify = listener
        return {
          submit: (operation, token) => protocol.dispatch({ kind: 'Submitted', operation, token }),
          withdraw: (token) => protocol.dispatch({ kind: 'Withdrawn', token }),
          retain: () => protocol.dispatch({ kind: 'Retained' }),
          abandon: () => protocol.dispatch({ kind: 'Abandoned' }),
        }
      },
      setTimer: (afterMs, run) => {
        const timer = { atMs: this.nowMs + afterMs, run }
        if (afterMs < Infinity) this.timers.add(timer)
        return () => this.timers.delete(timer)
      },
      defer: (task) => this.tasks.push(task),
      reportError: (error) => this.reported.push(error),
    }
    this.protocol = protocol
    this.session = new ApplicationSession(transport, '/app', options)
    this.client = new SessionClient(this.session)
  }

  get requests(): readonly Request[] {
    return this.inFlight.map(({ request }) => request)
  }

  get ops(): readonly string[] {
    return this.requests.map(({ op }) => op)
  }

  /** Accepts the next connection, and grants the session or reports its expiry. */
  accept(result: 'granted' | 'expired' = 'granted'): Promise<void> {
    this.protocol.dispatch({ kind: 'TimerFired' })
    this.receive(result === 'granted' ? connectResponse(SESSION) : connectResponse(0n, 0))
    return this.settle()
  }

  /** Responds to the oldest requests in one batch. */
  respond(...responses: readonly (ErrorName | ResponseBody)[]): Promise<void> {
    for (const response of responses) {
      const oldest = this.inFlight.shift()
      if (oldest === undefined) throw new Error('no request is in flight')
      this.receive(replyTo(oldest.xid, typeof response === 'string' ? { error: response } : { body: response }))
    }
    return this.settle()
  }

  fire(type: WatchEventType, path: string): Promise<void> {
    this.receive({ kind: 'WatchNotification', type, path, zxid: UNTRUSTED })
    return this.settle()
  }

  disconnect(): Promise<void> {
    this.inFlight.length = 0
    this.protocol.dispatch({ kind: 'Disconnected', connection: this.protocol.connection, reason: 'ECONNRESET' })
    return this.settle()
  }

  async expire(): Promise<void> {
    await this.disconnect()
    await this.accept('expired')
  }

  elapse(ms: number): Promise<void> {
    this.nowMs += ms
    for (const timer of this.timers) if (timer.atMs <= this.nowMs && this.timers.delete(timer)) timer.run()
    return this.settle()
  }

  /** Runs the deferred tasks, each after the promise queue has drained. */
  async settle(): Promise<void> {
    await nextTask()
    while (this.tasks.length > 0) {
      this.tasks.shift()?.()
      await nextTask()
    }
  }

  private receive(message: ClientMessage): void {
    this.protocol.dispatch({ kind: 'Received', connection: this.protocol.connection, message })
  }
}

export const connected = async (options?: SessionOptions): Promise<ScriptedSession> => {
  const script = new ScriptedSession(options)
  await script.accept()
  return script
}

export interface Call {
  /** `pending`, `done`, or the code and the outcome of the error, as in `ABORTED unsent`. */
  status: string
  /** The result or the error. */
  value?: unknown
}

/** Lets a test see the progress of a call without waiting for it. */
export const track = (promise: Promise<unknown>): Readonly<Call> => {
  const call: Call = { status: 'pending' }
  promise.then(
    (value) => Object.assign(call, { status: 'done', value }),
    (value: unknown) =>
      Object.assign(call, { status: isError(value) ? `${value.code} ${value.outcome}` : 'bug', value }),
  )
  return call
}
