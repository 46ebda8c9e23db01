/** Converts the bytes on connections between servers to protocol events. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Entry, QuorumMessage } from '../../src/core/message.js'
import { areSame } from '../../src/core/quorum.js'
import type { Packet } from '../../src/server/packet.js'
import { configurationOf } from '../../src/service/configuration-node.js'
import type { Transaction } from '../../src/service/transaction.js'
import type { Content, EventDetail } from '../protocol/event.js'
import type { Members } from '../protocol/members.js'
import { quorumsOf } from '../protocol/members.js'
import type { Destination, Feed, Side } from './connection.js'
import { DuplicateFilter } from './duplicate-filter.js'
import { ElectionStream } from './election-stream.js'
import { fingerprintOf } from './fingerprint.js'
import { QuorumStream } from './quorum-stream.js'

export interface TrafficListener {
  readonly onEvent: (detail: EventDetail) => void
  /** Called each time a leader sends a transaction to a learner. */
  readonly onProposal: (entry: Entry<Transaction>) => void
  /** Called when the remaining traffic of a connection cannot be checked. */
  readonly onGap: (why: string) => void
}

/** Decodes the next bytes of a connection. Returns the reason if they cannot be checked. */
type Read = (from: Side, bytes: Uint8Array) => string | undefined

/** One connection to a quorum port. Its identity distinguishes it from other connections between the same servers. */
interface QuorumConnection {
  readonly leader: ServerId
  readonly stream: QuorumStream
}

export class TrafficDecoder {
  private readonly duplicates = new DuplicateFilter()
  /** The most recent connection of each learner. */
  private readonly latest = new Map<ServerId, QuorumConnection>()

  constructor(
    private readonly members: Members,
    private readonly listener: TrafficListener,
  ) {}

  /** Starts decoding a connection. After a problem, reports a gap and discards the connection's remaining bytes. */
  open({ server, port }: Destination): Feed {
    const read = port === 'electionPort' ? this.electionReader(server) : this.quorumReader(server)
    let problem: string | undefined
    return (from, bytes) => {
      if (problem !== undefined) return
      problem = read(from, bytes)
      if (problem !== undefined)
        this.listener.onGap(`cannot check a connection to the ${port} of server ${server}: ${problem}`)
    }
  }

  /** Emits an event for each new notification on a connection to the election port of `server`. */
  private electionReader(server: ServerId): Read {
    const stream = new ElectionStream()
    return (from, bytes) => {
      const notifications = stream.feed(from, bytes)
      if (isLeft(notifications)) return notifications.left
      const { dialler } = stream
      // Omit the configuration from the event. It may be large, and the checker does not use it.
      for (const { configuration: _, ...notification } of notifications.right) {
        if (!this.isMember(dialler)) return unknownDialler(dialler)
        const [sender, receiver] = from === 'dialler' ? [dialler, server] : [server, dialler]
        if (this.duplicates.isNew(sender, notification))
          this.listener.onEvent({ kind: 'Notified', from: sender, to: receiver, notification })
      }
      return undefined
    }
  }

  /** Emits an event for each message on a connection to the quorum port of `leader`. */
  private quorumReader(leader: ServerId): Read {
    const connection: QuorumConnection = { leader, stream: new QuorumStream() }
    return (from, bytes) => {
      const packets = connection.stream.feed(from, bytes)
      if (isLeft(packets)) return packets.left
      const { learner } = connection.stream
      for (const packet of packets.right) {
        if (!this.isMember(learner)) return unknownDialler(learner)
        if (changesVoters(this.members, packet)) return 'a change of the voters is not supported'
        if ('entry' in packet) this.listener.onProposal(packet.entry)
        const message = messageOf(packet)
        if (message !== undefined) this.emitMessage(connection, learner, from, message)
      }
      return undefined
    }
  }

  /**
   * Emits a quorum message as an event. On a connection that the learner has replaced, the learner's message counts as
   * received late. The leader's message is dropped if the learner has reconnected to that leader.
   */
  private emitMessage(connection: QuorumConnection, learner: ServerId, from: Side, message: QuorumMessage<Content>) {
    const { leader } = connection
    if (message.type === 'FOLLOWERINFO') this.latest.set(learner, connection)
    const latest = this.latest.get(learner)
    const ends = from === 'dialler' ? { from: learner, to: leader } : { from: leader, to: learner }
    if (latest === connection) this.listener.onEvent({ kind: 'Sent', ...ends, message })
    // This message was in flight when the learner reconnected. If the message is an acknowledgement, it still counts.
    else if (from === 'dialler') this.listener.onEvent({ kind: 'ReceivedLate', ...ends, message })
    else if (latest?.leader !== leader) this.listener.onEvent({ kind: 'Sent', ...ends, message })
  }

  private isMember(server: ServerId | undefined): server is ServerId {
    return server !== undefined && (this.members.voters.includes(server) || this.members.observers.includes(server))
  }
}

/**
 * Returns the message in a packet, with a fingerprint in place of its transaction and without a snapshot or
 * configuration. Returns undefined for heartbeats and client requests, which do not affect replication.
 */
const messageOf = (packet: Packet): QuorumMessage<Content> | undefined => {
  switch (packet.type) {
    case 'PROPOSAL':
    case 'INFORM':
    case 'INFORMANDACTIVATE':
      return { ...packet, entry: { zxid: packet.entry.zxid, transaction: fingerprintOf(packet.entry.transaction) } }
    case 'SNAP':
      return { type: packet.type, zxid: packet.zxid }
    case 'NEWLEADER':
      return { type: packet.type, epoch: packet.epoch }
    case 'PING':
    case 'REQUEST':
    case 'REVALIDATE':
    case 'REVALIDATED':
    case 'SYNC':
      return undefined
    default:
      return packet
  }
}

/** A reconfiguration may keep the voters. For example, the first entry only records them (RECFG-9). */
const changesVoters = (members: Members, packet: Packet): boolean => {
  if (!('entry' in packet) || packet.entry.transaction.record.type !== 'reconfig') return false
  const configuration = configurationOf(packet.entry.transaction)
  return configuration === undefined || !areSame(configuration.quorums, quorumsOf(members))
}

const unknownDialler = (id: ServerId | undefined): string =>
  id === undefined ? 'the connecting server did not send its id' : `server ${id} is not a member of the ensemble`
