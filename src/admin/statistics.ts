/** The `srvr` command, which summarizes a server's statistics, as text and as JSON. */
import { toBigInt, toHex } from '../core/zxid.js'
import type { Measurements } from './meter.js'
import type { JsonObject } from './json.js'
import { Decimal } from './json.js'
import { isLeader, modeOf, nodeCountOf, sizeOf } from './metrics.js'
import { showDecimal } from './text.js'
import type { AdminView } from './view.js'
import { version } from './view.js'

/** Returns the first lines of `srvr` and `stat`. */
export const headerText = ({ metrics }: AdminView): string =>
  `Zookeeper version: ${version}\n` +
  (metrics.mode === 'read-only' ? 'READ-ONLY mode; serving only read-only clients\n' : '')

/** Returns the last lines of `srvr` and `stat`. */
export const statisticsText = (view: AdminView): string => {
  const { connectionCount, metrics, protocol, statistics } = view
  const { min, average, max } = statistics.latency
  const proposalSizes = Object.values(sizesJson(protocol.proposalSizes)).join('/')
  return [
    `Latency min/avg/max: ${Math.round(min)}/${showDecimal(average)}/${Math.round(max)}`,
    `Received: ${statistics.packetsReceived}`,
    `Sent: ${statistics.packetsSent}`,
    `Connections: ${connectionCount}`,
    `Outstanding: ${metrics.outstandingRequests}`,
    `Zxid: ${toHex(metrics.lastZxid)}`,
    `Mode: ${modeOf(view)}`,
    `Node count: ${nodeCountOf(view)}`,
    ...(isLeader(view) ? [`Proposal sizes last/min/max: ${proposalSizes}`] : []),
    '',
  ].join('\n')
}

/** The threshold above which an fsync counts as slow (`fsync.warningthresholdms` in ZooKeeper). */
const SLOW_SYNC_MS = 1000

/** Returns the response to `server_stats`. */
export const statisticsJson = (view: AdminView): JsonObject => {
  const { connectionCount, disk, metrics, now, protocol, statistics } = view
  const { latency, replySizes } = statistics
  return {
    version,
    read_only: metrics.mode === 'read-only',
    server_stats: {
      packets_sent: statistics.packetsSent,
      packets_received: statistics.packetsReceived,
      fsync_threshold_exceed_count: countAbove(disk.syncTimes, SLOW_SYNC_MS),
      client_response_stats: sizesJson(replySizes),
      data_dir_size: disk.dataDirBytes,
      log_dir_size: disk.dataLogDirBytes,
      provider_null: false,
      server_state: modeOf(view),
      last_processed_zxid: toBigInt(metrics.lastZxid),
      outstanding_requests: metrics.outstandingRequests,
      avg_latency: new Decimal(showDecimal(latency.average)),
      max_latency: Math.round(latency.max),
      min_latency: Math.round(latency.min),
      num_alive_client_connections: connectionCount,
      uptime: Math.round(now.monotonicMs - statistics.startedAtMs),
      auth_failed_count: statistics.authenticationFailures,
      // TLS connections are not counted separately.
      non_mtlsremote_conn_count: 0,
      non_mtlslocal_conn_count: 0,
    },
    client_response: sizesJson(replySizes),
    ...(isLeader(view) && { proposal_stats: sizesJson(protocol.proposalSizes) }),
    node_count: nodeCountOf(view),
  }
}

const sizesJson = (sizes: Measurements) => ({
  last_buffer_size: sizeOf(sizes, 'last'),
  min_buffer_size: sizeOf(sizes, 'min'),
  max_buffer_size: sizeOf(sizes, 'max'),
})

/** Returns the number of measurements in the histogram buckets that lie entirely above `bound`. */
const countAbove = ({ distribution }: Measurements, bound: number): number =>
  distribution === undefined
    ? 0
    : Array.from(distribution.counts).reduce(
        (sum, count, group) => ((distribution.bounds[group - 1] ?? -Infinity) >= bound ? sum + count : sum),
        0,
      )
