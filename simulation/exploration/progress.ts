/**
 * Checks progress: from every state at which the faults stop, every run commits a new write. README.md states the
 * assumptions.
 *
 * The breadth-first engine enumerates the states of the *fault phase*. From each, progress/stable-phase.ts follows all
 * runs of the *stable phase*, which has no faults.
 */
import type { Violation } from '../refinement/violation.js'
import { hashVector } from './engine/hash.js'
import type { Counterexample, Progress } from './engine/search.js'
import { STATES_PER_POLL, search } from './engine/search.js'
import type { TransitionSystem } from './engine/transition-system.js'
import { visitedBytes } from './engine/visited-set.js'
import type { Exploration, ExploreOptions } from './explore.js'
import { transitionsOf } from './model.js'
import { dropUnreadMessages, faultySuccessors } from './progress/actions.js'
import { labelsOf } from './progress/cycle.js'
import type { Failure } from './progress/stable-phase.js'
import { StablePhase } from './progress/stable-phase.js'
import { noReductions } from './reductions.js'
import { showCounterexample } from './system/counterexample.js'
import type { EnsembleModel, ModelOptions } from './system/ensemble.js'
import { initialState, makeEnsembleModel } from './system/ensemble.js'
import type { Transition } from './system/transition.js'

/** A run that commits no write after its faults. */
export interface Lasso extends Counterexample<Transition, Violation> {
  /** The index in `path` of the first step after the faults have stopped. */
  readonly stableFrom: number
  /** The index in `path` at which the cycle starts. It equals the length of `path` if there is no cycle. */
  readonly cycleFrom: number
}

export interface ProgressExploration extends Exploration {
  /** The part of `states` that belongs to the stable phase. */
  readonly stableStates: number
  /** Set if a run was too long to follow, so the verdict is `Ended`. */
  readonly endedBy?: 'length'
  readonly counterexample?: Lasso
}

/** Creates the ensemble with real deadlines. */
export const makeTimedEnsemble = (options: Omit<ModelOptions, 'reductions'>): EnsembleModel =>
  makeEnsembleModel(
    { ...options, bounds: { stops: 0, ...options.bounds }, reductions: noReductions },
    { classify: undefined, checkSideConditions: undefined, projection: undefined, reduce: dropUnreadMessages },
  )

/** Checks progress within the bounds. Of the requested reductions, it uses only subsumption. */
export const exploreProgress = (options: ExploreOptions): ProgressExploration => {
  const { maxStates, shouldContinue = () => true } = options
  const reductions = { ...noReductions, subsumption: options.reductions.subsumption }
  const ensemble = makeTimedEnsemble(options)
  let faulty: Progress = { states: 0, transitions: 0, depth: 0, queue: 0, bytes: 0 }
  let expanded = 0
  const stable = new StablePhase(ensemble, maxStates, (): boolean => {
    expanded += 1
    return faulty.states + expanded <= maxStates && (expanded % STATES_PER_POLL !== 0 || shouldContinue(total()))
  })
  const total = (): Progress => ({
    ...faulty,
    states: faulty.states + stable.proved.size,
    transitions: faulty.transitions + stable.transitions,
    bytes: faulty.bytes + visitedBytes(stable.proved),
  })
  const found = search(faultPhaseOf(ensemble, stable), {
    maxStates,
    subsumes: reductions.subsumption,
    shouldContinue: (progress) => {
      faulty = progress
      return shouldContinue(total())
    },
  })
  const { verdict, counterexample, ...counts } = found
  faulty = counts
  return {
    ...total(),
    stableStates: stable.proved.size,
    system: 'progress',
    reductions,
    distinct: { servers: ensemble.nodes.size(), abstract: 0, channels: ensemble.channels.contents.size() },
    ...(counterexample === undefined ? { verdict } : verdictOf(ensemble, counterexample)),
  }
}

/** Returns the fault phase. In the last transition of each state, the faults stop. It exists only if progress fails. */
const faultPhaseOf = (ensemble: EnsembleModel, stable: StablePhase): TransitionSystem<Transition, Failure> => {
  const { width, budget } = ensemble.layout
  let failure: Failure | undefined
  return {
    width,
    initial: initialState(ensemble),
    successors: (state, visit) => {
      faultySuccessors(ensemble, state, (next, violation) =>
        visit(next, violation && { kind: 'Violated', violation, run: [], cycleLength: 0 }),
      )
      // After a failure, the engine expands some states again to reconstruct the path. They need no second check.
      if (failure !== undefined) return
      failure = stable.check(state)
      if (failure !== undefined) visit(state, failure)
    },
    transitionsFrom: (state) => [...transitionsOf(ensemble, (visit) => faultySuccessors(ensemble, state, visit)), []],
    budgetOf: (state) => state[budget] ?? 0,
    // The fingerprint omits the budget, which the visited set stores separately.
    canonicalize: (state, into, fingerprint) => {
      const used = state[budget] ?? 0
      into.set(state)
      into[budget] = 0
      hashVector(into, fingerprint)
      into[budget] = used
      return 0
    },
    permute: (transition) => transition,
  }
}

/** Converts a failure, and the path through the fault phase that leads to it, into a verdict. */
const verdictOf = (
  ensemble: EnsembleModel,
  { violation: failure, path: faulty }: Counterexample<Transition, Failure>,
): Pick<ProgressExploration, 'verdict' | 'endedBy' | 'counterexample'> => {
  switch (failure.kind) {
    case 'Stopped':
      return { verdict: 'Ended' }
    case 'TooLong':
      return { verdict: 'Ended', endedBy: 'length' }
    case 'Violated': {
      const { violation, run, cycleLength } = failure
      const path = [...faulty, ...run.flatMap(({ state, index }) => labelsOf(ensemble, state)[index] ?? [])]
      const counterexample = { violation, path, stableFrom: faulty.length, cycleFrom: path.length - cycleLength }
      return { verdict: 'Violated', counterexample }
    }
  }
}

/** Formats a counterexample as numbered steps, with headings where the faults stop and where the cycle starts. */
export const showLasso = (lasso: Lasso): string => {
  const { stableFrom, cycleFrom, path } = lasso
  const cycle = cycleFrom < path.length ? [[cycleFrom, 'the cycle starts:'] as const] : []
  return showCounterexample(lasso, [[stableFrom, 'the faults stop:'], ...cycle])
}
