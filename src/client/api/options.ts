/** Client options and their defaults. */
import type { ClientConfig } from '../protocol.js'
import type { Rules } from '../validation.js'
import { arrayOf, callback, integer, limit, MAX_INT32, record, text, textOrBytes } from '../validation.js'

/** A secret with which the client authenticates. */
export interface ClientCredential {
  /** The authentication scheme, such as `digest`, or `sasl` for DIGEST-MD5. */
  readonly scheme: string
  /** `user:password` for `digest` and `sasl`. A string is sent as UTF-8. */
  readonly auth: string | Uint8Array
}

/** The options that every operation accepts. */
export interface RequestOptions {
  /**
   * Cancels the pending call with ABORTED. A request that was already sent may still be applied. The signal also removes
   * this call's watcher, even after the call has returned, so use `timeoutMs` to limit only the wait for the response.
   */
  readonly signal?: AbortSignal | undefined
  /** Overrides the client's `requestTimeoutMs`. */
  readonly timeoutMs?: number | undefined
}

/** The options that `zab/client` and `zab/testing` share. An option set to undefined has its default. */
export interface SessionOptions {
  /** The requested session timeout. The server may grant a different value. Default: 30 s. */
  readonly sessionTimeoutMs?: number | undefined
  /** The maximum wait for a response. With Infinity, a request waits until the session ends. Default: 30 s. */
  readonly requestTimeoutMs?: number | undefined
  /** The credentials to send on every new connection, before any other request. */
  readonly credentials?: readonly ClientCredential[] | undefined
  /** The maximum number of pending requests. Further requests fail immediately with THROTTLEDOP. Default: 10,000. */
  readonly maxPending?: number | undefined
  /** The approximate maximum size of all pending requests. Default: 64 MiB. */
  readonly maxPendingBytes?: number | undefined
  /** Called at each change of the client's state, including the first connection. */
  readonly onStateChange?: StateListener | undefined
  /** Called when a connection is lost or an attempt fails. The client then tries the next server. */
  readonly onConnectionLost?: ((server: string, reason: string) => void) | undefined
  /** Receives errors thrown by watchers and listeners. By default `zab/client` emits a warning and `zab/testing` fails the run. */
  readonly onError?: ((error: unknown) => void) | undefined
}

/**
 * The state of a client. It is `connecting` whenever no server is connected, and requests wait during that time. The
 * states `expired`, `refused` (a credential was rejected) and `closed` are final.
 */
export type ClientState = 'connecting' | 'connected' | 'expired' | 'refused' | 'closed'

/** Receives a client's new state. If it throws or rejects, the client calls `onError` and continues. */
export type StateListener = (state: ClientState) => void

export const defaults = {
  sessionTimeoutMs: 30_000,
  connectTimeoutMs: 15_000,
  requestTimeoutMs: 30_000,
  maxPending: 10_000,
  maxPendingBytes: 64 * 1024 * 1024,
} as const

/**
 * The minimum timeout of a connection attempt before a session exists. Without this minimum, requesting a very short
 * session timeout would make every attempt time out.
 */
const MIN_FIRST_ATTEMPT_MS = 1000
/**
 * A silent server leaves only a third of the session timeout. The next attempt gets at most this share of the timeout,
 * so that time remains for another server.
 */
const SHARE_AFTER_SILENCE = 1 / 5
/**
 * No attempt to resume a session gets more than this share of its timeout. Even a single address needs a second attempt,
 * because it may belong to a load balancer.
 */
const MAX_SHARE = 1 / 2

export const sessionRules: Rules<SessionOptions> = {
  sessionTimeoutMs: integer(1, MAX_INT32),
  requestTimeoutMs: limit,
  credentials: arrayOf(record({ scheme: text, auth: textOrBytes })),
  maxPending: limit,
  maxPendingBytes: limit,
  onStateChange: callback,
  onConnectionLost: callback,
  onError: callback,
}

/**
 * Returns the protocol settings for the client API. Connection attempts are kept short, so that the client can try
 * other servers before the session timeout or the connect timeout expires.
 */
export const protocolConfig = (
  servers: number,
  sessionTimeoutMs: number = defaults.sessionTimeoutMs,
  connectTimeoutMs: number = defaults.connectTimeoutMs,
): Omit<ClientConfig, 'servers' | 'reconnectDelayMs'> => ({
  sessionTimeoutMs,
  // Each server gets an equal share of the session timeout. Id 0 means that no session exists yet, so the connect
  // timeout applies too.
  connectTimeoutMs: ({ id, timeoutMs }, followsSilence) =>
    Math.ceil(
      id === 0n
        ? Math.max(MIN_FIRST_ATTEMPT_MS, Math.min(timeoutMs, connectTimeoutMs) / servers)
        : Math.min(timeoutMs / servers, timeoutMs * (followsSilence ? SHARE_AFTER_SILENCE : MAX_SHARE)),
    ),
  expiresLocally: true,
  countsFromSending: true,
  // The `Requests` class already limits the application's requests. Internal cleanup requests must never be throttled.
  maxPending: Infinity,
})
