/**
 * A simulated TCP connection delivers a prefix of the sent bytes, in order and in arbitrary pieces. The simulated host
 * and the client libraries under `zab/testing` both use it.
 */
import { Duplex } from 'node:stream'
import type { Random } from '../../world/random.js'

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

/** Sends packets to the peer. Returns how many bytes they carry at most, and their delay, or undefined if they are lost. */
export type Route = (waitingBytes: number) => { readonly bytes: number; readonly delayMs: number } | undefined

type Segment = Uint8Array | 'FIN' | 'RST'

/** The bytes that the kernels accept before the receiver reads. It is small, so that back-pressure is common. */
const WINDOW_BYTES = 16_384
/** Node reads at most this many bytes at once. */
const READ_BYTES = 65_536
/** Linux doubles the wait for each retransmission, and gives up after about 15 minutes. */
const RETRANSMIT = { firstMs: 200, longestMs: 120_000, limit: 15 } as const

const bytesIn = (segments: readonly Segment[]): number =>
  segments.reduce((sum, each) => sum + (typeof each === 'string' ? 0 : each.length), 0)

/** One end of a connection. The stream belongs to the process, and `outbox` and `inbox` to the kernel. */
export class TcpSocket extends Duplex {
  /** True once a server that has loaded its data uses this end. */
  isInUse = false
  bytesRead = 0
  peer: TcpSocket | undefined
  /** True once the process has closed the socket or died. */
  isClosed = false
  /** True once the kernel has received a FIN or a reset. */
  hasEnded = false
  private route: Route = () => ({ bytes: Infinity, delayMs: 0 })
  private remote: { readonly address: string; readonly port: number; isCached: boolean } | undefined
  /** The error that has ended the connection in the kernel. The process notices it only when it reads or writes. */
  private failure: 'ECONNRESET' | 'ETIMEDOUT' | undefined
  private isInputOver = false
  private acceptedBytes = 0
  private outbox: Segment[] = []
  private readonly inbox: Segment[] = []
  private isTransmitting = false
  private isReading = false
  /** The write in progress. `rest` is still the caller's memory, because the kernel has had no room for it. */
  private writing: { readonly bytes: number; rest: Uint8Array; readonly done: (error?: Error) => void } | undefined

  /** @param port the listening port of the connection */
  constructor(
    readonly kernel: Kernel,
    readonly node: { readonly isOn: boolean; readonly sockets: Set<TcpSocket> },
    readonly port: number,
  ) {
    // The default buffer size depends on Node's version.
    super({ allowHalfOpen: false, emitClose: false, highWaterMark: WINDOW_BYTES })
    node.sockets.add(this)
  }

  get bytesWritten(): number {
    const { bytes = 0, rest = [] } = this.writing ?? {}
    return this.acceptedBytes + this.writableLength - (bytes - rest.length)
  }

  get remoteAddress(): string | undefined {
    return this.peerName()?.address
  }

  get remotePort(): number | undefined {
    return this.peerName()?.port
  }

  /** Establishes the connection. Like Node's sockets, this one reads ahead even without a consumer. */
  attach(peer: TcpSocket, address: string, port: number, route = this.route): void {
    Object.assign(this, { peer, remote: { address, port, isCached: false }, route })
    this.read(0)
    if (this.writing !== undefined) this.kernel.wake(() => this.continueWriting())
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

  /** Makes this end fail, by default as if a firewall had reset the connection. */
  abort(failure: typeof this.failure = 'ECONNRESET'): void {
    this.failure ??= failure
    this.close(undefined)
    this.receive(['RST'])
  }

  override _write(chunk: Uint8Array, _encoding: string, done: (error?: Error) => void): void {
    this.writing = { bytes: chunk.length, rest: chunk, done }
    this.continueWriting()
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
    done(error)
    this.kernel.wake(() => {
      // Node reports no error for a write that it has only begun.
      this.finishWriting(this.peer ? undefined : systemError('ERR_SOCKET_CLOSED_BEFORE_CONNECTION', 'write'))
      this.emit('close', error !== null)
    })
  }

  /** Returns the peer's address as Node does: it is known only if it was first read while the connection was open. */
  private peerName(): typeof this.remote {
    const { remote } = this
    if (remote !== undefined && !this.destroyed && this.failure === undefined) remote.isCached = true
    return remote?.isCached ? remote : undefined
  }

  private hasRoom(): boolean {
    return this.peer !== undefined && this.acceptedBytes - this.peer.bytesRead < WINDOW_BYTES
  }

  /** Copies as much of the write in progress as the kernel takes. */
  private continueWriting(): void {
    const { writing, failure } = this
    if (writing === undefined || this.destroyed) return
    if (failure !== undefined) return this.finishWriting(systemError(this.isInputOver ? 'EPIPE' : failure, 'write'))
    while (writing.rest.length > 0 && this.hasRoom()) {
      const segment = new Uint8Array(writing.rest.subarray(0, READ_BYTES))
      writing.rest = writing.rest.subarray(segment.length)
      this.acceptedBytes += segment.length
      this.send(segment)
    }
    if (this.hasRoom()) this.finishWriting()
  }

  private finishWriting(error?: Error): void {
    const { writing } = this
    this.writing = undefined
    writing?.done(error)
  }

  private send(segment: Segment): void {
    this.outbox.push(segment)
    this.transmit()
  }

  /** Delivers the outbox, or a part of it. While its packets are lost, retries with exponential backoff. */
  private transmit(losses = 0): void {
    const { kernel, node, peer } = this
    if (peer === undefined || this.isTransmitting || this.outbox.length === 0) return
    if (losses > RETRANSMIT.limit) return this.abort('ETIMEDOUT')
    this.isTransmitting = true
    const retryMs = Math.min(RETRANSMIT.firstMs * 2 ** losses, RETRANSMIT.longestMs)
    const packets = this.route(bytesIn(this.outbox))
    kernel.schedule(packets?.delayMs ?? retryMs, () => {
      this.isTransmitting = false
      if (!node.isOn) this.outbox = []
      if (packets === undefined) return this.transmit(losses + 1)
      const segments = this.takeSegments(packets.bytes)
      if (!peer.isClosed) peer.receive(segments)
      else if (peer.node.isOn && bytesIn(segments) > 0) peer.send('RST')
      this.transmit()
    })
  }

  /** Takes at most `limit` bytes from the outbox. One time in ten, it takes only a part of the first segment. */
  private takeSegments(limit: number): readonly Segment[] {
    const { kernel, outbox } = this
    const [first] = outbox
    const isSplit = first instanceof Uint8Array && first.length > 1 && kernel.random?.below(10) === 0
    let room = isSplit ? Math.min(limit, kernel.random.between(1, first.length - 1)) : limit
    const count = outbox.findIndex((each) => typeof each !== 'string' && (room -= each.length) < 0)
    const last = outbox[count]
    if (!(last instanceof Uint8Array)) return outbox.splice(0)
    outbox[count] = last.subarray(room)
    return [...outbox.splice(0, count), last.subarray(0, room)].filter(({ length }) => length > 0)
  }

  private receive(segments: readonly Segment[]): void {
    for (const segment of segments) this.inbox.push(segment)
    this.hasEnded ||= typeof segments.at(-1) === 'string'
    if (segments.includes('RST')) this.failure ??= 'ECONNRESET'
    this.kernel.wake(() => this.poll())
  }

  /** Passes one chunk of the received bytes to the process, or else the end of the connection. */
  private poll(): void {
    const { inbox, peer, failure } = this
    if (failure !== undefined) this.continueWriting()
    if (this.destroyed || inbox.length === 0 || !this.isReading || this.isInputOver) return
    if (inbox[0] === 'RST') return void this.destroy(systemError(failure ?? 'ECONNRESET', 'read'))
    if (inbox[0] === 'FIN') return this.endInput()
    const bytes = this.takeInput()
    this.bytesRead += bytes.length
    this.isReading = false
    this.push(bytes)
    if (inbox.length > 0) this.receive([])
    if (peer?.writing !== undefined) peer.kernel.wake(() => peer.continueWriting())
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
    this.isInputOver = true
    this.push(null)
    this.read(0)
  }
}
