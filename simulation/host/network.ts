/** The simulated host's network: machines, listening ports, the TCP handshake and DNS. */
import { parseIpAddress } from '../../src/service/access/address.js'
import type { Network } from '../../src/shell/host.js'
import type { Socket } from '../../src/shell/host/socket.js'
import type { Kernel } from './tcp-socket.js'
import { LONGEST_RETRANSMIT_MS, systemError, TcpSocket } from './tcp-socket.js'
import type { EventLoop, Process } from './event-loop.js'
import { USUAL_FACTOR } from './event-loop.js'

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
  /** True if the current process has failed to resolve the machine's own name. */
  hasMissedOwnName = false
  /** For each other machine, the time until which a packet or a lookup was unusually late, in either direction. */
  readonly lateUntilMs = new Map<Node, number>()

  constructor(
    readonly name: string,
    public ip: string,
  ) {}

  /** Closes the ports and connections of a process that has died. */
  closeAll(): void {
    this.listeners.clear()
    this.resolved.clear()
    this.hasMissedOwnName = false
    for (const socket of this.sockets) socket.close(this.isOn ? 'FIN' : undefined)
  }
}

/** Returns how many times slower than usual a link is, or Infinity if it is cut. `port` is the listening port. */
export type Slowdown = (from: Node, to: Node, port: number) => number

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
    readonly latencyMs: number,
  ) {}

  /** Connects a new machine. DNS resolves its name. */
  addNode(name: string): Node {
    const node = new Node(name, `10.0.0.${this.nodes.length + 1}`)
    this.nodes.push(node)
    return node
  }

  /** Returns the delay of a packet, or Infinity if the packet is lost. */
  delayOf(from: Node, to: Node, port: number): number {
    const delayMs = to.isOn ? this.loop.latency(this.latencyMs) * this.slowdown(from, to, port) : Infinity
    if (delayMs > USUAL_FACTOR * this.latencyMs)
      this.noteLate(from, to, delayMs === Infinity ? LONGEST_RETRANSMIT_MS : delayMs)
    return delayMs
  }

  /** Records that the link between two machines stays disturbed for this long. */
  noteLate(one: Node, other: Node, forMs: number): void {
    const untilMs = Math.max(one.lateUntilMs.get(other) ?? 0, this.loop.nowMs + forMs)
    one.lateUntilMs.set(other, untilMs)
    other.lateUntilMs.set(one, untilMs)
  }

  /** Returns the network as a process on the machine sees it. */
  viewOf(node: Node, owner: Process): Network {
    const hostLookup = async (name: string): Promise<readonly string[]> => {
      const target = this.nodes.find((each) => each.name === name)
      if (target !== undefined && (this.dns.isFailing || this.dns.delayMs > 1))
        this.noteLate(node, target, this.dns.delayMs)
      const ips = await this.lookup(name).catch((error: unknown) => {
        if (name === node.name) node.hasMissedOwnName = true
        throw error
      })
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
        const socket = new TcpSocket(this.kernelOf(owner), node, port).once('connect', ready)
        const addresses = parseIpAddress(host) === undefined ? lookup(host) : Promise.resolve([host])
        addresses.then(
          ([first]) => this.connect(socket, node, first),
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

  private kernelOf(owner: Process): Kernel {
    const { loop } = this
    return {
      random: loop.random,
      schedule: (afterMs, task) => loop.schedule(loop.main, afterMs, task),
      wake: (task) => loop.schedule(owner, 0, task),
    }
  }

  /** Repeats the handshake until it succeeds, is refused, or the caller closes the socket. */
  private connect(socket: TcpSocket, node: Node, ip: string | undefined): void {
    const { loop } = this
    const { kernel, port } = socket
    const target = this.nodes.find((each) => each.ip === ip)
    if (socket.isClosed || target === undefined) return
    const roundTripMs = this.delayOf(node, target, port) + this.delayOf(target, node, port)
    loop.schedule(loop.main, Math.min(roundTripMs, SYN_INTERVAL_MS), () => {
      if (roundTripMs > SYN_INTERVAL_MS || socket.isClosed || !target.isOn) return this.connect(socket, node, ip)
      const listener = target.listeners.get(port)
      if (listener === undefined) return kernel.wake(() => socket.destroy(systemError('ECONNREFUSED', `${ip}:${port}`)))
      const accepted = new TcpSocket(this.kernelOf(listener.owner), target, port)
      kernel.wake(() => socket.destroyed || socket.emit('connect'))
      accepted.kernel.wake(() => listener.accepted(accepted))
      socket.attach(accepted, target.ip, port, () => this.delayOf(node, target, port))
      const source = listener.isDualStack ? `::ffff:${node.ip}` : node.ip
      accepted.attach(socket, source, this.nextPort++, () => this.delayOf(target, node, port))
    })
  }
}
