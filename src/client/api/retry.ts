/** The steps that recipes share to continue after a failed request. */
import { isError } from '../error.js'
import type { ZooKeeperError } from '../error.js'
import type { ApplicationSession } from './application-session.js'
import type { Client } from './client.js'
import { isTransient, RETRY_MS } from './follow.js'
import { operation } from './operation.js'
import type { RequestOptions } from './options.js'

/** Repeats an action, after a pause, until it succeeds or fails for a reason that is not transient. */
export const retry = async <A>(action: () => Promise<A>, wait: () => Promise<void>): Promise<A> => {
  for (;;) {
    try {
      return await action()
    } catch (error) {
      if (!isTransient(error)) throw error
    }
    await wait()
  }
}

/** Waits before a retry, but not beyond the signal. */
export const pause = ({ abortListeners, transport }: ApplicationSession, signal?: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    const end = (): void => {
      cancelTimer()
      abortListeners.remove(signal, end)
      resolve()
    }
    const cancelTimer = transport.setTimer(RETRY_MS, end)
    abortListeners.add(signal, end)
    if (signal?.aborted === true) end()
  })

/**
 * Resolves once no earlier write of the session is in flight, even on an old connection. The response to a later write,
 * even an error, proves that. `sync` would not suffice, because Apache ZooKeeper's leader treats it as a read.
 */
export const flushWrites = async (client: Client, path: string, options: RequestOptions): Promise<void> => {
  await client.multi([operation.check(path)], options).catch(ignoring('NONODE', 'NOAUTH'))
}

/** Returns a rejection handler that swallows errors with these codes. */
export const ignoring =
  (...codes: readonly ZooKeeperError['code'][]) =>
  (error: unknown): undefined => {
    if (!isError(error) || !codes.includes(error.code)) throw error
  }
