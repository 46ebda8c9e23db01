/**
 * Performs the steps of a scenario that wait for a server's timers. It also measures how promptly the server responds,
 * because a correct server may expire a live session while it, or this process, is stalled.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { Request } from '../../../src/service/request.js'
import type { Scenario } from '../../api/scenario.js'
import type { Deletion } from '../../api/transcript.js'
import type { Connection } from './connection.js'

export const WAIT_LIMITS = {
  /** The wait for the next response. With a session of 30 s, the Java client gives up after this time. */
  responseMs: 20_000,
  /** The time that the run has for a scenario. */
  budgetMs: Infinity,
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
/** The time for those timeouts in a run without a budget. */
const EXPIRY_MS = 60_000
/** An expiry is early before this share of the timeout. The remainder allows for clocks with different rates. */
const EARLIEST_EXPIRY = 0.9
/** An expiry is late after this many timeouts and one tick. A late one neither passes nor fails until it is overdue. */
const LATEST_EXPIRY = 2
const POLL_MS = 200
/** One poll counts for at most this much of a grace period, so that a stalled server does not become overdue. */
const MAX_POLL_MS = 1000

const LATE_IS_A_BUG = 'That is a bug, unless the server has a long tick or has stalled'

export const seconds = (durationMs: number): string => `${Math.round(durationMs / 100) / 10} s`

/** Returns why the run has no time for a timed scenario, if a brief session gets this timeout. */
export const exclusionOf = (
  { steps }: Scenario,
  timeoutMs: number,
  { budgetMs, reapingGraceMs }: WaitLimits,
): string | undefined => {
  const isReaping = steps.some(({ kind }) => kind === 'reaping')
  const neededMs = isReaping ? reapingGraceMs : TIMEOUTS_PER_SCENARIO * timeoutMs
  if (neededMs <= (budgetMs === Infinity && !isReaping ? EXPIRY_MS : budgetMs)) return undefined
  return `the server's timers may need ${seconds(neededMs)}. Pass a longer --budget`
}

export class Timekeeper {
  /** Why the scenario did not finish, as a clause that follows "because". */
  obstacle: string | undefined
  /** Why the scenario cannot pass, although it can still fail. It has the same form as `obstacle`. */
  doubt: string | undefined
  private pulseMs = performance.now()
  private longestPulseMs = 0

  /** `control` is a connection that the scenario does not use. */
  constructor(
    private readonly control: Connection,
    private readonly limits: WaitLimits,
    private readonly stop: AbortSignal | undefined,
  ) {}

  /** Repeats a write, which also shows a stall of the leader. Returns a function that stops it. */
  monitor(write: () => Promise<unknown>): () => void {
    let isWriting = false
    const pulse = async (): Promise<void> => {
      isWriting = true
      await write()
      this.longestPulseMs = this.longestStallMs()
      this.pulseMs = performance.now()
      isWriting = false
    }
    const timer = setInterval(() => void (isWriting || pulse()), POLL_MS).unref()
    return () => clearInterval(timer)
  }

  /** Returns the longest time for which the server or this process has stalled, or 0 if no session was at risk. */
  stallMs(connections: readonly Connection[]): number {
    const stallMs = Math.max(this.longestStallMs(), ...[this.control, ...connections].map((each) => each.longestWaitMs))
    return stallMs < this.limits.maxStall * Math.min(BRIEF_TIMEOUT_MS, this.control.timeoutMs) ? 0 : stallMs
  }

  /** Lets time pass. Returns whether the scenario can continue. */
  async wait(durationMs: number): Promise<boolean> {
    const endMs = performance.now() + durationMs
    while (performance.now() < endMs) if (!(await this.pause())) return false
    return true
  }

  /**
   * Waits until the expiry of the silent session of `owner` deletes a node. The session must then refuse `write`.
   * Returns undefined if there is no verdict.
   */
  async awaitExpiry(owner: Connection, path: string, write: Request): Promise<Deletion | undefined> {
    const { timeoutMs, lastSentMs } = owner
    const tickMs = this.control.timeoutMs < LONG_TIMEOUT_MS ? this.control.timeoutMs / MAX_TIMEOUT_TICKS : 0
    const deletion = await this.awaitDeletion(path, timeoutMs + tickMs + this.limits.expiryGraceMs)
    if (deletion !== 'in-time') return deletion
    const silenceMs = performance.now() - lastSentMs
    if (silenceMs < EARLIEST_EXPIRY * timeoutMs) return 'early'
    if (silenceMs > LATEST_EXPIRY * timeoutMs + tickMs)
      this.doubt = `a session of ${seconds(timeoutMs)} expired after ${seconds(silenceMs)}. ${LATE_IS_A_BUG}`
    const reply = await owner.call(write, this.limits.responseMs)
    if (reply === undefined && owner.isOpen) this.obstacle = 'a write of the expired session got no response'
    return reply?.fields['err'] === 'OK' ? 'session-survives' : deletion
  }

  /** Waits until the server deletes a container or TTL node. Returns undefined if there is no verdict. */
  awaitReaping(path: string): Promise<Deletion | undefined> {
    return this.awaitDeletion(path, this.limits.reapingGraceMs)
  }

  private async awaitDeletion(path: string, graceMs: number): Promise<Deletion | undefined> {
    for (let waitedMs = 0; waitedMs < graceMs;) {
      const pollStartMs = performance.now()
      const reply = await this.control.call({ op: 'exists', path, watch: false }, this.limits.responseMs)
      if (reply?.fields['err'] === 'NONODE') return 'in-time'
      if (reply?.fields['err'] !== 'OK') this.obstacle = 'a read of the awaited node failed'
      if (this.obstacle !== undefined || !(await this.pause())) return undefined
      waitedMs += Math.min(performance.now() - pollStartMs, MAX_POLL_MS)
    }
    return 'overdue'
  }

  /** Waits for one poll interval. Returns whether the scenario can continue. */
  private async pause(): Promise<boolean> {
    await delay(POLL_MS)
    if (this.control.isOpen && this.stop?.aborted !== true) return true
    this.obstacle = 'its wait was interrupted'
    return false
  }

  private longestStallMs(): number {
    return Math.max(this.longestPulseMs, performance.now() - this.pulseMs)
  }
}
