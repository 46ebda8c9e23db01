/** Runs work in successive sessions, because a client ends with its session and a service does not. */
import type { Client } from '../api/client.js'
import { LockDeletedError } from '../api/lock.js'
import { isError, ZooKeeperError } from '../error.js'
import { abortSignal, callback, checkArguments, optionsOf } from '../validation.js'
import { nodeClock } from './node-clock.js'

/** Returns a client with a new session, as in `(signal) => connect(hosts, { signal })`. The caller closes it. */
export type OpenSession = (signal: AbortSignal) => Client | Promise<Client>

/** The options of {@link runInSessions}. */
export interface RunInSessionsOptions {
  /** Stops the work, and ends the call. Without it, only an error ends the call. */
  readonly signal?: AbortSignal | undefined
}

/** Each session costs the servers two writes, so work that ends at once must not repeat at once. */
const MIN_INTERVAL_MS = 1000

const SAME_CLIENT = 'open has returned the client of the former session. Call connect inside open'

const SIGNATURE = { open: callback, work: callback, options: optionsOf<RunInSessionsOptions>({ signal: abortSignal }) }

/**
 * Opens a session, runs `work` in it, and closes it. Repeats that until `options.signal` aborts, and then resolves once
 * the work has ended. Runs never overlap, and start at least a second apart.
 *
 * The work's own signal fires at that abort, and when its session ends. A lost connection alone does not fire it.
 *
 * The next run starts if the work returns, or if `open` or the work fails with CONNECTIONLOSS, SESSIONMOVED,
 * REQUESTTIMEOUT, SESSIONEXPIRED or the loss of a lock, also as the `cause` of another error. The work then starts from
 * its beginning, so it must be safe to repeat.
 *
 * @throws any other error of `open` or of the work, such as AUTHFAILED, after closing the session
 */
export const runInSessions = async (
  open: OpenSession,
  work: (client: Client, signal: AbortSignal) => Promise<unknown>,
  options: RunInSessionsOptions = {},
): Promise<void> => {
  checkArguments('runInSessions', SIGNATURE, [open, work, options])
  const { signal: shutdown = new AbortController().signal } = options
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
    await runOnce(openNew, work, shutdown).catch((error: unknown) => {
      if (!isInterruption(error, shutdown)) throw error
    })
    await waitForTime(nextStartMs, shutdown)
  }
}

const runOnce = async (
  open: OpenSession,
  work: Parameters<typeof runInSessions>[1],
  shutdown: AbortSignal,
): Promise<void> => {
  const client = await open(shutdown)
  const run = new AbortController()
  const stop = (): void => run.abort(shutdown.reason)
  shutdown.addEventListener('abort', stop)
  try {
    client.onStateChange((state) => {
      if (state === 'connected' || state === 'connecting') return
      const code = state === 'refused' ? 'AUTHFAILED' : 'SESSIONEXPIRED'
      run.abort(new ZooKeeperError(code, 'unsent', { reason: 'the session has ended' }))
    })
    if (!shutdown.aborted) await work(client, run.signal)
  } catch (error) {
    // A fatal error must not wait for a server.
    if (!isInterruption(error, shutdown)) await client.close()
    throw error
  } finally {
    shutdown.removeEventListener('abort', stop)
    // Without a connection, `close` would leave the session's nodes and locks in the next run's way until the timeout.
    if (client.state === 'connecting') await waitForNextState(client, shutdown)
    await client.close()
  }
}

const waitForTime = (atMs: number, signal: AbortSignal): Promise<void> =>
  waitUnless(signal, (done) => {
    const timer = nodeClock.setTimeout(done, Math.max(0, atMs - nodeClock.nowMs()))
    return () => nodeClock.clearTimeout(timer)
  })

const waitForNextState = (client: Client, signal: AbortSignal): Promise<void> =>
  waitUnless(signal, (done) => {
    const subscription = new AbortController()
    client.onStateChange(done, { signal: subscription.signal })
    return () => subscription.abort()
  })

/** Waits until `start` calls back, or the signal aborts. `start` returns a function that releases its resources. */
const waitUnless = (signal: AbortSignal, start: (done: () => void) => () => void): Promise<void> =>
  new Promise((resolve) => {
    if (signal.aborted) return resolve()
    const done = (): void => {
      release()
      signal.removeEventListener('abort', done)
      resolve()
    }
    const release = start(done)
    signal.addEventListener('abort', done)
  })

/** Ends the search of a cyclic chain of causes. */
const MAX_CAUSES = 10

/** Returns whether the shutdown, the network or the servers have caused the error, rather than the program. */
const isInterruption = (error: unknown, shutdown: AbortSignal, depth = 0): boolean => {
  if (shutdown.aborted && error === shutdown.reason) return true
  if (isError(error, 'CONNECTIONLOSS', 'SESSIONMOVED', 'REQUESTTIMEOUT', 'SESSIONEXPIRED')) return true
  if (error instanceof LockDeletedError) return true
  if (typeof error !== 'object' || error === null || depth === MAX_CAUSES) return false
  if ('cause' in error && error.cause !== undefined) return isInterruption(error.cause, shutdown, depth + 1)
  // Some libraries report an aborted signal without its reason.
  return 'name' in error && error.name === 'AbortError'
}
