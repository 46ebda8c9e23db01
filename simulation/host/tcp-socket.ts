/**
 * A simulated TCP connection delivers a prefix of the sent bytes, in order and in arbitrary pieces. The simulated host
 * and the client libraries under `zab/testing` both use it.
 */
import { Duplex } from 'node:stream'
import type { Random } from '../world/random.js'

/** The services of the simulation that a socket needs. */
export interface Kernel {
  /** Splits the output. Without it, each write arrives whole. */
  readonly random?: Random
  /** Runs a task after a delay, even if the socket's process is paused or dead. */
  readonly schedule: (afterMs: number, task: () => void) => void
  /** Runs a task in the socket's process. */
  readonly wake: (task: () => void) => void
}

/** Returns an error like those of Node's system calls. */
export const systemError = (code: string, subject: string): Error =>
  Object.assign(new Error(`${code} ${subject}`), { code })

type Segment = Uint8Array | 'FIN' | 'RST'

/** The bytes that the kernels accept before the receiver reads. It is small, so that back-pressure is common. */
const WINDOW_BYTES = 16_384
/** Node reads at most this many bytes at once. */
const READ_BYTES = 65_536
const FIRST_RETRANSMIT_MS = 200
export const LONGEST_RETRANSMIT_MS = 3200

/** One end of a connection. The stream belongs to the process, and `outbox` and `inbox` to the kernel. */
export class TcpSocket extends Duplex {
  remoteAddress: string | undefined
  remotePort: number | undefined
  bytesRead = 0
  peer: TcpSocket | undefined
  /** True once the process has closed the socket or died. */
  isClosed = false
  /** True once the kernel has received a FIN or a reset. */
  hasEnded = false
  /** Returns the delay of a packet to the peer, or Infinity if the packet is lost. */
  private nextDelayMs = (): number => 0
  private acceptedBytes = 0
  private outbox: Segment[] = []
  private readonly inbox: Segment[] = []
  private isTransmitting = false
  private isReading = false
  /** Completes the write that has filled the window. */
  private unblock: { readonly bytes: number; readonly done: () => void } | undefined

  /** @param port the listening port of the connection */
  constructor(
    readonly kernel: Kernel,
    readonly node: { readonly isOn: boolean; readonly sockets: Set<TcpSocket> },
    readonly port: number,
  ) {
    // The default buffer size depends on Node's version.
    super({ allowHalfOpen: false, highWaterMark: WINDOW_BYTES })
    node.sockets.add(this)
  }

  get bytesWritten(): number {
    return this.acceptedBytes - (this.unblock?.bytes ?? 0) + this.writableLength
  }

  /** Establishes the connection. Like Node's sockets, this one reads ahead even without a consumer. */
  attach(peer: TcpSocket, remoteAddress: string, remotePort: number, nextDelayMs = this.nextDelayMs): void {
    Object.assign(this, { peer, remoteAddress, remotePort, nextDelayMs })
    this.read(0)
    this.transmit()
  }

  /** Closes the kernel's end. Only FIN delivers the pending output first. Without a segment, the peer learns nothing. */
  close(wanted: 'FIN' | 'RST' | undefined): void {
    // Linux resets a connection that has unread input.
    const last = wanted === 'FIN' && !this.isClosed && this.inbox[0] instanceof Uint8Array ? 'RST' : wanted
    if (last !== 'FIN') this.outbox = []
    if (this.isClosed) return
    this.isClosed = true
    this.node.sockets.delete(this)
    if (last !== undefined) this.send(last)
  }

  /** Makes this end fail, as if a firewall had reset the connection. */
  abort(): void {
    this.close(undefined)
    this.receive(['RST'])
  }

  override _write(chunk: Uint8Array, _encoding: string, done: () => void): void {
    this.acceptedBytes += chunk.length
    for (let at = 0; at < chunk.length; at += READ_BYTES) this.send(new Uint8Array(chunk.subarray(at, at + READ_BYTES)))
    if (this.hasRoom()) done()
    else this.unblock = { bytes: chunk.length, done }
  }

  override _final(done: () => void): void {
    this.send('FIN')
    done()
  }

  override _read(): void {
    this.isReading = true
    if (this.inbox.length > 0) this.receive([])
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.close('FIN')
    this.kernel.wake(() => done(error))
  }

  private hasRoom(): boolean {
    return this.acceptedBytes - (this.peer?.bytesRead ?? 0) < WINDOW_BYTES
  }

  private send(segment: Segment): void {
    this.outbox.push(segment)
    this.transmit()
  }

  /** Delivers the outbox, or a part of it. While the link is cut, retries with exponential backoff. */
  private transmit(retryMs = FIRST_RETRANSMIT_MS): void {
    const { kernel, node, peer } = this
    if (peer === undefined || this.isTransmitting || this.outbox.length === 0) return
    this.isTransmitting = true
    const delayMs = this.nextDelayMs()
    kernel.schedule(delayMs === Infinity ? retryMs : delayMs, () => {
      this.isTransmitting = false
      if (!node.isOn) this.outbox = []
      if (delayMs === Infinity) return this.transmit(Math.min(2 * retryMs, LONGEST_RETRANSMIT_MS))
      const segments = this.takeSegments()
      if (!peer.isClosed) peer.receive(segments)
      else if (peer.node.isOn && segments.some((each) => typeof each !== 'string')) peer.send('RST')
      this.transmit()
    })
  }

  /** Empties the outbox, except that one time in ten it takes only a part of the first segment. */
  private takeSegments(): readonly Segment[] {
    const { random } = this.kernel
    const [first] = this.outbox
    if (!(first instanceof Uint8Array) || first.length < 2 || random?.below(10) !== 0) return this.outbox.splice(0)
    const length = random.between(1, first.length - 1)
    this.outbox[0] = first.subarray(length)
    return [first.subarray(0, length)]
  }

  private receive(segments: readonly Segment[]): void {
    for (const segment of segments) this.inbox.push(segment)
    this.hasEnded ||= typeof segments.at(-1) === 'string'
    this.kernel.wake(() => this.poll())
  }

  /** Passes one chunk of the received bytes to the process, or else the end of the connection. */
  private poll(): void {
    const { inbox, peer } = this
    if (this.destroyed || inbox.length === 0) return
    if (inbox.includes('RST') && !(this.isReading && inbox[0] instanceof Uint8Array))
      return void this.destroy(systemError('ECONNRESET', 'read'))
    if (!this.isReading) return
    const bytes = this.takeInput()
    if (bytes.length === 0) return this.endInput()
    this.bytesRead += bytes.length
    this.isReading = false
    this.push(bytes)
    if (inbox.length > 0) this.receive([])
    if (peer?.unblock !== undefined) peer.kernel.wake(() => peer.resumeWriting())
  }

  /** Removes as many leading bytes from the inbox as one read returns. */
  private takeInput(): Uint8Array {
    const chunks: Uint8Array[] = []
    let length = 0
    for (const segment of this.inbox) {
      if (typeof segment === 'string' || (length += segment.length) > READ_BYTES) break
      chunks.push(segment)
    }
    this.inbox.splice(0, chunks.length)
    return Buffer.concat(chunks)
  }

  /** Ends the stream. The empty read emits `end` even without a consumer, unless bytes are buffered. */
  private endInput(): void {
    this.inbox.splice(0)
    if (!this.readableEnded) this.push(null)
    this.read(0)
  }

  private resumeWriting(): void {
    const { unblock } = this
    if (unblock === undefined || !this.hasRoom()) return
    this.unblock = undefined
    unblock.done()
  }
}
