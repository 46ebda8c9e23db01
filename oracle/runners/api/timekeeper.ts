/**
 * Performs the steps of a scenario that wait for a server's timers. It also measures how promptly the server responds,
 * because a correct server may expire a live session while it, or this process, is stalled.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { Request } from '../../../src/service/request.js'
import type { Deletion } from '../../api/transcript.js'
import type { Connection } from './connection.js'

export const WAIT_LIMITS = {
  /** The time allowed for a response, or for a disconnect that a scenario expects. */
  responseMs: 5_000,
  /** The time that a scenario may take if it waits for session timeouts. */
  expiryMs: 60_000,
  /** The time that a scenario may take if it waits for the deletion of a container or TTL node. */
  reapingMs: 12_000,
  /** An expiry is overdue this long after the timeout and one tick. It also covers a tick that the timeouts hide. */
  expiryGraceMs: 30_000,
  /** A deletion is overdue after this time. ZooKeeper looks for containers and TTL nodes once per minute by default. */
  reapingGraceMs: 150_000,
  /** A stall for this share of a session timeout can delay a heartbeat until the session has expired. */
  maxStall: 1 / 4,
}

export type WaitLimits = Readonly<typeof WAIT_LIMITS>

/** The timeout that a brief session requests. */
export const BRIEF_TIMEOUT_MS = 6000
/** The timeout that the control connection requests. ZooKeeper grants at most MAX_TIMEOUT_TICKS by default. */
export const LONG_TIMEOUT_MS = 3_600_000
const MAX_TIMEOUT_TICKS = 20
/** No scenario needs more session timeouts than this. */
const TIMEOUTS_PER_SCENARIO = 3
/** An expiry is early before this share of the timeout. The remainder allows for clocks with different rates. */
const EARLIEST_EXPIRY = 0.9
/** An expiry is late after this many timeouts and one tick. A late one neither passes nor fails until it is overdue. */
const LATEST_EXPIRY = 2
const POLL_MS = 200
/** One poll counts for at most this much of a grace period, so that a stalled server does not become overdue. */
const MAX_POLL_MS = 1000

const RAISE_BUDGET = 'Pass --budget 5m'
const LATE_IS_A_BUG = 'That is a bug, unless the server has a long tick or has stalled'

const seconds = (durationMs: number): string => `${Math.round(durationMs / 100) / 10} s`

export class Timekeeper {
  /** Why the scenario had to end without a verdict, as a clause that follows "because". */
  obstacle: string | undefined
  /** Why the scenario cannot pass, although it can still fail. It has the same form as `obstacle`. */
  doubt: string | undefined
  private readonly startMs = performance.now()
  private pulseMs = this.startMs
  private longestPulseMs = 0

  /** `control` is a connection that the scenario does not use. */
  constructor(
    private readonly control: Connection,
    private readonly limits: WaitLimits,
    private readonly stop: AbortSignal | undefined,
  ) {}

  /** Repeats a write, which also shows a stall of the leader. Returns a function that stops it. */
  monitor(write: () => Promise<unknown>): () => void {
    const notePulse = (): void => {
      this.longestPulseMs = this.longestStallMs()
      this.pulseMs = performance.now()
    }
    const timer = setInterval(() => void write().then(notePulse), POLL_MS).unref()
    return () => clearInterval(timer)
  }

  /** Describes a stall that can explain the loss of a session or a TTL node, if there was one. */
  findStall(connections: readonly Connection[]): string | undefined {
    const stallMs = Math.max(this.longestStallMs(), ...[this.control, ...connections].map((each) => each.longestWaitMs))
    if (stallMs < this.limits.maxStall * Math.min(BRIEF_TIMEOUT_MS, this.control.timeoutMs)) return undefined
    return `the server or this process stalled for ${seconds(stallMs)}. Repeat the scenario with less load`
  }

  /** Returns whether the scenario has time for the timeouts of this session. */
  hasTimeFor({ timeoutMs }: Connection): boolean {
    if (TIMEOUTS_PER_SCENARIO * timeoutMs <= this.limits.expiryMs) return true
    this.obstacle = `the session timeout of ${seconds(timeoutMs)} is too long. Lower the server's minimum, or raise --budget`
    return false
  }

  /** Lets time pass. Returns whether the scenario can continue. */
  async wait(durationMs: number): Promise<boolean> {
    const endMs = performance.now() + durationMs
    while (performance.now() < endMs) if (!(await this.pause(this.limits.expiryMs))) return false
    return true
  }

  /**
   * Waits until the expiry of the silent session of `owner` deletes a node. The session must then refuse `write`.
   * Returns undefined if there is no verdict.
   */
  async awaitExpiry(owner: Connection, path: string, write: Request): Promise<Deletion | undefined> {
    if (!this.hasTimeFor(owner)) return undefined
    const { timeoutMs, lastSentMs } = owner
    const tickMs = this.control.timeoutMs < LONG_TIMEOUT_MS ? this.control.timeoutMs / MAX_TIMEOUT_TICKS : 0
    const deletion = await this.awaitDeletion(
      path,
      timeoutMs + tickMs + this.limits.expiryGraceMs,
      this.limits.expiryMs,
    )
    if (deletion !== 'in-time') return deletion
    const silenceMs = performance.now() - lastSentMs
    if (silenceMs < EARLIEST_EXPIRY * timeoutMs) return 'early'
    if (silenceMs > LATEST_EXPIRY * timeoutMs + tickMs)
      this.doubt = `a session of ${seconds(timeoutMs)} expired after ${seconds(silenceMs)}. ${LATE_IS_A_BUG}`
    return (await owner.call(write, this.limits.responseMs))?.fields['err'] === 'OK' ? 'session-survives' : deletion
  }

  /** Waits until the server deletes a container or TTL node. Returns undefined if there is no verdict. */
  awaitReaping(path: string): Promise<Deletion | undefined> {
    return this.awaitDeletion(path, this.limits.reapingGraceMs, this.limits.reapingMs)
  }

  private async awaitDeletion(path: string, graceMs: number, limitMs: number): Promise<Deletion | undefined> {
    for (let waitedMs = 0; waitedMs < graceMs; ) {
      const pollStartMs = performance.now()
      const reply = await this.control.call({ op: 'exists', path, watch: false }, this.limits.responseMs)
      if (reply?.fields['err'] === 'NONODE') return 'in-time'
      if (!(await this.pause(limitMs))) return undefined
      if (reply !== undefined) waitedMs += Math.min(performance.now() - pollStartMs, MAX_POLL_MS)
    }
    return 'overdue'
  }

  /** Waits for one poll interval. Returns whether the scenario can continue. */
  private async pause(limitMs: number): Promise<boolean> {
    await delay(POLL_MS)
    if (!this.control.isOpen) this.obstacle = 'the server closed an unrelated connection. Repeat the scenario'
    else if (this.stop?.aborted === true) this.obstacle = `the run ended first. ${RAISE_BUDGET}`
    else if (performance.now() - this.startMs > limitMs)
      this.obstacle = `the server may take longer than the ${seconds(limitMs)} that this run waits. ${RAISE_BUDGET}`
    return this.obstacle === undefined
  }

  private longestStallMs(): number {
    return Math.max(this.longestPulseMs, performance.now() - this.pulseMs)
  }
}
