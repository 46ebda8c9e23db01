/** Alternates between the program under test and the simulation. Time advances only when the promise queue is empty. */
import type { Clock } from '../world/clock.js'
import type { World } from '../world/world.js'
import { exceptionCount } from './uncaught.js'

/** Waits for a moment of real time. Resolves to the number of milliseconds by which the simulation may then advance. */
export type Pace = () => Promise<number>

/** The part of a world that the scheduler drives. */
type Simulated = Pick<World, 'nowMs' | 'violation'> & { readonly driver: Pick<Clock, 'schedule' | 'runNext'> }

/** After this many immediates in a row, each takes 1 ms, so that time advances during a polling loop. */
export const MAX_IMMEDIATES = 1000

export class Scheduler {
  /** Changes whenever the program's promises begin or cease to run. */
  turnCount = 0
  /** The number of immediates since the last millisecond without one, and the time at which the latest is due. */
  private readonly immediates = { count: 0, untilMs: 0 }
  private state: 'idle' | 'program' | 'simulation' = 'idle'
  private lastDeferredMs = 0
  private failure: { readonly error: unknown } | undefined

  constructor(private readonly world: Simulated) {}

  isRunning(): boolean {
    return this.state !== 'idle'
  }

  /** Schedules a callback of the program under test in simulated time. Returns a function that cancels the callback. */
  readonly setTimer = (afterMs: number, task: () => void): (() => void) => {
    let pending: (() => void) | undefined = task
    if (afterMs !== Infinity)
      this.world.driver.schedule(Math.ceil(afterMs), () => {
        // The timer has been cancelled.
        if (pending === undefined) return
        // Leaving the state `simulation` stops the clock, so that the program's promises can run.
        this.state = 'program'
        pending()
      })
    return () => {
      pending = undefined
    }
  }

  /** Like `setTimer`, for a delay that the program has chosen, and may repeat without end. */
  readonly setProgramTimer = (afterMs: number, task: () => void): (() => void) => {
    if (afterMs > 0) return this.setTimer(afterMs, task)
    const { immediates } = this
    const nowMs = this.world.nowMs()
    immediates.count = nowMs > immediates.untilMs ? 1 : immediates.count + 1
    immediates.untilMs = nowMs + (immediates.count > MAX_IMMEDIATES ? 1 : 0)
    return this.setTimer(immediates.untilMs - nowMs, task)
  }

  /**
   * Runs tasks in order. A request that fails locally takes 1 ms, so that simulated time still advances during a retry
   * loop.
   */
  readonly defer = (task: () => void): void => {
    const nowMs = this.world.nowMs()
    // A task deferred by the program itself is such a local failure. No task may overtake an earlier one.
    this.lastDeferredMs = Math.max(this.lastDeferredMs, nowMs + (this.state === 'program' ? 1 : 0))
    this.setTimer(this.lastDeferredMs - nowMs, task)
  }

  /** Fails the current run with the first reported error. Without a run, it does nothing. */
  readonly reportError = (error: unknown): void => {
    if (this.isRunning()) this.failure ??= { error }
  }

  /**
   * Calls `start`, and advances simulated time until its promise settles. Returns the program's result. Rejects if the
   * program or one of its callbacks fails, if the servers violate an invariant, or after `limitMs` of simulated time.
   * With `pace`, simulated time follows real time and has no limit.
   */
  async run<A>(start: () => Promise<A>, limitMs: number, pace?: Pace): Promise<A> {
    const { world } = this
    if (this.isRunning())
      throw new Error('ensemble.run is already active. Use Promise.all inside one run for concurrent work.')
    this.state = 'program'
    const queue = watchPromiseQueue()
    try {
      let allowedMs = world.nowMs() + (pace === undefined ? limitMs : 0)
      const program = Promise.resolve(start())
      let hasEnded = false
      const noteEnd = (): void => {
        hasEnded = true
      }
      program.then(noteEnd, noteEnd)
      for (;;) {
        // Let the program run until it waits, and then advance the simulation until it wakes the program.
        this.turnCount += 1
        const outcome = await queue.drain(() => {
          this.turnCount += 1
          const violation = world.violation()
          if (violation !== undefined) throw new Error(`the servers violated ${violation.clause}: ${violation.what}`)
          if (this.failure !== undefined) throw this.failure.error
          return hasEnded ? 'ended' : this.advance(allowedMs)
        })
        if (outcome === 'ended') return await program
        if (outcome || world.violation() !== undefined) continue
        if (pace === undefined) throw new Overdue(limitMs)
        allowedMs += await pace()
      }
    } finally {
      queue.close()
      this.state = 'idle'
      this.failure = undefined
    }
  }

  /**
   * Runs the simulation until the program under test has run one task. Returns false if the time reaches `untilMs`
   * first.
   */
  private advance(untilMs: number): boolean {
    this.state = 'simulation'
    while (this.state === 'simulation') if (!this.world.driver.runNext(untilMs)) return false
    return true
  }
}

/**
 * Waits until all pending promise callbacks have run. It posts a MessageChannel message, which arrives only after those
 * callbacks. This uses no timer, so it also works with fake timers. `next` runs in the message's listener, and not in a
 * promise callback, so that its ticks precede its promises, as those of a real timer do.
 */
const watchPromiseQueue = (): { readonly drain: <A>(next: () => A) => Promise<A>; readonly close: () => void } => {
  const { port1, port2 } = new MessageChannel()
  let resume: (() => void) | undefined
  let countAtPost = 0
  const post = (): void => {
    countAtPost = exceptionCount()
    port2.postMessage(undefined)
  }
  // After an uncaught exception, even of another run, Node postpones the remaining ticks and rejections.
  port1.addEventListener('message', () => (exceptionCount() === countAtPost ? resume?.() : post()))
  port1.start()
  return {
    drain: <A>(next: () => A) => {
      const { promise, resolve, reject } = Promise.withResolvers<A>()
      resume = () => {
        try {
          resolve(next())
        } catch (error) {
          reject(error)
        }
      }
      post()
      return promise
    },
    close: () => port1.close(),
  }
}

/** Waits until all pending promise callbacks have run, and Node has reported the unhandled rejections. */
export const drainPromiseQueue = (): Promise<void> => {
  const queue = watchPromiseQueue()
  return queue.drain(() => undefined).finally(queue.close)
}

/** The error of a run that reaches its time limit. */
export class Overdue extends Error {
  constructor(limitMs: number) {
    super(`the program did not finish within ${limitMs} ms`)
  }
}
