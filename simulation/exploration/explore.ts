/** Model-checks a small ensemble that runs the real core, by visiting every reachable state within the bounds. */
import type { CheckedSystem } from './system/bounds.js'
import { systemFor } from './system/bounds.js'
import type { ModelOptions } from './system/ensemble.js'
import type { Progress, SearchResult, SearchOptions } from './engine/search.js'
import { search } from './engine/search.js'
import type { Transition } from './system/transition.js'
import type { Model } from './model.js'
import { makeModel } from './model.js'
import type { Violation } from '../refinement/violation.js'
import type { Reductions } from './reductions.js'
import { noReductions } from './reductions.js'
import { replay } from './engine/path.js'

export type { Progress }

export interface ExploreOptions extends ModelOptions, Omit<SearchOptions, 'subsumes'> {}

export interface Exploration extends SearchResult<Transition, Violation> {
  /** What each transition was checked against. */
  readonly system: CheckedSystem
  /** The reductions used, which may be fewer than requested. */
  readonly reductions: Reductions
  readonly distinct: ReturnType<Model['counts']>
}

export type ExplorationCounterexample = NonNullable<Exploration['counterexample']>

/**
 * Explores the state space and returns the verdict with statistics.
 *
 * Each counterexample is replayed without reductions. If it is spurious, the reductions are not valid for these rules,
 * which may contain an injected bug. The search then restarts with fewer reductions.
 * @throws Error if a counterexample from the unreduced search cannot be replayed.
 */
export const explore = (options: ExploreOptions): Exploration => {
  const system = systemFor(options.bounds)
  for (const reductions of reductionFallbacks(options.reductions)) {
    const model = makeModel({ ...options, reductions })
    const found = search(model, { ...options, subsumes: reductions.subsumption })
    const exploration = confirmCounterexample(options, { ...found, system, reductions, distinct: model.counts() })
    if (exploration !== undefined) return exploration
  }
  throw new Error('internal error: cannot replay a counterexample from the unreduced search')
}

/**
 * Returns the sets of reductions to try, in order. An injected bug can break the assumptions of a reduction and cause a
 * spurious counterexample. The search then retries with fewer reductions, and finally with none.
 */
const reductionFallbacks = (reductions: Reductions): readonly Reductions[] => [
  reductions,
  {
    ...reductions,
    deadVariableProjection: false,
    subsumption: false,
    syncWhatIsAwaited: false,
    syncsAtOnce: false,
    deadNotifications: false,
  },
  noReductions,
]

/** Replays the counterexample, if any, without reductions. Returns undefined if it is spurious. */
const confirmCounterexample = (
  setting: Omit<ModelOptions, 'reductions'>,
  exploration: Exploration,
): Exploration | undefined => {
  const { counterexample } = exploration
  if (counterexample === undefined) return exploration
  const violation = replay(makeModel({ ...setting, reductions: noReductions }), counterexample.path)
  return violation === undefined ? undefined : { ...exploration, counterexample: { ...counterexample, violation } }
}
