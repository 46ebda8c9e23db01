/**
 * Flow control on a quorum connection, which bounds the data in front of a heartbeat. SESS-7.8.
 *
 * No packet can overtake the bytes in a socket or a router, and these buffers can hold many seconds of writes. The
 * receiver therefore confirms its input with *receipts*. The sender's *window* is the number of bytes that were both sent
 * and confirmed during the last `queueMs`. It grows until a round trip takes half of that time. Output beyond the window
 * waits here, where PINGs and ACKs overtake it.
 *
 * A receipt is a PING with the epoch −1, whose counter is the number of bytes received, modulo 2³². A synchronized
 * learner sends the first one if its leader sends grants. Apache ZooKeeper never gets one, and its links are not paced.
 */
import type { Limits } from '../configuration/limits.js'
import type { Packet, Terms } from '../server/packet.js'
import { Writer } from '../wire/jute.js'
import { type DecodedPacket, encodePacket, type PacketContext, partsOfLargePacket } from '../wire/quorum.js'
import { assert } from '../host/runtime/assert.js'
import type { Connection } from './connection.js'

/** The timing of a link, which follows from the terms of its leader. */
export interface Pace {
  /** The interval of the leader's PINGs. */
  readonly heartbeatMs: number
  /** The time for which other packets may delay a heartbeat. */
  readonly queueMs: number
}

/** Derives the pace from the lease. Its renewal takes two round trips, and each may wait behind a large packet. */
export const paceOf = ({ leaseMs, tickMs }: Terms): Pace => ({
  heartbeatMs: tickMs / 2,
  queueMs: (leaseMs - tickMs) / 4,
})

interface PacerOptions extends PacketContext, Pick<Pace, 'queueMs'> {
  readonly limits: Limits
}

/** Whole packets that are released together, so that no urgent packet lands inside one. */
interface Chunk {
  /** Either consecutive packets, or the parts of one large packet. */
  readonly content: Writer | readonly Uint8Array[]
  readonly sinceMs: number
}

const RECEIPT_EPOCH = -1

const isReceipt = (packet: Packet): boolean => packet.type === 'PING' && packet.zxid.epoch === RECEIPT_EPOCH

const lengthOf = (parts: readonly Uint8Array[]): number => parts.reduce((sum, { length }) => sum + length, 0)

export class Pacer {
  /** Called when a receipt releases packets that have waited for more than `queueMs`. */
  onDelayed: (waitedMs: number) => void = () => undefined
  /** True once the peer has sent a receipt. */
  isActive = false
  /** A learner replaces its own value with that of its leader. */
  queueMs: number

  /** The encoded packets that wait for the window, in chunks. */
  private readonly queue: Chunk[] = []
  private queuedBytes = 0
  private confirmedBytes = 0
  private roundTripMs = 0
  /** The recent progress of the output, oldest first. */
  private readonly samples: { readonly writtenBytes: number; readonly atMs: number }[] = []

  private hasGrant = false
  private sendsReceipts = false
  private isInputPaused = false
  private receivedBytes = 0
  /** The value of `receivedBytes` in the last receipt. */
  private receiptBytes = -Infinity

  constructor(
    private readonly connection: Pick<Connection, 'setHeldOutput' | 'write' | 'writeBytes' | 'writtenBytes'>,
    private readonly options: PacerOptions,
  ) {
    this.queueMs = options.queueMs
  }

  // --- Output

  /** Sends a packet now, or when the window allows it. */
  send(packet: Packet): void {
    const encode = (writer: Writer): void => encodePacket(writer, packet, this.options)
    if (packet.type === 'PING') {
      this.roundTripMs = packet.grant?.roundTripMs ?? this.roundTripMs
      // The window of an idle link shrinks, because its speed may have changed.
      this.takeSample()
    }
    const isUrgent = packet.type === 'PING' || packet.type === 'ACK'
    const mustWait = !isUrgent && this.isActive && (this.queue.length > 0 || !this.isWindowOpen)
    const parts = partsOfLargePacket(packet, this.options.limits.sliceBytes)
    if (parts === undefined) return mustWait ? this.enqueue(encode) : this.connection.write(encode)
    return mustWait ? this.enqueueParts(parts) : this.writeParts(parts)
  }

  /** Passes all waiting packets to a connection that is about to end. */
  releaseAll(): void {
    this.releaseWhile(() => true)
  }

  /** The largest window. A learner whose backlog is full still receives this much. */
  private get maxWindowBytes(): number {
    return this.options.limits.backlogBytes / 8
  }

  /** The size of a chunk, and the input per receipt. The smallest window holds two, so a full one causes a receipt. */
  private get stepBytes(): number {
    return this.options.limits.unpacedBytes / 2
  }

  private get isWindowOpen(): boolean {
    const recentBytes = this.confirmedBytes - (this.samples[0]?.writtenBytes ?? Infinity)
    const windowBytes = Math.max(this.options.limits.unpacedBytes, Math.min(recentBytes, this.maxWindowBytes))
    return this.connection.writtenBytes - this.confirmedBytes < windowBytes
  }

  private enqueue(encode: (writer: Writer) => void): void {
    const last = this.queue.at(-1)?.content
    const writer = last instanceof Writer && last.length < this.stepBytes ? last : new Writer()
    if (writer !== last) this.queue.push({ content: writer, sinceMs: performance.now() })
    const lengthBefore = writer.length
    encode(writer)
    this.addQueuedBytes(writer.length - lengthBefore)
  }

  private enqueueParts(parts: readonly Uint8Array[]): void {
    this.queue.push({ content: parts, sinceMs: performance.now() })
    this.addQueuedBytes(lengthOf(parts))
  }

  private releaseWhile(canSend: () => boolean): void {
    while (canSend()) {
      const content = this.queue.shift()?.content
      if (content === undefined) return
      const parts = content instanceof Writer ? [content.subarray()] : content
      this.addQueuedBytes(-lengthOf(parts))
      this.writeParts(parts)
    }
  }

  private addQueuedBytes(bytes: number): void {
    this.queuedBytes += bytes
    this.connection.setHeldOutput(this.queuedBytes)
  }

  private writeParts(parts: readonly Uint8Array[]): void {
    for (const part of parts) this.connection.writeBytes(part)
  }

  private onReceipt(counter: number): void {
    const { writtenBytes } = this.connection
    const confirmedBytes = writtenBytes - ((writtenBytes - counter) >>> 0)
    if (confirmedBytes <= this.confirmedBytes) return
    this.confirmedBytes = confirmedBytes
    this.isActive = true
    this.takeSample()
    const waitedMs = performance.now() - (this.queue[0]?.sinceMs ?? Infinity)
    this.releaseWhile(() => this.isWindowOpen)
    if (waitedMs > this.queueMs) this.onDelayed(waitedMs)
  }

  private takeSample(): void {
    const { connection, queueMs, samples } = this
    const atMs = performance.now()
    // One sample per millisecond suffices, and bounds their number.
    if (atMs >= (samples.at(-1)?.atMs ?? -Infinity) + 1) samples.push({ writtenBytes: connection.writtenBytes, atMs })
    // The window can grow only if the samples span more than two round trips, so a distant peer needs older ones.
    const spanMs = Math.max(queueMs, Math.min(4 * this.roundTripMs, 2.5 * queueMs))
    while ((samples[0]?.atMs ?? atMs) < atMs - spanMs) samples.shift()
  }

  // --- Input

  /** Handles one socket read of `chunkBytes`, and returns its packets without the receipts. */
  receive(packets: readonly DecodedPacket[], chunkBytes: number, isSynced: boolean): readonly DecodedPacket[] {
    assert(!this.isReceiptDue, 'a receipt does not wait for further input')
    this.receivedBytes += chunkBytes
    for (const { packet } of packets) {
      if (packet.type !== 'PING') continue
      this.roundTripMs = packet.grant?.roundTripMs ?? this.roundTripMs
      this.hasGrant ||= packet.grant !== undefined
      if (isSynced && isReceipt(packet)) this.onReceipt(packet.zxid.counter)
    }
    this.sendsReceipts = isSynced && (this.hasGrant || this.isActive)
    this.confirmInput()
    return packets.filter(({ packet }) => !isReceipt(packet))
  }

  /** Withholds further receipts, so that the peer soon sends only urgent packets. */
  pauseInput(): void {
    this.isInputPaused = this.isActive
  }

  resumeInput(): void {
    this.isInputPaused = false
    this.confirmInput()
  }

  /** False if `pauseInput` does not stop the peer in time. Its window may be larger than this server's. */
  get isInputBounded(): boolean {
    const { transitBytes, unpacedBytes } = this.options.limits
    return (
      this.isActive && this.receivedBytes - this.receiptBytes <= this.maxWindowBytes + 2 * (transitBytes + unpacedBytes)
    )
  }

  private get isReceiptDue(): boolean {
    return this.sendsReceipts && !this.isInputPaused && this.receivedBytes - this.receiptBytes >= this.stepBytes
  }

  private confirmInput(): void {
    if (!this.isReceiptDue) return
    this.receiptBytes = this.receivedBytes
    const zxid = { epoch: RECEIPT_EPOCH, counter: this.receivedBytes >>> 0 }
    // Only a learner's PING has a list of sessions.
    this.send({ type: 'PING', zxid, touched: this.hasGrant ? [] : undefined })
  }
}
