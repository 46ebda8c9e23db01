/** Summary statistics for repeated measurements, such as request latency. */

/** A Prometheus-style histogram. Unlike percentiles, histograms can be aggregated across servers. */
export interface Distribution {
  /** Inclusive upper bounds in ascending order. An additional bucket holds all larger values. */
  readonly bounds: readonly number[]
  /** The number of values in each bucket. Has one more entry than `bounds`. */
  readonly counts: ArrayLike<number>
  readonly sum: number
}

export class Histogram implements Distribution {
  /** The bucket counts, followed by the sum. A typed array avoids allocation in `add`. */
  private readonly numbers: Float64Array

  constructor(readonly bounds: readonly number[]) {
    this.numbers = new Float64Array(bounds.length + 2)
  }

  /** Counts the value in the first bucket whose bound is not below it, and adds it to the sum. */
  add(value: number): void {
    const { bounds, numbers } = this
    let bucket = 0
    while (bucket < bounds.length && value > (bounds[bucket] ?? Infinity)) bucket += 1
    numbers[bucket] = (numbers[bucket] ?? 0) + 1
    const last = numbers.length - 1
    numbers[last] = (numbers[last] ?? 0) + value
  }

  get counts(): ArrayLike<number> {
    return this.numbers.subarray(0, -1)
  }

  get sum(): number {
    return this.numbers.at(-1) ?? 0
  }
}

/** Bucket bounds in milliseconds, ranging from a fast read to a session timeout. */
export const MILLISECONDS: readonly number[] = [
  0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000,
]

export interface Measurements {
  readonly count: number
  readonly sum: number
  /** 0 until the first measurement. */
  readonly min: number
  readonly max: number
  readonly last: number
  readonly average: number
  /** Returns the nearest-rank percentile of the recent values. */
  readonly percentile: (percent: number) => number
  /** A histogram of all values since startup. It is never reset, because Prometheus treats a decrease as a restart. */
  readonly distribution?: Distribution | undefined
}

/** The default number of recent values kept for percentiles. */
const KEPT = 1024

export class Meter implements Measurements {
  count = 0
  sum = 0
  min = 0
  max = 0
  last = 0
  readonly distribution: Histogram | undefined
  private recent: number[] = []

  /**
   * @param kept the number of recent values to keep, or 0 to disable percentiles
   * @param bounds the histogram's bucket bounds, or undefined to disable the histogram
   */
  constructor(
    private readonly kept = KEPT,
    bounds?: readonly number[],
  ) {
    this.distribution = bounds === undefined ? undefined : new Histogram(bounds)
  }

  /** Records one measurement. `recent` is a ring buffer of the last `kept` values. */
  add(value: number): void {
    this.min = this.count === 0 ? value : Math.min(this.min, value)
    this.max = this.count === 0 ? value : Math.max(this.max, value)
    this.last = value
    this.sum += value
    if (this.kept > 0) this.recent[this.count % this.kept] = value
    this.count += 1
    this.distribution?.add(value)
  }

  reset(): void {
    this.count = this.sum = this.min = this.max = this.last = 0
    this.recent = []
  }

  get average(): number {
    return this.count === 0 ? 0 : this.sum / this.count
  }

  percentile(percent: number): number {
    const sorted = this.recent.toSorted((one, other) => one - other)
    return sorted[Math.max(0, Math.ceil((percent / 100) * sorted.length) - 1)] ?? 0
  }
}

/** Event loop delays and garbage collection pauses, in milliseconds. */
export interface Pauses {
  readonly loopDelays: Distribution
  readonly collections: Distribution
}

/** The largest value since the last call to `take`. */
export class Peak {
  private value = 0

  add(value: number): void {
    if (value > this.value) this.value = value
  }

  take(): number {
    const { value } = this
    this.value = 0
    return value
  }
}
