/** The waits of the recipes. Each resolves early when its signal aborts, and leaves no timer or listener behind. */
import { AbortListeners } from './abort-listeners.js'
import type { Client } from './client.js'
import type { ClientTransport } from './transport.js'

/** @param listeners those of a session, if many waits may share the signal */
export const sleep = (
  setTimer: ClientTransport['setTimer'],
  delayMs: number,
  signal?: AbortSignal,
  listeners?: AbortListeners,
): Promise<void> => waitFor((done) => setTimer(delayMs, done), signal, listeners)

export const waitForNextState = (client: Client, signal: AbortSignal): Promise<void> =>
  waitFor((done) => {
    const subscription = new AbortController()
    client.onStateChange(done, { signal: subscription.signal })
    return () => subscription.abort()
  }, signal)

/** Waits until `start` calls back, or the signal aborts. `start` returns a function that releases its resources. */
const waitFor = (
  start: (done: () => void) => () => void,
  signal: AbortSignal | undefined,
  listeners = new AbortListeners(),
): Promise<void> =>
  new Promise((resolve) => {
    if (signal?.aborted === true) return resolve()
    const done = (): void => {
      release()
      listeners.remove(signal, done)
      resolve()
    }
    const release = start(done)
    listeners.add(signal, done)
  })
