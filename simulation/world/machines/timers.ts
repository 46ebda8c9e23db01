/** The named timers of one process. They can drift and stall. */
import type { ServerTimer } from '../../../src/server/event.js'

export interface TimersHost {
  readonly nowMs: () => number
  readonly schedule: (afterMs: number, run: () => void) => void
  /** Converts a duration on this machine's clock to global simulated time. */
  readonly worldMs: (localMs: number) => number
  readonly whenAwake: (run: () => void) => void
  readonly fired: (timer: ServerTimer) => void
}

export interface Timers {
  readonly set: (timer: ServerTimer, afterMs: number) => void
  readonly cancel: (timer: ServerTimer) => void
  readonly clear: () => void
  /** Prevents all timers from firing for the given duration, measured in global simulated time. */
  readonly stallFor: (ms: number) => void
  /** Returns the pending timers and their deadlines. */
  readonly running: () => readonly PendingTimer[]
  /** Fires the timer now, if it is set. */
  readonly fireNow: (timer: ServerTimer) => void
}

export interface PendingTimer {
  readonly timer: ServerTimer
  readonly atMs: number
}

interface TimersState {
  readonly host: TimersHost
  readonly running: Map<ServerTimer, PendingTimer>
  stalledUntilMs: number
}

/** Creates an empty set of timers. */
export const makeTimers = (host: TimersHost): Timers => {
  const running = new Map<ServerTimer, PendingTimer>()
  const state: TimersState = { host, running, stalledUntilMs: 0 }
  return {
    set: (timer, afterMs) => {
      const worldMs = host.worldMs(afterMs)
      const pending: PendingTimer = { timer, atMs: host.nowMs() + worldMs }
      running.set(timer, pending)
      host.schedule(worldMs, () => fire(state, pending))
    },
    cancel: (timer) => void running.delete(timer),
    clear: () => running.clear(),
    stallFor: (ms) => {
      state.stalledUntilMs = host.nowMs() + ms
    },
    running: () => [...running.values()],
    fireNow: (timer) => {
      const pending = running.get(timer)
      if (pending !== undefined) fire(state, pending)
    },
  }
}

/** Fires the timer unless it has been reset or cancelled. Waits first for any timer stall or process pause to end. */
const fire = (state: TimersState, pending: PendingTimer): void => {
  const { host, running } = state
  if (running.get(pending.timer) !== pending) return
  const stalledForMs = state.stalledUntilMs - host.nowMs()
  if (stalledForMs > 0) return host.schedule(stalledForMs, () => fire(state, pending))
  host.whenAwake(() => {
    // Check again: after a pause, an earlier timer's step may have reset or cancelled this one.
    if (running.get(pending.timer) !== pending) return
    running.delete(pending.timer)
    host.fired(pending.timer)
  })
}
