/** The simulated host's network: machines, listening ports, the TCP handshake and DNS. */
import { parseIpAddress } from '../../../src/addresses/ip.js'
import type { Network } from '../../../src/host/host.js'
import type { Socket } from '../../../src/host/socket.js'
import type { Kernel, Route } from './tcp-socket.js'
import { systemError, TcpSocket } from './tcp-socket.js'
import type { EventLoop, Process } from './event-loop.js'
import { Link } from './link.js'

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
  /** The time at which a lookup of the machine's own name last failed. */
  missedOwnNameAtMs = -Infinity
  /** The time at which this machine last resolved the name of each other one. */
  readonly resolvedAtMs = new Map<Node, number>()
  private readonly links = new Map<Node, Link>()

  constructor(
    public name: string,
    public ip: string,
  ) {}

  linkTo(other: Node): Link {
    return this.links.getOrInsertComputed(other, () => new Link())
  }

  /** Closes the ports and connections of a process that has died. */
  closeAll(): void {
    this.listeners.clear()
    for (const socket of this.sockets) socket.close(this.isOn ? 'FIN' : undefined)
  }
}

/** Returns how many times slower than usual a link is, or Infinity if it is cut. `port` is the listening port. */
export type Slowdown = (from: Node, to: Node, port: number) => number

/** The first port that the system chooses for a connection, or for a listener on port 0. */
const FIRST_FREE_PORT = 32_768
/** Linux doubles the wait for the response to a SYN, and gives up after about two minutes. */
const SYN = { firstMs: 1000, longestMs: 64_000 } as const
/** The usual duration of a lookup. */
export const LOOKUP_MS = 1
/** Node runs two lookups at once, on half of its threads. */
const LOOKUP_THREADS = 2

export class SimulatedNetwork {
  slowdown: Slowdown = () => 1
  /** Called for each packet of a connection that a firewall has forgotten. */
  onFirewallDrop: (from: Node, to: Node, port: number) => void = () => undefined
  /** The behaviour of all name servers. */
  readonly dns = { delayMs: LOOKUP_MS, isFailing: false }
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

  /** Returns the delay of a packet on an empty link, or Infinity if the packet is lost. */
  delayOf(from: Node, to: Node, port: number): number {
    if (!to.isOn) return Infinity
    return this.loop.latency(this.latencyMs) * this.slowdown(from, to, port) + from.linkTo(to).distanceMs
  }

  /** Returns one direction of a connection. Both directions share the firewall's `entry`. */
  private routeOf(from: Node, to: Node, port: number, entry: { usedAtMs: number }): Route {
    const link = from.linkTo(to)
    return (waitingBytes) => {
      const { nowMs } = this.loop
      const isForgotten =
        nowMs - entry.usedAtMs > link.idleLimitMs || entry.usedAtMs < (link.clearedAtMs.get(port) ?? -Infinity)
      if (isForgotten) this.onFirewallDrop(from, to, port)
      const latencyMs = isForgotten ? Infinity : this.delayOf(from, to, port)
      if (latencyMs === Infinity) return undefined
      entry.usedAtMs = nowMs
      const { bytes, delayMs } = link.enqueue(waitingBytes, nowMs)
      return { bytes, delayMs: latencyMs + delayMs }
    }
  }

  /** Returns the network as a process on the machine sees it. */
  viewOf(node: Node, owner: Process): Network {
    const threadsBusyUntilMs = Array.from({ length: LOOKUP_THREADS }, () => 0)
    const hostLookup = async (name: string): Promise<readonly string[]> => {
      if (parseIpAddress(name) !== undefined) return [name]
      const { dns, loop } = this
      const delayMs = Math.max(0, (threadsBusyUntilMs.shift() ?? 0) - loop.nowMs) + dns.delayMs
      threadsBusyUntilMs.push(loop.nowMs + delayMs)
      const target = this.nodes.find((each) => each.name === name)
      await loop.sleep(delayMs)
      if (dns.isFailing || target === undefined) {
        if (name === node.name) node.missedOwnNameAtMs = loop.nowMs
        throw systemError(target ? 'EAI_AGAIN' : 'ENOTFOUND', name)
      }
      node.resolvedAtMs.set(target, loop.nowMs)
      return [target.ip]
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
      reset,
    }
  }

  private kernelOf(owner: Process): Kernel {
    const { loop } = this
    return {
      random: loop.random,
      schedule: (afterMs, task) => loop.schedule(loop.main, afterMs, task),
      wake: (task) => loop.schedule(owner, 0, task),
    }
  }

  /** Repeats the handshake until it succeeds, is refused or times out, or the caller closes the socket. */
  private connect(socket: TcpSocket, node: Node, ip: string | undefined, retryMs: number = SYN.firstMs): void {
    const { loop } = this
    const { kernel, port } = socket
    const fail = (code: string): void => kernel.wake(() => socket.destroy(systemError(code, `${ip}:${port}`)))
    const target = this.nodes.find((each) => each.ip === ip)
    if (socket.isClosed || target === undefined) return
    if (retryMs > SYN.longestMs) return fail('ETIMEDOUT')
    const roundTripMs = this.delayOf(node, target, port) + this.delayOf(target, node, port)
    const waitMs = Math.min(roundTripMs, retryMs)
    loop.schedule(loop.main, waitMs, () => {
      if (roundTripMs > retryMs || socket.isClosed || !target.isOn) return this.connect(socket, node, ip, 2 * retryMs)
      const listener = target.listeners.get(port)
      if (listener === undefined) return fail('ECONNREFUSED')
      const accepted = new TcpSocket(this.kernelOf(listener.owner), target, port)
      kernel.wake(() => socket.destroyed || socket.emit('connect'))
      // The kernel completes the handshake even for a paused process, and resets it if the listener closes first.
      accepted.kernel.wake(() => {
        if (target.listeners.get(port) !== listener) return reset(accepted)
        node.linkTo(target).accepted += 1
        node.linkTo(target).acceptedAtMs = loop.nowMs
        listener.accepted(accepted)
      })
      const entry = { usedAtMs: loop.nowMs }
      socket.attach(accepted, target.ip, port, this.routeOf(node, target, port, entry))
      const source = listener.isDualStack ? `::ffff:${node.ip}` : node.ip
      accepted.attach(socket, source, this.nextPort++, this.routeOf(target, node, port, entry))
    })
  }
}

const reset = (socket: Socket): void => {
  if (socket instanceof TcpSocket) socket.close('RST')
  socket.destroy()
}
