/** Recent throughput and latency for the charts on the status page. */

/** The charts of the status page show ten minutes. */
export const SAMPLE_COUNT = 120
export const SAMPLE_INTERVAL_MS = 5_000

/** The counter values at one point in time. */
export interface CounterSample {
  /** The sample time on the monotonic clock. */
  readonly atMs: number
  readonly requests: number
  readonly transactions: number
  /** The total latency of all sampled requests. */
  readonly latencyMs: number
  /** The number of requests whose latency was sampled. */
  readonly timed: number
}

/** Per-second rates and average latency between two samples. Unknown values are undefined. */
export interface Rates {
  readonly requests: number | undefined
  readonly transactions: number | undefined
  readonly latencyMs: number | undefined
}

/** Returns the rates between two samples. A rate is undefined if its counter decreased. */
export const ratesBetween = (before: CounterSample, after: CounterSample): Rates => {
  const seconds = (after.atMs - before.atMs) / 1000
  const increaseOf = (name: keyof CounterSample): number | undefined => {
    const difference = after[name] - before[name]
    return difference < 0 ? undefined : difference
  }
  const perSecond = (difference: number | undefined): number | undefined =>
    difference === undefined ? undefined : difference / seconds
  // `timed` counts the requests whose latency was measured, and `latencyMs` is the sum of those latencies.
  const timed = increaseOf('timed')
  const latencyMs = increaseOf('latencyMs')
  return {
    requests: perSecond(increaseOf('requests')),
    transactions: perSecond(increaseOf('transactions')),
    latencyMs: timed === undefined || timed === 0 || latencyMs === undefined ? undefined : latencyMs / timed,
  }
}
