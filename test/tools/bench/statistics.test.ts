/** Tests the aggregation and comparison of samples. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { joinSamples, classifyRatio, summarize } from '../../../tools/bench/metric.js'
import { median, pairedRatios, percentile } from '../../../tools/bench/statistics.js'

const numbers = fc.array(fc.double({ min: 0, max: 1e6, noNaN: true }), { minLength: 1, maxLength: 50 })

describe('percentile', () => {
  it('a percentile is the sample at the nearest rank', () => {
    const hundred = Array.from({ length: 100 }, (_, index) => 100 - index)
    expect(percentile(hundred, 0.5)).toBe(50)
    expect(percentile(hundred, 0.99)).toBe(99)
    expect(percentile(hundred, 1)).toBe(100)
    expect(percentile([7], 0.01)).toBe(7)
    expect(percentile([], 0.5)).toBeUndefined()
  })

  it('at least the requested fraction of the samples lies at or below the percentile', async () => {
    await fc.assert(
      fc.property(numbers, fc.double({ min: 0.01, max: 1, noNaN: true }), (samples, fraction) => {
        const value = percentile(samples, fraction) ?? NaN
        expect(samples).toContain(value)
        const notAbove = samples.filter((sample) => sample <= value).length
        expect(notAbove).toBeGreaterThanOrEqual(fraction * samples.length - 1e-9)
      }),
      { numRuns: 200 },
    )
  })
})

describe('median', () => {
  it('returns the middle value of unsorted samples', () => {
    expect(median([9, 1, 5])).toBe(5)
    expect(median([4, 1, 9, 2])).toBe(3)
    expect(median([])).toBeUndefined()
  })

  it('does not modify its input', () => {
    const samples: readonly number[] = Object.freeze([3, 1, 2])
    expect(median(samples)).toBe(2)
  })
})

describe('samples', () => {
  it('compares the samples of each round with each other, so that drift cancels out', () => {
    expect(pairedRatios([8, 16, 4, 1], [10, 20, 5, 0])).toEqual([0.8, 0.8, 0.8])
  })

  it('merges two rounds and reports the medians', () => {
    const all = joinSamples({ startMs: [5, 1] }, { startMs: [3], failoverMs: [7] })
    expect(summarize(all)).toEqual({ startMs: 3, failoverMs: 7 })
  })
})

describe('verdict', () => {
  it.each([
    ['writesPerSecond', 2, 'better'],
    ['writesPerSecond', 0.5, 'worse'],
    ['failoverMs', 2, 'worse'],
    ['failoverMs', 0.5, 'better'],
    ['failoverMs', 1.02, 'same'],
    ['clientCpuUsPerWrite', 0.1, ''],
  ] as const)('for metric %s, a ratio of %d between the implementations is rated "%s"', (name, ratio, verdict) => {
    expect(classifyRatio(name, ratio)).toBe(verdict)
  })
})
