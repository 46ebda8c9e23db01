/** One quorum connection: bytes in, packets out; packets in, bytes out. It does not know whether it is wanted. */
import type { Socket } from 'node:net'
import * as E from 'fp-ts/lib/Either.js'
import { NO_SERVER, type ServerId } from '../../core/configuration.js'
import type { ConnectionSide } from '../../core/message.js'
import type { Packet } from '../../server/packet.js'
import { databaseFold, itemsOf } from '../../service/snapshot.js'
import { showWireError } from '../../wire/error.js'
import { Writer } from '../../wire/writer.js'
import {
  type DecodedPacket,
  encodeCommitted,
  encodePacket,
  encodeSnapshotStream,
  type PacketContext,
  QuorumDecoder,
} from '../../wire/quorum.js'
import type { LearnerView } from '../admin/view.js'
import { limits } from '../runtime/limits.js'
import type { LoopTurn } from '../runtime/loop-turn.js'
import { memoryForPeer } from '../runtime/memory.js'
import type { Budget } from './budget.js'
import type { LoggedTransaction } from '../storage/log-part.js'
import { Fetched } from './fetched.js'
import { remoteOf } from './listener.js'
import { SocketOutput } from './output.js'
import { problemOf } from '../runtime/problem.js'

export interface QuorumConnectionOptions extends PacketContext {
  readonly turn: Pick<LoopTurn, 'add'>
  /** What all learners share; none for a leader. */
  readonly budgets?: LearnerBudgets
}

/** Bytes of packets that have not ended, and bytes that have not been read. */
export interface LearnerBudgets {
  readonly input: Budget<QuorumConnection>
  readonly output: Budget<QuorumConnection>
}

export class QuorumConnection {
  /** What has come, in order. Set by the owner. */
  onPackets: (packets: readonly DecodedPacket[]) => void = () => undefined
  /** What brings one end level moves on. */
  onProgress: () => void = () => undefined
  /** The connection is closed, broken, or cannot be understood: in the last two cases with the reason. */
  onEnd: (problem: string | undefined) => void = () => undefined
  /** Of a learner, once it has said so: who it is, by which name the core has this connection, and as what it comes. */
  server: ServerId = NO_SERVER
  name: ServerId = NO_SERVER
  role: 'participant' | 'observer' = 'participant'
  /** How far it has come: it has answered the epoch it was offered; it has been told that it is up to date. */
  progress: 'Introduced' | 'Synchronizing' | 'Synced' = 'Introduced'
  remote: string
  /** When the last bytes came. */
  heardAtMs = performance.now()
  private readonly establishedAtMs = Date.now()
  private packetsReceived = 0
  private packetsSent = 0

  private readonly output: SocketOutput
  private readonly decoder: QuorumDecoder
  private problem: string | undefined
  /** Since `onProgress` was called last. */
  private movedBytes = 0

  /** @param side what the other end is to us */
  constructor(
    readonly socket: Socket,
    private readonly side: ConnectionSide,
    private readonly options: QuorumConnectionOptions,
  ) {
    this.remote = remoteOf(socket)
    this.decoder = new QuorumDecoder({
      sender: side,
      maximumLength: limits.longestPacketFieldBytes,
      // An honest learner has nothing long to say before it serves clients.
      ...(side === 'learner' ? { maximumFirstLength: limits.longestEarlyFieldBytes } : {}),
      held: memoryForPeer(),
      fold: databaseFold,
    })
    this.output = new SocketOutput(socket, {
      // A snapshot for a learner does not stand in line with what clients ask for: an ensemble needs its members.
      turn: { add: options.turn.add, later: (slice) => options.turn.add({ flush: slice }) },
      maximumBytes: limits.learnerOutputBytes,
      exceeded: () => this.onEnd('it does not read what it is sent'),
      relieved: () => options.budgets?.output.set(this, this.output.pendingBytes),
      streamed: (bytes) => this.moved(bytes),
    })
    socket.on('data', (chunk) => this.read(chunk))
    socket.on('error', (error) => (this.problem = problemOf(error)))
    socket.once('close', () => {
      options.budgets?.input.set(this, 0)
      options.budgets?.output.set(this, 0)
      this.onEnd(this.problem)
    })
  }

  send(packet: Packet): void {
    this.packetsSent += 1
    encodePacket(this.output.writer, packet, this.options)
    if (packet.type === 'SNAP') this.output.stream(encodeSnapshotStream(itemsOf(packet.snapshot)))
    else this.output.added()
    if (packet.type === 'NEWLEADER') this.progress = 'Synchronizing'
    if (packet.type === 'UPTODATE') {
      this.progress = 'Synced'
      this.decoder.trust()
    }
    this.options.budgets?.output.set(this, this.output.pendingBytes)
  }

  /** SYNC-5: committed transactions, from the log on disk; what is sent from now on comes after them. */
  sendLog(transactions: AsyncIterable<readonly LoggedTransaction[]>): void {
    const failed = (reason: unknown): void => this.onEnd(`the log cannot be read for it: ${String(reason)}`)
    this.output.stream(new Fetched(packetsOf(transactions), failed))
  }

  view(): LearnerView {
    const { establishedAtMs, packetsReceived, packetsSent, progress, remote, role, server } = this
    const queuedBytes = this.output.pendingBytes
    const synced = progress === 'Synced'
    return { server, role, synced, remote, establishedAtMs, packetsReceived, packetsSent, queuedBytes }
  }

  private read(chunk: Uint8Array): void {
    this.heardAtMs = performance.now()
    const decoded = this.decoder.feed(chunk)
    this.options.budgets?.input.set(this, this.decoder.unfinishedBytes)
    if (E.isLeft(decoded)) this.onEnd(showWireError(decoded.left))
    else if (decoded.right.length > 0) {
      this.packetsReceived += decoded.right.length
      this.onPackets(decoded.right)
    }
    if (this.side === 'leader' && !this.decoder.hasEnded) this.moved(chunk.length)
  }

  private moved(bytes: number): void {
    this.movedBytes += bytes
    if (this.movedBytes < limits.progressBytes) return
    this.movedBytes = 0
    this.onProgress()
  }
}

const packetsOf = async function* (
  transactions: AsyncIterable<readonly LoggedTransaction[]>,
): AsyncGenerator<Uint8Array, void> {
  for await (const slice of transactions) {
    const writer = new Writer()
    for (const { zxid, bytes } of slice) encodeCommitted(writer, zxid, bytes)
    yield writer.written()
  }
}
