/** Defines the benchmark metrics and aggregates their samples. */
import { median } from './statistics.js'

export interface Metric {
  readonly title: string
  readonly unit: string
  readonly better: 'higher' | 'lower' | 'neither'
  readonly digits: number
}

/** All metrics, in display order. */
export const METRICS = {
  writesPerSecond: { title: 'writes, pipelined', unit: '/s', better: 'higher', digits: 0 },
  cpuUsPerWrite: { title: 'CPU per write, all servers', unit: 'µs', better: 'lower', digits: 1 },
  leaderCpuUsPerWrite: { title: 'CPU per write, leader', unit: 'µs', better: 'lower', digits: 1 },
  clientCpuUsPerWrite: { title: 'CPU per write, load client', unit: 'µs', better: 'neither', digits: 1 },
  readsPerSecond: { title: 'reads, pipelined', unit: '/s', better: 'higher', digits: 0 },
  cpuUsPerRead: { title: 'CPU per read, all servers', unit: 'µs', better: 'lower', digits: 1 },
  clientCpuUsPerRead: { title: 'CPU per read, load client', unit: 'µs', better: 'neither', digits: 1 },
  latencyP50Ms: { title: 'one write at a time, median latency', unit: 'ms', better: 'lower', digits: 2 },
  latencyP99Ms: { title: 'one write at a time, 99th percentile latency', unit: 'ms', better: 'lower', digits: 2 },
  cpuUsPerLoneWrite: { title: 'one write at a time, CPU of all servers', unit: 'µs', better: 'lower', digits: 1 },
  readLatencyP50Ms: { title: 'one read at a time, median latency', unit: 'ms', better: 'lower', digits: 3 },
  readLatencyP99Ms: { title: 'one read at a time, 99th percentile latency', unit: 'ms', better: 'lower', digits: 3 },
  cpuUsPerLoneRead: { title: 'one read at a time, CPU of all servers', unit: 'µs', better: 'lower', digits: 1 },
  syncsPerSecond: { title: 'syncs on followers, pipelined', unit: '/s', better: 'higher', digits: 0 },
  syncLatencyP50Ms: { title: 'one sync at a time, median latency', unit: 'ms', better: 'lower', digits: 2 },
  syncLatencyP99Ms: { title: 'one sync at a time, 99th percentile latency', unit: 'ms', better: 'lower', digits: 2 },
  cpuUsPerLoneSync: { title: 'one sync at a time, CPU of all servers', unit: 'µs', better: 'lower', digits: 1 },
  steadyWriteP50Ms: { title: 'steady load, median write latency', unit: 'ms', better: 'lower', digits: 1 },
  steadyWriteP99Ms: { title: 'steady load, 99th percentile of writes', unit: 'ms', better: 'lower', digits: 1 },
  steadyWriteP999Ms: { title: 'steady load, 99.9th percentile of writes', unit: 'ms', better: 'lower', digits: 1 },
  steadyReadP50Ms: { title: 'steady load, median read latency', unit: 'ms', better: 'lower', digits: 1 },
  steadyReadP99Ms: { title: 'steady load, 99th percentile of reads', unit: 'ms', better: 'lower', digits: 1 },
  steadyDelayP99Ms: {
    title: 'steady load, 99th percentile of delays in the load client',
    unit: 'ms',
    better: 'neither',
    digits: 1,
  },
  cpuUsPerSteadyRequest: {
    title: 'steady load, CPU of all servers per request',
    unit: 'µs',
    better: 'lower',
    digits: 0,
  },
  failoverMs: { title: 'write outage after kill -9 of the leader', unit: 'ms', better: 'lower', digits: 0 },
  pauseMs: { title: 'write outage after SIGSTOP of the leader', unit: 'ms', better: 'lower', digits: 0 },
  startMs: { title: 'cold start to the first write', unit: 'ms', better: 'lower', digits: 0 },
  freshMiB: { title: 'highest memory use of any server, after startup', unit: 'MiB', better: 'lower', digits: 0 },
  loadedMiB: { title: 'highest memory use of any server, after the writes', unit: 'MiB', better: 'lower', digits: 0 },
  restartMs: { title: 'restart after a full crash, time to the first write', unit: 'ms', better: 'lower', digits: 0 },
  restartCpuMs: { title: 'restart after a full crash, CPU of all servers', unit: 'ms', better: 'lower', digits: 0 },
  restartedMiB: {
    title: 'highest memory use of any server, after that restart',
    unit: 'MiB',
    better: 'lower',
    digits: 0,
  },
  catchUpMs: {
    title: 'follower catch-up',
    unit: 'ms',
    better: 'lower',
    digits: 0,
  },
  catchUpCpuMs: { title: 'follower catch-up, CPU of all servers', unit: 'ms', better: 'lower', digits: 0 },
  cpuUsPerListing: { title: 'service discovery, CPU of all servers per read', unit: 'µs', better: 'lower', digits: 0 },
  cpuUsPerLargeRead: {
    title: 'large watched value, CPU of all servers per read',
    unit: 'µs',
    better: 'lower',
    digits: 0,
  },
  cpuUsPerMultiRead: { title: 'multiRead of 400 nodes, CPU of all servers', unit: 'µs', better: 'lower', digits: 0 },
  cpuUsPerLargeWrite: { title: 'write of 1 MB, CPU of all servers', unit: 'µs', better: 'lower', digits: 0 },
  cpuUsPerLargeMulti: { title: 'multi of 5,000 writes, CPU of all servers', unit: 'µs', better: 'lower', digits: 0 },
  idleCpuMsPerSecond: { title: 'idle sessions, CPU of all servers per second', unit: 'ms', better: 'lower', digits: 0 },
  idleMiB: { title: 'idle sessions, highest memory use of any server', unit: 'MiB', better: 'lower', digits: 0 },
  watchFailoverMs: { title: 'failover with many watches, time to restore all', unit: 'ms', better: 'lower', digits: 0 },
  watchFailoverCpuMs: {
    title: 'failover with many watches, CPU of the surviving servers',
    unit: 'ms',
    better: 'lower',
    digits: 0,
  },
  watchFailoverClientCpuMs: {
    title: 'failover with many watches, CPU of the load client',
    unit: 'ms',
    better: 'neither',
    digits: 0,
  },
  cacheLoadMs: { title: 'loading a tree, zab/client', unit: 'ms', better: 'lower', digits: 0 },
  curatorLoadMs: { title: 'loading a tree, CuratorCache', unit: 'ms', better: 'lower', digits: 0 },
  cacheFollowMs: { title: 'following writes to a tree, zab/client', unit: 'ms', better: 'lower', digits: 0 },
  curatorFollowMs: { title: 'following writes to a tree, CuratorCache', unit: 'ms', better: 'lower', digits: 0 },
  cacheBacklogMs: { title: 'following a backlog of those writes, zab/client', unit: 'ms', better: 'lower', digits: 0 },
  curatorBacklogMs: {
    title: 'following a backlog of those writes, CuratorCache',
    unit: 'ms',
    better: 'lower',
    digits: 0,
  },
  cacheCpuMs: { title: 'loading and following, CPU of zab/client', unit: 'ms', better: 'neither', digits: 0 },
  curatorCpuMs: { title: 'loading and following, CPU of CuratorCache', unit: 'ms', better: 'neither', digits: 0 },
} as const satisfies Readonly<Record<string, Metric>>

export type MetricName = keyof typeof METRICS

export const METRIC_NAMES = Object.keys(METRICS) as readonly MetricName[]

/** The samples of each metric, in measurement order. */
export type Samples = Readonly<Partial<Record<MetricName, readonly number[]>>>

/** Concatenates the samples of each metric. Metrics without samples are omitted. */
export const joinSamples = (first: Samples, second: Samples): Samples =>
  Object.fromEntries(
    METRIC_NAMES.flatMap((name) => {
      const joined = [...(first[name] ?? []), ...(second[name] ?? [])]
      return joined.length === 0 ? [] : [[name, joined]]
    }),
  )

/** Returns the median of each metric that has samples. */
export const summarize = (samples: Samples): Readonly<Partial<Record<MetricName, number>>> =>
  Object.fromEntries(
    METRIC_NAMES.flatMap((name) => {
      const value = median(samples[name] ?? [])
      return value === undefined ? [] : [[name, value]]
    }),
  )

/** Relative differences below this threshold are treated as noise. */
const NOISE_THRESHOLD = 0.03

export type Difference = 'better' | 'worse' | 'same' | ''

/** Classifies `ratio`, which is this implementation's result divided by the other implementation's. */
export const classifyRatio = (name: MetricName, ratio: number): Difference => {
  const { better } = METRICS[name]
  // An informational metric, such as the load client's CPU time, gets no label.
  if (better === 'neither') return ''
  if (Math.abs(ratio - 1) < NOISE_THRESHOLD) return 'same'
  const isOursHigher = ratio > 1
  const isHigherBetter = better === 'higher'
  return isOursHigher === isHigherBetter ? 'better' : 'worse'
}
