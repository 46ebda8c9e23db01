/** Measures latency at a fixed rate. Each ensemble runs alone, because breaks would change when it collects garbage. */
import type { Ensemble } from './ensemble.js'
import { awaitLeader, pidsOf } from './ensemble.js'
import { startLoad } from './load-process.js'
import type { Samples } from './metric.js'
import type { BenchOptions } from './options.js'
import { steadySecondsOf } from './options.js'
import { createNodes } from './recovery.js'
import { percentile } from './statistics.js'
import { jobOf } from './under-load.js'
import { cpuUsOf } from './usage.js'

/** Builds a tree, warms the ensemble up at the same rate, and measures. Rejects if a request fails. */
export const measureSteady = async (ensemble: Ensemble, options: BenchOptions): Promise<Samples> => {
  const { progress, rate, stop, warmupSeconds } = options
  await awaitLeader(ensemble, stop)
  await using load = await startLoad(options, jobOf(ensemble, options, 'steady'))
  const runFor = (seconds: number) => load.run({ operation: 'set', operations: Math.ceil(rate * seconds), seconds })
  await createNodes(ensemble, load, options)
  progress.step(`${ensemble.contender.name}: steady load`)
  if (warmupSeconds > 0) await runFor(warmupSeconds)
  const cpuBeforeUs = cpuUsOf(pidsOf(ensemble))
  const { acknowledged, steady } = await runFor(steadySecondsOf(options))
  const cpuUs = cpuUsOf(pidsOf(ensemble)) - cpuBeforeUs
  if (steady === undefined) throw new Error('the load client reported no latencies')
  return {
    steadyWriteP50Ms: sampleAt(steady.writesMs, 0.5),
    steadyWriteP99Ms: sampleAt(steady.writesMs, 0.99),
    steadyWriteP999Ms: sampleAt(steady.writesMs, 0.999),
    steadyReadP50Ms: sampleAt(steady.readsMs, 0.5),
    steadyReadP99Ms: sampleAt(steady.readsMs, 0.99),
    steadyDelayP99Ms: sampleAt(steady.delaysMs, 0.99),
    cpuUsPerSteadyRequest: [cpuUs / acknowledged],
  }
}

const sampleAt = (values: readonly number[], fraction: number): readonly number[] => {
  const value = percentile(values, fraction)
  return value === undefined ? [] : [value]
}
