/** A scripted peer's end of a quorum connection to the server under test. */
import type { Socket } from 'node:net'
import { isLeft } from 'fp-ts/lib/Either.js'
import { waitAtMost } from '../../../../src/host/runtime/wait.js'
import type { Packet } from '../../../../src/server/packet.js'
import { itemsOf } from '../../../../src/service/snapshot.js'
import type { PacketContext } from '../../../../src/wire/quorum.js'
import { encodePacket, encodeSnapshotStream } from '../../../../src/wire/quorum.js'
import { Writer } from '../../../../src/wire/jute.js'
import { QuorumStream } from '../../../traffic/quorum-stream.js'
import type { Feed, Side } from '../../../traffic/connection.js'

/** Ends a scenario early, usually because the server disconnected or stopped responding. This is not a violation. */
export class ScenarioAborted extends Error {}

/** Encodes packets for the quorum port. Each SNAP packet is followed by its snapshot. */
export const bytesOf = (packets: readonly Packet[], context: PacketContext): Uint8Array => {
  const parts = packets.flatMap((packet): readonly Uint8Array[] => {
    const writer = new Writer(256)
    encodePacket(writer, packet, context)
    return [writer.written(), ...(packet.type === 'SNAP' ? encodeSnapshotStream(itemsOf(packet.snapshot)) : [])]
  })
  return Buffer.concat(parts)
}

/** Long enough for an election or a server start on a heavily loaded machine. */
export const STEP_TIMEOUT_MS = 20_000

export class PeerConnection {
  private readonly stream = new QuorumStream()
  private received: readonly Packet[] = []
  private isClosed = false
  /** Ends the wait of `next`, when data arrives or the connection closes. */
  private wake: () => void = () => undefined

  /** @param side the scripted peer's end of the connection */
  constructor(
    private readonly socket: Socket,
    private readonly side: Side,
    private readonly record: Feed,
    private readonly context: PacketContext,
  ) {
    const other = side === 'dialler' ? 'listener' : 'dialler'
    socket.on('data', (bytes: Buffer) => {
      record(other, bytes)
      const packets = this.stream.feed(other, bytes)
      if (isLeft(packets)) return this.close()
      this.received = [...this.received, ...packets.right]
      this.wake()
    })
    // A close event follows each error, and its handler wakes the reader.
    socket.on('error', () => undefined)
    socket.on('close', () => {
      this.isClosed = true
      this.wake()
    })
  }

  /** Records and sends the packets. Does nothing once the connection is closed. */
  send(...packets: readonly Packet[]): void {
    const bytes = bytesOf(packets, this.context)
    if (this.isClosed) return
    this.record(this.side, bytes)
    this.socket.write(bytes)
  }

  /** Returns the next packet other than PING. Rejects with `ScenarioAborted` on timeout or disconnect. */
  async next(timeoutMs = STEP_TIMEOUT_MS): Promise<Packet> {
    const endMs = performance.now() + timeoutMs
    for (;;) {
      const [packet, ...rest] = this.received
      this.received = rest
      if (packet !== undefined && packet.type !== 'PING') return packet
      if (packet !== undefined) continue
      const leftMs = endMs - performance.now()
      if (this.isClosed || leftMs <= 0)
        throw new ScenarioAborted(this.isClosed ? 'the server closed the connection' : 'the server did not respond')
      await waitAtMost(leftMs, (done) => (this.wake = done))
    }
  }

  /** Skips to the next packet of `type` and returns it. Rejects with `ScenarioAborted` on timeout or disconnect. */
  async waitFor<Type extends Packet['type']>(type: Type): Promise<Extract<Packet, { readonly type: Type }>> {
    const hasType = (packet: Packet): packet is Extract<Packet, { readonly type: Type }> => packet.type === type
    for (;;) {
      const packet = await this.next()
      if (hasType(packet)) return packet
    }
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.socket.destroy()
    this.wake()
  }
}
