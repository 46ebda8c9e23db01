/**
 * Checks the quorum connections of one process (HOST-4, HOST-5, HOST-7). The simulated sockets show which two ends
 * belong together, and which end has closed first.
 */
import type { Limits } from '../../../../src/configuration/limits.js'
import type { ServerId } from '../../../../src/core/configuration.js'
import type { ConnectionSide, QuorumMessage } from '../../../../src/core/message.js'
import type { Zxid } from '../../../../src/core/zxid.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { ServerEffect } from '../../../../src/server/effect.js'
import type { ServerEvent } from '../../../../src/server/event.js'
import { isWithheld } from '../../../../src/server/peers/hand-over.js'
import type { Packet } from '../../../../src/server/packet.js'
import { termsFor } from '../../../../src/server/sessions/terms.js'
import { digestOf } from '../../../../src/service/database.js'
import type { Transaction } from '../../../../src/service/transaction.js'
import { paceOf } from '../../../../src/transport/pacer.js'
import { describeDatabaseDifferences } from '../../../world/database-differences.js'
import { describeDifferences } from '../../../world/differences.js'
import { isSameValue } from '../../../world/equality.js'
import { membersOf, PORTS } from '../../ensemble/installation.js'
import type { HostHooks, HostStep } from '../../ensemble/observe.js'
import { reportUnless } from '../../ensemble/run-log.js'
import type { TcpSocket } from '../../system/tcp-socket.js'
import { type Context, isBacklogFull, limitsOf } from './context.js'
import { entriesAfter, isSameEntry, upTo } from './logs.js'
import { latest } from './promised-disk.js'
import { hasLogFrom } from './storage.js'

/** For each socket, the packets that its server has sent, and that the other server has not yet received. */
export type InFlight = WeakMap<TcpSocket, Packet[]>

const CLOCK_TOLERANCE_MS = 1

/** A connection that the server knows. */
interface Link {
  readonly socket: TcpSocket
  /** The zxid after which the server has streamed its log, if it has. */
  logStart?: Zxid
  /** The number of times that the shell has reported the progress of a synchronization. */
  progress: number
}

export class ConnectionCheck implements HostHooks {
  /** The sockets that the shell has not reported yet. */
  private unreported: TcpSocket[] = []
  private readonly links = { leader: new Map<ServerId, Link>(), learner: new Map<ServerId, Link>() }
  /** The time at which the server first sent each packet. */
  private readonly sentAtMs = new WeakMap<Packet, number>()
  private readonly limits: Limits

  constructor(
    private readonly context: Context,
    private readonly inFlight: InFlight,
  ) {
    this.limits = limitsOf(context)
  }

  opened(_: ServerId, socket: TcpSocket): void {
    if (socket.port === PORTS.quorum)
      this.unreported = [...this.unreported.filter(({ destroyed }) => !destroyed), socket]
  }

  beforeEffects(step: HostStep): void {
    const { event } = step
    if (event.kind === 'Connected') this.connect(event.from, event.side)
    if (event.kind === 'Disconnected') this.checkClosing(event.from, event.side)
    if (event.kind === 'Received') this.receive(step, event)
    if (event.kind === 'Progressed') this.checkProgress(event.from, event.side)
    if (event.kind === 'Delayed') this.checkDelay(step, event.to, event.waitedMs)
    if (event.kind === 'LeaderHeld' && this.links.leader.get(event.from)?.socket.isPaused() !== true)
      this.context.report('LIVE-3', `reports that it does not read from server ${event.from}, but has not paused`)
  }

  beforeEffect(_: ServerId, effect: ServerEffect): void {
    if (effect.kind === 'Send') this.send(this.links[effect.side].get(effect.to), [effect.packet])
    if (effect.kind === 'SendLog') this.sendLog(effect)
  }

  afterEffect(_: ServerId, effect: ServerEffect): void {
    if (effect.kind === 'Disconnect') this.close(effect.from, effect.side)
    if (effect.kind === 'Connect') for (const former of this.links.leader.keys()) this.close(former, 'leader')
  }

  private connect(from: ServerId, side: ConnectionSide): void {
    const { report } = this.context
    // A leader reports a connection when it has read the first packet. A learner's older sockets are path tests.
    const sockets = this.newSocketsOf(from, side).toSorted((one, another) => another.bytesRead - one.bytesRead)
    const socket = sockets.at(side === 'leader' ? -1 : 0)
    if (socket === undefined) return report('HOST-4', `reports a connection to server ${from} that is not new`)
    if (side === 'leader' && this.links.leader.size > 0) report('HOST-4', 'reports a second connection to a leader')
    this.close(from, side)
    this.unreported = this.unreported.filter((each) => each !== socket)
    this.inFlight.set(socket, [])
    this.links[side].set(from, { socket, progress: 0 })
  }

  /** Returns the open and unreported sockets whose other end is this server, in this role. */
  private newSocketsOf(id: ServerId, side: ConnectionSide): readonly TcpSocket[] {
    const node = this.context.ensemble.select([id])[0]?.machine.node
    return this.unreported.filter(
      ({ destroyed, peer, remotePort }) =>
        !destroyed && peer?.node === node && (remotePort === PORTS.quorum) === (side === 'leader'),
    )
  }

  private packetsFor({ peer }: TcpSocket): Packet[] {
    return (peer && this.inFlight.get(peer)) ?? []
  }

  /** Forgets a connection, whose socket must be closed by now. */
  private close(from: ServerId, side: ConnectionSide): void {
    const link = this.links[side].get(from)
    if (link === undefined) return
    if (!link.socket.isClosed) this.context.report('HOST-4', `keeps its former connection to server ${from} open`)
    this.links[side].delete(from)
  }

  /** Checks that the shell closes a connection only for a new one. Otherwise it is safe, but causes a retry. */
  private checkClosing(from: ServerId, side: ConnectionSide): void {
    const { ensemble, server } = this.context
    const link = this.links[side].get(from)
    // EDGE-1 requires this of a server from `zab init`.
    const isExcluded = ensemble.schedule.isGenerated === true && !membersOf(ensemble.membership).includes(from)
    if (link?.socket.hasEnded === false && !isExcluded && this.newSocketsOf(from, side).length === 0) {
      const hasLostLog = link.logStart !== undefined && (server.isDamaged || !hasLogFrom(server, link.logStart))
      const what = `server ${server.id} closes its connection to server ${from} without cause`
      reportUnless(ensemble.log, hasLostLog ? 'unreadableLog' : undefined, 'LIVE-4', what)
    }
    this.close(from, side)
  }

  /** Checks that the shell reports progress at most once per `progressBytes`, because each report extends a timeout. */
  private checkProgress(from: ServerId, side: ConnectionSide): void {
    const link = this.links[side].get(from)
    if (link === undefined) return
    const bytes = side === 'leader' ? link.socket.bytesRead : link.socket.bytesWritten
    if ((link.progress += 1) * this.limits.progressBytes > bytes)
      this.context.report('LIVE-3', `reports progress with server ${from} ${link.progress} times, after ${bytes} bytes`)
  }

  /** Checks that a packet has really waited as long as the shell reports, because that can drop a learner (BCAST-8). */
  private checkDelay({ config }: HostStep, to: ServerId, waitedMs: number): void {
    const { ensemble, report } = this.context
    const link = this.links.learner.get(to)
    if (link === undefined) return
    const hasWaited = (packet: Packet): boolean =>
      ensemble.loop.nowMs - (this.sentAtMs.get(packet) ?? Infinity) >= waitedMs - CLOCK_TOLERANCE_MS
    const isLong = waitedMs > paceOf(termsFor(config.core.timing)).queueMs
    if (!isLong || this.inFlight.get(link.socket)?.some(hasWaited) !== true)
      report('BCAST-8', `reports without cause that a packet for server ${to} has waited for ${waitedMs} ms`)
  }

  /** Records packets as in flight, so that the receiver's checker can compare them with what arrives. */
  private send(link: Link | undefined, packets: readonly Packet[]): void {
    const { nowMs } = this.context.ensemble.loop
    for (const packet of packets) if (!this.sentAtMs.has(packet)) this.sentAtMs.set(packet, nowMs)
    if (link !== undefined) this.inFlight.get(link.socket)?.push(...packets)
  }

  private sendLog({ to, range }: Extract<ServerEffect, { readonly kind: 'SendLog' }>): void {
    const link = this.links.learner.get(to)
    if (link !== undefined) link.logStart = range.after
    for (const entry of entriesAfter(upTo(latest(this.context.promised).log, range.upTo), range.after))
      this.send(link, [
        { type: 'PROPOSAL', entry },
        { type: 'COMMIT', zxid: entry.zxid },
      ])
  }

  /** Checks that a packet is the next one that its sender has in flight, apart from those that it may overtake. */
  private receive({ before, core }: HostStep, event: Extract<ServerEvent, { readonly kind: 'Received' }>): void {
    const { from, side, packet } = event
    const { ensemble, report } = this.context
    const socket = this.links[side].get(from)?.socket
    if (socket === undefined) return report('HOST-4', `reports a ${packet.type} of server ${from} without a connection`)
    if (packet.type === 'REQUEST' && !this.context.server.isStopping && isBacklogFull(this.context, this.limits))
      report('CLIENT-PORT', `has a full backlog, but takes a request from server ${from}`)
    // A server with another ensemble's data has no checker that records its packets. They may outlive that server.
    const isForeign = ensemble.select([from])[0]?.hasForeignData === true
    if (isForeign || (socket.peer?.isClosed === true && !this.inFlight.has(socket.peer))) return
    const packets = this.packetsFor(socket)
    // This check does not see the requests that a stopping leader ignores, so they remain in the list.
    const isIgnored = (earlier: Packet): boolean => isWithheld(before, { ...event, packet: earlier })
    const index = packets.findIndex((earlier) => !mayOvertake(packet, earlier) && !isIgnored(earlier))
    const sent = packets[index]
    const given = core[0]?.event
    const isTranslated = given?.kind !== 'Received' || ['PING', 'SNAP', 'NEWLEADER'].includes(given.message.type)
    const seen = isTranslated ? packet : given.message
    if (sent === undefined || !isSamePacket(sent, seen)) {
      const differences = describePacketDifferences(sent, seen)
      report('HOST-5', `receives a ${packet.type} that is not the next packet of server ${from}: ${differences}`)
    }
    packets.splice(0, index + 1, ...packets.slice(0, index).filter(({ type }) => type !== 'ACK'))
  }
}

/**
 * Returns whether a server may handle a packet before an earlier one. A leader's PING overtakes on a busy link
 * (SESS-7). An ACK replaces an earlier ACK of a proposal.
 * Back-pressure holds requests back, and the revalidations of their sessions (SESS-8).
 */
const mayOvertake = (packet: Packet, earlier: Packet): boolean => {
  if (packet.type === 'PING' && packet.grant !== undefined) return earlier.type !== 'PING'
  if (earlier.type === 'ACK')
    return packet.type === 'ACK' && earlier.zxid.counter > 0 && Zxids.isAfter(packet.zxid, earlier.zxid)
  if (earlier.type !== 'REQUEST' && earlier.type !== 'REVALIDATE') return false
  const sessionId = earlier.type === 'REQUEST' ? earlier.request.sessionId : earlier.sessionId
  return packet.type !== 'REQUEST' && (packet.type !== 'REVALIDATE' || packet.sessionId !== sessionId)
}

/** The core sees the message of a packet, and the server sees the other packets. */
type Seen = Packet | QuorumMessage<Transaction>

const isSamePacket = (sent: Packet, seen: Seen): boolean =>
  'entry' in sent && 'entry' in seen
    ? sent.type === seen.type && isSameEntry(sent.entry, seen.entry)
    : isSameValue(summaryOf(sent), summaryOf(seen))

const describePacketDifferences = (sent: Packet | undefined, seen: Seen): string | undefined =>
  (sent?.type === 'SNAP' && 'snapshot' in seen
    ? describeDatabaseDifferences(sent.snapshot, seen.snapshot, ['as sent', 'as received'])
    : undefined) ?? describeDifferences(summaryOf(sent), summaryOf(seen))

/** Replaces the large parts of a packet with values that identify them. */
const summaryOf = (packet: Seen | undefined): unknown => {
  if (packet === undefined) return undefined
  // Only Apache ZooKeeper reads the configuration in NEWLEADER.
  if (packet.type === 'NEWLEADER')
    return { type: packet.type, epoch: packet.epoch, secret: 'secret' in packet ? packet.secret?.reveal() : undefined }
  if ('snapshot' in packet) return { ...packet, snapshot: [digestOf(packet.snapshot), packet.snapshot.sessions.size] }
  return 'entry' in packet
    ? { ...packet, entry: { zxid: packet.entry.zxid, bytes: packet.entry.transaction.bytes } }
    : packet
}
