/**
 * The tasks of one benchmark round.
 *
 * A *contender* is a server implementation. A *phase* is one kind of measurement, such as `writes` or `failover`.
 */
import { measureCache } from './cache/measure-cache.js'
import type { Ensemble } from './ensemble.js'
import { awaitFirstWrite, awaitLeader, pidsOf, withEnsemble } from './ensemble.js'
import { expectedSecondsOf } from './expected-time.js'
import { measureFailover } from './failover.js'
import { measureIdle } from './idle.js'
import type { MetricName, Samples } from './metric.js'
import type { BenchOptions, Contender, Phase } from './options.js'
import { measureRecovery, recoverySettings } from './recovery.js'
import { percentile } from './statistics.js'
import { measureSteady } from './steady.js'
import type { Task } from './tasks.js'
import { type LoadResult, measureUnderLoad } from './under-load.js'
import { largestMiB } from './usage.js'
import { measureWatchFailover } from './watch-failover.js'
import type { ZooCfgValues } from '../../src/launcher/plan.js'

const WRITABLE_LIMIT_MS = 60_000

/** The number of writes acknowledged during the `writes` phase, and how far the zxid advanced in that phase. */
export type WriteCounts = Pick<LoadResult, 'acknowledged' | 'zxidGrowth'>

export interface Round extends BenchOptions {
  /** The parent of the ensembles' directories. */
  readonly directory: string
  readonly record: (contender: Contender, samples: Samples) => void
  readonly recordWrites: (contender: Contender, counts: WriteCounts) => void
}

/** These phases share one running ensemble per contender. */
const SERVING: readonly Phase[] = ['memory', 'writes', 'reads', 'latency', 'sync', 'failover', 'pause']

/** The phases with large requests or responses. They share one new ensemble per contender. */
const LARGE = [
  { phase: 'discovery', kind: 'discovery', operation: 'read', metric: 'cpuUsPerListing' },
  { phase: 'large-value', kind: 'large-value', operation: 'read', metric: 'cpuUsPerLargeRead' },
  { phase: 'multi-read', kind: 'latency', operation: 'multi-read', metric: 'cpuUsPerMultiRead' },
  { phase: 'large-write', kind: 'latency', operation: 'large-write', metric: 'cpuUsPerLargeWrite' },
  { phase: 'large-multi', kind: 'latency', operation: 'large-multi', metric: 'cpuUsPerLargeMulti' },
] as const

/** Measures some phases on all contenders, and records each sample as soon as it is complete. */
type Measure = (contenders: readonly Contender[], round: Round) => Promise<void>

/** Measures one contender after another, each in a new ensemble that has the machine to itself. */
const alone =
  (measure: (ensemble: Ensemble, options: BenchOptions) => Promise<Samples>): Measure =>
  async (contenders, round) => {
    const use = (ensemble: Ensemble): Promise<Samples> => measure(ensemble, round)
    for (const contender of contenders)
      round.record(contender, await withEnsemble(contender, round, round.directory, use, recoverySettings(round)))
  }

const measureStarts: Measure = async (contenders, round) => {
  for (let count = 0; count < round.starts; count += 1)
    for (const contender of contenders) round.record(contender, { startMs: [await measureColdStart(contender, round)] })
}

/** The phases that share their ensembles, in measurement order. */
const GROUPS: readonly (readonly [readonly Phase[], Measure])[] = [
  [['start'], measureStarts],
  [SERVING, (contenders, round) => withServing(contenders, round, (ensembles) => measureServing(ensembles, round))],
  [['catch-up', 'restart'], alone(measureRecovery)],
  [['steady'], alone(measureSteady)],
  [
    LARGE.map(({ phase }) => phase),
    (contenders, round) =>
      withServing(contenders, round, (ensembles) => measureLarge(ensembles, round), recoverySettings(round)),
  ],
  [['idle'], alone(measureIdle)],
  [['watch-failover'], alone(measureWatchFailover)],
  [['cache'], alone(measureCache)],
]

/** Returns one task per group that has a selected phase. A task rejects if a phase fails or the run is aborted. */
export const tasksOfRound = (contenders: readonly Contender[], round: Round): readonly Task[] => {
  const seconds = expectedSecondsOf(round)
  return GROUPS.flatMap(([phases, measure]): readonly Task[] => {
    const selected = phases.filter((phase) => round.phases.has(phase))
    const expectedSeconds = contenders.length * selected.reduce((sum, phase) => sum + seconds[phase], 0)
    const run: Task['run'] = (progress) => measure(contenders, { ...round, progress })
    return selected.length === 0 ? [] : [{ expectedSeconds, run }]
  })
}

/** Returns the milliseconds from the start of an ensemble to its first acknowledged write. */
const measureColdStart = async (contender: Contender, round: Round): Promise<number> => {
  round.progress.step(`${contender.name}: start`)
  const beforeMs = performance.now()
  const write = (ensemble: Ensemble): Promise<number> => awaitFirstWrite(ensemble, WRITABLE_LIMIT_MS, round.stop)
  return (await withEnsemble(contender, round, round.directory, write)) - beforeMs
}

/** Starts one ensemble per contender, one after another. Passes them to `use` when all are serving. */
const withServing = (
  [contender, ...others]: readonly Contender[],
  round: Round,
  use: (ensembles: readonly Ensemble[]) => Promise<void>,
  settings: ZooCfgValues = {},
): Promise<void> => {
  if (contender === undefined) return use([])
  const startOthers = async (ensemble: Ensemble): Promise<void> => {
    await awaitLeader(ensemble, round.stop)
    await withServing(others, round, (ensembles) => use([ensemble, ...ensembles]), settings)
  }
  return withEnsemble(contender, round, round.directory, startOthers, settings)
}

/** Measures memory, throughput, latency and failover. */
const measureServing = async (ensembles: readonly Ensemble[], round: Round): Promise<void> => {
  const { phases, record } = round
  const recordMemory = (name: MetricName): void => {
    for (const ensemble of phases.has('memory') ? ensembles : [])
      record(ensemble.contender, { [name]: [largestMiB(pidsOf(ensemble))] })
  }
  recordMemory('freshMiB')
  // The memory phase needs the writes too, because it measures the memory before and after them.
  if (phases.has('writes') || phases.has('memory')) await measureWrites(ensembles, round)
  recordMemory('loadedMiB')
  if (phases.has('reads')) await measureReads(ensembles, round)
  if (phases.has('latency')) await measureLatency(ensembles, round)
  if (phases.has('sync')) await measureSyncs(ensembles, round)
  for (const ensemble of ensembles) {
    const failoverMs = phases.has('failover') ? await measureFailover(ensemble, round, 'SIGKILL') : []
    const pauseMs = phases.has('pause') ? await measureFailover(ensemble, round, 'SIGSTOP') : []
    record(ensemble.contender, { failoverMs, pauseMs })
  }
}

const measureWrites = async (ensembles: readonly Ensemble[], round: Round): Promise<void> => {
  for (const result of await measureUnderLoad(ensembles, round, 'pipeline', round.write)) {
    const { acknowledged, cpuUs, ensemble, leaderCpuUs, seconds, serverCpuUs, zxidGrowth } = result
    round.recordWrites(ensemble.contender, { acknowledged, zxidGrowth })
    round.record(ensemble.contender, {
      writesPerSecond: [acknowledged / seconds],
      cpuUsPerWrite: [serverCpuUs / acknowledged],
      leaderCpuUsPerWrite: [leaderCpuUs / acknowledged],
      clientCpuUsPerWrite: [cpuUs / acknowledged],
    })
  }
}

const measureReads = async (ensembles: readonly Ensemble[], round: Round): Promise<void> => {
  const results = await measureUnderLoad(ensembles, round, 'pipeline', 'read')
  for (const { acknowledged, cpuUs, ensemble, seconds, serverCpuUs } of results)
    round.record(ensemble.contender, {
      readsPerSecond: [acknowledged / seconds],
      cpuUsPerRead: [serverCpuUs / acknowledged],
      clientCpuUsPerRead: [cpuUs / acknowledged],
    })
}

/** Records only the servers' CPU time, because the load client limits the rate of such large messages. */
const measureLarge = async (ensembles: readonly Ensemble[], round: Round): Promise<void> => {
  // A multiRead of larger nodes could exceed a server's limit.
  const options = { ...round, sizeBytes: 100 }
  for (const { kind, metric, operation } of LARGE.filter(({ phase }) => round.phases.has(phase)))
    for (const { acknowledged, ensemble, serverCpuUs } of await measureUnderLoad(ensembles, options, kind, operation))
      round.record(ensemble.contender, { [metric]: [serverCpuUs / acknowledged] })
}

/** Measures single writes, beside those of the floor, and then single reads. */
const measureLatency = async (ensembles: readonly Ensemble[], round: Round): Promise<void> => {
  // The floor has no observers.
  await withServing(round.observers === 0 ? [round.floor] : [], round, async (floor) => {
    const writes = await measureUnderLoad([...ensembles, ...floor], round, 'latency', round.write)
    recordLatencies(round, writes, ['latencyP50Ms', 'latencyP99Ms', 'cpuUsPerLoneWrite'])
  })
  const reads = await measureUnderLoad(ensembles, round, 'latency', 'read')
  recordLatencies(round, reads, ['readLatencyP50Ms', 'readLatencyP99Ms', 'cpuUsPerLoneRead'])
}

/** Measures pipelined syncs, and then single ones. */
const measureSyncs = async (ensembles: readonly Ensemble[], round: Round): Promise<void> => {
  for (const { acknowledged, ensemble, seconds } of await measureUnderLoad(ensembles, round, 'pipeline', 'sync'))
    round.record(ensemble.contender, { syncsPerSecond: [acknowledged / seconds] })
  const syncs = await measureUnderLoad(ensembles, round, 'latency', 'sync')
  recordLatencies(round, syncs, ['syncLatencyP50Ms', 'syncLatencyP99Ms', 'cpuUsPerLoneSync'])
}

/** Records the median latency, the 99th percentile and the servers' CPU time per request under the given names. */
const recordLatencies = (
  { record }: Round,
  results: readonly LoadResult[],
  [p50, p99, cpu]: readonly [MetricName, MetricName, MetricName],
): void => {
  for (const { acknowledged, ensemble, latenciesMs, serverCpuUs } of results) {
    const [median, tail] = [percentile(latenciesMs, 0.5), percentile(latenciesMs, 0.99)]
    if (median !== undefined && tail !== undefined)
      record(ensemble.contender, { [p50]: [median], [p99]: [tail], [cpu]: [serverCpuUs / acknowledged] })
  }
}
