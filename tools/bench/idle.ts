/** Measures the cost of sessions that send only pings. */
import type { Ensemble } from './ensemble.js'
import { awaitLeader, pidsOf } from './ensemble.js'
import { startLoad } from './load-process.js'
import type { Samples } from './metric.js'
import type { BenchOptions } from './options.js'
import { jobOf } from './under-load.js'
import { cpuUsOf, largestMiB } from './usage.js'

/** Opens the sessions, waits for the warm-up, and measures. Rejects if a session loses its connection. */
export const measureIdle = async (ensemble: Ensemble, options: BenchOptions): Promise<Samples> => {
  options.progress.step(`${ensemble.contender.name}: idle sessions`)
  await awaitLeader(ensemble, options.stop)
  await using load = await startLoad(options, jobOf(ensemble, options, 'idle'))
  const wait = (seconds: number) => load.run({ operation: 'read', operations: 0, seconds })
  await wait(options.warmupSeconds)
  const cpuBeforeUs = cpuUsOf(pidsOf(ensemble))
  const { seconds } = await wait(options.seconds)
  const cpuUs = cpuUsOf(pidsOf(ensemble)) - cpuBeforeUs
  return { idleCpuMsPerSecond: [cpuUs / 1000 / seconds], idleMiB: [largestMiB(pidsOf(ensemble))] }
}
