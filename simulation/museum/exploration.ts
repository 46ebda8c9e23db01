/** Runs the model checker with an injected bug. */
import type { Exploration, Progress } from '../exploration/explore.js'
import { explore } from '../exploration/explore.js'
import type { Reductions } from '../exploration/reductions.js'
import { allReductions, noReductions } from '../exploration/reductions.js'
import { faults } from '../bugs/catalogue.js'
import { noFault } from '../bugs/fault.js'
import type { Bug } from './bug.js'
import type { Detectable } from './exploration-targets.js'

const MAX_STATES = 20_000_000

/**
 * Searches the bounded state space breadth first until it finds a violation. The goal `shortest` guarantees a shortest
 * path. The goal `soonest` enables all reductions to finish faster.
 */
export const exploreBug = (
  { variation }: Bug,
  { bounds, fault }: Detectable,
  goal: 'shortest' | 'soonest',
  shouldContinue: (progress: Progress) => boolean = () => true,
): Exploration =>
  explore({
    ...noFault,
    // Inject the bug as the simulator does, unless the target names a simpler version that exploration can reach.
    ...(fault === undefined ? variation : faults[fault]),
    bounds,
    reductions: goal === 'shortest' ? lengthPreserving : allReductions,
    maxStates: MAX_STATES,
    shouldContinue,
  })

/** Explores the unmodified core within the same bounds. */
export const exploreWithoutBug = ({ bounds }: Detectable): Exploration =>
  explore({ ...noFault, bounds, reductions: allReductions, maxStates: MAX_STATES })

/**
 * The reductions that preserve path lengths. Among equivalent states, they keep the state that was reached first, so
 * the first counterexample has minimal length. The other reductions reorder steps, which can lengthen a path.
 */
const lengthPreserving: Reductions = {
  ...noReductions,
  symmetry: true,
  deadVariableProjection: true,
  subsumption: true,
}
