/** Queues the events of a paused process until it resumes. */

export interface Pausing {
  readonly isPaused: () => boolean
  /** Runs the callback now, or queues it if the process is paused. */
  readonly whenAwake: (run: () => void) => void
  /** Like `whenAwake`, but for timers, which run before all other queued events. */
  readonly whenAwakeFirst: (run: () => void) => void
  readonly pause: () => void
  /** Ends the pause and runs the queued events. */
  readonly resume: () => void
  /** Ends the pause and discards the queued events. Called when the process stops. */
  readonly forget: () => void
}

/** Creates the event queue of a process, initially not paused. */
export const makePausing = (): Pausing => {
  let isPaused = false
  let timers: (() => void)[] = []
  let otherEvents: (() => void)[] = []

  const forget = (): void => {
    isPaused = false
    timers = []
    otherEvents = []
  }

  return {
    isPaused: () => isPaused,
    whenAwake: (run) => {
      if (isPaused) otherEvents.push(run)
      else run()
    },
    whenAwakeFirst: (run) => {
      if (isPaused) timers.push(run)
      else run()
    },
    pause: () => {
      isPaused = true
    },
    resume: () => {
      const due = [...timers, ...otherEvents]
      forget()
      for (const run of due) run()
    },
    forget,
  }
}
