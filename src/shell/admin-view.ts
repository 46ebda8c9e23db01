/** Collects the data for four-letter words and admin commands. */
import * as path from 'node:path'
import type { Configuration, Member } from '../core/configuration.js'
import { confirmedIdOf } from '../server/peers/history-id.js'
import { metricsOf } from '../server/reports/metrics.js'
import type { Server, ServerConfig } from '../server/server.js'
import { renderConfigurationText } from '../membership/configuration-text.js'
import { sessionKeysOf, showKeyIds } from '../service/session-key.js'
import { countMembers } from '../admin/ensemble.js'
import type { AdminView, DiskMetrics, LearnerView, ProtocolMetrics } from '../admin/view.js'
import { REVOKED_KEY, type Revocations, showRevocations } from '../configuration/revocations.js'
import type { StartConfiguration } from '../configuration/start-configuration.js'
import type { Host } from '../host/host.js'
import type { ClientPort } from '../transport/client-port.js'
import type { Measurements } from '../admin/meter.js'
import type { Statistics } from '../admin/client-statistics.js'
import { VERSION_DIRECTORY } from '../storage/files/names.js'
import type { StorageStatistics } from '../storage/statistics.js'
import type { Storage } from '../storage/storage.js'
import { descriptorShares } from './descriptors.js'

export interface AdminSources extends Pick<AdminView, 'lines' | 'misfits' | 'obstacle' | 'statusAddressOf'> {
  readonly config: ServerConfig
  readonly host: Host
  readonly configuration: StartConfiguration
  readonly server: Server
  readonly statistics: Statistics
  readonly storage: Pick<Storage, 'backlog' | 'statistics' | 'watch'>
  readonly loadingTime: Measurements
  readonly protocol: ProtocolMetrics
  readonly clients: ClientPort
  readonly learners: readonly LearnerView[]
  readonly failoverPaths: AdminView['failoverPaths']
  readonly expiries: AdminView['expiries']
  readonly revocations: Revocations | undefined
}

/** Returns the server's current state and statistics for admin commands. */
export const adminViewOf = (sources: AdminSources): AdminView => {
  const { clients, configuration, revocations, server } = sources
  const { extras, machine } = sources.host
  const { committed } = server.peer.configuration
  const disk = diskMetricsOf(sources)
  return {
    standalone: configuration.standalone,
    config: sources.config,
    lines: sources.lines,
    misfits: sources.misfits,
    obstacle: sources.obstacle,
    statusAddressOf: sources.statusAddressOf,
    maxConnections: () => descriptorShares(machine.descriptors, configuration.maxCnxns, sources.host.limits).clients,
    metrics: metricsOf(sources.config, server),
    statistics: sources.statistics,
    disk,
    protocol: sources.protocol,
    ...readClocks(sources.host),
    tickTimeMs: configuration.tickTimeMs,
    connectionCount: clients.connections.size,
    connections: () => clients.views(),
    clientQueues: clients.buffered(),
    state: server,
    historyId: () => confirmedIdOf(server),
    environment: () => extras?.environment() ?? [],
    openFileDescriptors: () => extras?.openFileDescriptors() ?? -1,
    maxFileDescriptors: () => machine.descriptors,
    ...countMembers(committed, sources.learners),
    learnerConnections: sources.learners,
    failoverPaths: sources.failoverPaths,
    expiries: sources.expiries,
    // The lookup is synchronous, so a stalled disk would block the server.
    newestSnapshot: () => (disk.isStalled ? undefined : extras?.newestSnapshotOf(configuration)),
    own: {
      id: configuration.self,
      configuration: committed,
      clientAddress: configuration.clientAddress,
      initialConfiguration: () => configuration.effectiveZooCfg,
      sharedSettings: { ...configuration.shared, ...(revocations && { [REVOKED_KEY]: showRevocations(revocations) }) },
    },
    configuration: configurationLines(configuration, committed, disk),
    membership: configuration.standalone ? '' : renderConfigurationText(committed),
  }
}

/** Returns the current time, and the offset of the host's monotonic clock from this process's monotonic clock. */
const readClocks = ({ extras }: Host): Pick<AdminView, 'now' | 'machineClockMs'> => {
  const now = { wallMs: Date.now(), monotonicMs: performance.now() }
  return { now, machineClockMs: extras === undefined ? 0 : extras.machineNowMs() - now.monotonicMs }
}

/** Selects the storage statistics that admin commands report. */
const diskMetricsOf = ({
  configuration,
  loadingTime,
  storage: { backlog, statistics, watch },
}: AdminSources): DiskMetrics => ({
  syncTimes: statistics.fsyncTimes,
  batchSizes: statistics.groupSizes,
  snapshotTimes: statistics.snapshotTimes,
  loadingTime,
  failedSnapshots: statistics.failedSnapshots,
  operationAgeMs: watch.ageMs,
  isStalled: watch.isStalled,
  backlogBytes: backlog.bytes,
  ...sizesOf(configuration, statistics),
})

/** Returns the bytes used in each directory. A shared directory counts both snapshots and logs. */
const sizesOf = (
  { dataDir, dataLogDir }: StartConfiguration,
  { dataBytes, logBytes }: StorageStatistics,
): Pick<DiskMetrics, 'dataDirBytes' | 'dataLogDirBytes'> =>
  dataDir === dataLogDir
    ? { dataDirBytes: dataBytes + logBytes, dataLogDirBytes: dataBytes + logBytes }
    : { dataDirBytes: dataBytes, dataLogDirBytes: logBytes }

/** Returns the output of the `conf` command, with ZooKeeper's keys. */
const configurationLines = (
  configuration: StartConfiguration,
  committed: Configuration,
  { dataDirBytes, dataLogDirBytes }: Pick<DiskMetrics, 'dataDirBytes' | 'dataLogDirBytes'>,
): AdminView['configuration'] => [
  ['clientPort', configuration.clientAddress?.port ?? -1],
  ['secureClientPort', configuration.secureClientAddress?.port ?? -1],
  ['dataDir', path.resolve(configuration.dataDir, VERSION_DIRECTORY)],
  ['dataDirSize', dataDirBytes],
  ['dataLogDir', path.resolve(configuration.dataLogDir, VERSION_DIRECTORY)],
  ['dataLogSize', dataLogDirBytes],
  ['tickTime', configuration.tickTimeMs],
  ['maxClientCnxns', configuration.maxClientCnxns],
  ['minSessionTimeout', configuration.minSessionTimeoutMs],
  ['maxSessionTimeout', configuration.maxSessionTimeoutMs],
  // -1 means the operating system's default.
  ['clientPortListenBacklog', -1],
  ['serverId', configuration.self],
  ...(configuration.standalone ? [] : ensembleLines(configuration, committed)),
  ...sessionKeyLines(configuration),
]

/** Returns the `conf` line that identifies the session secrets, if any are set. Apache ZooKeeper has no such line. */
const sessionKeyLines = ({ sessionSecrets }: StartConfiguration): AdminView['configuration'] =>
  sessionSecrets === undefined ? [] : [['sessionKeyIds', showKeyIds(sessionKeysOf(sessionSecrets))]]

/**
 * Returns the `conf` lines that only an ensemble member has. The ports come from zoo.cfg. The role comes from the
 * committed configuration if it lists this server.
 */
const ensembleLines = (configuration: StartConfiguration, committed: Configuration): AdminView['configuration'] => {
  const own = ({ members }: Configuration): Member | undefined => members.find(({ id }) => id === configuration.self)
  const member = own(configuration.ensemble)
  const role = (own(committed) ?? member)?.role
  return [
    ['initLimit', configuration.initLimit],
    ['syncLimit', configuration.syncLimit],
    // 3 is Fast Leader Election, the only supported algorithm.
    ['electionAlg', 3],
    ['electionPort', member?.electionPort ?? -1],
    ['quorumPort', member?.quorumPort ?? -1],
    ['peerType', role === 'observer' ? 1 : 0],
  ]
}
