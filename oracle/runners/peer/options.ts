/** The input and the result of a peer test. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { CheckResult } from '../../report/results.js'
import type { ScenarioResult, Selection } from './scenarios/run-scenarios.js'
import type { TimedMove } from './walk.js'

/** The parts of the test to run. */
export type Plan =
  /** Fixed scenarios, then generated scenarios, then random faults. */
  | { readonly kind: 'All' }
  | { readonly kind: 'Scenarios'; readonly selections: readonly Selection[] }
  | { readonly kind: 'Generated'; readonly limit: number }
  | { readonly kind: 'Replay'; readonly script: readonly TimedMove[] }

export interface PeerTestOptions {
  readonly plan: Plan
  readonly seed: number
  readonly budgetMs: number
  readonly directory: string
  readonly ports: readonly number[]
  /** Returns the shell command that starts the server under test. */
  readonly subjectCommand: (zooCfg: string) => string
  readonly ownCommand: (zooCfg: string) => readonly string[]
  readonly except: readonly string[]
  /** Called as soon as a generated scenario exposes a new kind of violation. */
  readonly onFinding: (result: ScenarioResult) => void
  readonly stop: AbortSignal
  readonly progress: (steps: number, what: string) => void
}

export interface PeerTestOutcome {
  readonly subject: ServerId
  readonly results: readonly CheckResult[]
  /** Set if the budget ended the run. It is `TooShort` if a scenario that should run did not fit. */
  readonly budget?: 'Used' | 'TooShort'
  readonly script: readonly TimedMove[]
  /** The time spent executing the schedule. */
  readonly walkMs: number
  /** Counts of notable events that involved the server under test. */
  readonly eventCounts: ReadonlyMap<string, number>
  /** The scenarios that exposed violations. `results` does not include them. */
  readonly failures: readonly ScenarioResult[]
}
