/** Tests the client's default clock. fake-timers.test.ts checks that it ignores the fake timers of a test. */
import os from 'node:os'
import { afterEach, expect, it, vi } from 'vitest'
import { nodeClock } from '../../../src/client/node/node-clock.js'

afterEach(() => void vi.restoreAllMocks())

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

it('reports a sleep, but neither a coarse uptime nor a failure to read it', { tags: 'gate' }, async () => {
  const leads = [100, 100.9, undefined, 140]
  vi.spyOn(os, 'uptime').mockImplementation(() => process.uptime() + (leads.shift() ?? expect.fail('not allowed')))
  const { promise, resolve } = Promise.withResolvers<number>()
  const stop = nodeClock.watchSleep?.(resolve)
  expect(Math.round((await promise.finally(stop)) / 1000)).toBe(40)
})
