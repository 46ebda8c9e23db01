/** Tests the client's default clock. fake-timers.test.ts checks that it ignores the fake timers of a test. */
import { expect, it, vi } from 'vitest'
import { nodeClock } from '../../../src/client/node/node-clock.js'

it('counts milliseconds', () => {
  const [beforeS, nowMs, afterS] = [process.uptime(), nodeClock.nowMs(), process.uptime()]
  expect(nowMs).toBeGreaterThanOrEqual(1000 * beforeS)
  expect(nowMs).toBeLessThanOrEqual(1000 * afterS)
})

it('runs a timer unless it is cancelled', async () => {
  const cancelled = vi.fn()
  for (const timer of [nodeClock.setTimeout(cancelled, 1), undefined]) nodeClock.clearTimeout(timer)
  await new Promise<void>((resolve) => nodeClock.setTimeout(() => nodeClock.setImmediate(resolve), 1))
  expect(cancelled).not.toHaveBeenCalled()
})
