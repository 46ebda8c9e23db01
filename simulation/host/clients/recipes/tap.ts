/** The path between one application and the servers. It sees every frame, and can delay, refuse or lose a chosen one. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { ZERO } from '../../../../src/core/zxid.js'
import type { Network } from '../../../../src/host/host.js'
import type { Socket } from '../../../../src/host/socket.js'
import { errorCode } from '../../../../src/service/error.js'
import type { ClientRequest, Request } from '../../../../src/service/request.js'
import { decodeClientRequest, encodeClientMessage, encodeClientRequest } from '../../../../src/wire/client.js'
import type { Random } from '../../../world/random.js'
import { pick } from '../../../world/random.js'
import type { Recorder } from '../../ensemble/run-log.js'
import type { EventLoop } from '../../system/event-loop.js'
import { TcpSocket } from '../../system/tcp-socket.js'
import { bytesOf, framesOf, LENGTH_BYTES } from '../frames.js'
import type { Aim, RequestFault } from './aim.js'

const XID = { event: -1, ping: -2, setWatches: -8 } as const
/** A larger request costs its connection, as it does above a server's `jute.maxbuffer`. */
export const MAX_REQUEST_BYTES = 4000

/** No recipe needs this many requests to handle one event in the small trees of a burst. */
const MAX_UNPROMPTED_REQUESTS = 300

const WRITES: readonly Request['op'][] = ['create', 'setData', 'delete', 'multi', 'setACL']

interface Surroundings {
  readonly loop: EventLoop
  readonly log: Recorder
  readonly network: Network
  readonly random: Random
  readonly aim: Aim
}

export class Tap {
  /** The number of frames other than pings. */
  frames = 0
  /** The number of requests since the last watch event, new connection or refusal. A call resets it too. */
  unpromptedRequests = 0
  /** The session timeout that a server has granted. */
  timeoutMs = 0
  /** Each runs once `frames` has reached its number. */
  readonly triggers = new Map<() => void, number>()
  private line: Line | undefined
  private outageEndMs = 0

  constructor(readonly surroundings: Surroundings) {}

  /** True if the client has no reason to leave its latest connection. */
  get isHealthy(): boolean {
    return this.line?.isHealthy === true
  }

  readonly dial: Network['dial'] = (...target) => {
    const { loop, network } = this.surroundings
    const socket = network.dial(...target)
    this.line = new Line(this, socket, loop.nowMs < this.outageEndMs)
    this.unpromptedRequests = 0
    return socket
  }

  /** Runs a task just after one of the next frames, so that it falls between any two steps of a call. */
  soon(task: () => void, frames: number): void {
    this.triggers.set(task, this.frames + this.surroundings.random.between(1, frames))
  }

  /** Counts a frame. A task runs either before or after the client has passed that frame to the application. */
  count(): void {
    const { loop, random } = this.surroundings
    this.frames += 1
    for (const [task, due] of this.triggers)
      if (due <= this.frames && this.triggers.delete(task)) loop.schedule(loop.main, pick(random, [0, 0.1]), task)
  }

  dropConnection(): void {
    this.line?.cut()
  }

  /** Spaces the responses on the current connection. */
  slowDown(intervalMs: number): void {
    this.line?.slowDown(intervalMs)
  }

  /** Silently loses all later requests on the current connection, and on those that the client opens within `ms`. */
  isolate(ms: number): void {
    this.outageEndMs = this.surroundings.loop.nowMs + ms
    this.line?.loseRequests()
  }
}

/** One connection. Each direction keeps its order, so a delay holds up the later frames too. */
class Line {
  private readonly write: (bytes: Uint8Array) => void
  private readonly emit: (event: string, ...values: unknown[]) => boolean
  private output = Promise.resolve()
  private input = Promise.resolve()
  private unread = Buffer.alloc(0)
  private hasRequestedSession = false
  private hasSession = false
  private isCut = false
  private isDisturbed = false
  private responseIntervalMs = 0
  /** False until a request with a path, which is often the first step of a recovery. */
  private hasResumedWork = false
  /** The times at which the client has sent the requests that have no response yet. */
  private readonly sentAtMs: number[] = []
  /** The fault of each request that waits for its response, by xid. Several requests can have one reserved xid. */
  private readonly faults = new Map<number, (RequestFault | undefined)[]>()

  constructor(
    private readonly tap: Tap,
    private readonly socket: Socket,
    private losesRequests: boolean,
  ) {
    this.write = socket.write.bind(socket)
    this.emit = socket.emit.bind(socket)
    socket.write = (bytes: Uint8Array) => {
      // The client writes whole frames, and reuses their memory.
      for (const frame of framesOf(Buffer.from(bytes))) this.onOutput(frame)
      return true
    }
    socket.emit = (event: string, ...values: unknown[]) => {
      if (event === 'data' && values[0] instanceof Uint8Array) this.onInput(values[0])
      else if (event === 'close') this.input = this.input.then(() => void this.emit(event, ...values))
      else return this.emit(event, ...values)
      return true
    }
  }

  get isHealthy(): boolean {
    const hasEnded = this.socket instanceof TcpSocket && this.socket.hasEnded
    const isDisturbed = this.isDisturbed || this.isCut || this.losesRequests || this.isLate(this.sentAtMs[0])
    return this.hasSession && !hasEnded && !isDisturbed
  }

  cut(): void {
    this.isCut = true
    this.socket.destroy()
  }

  slowDown(intervalMs: number): void {
    this.responseIntervalMs = intervalMs
  }

  loseRequests(): void {
    this.losesRequests = true
  }

  /** A client may wait for a third of its timeout before it pings, so a far shorter wait is no reason to leave. */
  private isLate(sentAtMs = Infinity): boolean {
    return this.tap.surroundings.loop.nowMs - sentAtMs > this.tap.timeoutMs / 10
  }

  private delay(): Promise<void> {
    const { loop, random } = this.tap.surroundings
    return loop.sleep(pick(random, [1, 10, 60]))
  }

  // --- Requests

  private onOutput(frame: Buffer): void {
    const decoded = this.hasRequestedSession ? decodeClientRequest(frame.subarray(LENGTH_BYTES)) : undefined
    this.hasRequestedSession = true
    if (decoded !== undefined && isLeft(decoded)) throw new Error('a client has written a frame that is no request')
    this.sentAtMs.push(this.tap.surroundings.loop.nowMs)
    this.output = this.output.then(async () => {
      if (this.isCut || this.losesRequests) return
      if (decoded === undefined || decoded.right.xid === XID.ping) this.forward(frame)
      else await this.send(frame, decoded.right)
    })
  }

  private async send(frame: Buffer, { xid, request }: ClientRequest): Promise<void> {
    const { tap } = this
    if ((tap.unpromptedRequests += 1) > MAX_UNPROMPTED_REQUESTS)
      tap.surroundings.log.report('CLIENT-LEAK', `a client keeps sending ${request.op} without a call or an event`)
    tap.count()
    const fault = frame.length > MAX_REQUEST_BYTES ? 'loseRequest' : this.faultOf(request)
    if (fault === 'loseRequest') {
      this.cut()
      return
    }
    if (fault === 'strandRequest') return this.strand(frame)
    if (fault === 'delayRequest') await this.delay()
    const isThrottled = fault === 'throttle' && request.op !== 'auth' && request.op !== 'closeSession'
    // A client must leave a server that has not restored its watches.
    this.isDisturbed ||= isThrottled && xid === XID.setWatches
    this.faults.getOrInsert(xid, []).push(fault === 'throttle' && !isThrottled ? undefined : fault)
    // A harmless request keeps the place of the refusal among the responses.
    this.forward(isThrottled ? bytesOf(encodeClientRequest, { xid, request: { op: 'whoAmI' } }) : frame)
  }

  /** Draws the fault of a request. Its kind includes the recipe's subtree, whose name is longer than the chroot. */
  private faultOf(request: Request): RequestFault | undefined {
    const [first] = request.op === 'multi' ? request.operations : [request]
    const path = first !== undefined && 'path' in first ? (first.path ?? '') : ''
    const isWatch = 'watch' in request && request.watch
    const kind = [this.hasResumedWork, request.op, first?.op, isWatch, /\/\w{4,}/.exec(path)?.[0]]
    this.hasResumedWork ||= path !== ''
    return this.tap.surroundings.aim.faultOf(kind.join(' '), WRITES.includes(request.op))
  }

  private async strand(frame: Buffer): Promise<void> {
    const { loop, random } = this.tap.surroundings
    this.isCut = true
    this.emit('close', false)
    // The client reconnects after about 200 ms.
    await loop.sleep(random.between(150, 300))
    this.forward(frame)
    await this.delay()
    this.cut()
  }

  private forward(bytes: Uint8Array): void {
    if (!this.socket.destroyed) this.write(bytes)
  }

  // --- Responses

  private onInput(chunk: Uint8Array): void {
    this.unread = Buffer.concat([this.unread, chunk])
    for (const frame of framesOf(this.unread)) {
      this.unread = this.unread.subarray(frame.length)
      this.input = this.input.then(() => this.receive(frame))
    }
  }

  private async receive(frame: Buffer): Promise<void> {
    const { tap } = this
    const { aim, loop } = tap.surroundings
    if (this.isCut) return
    const xid = this.hasSession ? frame.readInt32BE(LENGTH_BYTES) : undefined
    const isUnasked = xid === undefined || xid === XID.event
    const fault = isUnasked ? aim.strikes(`frame ${xid}`) && 'loseResponse' : this.faults.get(xid)?.shift()
    if (xid !== XID.ping) tap.count()
    if (isUnasked || fault === 'throttle') tap.unpromptedRequests = 0
    if (fault === 'loseResponse' || fault === 'delayResponse') await this.delay()
    if (fault === 'loseResponse') {
      this.cut()
      return
    }
    if (this.responseIntervalMs > 0 && !this.socket.destroyed) await loop.sleep(this.responseIntervalMs)
    if (xid === undefined) this.recordSession(frame.readInt32BE(2 * LENGTH_BYTES))
    if (xid !== XID.event && this.isLate(this.sentAtMs.shift())) this.isDisturbed = true
    if (this.isCut) return
    this.emit('data', fault === 'throttle' && xid !== undefined ? refusalOf(xid) : frame)
  }

  /** A server reports an expired session by granting no timeout. */
  private recordSession(timeoutMs: number): void {
    this.hasSession = timeoutMs > 0
    if (this.hasSession) this.tap.timeoutMs = timeoutMs
  }
}

const refusalOf = (xid: number): Uint8Array =>
  bytesOf(encodeClientMessage, { kind: 'Reply', xid, zxid: ZERO, error: errorCode.THROTTLEDOP, body: undefined })
