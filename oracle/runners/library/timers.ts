/**
 * The timers of one server's process, on the scheduler of `zab/testing`.
 *
 * The simulator's timers cannot be cancelled, and each is late by a different amount. A library relies on the order of its
 * timers, so they stay in one queue here, and the simulator only wakes the server for the first.
 */
import { Process } from '../../../simulation/testing/process.js'
import { MAX_IMMEDIATES, Scheduler } from '../../../simulation/testing/scheduler.js'
import { bindToCaller } from '../../../simulation/testing/uncaught.js'
import { makeClock } from '../../../simulation/world/clock.js'
import type { NodeAction } from '../../node/protocol.js'
import { MAX_TIMER_MS } from '../../node/protocol.js'

interface Deadline {
  readonly atMs: number
  /** The time by which the simulator would fire a timer of its own. */
  readonly latestMs: number
  readonly isImmediate: boolean
}

/**
 * Node truncates a delay. Replay tokens depend on rounding up, which stays within the tenth by which a timer may be late
 * if the delay is at least 10 ms.
 */
const wholeMs = (afterMs: number): number => (afterMs < 10 ? Math.max(1, Math.trunc(afterMs)) : Math.ceil(afterMs))

export class Timers {
  /** This clock advances only in `timer` events, so it lags behind `nowMs`. */
  private readonly clock = makeClock()
  readonly scheduler = new Scheduler({ nowMs: this.clock.nowMs, violation: () => undefined, driver: this.clock })
  readonly process: Process
  private readonly deadlines = new Set<Deadline>()
  /** The `latestMs` of each timer that the simulator has yet to fire. */
  private readonly wakeUps = new Set<unknown>()
  private immediateCount = 0

  /** @param nowMs the time of the current event */
  constructor(
    server: number,
    public nowMs: number,
  ) {
    this.process = new Process(server, this.scheduler, () => undefined)
  }

  /** Runs the task as a step of the process. A delay of 0 means within this event. Returns a function that cancels it. */
  readonly set = (afterMs: number, task: () => void): (() => void) => {
    const bound = bindToCaller(() => this.process.step(task))
    const isImmediate = afterMs === 0
    if (isImmediate && ++this.immediateCount <= MAX_IMMEDIATES) return this.scheduler.setTimer(0, bound)
    const deadline = { ...this.timesAfter(wholeMs(afterMs)), isImmediate }
    this.deadlines.add(deadline)
    const cancel = this.scheduler.setTimer(deadline.atMs - this.clock.nowMs(), () => {
      this.deadlines.delete(deadline)
      bound()
    })
    return () => {
      this.deadlines.delete(deadline)
      cancel()
    }
  }

  /** Handles a `timer` event. Returns the time by which the scheduler must advance. */
  wake(timer: unknown): number {
    this.wakeUps.delete(timer)
    return this.nowMs - this.clock.nowMs()
  }

  /** Ends an event. Returns the action that wakes the server for its first deadline, unless an earlier action does. */
  endEvent(): readonly NodeAction[] {
    const deadlines = [...this.deadlines]
    if (!deadlines.some(({ isImmediate }) => isImmediate)) this.immediateCount = 0
    const earliest = (key: 'atMs' | 'latestMs'): number =>
      deadlines.reduce((ms, deadline) => Math.min(ms, deadline[key]), Infinity)
    const requiredMs = Math.max(earliest('latestMs'), this.nowMs)
    if (requiredMs === Infinity || [...this.wakeUps].some((ms) => Number(ms) <= requiredMs)) return []
    const after = Math.min(Math.max(0, earliest('atMs') - this.nowMs), MAX_TIMER_MS)
    const { latestMs } = this.timesAfter(after)
    this.wakeUps.add(latestMs)
    return [{ type: 'timer', after, timer: latestMs }]
  }

  private timesAfter(ms: number): Pick<Deadline, 'atMs' | 'latestMs'> {
    return { atMs: this.nowMs + ms, latestMs: this.nowMs + ms + Math.ceil(ms / 10) }
  }
}
