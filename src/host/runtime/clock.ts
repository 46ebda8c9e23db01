/** Timers and a monotonic clock, for code that `zab/client` uses, because that client must not use the global ones. */

export interface Clock {
  readonly nowMs: () => number
  readonly setTimeout: (run: () => void, afterMs: number) => NodeJS.Timeout
  readonly clearTimeout: (timer: NodeJS.Timeout | undefined) => void
  readonly setImmediate: (run: () => void) => unknown
  /**
   * Reports each sleep of the machine soon after it wakes, because `nowMs` and the timers may have stood still. Returns a
   * function that ends the reports. A clock that misses no time omits this.
   */
  readonly watchSleep?: (onWake: (missedMs: number) => void) => () => void
}

/** Looks up the global functions at each call, so that simulated time can replace them. */
export const globalClock: Clock = {
  nowMs: () => performance.now(),
  setTimeout: (run, afterMs) => setTimeout(run, afterMs),
  clearTimeout: (timer) => clearTimeout(timer),
  setImmediate: (run) => setImmediate(run),
}
