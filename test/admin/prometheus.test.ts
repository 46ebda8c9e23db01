// Tests the Prometheus text output. test/interop/metrics.test.ts checks that promtool and Prometheus accept it.
import { describe, expect, it } from 'vitest'
import { FAMILIES, metricsText } from '../../src/admin/prometheus.js'
import type { ScrapeData } from '../../src/admin/prometheus.js'
import { Histogram, Meter } from '../../src/admin/meter.js'
import { meterOf, view } from './view.js'

const delays = new Histogram([10, 100])
for (const ms of [1, 20, 300]) delays.add(ms)

const scraped: ScrapeData = {
  view: {
    ...view,
    config: { ...view.config, limits: { ...view.config.limits, treeHeapBytes: 1000 } },
    statistics: { ...view.statistics, operations: new Map([['GETD', delays]]) },
  },
  pauses: { loopDelays: delays, collections: new Histogram([10, 100]) },
  backupAgeMs: 1500,
  process: {
    residentBytes: 4,
    heapUsedBytes: 1,
    heapLimitBytes: 2,
    cpuSeconds: 1.5,
    startedAtMs: 2500,
  },
}

const linesOf = (name: string, of = scraped): readonly string[] =>
  metricsText(of)
    .split('\n')
    .filter((line) => new RegExp(`^(?:# TYPE )?${name}(?:_bucket|_sum|_count)?[ {]`).test(line))

describe('metrics', () => {
  it('have the same names and types as in Apache ZooKeeper', () => {
    expect(linesOf('znode_count')).toEqual(['# TYPE znode_count gauge', 'znode_count 16'])
    expect(linesOf('commit_count')).toEqual(['# TYPE commit_count counter', 'commit_count 2'])
    expect(linesOf('readlatency')).toEqual([
      ...['# TYPE readlatency summary', 'readlatency{quantile="0.5"} 50', 'readlatency{quantile="0.9"} 90'],
      ...['readlatency{quantile="0.99"} 99', 'readlatency_sum 5050', 'readlatency_count 100'],
    ])
    expect(linesOf('fsynctime').slice(1)).toEqual(['fsynctime_sum 3.6', 'fsynctime_count 3'])
  })

  it('report the age of the newest backup, which is infinite before the first, and absent without a timer', () => {
    const samples = [1500, Infinity, undefined].map(
      (backupAgeMs) => linesOf('zab_backup_age_seconds', { ...scraped, backupAgeMs })[1],
    )
    expect(samples).toEqual(['zab_backup_age_seconds 1.5', 'zab_backup_age_seconds +Inf', undefined])
  })

  it('report the process start and certificate expiry as Unix time', () => {
    expect(linesOf('process_start_time_seconds')[1]).toBe('process_start_time_seconds 2.5')
    expect(linesOf('zab_certificate_expiry_timestamp_seconds')[1]).toContain(
      '{store="ssl.keyStore",subject="CN=one",serial="02"} 9',
    )
  })

  it.each([
    ['session', 'expired_by_leader'],
    ['lease', 'lease_expired'],
    ['role', 'quorum_lost'],
  ])('count from 0 how often a %s ends with %s', (subject, reason) => {
    expect(linesOf('zab_ended_total')).toContain(`zab_ended_total{subject="${subject}",reason="${reason}"} 0`)
  })

  it('use cumulative histogram buckets in seconds', () => {
    expect(linesOf('zab_request_seconds').slice(1)).toEqual([
      ...[
        'zab_request_seconds_bucket{operation="GETD",le="0.01"} 1',
        'zab_request_seconds_bucket{operation="GETD",le="0.1"} 2',
      ],
      ...[
        'zab_request_seconds_bucket{operation="GETD",le="+Inf"} 3',
        'zab_request_seconds_sum{operation="GETD"} 0.321',
      ],
      'zab_request_seconds_count{operation="GETD"} 3',
    ])
  })

  it('report server identity, readiness, follower lag and queue sizes', () => {
    expect(linesOf('zab_server_info')[1]).toMatch(/^zab_server_info\{server="1",state="leader",version="3[^"]*"\} 1$/)
    expect(linesOf('zab_ready').slice(1)).toEqual(
      ['serving', 'synced', 'quorum', 'data', 'disk'].map((check) => `zab_ready{check="${check}"} 1`),
    )
    expect(linesOf('zab_lag_transactions').slice(1)).toEqual(['zab_lag_transactions{server="2"} 2'])
    expect(linesOf('zab_queue_bytes').slice(1)).toEqual(
      Object.entries({ client_input: 7, client_output: 900, learner_output: 128, disk: 0 }).map(
        ([queue, bytes]) => `zab_queue_bytes{queue="${queue}"} ${bytes}`,
      ),
    )
  })

  it('take each figure of the disk, the process and the heap from its own source', () => {
    const timed = (ms: number): Meter => {
      const meter = new Meter(0, [10])
      meter.add(ms)
      return meter
    }
    const disk = { ...view.disk, operationAgeMs: 250, syncTimes: timed(1000), snapshotTimes: timed(2000) }
    const [protocol, state] = [
      { ...view.protocol, commitTimes: timed(3000) },
      { ...view.state, deferredBytes: 9 },
    ]
    const lines = metricsText({ ...scraped, view: { ...scraped.view, disk, protocol, state } }).split('\n')
    const expected = {
      zab_disk_operation_age_seconds: 0.25,
      zab_fsync_seconds_sum: 1,
      zab_snapshot_seconds_sum: 2,
      zab_commit_seconds_sum: 3,
      zab_event_loop_delay_seconds_count: 3,
      zab_gc_pause_seconds_count: 0,
      zab_heap_limit_bytes: 2,
      zab_heap_used_bytes: 1,
      zab_deferred_bytes: 9,
      zab_tree_bytes: state.database.tree.footprint.bytes,
      process_resident_memory_bytes: 4,
      process_cpu_seconds_total: 1.5,
    }
    for (const [name, value] of Object.entries(expected)) expect(lines).toContain(`${name} ${value}`)
  })

  it('are omitted if they do not apply, and are NaN for quantiles without samples', () => {
    const alone = { ...scraped, view: { ...view, standalone: true } }
    expect([linesOf('quorum_size', alone), linesOf('learners', alone)]).toEqual([[], []])
    const silent = { ...scraped, view: { ...view, statistics: { ...view.statistics, readLatency: meterOf() } } }
    expect(linesOf('readlatency', silent)[1]).toBe('readlatency{quantile="0.5"} NaN')
  })

  it('have numeric values and unique names', () => {
    const values = metricsText(scraped)
      .split('\n')
      .filter((line) => line !== '' && !line.startsWith('#'))
    for (const line of values) expect(line).toMatch(/^[a-z_0-9]+(?:\{[^}]*\})? (?:-?\d+(?:\.\d+)?(?:e-?\d+)?|NaN)$/)
    expect(new Set(FAMILIES.map(({ name }) => name)).size).toBe(FAMILIES.length)
  })
})
