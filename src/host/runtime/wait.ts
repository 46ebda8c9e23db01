/** Waits with a time limit, which leave no timer behind. */
import { globalClock } from './clock.js'

/** Calls `begin`, and resolves when it calls `done` or after `ms`, whichever comes first. */
export const waitAtMost = (ms: number, begin: (done: () => void) => void, clock = globalClock): Promise<void> =>
  new Promise((resolve) => {
    const timer = clock.setTimeout(resolve, ms)
    begin(() => {
      clock.clearTimeout(timer)
      resolve()
    })
  })

/** Resolves after `ms`. Unlike `node:timers/promises`, it follows simulated time. */
export const sleep = (ms: number): Promise<void> => waitAtMost(ms, () => undefined)
