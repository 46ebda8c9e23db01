/**
 * The simulated world with a scheduler for unit tests. Messages and disk writes take no time, and the clock moves only
 * when the test advances it. The test can hold back disk writes and responses, and alter a server's state.
 */
import type { CheckedWorld } from '../../simulation/checks/checked-world.js'
import { makeCheckedWorld } from '../../simulation/checks/checked-world.js'
import type { Command } from '../../simulation/world/command.js'
import type { Configuration, ServerId } from '../../src/core/configuration.js'
import { defaultLimits, defaultTiming, type Timing } from '../../src/core/config.js'
import { rules } from '../../src/core/rules.js'
import * as Zxids from '../../src/core/zxid.js'
import { ZERO } from '../../src/core/zxid.js'
import type { Zxid } from '../../src/core/zxid.js'
import { renderConfigurationText } from '../../src/membership/configuration-text.js'
import type { ConnectResponse } from '../../src/service/response.js'
import type { ServerEffect } from '../../src/server/effect.js'
import type { ConnectionId, ServerEvent } from '../../src/server/event.js'
import type { LogEvent } from '../../src/server/log-event.js'
import type { ReasonCode } from '../../src/server/reason.js'
import type { Packet } from '../../src/server/packet.js'
import { serverLimits, type ServerLimits } from '../../src/server/limits.js'
import { metricsOf, type ServerMetrics } from '../../src/server/reports/metrics.js'
import { initial, step } from '../../src/server/server.js'
import type { Server, ServerConfig, ServerStep } from '../../src/server/server.js'
import { encodeTransaction } from '../../src/wire/transaction.js'
import { Client } from './client.js'
import { withoutSecrets } from '../../src/service/settings.js'
import { defaultServing } from '../../src/server/config.js'

/** The reading of the servers' clocks at the start. */
const START_MS = 1_000_000
/** A run that exceeds this number of steps is treated as a livelock. */
const MAX_STEPS = 200_000

export interface EnsembleOptions {
  readonly participants: number
  readonly serving?: Partial<ServerConfig>
  readonly timing?: Partial<Timing>
  readonly observers?: number
  readonly globalOutstandingLimit?: number
  readonly committedWindow?: number
  readonly snapshotSizeFactor?: number
  readonly snapCount?: number
  readonly limits?: Partial<ServerLimits>
  readonly maximumTransactionBytes?: number
  readonly ephemeralLimitBytes?: number
  /** The number of extra servers outside the configuration. A positive value enables reconfiguration and skips ACLs. */
  readonly joiners?: number
  /** Returns the host of `member` in the zoo.cfg of `server`. */
  readonly hostOf?: (member: ServerId, server: ServerId) => string
  /** Replaces the server's step function. */
  readonly step?: typeof step
}

export const configOf = (options: EnsembleOptions, self: ServerId): ServerConfig => {
  const { participants, observers = 0, joiners = 0 } = options
  const ids = Array.from({ length: participants + observers }, (_, index) => index + 1)
  const ensemble: Configuration = {
    version: ZERO,
    members: ids.map((id) => ({
      id,
      role: id <= participants ? 'participant' : 'observer',
      host: options.hostOf?.(id, self) ?? '127.0.0.1',
      quorumPort: 2888 + id,
      electionPort: 3888 + id,
    })),
    quorums: { kind: 'Majority', voters: ids.slice(0, participants) },
  }
  return {
    core: {
      self,
      ensemble,
      reconfiguration: joiners > 0 ? 'Enabled' : 'Disabled',
      timing: { ...defaultTiming, ...options.timing },
      limits: {
        ...defaultLimits,
        committedWindow: options.committedWindow ?? defaultLimits.committedWindow,
        snapshotSizeFactor: options.snapshotSizeFactor ?? defaultLimits.snapshotSizeFactor,
      },
      rules,
    },
    tickTimeMs: 2000,
    minSessionTimeoutMs: 4000,
    maxSessionTimeoutMs: 40_000,
    globalOutstandingLimit: options.globalOutstandingLimit ?? 1000,
    snapCount: options.snapCount ?? 100_000,
    sessionIdStartMs: 1n,
    service: withoutSecrets,
    ...defaultServing,
    ...options.serving,
    skipAcl: joiners > 0,
    configurationText: joiners > 0 ? renderConfigurationText(ensemble) : '',
    limits: { ...serverLimits, ...options.limits },
    encodeTransaction,
    maximumTransactionBytes: options.maximumTransactionBytes ?? 1 << 21,
    ephemeralLimitBytes: options.ephemeralLimitBytes ?? 1 << 20,
  }
}

interface Node {
  readonly config: ServerConfig
  /** The state after the last step, even if the server has since crashed. */
  server: Server
  /** The effects of each step. */
  readonly steps: (readonly ServerEffect[])[]
  readonly heldTokens: number[]
  readonly heldResponses: ServerEvent[]
}

export class Ensemble {
  /** While true, disk writes do not complete. */
  holdsPersisted = false
  /** If true, requests from a paused client are held back, as in the real network layer. */
  honoursPauses = false
  /** While true, clients do not read their responses, so no ClientReady event is raised. */
  holdsResponses = false
  private readonly world: CheckedWorld
  private readonly nodes = new Map<ServerId, Node>()
  private readonly clients = new Map<ConnectionId, Client>()
  /** The events that the test has posted, as opposed to those that the world raises. */
  private readonly posted = new WeakSet<ServerEvent>()
  private readonly failures: unknown[] = []

  /** Creates an ensemble whose servers are stopped. */
  constructor(private readonly options: EnsembleOptions) {
    const { participants: voters, observers = 0, joiners = 0 } = options
    // Tests alter states and erase disks, so the world's invariants do not apply.
    this.world = makeCheckedWorld(
      { seed: 1, voters, observers, joiners, clients: 0, isUnchecked: true, isReckless: true },
      { initial, step: ({ core }, before, event) => this.step(core.self, event) ?? { server: before, ...NO_OUTPUT } },
    )
    for (const id of this.world.servers) {
      const config = configOf(options, id)
      this.nodes.set(id, { config, server: initial(config), steps: [], heldTokens: [], heldResponses: [] })
      this.world.run({ kind: 'crash', server: id })
      this.world.run({ kind: 'slowDisk', server: id, factor: 0 })
      for (const to of this.world.servers) this.world.run({ kind: 'slowLink', from: id, to, factor: 0 })
    }
  }

  /** Starts every server with an empty disk, and runs election and synchronization. */
  static started(options: EnsembleOptions): Ensemble {
    const ensemble = new Ensemble(options)
    for (const server of ensemble.nodes.keys()) ensemble.world.run({ kind: 'restart', server })
    ensemble.advance(5000)
    return ensemble
  }

  /** Restarts a server with an empty disk. */
  startEmpty(id: ServerId): void {
    const node = this.node(id)
    node.server = initial(node.config)
    node.heldTokens.length = 0
    this.world.run({ kind: 'replaceDisk', server: id })
    this.world.run({ kind: 'restart', server: id })
    this.run()
  }

  get nowMs(): number {
    return START_MS + this.world.nowMs()
  }

  configuration(id: ServerId): ServerConfig {
    return this.node(id).config
  }

  server(id: ServerId): Server {
    return this.node(id).server
  }

  metrics(id: ServerId): ServerMetrics {
    return metricsOf(this.configuration(id), this.server(id))
  }

  /** Modifies a server's state directly, for states that would take too long to reach. */
  alter(id: ServerId, change: (server: Server) => Server): void {
    this.node(id).server = change(this.server(id))
  }

  /** All effects of a server so far. */
  effects(id: ServerId): readonly ServerEffect[] {
    return this.steps(id).flat()
  }

  /** The effects of a server, grouped by step. */
  steps(id: ServerId): readonly (readonly ServerEffect[])[] {
    return this.node(id).steps
  }

  /** Returns the effects that events would have on a copy of a server. Nothing reaches the other servers. */
  preview(id: ServerId, events: readonly ServerEvent[], changes: Partial<Server> = {}): readonly ServerEffect[] {
    const now = { wallMs: this.nowMs, monotonicMs: this.nowMs }
    let server = { ...this.server(id), ...changes }
    return events.flatMap((event) => {
      const done = (this.options.step ?? step)(this.configuration(id), server, event, now)
      server = done.server
      return done.effects
    })
  }

  /** Returns the texts that a server has logged with this event. */
  logged(id: ServerId, event: LogEvent): readonly string[] {
    return this.effects(id).flatMap((each) => (each.kind === 'Log' && each.line[2] === event ? each.line[1] : []))
  }

  /** Returns why the server has closed a client's connection, if it has. */
  closeReasonOf({ connection, serverId }: Client): ReasonCode | undefined {
    const closes = this.effects(serverId).filter((each) => each.kind === 'ClientClose')
    return closes.find((each) => each.connection === connection)?.reason.code
  }

  /** Returns true if a packet of this type was sent to the server. */
  received(id: ServerId, type: Packet['type']): boolean {
    return this.world.servers
      .flatMap((sender) => this.effects(sender))
      .some((effect) => effect.kind === 'Send' && effect.to === id && effect.packet.type === type)
  }

  get leader(): ServerId {
    const leader = this.world.servers.find((id) => this.world.isUp(id) && this.server(id).service.kind === 'Leader')
    if (leader === undefined) throw new Error('the ensemble has no leader')
    return leader
  }

  /** The ids of the followers, in ascending order. */
  get followers(): readonly ServerId[] {
    return this.world.servers.filter((id) => this.server(id).service.kind === 'Follower')
  }

  /** Connects a client, with a new session by default, and runs the ensemble until it is idle. */
  connect(
    serverId: ServerId,
    options: {
      readonly former?: ConnectResponse
      readonly lastZxidSeen?: Zxid
      readonly timeoutMs?: number
      readonly readOnly?: boolean
    } = {},
  ): Client {
    const { former, lastZxidSeen = ZERO, timeoutMs = 10_000, readOnly = false } = options
    const connection = this.world.driver.open(serverId, {
      deliver: (message) => {
        if (message === 'closed') client.isClosed = true
        else client.received.push(message)
      },
      setPaused: (isPaused) => {
        client.isPaused = isPaused
        this.world.driver.schedule(0, () => this.readHeldRequests(client))
      },
    })
    const client = new Client(this, serverId, connection)
    this.clients.set(connection, client)
    this.post(serverId, { kind: 'ClientOpened', connection, address: '127.0.0.1' })
    const request = {
      protocolVersion: 0,
      lastZxidSeen,
      timeoutMs,
      sessionId: former?.sessionId ?? 0n,
      password: former?.password ?? new Uint8Array(16),
      readOnly,
    }
    this.post(serverId, { kind: 'ClientConnect', connection, request })
    this.run()
    return client
  }

  /** Queues an event for a server. */
  post(to: ServerId, event: ServerEvent): void {
    this.posted.add(event)
    this.world.driver.schedule(0, () => {
      const client = event.kind === 'ClientRequested' ? this.clients.get(event.connection) : undefined
      if (this.honoursPauses && client !== undefined && (client.isPaused || client.held.length > 0))
        client.held.push(event)
      else this.world.driver.receive(to, event)
    })
  }

  /** Processes all queued events without advancing the clock. */
  run(): void {
    this.advance(0)
  }

  /** Processes at most `steps` events, without advancing the clock beyond `byMs`. Returns true if none is left. */
  runSome(steps: number, byMs = 0): boolean {
    const untilMs = this.world.nowMs() + byMs
    let left = steps
    while (left > 0 && this.world.driver.runNext(untilMs)) left -= 1
    if (this.failures.length > 0) throw this.failures[0]
    return left > 0
  }

  /** Advances the clock and fires timers in deadline order. */
  advance(byMs: number): void {
    if (!this.runSome(MAX_STEPS, byMs)) throw new Error('the ensemble did not become idle within the step limit')
  }

  /** Completes all delayed disk writes. */
  releasePersisted(): void {
    this.holdsPersisted = false
    for (const [id, node] of this.nodes)
      for (const token of node.heldTokens.splice(0)) this.post(id, { kind: 'Persisted', token })
    this.run()
  }

  /** Completes the server's oldest delayed disk write. */
  persistNext(id: ServerId): void {
    const token = this.node(id).heldTokens.shift()
    if (token !== undefined) this.post(id, { kind: 'Persisted', token })
    this.run()
  }

  /** Lets all clients read their responses again. */
  releaseResponses(): void {
    this.holdsResponses = false
    for (const [id, { heldResponses }] of this.nodes) for (const event of heldResponses.splice(0)) this.post(id, event)
    this.run()
  }

  inject(fault: Command): void {
    this.world.run(fault)
  }

  /** Crashes a server. Its peers see their connections close. */
  crash(id: ServerId): void {
    this.world.run({ kind: 'crash', server: id })
    this.run()
  }

  /** Pauses a server, as SIGSTOP does. Its connections stay open and its timers are delayed. */
  pause(id: ServerId): void {
    this.world.run({ kind: 'pause', server: id, ms: Number.MAX_SAFE_INTEGER })
  }

  /** Resumes a paused server. Overdue timers fire before the buffered events. */
  resume(id: ServerId, run = (): void => this.run()): void {
    this.world.run({ kind: 'repair', server: id })
    // The repair has restored the disk's usual latency.
    this.world.run({ kind: 'slowDisk', server: id, factor: 0 })
    this.world.run({ kind: 'flush', server: id })
    run()
  }

  private readHeldRequests(client: Client): void {
    while (!client.isPaused) {
      const event = client.held.shift()
      if (event === undefined) return
      this.world.driver.receive(client.serverId, event)
    }
  }

  /** Runs one step on the test's copy of the server. Returns undefined if the event is held back. */
  private step(id: ServerId, event: ServerEvent): ServerStep | undefined {
    const node = this.nodes.get(id)
    if (node === undefined || (event.kind === 'Persisted' && this.holdsPersisted && !this.posted.has(event)))
      return undefined
    try {
      const done = (this.options.step ?? step)(node.config, node.server, event, {
        wallMs: this.nowMs,
        monotonicMs: this.nowMs,
      })
      node.server = done.server
      node.steps.push(done.effects)
      for (const effect of done.effects) this.observe(id, node, effect)
      // The world would let the client take a random time to read.
      return { ...done, effects: done.effects.filter(({ kind }) => kind !== 'ClientContinue') }
    } catch (error) {
      // An unchecked world ignores exceptions.
      this.failures.push(error)
      return undefined
    }
  }

  private observe(id: ServerId, node: Node, effect: ServerEffect): void {
    if (effect.kind === 'Fatal' || effect.kind === 'HistoriesDiffer')
      throw new Error(`server ${id} must stop: ${effect.reason}`)
    if (effect.kind === 'Persist' && this.holdsPersisted) node.heldTokens.push(effect.token)
    if (effect.kind !== 'ClientContinue') return
    const ready: ServerEvent = { kind: 'ClientReady', connection: effect.connection }
    if (this.holdsResponses) node.heldResponses.push(ready)
    else this.post(id, ready)
  }

  private node(id: ServerId): Node {
    const node = this.nodes.get(id)
    if (node === undefined) throw new Error(`no server ${id}`)
    return node
  }
}

const NO_OUTPUT = { effects: [], clauses: [] } as const

/** Returns the leader with no zxids left in its epoch. The maximum counter value is never assigned. */
export const withoutZxids = (server: Server): Server => {
  const { role } = server.peer
  if (role.kind !== 'Leading' || role.phase.kind !== 'Broadcasting') throw new Error('not leading')
  const phase = { ...role.phase, lastProposed: Zxids.zxid(role.phase.epoch, Zxids.MAX_COUNTER - 1) }
  return { ...server, peer: { ...server.peer, role: { ...role, phase } } }
}
