/** Injects each bug and searches for a violation by fuzzing and by exploration. */
import type { Bug } from './bug.js'
import type { CatalogueId } from './catalogue.js'
import { catalogue } from './catalogue.js'
import { checkSteps } from './counterexample.js'
import { exploreBug } from './exploration.js'
import { explorationTargets } from './exploration-targets.js'
import { fuzzMutant } from './fuzz-mutant.js'

/** The time limit per bug and search method. */
export const SEARCH_TIMEOUT_MS = 60_000

/** The result of a search that detected a bug. */
export interface Detection {
  /** The id of the violated clause, property or abstract action. */
  readonly check: string
  /** The number of schedules (fuzzing) or states (exploration) tried. */
  readonly tried: number
  readonly seconds: number
}

/** The time limit and progress callback of a search. */
export interface SearchBudget {
  readonly budgetMs: number
  readonly clockMs: () => number
  readonly tick: (text: string) => void
}

/** Searches for a bug. Returns undefined if the search finds nothing or does not apply to the bug. */
export type Detector = (id: CatalogueId, budget: SearchBudget) => Detection | undefined

export type SearchMethod = 'exploration' | 'fuzzing'

export interface BugResult {
  readonly id: CatalogueId
  readonly fuzzing: Detection | undefined
  readonly exploration: Detection | undefined
  /** The searches that the time limit ended before they detected the bug. */
  readonly timedOut: readonly SearchMethod[]
}

/** Returns a detector that simulates random schedules, with all simulator checks and the refinement checker. */
export const fuzzing =
  (seed: number): Detector =>
  (id, { budgetMs, clockMs, tick }) => {
    const { variation }: Bug = catalogue[id]
    const startMs = clockMs()
    let schedules = 0
    const found = fuzzMutant(variation, {
      seed,
      schedules: Number.MAX_SAFE_INTEGER,
      checkers: [checkSteps],
      isOver: () => {
        tick(`schedule ${(schedules += 1)}`)
        return clockMs() - startMs > budgetMs
      },
    })
    return found === undefined
      ? undefined
      : { check: found.clause, tried: found.schedules, seconds: (clockMs() - startMs) / 1000 }
  }

/** Searches all states within the bounds that are known to expose the bug. */
export const exploration: Detector = (id, { budgetMs, clockMs, tick }) => {
  const target = explorationTargets[id]
  if (target.kind === 'Undetectable') return undefined
  const startMs = clockMs()
  const { counterexample, states } = exploreBug(catalogue[id], target, 'soonest', (progress) => {
    tick(`${progress.states} states, depth ${progress.depth}`)
    return clockMs() - startMs <= budgetMs
  })
  return counterexample === undefined
    ? undefined
    : { check: counterexample.violation.id, tried: states, seconds: (clockMs() - startMs) / 1000 }
}

/** Searches for a bug with both methods. Each method gets the whole budget. */
export const detect = (id: CatalogueId, seed: number, budget: SearchBudget): BugResult => {
  const timedOut: SearchMethod[] = []
  const run = (method: SearchMethod, detector: Detector): Detection | undefined => {
    const startMs = budget.clockMs()
    const detection = detector(id, budget)
    if (detection === undefined && budget.clockMs() - startMs > budget.budgetMs) timedOut.push(method)
    return detection
  }
  return { id, exploration: run('exploration', exploration), fuzzing: run('fuzzing', fuzzing(seed)), timedOut }
}

/** Returns whether either search detected the bug. */
export const isCaught = (result: BugResult): boolean => result.fuzzing !== undefined || result.exploration !== undefined

/** Returns whether exploration failed to detect a bug that it is expected to detect. */
export const isMissed = (result: BugResult): boolean =>
  result.exploration === undefined && explorationTargets[result.id].kind === 'Detectable'

/**
 * Returns whether the bug was detected. If exploration is expected to detect the bug, detection by fuzzing alone is not
 * enough.
 */
export const isDetectedAsExpected = (result: BugResult): boolean => isCaught(result) && !isMissed(result)
