/** What an ensemble does under load: requests a second, latency, and what each costs the processor. */
import type { Ensemble } from './ensemble.js'
import { addressesOf, askServer, awaitLeader, pidsOf } from './ensemble.js'
import type { Job, LoadOutcome } from './load/job.js'
import { runLoad } from './load-process.js'
import type { MetricName, Samples } from './metric.js'
import { joinSamples } from './metric.js'
import type { BenchOptions } from './options.js'
import { percentile } from './statistics.js'
import { cpuUsOf } from './usage.js'

/** A read is so much cheaper than a write that the same number would be over before it can be measured. */
const READS_FOR_A_WRITE = 20

const weightOf = (operation: Job['operation']): number => (operation === 'read' ? READS_FOR_A_WRITE : 1)

export interface Loaded {
  readonly outcome: LoadOutcome
  readonly serverCpuUs: number
  readonly leaderCpuUs: number
  readonly zxidGrowth: number
}

export const jobOf = (ensemble: Ensemble, options: BenchOptions): Omit<Job, 'kind' | 'operation'> => ({
  addresses: addressesOf(ensemble),
  sessions: options.sessions,
  outstanding: options.outstanding,
  sizeBytes: options.sizeBytes,
  operations: options.operations,
  seconds: options.seconds,
  warmupSeconds: options.warmupSeconds,
})

/** Requests of this operation, many under way at once. */
export const measurePipeline = (
  ensemble: Ensemble,
  options: BenchOptions,
  operation: Job['operation'],
): Promise<Loaded> => {
  options.progress.step(`${ensemble.contender.name}: ${operation === 'read' ? 'reads' : 'writes'}`)
  const operations = options.operations * weightOf(operation)
  return run(ensemble, options, { ...jobOf(ensemble, options), kind: 'pipeline', operation, operations })
}

const run = async (ensemble: Ensemble, { load, progress, stop }: BenchOptions, job: Job): Promise<Loaded> => {
  const leader = await awaitLeader(ensemble, stop)
  const look = async (): Promise<{ readonly cpuUs: number; readonly leaderUs: number; readonly zxid: bigint }> => ({
    cpuUs: cpuUsOf(pidsOf(ensemble)),
    leaderUs: cpuUsOf([leader.process.pid]),
    zxid: (await askServer(leader))?.zxid ?? 0n,
  })
  let before = await look()
  let after = before
  const outcome = await runLoad(
    load,
    job,
    {
      onReady: async () => {
        before = await look()
      },
      onProgress: (acknowledged) => progress.tick(`${acknowledged.toLocaleString('en-US')} done`),
      onDone: async () => {
        after = await look()
      },
    },
    stop,
  )
  if (outcome.errors > 0) throw new Error(`${outcome.errors} of the ${job.operation} requests were refused`)
  return {
    outcome,
    serverCpuUs: after.cpuUs - before.cpuUs,
    leaderCpuUs: after.leaderUs - before.leaderUs,
    zxidGrowth: Number(after.zxid - before.zxid),
  }
}

export const leaderShareOf = ({ leaderCpuUs, outcome: { acknowledged } }: Loaded): Samples =>
  acknowledged === 0 ? {} : { leaderCpuUsPerWrite: [leaderCpuUs / acknowledged] }

/** A second, and what one costs. */
export const throughputOf = (
  { outcome, serverCpuUs }: Loaded,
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

/** One write at a time, then one read at a time. */
export const measureOneByOne = async (ensemble: Ensemble, options: BenchOptions): Promise<Samples> =>
  joinSamples(
    await oneByOne(ensemble, options, options.write, ['latencyP50Ms', 'latencyP99Ms', 'cpuUsPerLoneWrite']),
    await oneByOne(ensemble, options, 'read', ['readLatencyP50Ms', 'readLatencyP99Ms', 'cpuUsPerLoneRead']),
  )

const oneByOne = async (
  ensemble: Ensemble,
  options: BenchOptions,
  operation: Job['operation'],
  [p50, p99, cpu]: readonly [MetricName, MetricName, MetricName],
): Promise<Samples> => {
  options.progress.step(`${ensemble.contender.name}: one ${operation} at a time`)
  const { outcome, serverCpuUs } = await run(ensemble, options, {
    ...jobOf(ensemble, options),
    kind: 'latency',
    operation,
    // One session to each server: an equal share enters at the leader and at each follower.
    sessions: ensemble.servers.length,
    operations: options.latencyOperations * weightOf(operation),
    // A request that comes alone goes through other code than those of a pipeline, which the servers have not compiled yet.
    warmupSeconds: options.warmupSeconds,
  })
  const { acknowledged, latenciesMs } = outcome
  const [median, late] = [percentile(latenciesMs, 0.5), percentile(latenciesMs, 0.99)]
  return median === undefined || late === undefined
    ? {}
    : { [p50]: [median], [p99]: [late], [cpu]: [serverCpuUs / acknowledged] }
}
