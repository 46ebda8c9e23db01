/**
 * The election port and its connections (links), normally one per peer.
 *
 * The server with the larger id opens the link. A server with a smaller id requests a link by sending a handshake and
 * disconnecting. Links stay open indefinitely, and `send` opens one if necessary.
 *
 * An idle link can die unnoticed, for example in a firewall. If a vote gets no response, the next one therefore also
 * opens a new link. The old link stays in use meanwhile, because a firewall may instead block new connections (LIVE-1).
 *
 * Only the latest message matters, so it replaces any unsent message. It is sent again on each new link, because the
 * previous link may have lost it.
 *
 * An impostor can claim the id of a member. Several incoming links may therefore share one id, up to a limit. The
 * server sends and receives on all of them, so it still reaches the real member.
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../core/configuration.js'
import { decodeHandshake, encodeHandshake, MAXIMUM_NOTIFICATION_LENGTH, testerOf } from '../wire/election.js'
import { FrameSplitter } from '../wire/frame.js'
import { assert } from '../host/runtime/assert.js'
import type { LoopTurn } from '../host/runtime/loop-turn.js'
import { type Address, isWildcard, parseAddress, roundRobin, showAddress } from './address.js'
import { PeerAdmission, type PeerAdmissionOptions, type Readmission } from './admission.js'
import { Connection, type ConnectionOptions, isLoss, malformed } from './connection.js'
import type { Socket } from '../host/socket.js'
import { type Reason, showReason } from '../server/reason.js'
import type { EndingLog } from '../host/runtime/endings.js'

export interface ElectionPortOptions extends PeerAdmissionOptions {
  /** The address to advertise in handshakes. */
  readonly address: Address
  /** Called for each received frame. The payload buffer may be reused after the call. */
  readonly received: (from: ServerId, payload: Uint8Array) => void
  readonly turn: LoopTurn
  readonly log: EndingLog
}

interface Link {
  readonly connection: Connection
  /** The last message written to this link. */
  sent: Uint8Array | undefined
  hasReceived: boolean
}

/** The state of the links to one server. */
class Peer {
  /** Oldest first. */
  readonly links = new Set<Link>()
  dialling: Connection | undefined
  latestMessage: Uint8Array | undefined
  /** The untrusted address from the handshake of a non-member (RECFG-10). */
  advertised: Address | undefined
  /** The times at which the peer recently had its link replaced. */
  replacedAtMs: readonly number[] = []
  /** The time of the peer's last request for a link, until that link exists. Repeated requests are one replacement. */
  requestedAtMs: number | undefined
  redialTimer: NodeJS.Timeout | undefined
  /** The time of the last message from the peer, or of the last new link. */
  aliveAtMs = -Infinity
  /** The time of this server's first vote since then, within the current election. */
  awaitedSinceMs: number | undefined
  /** The time at which this server last tried to replace a silent link. */
  suspectedAtMs = -Infinity
  /** True if the last connection attempt failed. Only the first consecutive failure is logged. */
  isUnreachable = false
  /** True if the peer closed its last link without sending a message. */
  wasSilent = false

  constructor(readonly id: ServerId) {}

  get isIdle(): boolean {
    return this.links.size === 0 && this.dialling === undefined
  }

  markAlive(): void {
    this.aliveAtMs = performance.now()
    this.awaitedSinceMs = undefined
  }

  drop(link: Link, reason: Reason): void {
    this.links.delete(link)
    link.connection.close(reason)
  }

  /** Closes all links and cancels any connection attempt. */
  close(reason: Reason): void {
    const { dialling } = this
    this.dialling = undefined
    dialling?.close(reason)
    clearTimeout(this.redialTimer)
    for (const link of this.links) this.drop(link, reason)
  }
}

/** A peer may have its open link replaced this often per period, so that an impostor cannot keep breaking it. */
const MAX_REPLACEMENTS = 3

export class ElectionPort {
  /** All members that have been contacted, and a bounded number of non-members in the order of their handshakes. */
  private readonly peers = new Map<ServerId, Peer>()
  private readonly admission: PeerAdmission
  private readonly nextAddress: (server: ServerId) => Address | undefined
  private readonly connectionOptions: ConnectionOptions
  private readonly eviction: Reason
  private isStopped = false

  constructor(private readonly options: ElectionPortOptions) {
    this.nextAddress = roundRobin(options.addressesOf)
    this.admission = new PeerAdmission(options)
    this.connectionOptions = { ...options, subject: 'election_link' }
    this.eviction = { code: 'too_many_connections', limit: ['unverifiedPeers', options.limits.unverifiedPeers] }
  }

  /**
   * Sends a complete frame as soon as a link exists. Replaces any unsent frame.
   * @param expectsResponse true for the vote of a LOOKING server
   */
  send(to: ServerId, frame: Uint8Array, expectsResponse = false): void {
    const peer = this.isMember(to) ? this.peerOf(to) : this.peers.get(to)
    if (peer === undefined) return
    peer.latestMessage = frame
    for (const link of peer.links) {
      // Send the frame even if it is the same as the previous one.
      link.sent = undefined
      sendLatest(peer, link)
    }
    peer.awaitedSinceMs = expectsResponse ? (peer.awaitedSinceMs ?? performance.now()) : undefined
    if (peer.links.size === 0) this.dial(peer)
    else this.replaceIfSilent(peer)
  }

  /** Dials a member that has no link. Apache ZooKeeper may still send its votes on a link that this end has lost. */
  ensureLink(member: ServerId): void {
    const peer = this.peers.get(member)
    if (peer?.isIdle === true) this.dial(peer)
  }

  /** Stops repeating the messages sent so far. */
  forgetMessages(): void {
    for (const peer of this.peers.values()) peer.latestMessage = peer.awaitedSinceMs = undefined
  }

  /** Reads the handshake of an incoming connection. */
  accept(socket: Socket): void {
    const connection = new Connection(socket, this.connectionOptions)
    this.admission.expect(connection)
    connection.readPrefix((bytes) => {
      const decoded = decodeHandshake(bytes)
      if (isLeft(decoded)) return connection.close(malformed(decoded.left))
      if (decoded.right.kind === 'NeedMore') return
      const { handshake, length } = decoded.right
      const tester = testerOf(handshake.id)
      if (tester !== undefined) return this.admission.respondToTest(connection, tester)
      if (this.admission.admit(connection, handshake.id) === 'Refused') return
      if (!this.isMember(handshake.id)) this.addNonMember(handshake.id, handshake.addresses)
      const peer = this.peerOf(handshake.id)
      const readmit = this.admission.readmission(peer.id)
      // Only the larger id opens a link. A handshake from a smaller id asks this server to dial back.
      if (peer.id > this.options.self) this.addLink(peer, connection, readmit, bytes.subarray(length))
      else this.handleLinkRequest(peer, connection)
    })
  }

  stop(): void {
    this.isStopped = true
    this.admission.stop()
    for (const peer of this.peers.values()) peer.close({ code: 'stopping' })
  }

  private isMember(server: ServerId): boolean {
    return this.options.addressesOf(server).length > 0
  }

  private peerOf(server: ServerId): Peer {
    return this.peers.getOrInsertComputed(server, () => new Peer(server))
  }

  /** Registers a non-member. At the limit, evicts an idle non-member or the oldest, but never a member (RECFG-10). */
  private addNonMember(server: ServerId, addresses: readonly string[]): void {
    const peer = this.peerOf(server)
    peer.advertised = addresses.map(parseAddress).find((address) => address !== undefined && !isWildcard(address))
    // Remove the peer and add it again below, so that it becomes the newest and cannot be evicted here.
    this.peers.delete(server)
    const others = [...this.peers.values()].filter(({ id }) => !this.isMember(id))
    const evicted = others.find(({ isIdle }) => isIdle) ?? others[0]
    if (evicted !== undefined && others.length >= this.options.limits.unverifiedPeers) {
      evicted.close(this.eviction)
      this.peers.delete(evicted.id)
    }
    this.peers.set(server, peer)
  }

  /**
   * Dials a new link to a peer that has not answered a vote in time. The old link may be intact, because not every vote
   * gets a response, so the rate stays below the peer's `MAX_REPLACEMENTS`.
   */
  private replaceIfSilent(peer: Peer): void {
    const { intervalMs, timeoutMs, voteResponseMs } = this.options.limits
    const nowMs = performance.now()
    if (peer.awaitedSinceMs === undefined || nowMs - peer.awaitedSinceMs < voteResponseMs) return
    if (nowMs - peer.aliveAtMs < intervalMs || nowMs - peer.suspectedAtMs < timeoutMs) return
    peer.suspectedAtMs = nowMs
    this.dial(peer)
  }

  /**
   * Handles a smaller id's request for a link by dialling that server. An existing link may still work, so it stays
   * until the new one exists. Replacements are rate-limited.
   */
  private handleLinkRequest(peer: Peer, request: Connection): void {
    const nowMs = performance.now()
    if (peer.links.size > 0 && peer.requestedAtMs === undefined) {
      const periodMs = 2 * this.options.limits.timeoutMs
      const recent = peer.replacedAtMs.filter((atMs) => nowMs - atMs < periodMs)
      if (recent.length >= MAX_REPLACEMENTS)
        return request.close({
          code: 'peer_refused',
          detail: `the link to server ${peer.id} was already replaced ${MAX_REPLACEMENTS} times recently`,
        })
      peer.replacedAtMs = [...recent, nowMs]
    }
    request.close({ code: 'completed' })
    peer.requestedAtMs = nowMs
    this.dial(peer)
  }

  /**
   * Starts using a connection as a link to the peer. `unread` holds the bytes that followed the handshake. At the
   * limit, evicts a silent link or else the oldest, because a real member sends a message immediately.
   */
  private addLink(peer: Peer, connection: Connection, readmit: Readmission, unread?: Uint8Array): void {
    const links = [...peer.links]
    const evicted = links.find(({ hasReceived }) => !hasReceived) ?? links[0]
    // Only incoming links of a member may share an id, because one of them may come from an impostor.
    const maxLinks = peer.id > this.options.self && this.isMember(peer.id) ? this.options.limits.unverifiedPeers : 1
    if (evicted !== undefined && links.length >= maxLinks) peer.drop(evicted, { code: 'replaced' })
    const link: Link = { connection, sent: undefined, hasReceived: false }
    peer.links.add(link)
    this.options.memberRule.watch(connection, peer.id)
    peer.isUnreachable = false
    peer.requestedAtMs = undefined
    peer.markAlive()
    // Apache ZooKeeper never replaces a silent link, so this end must keep it alive and notice its loss.
    connection.socket.setKeepAlive?.(true, this.options.limits.intervalMs)
    connection.onDrain = () => sendLatest(peer, link)
    connection.name = `election link to server ${peer.id} (${connection.remote})`
    connection.isQuiet = false
    // One silent link is normal when two servers start at the same time.
    const hint =
      `again before its first message. The peer probably refuses server ${this.options.self}, or its certificate. Remedy: ` +
      "read the peer's log. With TLS, first add a new server as an observer, as in docs/hand-written.md#add-a-server. " +
      'If you have removed this server, stop it for good'
    connection.explain = (reason) =>
      isLoss(reason) && peer.wasSilent && !link.hasReceived
        ? { ...reason, detail: [reason.detail ?? [], hint].flat().join(', ') }
        : reason
    connection.onClose = (reason) => this.handleLoss(peer, link, reason)
    const splitter = new FrameSplitter(MAXIMUM_NOTIFICATION_LENGTH)
    connection.readMessages(
      (chunk) => splitter.split(chunk),
      (payloads) => {
        readmit(connection)
        this.receive(peer, link, payloads)
      },
      unread,
    )
    sendLatest(peer, link)
  }

  /** Delivers the frames received on a link. An empty frame closes the link. */
  private receive(peer: Peer, link: Link, payloads: readonly Uint8Array[]): void {
    for (const payload of payloads) {
      if (payload.length === 0) link.connection.close({ code: 'protocol_error', detail: 'an empty frame' })
      if (!link.connection.isOpen) return
      link.hasReceived = true
      peer.wasSilent = false
      peer.markAlive()
      this.options.received(peer.id, payload)
    }
  }

  /** Removes a closed link, unless this server has already dropped it. */
  private handleLoss(peer: Peer, link: Link, reason: Reason): void {
    if (!peer.links.delete(link)) return
    if (!this.isMember(peer.id)) peer.latestMessage = undefined
    // After a timeout, the peer may still rely on this link. If this attempt fails, `ensureLink` repeats it.
    if (reason.detail?.includes('ETIMEDOUT') === true && peer.isIdle) this.dial(peer)
    else if (isLoss(reason)) peer.wasSilent = !link.hasReceived && this.isMember(peer.id)
  }

  /** Opens or requests a link. A member is dialled at its configured address only. */
  private dial(peer: Peer): void {
    const { log, self } = this.options
    if (this.isStopped || peer.id === self || peer.dialling !== undefined) return
    const address = this.nextAddress(peer.id) ?? peer.advertised
    if (address === undefined) return
    const readmit = this.admission.readmission(peer.id)
    const connection = Connection.dial(this.options, address, this.connectionOptions, () => {
      assert(peer.dialling === connection && !this.isStopped, 'only the current attempt to dial succeeds')
      peer.dialling = undefined
      // For a larger id, the handshake is only a request to dial back.
      if (peer.id > self) connection.end({ code: 'completed' })
      else this.addLink(peer, connection, readmit)
    })
    peer.dialling = connection
    clearTimeout(peer.redialTimer)
    writeNow(connection, encodeHandshake({ id: self, addresses: [showAddress(this.options.address)] }))
    connection.isQuiet = true
    connection.onClose = (reason) => {
      // The attempt has already succeeded or been cancelled.
      if (peer.dialling !== connection) return
      peer.dialling = peer.advertised = undefined
      const text = `cannot reach the election port of server ${peer.id} at ${connection.remote}: ${reason.detail ?? showReason(reason)}`
      if (!peer.isUnreachable) log.info(text, 'election-link.unreachable')
      peer.isUnreachable = true
      this.redialIfRequested(peer)
    }
  }

  /**
   * A member that has moved can request a link before DNS has its new address. Apache ZooKeeper may not ask again for
   * a minute (ELEC-11), so this server keeps dialling for a limited time.
   */
  private redialIfRequested(peer: Peer): void {
    const { intervalMs, redialMs } = this.options.limits
    if (peer.requestedAtMs !== undefined && performance.now() - peer.requestedAtMs < redialMs)
      peer.redialTimer = setTimeout(() => this.dial(peer), intervalMs)
  }
}

/** Writes the latest message to a link that lacks it. While the socket is full, a newer one can replace it. */
const sendLatest = ({ latestMessage }: Peer, link: Link): void => {
  if (latestMessage === undefined || link.sent === latestMessage || link.connection.socket.writableNeedDrain) return
  link.sent = latestMessage
  writeNow(link.connection, latestMessage)
}

/** Election messages are not batched. A stopping leader closes the port directly after its final vote. */
const writeNow = (connection: Connection, bytes: Uint8Array): void => {
  connection.write((writer) => writer.raw(bytes))
  connection.flush()
}
