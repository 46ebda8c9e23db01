/**
 * Decides when the frames of one client are dispatched, and when its socket is read. It applies back-pressure while the
 * server is busy or the client reads slowly, and keeps one client from delaying the others.
 *
 * A turn is one iteration of the event loop. A time slice is a short callback that `turn.later` defers.
 *
 * Invariants:
 * - Frames are dispatched in order, except that a ping may overtake. While the server has paused a client, only pings are.
 * - The port's input budget counts every byte that waits here.
 */
import type { Now } from '../../server/event.js'
import type { Reason } from '../../server/reason.js'
import { opcode } from '../../wire/client.js'
import { FrameQueue } from '../../wire/frame-queue.js'
import { intAt } from '../../wire/jute.js'
import type { Connection } from '../connection.js'
import type { Shared } from './shared.js'

/** The side of a connection that receives the frames. */
interface Receiver {
  readonly isKnownToServer: boolean
  readonly hasSession: boolean
  /** The size of the incomplete frame that follows the complete ones. */
  readonly pendingBytes: number
  readonly dispatchFrame: (frame: Uint8Array) => void
}

export class Throttle {
  isPausedByServer = false
  /** The event loop turn in which a frame last asked for the allowance. */
  allowanceTurn: Now | undefined
  /** The complete frames that have not been dispatched. */
  frames = new FrameQueue()
  /** Defined once the client has finished sending. The connection closes after its last frame. */
  private inputEnd: Reason | undefined
  /** True while reading is suspended because the clients together have used up the input budget of a turn. */
  private isThrottled = false
  /** The number of requests that may still be dispatched in the event loop turn `allowanceTurn`. */
  private allowance = 0
  /** The bytes of large setWatches frames that may be dispatched before this client waits behind the others again. */
  private admittedBytes = 0
  /** True if the last attempt to dispatch has left frames behind. */
  private hasWaitingFrames = false
  private isSliceScheduled = false
  private readonly onBacklogFree = (): void => this.dispatchFrames()
  private readonly onAdmitted = (): void => {
    this.admittedBytes = this.shared.limits.transitBytes / 4
    this.runSlice()
  }

  constructor(
    private readonly connection: Connection,
    private readonly receiver: Receiver,
    private readonly shared: Shared,
  ) {}

  /** True while this server holds input back, so that a ping may be unread. */
  get isHeld(): boolean {
    return this.isPausedByServer || this.isThrottled || this.hasWaitingFrames
  }

  /** Queues and dispatches the frames of one socket read. `chunkBytes` is the size of that read. */
  push(frames: readonly Uint8Array[], chunkBytes: number): void {
    const { limits, turn } = this.shared
    this.shared.active.add(this.connection)
    // Without throttling, clients that send megabytes would delay small requests.
    if (!turn.countInput(chunkBytes) && chunkBytes > limits.smallBytes && !this.isThrottled) {
      this.isThrottled = true
      turn.later(() => this.endThrottling())
    }
    this.frames.push(frames)
    this.dispatchFrames()
    if (frames.length > 0) this.dispatchNewPing()
  }

  /** Dispatches only pings until `resume`. */
  pause(): void {
    this.isPausedByServer = true
  }

  resume(): void {
    this.isPausedByServer = false
    // Defer dispatching, because the server calls `resume` in the middle of a step.
    queueMicrotask(() => this.dispatchFrames())
  }

  /**
   * Runs the waiting requests of a client that has left, because one may be closeSession. A waiting session request is
   * dropped, because it would take the session from the client's next connection.
   */
  endInput(reason: Reason): void {
    if (!this.receiver.hasSession) return this.connection.close(reason)
    this.inputEnd = reason
    this.dispatchFrames()
  }

  /** Frees the input. The budget no longer counts it, but a queued callback may keep this object in memory. */
  release(): void {
    this.frames = new FrameQueue()
    this.shared.turn.withdraw(this.onAdmitted)
  }

  /**
   * Dispatches frames until none is left or back-pressure applies. `isSlice` is true if the call runs in a time slice of
   * its own, which a large frame requires.
   */
  dispatchFrames(isSlice = false): void {
    for (let frame = this.frames.first(); frame !== undefined; frame = this.frames.first()) {
      // A client that has left needs no watches.
      const isNeeded = this.inputEnd === undefined || !isSetWatches(frame)
      if (isNeeded && (this.isBlocked(frame) || !this.isAdmitted(frame) || !this.spendAllowance(frame, isSlice))) break
      this.frames.shift()
      if (isNeeded) this.receiver.dispatchFrame(frame)
    }
    if (this.frames.length === 0) this.admittedBytes = 0
    this.regulateInput()
  }

  /**
   * Lets one ping of the last read overtake the frames that wait. Its client would otherwise time out, reconnect and
   * repeat its requests. The ping waits behind a login, because the server may require that first.
   */
  private dispatchNewPing(): void {
    const first = this.frames.first()
    if (first === undefined || isLogin(first) || !this.receiver.hasSession) return
    const ping = this.frames.takeFromNewest(isPing)
    if (ping === undefined) return
    this.receiver.dispatchFrame(ping)
    this.regulateInput()
  }

  /** Resumes a throttled client as soon as a turn has input budget left. */
  private endThrottling(): void {
    const { limits, turn } = this.shared
    // Charge one socket read in advance, so that throttled clients do not all resume in the same event loop turn.
    const readBytes = Math.min(limits.sliceBytes, limits.turnInputBytes)
    if (!turn.countInput(readBytes)) return turn.later(() => this.endThrottling())
    this.isThrottled = false
    this.dispatchFrames()
  }

  /** Whether a frame must wait. A ping or a login passes even if the disk or the client is slow. */
  private isBlocked(frame: Uint8Array): boolean {
    const { connection } = this
    const { backlog } = this.shared
    const isSlow = connection.isCongested || backlog.isFull
    const mustWait = isSlow && !(this.receiver.isKnownToServer && (isPing(frame) || isLogin(frame)))
    if (mustWait && backlog.isFull) backlog.whenFree(this.onBacklogFree)
    return !connection.isOpen || this.isPausedByServer || mustWait
  }

  /**
   * Returns false while a large setWatches waits behind those of other clients. After a failover, the server thus
   * finishes one client after another, and decodes each request only when its turn has come.
   */
  private isAdmitted(frame: Uint8Array): boolean {
    const { limits, turn } = this.shared
    if (frame.length <= limits.smallBytes || !isSetWatches(frame) || this.admittedBytes > 0) return true
    turn.admit(this.onAdmitted)
    return false
  }

  /**
   * Returns whether the frame may be dispatched in this event loop turn, and otherwise schedules a time slice for it.
   * A large frame is slow to process, so it needs a slice of its own.
   */
  private spendAllowance(frame: Uint8Array, isSlice: boolean): boolean {
    const { limits, turn } = this.shared
    // `now()` returns one object per turn, so a different object means a new turn and a fresh allowance of requests.
    // In a long turn, the client gets only its ping, and otherwise waits for a slice.
    if (turn.now() !== this.allowanceTurn) {
      this.allowanceTurn = turn.now()
      const isLong = turn.isLong() || turn.isDelayingAccepts()
      this.allowance = isSlice || !isLong ? limits.sliceItems : Number(isPing(frame))
    }
    const isLarge = frame.length > limits.smallBytes
    if (this.allowance > 0 && (isSlice || !isLarge)) {
      // A large frame uses up the whole allowance.
      this.allowance = isLarge ? 0 : this.allowance - 1
      if (isLarge) this.admittedBytes = Math.max(0, this.admittedBytes - frame.length)
      return true
    }
    if (this.isSliceScheduled) return false
    this.isSliceScheduled = true
    turn.later(() => {
      this.isSliceScheduled = false
      this.runSlice()
    })
    return false
  }

  private runSlice(): void {
    this.allowance = this.shared.limits.sliceItems
    this.dispatchFrames(true)
  }

  /** Charges the buffered input to the budget, and pauses, resumes or closes the socket. */
  private regulateInput(): void {
    const { connection, frames } = this
    if (!connection.isOpen) return
    const first = frames.first()
    if (this.inputEnd !== undefined && first === undefined) return connection.close(this.inputEnd)
    this.hasWaitingFrames = first !== undefined
    const bytes = frames.bytes + this.receiver.pendingBytes
    const mustPause = this.isThrottled || (this.isHeld && !this.canReadAhead(bytes - (first?.length ?? 0)))
    if (mustPause) connection.socket.pause()
    else connection.socket.resume()
    connection.setBufferedInput(bytes)
  }

  /** Returns whether to keep looking for pings. Half of the budget stays free for the clients that are not held. */
  private canReadAhead(aheadBytes: number): boolean {
    const { budgets, buffers, limits } = this.shared
    const hasRoom = budgets.input.total() < buffers.clientsInputBytes / 2
    return aheadBytes < (hasRoom ? limits.transitBytes : limits.smallBytes)
  }
}

/** The header of a ping: xid −2 and opcode 11. */
const PING = Buffer.from('fffffffe0000000b', 'hex')

export const isPing = (frame: Uint8Array): boolean => frame.length === PING.length && PING.equals(frame)

const isLogin = (frame: Uint8Array): boolean => opcodeOf(frame) === opcode.auth || opcodeOf(frame) === opcode.sasl

const isSetWatches = (frame: Uint8Array): boolean =>
  opcodeOf(frame) === opcode.setWatches || opcodeOf(frame) === opcode.setWatches2

/** Returns the opcode of a request's frame, which follows the four bytes of the xid. */
export const opcodeOf = (frame: Uint8Array): number => intAt(frame, 4)
