/**
 * The connections between nodes. A receiver gets a prefix of each connection's messages, in order. It gets a `reset`
 * event before the first message of a later connection.
 *
 * Connections have increasing numbers. Each end knows one number, and accepts only the messages that carry it.
 */
import type { Clock } from '../../simulation/world/clock.js'
import type { Command } from '../../simulation/world/command.js'
import type { Links } from '../../simulation/world/network/links.js'
import { impair, makeLinks } from '../../simulation/world/network/links.js'
import type { Random } from '../../simulation/world/random.js'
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

export class Network {
  private readonly links: Links
  private readonly ends = new Map<string, End>()
  private readonly slowLinks: { readonly from: ServerId; readonly to: ServerId }[] = []
  private lastConnection = 0

  /** @param emit passes an event to a server. Each event of the clock calls it at most once. */
  constructor(
    private readonly clock: Clock,
    private readonly random: Random,
    private readonly emit: (server: ServerId, event: NodeEvent) => void,
    private readonly onDrop: (from: ServerId, to: ServerId, message: unknown) => void,
  ) {
    this.links = makeLinks(random)
  }

  send(from: ServerId, to: ServerId, message: unknown): void {
    this.transmit(from, to, { connection: this.endOf(from, to).connection, message })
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
    return this.slowLinks.length > 0
  }

  endSlowness(): void {
    for (const { from, to } of this.slowLinks.splice(0)) this.links.slow(from, to, 1)
  }

  /** Ends all cuts and slowdowns. The packets that a cut has held back then arrive. */
  heal(): void {
    this.endSlowness()
    this.links.heal()
    for (const end of this.ends.values()) this.clock.schedule(this.delayTo(end), () => this.arrive(end))
  }

  /** Breaks the connection at `server`. Of the messages in flight to it, none or a random prefix arrive. */
  private break(server: ServerId, peer: ServerId, surviving: 'none' | 'prefix'): void {
    const end = this.endOf(server, peer)
    const lost = end.inbound.splice(surviving === 'none' ? 0 : this.random.between(0, end.inbound.length))
    for (const { message } of lost) if (message !== undefined) this.onDrop(peer, server, message)
    this.lastConnection += 1
    this.transmit(peer, server, { connection: this.lastConnection })
  }

  private endOf(server: ServerId, peer: ServerId): End {
    const key = `${server} ${peer}`
    const end = this.ends.get(key) ?? { server, peer, connection: 0, inbound: [] }
    this.ends.set(key, end)
    return end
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
    if (packet === undefined || packet.atMs > this.clock.nowMs() || this.isCut(peer, server)) return
    this.clock.schedule(0, () => this.arrive(end))
    if (packet.connection > end.connection) {
      end.connection = packet.connection
      return this.emit(server, { type: 'reset', peer })
    }
    inbound.shift()
    if (packet.message === undefined) return
    if (packet.connection === end.connection)
      return this.emit(server, { type: 'receive', from: peer, message: packet.message })
    this.onDrop(peer, server, packet.message)
    // As in TCP, a message on a closed connection makes the sender learn of the reset.
    this.transmit(server, peer, { connection: end.connection })
  }
}
