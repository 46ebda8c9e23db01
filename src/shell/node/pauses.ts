/** Measures event loop delays and garbage collection pauses. */
import { PerformanceObserver } from 'node:perf_hooks'
import { Histogram, MILLISECONDS, type Pauses } from '../../admin/meter.js'
import { limits } from '../../configuration/limits.js'

/** The interval for sampling the event loop delay. */
const SAMPLE_INTERVAL_MS = 5 * limits.sliceMs

/** Records pauses in milliseconds until `stop` is called. */
export const measurePauses = (): Pauses & { readonly stop: () => void } => {
  const loopDelays = new Histogram(MILLISECONDS)
  const collections = new Histogram(MILLISECONDS)
  let dueMs = performance.now() + SAMPLE_INTERVAL_MS
  const timer = setInterval(() => {
    const nowMs = performance.now()
    loopDelays.add(Math.max(0, nowMs - dueMs))
    dueMs = nowMs + SAMPLE_INTERVAL_MS
  }, SAMPLE_INTERVAL_MS)
  timer.unref()
  const observer = new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) collections.add(duration)
  })
  observer.observe({ entryTypes: ['gc'] })
  return {
    loopDelays,
    collections,
    stop: () => {
      clearInterval(timer)
      observer.disconnect()
    },
  }
}
