/**
 * Connects bare cores for scripted tests, which choose each delivery, fsync, crash and timer. Random tests run in the
 * simulator's world instead (simulation.ts).
 *
 * Neither of the other ensembles can run these scripts. The world runs whole servers, whose sessions use up zxids and
 * whose timers fire on their own. The explorer's host (simulation/exploration/node.ts) discards timers and deliveries,
 * and has no reconfiguration. The scripts assert all of these.
 */
import { emptyDisk, ensembleOf } from './server.js'
import type { CoreHooks } from '../../../simulation/refinement/core-hooks.js'
import { coreRefinement } from '../../../simulation/refinement/refinement.js'
import { applyWrite } from '../../../simulation/refinement/disk.js'
import type { CoreConfig } from '../../../src/core/config.js'
import { defaultConfig, defaultLimits } from '../../../src/core/config.js'
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { Durable, DurableState, Effect } from '../../../src/core/effect.js'
import type { Event } from '../../../src/core/event.js'
import type { ConnectionSide, Entry, Notification } from '../../../src/core/message.js'
import type { Peer } from '../../../src/core/peer.js'
import { initial, lacksConfiguration, needsFreshEntry, step } from '../../../src/core/peer.js'
import type { Rules } from '../../../src/core/rules.js'
import { rules as productionRules } from '../../../src/core/rules.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { TimerName } from '../../../src/core/timer.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'

/** The transactions of these tests. */
type Transaction = string

/** One open quorum connection. */
interface Link {
  readonly dialler: ServerId
  readonly acceptor: ServerId
}

interface Packet {
  readonly to: ServerId
  /** The connection that carries the packet. Undefined for notifications and Disconnected events. */
  readonly link: Link | undefined
  readonly event: Extract<Event<Transaction>, { readonly from: ServerId }>
}

interface Node {
  config: CoreConfig
  peer: Peer<Transaction>
  isUp: boolean
  disk: DurableState<Transaction>
  /** Persist effects not yet synced. */
  readonly unsynced: { readonly token: number; readonly durable: Durable<Transaction> }[]
  readonly timers: Set<TimerName>
  delivered: Entry<Transaction>[]
  readonly sent: Effect<Transaction>[]
}

export { ensembleOf }

export class Network {
  readonly nodes = new Map<ServerId, Node>()
  /** The packets in flight, oldest first. */
  private packets: Packet[] = []
  private readonly links: Link[] = []
  private readonly partitions = new Set<string>()
  autoSync = true
  /** The entries delivered by any server, in order and without duplicates. */
  private readonly ledger: Entry<Transaction>[] = []
  /** The hooks of the refinement checker, which verifies that each step of the core is a step of the specification. */
  hooks: CoreHooks<Transaction> | undefined
  /** The step function. Tests replace it to inject bugs. */
  step: typeof step<Transaction> = step
  /** Called before each effect is executed. */
  observe: (id: ServerId, node: Node, effect: Effect<Transaction>) => void = () => undefined

  constructor(
    readonly ensemble: Configuration,
    options: {
      readonly rules?: Rules
      readonly committedWindow?: number
      readonly reconfiguration?: CoreConfig['reconfiguration']
      /** Servers that are not yet members. */
      readonly joiners?: readonly ServerId[]
    } = {},
  ) {
    for (const id of [...ensemble.members.map((member) => member.id), ...(options.joiners ?? [])]) {
      const config: CoreConfig = {
        ...defaultConfig(id, ensemble),
        reconfiguration: options.reconfiguration ?? 'Disabled',
        limits: { ...defaultLimits, committedWindow: options.committedWindow ?? defaultLimits.committedWindow },
        rules: options.rules ?? productionRules,
      }
      this.nodes.set(id, {
        config,
        peer: initial(config),
        isUp: false,
        disk: emptyDisk,
        unsynced: [],
        timers: new Set(),
        delivered: [],
        sent: [],
      })
    }
    if (options.rules === undefined && options.reconfiguration !== 'Enabled')
      this.hooks = coreRefinement()({
        voters: ensemble.members.filter(({ role }) => role === 'participant').map(({ id }) => id),
        observers: ensemble.members.filter(({ role }) => role === 'observer').map(({ id }) => id),
        report: (_, what) => {
          throw new Error(what)
        },
      })
  }

  node(id: ServerId): Node {
    const node = this.nodes.get(id)
    if (node === undefined) throw new Error(`no server ${id}`)
    return node
  }

  /** Changes the settings of one server. */
  configure(id: ServerId, changes: Partial<CoreConfig>): this {
    this.node(id).config = { ...this.node(id).config, ...changes }
    return this
  }

  start(...ids: readonly ServerId[]): this {
    for (const id of ids) {
      const node = this.node(id)
      node.peer = initial(node.config)
      node.isUp = true
      node.delivered = this.stateUpTo(node.disk.base)
      this.hooks?.started(id, node.disk)
      this.dispatch(id, { kind: 'Started', durable: node.disk })
    }
    return this
  }

  /** Crashes the server, which discards its unsynced writes and breaks its connections. */
  crash(id: ServerId): this {
    const node = this.node(id)
    node.isUp = false
    node.unsynced.length = 0
    node.timers.clear()
    this.hooks?.crashed(id)
    for (const link of this.links.filter((l) => l.dialler === id || l.acceptor === id)) this.breakLink(link, id)
    return this
  }

  /** Blocks all packets between the two servers until `heal`. */
  partition(first: ServerId, second: ServerId): this {
    this.partitions.add(key(first, second))
    for (const link of this.links.filter((l) => key(l.dialler, l.acceptor) === key(first, second))) {
      this.breakLink(link, link.dialler)
      this.dispatch(link.dialler, { kind: 'Disconnected', from: link.acceptor, side: 'leader' })
    }
    return this
  }

  isolate(id: ServerId): this {
    for (const other of this.nodes.keys()) if (other !== id) this.partition(id, other)
    return this
  }

  heal(): this {
    this.partitions.clear()
    return this
  }

  submit(id: ServerId, transaction: Transaction): this {
    this.dispatch(id, { kind: 'Submitted', transaction })
    return this
  }

  reconfigure(id: ServerId, configuration: Configuration, transaction = 'reconfig'): this {
    this.dispatch(id, { kind: 'Submitted', transaction, configuration })
    return this
  }

  /** Sends server `id` a forged notification from `claimed`. */
  forgeNotification(id: ServerId, claimed: ServerId, notification: Notification): this {
    if (this.node(id).isUp) this.dispatch(id, { kind: 'Notified', from: claimed, notification })
    return this
  }

  fire(id: ServerId, timer: TimerName): this {
    this.node(id).timers.delete(timer)
    this.dispatch(id, { kind: 'TimerFired', timer })
    return this
  }

  /** Makes up to `count` writes durable. Returns false if none was pending. */
  sync(id: ServerId, count = Number.MAX_SAFE_INTEGER): boolean {
    const node = this.node(id)
    const synced = node.unsynced.splice(0, node.isUp ? count : 0)
    const last = synced[synced.length - 1]
    if (last === undefined) return false
    for (const { durable } of synced) {
      node.disk = applyWrite(node.disk, durable)
      if (durable.kind === 'Snapshot') node.disk = { ...node.disk, ...this.configurationAt(durable.zxid) }
      this.hooks?.synced(id, durable)
    }
    this.dispatch(id, { kind: 'Persisted', token: last.token })
    return true
  }

  /** Returns the last configuration in a snapshot, if it has one (RECFG-3). */
  private configurationAt(zxid: Zxid): { readonly configuration?: Configuration } {
    const configuration = this.stateUpTo(zxid).findLast((entry) => entry.configuration !== undefined)?.configuration
    return configuration === undefined ? {} : { configuration }
  }

  /** Delivers the oldest packet of the channel that `choose` selects. Returns false if all channels are empty. */
  deliver(choose: (count: number) => number): boolean {
    const channels = [...new Set(this.packets.map(channelOf))]
    const chosen = channels[choose(channels.length)]
    const packet = this.packets.find((each) => channelOf(each) === chosen)
    if (packet === undefined) return false
    this.packets.splice(this.packets.indexOf(packet), 1)
    this.arrive(packet)
    return true
  }

  /** Delivers packets until the network is idle. Also syncs disks if `autoSync` is set. */
  settle(limit = 10_000): this {
    for (let count = 0; count < limit; count++) {
      const packet = this.packets.shift()
      if (packet !== undefined) this.arrive(packet)
      else if (!this.autoSync || ![...this.nodes.keys()].map((id) => this.sync(id)).some(Boolean)) return this
    }
    throw new Error('the network did not become idle within the step limit')
  }

  /** Delivers packets, fires election timers and submits fresh entries until every running server is serving. */
  elect(rounds = 20): this {
    this.settle()
    for (let round = 0; round < rounds && !this.isServing(); round++) {
      for (const [id, { peer }] of this.nodes) if (needsFreshEntry(peer)) this.submit(id, 'fresh').settle()
      for (const timer of ['election.finalize', 'learner.reconnect', 'election.resend', 'leader.ping'] as const)
        for (const [id, node] of this.nodes)
          if (node.isUp && node.timers.has(timer)) {
            this.fire(id, timer)
            this.settle()
          }
    }
    return this
  }

  isServing(): boolean {
    return [...this.nodes.values()].every((node) => !node.isUp || node.peer.service.kind !== 'NotServing')
  }

  leader(): ServerId | undefined {
    return [...this.nodes].find(([, node]) => node.isUp && node.peer.service.kind === 'Leader')?.[0]
  }

  deliveredBy(id: ServerId): readonly string[] {
    return this.node(id).delivered.map((entry) => entry.transaction)
  }

  logOf(id: ServerId): readonly string[] {
    return Sequences.toArray(this.node(id).disk.entries).map(
      (entry) => `${Zxids.show(entry.zxid)}=${entry.transaction}`,
    )
  }

  private arrive({ to, link, event }: Packet): void {
    // Drop packets for crashed or unknown servers.
    if (this.nodes.get(to)?.isUp !== true) return
    if (link !== undefined && !this.links.includes(link)) return
    this.dispatch(to, event)
  }

  dispatch(id: ServerId, event: Event<Transaction>): void {
    const node = this.node(id)
    if (!node.isUp) return
    const { state, effects } = this.step(node.config, node.peer, event)
    this.hooks?.stepped(id, node.peer, state, () => showEvent(event))
    node.peer = state
    for (const effect of effects) this.execute(id, node, effect)
    if (state.service.kind === 'Leader' && lacksConfiguration(node.config, state))
      this.reconfigure(id, state.configuration.lastSeen, 'first')
  }

  private execute(id: ServerId, node: Node, effect: Effect<Transaction>): void {
    this.observe(id, node, effect)
    switch (effect.kind) {
      case 'Notify':
        if (!this.partitions.has(key(id, effect.to)))
          this.packets.push({
            to: effect.to,
            link: undefined,
            event: { kind: 'Notified', from: id, notification: effect.notification },
          })
        return
      case 'Connect':
        this.connect(id, effect.to)
        return
      case 'Disconnect':
        this.disconnect(id, effect.from, effect.side)
        return
      case 'Send':
        node.sent.push(effect)
        this.hooks?.sent(id, effect.to, effect.message)
        this.send(id, effect)
        return
      case 'Persist':
        this.hooks?.written(id, effect.durable)
        node.unsynced.push({ token: effect.token, durable: effect.durable })
        return
      case 'SetTimer':
        node.timers.add(effect.timer)
        return
      case 'CancelTimer':
        node.timers.delete(effect.timer)
        return
      case 'Deliver':
        if (node.delivered.length === this.ledger.length) this.ledger.push(effect.entry)
        node.delivered.push(effect.entry)
        return
      case 'InstallSnapshot':
        node.delivered = this.stateUpTo(effect.zxid)
        return
      // No script enables synchronization from the on-disk log.
      case 'SeekLog':
      case 'SendLog':
      case 'HistoriesDiffer':
      case 'Fatal':
      case 'ServiceChanged':
      case 'Proposed':
      case 'Refused':
        return
    }
  }

  /** Returns the entries delivered up to `zxid`, which represent a snapshot. */
  private stateUpTo(zxid: Zxid): Entry<Transaction>[] {
    return this.ledger.filter((entry) => !Zxids.isAfter(entry.zxid, zxid))
  }

  private connect(id: ServerId, to: ServerId): void {
    const target = this.nodes.get(to)
    if (this.partitions.has(key(id, to)) || target?.isUp !== true || target.peer.role.kind === 'Stopped') {
      this.packets.push({ to: id, link: undefined, event: { kind: 'Disconnected', from: to, side: 'leader' } })
      return
    }
    const link = { dialler: id, acceptor: to }
    this.links.push(link)
    this.packets.push({ to, link, event: { kind: 'Connected', from: id, side: 'learner' } })
    this.packets.push({ to: id, link, event: { kind: 'Connected', from: to, side: 'leader' } })
  }

  private disconnect(id: ServerId, from: ServerId, side: ConnectionSide): void {
    const link = this.linkOf(id, from, side)
    if (link !== undefined) this.breakLink(link, id)
  }

  private breakLink(link: Link, by: ServerId): void {
    this.links.splice(this.links.indexOf(link), 1)
    this.packets = this.packets.filter((packet) => packet.link !== link)
    const other = link.dialler === by ? link.acceptor : link.dialler
    this.packets.push({
      to: other,
      link: undefined,
      event: { kind: 'Disconnected', from: by, side: link.dialler === by ? 'learner' : 'leader' },
    })
  }

  private send(id: ServerId, effect: Extract<Effect<Transaction>, { readonly kind: 'Send' }>): void {
    const link = this.linkOf(id, effect.to, effect.side)
    if (link === undefined) return
    const { message } = effect
    this.packets.push({
      to: effect.to,
      link,
      event: {
        kind: 'Received',
        from: id,
        side: effect.side === 'leader' ? 'learner' : 'leader',
        message: message.type === 'SNAP' ? { ...message, ...this.configurationAt(message.zxid) } : message,
      },
    })
  }

  private linkOf(id: ServerId, other: ServerId, side: ConnectionSide): Link | undefined {
    return this.links.find((link) =>
      side === 'leader'
        ? link.dialler === id && link.acceptor === other
        : link.dialler === other && link.acceptor === id,
    )
  }
}

/** Names the FIFO channel of a packet. Each pair of servers has one per direction and port. */
const channelOf = ({ to, event }: Packet): string => `${event.from}>${to}${event.kind === 'Notified' ? 'e' : 'q'}`

const key = (first: ServerId, second: ServerId): string =>
  first < second ? `${first}-${second}` : `${second}-${first}`

const showEvent = (event: Event<Transaction>): string => {
  switch (event.kind) {
    case 'Received':
      return `receives ${JSON.stringify(event.message)} from ${event.from}`
    case 'Connected':
    case 'Disconnected':
    case 'Notified':
      return `${event.kind} ${event.from}`
    case 'TimerFired':
      return `timer ${event.timer}`
    default:
      return event.kind
  }
}
