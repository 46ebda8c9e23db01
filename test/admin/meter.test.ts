// Compares a meter with statistics computed directly from its input.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { Histogram, Meter } from '../../src/admin/meter.js'

it('tracks count, sum, minimum, maximum, last value and percentiles', async () => {
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 0, max: 1000 }), { minLength: 1, maxLength: 50 }), (values) => {
      const meter = new Meter(20)
      for (const value of values) meter.add(value)
      const sum = values.reduce((total, value) => total + value, 0)
      expect(meter).toMatchObject({
        ...{ count: values.length, sum, min: Math.min(...values), max: Math.max(...values), last: values.at(-1) },
      })
      expect(meter.average).toBe(sum / values.length)
      const recent = values.slice(-20).toSorted((one, other) => one - other)
      expect(meter.percentile(50)).toBe(recent[Math.ceil(recent.length / 2) - 1])
      expect(meter.percentile(100)).toBe(recent.at(-1))
    }),
  )
})

it('reports zeros initially and after a reset', () => {
  const meter = new Meter()
  const fresh = { count: 0, sum: 0, min: 0, max: 0, last: 0 }
  expect(meter).toMatchObject(fresh)
  meter.add(5)
  meter.reset()
  expect(meter).toMatchObject(fresh)
  expect([meter.average, meter.percentile(99)]).toEqual([0, 0])
})

it('counts each value in the lowest bucket that can hold it', () => {
  const histogram = new Histogram([1, 10])
  for (const value of [0, 1, 1.5, 10, 11, 1000]) histogram.add(value)
  expect(Array.from(histogram.counts)).toEqual([2, 2, 2])
  expect(histogram.sum).toBe(1023.5)
})

it('keeps its counts when the meter is reset', () => {
  const meter = new Meter(0, [1])
  meter.add(2)
  meter.reset()
  meter.add(1)
  expect(meter).toMatchObject({ count: 1, sum: 1 })
  expect(Array.from(meter.distribution?.counts ?? [])).toEqual([1, 1])
  expect(new Meter().distribution).toBeUndefined()
})
