/** The waits of the recipes that outlive a session. Each resolves early when its signal aborts. */
import type { Client } from '../api/client.js'
import { nodeClock } from './node-clock.js'

/** Waits until `nodeClock` shows this time. */
export const waitForTime = (atMs: number, signal: AbortSignal): Promise<void> =>
  waitUnless(signal, (done) => {
    const timer = nodeClock.setTimeout(done, Math.max(0, atMs - nodeClock.nowMs()))
    return () => nodeClock.clearTimeout(timer)
  })

export const waitForNextState = (client: Client, signal: AbortSignal): Promise<void> =>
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
