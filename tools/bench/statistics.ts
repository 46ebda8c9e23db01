/** Percentiles, medians and ratios. */

/** Returns the nearest-rank percentile, or undefined if there are no samples. `fraction` is between 0 and 1. */
export const percentile = (samples: readonly number[], fraction: number): number | undefined => {
  const sorted = samples.toSorted((first, second) => first - second)
  return sorted[Math.max(0, Math.ceil(fraction * sorted.length) - 1)]
}

/** Returns the median, or undefined if there are no samples. For an even count, averages the two middle samples. */
export const median = (samples: readonly number[]): number | undefined => {
  const sorted = samples.toSorted((first, second) => first - second)
  const upper = sorted[Math.floor(sorted.length / 2)]
  const lower = sorted[Math.floor((sorted.length - 1) / 2)]
  return upper === undefined || lower === undefined ? undefined : (lower + upper) / 2
}

/** Divides each sample by the one that was measured beside it, which cancels drift. Omits divisions by zero. */
export const pairedRatios = (samples: readonly number[], others: readonly number[]): readonly number[] =>
  samples.map((sample, index) => sample / (others[index] ?? 0)).filter(Number.isFinite)
