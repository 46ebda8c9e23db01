/** A small, healthy ensemble whose limits a few connections can reach, and raw connections to its ports. */
import { type Limits, limits } from '../../../src/configuration/limits.js'
import type { Network } from '../../../src/host/host.js'
import type { Lookup, Socket } from '../../../src/host/socket.js'
import type { ReasonCode } from '../../../src/server/reason.js'
import { pick, type Random } from '../../world/random.js'
import { framesOf, LENGTH_BYTES } from '../clients/frames.js'
import { Ensemble } from '../ensemble/ensemble.js'
import { PORTS } from '../ensemble/installation.js'
import type { Recorder } from '../ensemble/run-log.js'
import type { HostPatch, Server } from '../ensemble/server.js'
import type { EventLoop } from '../system/event-loop.js'
import { type Node, SimulatedNetwork } from '../system/network.js'
import { TcpSocket } from '../system/tcp-socket.js'

/** The hard limits of the bench. The soft limits on output shrink with them, because they must apply first. */
export const TIGHT = {
  bufferUnitBytes: 65_536,
  windowBytes: 65_536,
  transitBytes: 4096,
  answerBytesPerStep: 4096,
  connections: 8,
  pendingPerAddress: 5,
  unverifiedPeers: 3,
  pathTestMs: 2000,
} as const satisfies Partial<Limits>

/** The limits in its zoo.cfg. */
export const ZOO_LIMITS = { 'jute.maxbuffer': 60_000, maxClientCnxns: 5, maxCnxns: 8 } as const

/** The voter that stops after the first election, and an observer that never starts. The trials play both. */
export const ABSENT = { voter: 1, observer: 4 } as const

/** The input of the follower or the bystander that may occupy a budget meanwhile. */
export const SLACK_BYTES = 500

/** Suffices for several round trips and fsyncs, so a server that has not reacted by then is waiting for something. */
export const PROMPT_MS = 100

/** The suffix of the members' host names, and the id of the ensemble. */
export const DOMAIN = 'bench'

export type PortName = keyof typeof PORTS

/** A trial uses the ports in one unusual way, and requires what the documentation promises. */
export type Trial = (bench: Bench) => Promise<void>

/** Trials by their promises, which continue the words "a server". */
export type Trials = Readonly<Record<string, Trial>>

/** Returns the length prefix of a frame, followed by `bytes` zeros. */
export const frameStart = (length: number, bytes = 0): Buffer => {
  const start = Buffer.alloc(4 + bytes)
  start.writeInt32BE(length)
  return start
}

/** The trial's end of a connection. It stays open when the server ends its half. */
export class Line {
  input: Buffer = Buffer.alloc(0)

  constructor(readonly socket: Socket) {
    socket.allowHalfOpen = true
    socket
      .on('error', () => undefined)
      .on('data', (chunk: Uint8Array) => (this.input = Buffer.concat([this.input, chunk])))
  }

  /** True once the server has released its socket, whether or not this end has read that. */
  get isClosed(): boolean {
    return this.socket instanceof TcpSocket && this.socket.peer?.isClosed === true
  }

  /** True once this end has read all that the server will send. */
  get hasEnded(): boolean {
    return this.socket.readableEnded || this.socket.destroyed
  }

  /** The complete frames of the input, without their prefixes. */
  get frames(): readonly Buffer[] {
    return framesOf(this.input).map((frame) => frame.subarray(LENGTH_BYTES))
  }
}

export class Bench {
  readonly ensemble: Ensemble
  readonly random: Random
  /** Three machines without a server. */
  readonly strangers: readonly [Network, Network, Network]
  private readonly lines: Line[] = []
  private trial = { promise: '', sinceMs: 0 }

  constructor(
    readonly loop: EventLoop,
    private readonly log: Recorder,
    patch: HostPatch = (host) => host,
  ) {
    const { random } = loop
    const network = new SimulatedNetwork(loop, 0.2)
    const settings = [
      ...Object.entries(ZOO_LIMITS).map((pair) => pair.join('=')),
      `tickTime=${pick(random, [1000, 2000, 3000])} initLimit=5 syncLimit=5 minSessionTimeout= maxSessionTimeout=`,
      `reconfigEnabled=${pick(random, [true, false])} 4lw.commands.whitelist=ruok,stmk,cons preAllocSize=0`,
    ]
    const soft = {
      sliceItems: pick(random, [1, limits.sliceItems]),
      smallBytes: pick(random, [400, limits.smallBytes]),
      turnInputBytes: pick(random, [2048, limits.turnInputBytes]),
      longTurnMs: pick(random, [0, limits.longTurnMs]),
    }
    const schedule = { level: 'host', seed: 0, voters: 3, observers: 1, settings, commands: [] } as const
    const tighten: HostPatch = (host) =>
      patch({ ...host, lookup: this.watchLookups(host.lookup), limits: { ...host.limits, ...TIGHT, ...soft } })
    const stranger = (name: string): Network => network.viewOf(network.addNode(name), loop.main)
    loop.hasStalls = false
    this.random = random
    this.ensemble = new Ensemble(network, schedule, log, DOMAIN, tighten)
    this.strangers = [stranger('first'), stranger('second'), stranger('third')]
  }

  /** Checks that a name, and all slow names together, have one lookup at a time. Each takes a thread from the disk. */
  private watchLookups(lookup: Lookup): Lookup {
    const [running, slow] = [new Set<string>(), new Set<string>()]
    return async (name) => {
      if (!name.endsWith(DOMAIN)) return lookup(name)
      const mustWait = running.has(name) || (slow.has(name) && !running.isDisjointFrom(slow))
      this.require(!mustWait, `it looks up ${name} beside ${[...running].join(', ')}`)
      const startMs = this.loop.nowMs
      running.add(name)
      return lookup(name).finally(() => {
        running.delete(name)
        if (this.loop.nowMs - startMs > limits.slowLookupMs) slow.add(name)
        else slow.delete(name)
      })
    }
  }

  /** Begins the trial of a promise. */
  begin(promise: string): void {
    this.trial = { promise, sinceMs: this.loop.nowMs }
    this.log.note('essential', `the bench tests that a server ${promise}`)
  }

  /** The server whose ports are on trial. */
  get leader(): Server {
    return this.find('Leader')
  }

  get follower(): Server {
    return this.find('Follower')
  }

  private find(kind: 'Leader' | 'Follower'): Server {
    const found = this.ensemble.servers.findLast(({ state }) => state?.service.kind === kind)
    if (found === undefined)
      throw new Error(`the bench has no ${kind} while it tests that a server ${this.trial.promise}`)
    return found
  }

  nodeOf(id: number): Node {
    const [server] = this.ensemble.select([id])
    if (server === undefined) throw new Error(`the bench has no server ${id}`)
    return server.machine.node
  }

  /** Connects to a port. Connections that follow each other arrive in that order. */
  async connect(port: PortName, from = this.strangers[0], { machine } = this.leader): Promise<Line> {
    const line = this.adopt(from.dial({ host: machine.node.ip, port: PORTS[port] }))
    await this.loop.sleep(1)
    return line
  }

  /** Connects, and sends the bytes. */
  async greet(port: PortName, greeting: Uint8Array, from?: Network): Promise<Line> {
    const line = await this.connect(port, from)
    await this.send(line, greeting)
    return line
  }

  /** Sends the bytes, half of the time with a pause after any of the first ones. */
  async send({ socket }: Line, ...parts: readonly Uint8Array[]): Promise<void> {
    const bytes = Buffer.concat(parts)
    const cut = this.random.below(2) * this.random.below(Math.min(bytes.length, pick(this.random, [5, 64])))
    if (cut > 0) socket.write(bytes.subarray(0, cut))
    if (cut > 0) await this.loop.sleep(1)
    socket.write(bytes.subarray(cut))
    await this.loop.sleep(1)
  }

  /** Listens in place of an absent member. Returns a function that closes the port. */
  async listenAs(id: number, port: PortName, accepted: (line: Line) => void): Promise<() => void> {
    const network = this.ensemble.network.viewOf(this.nodeOf(id), this.loop.main)
    const accept = (socket: Socket): void => accepted(this.adopt(socket))
    const bound = await network.listen({ ip: this.nodeOf(id).ip, port: PORTS[port] }, accept, () => undefined)
    return () => bound.close()
  }

  private adopt(socket: Socket): Line {
    const line = new Line(socket)
    this.lines.push(line)
    return line
  }

  /** Closes all connections of the trial, some of them with a reset. */
  async closeAll(): Promise<void> {
    for (const { socket } of this.lines.splice(0))
      if (this.random.below(2) === 0) socket.destroy()
      else this.strangers[0].reset(socket)
    await this.settle()
  }

  settle(): Promise<void> {
    return this.loop.sleep(PROMPT_MS)
  }

  /** Reports a broken promise, which ends the run. */
  require(isKept: boolean, otherwise: string): void {
    if (!isKept) this.log.report('PORTS', `a server ${this.trial.promise}, but on the bench ${otherwise}`)
  }

  /** Waits for a condition that must come true in time. */
  async await(isKept: () => boolean, otherwise: string, limitMs = PROMPT_MS): Promise<void> {
    this.require(await this.loop.waitFor(isKept, limitMs), otherwise)
  }

  /** Requires that the leader has told its operator why it has closed a connection during this trial. */
  requireReason(code: ReasonCode): void {
    this.require(this.log.hasLogged(this.leader.id, code, this.trial.sinceMs), `it does not log the reason ${code}`)
  }

  /** Gives the server time to react, and then requires that it has closed exactly the connections in `closed`. */
  async requireClosed(closed: readonly Line[], open: readonly Line[], when: string): Promise<void> {
    await this.settle()
    const count = (lines: readonly Line[], isClosed: boolean): number =>
      lines.filter((line) => line.isClosed === isClosed).length
    this.require(count(closed, false) === 0, `it keeps ${count(closed, false)} of ${closed.length} connections ${when}`)
    this.require(count(open, true) === 0, `it closes ${count(open, true)} of ${open.length} other connections ${when}`)
  }
}

/** Runs `open` for each index, one after another. */
export const inOrder = async <A>(count: number, open: (index: number) => Promise<A>): Promise<A[]> => {
  const opened: A[] = []
  for (let index = 0; index < count; index += 1) opened.push(await open(index))
  return opened
}
