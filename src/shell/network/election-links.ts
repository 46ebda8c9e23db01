/**
 * The links of the election port: the TCP connections to other servers over which notifications go, one to each.
 *
 * The larger server id dials. A smaller one that wants to talk connects, says who it is, and closes: the larger one
 * then dials back. Links stay up for the life of the servers; a send that finds none asks for one.
 *
 * A link carries the newest thing to say: a message that has not been handed to the socket is replaced by the next
 * one. When a link comes up the newest message is sent again, since the old link may have lost it.
 *
 * Anybody can call in the name of a larger member. None of those links takes the place of another while there is room: all are
 * heard, and all are told, so that the member itself is among them.
 */
import type { Socket } from 'node:net'
import * as E from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../core/configuration.js'
import { decodeHandshake, encodeHandshake, MAXIMUM_NOTIFICATION_LENGTH } from '../../wire/election.js'
import { showWireError } from '../../wire/error.js'
import { FrameCutter } from '../../wire/frame.js'
import { limits } from '../runtime/limits.js'
import type { Log } from '../runtime/log.js'
import type { Doorkeeper } from './admission.js'
import { type Address, isWildcard, parseAddress, showAddress } from './address.js'
import { endPolitely, listen, type Listener, type ListenProblem, remoteOf } from './listener.js'
import { makePendingConnections } from './pending.js'
import { problemOf } from '../runtime/problem.js'
import { provenCertificate } from './tls/names.js'
import type { Transport } from './transport.js'
import { type AdvertisedAddresses, makeAdvertisedAddresses } from './advertised-addresses.js'

export interface ElectionOptions {
  readonly self: ServerId
  /** What this server says of itself in a handshake. Its port is the one to listen on. */
  readonly address: Address
  readonly listenHost: string
  /** Where a member of the present configuration listens; undefined for a server that is no member. */
  readonly addressOf: (server: ServerId) => Address | undefined
  /** Of servers that are no members so many advertised addresses are kept. */
  readonly advertisedAddresses: number
  /** An accepted connection whose handshake has not come by then is closed. */
  readonly handshakeTimeoutMs: number
  /** The payload of a frame that came from that server; its memory may be used again after the call. */
  readonly received: (from: ServerId, payload: Uint8Array) => void
  readonly transport: Transport
  readonly doorkeeper: Pick<Doorkeeper, 'judge' | 'expect'>
  readonly log: Log
}

export interface ElectionLinks {
  readonly listen: () => Promise<E.Either<ListenProblem, Listener>>
  /** Sends a whole frame, now or when there is a link; it replaces one that has not been sent. */
  readonly send: (to: ServerId, frame: Uint8Array) => void
  /** Servers with a link. */
  readonly linked: () => readonly ServerId[]
  readonly close: () => void
}

const NO_BYTES = new Uint8Array(0)

interface Link {
  readonly server: ServerId
  readonly socket: Socket
  /** The newest message, until the socket has it. */
  unsent: Uint8Array | undefined
  hasSpoken: boolean
}

/** What the port knows of other servers, and what it does with their connections. */
class ElectionPort {
  /** The oldest first; no empty lists. */
  readonly links = new Map<ServerId, readonly Link[]>()
  /** Connection attempts in progress: one a target. */
  readonly dialling = new Map<ServerId, Socket>()
  /** What there was to say last, a server. */
  readonly newest = new Map<ServerId, Uint8Array>()
  /** Of the servers with a link, or to which one is made, those that no configuration lists, the oldest first. */
  readonly strangers = new Set<ServerId>()
  /** When links of a server were dropped for a newcomer in its name. */
  readonly replacements = new Map<ServerId, readonly number[]>()
  /** Servers whose last attempt failed: one line for the first failure in a row. */
  readonly unreachable = new Set<ServerId>()
  /** Servers whose last link ended before they said anything: they may not know this one. */
  readonly mute = new Set<ServerId>()
  /** Members that were refused and are to be called. */
  readonly toCall = new Map<ServerId, NodeJS.Timeout>()
  /** How often they were, since they had a link. */
  readonly calls = new Map<ServerId, number>()
  /** Of servers that are no members. */
  readonly advertised: AdvertisedAddresses
  readonly listeners: Listener[] = []
  /** Accepted connections whose handshake is not complete. */
  readonly pending = makePendingConnections<Socket>((socket, reason) => this.refuse(socket, reason))
  closed = false

  constructor(readonly options: ElectionOptions) {
    this.advertised = makeAdvertisedAddresses(options.advertisedAddresses)
  }

  // --- sending

  isUp(link: Link): boolean {
    return this.links.get(link.server)?.includes(link) === true
  }

  flush(link: Link): void {
    // One message at a time is with the socket; until it is written a newer one may take the place of the next.
    const { unsent, socket } = link
    if (unsent === undefined || socket.writableLength > 0 || !this.isUp(link)) return
    link.unsent = undefined
    socket.write(unsent, () => this.flush(link))
  }

  send(to: ServerId, frame: Uint8Array): void {
    this.newest.set(to, frame)
    const there = this.links.get(to)
    if (there === undefined) return this.dial(to, this.options.addressOf(to) ?? this.advertised.of(to))
    for (const link of there) {
      link.unsent = frame
      this.flush(link)
    }
  }

  // --- links

  dropLink(link: Link): void {
    const others = (this.links.get(link.server) ?? []).filter((other) => other !== link)
    if (others.length > 0) this.links.set(link.server, others)
    else this.links.delete(link.server)
    link.socket.destroy()
  }

  dropLinks(server: ServerId): void {
    for (const link of this.links.get(server) ?? []) this.dropLink(link)
  }

  /** Those who have said nothing go first: a member speaks at once. */
  makeRoomAmongLinks(server: ServerId): void {
    const most = server > this.options.self && this.options.addressOf(server) !== undefined ? limits.linksInOneName : 1
    for (
      let there = this.links.get(server);
      there !== undefined && there.length >= most;
      there = this.links.get(server)
    ) {
      const last = there.find(({ hasSpoken }) => !hasSpoken) ?? there[0]
      if (last !== undefined) this.dropLink(last)
    }
  }

  /** Makes the connection a link to `server`. `rest` came after the handshake. */
  attach(server: ServerId, socket: Socket, rest: Uint8Array): void {
    this.makeRoomAmongLinks(server)
    const link: Link = { server, socket, unsent: this.newest.get(server), hasSpoken: false }
    this.links.set(server, [...(this.links.get(server) ?? []), link])
    this.unreachable.delete(server)
    this.calls.delete(server)
    const cutter = new FrameCutter(MAXIMUM_NOTIFICATION_LENGTH)
    const fail = (reason: string): void => {
      this.options.log.warn(
        `election link to server ${server} (${remoteOf(socket)}) closed: ${reason}`,
        'election-link.closed',
      )
      this.dropLink(link)
    }
    const feed = (bytes: Uint8Array): void => {
      const cut = cutter.cut(bytes)
      if (E.isLeft(cut)) return fail(showWireError(cut.left))
      for (const payload of cut.right) {
        if (!this.isUp(link)) return
        if (payload.length === 0) return fail('empty frame')
        link.hasSpoken = true
        this.mute.delete(server)
        this.options.received(server, payload)
      }
    }
    socket.on('data', feed)
    socket.once('close', () => {
      if (!this.isUp(link)) return
      this.dropLink(link)
      if (this.options.addressOf(server) === undefined) this.newest.delete(server)
      if (!this.closed) this.options.log.info(this.describeEnd(link), 'election-link.ended')
    })
    if (rest.length > 0) feed(rest)
    this.flush(link)
  }

  /** Once may be a start of two at the same time; whoever hangs up again and again has a reason, which only he knows. */
  describeEnd({ hasSpoken, server }: Link): string {
    const isMute = !hasSpoken && this.mute.has(server)
    if (!hasSpoken && this.options.addressOf(server) !== undefined) this.mute.add(server)
    const hint = `, again without a word: its log says why; does its configuration list server ${this.options.self}?`
    return `election link to server ${server} ended${isMute ? hint : ''}`
  }

  // --- dialling

  dial(server: ServerId, address: Address | undefined): void {
    if (this.closed || server === this.options.self || this.dialling.has(server) || this.links.has(server)) return
    if (address === undefined) return void this.newest.delete(server)
    const socket = this.options.transport.dial(address, () => {
      clearTimeout(timeout)
      if (this.dialling.get(server) !== socket) return
      this.dialling.delete(server)
      if (server > this.options.self) endPolitely(socket)
      else this.attach(server, socket, NO_BYTES)
    })
    // The handshake is sent first. Notifications may be waiting for this write to complete.
    socket.write(encodeHandshake({ id: this.options.self, addresses: [showAddress(this.options.address)] }), () => {
      for (const link of this.links.get(server) ?? []) this.flush(link)
    })
    this.dialling.set(server, socket)
    const failed = (reason: string): void => {
      if (this.dialling.get(server) !== socket) return
      this.dialling.delete(server)
      this.advertised.forget(server)
      socket.destroy()
      if (this.closed || this.unreachable.has(server)) return
      // Of others nothing stays: anybody may say that he is server 1, 2, 3 and so on.
      if (this.options.addressOf(server) === undefined) this.newest.delete(server)
      else this.unreachable.add(server)
      this.options.log.info(
        `server ${server} cannot be reached at ${showAddress(address)} for elections: ${reason}`,
        'election-link.unreachable',
      )
    }
    const timeout = setTimeout(() => failed('timeout'), limits.connectTimeoutMs)
    socket.on('error', (error) => failed(problemOf(error)))
    socket.once('close', () => {
      clearTimeout(timeout)
      failed('closed')
    })
  }

  // --- accepting

  refuse(socket: Socket, reason: string): void {
    if (!this.closed)
      this.options.log.warn(`election connection from ${remoteOf(socket)} closed: ${reason}`, 'election-link.closed')
    socket.destroy()
  }

  accept(socket: Socket): void {
    // What the socket has to say after its end is of no interest; 'close' follows.
    socket.on('error', () => undefined)
    const { remoteAddress } = socket
    const certificate = provenCertificate(socket)
    this.pending.add(socket, remoteAddress)
    const timeout = setTimeout(() => settle('no handshake in time'), this.options.handshakeTimeoutMs)
    let bytes: Uint8Array = NO_BYTES
    const settle = (problem: string | undefined): void => {
      clearTimeout(timeout)
      if (!this.pending.delete(socket)) return
      socket.removeListener('data', read)
      socket.removeListener('close', closedEarly)
      if (problem !== undefined) this.refuse(socket, problem)
    }
    // A member that stops while it connects, or a TCP health check, closes without sending anything.
    const closedEarly = (): void => settle(bytes.length === 0 ? undefined : 'closed before the end of its handshake')
    const read = (chunk: Uint8Array): void => {
      bytes = bytes.length === 0 ? chunk : Buffer.concat([bytes, chunk])
      const decoded = decodeHandshake(bytes)
      if (E.isLeft(decoded)) return settle(showWireError(decoded.left))
      if (decoded.right.kind === 'NeedMore') return
      settle(undefined)
      const { handshake, length } = decoded.right
      const admission = this.options.doorkeeper.judge(handshake.id, remoteAddress, certificate)
      if (admission.kind === 'Refused') {
        this.refuse(socket, admission.reason)
        return this.callSoon(handshake.id)
      }
      if (handshake.id === this.options.self)
        return this.refuse(socket, `it says that it is server ${this.options.self}, as this one`)
      this.admit(socket, handshake.id, handshake.addresses, bytes.subarray(length))
    }
    socket.on('data', read)
    socket.once('close', closedEarly)
  }

  /**
   * A member that starts anew at another address, as containers do, is refused until its name tells that address. By then it comes
   * once a minute only (ELEC-11). So it is called where its name tells, until it has a link. Not for ever: a larger one answers each
   * call with a connection, and may have to be refused again.
   */
  callSoon(server: ServerId): void {
    const calls = this.calls.get(server) ?? 0
    if (this.closed || this.toCall.has(server) || this.links.has(server)) return
    if (calls >= limits.callsAfterRefusal || this.options.addressOf(server) === undefined) return
    const call = (): void => {
      this.toCall.delete(server)
      this.calls.set(server, calls + 1)
      this.options.doorkeeper.expect([server])
      this.dial(server, this.options.addressOf(server))
      this.callSoon(server)
    }
    this.toCall.set(server, setTimeout(call, limits.resolvedAgainMs))
  }

  admit(socket: Socket, server: ServerId, addresses: readonly string[], rest: Uint8Array): void {
    const said = addresses.map(parseAddress).find((address) => address !== undefined && !isWildcard(address))
    if (said !== undefined && this.options.addressOf(server) === undefined) this.advertised.set(server, said)
    if (this.options.addressOf(server) === undefined) this.makeRoomFor(server)
    if (server > this.options.self) return this.attach(server, socket, rest)
    if (this.links.has(server) && !this.mayReplace(server))
      return this.refuse(
        socket,
        `server ${server} has a link, which was replaced ${limits.linkReplacements} times just now`,
      )
    // The smaller server asked to be called. Its old link is dead, or it would not ask.
    this.dropLinks(server)
    socket.destroy()
    // A member is called where it is known to be, whatever it says.
    this.dial(server, this.options.addressOf(server) ?? said)
  }

  /** Anybody can come in the name of a server: its link is not dropped for that at any rate. */
  mayReplace(server: ServerId): boolean {
    const nowMs = performance.now()
    const recent = (this.replacements.get(server) ?? []).filter(
      (atMs) => nowMs - atMs < limits.linkReplacementsWithinMs,
    )
    const may = recent.length < limits.linkReplacements
    this.replacements.set(server, may ? [...recent, nowMs] : recent)
    return may
  }

  /** RECFG-10: strangers take each other's places only. */
  makeRoomFor(stranger: ServerId): void {
    for (const server of this.strangers) {
      const isThere = this.links.has(server) || this.dialling.has(server)
      if (!isThere || this.options.addressOf(server) !== undefined) this.strangers.delete(server)
      if (!isThere) this.replacements.delete(server)
    }
    const [oldest] = this.strangers
    if (oldest !== undefined && this.strangers.size >= limits.strangerLinks) {
      this.dropLinks(oldest)
      const call = this.dialling.get(oldest)
      this.dialling.delete(oldest)
      call?.destroy()
      this.newest.delete(oldest)
      this.strangers.delete(oldest)
      this.replacements.delete(oldest)
    }
    this.strangers.delete(stranger)
    this.strangers.add(stranger)
  }
}

export const makeElectionLinks = (options: ElectionOptions): ElectionLinks => {
  const port = new ElectionPort(options)
  return {
    listen: async () => {
      const opened = await listen(
        { host: options.listenHost, port: options.address.port },
        (socket) => options.transport.accept(socket, (ready) => port.accept(ready)),
        options.log,
      )
      if (E.isRight(opened)) port.listeners.push(opened.right)
      return opened
    },
    send: (to, frame) => port.send(to, frame),
    linked: () => [...port.links.keys()],
    close: () => {
      port.closed = true
      for (const listener of port.listeners) listener.close()
      for (const timeout of port.toCall.values()) clearTimeout(timeout)
      for (const socket of [...port.pending.all(), ...port.dialling.values()]) socket.destroy()
      for (const server of [...port.links.keys()]) port.dropLinks(server)
    },
  }
}
