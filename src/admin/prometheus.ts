/**
 * Metrics in the Prometheus text format. The `mntr` metrics have the same names as in ZooKeeper's Prometheus provider.
 * Additional metrics start with `zab_` or `process_`, and use seconds and bytes.
 *
 * No client library is used, because the format is simple and a registry would duplicate the existing counters.
 */
import { type ReasonCode, ROLE_REASONS } from '../server/reason.js'
import { capacityFor } from '../service/footprint.js'
import type { Distribution, Measurements, Pauses } from './meter.js'
import { membersOf, readinessOf } from './ensemble.js'
import type { Metric } from './metrics.js'
import { METRICS, modeOf } from './metrics.js'
import type { AdminView } from './view.js'
import { version } from './view.js'

/** The data that one scrape reads. */
export interface ScrapeData {
  readonly view: AdminView
  readonly pauses: Pauses
  /** The age of the newest daily backup. It is Infinity if there is none, and undefined if none is expected. */
  readonly backupAgeMs: number | undefined
  readonly process: {
    readonly residentBytes: number
    readonly heapUsedBytes: number
    readonly heapLimitBytes: number
    readonly cpuSeconds: number
    /** The wall-clock time at which the process started. It does not change between scrapes. */
    readonly startedAtMs: number
  }
}

type Labels = Readonly<Record<string, string | number>>

interface Sample {
  /** Appended to the name of the metric family. */
  readonly suffix?: '_bucket' | '_sum' | '_count'
  readonly labels?: Labels
  readonly value: number
}

export interface Family {
  readonly name: string
  readonly help: string
  readonly type: 'gauge' | 'counter' | 'summary' | 'histogram'
  readonly of: (scraped: ScrapeData) => readonly Sample[]
}

/** Converts a `mntr` metric. Text cannot be a sample, so `zab_server_info` has the version and state as labels. */
const familiesOf = (metric: Metric): readonly Family[] => {
  const { description: help, isShown, kind, name } = metric
  const samplesOf = (view: AdminView): readonly Sample[] =>
    metric.kind === 'summary'
      ? summarySamples(metric.of(view), metric.hasPercentiles)
      : [{ value: Number(metric.of(view)) }]
  return kind === 'label' ? [] : [{ name, help, type: kind, of: ({ view }) => (isShown(view) ? samplesOf(view) : []) }]
}

const QUANTILES = [0.5, 0.9, 0.99] as const

/** Returns the samples of a Prometheus summary. The quantiles are NaN until the first measurement. */
const summarySamples = (summary: Measurements, hasPercentiles: boolean): readonly Sample[] => [
  ...(hasPercentiles
    ? QUANTILES.map((quantile) => ({
        labels: { quantile },
        value: summary.count === 0 ? NaN : summary.percentile(100 * quantile),
      }))
    : []),
  { suffix: '_sum', value: summary.sum },
  { suffix: '_count', value: summary.count },
]

const gauge = (name: string, help: string, of: Family['of']): Family => ({ name, help, type: 'gauge', of })

/** Defines a histogram family. `of` returns one distribution per label set, and undefined ones are omitted. */
const histogram = (
  name: string,
  help: string,
  of: (scraped: ScrapeData) => Iterable<readonly [labels: Labels, distribution: Distribution | undefined]>,
): Family => ({
  name,
  help,
  type: 'histogram',
  of: (scraped) =>
    Array.from(of(scraped)).flatMap(([labels, distribution]) =>
      distribution === undefined ? [] : histogramSamples(labels, distribution),
    ),
})

const MS_PER_SECOND = 1000

/** Converts a distribution in milliseconds to Prometheus's cumulative buckets in seconds. `le` is the upper bound. */
const histogramSamples = (labels: Labels, { bounds, counts, sum }: Distribution): readonly Sample[] => {
  let count = 0
  const buckets = Array.from(counts, (inBucket, bucket): Sample => {
    const bound = bounds[bucket]
    count += inBucket
    const le = bound === undefined ? '+Inf' : bound / MS_PER_SECOND
    return { suffix: '_bucket', labels: { ...labels, le }, value: count }
  })
  return [
    ...buckets,
    { suffix: '_sum', labels, value: sum / MS_PER_SECOND },
    { suffix: '_count', labels, value: count },
  ]
}

/** These counters start at 0, because `rate()` misses the event that creates a series. */
const RARE_ENDINGS = Object.entries({
  session: ['session_expired', 'expired_by_leader', 'role_ended'] satisfies ReasonCode[],
  lease: ['lease_expired'] satisfies ReasonCode[],
  role: Object.keys(ROLE_REASONS),
}).flatMap(([subject, reasons]) => reasons.map((reason) => ({ subject, reason, count: 0 })))

const endingSamples: Family['of'] = ({ view }) => {
  const counted = [...view.statistics.endings.values()]
  const zeros = RARE_ENDINGS.filter(
    ({ reason, subject }) => !counted.some((each) => each.subject === subject && each.reason === reason),
  )
  return [...counted, ...zeros].map(({ count, ...labels }) => ({ labels, value: count }))
}

/** The metrics that are exported in addition to the `mntr` metrics. */
export const ADDITIONAL_METRICS: readonly Family[] = [
  gauge('zab_server_info', 'Always 1. The labels contain the server id, state and version.', ({ view }) => [
    { labels: { server: view.own.id, state: modeOf(view), version }, value: 1 },
  ]),
  gauge('zab_ready', 'Result of each `/readyz` check: 1 if it passes, otherwise 0.', ({ view }) =>
    readinessOf(view).map(({ holds, name }) => ({ labels: { check: name }, value: holds ? 1 : 0 })),
  ),
  {
    name: 'zab_ended_total',
    help: 'Sessions, connections, leases and roles that have ended, by subject and reason.',
    type: 'counter',
    of: endingSamples,
  },
  gauge('zab_lag_transactions', 'Unacknowledged proposals per follower. Reported by the leader.', ({ view }) =>
    membersOf(view).flatMap(({ lag, member }) =>
      lag === undefined ? [] : [{ labels: { server: member.id }, value: lag }],
    ),
  ),
  gauge('zab_queue_bytes', 'Bytes queued from clients, to clients, to learners and for the disk.', ({ view }) => [
    { labels: { queue: 'client_input' }, value: view.clientQueues.inputBytes },
    { labels: { queue: 'client_output' }, value: view.clientQueues.outputBytes },
    {
      labels: { queue: 'learner_output' },
      value: view.learnerConnections.reduce((bytes, { queuedBytes }) => bytes + queuedBytes, 0),
    },
    { labels: { queue: 'disk' }, value: view.disk.backlogBytes },
  ]),
  gauge('zab_disk_operation_age_seconds', 'Age of the oldest disk operation in progress, or 0.', ({ view }) => [
    { value: view.disk.operationAgeMs / MS_PER_SECOND },
  ]),
  histogram('zab_fsync_seconds', 'Time to fsync the transaction log.', ({ view }) => [
    [{}, view.disk.syncTimes.distribution],
  ]),
  histogram(
    'zab_commit_seconds',
    'Time from proposal to commit. The leader samples one proposal at a time.',
    ({ view }) => [[{}, view.protocol.commitTimes.distribution]],
  ),
  histogram('zab_request_seconds', 'Request latency. Sampled from one request at a time per connection.', ({ view }) =>
    Array.from(view.statistics.operations, ([operation, times]) => [{ operation }, times] as const),
  ),
  histogram('zab_snapshot_seconds', 'Time to write a snapshot.', ({ view }) => [
    [{}, view.disk.snapshotTimes.distribution],
  ]),
  histogram('zab_event_loop_delay_seconds', 'Event loop delay.', ({ pauses }) => [[{}, pauses.loopDelays]]),
  histogram('zab_gc_pause_seconds', 'Duration of garbage collection pauses.', ({ pauses }) => [
    [{}, pauses.collections],
  ]),
  gauge('zab_heap_limit_bytes', 'Maximum heap size.', ({ process }) => [{ value: process.heapLimitBytes }]),
  gauge('zab_heap_used_bytes', 'Heap memory in use.', ({ process }) => [{ value: process.heapUsedBytes }]),
  gauge('zab_deferred_bytes', 'Memory of the committed transactions that wait to be applied.', ({ view }) => [
    { value: view.state.deferredBytes },
  ]),
  gauge('zab_tree_bytes', 'Estimated memory of the data tree.', ({ view }) => [
    { value: view.state.database.tree.footprint.bytes },
  ]),
  gauge('zab_tree_limit_bytes', 'Tree size beyond which this server, as leader, refuses growth.', ({ view }) => [
    { value: capacityFor(view.state.database.tree.footprint, view.config.limits) },
  ]),
  gauge(
    'zab_certificate_expiry_timestamp_seconds',
    'Expiry of each certificate, CA and revocation list in use, as Unix time.',
    ({ view }) => view.expiries().map(({ atMs, ...labels }) => ({ labels, value: atMs / MS_PER_SECOND })),
  ),
  gauge('zab_setting_info', 'Always 1. The labels give a setting that all servers should share.', ({ view }) =>
    Object.entries(view.own.sharedSettings).map(([key, value]) => ({ labels: { key, value }, value: 1 })),
  ),
  gauge(
    'zab_backup_age_seconds',
    'Age of the newest daily backup, or +Inf if there is none or the last attempt has failed. Absent if none is expected.',
    ({ backupAgeMs }) => (backupAgeMs === undefined ? [] : [{ value: backupAgeMs / MS_PER_SECOND }]),
  ),
  gauge('process_start_time_seconds', 'Unix time at which the process started.', ({ process }) => [
    { value: process.startedAtMs / MS_PER_SECOND },
  ]),
  gauge('process_resident_memory_bytes', 'Resident memory size of the process.', ({ process }) => [
    { value: process.residentBytes },
  ]),
  {
    name: 'process_cpu_seconds_total',
    help: 'CPU time used by the process.',
    type: 'counter',
    of: ({ process }) => [{ value: process.cpuSeconds }],
  },
]

export const FAMILIES: readonly Family[] = [...METRICS.flatMap(familiesOf), ...ADDITIONAL_METRICS]

/** Returns the body of `/metrics`. Metric families without samples are omitted. */
export const metricsText = (scraped: ScrapeData): string =>
  FAMILIES.map((family) => showFamily(family, scraped)).join('')

/** Formats a metric family with its HELP and TYPE lines. Returns the empty string if it has no samples. */
const showFamily = ({ help, name, of, type }: Family, scraped: ScrapeData): string => {
  const samples = of(scraped)
  if (samples.length === 0) return ''
  const lines = samples.map(
    ({ labels = {}, suffix = '', value }) => `${name}${suffix}${showLabels(labels)} ${showValue(value)}\n`,
  )
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join('')}`
}

const showLabels = (labels: Labels): string => {
  const shown = Object.entries(labels).map(([name, value]) => `${name}=${JSON.stringify(String(value))}`)
  return shown.length === 0 ? '' : `{${shown.join(',')}}`
}

const showValue = (value: number): string => (value === Infinity ? '+Inf' : String(value))
