/**
 * Runs several simulated processes on one queue of events.
 *
 * One event runs at a time, and its promises and ticks settle before the next. So a timer always belongs to the process
 * whose event is running. Computation takes no simulated time.
 */
import TinyQueue from 'tinyqueue'
import type { Random } from '../../world/random.js'
import { makeRandom } from '../../world/random.js'
import { withSimulatedTime } from './simulated-time.js'

export interface Process {
  /** The events of a dead process never run. */
  isDead: boolean
  /** Events wait until this time. */
  pausedUntilMs: number
  /** True if the latest pause began while the process was reading its input, so that its timers run last. */
  isPausedInTurn?: boolean
  /** Receives an exception that the process has not caught. */
  readonly onUncaught: (error: unknown) => void
}

interface Event {
  readonly atMs: number
  readonly order: number
  readonly owner: Process
  readonly isTimer: boolean
  /** Undefined after cancellation. */
  task: (() => void) | undefined
}

/** Node's own function. A run replaces the global one. */
const afterPromises = setImmediate

/** The duration of an iteration of a process's event loop. */
const IMMEDIATE_MS = 0.02
/** The number of events per iteration of the real event loop. Node drains its promise queue between them. */
const BATCH = 200
/** A run with more events would take minutes. */
const MAX_STEPS = 5_000_000

/** The interval at which `waitFor` tests its condition. */
export const POLL_MS = 20

/** Runs a task when the calling process has finished this iteration of its event loop. */
export const afterTurn = (task: () => void): void => void setImmediate(task)

/** The error of a run that exceeds a limit of the simulator. */
export class TooLong extends Error {}

export class EventLoop {
  nowMs = 0
  /** The number of events that have run. */
  steps = 0
  /** While this is true, one delay in a hundred is much longer than usual. */
  hasStalls = true
  readonly random: Random
  /** The process of `run`'s program. It also carries the packets in flight. */
  readonly main: Process = { isDead: false, pausedUntilMs: 0, onUncaught: (error) => this.end({ error }) }
  /** The process whose event is running. */
  current = this.main
  private readonly queue = new TinyQueue<Event>([], (one, other) => one.atMs - other.atMs || one.order - other.order)
  private order = 0
  private ending: { readonly error?: unknown } | undefined

  constructor(seed: number) {
    this.random = makeRandom(seed)
  }

  /** Runs a task in a process after a delay. Returns a function that cancels it. */
  schedule(owner: Process, afterMs: number, task: () => void, isTimer = false): () => void {
    const event: Event = { atMs: this.nowMs + afterMs, order: this.order++, owner, isTimer, task }
    this.queue.push(event)
    return () => (event.task = undefined)
  }

  /** Resolves after a delay, unless the calling process dies first. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.schedule(this.current, ms, resolve))
  }

  /** Polls a condition. Returns false if it does not hold within `limitMs`. */
  async waitFor(condition: () => boolean, limitMs: number): Promise<boolean> {
    const endMs = this.nowMs + limitMs
    while (!condition()) {
      if (this.nowMs >= endMs) return false
      await this.sleep(POLL_MS)
    }
    return true
  }

  /** Returns the times at which the timers of a process expire. */
  expiriesOf(process: Process): readonly number[] {
    return this.queue.data
      .filter(({ isTimer, owner, task }) => isTimer && owner === process && task)
      .map(({ atMs }) => atMs)
  }

  /** Returns a random delay of 0.2 to 1.2 times `typicalMs`, unless it stalls. */
  latency(typicalMs: number): number {
    const usualMs = (typicalMs * this.random.between(200, 1200)) / 1000
    return this.hasStalls && this.random.below(100) === 0 ? 30 * usualMs : usualMs
  }

  /** Ends the run before the next event. */
  end(ending: { readonly error?: unknown } = {}): void {
    this.ending ??= ending
  }

  /**
   * Runs the program on simulated time until it settles or `end` is called. Rejects with the program's error, or with
   * `TooLong`. Only one run may be active, because a run receives all uncaught exceptions.
   */
  async run(program: () => Promise<void>): Promise<void> {
    const setTimer = (afterMs: number, task: () => void) => this.schedule(this.current, afterMs, task, true)
    const time = { nowMs: () => this.nowMs, setTimer, random: this.random, immediateMs: IMMEDIATE_MS }
    this.schedule(this.main, 0, () => void program().then(() => this.end(), this.main.onUncaught))
    const restore = interceptUncaught((error) => this.current.onUncaught(error))
    await withSimulatedTime(time, async () => {
      while (this.ending === undefined) {
        for (let count = 0; count < BATCH; count += 1) afterPromises(this.step)
        await new Promise((resolve) => afterPromises(resolve))
      }
    }).finally(restore)
    if (this.ending !== undefined && 'error' in this.ending) throw this.ending.error
  }

  /** Runs the next event. */
  private readonly step = (): void => {
    while (this.ending === undefined) {
      const event = this.queue.pop()
      if (event === undefined) return this.end({ error: new Error('the program waits, but no event is pending') })
      const { atMs, owner, task } = event
      if (task === undefined || owner.isDead) continue
      // After a pause, Node runs the timers that have expired before it reads any input, unless it was reading.
      const isFirst = event.isTimer !== (owner.isPausedInTurn === true)
      const resumeMs = owner.pausedUntilMs + (isFirst || owner.pausedUntilMs === 0 ? 0 : IMMEDIATE_MS / 2)
      if (resumeMs > atMs) {
        this.queue.push(Object.assign(event, { atMs: resumeMs, order: this.order++ }))
        continue
      }
      if (++this.steps > MAX_STEPS) return this.end({ error: new TooLong(`the run exceeds ${MAX_STEPS} events`) })
      this.nowMs = atMs
      this.current = owner
      try {
        return task()
      } catch (error) {
        return owner.onUncaught(error)
      }
    }
  }
}

let isIntercepting = false

/** Replaces the listeners for uncaught exceptions and rejections. Returns a function that restores them. */
const interceptUncaught = (listener: (error: unknown) => void): (() => void) => {
  if (isIntercepting) throw new Error('another simulation of whole servers is running. Await it first')
  isIntercepting = true
  const [onException, onRejection] = [process.listeners('uncaughtException'), process.listeners('unhandledRejection')]
  process.removeAllListeners('uncaughtException').on('uncaughtException', listener)
  process.removeAllListeners('unhandledRejection').on('unhandledRejection', listener)
  return () => {
    isIntercepting = false
    process.off('uncaughtException', listener).off('unhandledRejection', listener)
    for (const each of onException) process.on('uncaughtException', each)
    for (const each of onRejection) process.on('unhandledRejection', each)
  }
}
