/** The interface between a burst and the code that uses and checks one recipe. */
import type { Application } from './application.js'

/** A violation, unless it ends by itself. */
export interface Problem {
  readonly clause: string
  readonly what: string
}

export interface Exercise {
  /** Makes one application's calls of a round, beside those of its rivals. */
  readonly play: (application: Application, round: number) => Promise<void>
  /** Returns a difference from the state that the applications must reach once the calls of a round have ended. */
  readonly findProblem: () => Problem | undefined
  /** Stops everything that has outlasted its round. No more faults strike. */
  readonly finish?: (ending: Ending) => Promise<void>
}

export interface Ending {
  /** The applications whose session has not ended. */
  readonly live: readonly Application[]
  /** Waits until no exercise has a problem. */
  readonly settle: () => Promise<void>
}
