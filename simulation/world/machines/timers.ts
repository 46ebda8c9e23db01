/** The named timers of one process. They can drift and stall. */
import type { ServerTimer } from '../../../src/server/event.js'

export interface TimersHost {
  readonly nowMs: () => number
  readonly schedule: (afterMs: number, run: () => void) => void
  /** Returns the time on this machine's monotonic clock. */
  readonly localNowMs: () => number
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
  /** Ends a stall, and reschedules the timers that a stall or a drift has moved. The drift must have ended. */
  readonly repair: () => void
  readonly isSet: (timer: ServerTimer) => boolean
  /** Returns the pending timers and their deadlines. */
  readonly running: () => readonly PendingTimer[]
  /** Fires the timer now, if it is set. */
  readonly fireNow: (timer: ServerTimer) => void
}

export interface PendingTimer {
  readonly timer: ServerTimer
  readonly atMs: number
}

interface RunningTimer extends PendingTimer {
  /** The deadline on this machine's monotonic clock. */
  readonly atLocalMs: number
}

interface TimersState {
  readonly host: TimersHost
  readonly running: Map<ServerTimer, RunningTimer>
  stalledUntilMs: number
}

/** Creates an empty set of timers. */
export const makeTimers = (host: TimersHost): Timers => {
  const running = new Map<ServerTimer, RunningTimer>()
  const state: TimersState = { host, running, stalledUntilMs: 0 }
  return {
    set: (timer, afterMs) => set(state, timer, afterMs),
    cancel: (timer) => void running.delete(timer),
    clear: () => running.clear(),
    stallFor: (ms) => {
      state.stalledUntilMs = host.nowMs() + ms
    },
    repair: () => repair(state),
    isSet: (timer) => running.has(timer),
    running: () => [...running.values()].map(({ timer, atMs }) => ({ timer, atMs })),
    fireNow: (timer) => {
      const pending = running.get(timer)
      if (pending !== undefined) fire(state, pending)
    },
  }
}

const set = (state: TimersState, timer: ServerTimer, afterMs: number): void => {
  const { host, running } = state
  const worldMs = host.worldMs(afterMs)
  const pending: RunningTimer = { timer, atMs: host.nowMs() + worldMs, atLocalMs: host.localNowMs() + afterMs }
  running.set(timer, pending)
  host.schedule(worldMs, () => fire(state, pending))
}

/** Overdue timers fire in the order of their deadlines. A timer that is on time keeps its place among other events. */
const repair = (state: TimersState): void => {
  const { host, running } = state
  state.stalledUntilMs = 0
  for (const { timer, atMs, atLocalMs } of [...running.values()].sort(
    (one, other) => one.atLocalMs - other.atLocalMs,
  )) {
    const remainingMs = atLocalMs - host.localNowMs()
    const isOnTime = remainingMs > 0 && atMs === host.nowMs() + remainingMs
    if (!isOnTime) set(state, timer, Math.max(0, remainingMs))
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
