/**
 * Runs one benchmark round for one implementation.
 *
 * A *contender* is a server implementation. A *phase* is one kind of measurement, such as `writes` or `failover`.
 */
import path from 'node:path'
import type { Ensemble } from './ensemble.js'
import { awaitLeader, pidsOf, startEnsemble, stopEnsemble } from './ensemble.js'
import { measureFailover } from './failover.js'
import { awaitFirstWrite } from './first-write.js'
import type { Samples } from './metric.js'
import { joinSamples } from './metric.js'
import type { BenchOptions, Contender, Phase } from './options.js'
import { measureRecovery, recoverySettings } from './recovery.js'
import { leaderShareOf, measureOneByOne, measurePipeline, throughputOf } from './under-load.js'
import { largestMiB } from './usage.js'

const WRITABLE_LIMIT_MS = 60_000

export interface BenchRound {
  readonly samples: Samples
  /** The number of writes acknowledged during the `writes` phase, and how far the zxid advanced in that phase. */
  readonly written: { readonly acknowledged: number; readonly zxidGrowth: number } | undefined
}

/** These phases have an ensemble of their own, so the other phases cannot affect their results. */
const RECOVERIES: readonly Phase[] = ['catch-up', 'restart']

/**
 * Runs the selected phases and returns their samples. Creates `directory` and leaves it empty. Rejects if a phase fails
 * or the run is aborted.
 */
export const measureRound = async (
  contender: Contender,
  options: BenchOptions,
  directory: string,
): Promise<BenchRound> => {
  const recoveries = RECOVERIES.filter((phase) => options.phases.has(phase))
  const hasOtherPhases = options.phases.size > recoveries.length
  const round = hasOtherPhases
    ? await measureService(contender, options, directory)
    : { samples: {}, written: undefined }
  if (recoveries.length === 0) return round
  const ensemble = await startEnsemble(contender, options, path.join(directory, 'recovery'), recoverySettings(options))
  try {
    return { ...round, samples: joinSamples(round.samples, await measureRecovery(ensemble, options)) }
  } finally {
    await stopEnsemble(ensemble)
  }
}

/** Runs all phases except the recovery phases. They run in sequence on one ensemble. */
const measureService = async (contender: Contender, options: BenchOptions, directory: string): Promise<BenchRound> => {
  const has = (phase: Phase): boolean => options.phases.has(phase)
  const startMs: number[] = []
  // Each cold start adds one sample to `startMs`. The last ensemble stays up for the other phases.
  let ensemble = await coldStart(contender, options, path.join(directory, 'start-1'), startMs)
  try {
    for (let count = 2; has('start') && count <= options.starts; count += 1) {
      await stopEnsemble(ensemble)
      ensemble = await coldStart(contender, options, path.join(directory, `start-${count}`), startMs)
    }
    await awaitLeader(ensemble, options.stop)
    const { samples, written } = await measureRunning(ensemble, options)
    return { written, samples: joinSamples(has('start') ? { startMs } : {}, samples) }
  } finally {
    await stopEnsemble(ensemble)
  }
}

/** Measures memory, throughput, latency and failover on a serving ensemble. Skipped phases contribute no samples. */
const measureRunning = async (ensemble: Ensemble, options: BenchOptions): Promise<BenchRound> => {
  const has = (phase: Phase): boolean => options.phases.has(phase)
  const samples: Samples[] = []
  const freshMiB = largestMiB(pidsOf(ensemble))
  // The memory phase needs the writes too, because it measures the memory before and after them.
  const writes = has('writes') || has('memory') ? await measurePipeline(ensemble, options, options.write) : undefined
  if (has('memory')) samples.push({ freshMiB: [freshMiB], loadedMiB: [largestMiB(pidsOf(ensemble))] })
  if (writes !== undefined)
    samples.push(throughputOf(writes, 'writesPerSecond', 'cpuUsPerWrite', 'clientCpuUsPerWrite'), leaderShareOf(writes))
  if (has('reads')) {
    const reads = await measurePipeline(ensemble, options, 'read')
    samples.push(throughputOf(reads, 'readsPerSecond', 'cpuUsPerRead', 'clientCpuUsPerRead'))
  }
  if (has('latency')) samples.push(await measureOneByOne(ensemble, options))
  const failoverMs = has('failover') ? await measureFailover(ensemble, options, 'SIGKILL') : []
  const pauseMs = has('pause') ? await measureFailover(ensemble, options, 'SIGSTOP') : []
  samples.push({ failoverMs, pauseMs })
  const written = writes && { acknowledged: writes.outcome.acknowledged, zxidGrowth: writes.zxidGrowth }
  return { written, samples: samples.reduce(joinSamples) }
}

/** Starts an ensemble and appends the time until its first acknowledged write to `startMs`. */
const coldStart = async (
  contender: Contender,
  options: BenchOptions,
  directory: string,
  startMs: number[],
): Promise<Ensemble> => {
  options.progress.step(`${contender.name}: start`)
  const before = performance.now()
  const ensemble = await startEnsemble(contender, options, directory)
  try {
    startMs.push((await awaitFirstWrite(ensemble, WRITABLE_LIMIT_MS, options.stop)) - before)
    return ensemble
  } catch (error) {
    await stopEnsemble(ensemble)
    throw error
  }
}
