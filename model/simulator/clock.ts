/** Simulated time: a heap of things to do, taken in order of time, then of their making. */
import TinyQueue from 'tinyqueue'

interface Due {
  readonly atMs: number
  readonly sequence: number
  readonly run: () => void
}

export interface Clock {
  readonly nowMs: () => number
  readonly schedule: (afterMs: number, run: () => void) => void
  /** When the next thing is due; undefined when there is none. */
  readonly dueMs: () => number | undefined
  /** Runs the next thing that is due until `untilMs` and sets the time to it; false, with time at `untilMs`, when none is. */
  readonly runNext: (untilMs: number) => boolean
}

/** The heap is not stable, so the sequence number breaks ties. */
const compare = (first: Due, second: Due): number =>
  first.atMs === second.atMs ? first.sequence - second.sequence : first.atMs - second.atMs

export const makeClock = (): Clock => {
  const heap = new TinyQueue<Due>([], compare)
  let now = 0
  let sequence = 0

  const schedule = (afterMs: number, run: () => void): void => {
    sequence += 1
    heap.push({ atMs: now + afterMs, sequence, run })
  }

  const runNext = (untilMs: number): boolean => {
    const due = heap.peek()
    if (due === undefined || due.atMs > untilMs) {
      now = Math.max(now, untilMs)
      return false
    }
    heap.pop()
    now = due.atMs
    due.run()
    return true
  }

  return { nowMs: () => now, schedule, dueMs: () => heap.peek()?.atMs, runNext }
}
