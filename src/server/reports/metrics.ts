/** Server statistics for metrics and the four-letter words. */
import type { Epoch, Zxid } from '../../core/zxid.js'
import * as Databases from '../../service/database.js'
import * as SortedMaps from '../../collections/sorted-map.js'
import { REAPER } from '../../service/stat.js'
import { leadsWithoutClients, type ServerConfig } from '../config.js'
import type { Server } from '../state.js'

export interface ServerMetrics {
  readonly mode: 'leader' | 'follower' | 'observer' | 'read-only' | 'not serving'
  /** The role and phase in the format of ZooKeeper's mntr, such as `leading - broadcast`. */
  readonly peerState: string
  /** The established epoch; undefined while not serving. */
  readonly epoch: Epoch | undefined
  readonly lastZxid: Zxid
  /** The number of pending client requests. */
  readonly outstandingRequests: number
  /** The number of uncommitted proposals on the leader. */
  readonly outstandingProposals: number
  readonly pendingSyncs: number
  readonly connections: number
  readonly nodeCount: number
  readonly watchCount: number
  readonly ephemeralCount: number
  readonly globalSessions: number
  readonly localSessions: number
  readonly digestMismatches: number
}

export const metricsOf = (config: ServerConfig, server: Server): ServerMetrics => {
  const { database, leadership, service } = server
  return {
    mode: modeOf(config, server),
    peerState: peerStateOf(server),
    epoch: service.kind === 'NotServing' ? undefined : service.epoch,
    lastZxid: server.lastProcessed,
    outstandingRequests: server.outstandingRequests,
    outstandingProposals: leadership?.outstanding.length ?? 0,
    pendingSyncs: (leadership ?? server.learnership).syncs.length,
    connections: server.connections.size,
    nodeCount: Databases.nodeCount(database),
    watchCount: server.watches.size,
    // Computed lazily, because many callers only check whether the server is serving.
    get ephemeralCount() {
      return countEphemerals(database)
    },
    globalSessions: database.sessions.size,
    localSessions: server.local.sessions.size,
    digestMismatches: server.trust.mismatches,
  }
}

/** Counts the ephemeral nodes. The cost is linear in the number of sessions that own any. */
const countEphemerals = ({ ephemerals }: Databases.Database): number =>
  Array.from(SortedMaps.entries(ephemerals)).reduce(
    // Container and TTL nodes are indexed under the pseudo-session REAPER. They are not ephemeral.
    (count, [owner, { paths }]) => (owner === REAPER ? count : count + paths.size),
    0,
  )

/** As in ZooKeeper, a leader that turns clients away reports that it is not serving. */
const modeOf = (config: ServerConfig, { local, service }: Server): ServerMetrics['mode'] => {
  if (leadsWithoutClients(config, service)) return 'not serving'
  return local.isReadOnly && service.kind === 'NotServing' ? 'read-only' : MODES[service.kind]
}

const MODES = { Leader: 'leader', Follower: 'follower', Observer: 'observer', NotServing: 'not serving' } as const

/** Returns `role - phase`, where the phase is election, discovery, synchronization or broadcast. */
const peerStateOf = ({ peer: { role } }: Server): string => {
  if (role.kind === 'Stopped') return 'stopped'
  return `${role.kind.toLowerCase()} - ${role.kind === 'Looking' ? 'election' : PHASES[role.phase.kind]}`
}

/** The protocol phase that each step of a leader or a learner belongs to. */
const PHASES = {
  Connecting: 'discovery',
  AwaitingLeaderInfo: 'discovery',
  CollectingEpochs: 'discovery',
  StoringAcceptedEpoch: 'discovery',
  CollectingAckEpochs: 'discovery',
  StoringCurrentEpoch: 'discovery',
  AwaitingSync: 'synchronization',
  Receiving: 'synchronization',
  Acknowledging: 'synchronization',
  CollectingAcks: 'synchronization',
  AwaitingUptodate: 'synchronization',
  Broadcasting: 'broadcast',
} as const
