/** The recipes' retry policy: which failures to repeat, after which pause, and how often. */
import { isError, ZooKeeperError } from '../error.js'
import type { ApplicationSession } from './application-session.js'
import type { Client } from './client.js'
import { operation } from './operation.js'
import type { RequestOptions } from './options.js'
import { sleep } from './waits.js'

/** The pause after a request that failed for a transient reason. */
export const RETRY_MS = 100

/** Returns whether a later attempt of the failed request can succeed in the same session. */
export const isTransient = (error: unknown): boolean => isError(error, 'CONNECTIONLOSS', 'SESSIONMOVED', 'THROTTLEDOP')

/** Repeats an action, after a pause, until it succeeds or fails for a reason that is not transient. */
export const retry = async <A>(action: () => Promise<A>, wait: (error: unknown) => Promise<void>): Promise<A> => {
  for (;;) {
    try {
      return await action()
    } catch (error) {
      if (!isTransient(error)) throw error
      await wait(error)
    }
  }
}

/** Waits before a retry, but not beyond the signal. */
export const pause = ({ abortListeners, transport }: ApplicationSession, signal?: AbortSignal): Promise<void> =>
  sleep(transport.setTimer, RETRY_MS, signal, abortListeners)

/**
 * Resolves once no earlier write of the session is in flight, even on an old connection. The response to a later write,
 * even an error, proves that. `sync` would not suffice, because Apache ZooKeeper's leader treats it as a read.
 */
export const flushWrites = async (client: Client, path: string, options: RequestOptions): Promise<void> => {
  await client.multi([operation.check(path)], options).catch(ignoring('NONODE', 'NOAUTH'))
}

/** Returns whether the size of a request may have cost its connection. Only then does its error have a reason. */
export const mayBeOversized = (error: unknown): error is ZooKeeperError =>
  isError(error, 'CONNECTIONLOSS') && error.reason !== undefined

/** A server drops the connection after each request above its size limit, so such a write must not repeat forever. */
export const MAX_LOST_WRITES = 10

/**
 * Returns the error for a large write that was lost `MAX_LOST_WRITES` times, although `flushWrites` succeeded after each
 * loss. Its code is not CONNECTIONLOSS, because the caller's own loop would then repeat the write.
 */
export const oversizedError = ({ path, reason }: ZooKeeperError): ZooKeeperError =>
  new ZooKeeperError('BADARGUMENTS', 'refused', {
    path,
    reason: `the connection broke at each of ${MAX_LOST_WRITES} attempts to write the node; ${reason}`,
  })

/** Returns a rejection handler that swallows errors with these codes. */
export const ignoring =
  (...codes: readonly ZooKeeperError['code'][]) =>
  (error: unknown): undefined => {
    if (!isError(error) || !codes.includes(error.code)) throw error
  }
