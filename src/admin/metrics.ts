/**
 * The table of metrics. It feeds `mntr`, the admin server's `monitor` command, Prometheus and docs/metrics.md.
 *
 * The names are ZooKeeper's, without the `zk_` prefix. Values that are numeric in ZooKeeper must be numeric here too,
 * because exporters forward them unchanged.
 */
import { toBigInt } from '../core/zxid.js'
import type { Measurements } from './meter.js'
import { showDecimal } from './text.js'
import type { AdminView } from './view.js'
import { version } from './view.js'

interface Scalar {
  /** A label is text, which Prometheus cannot store. A metric is a gauge if it can decrease or if it is one in Apache. */
  readonly kind: 'label' | 'gauge' | 'counter'
  readonly description: string
  readonly of: (view: AdminView) => string | number
}

/** A summary produces five `mntr` lines, or nine if it has percentiles. */
interface Summary {
  readonly kind: 'summary'
  readonly description: string
  readonly of: (view: AdminView) => Measurements
  readonly hasPercentiles: boolean
}

const scalar =
  (kind: Scalar['kind']) =>
  (description: string, of: Scalar['of']): Scalar => ({ kind, description, of })
const [label, gauge, counter] = [scalar('label'), scalar('gauge'), scalar('counter')]
/** Defines a summary metric without percentiles. */
const summary = (description: string, of: Summary['of']): Summary => ({
  kind: 'summary',
  description,
  of,
  hasPercentiles: false,
})
const latency = (description: string, of: Summary['of']): Summary => ({
  ...summary(description, of),
  hasPercentiles: true,
})

/** Returns the last, minimum or maximum size, or −1 if there are no measurements. */
export const sizeOf = (sizes: Measurements, which: 'last' | 'min' | 'max'): number =>
  sizes.count === 0 ? -1 : sizes[which]

/** Returns the mode to report. A standalone server reports `standalone` instead of `leader`. */
export const modeOf = (view: AdminView): string =>
  view.standalone && view.metrics.mode === 'leader' ? 'standalone' : view.metrics.mode

/** Like `modeOf`, but a leader with `leaderServes=no` is a leader, although its mode is "not serving". */
export const roleOf = (view: AdminView): string =>
  view.state.service.kind === 'Leader' && !view.standalone ? 'leader' : modeOf(view)

/** Returns the node count. To match Apache ZooKeeper, the root counts twice: as `/` and as the empty path. */
export const nodeCountOf = ({ metrics }: AdminView): number => metrics.nodeCount + 1

/** Returns whether this server leads an ensemble. */
export const isLeader = (view: AdminView): boolean => modeOf(view) === 'leader'

const HEAD = {
  version: label('Compatible ZooKeeper version, followed by the version of this implementation.', () => version),
  server_state: label('Server mode: `leader`, `follower`, `observer`, `standalone` or `read-only`.', modeOf),
}

const IN_AN_ENSEMBLE = {
  peer_state: label('Role and protocol phase, such as `leading - broadcast`.', ({ metrics }) => metrics.peerState),
  quorum_size: gauge('Voters.', ({ quorumSize }) => quorumSize),
}

const ON_AN_OBSERVER = {
  observer_master_id: gauge('Id of the server that this observer follows.', ({ state: { service } }) =>
    service.kind === 'Observer' ? service.leader : -1,
  ),
}

const ALWAYS = {
  avg_latency: gauge('Average request latency in milliseconds, sampled.', ({ statistics }) =>
    showDecimal(statistics.latency.average),
  ),
  min_latency: gauge('Minimum request latency in milliseconds.', ({ statistics }) =>
    Math.round(statistics.latency.min),
  ),
  max_latency: gauge('Maximum request latency in milliseconds.', ({ statistics }) =>
    Math.round(statistics.latency.max),
  ),
  packets_received: gauge(
    'Client requests received, including four-letter words.',
    ({ statistics }) => statistics.packetsReceived,
  ),
  packets_sent: gauge('Responses and watch events sent.', ({ statistics }) => statistics.packetsSent),
  num_alive_connections: gauge('Open client connections.', ({ connectionCount }) => connectionCount),
  outstanding_requests: gauge('Requests awaiting a response.', ({ metrics }) => metrics.outstandingRequests),
  znode_count: gauge('Nodes. The root counts twice, as in Apache ZooKeeper.', nodeCountOf),
  watch_count: gauge('Watches of all types registered on this server.', ({ metrics }) => metrics.watchCount),
  ephemerals_count: gauge('Ephemeral nodes.', ({ metrics }) => metrics.ephemeralCount),
  // The root is counted twice, which adds one character.
  approximate_data_size: gauge(
    'Approximate size of all node data and paths in bytes.',
    ({ state: { database } }) => database.tree.approximateDataSize + 1,
  ),
  global_sessions: gauge('Sessions replicated across the ensemble.', ({ metrics }) => metrics.globalSessions),
  local_sessions: gauge('Sessions that exist only on this server.', ({ metrics }) => metrics.localSessions),
  open_file_descriptor_count: gauge(
    'Open file descriptors, or -1 if the count is unavailable.',
    ({ openFileDescriptors }) => openFileDescriptors(),
  ),
  max_file_descriptor_count: gauge('Limit on open file descriptors.', ({ maxFileDescriptors }) => maxFileDescriptors()),
  uptime: gauge('Milliseconds since startup.', ({ now, statistics }) =>
    Math.round(now.monotonicMs - statistics.startedAtMs),
  ),
  last_client_response_size: gauge('Size of the last response in bytes, or -1 if none was sent.', ({ statistics }) =>
    sizeOf(statistics.replySizes, 'last'),
  ),
  min_client_response_size: gauge('Size of the smallest response in bytes.', ({ statistics }) =>
    sizeOf(statistics.replySizes, 'min'),
  ),
  max_client_response_size: gauge('Size of the largest response in bytes.', ({ statistics }) =>
    sizeOf(statistics.replySizes, 'max'),
  ),
  connection_drop_probability: gauge('Always 0.0.', () => showDecimal(0)),
  bytes_received_count: counter(
    'Total size of client requests in bytes.',
    ({ statistics }) => statistics.bytesReceived,
  ),
  response_bytes: counter('Total size of responses in bytes.', ({ statistics }) => statistics.replyBytes),
  watch_bytes: counter('Total size of watch events in bytes.', ({ statistics }) => statistics.eventBytes),
  connection_request_count: counter(
    'Requests to create or resume a session.',
    ({ statistics }) => statistics.sessionRequests,
  ),
  connection_revalidate_count: counter(
    'Requests to resume a session.',
    ({ statistics }) => statistics.sessionResumptions,
  ),
  connection_rejected: counter(
    'Connections rejected because of a connection limit.',
    ({ statistics }) => statistics.endings.get('client_too_many_connections')?.count ?? 0,
  ),
  sessionless_connections_expired: counter(
    'Connections closed because they did not request a session in time.',
    ({ statistics }) => statistics.endings.get('client_handshake_timeout')?.count ?? 0,
  ),
  stale_sessions_expired: counter(
    'Sessions that this server has expired.',
    ({ statistics }) => statistics.endings.get('session_session_expired')?.count ?? 0,
  ),
  auth_failed_count: gauge('Failed authentication attempts.', ({ statistics }) => statistics.authenticationFailures),
  digest_mismatches_count: counter(
    'Digest mismatches with the leader. They do not show which of the two servers is wrong.',
    ({ metrics }) => metrics.digestMismatches,
  ),
  looking_count: counter('Elections in which this server took part.', ({ protocol }) => protocol.elections),
  proposal_count: counter(
    'Transactions that this server proposed while leading an ensemble.',
    ({ protocol, standalone }) => (standalone ? 0 : protocol.proposalSizes.count),
  ),
  commit_count: counter(
    'Transactions that this server committed while leading an ensemble.',
    ({ protocol, standalone }) => (standalone ? 0 : protocol.committedAsLeader),
  ),
  learner_proposal_received_count: counter(
    'Proposals received from a leader.',
    ({ protocol }) => protocol.received.PROPOSAL,
  ),
  learner_commit_received_count: counter('Commits received from a leader.', ({ protocol }) => protocol.received.COMMIT),
  diff_count: counter('Synchronizations that sent only the missing transactions.', ({ protocol }) => protocol.diffs),
  snap_count: counter('Synchronizations that sent a snapshot.', ({ protocol }) => protocol.snapshots),
  revalidate_count: counter(
    'Session revalidation requests from learners.',
    ({ protocol }) => protocol.received.REVALIDATE,
  ),
  snapshot_error_count: counter(
    'Failed snapshot writes. Apache ZooKeeper counts only those of the `snapshot` command.',
    ({ disk }) => disk.failedSnapshots,
  ),
  snapshot_rate_limited_count: counter(
    '`snapshot` commands rejected by the rate limit.',
    ({ statistics }) => statistics.throttledSnapshots,
  ),
  zab_epoch: gauge(
    'Epoch in which this server is serving. Not in Apache ZooKeeper.',
    ({ metrics }) => metrics.epoch ?? -1,
  ),
  last_zxid: gauge('Zxid of the last applied transaction, in decimal. Not in Apache ZooKeeper.', ({ metrics }) =>
    String(toBigInt(metrics.lastZxid)),
  ),
}

const ON_A_LEADER = {
  learners: gauge('Connected followers and observers.', ({ learners }) => learners),
  synced_followers: gauge('Synchronized followers.', ({ syncedFollowers }) => syncedFollowers),
  synced_non_voting_followers: gauge(
    'Synchronized followers that are not yet voters.',
    ({ syncedNonVotingFollowers }) => syncedNonVotingFollowers,
  ),
  synced_observers: gauge('Synchronized observers.', ({ syncedObservers }) => syncedObservers),
  pending_syncs: gauge('`sync` requests waiting for a commit or a quorum.', ({ metrics }) => metrics.pendingSyncs),
  leader_uptime: gauge('Milliseconds since this server became the leader.', ({ now, protocol }) =>
    Math.round(now.monotonicMs - (protocol.leadingSinceMs ?? now.monotonicMs)),
  ),
  last_proposal_size: gauge('Size of the last proposal in bytes, or -1 if none was made.', ({ protocol }) =>
    sizeOf(protocol.proposalSizes, 'last'),
  ),
  min_proposal_size: gauge('Size of the smallest proposal in bytes.', ({ protocol }) =>
    sizeOf(protocol.proposalSizes, 'min'),
  ),
  max_proposal_size: gauge('Size of the largest proposal in bytes.', ({ protocol }) =>
    sizeOf(protocol.proposalSizes, 'max'),
  ),
  outstanding_proposals: gauge(
    'Uncommitted proposals. Not in Apache ZooKeeper.',
    ({ metrics }) => metrics.outstandingProposals,
  ),
}

const SUMMARIES = {
  readlatency: latency('Read latency in milliseconds, sampled.', ({ statistics }) => statistics.readLatency),
  updatelatency: latency('Write latency in milliseconds, sampled.', ({ statistics }) => statistics.writeLatency),
  quorum_ack_latency: latency('Milliseconds from proposal to commit, sampled.', ({ protocol }) => protocol.commitTimes),
  fsynctime: summary('Milliseconds to fsync the transaction log.', ({ disk }) => disk.syncTimes),
  sync_processor_batch_size: summary('Transactions per batch written to disk.', ({ disk }) => disk.batchSizes),
  snapshottime: summary('Milliseconds to write a snapshot.', ({ disk }) => disk.snapshotTimes),
  dbinittime: summary('Milliseconds to load the data at startup.', ({ disk }) => disk.loadingTime),
  election_time: summary('Duration of leader election in milliseconds.', ({ protocol }) => protocol.electionTimes),
  unavailable_time: summary(
    'Duration of each service outage on this server, in milliseconds.',
    ({ protocol }) => protocol.unavailableTimes,
  ),
  leader_unavailable_time: summary(
    'Duration of each outage that ended with this server as leader, in milliseconds.',
    ({ protocol }) => protocol.leaderUnavailableTimes,
  ),
}

export type Metric = (Scalar | Summary) & {
  readonly name: string
  /** Describes the servers that report the metric. `isShown` implements it. */
  readonly scope: string
  readonly isShown: (view: AdminView) => boolean
}

/** Turns a table of metrics into a list. All of them get the same condition for being reported. */
const group = (
  metrics: Readonly<Record<string, Scalar | Summary>>,
  scope = 'always',
  isShown: Metric['isShown'] = () => true,
): readonly Metric[] => Object.entries(metrics).map(([name, metric]) => ({ ...metric, name, scope, isShown }))

/** All metrics, in output order. */
export const METRICS: readonly Metric[] = [
  ...group(HEAD),
  ...group(IN_AN_ENSEMBLE, 'in an ensemble', ({ standalone }) => !standalone),
  ...group(ON_AN_OBSERVER, 'on an observer', ({ metrics }) => metrics.mode === 'observer'),
  ...group(ALWAYS),
  ...group(ON_A_LEADER, 'on the leader of an ensemble', isLeader),
  ...group(SUMMARIES),
]

type Value = readonly [name: string, value: string | number]

const PERCENTILES = Object.entries({ p50: 50, p95: 95, p99: 99, p999: 99.9 })

/** Returns the `mntr` lines of a summary: average, minimum, maximum, count, sum and optionally the percentiles. */
const summaryValues = (name: string, values: Measurements, hasPercentiles: boolean): readonly Value[] => [
  [`avg_${name}`, showDecimal(values.average)],
  [`min_${name}`, Math.round(values.min)],
  [`max_${name}`, Math.round(values.max)],
  [`cnt_${name}`, values.count],
  [`sum_${name}`, Math.round(values.sum)],
  ...(hasPercentiles ? PERCENTILES : []).map(
    ([prefix, percent]): Value => [`${prefix}_${name}`, Math.round(values.percentile(percent))],
  ),
]

/** Returns the name and value of each metric that this server reports. */
export const monitorValuesOf = (view: AdminView): readonly Value[] => [
  ...METRICS.filter(({ isShown }) => isShown(view)).flatMap((metric): readonly Value[] =>
    metric.kind === 'summary'
      ? summaryValues(metric.name, metric.of(view), metric.hasPercentiles)
      : [[metric.name, metric.of(view)]],
  ),
  ...Array.from(view.statistics.endings, ([key, { count }]): Value => [`ended_${key}`, count]),
]

/** Returns the response to `mntr`. */
export const monitorText = (view: AdminView): string =>
  monitorValuesOf(view)
    .map(([name, value]) => `zk_${name}\t${value}\n`)
    .join('')
