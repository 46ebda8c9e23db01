/** A simulated client. It reconnects after failures and opens a new session when one ends (FWD-4, SESS-3…6). */
import type { ClientOperation, Notice } from '../../../src/client/protocol.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { ErrorName } from '../../../src/service/error.js'
import { errorNameOf } from '../../../src/service/error.js'
import type { Request } from '../../../src/service/request.js'
import type { Call } from '../../../model/consistency/history/history.js'
import type { WorldHooks } from '../world-hooks.js'
import { ClientLog } from './client-log.js'
import type { SessionHost, SessionOptions } from './session.js'
import { SimulatedSession } from './session.js'

/** The environment that all simulated clients share. */
export interface ClientHost extends SessionHost {
  /** The logical clock of the client history. It increases on every call. */
  readonly stamp: () => number
  readonly nextTimeoutMs: SessionOptions<unknown>['nextTimeoutMs']
  readonly attachedHooks: () => readonly WorldHooks[]
  readonly onResponse: (client: string, call: Call) => void
  /** Called with the result of a reconfiguration, which the client history excludes. */
  readonly reconfigured: (client: string, error: ErrorName) => void
}

const SESSION_TIMEOUT_MS = 4000

/** A client immediately connects to `firstServer`. */
export class Client {
  readonly log: ClientLog
  private current: SimulatedSession<ClientOperation>
  /** The operations that never reached a server, so that a retry cannot apply them twice. */
  private unsent: ClientOperation[] = []
  private isConnected = false

  constructor(
    private readonly host: ClientHost,
    private readonly name: string,
    private readonly firstServer: ServerId,
  ) {
    this.log = new ClientLog(host.stamp)
    this.current = this.openSession(firstServer, 0)
  }

  readonly session = (): SimulatedSession<ClientOperation> => this.current

  /** Returns the server that has accepted the client's session, or undefined while the client is not connected. */
  readonly server = (): ServerId | undefined => (this.isConnected ? this.current.server() : undefined)

  /** Queues an operation. Operations are sent in order once a session exists. */
  readonly request = (operation: ClientOperation): void => {
    // The second argument is the token, which the completion notice returns. Here it is the operation itself.
    this.current.submit(operation, operation)
  }

  /** Creates a session that starts connecting to `firstServer` after `afterMs`. */
  private openSession(firstServer: ServerId, afterMs: number): SimulatedSession<ClientOperation> {
    const options = { timeoutMs: SESSION_TIMEOUT_MS, firstServer, sending: this.sending, onNotice: this.onNotice }
    return new SimulatedSession(this.host, { ...options, nextTimeoutMs: this.host.nextTimeoutMs }, afterMs)
  }

  private readonly sending = (xid: number, request: Request): void => {
    this.log.sending(xid, request)
    for (const hooks of this.host.attachedHooks()) hooks.clientSending?.(this.name, request)
  }

  /** Logs a notice from the session, and handles a completed operation or the end of the session. */
  private readonly onNotice = (notice: Notice<ClientOperation>): void => {
    const call = this.log.onNotice(notice)
    if (call !== undefined) this.host.onResponse(this.name, call)
    for (const hooks of this.host.attachedHooks()) hooks.clientNotified?.(this.name, notice, call)
    if (notice.kind === 'SessionConnected') this.isConnected = true
    if (notice.kind === 'ConnectionLost' || notice.kind === 'SessionEnded') this.isConnected = false
    if (notice.kind === 'SessionEnded') this.replaceSession()
    if (notice.kind !== 'Completed') return
    const { token: operation, outcome } = notice
    if (outcome.kind === 'Unsent') this.unsent.push(operation)
    else if (outcome.kind === 'Answered' && operation.op === 'reconfig')
      this.host.reconfigured(this.name, errorNameOf(outcome.reply.error))
  }

  /** Opens a new session on a random server after a short random delay, and resubmits the unsent operations. */
  private replaceSession(): void {
    const { random, servers } = this.host
    const server = servers[random.below(servers.length)] ?? this.firstServer
    this.current = this.openSession(server, random.between(20, 100))
    for (const operation of this.unsent) this.request(operation)
    this.unsent = []
  }
}
