/** The simulated clock and its event queue. Events run in time order, and ties run in scheduling order. */
import TinyQueue from 'tinyqueue'

interface ScheduledEvent {
  readonly atMs: number
  readonly sequence: number
  readonly run: () => void
}

export interface Clock {
  readonly nowMs: () => number
  readonly schedule: (afterMs: number, run: () => void) => void
  /** Returns the time of the next scheduled event, or undefined if there is none. */
  readonly nextEventMs: () => number | undefined
  /** Advances to the next event and runs it. If none is due by `untilMs`, advances to that time and returns false. */
  readonly runNext: (untilMs: number) => boolean
}

/** The heap is not stable, so the sequence number breaks ties. */
const compare = (first: ScheduledEvent, second: ScheduledEvent): number =>
  first.atMs === second.atMs ? first.sequence - second.sequence : first.atMs - second.atMs

/** Creates a clock at time 0 with no scheduled events. */
export const makeClock = (): Clock => {
  const heap = new TinyQueue<ScheduledEvent>([], compare)
  let now = 0
  let sequence = 0

  const schedule = (afterMs: number, run: () => void): void => {
    sequence += 1
    heap.push({ atMs: now + afterMs, sequence, run })
  }

  /** Advances to the next event and runs it. If none is due by `untilMs`, advances to that time and returns false. */
  const runNext = (untilMs: number): boolean => {
    const event = heap.peek()
    if (event === undefined || event.atMs > untilMs) {
      now = Math.max(now, untilMs)
      return false
    }
    heap.pop()
    now = event.atMs
    event.run()
    return true
  }

  return { nowMs: () => now, schedule, nextEventMs: () => heap.peek()?.atMs, runNext }
}
