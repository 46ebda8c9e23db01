/** The monotonic and wall clocks of one machine. Both can drift, but only the wall clock can jump. */
import type { Now } from '../../../src/server/event.js'

export interface MachineClock {
  readonly now: () => Now
  /** Converts a duration on this machine's clock to global simulated time. */
  readonly worldMs: (localMs: number) => number
  /** Sets the clock rate. 1000 is normal speed. */
  readonly drift: (permille: number) => void
  readonly jump: (ms: number) => void
  /** Returns the wall time for a process start. The result increases with every call. */
  readonly startMs: () => number
}

/** The rate of a clock without drift, in local milliseconds per simulated second. */
export const NORMAL_RATE = 1000

/** Creates clocks whose wall time is `wallMs` at simulated time 0. */
export const makeMachineClock = (worldNowMs: () => number, wallMs: number): MachineClock => {
  // The clock's rate, in local milliseconds per simulated second.
  let permille = NORMAL_RATE
  /** The time of the last rate change, on this machine's monotonic clock and in global simulated time. */
  let changedAtLocalMs = 0
  let changedAtWorldMs = 0
  let wallOffsetMs = wallMs
  let lastStartMs = 0

  const monotonic = (): number =>
    changedAtLocalMs + Math.floor(((worldNowMs() - changedAtWorldMs) * permille) / NORMAL_RATE)

  return {
    now: () => {
      const nowMs = monotonic()
      return { wallMs: wallOffsetMs + nowMs, monotonicMs: nowMs }
    },
    // Converts a duration on this machine's clock to simulated time.
    worldMs: (localMs) =>
      permille === NORMAL_RATE ? localMs : Math.max(1, Math.round((localMs * NORMAL_RATE) / permille)),
    drift: (next) => {
      changedAtLocalMs = monotonic()
      changedAtWorldMs = worldNowMs()
      permille = next
    },
    jump: (ms) => {
      wallOffsetMs += ms
    },
    startMs: () => {
      // Session ids derive from the start time, so it must increase even if the wall clock has jumped back.
      lastStartMs = Math.max(lastStartMs + 1, wallOffsetMs + monotonic())
      return lastStartMs
    },
  }
}
