/**
 * Lets src/admin answer the four-letter words for simulated servers. They have no files, sockets or host, so the figures
 * of those are empty.
 */
import { ConnectionStatistics, StatisticsRecorder } from '../../src/admin/client-statistics.js'
import type { AdminTarget } from '../../src/admin/commands.js'
import { countMembers } from '../../src/admin/ensemble.js'
import { testedMembers } from '../../src/admin/failover-path.js'
import { DEFAULT_TRACE_MASK } from '../../src/admin/four-letter-words.js'
import { Meter } from '../../src/admin/meter.js'
import { ProtocolMeters } from '../../src/admin/protocol-meters.js'
import type { AdminView, ConnectionView, FailoverPath } from '../../src/admin/view.js'
import { version } from '../../src/admin/view.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { ServerConfig } from '../../src/server/config.js'
import type { ConnectionId, Now, ServerEvent } from '../../src/server/event.js'
import { metricsOf } from '../../src/server/reports/metrics.js'
import { describeStandstill } from '../../src/server/reports/waiting.js'
import type { Server, ServerStep } from '../../src/server/server.js'
import type { Address } from '../../src/addresses/host-port.js'
import { renderConfigurationText } from '../../src/membership/configuration-text.js'
import { opcodeOf } from '../../src/wire/client.js'
import type { Program } from '../world/machines/node.js'
import { cutsBetween } from '../world/network/links.js'
import type { World } from '../world/world.js'

/** The real client address of each server. Empty unless the ensemble listens. */
export type ClientAddresses = ReadonlyMap<ServerId, Address>

/** Returns the program with meters. `targets` receives the admin interface of each process when that starts. */
export const withAdmin = (program: Program, targets: Map<ServerId, MeteredServer>): Program => ({
  initial: program.initial,
  step: (config, before, event, now) => {
    const step = program.step(config, before, event, now)
    if (event.kind === 'Started') targets.set(config.core.self, new MeteredServer(config, before, now))
    targets.get(config.core.self)?.record(event, step, now)
    return step
  },
})

/** The state and statistics of one process, as of its latest step. */
export class MeteredServer {
  private readonly traceMask = { current: DEFAULT_TRACE_MASK }
  private readonly nowMs = (): number => this.now.monotonicMs
  private readonly statistics: StatisticsRecorder
  private readonly protocol: ProtocolMeters
  private readonly clients = new Map<ConnectionId, { readonly atMs: number; readonly meter: ConnectionStatistics }>()

  constructor(
    private readonly config: ServerConfig,
    private state: Server,
    private now: Now,
  ) {
    this.statistics = new StatisticsRecorder(now.monotonicMs)
    this.protocol = new ProtocolMeters(this.nowMs)
  }

  record(event: ServerEvent, { server, effects }: ServerStep, now: Now): void {
    const { clients, protocol } = this
    this.state = server
    this.now = now
    protocol.stepped(event, server)
    if (event.kind === 'ClientOpened')
      clients.set(event.connection, { atMs: now.wallMs, meter: new ConnectionStatistics(this.statistics, this.nowMs) })
    if (event.kind === 'ClientClosed') clients.delete(event.connection)
    if (event.kind === 'ClientConnect' || event.kind === 'ClientRequested') {
      const meter = clients.get(event.connection)?.meter
      meter?.recordReceived(0)
      if (event.kind === 'ClientConnect') meter?.recordSessionRequest(event.request.sessionId === 0n)
      else meter?.recordRequest(event.request.xid, opcodeOf(event.request.request))
    }
    for (const effect of effects) {
      if (effect.kind === 'ClientSend') clients.get(effect.connection)?.meter.recordSent(effect.message)
      if (effect.kind === 'ClientClose') clients.delete(effect.connection)
      if (effect.kind === 'Persist') protocol.persists(effect.durable)
      if (effect.kind === 'Send') protocol.sends(effect.packet)
    }
  }

  /** Returns the admin interface of this process. */
  targetIn(world: World, addresses: ClientAddresses): AdminTarget {
    return {
      traceMask: this.traceMask,
      resetStatistics: () => [this.statistics, this.protocol].forEach((each) => each.reset()),
      resetConnections: () => this.clients.forEach(({ meter }) => meter.reset()),
      view: () => this.view(world, withAddresses(this.state, addresses)),
    }
  }

  private view(world: World, state: Server): AdminView {
    const { config, now, statistics, protocol } = this
    const { role, configuration } = state.peer
    const { committed } = configuration
    const standalone = committed.members.length === 1
    const learners = (role.kind === 'Leading' ? role.learners : []).map(({ id, isObserver, stage }) => ({
      server: id,
      role: isObserver ? ('observer' as const) : ('participant' as const),
      synced: stage.kind === 'Synced',
    }))
    return {
      ...NO_MACHINE,
      standalone,
      config,
      state,
      now,
      statistics,
      protocol,
      lines: () => ({ isWriting: false, problem: undefined }),
      statusAddressOf: () => undefined,
      obstacle: () => describeStandstill(state.peer),
      historyId: () => undefined,
      failoverPaths: testedMembers(state).map((member) => testPath(world, config.core.self, member)),
      metrics: metricsOf(config, state),
      tickTimeMs: config.tickTimeMs,
      ...countMembers(committed, learners),
      // The connection that sent the word counts too.
      connectionCount: this.clients.size + 1,
      connections: () => this.connections(),
      own: {
        id: config.core.self,
        configuration: committed,
        clientAddress: undefined,
        initialConfiguration: () => '',
        sharedSettings: {},
      },
      configuration: settingsOf(config),
      membership: standalone ? '' : renderConfigurationText(committed),
    }
  }

  private *connections(): Generator<ConnectionView, void> {
    for (const [id, { atMs, meter }] of this.clients) {
      const { received, sent, last, latency } = meter
      yield { ...NO_SOCKET, id, establishedAtMs: atMs, lastReceivedAtMs: last?.atMs, received, sent, last, latency }
    }
  }
}

/** Adds the client addresses to the members, so that `zab status` finds all servers from one address. */
const withAddresses = (state: Server, addresses: ClientAddresses): Server => {
  const { configuration } = state.peer
  const members = configuration.committed.members.map((member) => {
    const clientAddress = addresses.get(member.id)
    return clientAddress === undefined ? member : { ...member, clientAddress }
  })
  const committed = { ...configuration.committed, members }
  return { ...state, peer: { ...state.peer, configuration: { ...configuration, committed } } }
}

/** A real server tests a path by connecting (LIVE-1). Here, the injected faults determine the outcome. */
const testPath = (world: World, from: ServerId, server: ServerId): FailoverPath =>
  !world.isUp(server) || world.isPaused(server) || cutsBetween(world, from, server).includes(true)
    ? { server, state: 'Unreachable', detail: 'an injected fault blocks this path' }
    : { server, state: 'Works', detail: '' }

/** Returns the lines of `conf` that apply to a simulated server. */
const settingsOf = ({ core, minSessionTimeoutMs, maxSessionTimeoutMs }: ServerConfig): AdminView['configuration'] => [
  ['tickTime', core.timing.tickTimeMs],
  ['minSessionTimeout', minSessionTimeoutMs],
  ['maxSessionTimeout', maxSessionTimeoutMs],
  ['serverId', core.self],
  ['initLimit', core.timing.initLimit],
  ['syncLimit', core.timing.syncLimit],
]

const NO_SOCKET = { remote: '127.0.0.1:0', isSecure: false, paused: false, outstanding: 0 }

const UNMEASURED = new Meter(0)

const NO_MACHINE = {
  disk: {
    syncTimes: UNMEASURED,
    batchSizes: UNMEASURED,
    snapshotTimes: UNMEASURED,
    loadingTime: UNMEASURED,
    failedSnapshots: 0,
    operationAgeMs: 0,
    isStalled: false,
    backlogBytes: 0,
    dataDirBytes: 0,
    dataLogDirBytes: 0,
  },
  machineClockMs: 0,
  misfits: () => [],
  maxConnections: () => Infinity,
  clientQueues: { inputBytes: 0, outputBytes: 0 },
  environment: () => [['zookeeper.version', version]],
  openFileDescriptors: () => -1,
  maxFileDescriptors: () => -1,
  learnerConnections: [],
  newestSnapshot: () => undefined,
  expiries: () => [],
} satisfies Partial<AdminView>
