/**
 * The connections between nodes. A receiver gets a prefix of each connection's messages, in order. It gets a `reset`
 * event before the first message of a later connection.
 *
 * Connections have increasing numbers. Each end knows one number, and accepts only the messages that carry it.
 *
 * During a `disorder`, a message to a program that has declared a message fault may *stray*. It then travels outside
 * the connections, and so can also arrive after a reset or a restart.
 */
import type { MessageFault } from '../../simulation/schedules/node-steps.js'
import type { Clock } from '../../simulation/world/clock.js'
import type { Command } from '../../simulation/world/command.js'
import type { Links } from '../../simulation/world/network/links.js'
import { impair, makeLinks } from '../../simulation/world/network/links.js'
import type { Random } from '../../simulation/world/random.js'
import { pick } from '../../simulation/world/random.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { NodeEvent } from './protocol.js'

/** A packet without a message only announces its connection. */
interface Packet {
  readonly atMs: number
  readonly connection: number
  readonly message?: unknown
}

/** One end of the connections between two servers. */
interface End {
  readonly server: ServerId
  readonly peer: ServerId
  connection: number
  /** The packets in flight to this end, oldest first. */
  readonly inbound: Packet[]
}

/** The network's view of the servers, and of the record of the run. */
export interface NetworkHost {
  /** Passes an event to a server. Each event of the clock calls this at most once. */
  readonly emit: (server: ServerId, event: NodeEvent) => void
  readonly onDrop: (from: ServerId, to: ServerId, message: unknown) => void
  /** Returns the faults that the server's running process has declared. */
  readonly toleratedBy: (server: ServerId) => readonly MessageFault[]
  readonly isPaused: (server: ServerId) => boolean
}

/** The longest delays of stray messages: past the next messages, past a heartbeat, and past an election. */
const STRAY_DELAYS_MS = [30, 30, 300, 2000] as const

export class Network {
  /** The faults that have met a message. */
  readonly injected = new Set<MessageFault>()
  private readonly links: Links
  private readonly ends = new Map<string, End>()
  private readonly slowLinks: { readonly from: ServerId; readonly to: ServerId }[] = []
  /** The arrivals of the stray messages that a cut or a pause holds back. */
  private readonly heldStrays: (() => void)[] = []
  private disorderPercent = 0
  private lastConnection = 0

  constructor(
    private readonly clock: Clock,
    private readonly random: Random,
    private readonly host: NetworkHost,
  ) {
    this.links = makeLinks(random)
  }

  send(from: ServerId, to: ServerId, message: unknown): void {
    const fault = from === to ? undefined : this.drawFault(to)
    if (fault !== undefined) this.injected.add(fault)
    if (fault === 'loss') return this.host.onDrop(from, to, message)
    if (fault !== 'reordering') this.transmit(from, to, { connection: this.endOf(from, to).connection, message })
    if (fault !== undefined) this.stray(from, to, message)
  }

  /** Starts a new connection at `server`. The peer receives the messages in flight, and then a reset. */
  close(server: ServerId, peer: ServerId): void {
    this.lastConnection += 1
    this.endOf(server, peer).connection = this.lastConnection
    this.transmit(server, peer, { connection: this.lastConnection })
  }

  /** Executes a command that concerns the network. */
  inject(command: Command, servers: readonly ServerId[]): void {
    if (command.kind === 'heal') this.heal()
    if (command.kind === 'disorder') this.disorderPercent = command.percent
    if (command.kind === 'slowLink') this.slowLinks.push(command)
    if (
      command.kind === 'slowLink' ||
      command.kind === 'cut' ||
      command.kind === 'isolate' ||
      command.kind === 'partition'
    )
      impair(this.links, servers, command)
    if (command.kind === 'halfOpen') this.break(command.first, command.second, 'none')
    if (command.kind === 'reset') {
      const surviving = command.partial === true ? 'prefix' : 'none'
      this.break(command.first, command.second, surviving)
      this.break(command.second, command.first, surviving)
    }
  }

  isCut(from: ServerId, to: ServerId): boolean {
    return from !== to && this.links.isCut(from, to, 'quorum')
  }

  isSlow(): boolean {
    return this.slowLinks.length > 0 || this.disorderPercent > 0
  }

  /** Ends the slowdowns and the disorder. */
  endSlowness(): void {
    this.disorderPercent = 0
    this.endSlowLinks()
  }

  /** Ends all cuts and slowdowns. The packets that a cut has held back then arrive. */
  heal(): void {
    this.endSlowLinks()
    this.links.heal()
    this.release()
  }

  /** Lets the packets arrive that a cut or a pause has held back, unless one still does. */
  release(): void {
    for (const end of this.ends.values()) this.clock.schedule(this.delayTo(end), () => this.arrive(end))
    for (const arrive of this.heldStrays.splice(0)) this.clock.schedule(this.strayDelayMs(), arrive)
  }

  private endSlowLinks(): void {
    for (const { from, to } of this.slowLinks.splice(0)) this.links.slow(from, to, 1)
  }

  private drawFault(receiver: ServerId): MessageFault | undefined {
    if (this.disorderPercent === 0 || this.random.below(100) >= this.disorderPercent) return undefined
    const [first, ...others] = this.host.toleratedBy(receiver)
    return first && pick(this.random, [first, ...others])
  }

  private stray(from: ServerId, to: ServerId, message: unknown): void {
    const arrive = (): void => {
      if (this.isBlocked(from, to)) this.heldStrays.push(arrive)
      // The receiver may have restarted, and not yet declared anything.
      else if (this.host.toleratedBy(to).length === 0) this.host.onDrop(from, to, message)
      else this.host.emit(to, { type: 'receive', from, message })
    }
    this.clock.schedule(this.links.delayMs(from, to) + this.strayDelayMs(), arrive)
  }

  private strayDelayMs(): number {
    return this.random.between(1, pick(this.random, STRAY_DELAYS_MS))
  }

  private isBlocked(from: ServerId, to: ServerId): boolean {
    return this.isCut(from, to) || this.host.isPaused(to)
  }

  /** Breaks the connection at `server`. Of the messages in flight to it, none or a random prefix arrive. */
  private break(server: ServerId, peer: ServerId, surviving: 'none' | 'prefix'): void {
    const end = this.endOf(server, peer)
    const lost = end.inbound.splice(surviving === 'none' ? 0 : this.random.between(0, end.inbound.length))
    for (const { message } of lost) if (message !== undefined) this.host.onDrop(peer, server, message)
    this.lastConnection += 1
    this.transmit(peer, server, { connection: this.lastConnection })
  }

  private endOf(server: ServerId, peer: ServerId): End {
    return this.ends.getOrInsert(`${server} ${peer}`, { server, peer, connection: 0, inbound: [] })
  }

  private delayTo({ server, peer }: End): number {
    return server === peer ? 0 : this.links.delayMs(peer, server)
  }

  private transmit(from: ServerId, to: ServerId, packet: Omit<Packet, 'atMs'>): void {
    const end = this.endOf(to, from)
    const delayMs = this.delayTo(end)
    end.inbound.push({ ...packet, atMs: this.clock.nowMs() + delayMs })
    this.clock.schedule(delayMs, () => this.arrive(end))
  }

  /** Handles the oldest inbound packet if it is due, and then schedules the next. */
  private arrive(end: End): void {
    const { server, peer, inbound } = end
    const [packet] = inbound
    if (packet === undefined || packet.atMs > this.clock.nowMs() || this.isBlocked(peer, server)) return
    this.clock.schedule(0, () => this.arrive(end))
    if (packet.connection > end.connection) {
      end.connection = packet.connection
      return this.host.emit(server, { type: 'reset', peer })
    }
    inbound.shift()
    if (packet.message === undefined) return
    if (packet.connection === end.connection)
      return this.host.emit(server, { type: 'receive', from: peer, message: packet.message })
    this.host.onDrop(peer, server, packet.message)
    // As in TCP, a message on a closed connection makes the sender learn of the reset.
    this.transmit(server, peer, { connection: end.connection })
  }
}
