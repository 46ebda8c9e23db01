/** Explores a small ensemble of the real core: every state within the bounds, breadth first. */
import type { Setting } from './system/ensemble.js'
import type { Progress, Search, SearchOptions } from './engine/search.js'
import { search } from './engine/search.js'
import type { Transition } from './system/transition.js'
import type { Model } from './model.js'
import { makeModel } from './model.js'
import type { Violation } from '../refinement/violation.js'
import type { Reductions } from './reductions.js'
import { noReductions } from './reductions.js'
import { replay } from './engine/path.js'

export type { Progress }

export interface ExploreOptions extends Setting, Omit<SearchOptions, 'subsumes'> {}

export interface Exploration extends Search<Transition, Violation> {
  /** With these. */
  readonly reductions: Reductions
  readonly distinct: ReturnType<Model['counts']>
}

export type ExplorationCounterexample = NonNullable<Exploration['counterexample']>

/**
 * What is found with reductions is walked again without. If it is not found there, the reductions are not sound for these
 * rules, which may be those of a bug, and the exploration begins again with fewer of them.
 */
export const explore = (options: ExploreOptions): Exploration => {
  for (const reductions of fewerAndFewer(options.reductions)) {
    const model = makeModel({ ...options, reductions })
    const found = search(model, { ...options, subsumes: reductions.subsumption })
    const exploration = confirmed(options, { ...found, reductions, distinct: model.counts() })
    if (exploration !== undefined) return exploration
  }
  throw new Error('a path without reductions cannot be walked again')
}

/** The given ones, then those of them that rest on the least, then none. */
const fewerAndFewer = (reductions: Reductions): readonly Reductions[] => [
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

/** The exploration, with the violation that is on its path when it is walked without reductions. */
const confirmed = (setting: Omit<Setting, 'reductions'>, exploration: Exploration): Exploration | undefined => {
  const { counterexample } = exploration
  if (counterexample === undefined) return exploration
  const violation = replay(makeModel({ ...setting, reductions: noReductions }), counterexample.path)
  return violation === undefined ? undefined : { ...exploration, counterexample: { ...counterexample, violation } }
}
