/** Measures throughput, latency and CPU time per request. */
import type { Ensemble } from './ensemble.js'
import { addressesOf, awaitLeader, pidsOf } from './ensemble.js'
import type { Job, LoadOutcome } from './load/job.js'
import { runLoad } from './load-process.js'
import type { MetricName, Samples } from './metric.js'
import { joinSamples } from './metric.js'
import type { BenchOptions } from './options.js'
import { percentile } from './statistics.js'
import { cpuUsOf } from './usage.js'
import { showCount } from '../../src/service/format.js'
import { queryStatus } from '../../oracle/runners/launcher/readiness.js'

/** Reads are much faster than writes, so a measurable run needs more of them. */
const READS_PER_WRITE = 20

const weightOf = (operation: Job['operation']): number => (operation === 'read' ? READS_PER_WRITE : 1)

export interface LoadResult {
  readonly outcome: LoadOutcome
  readonly serverCpuUs: number
  readonly leaderCpuUs: number
  readonly zxidGrowth: number
}

/** Returns the job fields that all phases share. */
export const jobOf = (ensemble: Ensemble, options: BenchOptions): Omit<Job, 'kind' | 'operation'> => ({
  addresses: addressesOf(ensemble),
  sessions: options.sessions,
  outstanding: options.outstanding,
  sizeBytes: options.sizeBytes,
  operations: options.operations,
  seconds: options.seconds,
  warmupSeconds: options.warmupSeconds,
})

/** Runs pipelined requests and returns their counts and CPU time. Rejects if a request fails. */
export const measurePipeline = (
  ensemble: Ensemble,
  options: BenchOptions,
  operation: Job['operation'],
): Promise<LoadResult> => {
  options.progress.step(`${ensemble.contender.name}: ${operation === 'read' ? 'reads' : 'writes'}`)
  const operations = options.operations * weightOf(operation)
  return measureJob(ensemble, options, { ...jobOf(ensemble, options), kind: 'pipeline', operation, operations })
}

/**
 * Runs a job and returns its outcome, with the servers' CPU time and the zxid growth. Both exclude the warm-up. Rejects
 * if a request fails.
 */
const measureJob = async (
  ensemble: Ensemble,
  { load, progress, stop }: BenchOptions,
  job: Job,
): Promise<LoadResult> => {
  const leader = await awaitLeader(ensemble, stop)
  /** Reads the CPU time used so far by all servers and by the leader, and the leader's last zxid. */
  const sample = async (): Promise<{ readonly cpuUs: number; readonly leaderUs: number; readonly zxid: bigint }> => ({
    cpuUs: cpuUsOf(pidsOf(ensemble)),
    leaderUs: cpuUsOf([leader.pid]),
    zxid: (await queryStatus(leader))?.zxid ?? 0n,
  })
  let before = await sample()
  let after = before
  const outcome = await runLoad(
    load,
    job,
    {
      onReady: async () => {
        before = await sample()
      },
      onProgress: (acknowledged) => progress.tick(`${showCount(acknowledged)} done`),
      onDone: async () => {
        after = await sample()
      },
    },
    stop,
  )
  if (outcome.errors > 0) throw new Error(`${outcome.errors} ${job.operation} requests failed`)
  return {
    outcome,
    serverCpuUs: after.cpuUs - before.cpuUs,
    leaderCpuUs: after.leaderUs - before.leaderUs,
    zxidGrowth: Number(after.zxid - before.zxid),
  }
}

/** Returns the leader's CPU time per write, in microseconds. */
export const leaderShareOf = ({ leaderCpuUs, outcome: { acknowledged } }: LoadResult): Samples =>
  acknowledged === 0 ? {} : { leaderCpuUsPerWrite: [leaderCpuUs / acknowledged] }

/**
 * Returns three metrics under the given names: requests per second, and the CPU microseconds per request of the servers
 * and of the load client.
 */
export const throughputOf = (
  { outcome, serverCpuUs }: LoadResult,
  perSecond: MetricName,
  cpu: MetricName,
  clientCpu: MetricName,
): Samples => {
  const { acknowledged, cpuUs, seconds } = outcome
  if (acknowledged === 0) return {}
  return {
    [perSecond]: [acknowledged / seconds],
    [cpu]: [serverCpuUs / acknowledged],
    [clientCpu]: [cpuUs / acknowledged],
  }
}

/** Measures the latency of sequential writes, then of sequential reads. */
export const measureOneByOne = async (ensemble: Ensemble, options: BenchOptions): Promise<Samples> =>
  joinSamples(
    await measureLatency(ensemble, options, options.write, ['latencyP50Ms', 'latencyP99Ms', 'cpuUsPerLoneWrite']),
    await measureLatency(ensemble, options, 'read', ['readLatencyP50Ms', 'readLatencyP99Ms', 'cpuUsPerLoneRead']),
  )

/**
 * Sends one request at a time. Returns three metrics under the given names: the median latency, the 99th percentile,
 * and the servers' CPU time per request.
 */
const measureLatency = async (
  ensemble: Ensemble,
  options: BenchOptions,
  operation: Job['operation'],
  [p50, p99, cpu]: readonly [MetricName, MetricName, MetricName],
): Promise<Samples> => {
  options.progress.step(`${ensemble.contender.name}: one ${operation} at a time`)
  const { outcome, serverCpuUs } = await measureJob(ensemble, options, {
    ...jobOf(ensemble, options),
    kind: 'latency',
    operation,
    // One session per server gives every server an equal share of the requests.
    sessions: ensemble.servers.length,
    operations: options.latencyOperations * weightOf(operation),
    // Sequential requests use different code paths from pipelined requests, so they need their own warm-up.
    warmupSeconds: options.warmupSeconds,
  })
  const { acknowledged, latenciesMs } = outcome
  const [median, tail] = [percentile(latenciesMs, 0.5), percentile(latenciesMs, 0.99)]
  return median === undefined || tail === undefined
    ? {}
    : { [p50]: [median], [p99]: [tail], [cpu]: [serverCpuUs / acknowledged] }
}
