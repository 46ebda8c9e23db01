// Tests that a blocked event loop and garbage collections are recorded.
import { expect, it, vi } from 'vitest'
import type { Distribution } from '../../../src/admin/meter.js'
import { limits } from '../../../src/configuration/limits.js'
import { measurePauses } from '../../../src/shell/node/pauses.js'
import { untilTrue } from '../../support/wait.js'
import { useFakeClock } from '../../transport/fake-socket.js'

const HELD_MS = 60

/** Counts the values in buckets whose lower bound is at least `ms`. */
const countFrom = ({ bounds, counts }: Distribution, ms: number): number =>
  Array.from(counts).reduce((sum, count, group) => ((bounds[group - 1] ?? 0) >= ms ? sum + count : sum), 0)

it('measures event loop delay and garbage collection time', async () => {
  const { collections, loopDelays, stop } = measurePauses()
  const endMs = performance.now() + 5 * limits.sliceMs + HELD_MS
  let held: readonly number[] = []
  while (performance.now() < endMs) held = [...held, performance.now()].slice(-1000)
  await untilTrue('the delay is counted', () => countFrom(loopDelays, 50) > 0)
  await untilTrue('a collection is counted', () => countFrom(collections, 0) > 0)
  stop()
  expect(loopDelays.sum).toBeGreaterThan(50)
})

it('records no delay while its timer is on time, and nothing after its stop', () => {
  useFakeClock()
  const { loopDelays, stop } = measurePauses()
  for (let count = 0; count < 3; count += 1) vi.advanceTimersToNextTimer()
  stop()
  expect([countFrom(loopDelays, 0), loopDelays.sum, vi.getTimerCount()]).toEqual([3, 0, 0])
})
