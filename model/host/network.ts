/** Simulated TCP and DNS. A connection delivers a prefix of the sent bytes, in order and in arbitrary pieces. */
import { Duplex } from 'node:stream'
import { parseIpAddress } from '../../src/service/access/address.js'
import type { Network } from '../../src/shell/host.js'
import type { Socket } from '../../src/shell/network/socket.js'
import type { EventLoop, Process } from './event-loop.js'

interface Listener {
  readonly owner: Process
  readonly accepted: (socket: Socket) => void
  /** A dual-stack listener reports IPv4 peers as mapped IPv6 addresses. */
  readonly isDualStack: boolean
}

/** A machine's interface to the network. */
export class Node {
  /** A machine without power sends nothing, not even a reset. */
  isOn = true
  readonly listeners = new Map<number, Listener>()
  readonly sockets = new Set<TcpSocket>()
  /** The names that the current process has resolved. */
  readonly resolved = new Set<string>()

  constructor(
    readonly name: string,
    public ip: string,
  ) {}

  /** Closes the ports and connections of a process that has died. */
  closeAll(): void {
    this.listeners.clear()
    this.resolved.clear()
    for (const socket of this.sockets) socket.close(this.isOn ? 'FIN' : undefined)
  }
}

/** Returns how many times slower than usual a link is, or Infinity if it is cut. `port` is the listening port. */
export type Slowdown = (from: Node, to: Node, port: number) => number

/** Returns an error like those of Node's system calls. */
export const systemError = (code: string, subject: string): Error =>
  Object.assign(new Error(`${code} ${subject}`), { code })

/** The first port that the system chooses for a connection, or for a listener on port 0. */
const FIRST_FREE_PORT = 32_768
const SYN_INTERVAL_MS = 1000

export class SimulatedNetwork {
  slowdown: Slowdown = () => 1
  /** The behaviour of all name servers. */
  readonly dns = { delayMs: 1, isFailing: false }
  private readonly nodes: Node[] = []
  private nextPort = FIRST_FREE_PORT

  /** @param latencyMs the typical one-way delay */
  constructor(
    readonly loop: EventLoop,
    private readonly latencyMs: number,
  ) {}

  /** Connects a new machine. DNS resolves its name. */
  addNode(name: string): Node {
    const node = new Node(name, `10.0.0.${this.nodes.length + 1}`)
    this.nodes.push(node)
    return node
  }

  /** Returns the delay of a packet, or Infinity if the packet is lost. */
  delayOf(from: Node, to: Node, port: number): number {
    return to.isOn ? this.loop.latency(this.latencyMs) * this.slowdown(from, to, port) : Infinity
  }

  /** Returns the network as a process on the machine sees it. */
  viewOf(node: Node, owner: Process): Network {
    const hostLookup = async (name: string): Promise<readonly string[]> => {
      const ips = await this.lookup(name)
      node.resolved.add(name)
      return ips
    }
    return {
      lookup: hostLookup,
      listen: async ({ ip, port: wanted }, accepted) => {
        const port = wanted || this.nextPort++
        if (ip !== undefined && ip !== '0.0.0.0' && ip !== node.ip) throw systemError('EADDRNOTAVAIL', ip)
        if (node.listeners.has(port)) throw systemError('EADDRINUSE', `port ${port}`)
        const listener = { owner, accepted, isDualStack: ip === undefined }
        node.listeners.set(port, listener)
        const close = (): void => {
          if (node.listeners.get(port) === listener) node.listeners.delete(port)
        }
        return { ip: ip ?? '::', port, close }
      },
      dial: ({ host, port }, ready = () => undefined, lookup = hostLookup) => {
        const socket = new TcpSocket(this, node, owner, port).once('connect', ready)
        const addresses = parseIpAddress(host) === undefined ? lookup(host) : Promise.resolve([host])
        addresses.then(
          ([first]) => this.connect(socket, first),
          (error: unknown) => socket.destroy(error instanceof Error ? error : undefined),
        )
        return socket
      },
      reset: (socket) => {
        if (socket instanceof TcpSocket) socket.close('RST')
        socket.destroy()
      },
    }
  }

  private readonly lookup = async (name: string): Promise<readonly string[]> => {
    if (parseIpAddress(name) !== undefined) return [name]
    await this.loop.sleep(this.dns.delayMs)
    const found = this.nodes.find((node) => node.name === name)
    if (this.dns.isFailing || found === undefined) throw systemError(found ? 'EAI_AGAIN' : 'ENOTFOUND', name)
    return [found.ip]
  }

  /** Repeats the handshake until it succeeds, is refused, or the caller gives up. */
  private connect(socket: TcpSocket, ip: string | undefined): void {
    const { loop } = this
    const { node, owner, port } = socket
    const target = this.nodes.find((each) => each.ip === ip)
    if (socket.isClosed || target === undefined) return
    const roundTripMs = this.delayOf(node, target, port) + this.delayOf(target, node, port)
    loop.schedule(loop.main, Math.min(roundTripMs, SYN_INTERVAL_MS), () => {
      if (roundTripMs > SYN_INTERVAL_MS || socket.isClosed || !target.isOn) return this.connect(socket, ip)
      const listener = target.listeners.get(port)
      if (listener === undefined)
        return void loop.schedule(owner, 0, () => socket.destroy(systemError('ECONNREFUSED', `${ip}:${port}`)))
      const accepted = new TcpSocket(this, target, listener.owner, port)
      loop.schedule(owner, 0, () => socket.destroyed || socket.emit('connect'))
      loop.schedule(listener.owner, 0, () => listener.accepted(accepted))
      socket.attach(accepted, target.ip, port)
      accepted.attach(socket, listener.isDualStack ? `::ffff:${node.ip}` : node.ip, this.nextPort++)
    })
  }
}

type Segment = Uint8Array | 'FIN' | 'RST'

/** The bytes that the kernels accept before the receiver reads. It is small, so that back-pressure is common. */
const WINDOW_BYTES = 16_384
/** Node reads at most this many bytes at once. */
const READ_BYTES = 65_536
const RETRANSMIT_MS = { first: 200, longest: 3200 }

/** One end of a connection. The stream belongs to the process, and `outbox` and `inbox` to the kernel. */
export class TcpSocket extends Duplex implements Socket {
  remoteAddress: string | undefined
  remotePort: number | undefined
  bytesRead = 0
  peer: TcpSocket | undefined
  /** True once the process has closed the socket or died. */
  isClosed = false
  private acceptedBytes = 0
  private outbox: Segment[] = []
  private readonly inbox: Segment[] = []
  private isTransmitting = false
  private isReading = false
  /** Completes the write that has filled the window. */
  private unblock: { readonly bytes: number; readonly done: () => void } | undefined

  /** @param port the listening port of the connection */
  constructor(
    private readonly network: SimulatedNetwork,
    readonly node: Node,
    readonly owner: Process,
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
  attach(peer: TcpSocket, remoteAddress: string, remotePort: number): void {
    Object.assign(this, { peer, remoteAddress, remotePort })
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
    this.network.loop.schedule(this.owner, 0, () => done(error))
  }

  private hasRoom(): boolean {
    return this.acceptedBytes - (this.peer?.bytesRead ?? 0) < WINDOW_BYTES
  }

  private send(segment: Segment): void {
    this.outbox.push(segment)
    this.transmit()
  }

  /** Delivers the outbox, or a part of it. While the link is cut, retries with exponential backoff. */
  private transmit(retryMs: number = RETRANSMIT_MS.first): void {
    const { network, node, peer, port } = this
    if (peer === undefined || this.isTransmitting || this.outbox.length === 0) return
    this.isTransmitting = true
    const delayMs = network.delayOf(node, peer.node, port)
    network.loop.schedule(network.loop.main, delayMs === Infinity ? retryMs : delayMs, () => {
      this.isTransmitting = false
      if (!node.isOn) this.outbox = []
      if (delayMs === Infinity) return this.transmit(Math.min(2 * retryMs, RETRANSMIT_MS.longest))
      const segments = this.takeSegments()
      if (!peer.isClosed) peer.receive(segments)
      else if (peer.node.isOn && segments.some((each) => typeof each !== 'string')) peer.send('RST')
      this.transmit()
    })
  }

  /** Empties the outbox, except that one time in ten it takes only a part of the first segment. */
  private takeSegments(): readonly Segment[] {
    const { random } = this.network.loop
    const [first] = this.outbox
    if (!(first instanceof Uint8Array) || first.length < 2 || random.below(10) > 0) return this.outbox.splice(0)
    const length = random.between(1, first.length - 1)
    this.outbox[0] = first.subarray(length)
    return [first.subarray(0, length)]
  }

  private receive(segments: readonly Segment[]): void {
    for (const segment of segments) this.inbox.push(segment)
    this.network.loop.schedule(this.owner, 0, () => this.poll())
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
    if (peer?.unblock !== undefined) this.network.loop.schedule(peer.owner, 0, () => peer.resumeWriting())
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
