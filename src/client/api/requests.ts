/** Wraps requests in promises. When a request fails, its error shows whether it may still have been applied. */
import type { Reply } from '../../service/response.js'
import { encodeClientRequest } from '../../wire/client.js'
import { Writer } from '../../wire/jute.js'
import type { ClientOperation, OperationOutcome } from '../protocol.js'
import { isInterrupted } from '../protocol.js'
import { sizeOf } from '../send-window.js'
import type { ErrorDetails } from '../error.js'
import { ZooKeeperError } from '../error.js'
import type { AbortListeners } from './abort-listeners.js'
import type { RequestOptions, SessionOptions } from './options.js'
import { defaults } from './options.js'
import type { Channel, ClientTransport, PendingRequest } from './transport.js'

/** The session that carries the requests. */
export interface RequestContext {
  readonly transport: ClientTransport
  readonly channel: Channel
  readonly abortListeners: AbortListeners
  /** Removes the chroot from a path. */
  readonly clientPath: (path: string) => string
  /** The error for a request that is submitted after the session has ended. */
  readonly endError: (path: string | undefined) => ZooKeeperError
}

/**
 * A callback that runs exactly once per request, before the request's promise resolves. It also runs for a cancelled
 * request.
 */
export type Completion = (reply: Reply | undefined, isCancelled: boolean) => void

export class Requests {
  private pendingCount = 0
  private pendingBytes = 0

  constructor(
    private readonly context: RequestContext,
    private readonly options: SessionOptions,
  ) {}

  /**
   * Submits a request and resolves to the server's reply, including one that reports an error. Rejects on timeout,
   * abort, connection loss, the end of the session, or too many pending requests.
   */
  send(operation: ClientOperation, options: RequestOptions = {}, complete?: Completion): Promise<Reply> {
    const { transport, channel } = this.context
    const { signal, timeoutMs = this.options.requestTimeoutMs ?? defaults.requestTimeoutMs } = options
    const serverPath = 'path' in operation ? (operation.path ?? undefined) : undefined
    const path = serverPath && this.context.clientPath(serverPath)
    const bytes = sizeOf(operation)
    return new Promise((resolve, reject) => {
      const refusal = this.refusal(bytes, signal, path)
      if (refusal !== undefined) {
        complete?.(undefined, false)
        // Deferred, so that a retry loop cannot starve the connection.
        return transport.defer(() => reject(refusal))
      }
      const onOutcome = (): void => {
        this.pendingCount -= 1
        this.pendingBytes -= bytes
      }
      const caller = { operation, path, signal, timeoutMs, complete, resolve, reject, onOutcome }
      const request = new CancellableRequest(this.context, caller)
      this.pendingCount += 1
      this.pendingBytes += bytes
      channel.submit(operation, request)
    })
  }

  /**
   * Returns an error if the request is already aborted or exceeds a limit on pending requests. A single request may
   * exceed the limits, because it could otherwise never be sent.
   */
  private refusal(bytes: number, signal: AbortSignal | undefined, path?: string): ZooKeeperError | undefined {
    if (signal?.aborted === true) return new ZooKeeperError('ABORTED', 'unsent', { path, cause: signal.reason })
    const { maxPending = defaults.maxPending, maxPendingBytes = defaults.maxPendingBytes } = this.options
    const fits = this.pendingCount < maxPending && this.pendingBytes + bytes <= maxPendingBytes
    if (fits || this.pendingCount === 0) return undefined
    const reason = `the limit of ${maxPending} pending requests or ${maxPendingBytes} pending bytes is reached. Await some requests first`
    return new ZooKeeperError('THROTTLEDOP', 'unsent', { path, reason })
  }
}

/** The options of one request, and the callbacks that report its result. */
interface Caller {
  readonly operation: ClientOperation
  readonly path: string | undefined
  readonly signal: AbortSignal | undefined
  readonly timeoutMs: number
  readonly complete: Completion | undefined
  readonly resolve: (reply: Reply) => void
  readonly reject: (error: ZooKeeperError) => void
  /** Called when the request is no longer pending, before its result is delivered. */
  readonly onOutcome: () => void
}

/** A pending request that a timeout or an abort signal can cancel. */
class CancellableRequest implements PendingRequest {
  private isUnsent = false
  private isCancelled = false
  private readonly cancelTimer: () => void

  /** Starts the timeout and listens for the abort signal. */
  constructor(
    private readonly context: RequestContext,
    private readonly caller: Caller,
  ) {
    const { signal, timeoutMs } = caller
    this.cancelTimer = context.transport.setTimer(timeoutMs, () =>
      this.cancel('REQUESTTIMEOUT', { reason: `no response within ${timeoutMs} ms` }),
    )
    context.abortListeners.add(signal, this.abort)
  }

  /** Records the outcome as soon as it is known. The request can no longer be cancelled. */
  receive(outcome: OperationOutcome): void {
    this.caller.onOutcome()
    this.isUnsent = outcome.kind === 'Unsent'
    this.removeTimerAndListener()
  }

  /** Passes the outcome to the caller. The promise of a cancelled request is already rejected. */
  deliver(outcome: OperationOutcome): void {
    const { complete, operation, path, reject, resolve } = this.caller
    complete?.(outcome.kind === 'Answered' ? outcome.reply : undefined, this.isCancelled)
    if (outcome.kind === 'Answered') return resolve(outcome.reply)
    if (this.isCancelled) return
    if (!isInterrupted(outcome)) return reject(this.context.endError(path))
    if (outcome.kind === 'Unsent') return reject(new ZooKeeperError('CONNECTIONLOSS', 'unsent', { path }))
    reject(new ZooKeeperError('CONNECTIONLOSS', 'unknown', { path, reason: sizeAsCause(operation) }))
  }

  private readonly abort = (): void => this.cancel('ABORTED', { cause: this.caller.signal?.reason })

  /** Rejects the request on timeout or abort. Withdrawing an unsent request calls `receive`, which sets `isUnsent`. */
  private cancel(code: ZooKeeperError['code'], details: ErrorDetails): void {
    const { path, reject } = this.caller
    this.removeTimerAndListener()
    this.isCancelled = true
    this.context.channel.withdraw(this)
    reject(new ZooKeeperError(code, this.isUnsent ? 'unsent' : 'unknown', { path, ...details }))
  }

  private removeTimerAndListener(): void {
    this.cancelTimer()
    this.context.abortListeners.remove(this.caller.signal, this.abort)
  }
}

/** The default of `jute.maxbuffer`. A client cannot ask a server for its value. */
const DEFAULT_MAX_REQUEST_BYTES = 1_048_575
/** The size of a smaller request is an unlikely cause, so mentioning it would mislead. */
const NOTABLE_REQUEST_BYTES = 1024

/** Returns a hint that the request's size may have cost the connection, because a server closes it without a reason. */
const sizeAsCause = (request: ClientOperation): string | undefined => {
  const writer = new Writer()
  encodeClientRequest(writer, { xid: 0, request })
  // The limit does not count the frame's length field.
  const bytes = writer.length - 4
  const remedy = 'send less data, or raise that limit on all servers'
  if (bytes > DEFAULT_MAX_REQUEST_BYTES)
    return `the likely cause is that the request has ${bytes} bytes, and jute.maxbuffer allows ${DEFAULT_MAX_REQUEST_BYTES} by default; ${remedy}`
  return bytes > NOTABLE_REQUEST_BYTES
    ? `if this repeats, check whether the server's jute.maxbuffer is below the request's ${bytes} bytes`
    : undefined
}
