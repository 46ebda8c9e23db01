/** Runs work in successive sessions, because a client ends with its session and a service does not. */
import { inspect } from 'node:util'
import type { Client } from '../api/client.js'
import { LockDeletedError } from '../api/lock.js'
import { SessionClient } from '../api/session-client.js'
import { sleep, waitForNextState } from '../api/waits.js'
import { isError, ZooKeeperError } from '../error.js'
import { timerOf } from '../shell/transport.js'
import { abortSignal, callback, checkArguments, optionsOf } from '../validation.js'
import { nodeClock } from './node-clock.js'

/** Returns a client with a new session, as in `(signal) => connect(hosts, { signal })`. The caller closes it. */
export type OpenSession = (signal: AbortSignal) => Client | Promise<Client>

/** The options of {@link runInSessions}. */
export interface RunInSessionsOptions {
  /** Stops the work, and ends the call. Without it, only an error ends the call. */
  readonly signal?: AbortSignal | undefined
  /**
   * Receives each error of `open` or of the work that does not end the call, including one after the abort. Log it, because
   * it may be a wrong certificate or a bug. If the callback throws or rejects, the call emits a warning and continues.
   */
  readonly onRetry?: ((error: unknown) => void) | undefined
}

/** Each session costs the servers two writes, so work that ends at once must not repeat at once. */
const MIN_INTERVAL_MS = 1000

const SAME_CLIENT = 'open has returned the client of the former session. Call connect inside open'

const SIGNATURE = {
  open: callback,
  work: callback,
  options: optionsOf<RunInSessionsOptions>({ signal: abortSignal, onRetry: callback }),
}

/**
 * Opens a session, runs `work` in it, and closes it. Repeats that until `options.signal` aborts, and then resolves once
 * the work has ended. Runs never overlap, and start at least a second apart.
 *
 * The work's own signal fires at that abort, and when its session ends. A lost connection alone does not fire it.
 *
 * The next run starts if the work returns, or if `open` or the work fails with CONNECTIONLOSS, SESSIONMOVED,
 * REQUESTTIMEOUT, SESSIONEXPIRED or an `AbortError` without a cause, also as the `cause` of another error. After the abort,
 * an expiry or the loss of a lock that the run's client held, any error counts as such an interruption. The work then
 * starts from its beginning, so it must be safe to repeat.
 *
 * @throws AUTHFAILED, or any other error of `open` or of the work, after closing the session
 */
export const runInSessions = async (
  open: OpenSession,
  work: (client: Client, signal: AbortSignal) => Promise<unknown>,
  options: RunInSessionsOptions = {},
): Promise<void> => {
  checkArguments('runInSessions', SIGNATURE, [open, work, options])
  const { signal: shutdown = new AbortController().signal, onRetry } = options
  let previous: Client | undefined
  const openNew: OpenSession = async (signal) => {
    const client = await open(signal)
    // Each run with a closed client would fail with SESSIONEXPIRED, and so start the next one.
    if (client === previous) throw new ZooKeeperError('BADARGUMENTS', 'unsent', { reason: SAME_CLIENT })
    previous = client
    return client
  }
  while (!shutdown.aborted) {
    const nextStartMs = nodeClock.nowMs() + MIN_INTERVAL_MS
    await runOnce(openNew, work, shutdown, guarded(onRetry))
    await sleep(timerOf(nodeClock), Math.max(0, nextStartMs - nodeClock.nowMs()), shutdown)
  }
}

/** Returns a function that calls the application's callback, and never throws. */
export const guarded =
  (onRetry: RunInSessionsOptions['onRetry']) =>
  (error: unknown): void => {
    Promise.try(() => onRetry?.(error)).catch((failure: unknown) =>
      process.emitWarning('The option onRetry of zab/client failed.', {
        code: 'ZAB_CALLBACK_FAILED',
        detail: inspect(failure),
      }),
    )
  }

const runOnce = async (
  open: OpenSession,
  work: Parameters<typeof runInSessions>[1],
  shutdown: AbortSignal,
  onRetry: (error: unknown) => void,
): Promise<void> => {
  let client: Client
  try {
    client = await open(shutdown)
  } catch (error) {
    tolerate(error, undefined, shutdown, onRetry)
    return
  }
  const run = new AbortController()
  const stop = (): void => run.abort(shutdown.reason)
  shutdown.addEventListener('abort', stop)
  try {
    client.onStateChange((state) => {
      if (state === 'connected' || state === 'connecting') return
      const code = state === 'refused' ? 'AUTHFAILED' : 'SESSIONEXPIRED'
      run.abort(new ZooKeeperError(code, 'unsent', { reason: 'the session has ended' }))
    })
    if (!shutdown.aborted)
      await Promise.try(work, client, run.signal).catch((error: unknown) => tolerate(error, client, shutdown, onRetry))
  } catch (error) {
    // A fatal error must not wait for a server.
    await client.close()
    throw error
  } finally {
    shutdown.removeEventListener('abort', stop)
    // Without a connection, `close` would leave the session's nodes and locks in the next run's way until the timeout.
    if (client.state === 'connecting') await waitForNextState(client, shutdown)
    await client.close()
  }
}

/** Throws unless the shutdown, the network or the servers may have caused the error. `client` is missing if `open` failed. */
const tolerate = (
  error: unknown,
  client: Client | undefined,
  shutdown: AbortSignal,
  onRetry: (error: unknown) => void,
): void => {
  const causes = causesOf(error)
  // The work has stopped as asked, which is no failure.
  if (shutdown.aborted && causes.includes(shutdown.reason)) return
  if (causes.some((each) => isError(each, 'AUTHFAILED'))) throw error
  if (!causes.some(isInterruption)) {
    if (client?.state === 'refused')
      throw new ZooKeeperError('AUTHFAILED', 'refused', { reason: 'a server has rejected a credential', cause: error })
    // A library may report an aborted signal with any error, so what has happened to the run decides.
    const hasLostLock = client !== undefined && SessionClient.sessionOf(client)?.hasLostLock === true
    if (!shutdown.aborted && client?.state !== 'expired' && !hasLostLock) throw error
  }
  onRetry(error)
}

/** Ends the search of a cyclic chain of causes. */
const MAX_CAUSES = 10

const fieldOf = (error: unknown, name: 'cause' | 'name'): unknown =>
  typeof error === 'object' && error !== null ? Reflect.get(error, name) : undefined

/** Returns the error, its cause, and so on. */
const causesOf = (error: unknown, depth = 0): readonly unknown[] => {
  const cause = fieldOf(error, 'cause')
  return cause === undefined || depth === MAX_CAUSES ? [error] : [error, ...causesOf(cause, depth + 1)]
}

const isInterruption = (error: unknown): boolean =>
  isError(error, 'CONNECTIONLOSS', 'SESSIONMOVED', 'REQUESTTIMEOUT', 'SESSIONEXPIRED') ||
  error instanceof LockDeletedError ||
  (fieldOf(error, 'name') === 'AbortError' && fieldOf(error, 'cause') === undefined)
