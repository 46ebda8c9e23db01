/**
 * The quorum port: learners that connected to us, and the one leader that we connected to.
 *
 * The port is always open; the server closes what it does not want. Every connection is an object of its own, and
 * only the one that is current for its server is heard: what a replaced or closed connection still brings is dropped.
 */
import type { Socket } from 'node:net'
import * as E from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../core/configuration.js'
import type { ConnectionSide } from '../../core/message.js'
import { keepsItsPlace } from '../../server/admission.js'
import type { ServerEvent } from '../../server/event.js'
import type { Packet } from '../../server/packet.js'
import type { DecodedPacket } from '../../wire/quorum.js'
import { limits } from '../runtime/limits.js'
import type { LearnerView } from '../admin/view.js'
import type { Log } from '../runtime/log.js'
import type { LoopTurn } from '../runtime/loop-turn.js'
import type { LoggedTransaction } from '../storage/log-part.js'
import { withoutOutdated } from './acknowledgements.js'
import type { Doorkeeper } from './admission.js'
import { type Address, showAddress } from './address.js'
import { makeBudget } from './budget.js'
import { endPolitely, listen, type Listener, type ListenProblem } from './listener.js'
import { makePendingConnections } from './pending.js'
import { type LearnerBudgets, QuorumConnection } from './quorum-connection.js'
import { provenCertificate } from './tls/names.js'
import type { Transport } from './transport.js'

export interface QuorumPortOptions {
  readonly self: ServerId
  readonly address: Address
  readonly addressOf: (server: ServerId) => Address | undefined
  readonly transport: Transport
  readonly doorkeeper: Pick<Doorkeeper, 'judge'>
  /** An accepted connection that has not said who it is by then is closed. */
  readonly firstPacketTimeoutMs: number
  /** A learner that has been heard within this time is there: who comes in its name is refused. */
  readonly aliveMs: number
  /** Goes into NEWLEADER. */
  readonly configurationText: string
  readonly dispatch: (event: ServerEvent) => void
  readonly turn: LoopTurn
  readonly log: Log
}

export interface QuorumPort {
  readonly listen: () => Promise<E.Either<ListenProblem, Listener>>
  /** Answered by Connected or Disconnected, side `leader`. */
  readonly connect: (to: ServerId) => void
  /** Closes; no Disconnected follows. */
  readonly disconnect: (from: ServerId, side: ConnectionSide) => void
  readonly send: (to: ServerId, side: ConnectionSide, packet: Packet) => void
  /** To a learner: see QuorumConnection. */
  readonly sendLog: (to: ServerId, transactions: AsyncIterable<readonly LoggedTransaction[]>) => void
  /** Connected learners, for the figures. */
  readonly learners: () => readonly LearnerView[]
  readonly stop: () => void
}

/** The connections that are current, and those that want to be. */
class QuorumConnections {
  /** By the names that the core has for their connections. */
  readonly learners = new Map<ServerId, QuorumConnection>()
  /** Of the learners those that no configuration lists, the oldest first. */
  readonly strangers = new Set<QuorumConnection>()
  listener: Listener | undefined
  leader: { readonly server: ServerId; readonly connection: QuorumConnection } | undefined
  nextNamelessServer: ServerId = -1
  stopped = false
  readonly pending = makePendingConnections<QuorumConnection>((connection, reason) => this.close(connection, reason))
  readonly budgets: LearnerBudgets = {
    input: makeBudget(limits.learnersInputBytes, (largest) =>
      largest.onEnd('the unfinished packets of all learners are too long, and its is longest'),
    ),
    output: makeBudget(limits.learnerOutputBytes, (largest) =>
      largest.onEnd('too much waits to be read by all learners, and most by it'),
    ),
  }

  constructor(readonly options: QuorumPortOptions) {}

  connectionTo(server: ServerId, side: ConnectionSide): QuorumConnection | undefined {
    return side === 'learner'
      ? this.learners.get(server)
      : this.leader?.server === server
        ? this.leader.connection
        : undefined
  }

  /** No longer current: from here on it is not heard. */
  remove(server: ServerId, side: ConnectionSide): void {
    const connection = this.connectionTo(server, side)
    if (side === 'learner') this.learners.delete(server)
    else if (connection !== undefined) this.leader = undefined
    connection?.socket.destroy()
  }

  /** The connection is over, and the server is to know: nothing happens when it is not current any more. */
  lose(connection: QuorumConnection, server: ServerId, side: ConnectionSide, problem?: string): void {
    if (this.connectionTo(server, side) !== connection) return
    const line = `${side} ${side === 'learner' ? connection.server : server} (${connection.remote}) disconnected`
    if (problem === undefined) this.options.log.info(line, 'member.gone')
    else this.options.log.warn(`${line}: ${problem}`, 'member.cut')
    this.remove(server, side)
    this.options.dispatch({ kind: 'Disconnected', from: server, side })
  }

  /** Hands on what comes while the connection is current. */
  receive(connection: QuorumConnection, from: ServerId, side: ConnectionSide, packets: readonly DecodedPacket[]): void {
    for (const { packet } of withoutOutdated(packets)) {
      if (this.connectionTo(from, side) !== connection) return
      this.options.dispatch({ kind: 'Received', from, side, packet })
    }
  }

  /** Makes a connection the current one, and reads from it from now on. */
  adopt(connection: QuorumConnection, server: ServerId, side: ConnectionSide): void {
    connection.onPackets = (packets) => this.receive(connection, server, side, packets)
    connection.onEnd = (problem) => this.lose(connection, server, side, problem)
    connection.onProgress = () => {
      if (this.connectionTo(server, side) === connection)
        this.options.dispatch({ kind: 'Progressed', from: server, side })
    }
  }

  // --- learners

  close(connection: QuorumConnection, reason: string): void {
    if (!this.stopped)
      this.options.log.warn(`quorum connection from ${connection.remote} closed: ${reason}`, 'member.cut')
    connection.onEnd = () => undefined
    connection.onPackets = () => undefined
    connection.socket.destroy()
  }

  accept(socket: Socket): void {
    const connection = new QuorumConnection(socket, 'learner', { ...this.options, budgets: this.budgets })
    const { remoteAddress } = socket
    const certificate = provenCertificate(socket)
    this.pending.add(connection, remoteAddress)
    const timeout = setTimeout(
      () => this.refuse(connection, 'no first packet in time'),
      this.options.firstPacketTimeoutMs,
    )
    socket.once('close', () => {
      clearTimeout(timeout)
      this.pending.delete(connection)
    })
    connection.onEnd = (problem) => {
      // A member that stops while it connects, or a TCP health check, closes without sending anything.
      if (problem !== undefined || socket.bytesRead > 0)
        this.refuse(connection, problem ?? 'closed before its first packet')
      else if (!this.stopped)
        this.options.log.info(`${connection.remote} disconnected without sending data`, 'member.gone')
    }
    connection.onPackets = (packets) => {
      const [first] = packets
      if (first === undefined) return
      clearTimeout(timeout)
      const { packet, learner } = first
      if (packet.type !== 'FOLLOWERINFO') return this.refuse(connection, `first packet is ${packet.type}`)
      const admission = this.options.doorkeeper.judge(learner?.id, remoteAddress, certificate)
      if (admission.kind === 'Refused') return this.refuse(connection, admission.reason)
      const server = learner?.id ?? this.nextNamelessServer--
      if (server === this.options.self)
        return this.refuse(connection, `it says that it is server ${this.options.self}, as this one`)
      const [synced, others] = this.inTheNameOf(server)
      const alive = synced.find(({ heardAtMs }) => keepsItsPlace(heardAtMs, performance.now(), this.options.aliveMs))
      if (alive !== undefined)
        return this.refuse(connection, `server ${server} is connected from ${alive.remote}, and speaks`)
      this.pending.delete(connection)
      for (const former of synced) this.lose(former, former.name, 'learner', 'replaced by a new connection')
      if (admission.kind === 'Stranger') this.makeRoomFor(connection)
      else this.makeRoomAmong(others, server)
      connection.server = server
      connection.name = this.learners.has(server) ? this.nextNamelessServer-- : server
      connection.role = packet.role
      this.learners.set(connection.name, connection)
      this.adopt(connection, connection.name, 'learner')
      this.options.dispatch({ kind: 'Connected', from: connection.name, side: 'learner' })
      const introduced = connection.name === server ? first : { ...first, packet: { ...packet, server } }
      this.receive(connection, connection.name, 'learner', [introduced, ...packets.slice(1)])
    }
  }

  /** Learners that say they are this server: those in step, and those that are being admitted, the oldest first. */
  inTheNameOf(server: ServerId): readonly [readonly QuorumConnection[], readonly QuorumConnection[]] {
    const all = [...this.learners.values()].filter((connection) => connection.server === server)
    const isSynced = ({ progress }: QuorumConnection): boolean => progress === 'Synced'
    return [all.filter(isSynced), all.filter((connection) => !isSynced(connection))]
  }

  /** DISC-11: who has come further stays, for an honest server goes on at once; of the rest the oldest goes. */
  makeRoomAmong(others: readonly QuorumConnection[], server: ServerId): void {
    const last = others.find(({ progress }) => progress === 'Introduced') ?? others[0]
    if (last !== undefined && others.length >= limits.learnersInOneName)
      this.lose(last, last.name, 'learner', `too many say that they are server ${server}`)
  }

  refuse(connection: QuorumConnection, reason: string): void {
    if (this.pending.delete(connection) || !connection.socket.destroyed) this.close(connection, reason)
  }

  /** RECFG-10: strangers take each other's places only. Who has become a member meanwhile is none any more. */
  makeRoomFor(stranger: QuorumConnection): void {
    for (const connection of this.strangers)
      if (this.learners.get(connection.name) !== connection || this.options.addressOf(connection.server) !== undefined)
        this.strangers.delete(connection)
    const [oldest] = this.strangers
    if (oldest !== undefined && this.strangers.size >= limits.strangerLearners)
      this.lose(oldest, oldest.name, 'learner', 'it is no member, and another one has come')
    this.strangers.add(stranger)
  }

  // --- the leader

  connect(to: ServerId): void {
    if (this.leader !== undefined) this.remove(this.leader.server, 'leader')
    const address = this.options.addressOf(to)
    if (address === undefined) return this.options.dispatch({ kind: 'Disconnected', from: to, side: 'leader' })
    const socket = this.options.transport.dial(address, () => {
      clearTimeout(timeout)
      if (this.connectionTo(to, 'leader') !== connection) return
      this.options.dispatch({ kind: 'Connected', from: to, side: 'leader' })
    })
    const connection = new QuorumConnection(socket, 'leader', this.options)
    connection.remote = showAddress(address)
    this.leader = { server: to, connection }
    this.adopt(connection, to, 'leader')
    const timeout = setTimeout(() => connection.onEnd('timeout'), limits.connectTimeoutMs)
    socket.once('close', () => clearTimeout(timeout))
  }
}

export const makeQuorumPort = (options: QuorumPortOptions): QuorumPort => {
  const port = new QuorumConnections(options)
  return {
    listen: async () => {
      const accept = (socket: Socket): void => options.transport.accept(socket, (ready) => port.accept(ready))
      const opened = await listen(options.address, accept, options.log)
      if (E.isRight(opened)) port.listener = opened.right
      return opened
    },
    connect: (to) => port.connect(to),
    disconnect: (from, side) => port.remove(from, side),
    send: (to, side, packet) => port.connectionTo(to, side)?.send(packet),
    sendLog: (to, transactions) => port.connectionTo(to, 'learner')?.sendLog(transactions),
    learners: () => [...port.learners.values()].map((connection) => connection.view()),
    stop: () => {
      port.stopped = true
      port.listener?.close()
      for (const connection of port.pending.all()) connection.socket.destroy()
      // What they have been sent arrives: a COMMIT lets them answer a client before they look for another leader.
      for (const { socket } of port.learners.values()) endPolitely(socket)
      port.learners.clear()
      if (port.leader !== undefined) port.remove(port.leader.server, 'leader')
    },
  }
}
