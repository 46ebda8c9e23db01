/** Reconstructs and replays counterexample paths. */
import type { TransitionSystem } from './transition-system.js'
import { serialize } from './intern.js'

/**
 * Converts transition indices into a path from the initial state. Symmetry reduction may renumber the servers at every
 * step. The whole result uses the numbering of the last state, so that it names the same servers as the violation.
 * @throws RangeError if an index is out of range.
 */
export const reconstructPath = <Transition, Violation>(
  system: TransitionSystem<Transition, Violation>,
  steps: readonly number[],
): readonly Transition[] => {
  const fingerprint = new Int32Array(2)
  const state = new Int32Array(system.width)
  // `canonicalize` writes into `state`, which therefore advances along the path. It returns the renumbering used.
  const permutations = [system.canonicalize(system.initial, state, fingerprint)]
  const taken = steps.map((transitionIndex) => {
    const transitions = system.transitionsFrom(state)[transitionIndex]
    if (transitions === undefined)
      throw new RangeError(`cannot reconstruct the path: the state has no transition with index ${transitionIndex}`)
    const { next } = successor(system, state, transitionIndex)
    if (next !== undefined) permutations.push(system.canonicalize(next, state, fingerprint))
    return transitions
  })
  // Apply to each transition all the renumberings that came after it.
  return taken.flatMap((transitions, index) =>
    transitions.map((transition) => permutations.slice(index + 1).reduce(system.permute, transition)),
  )
}

/**
 * Replays a path and returns the violation in its last transition. Returns undefined if the path is infeasible, has no
 * violation, or has a violation before its last transition. Replaying without reductions detects spurious
 * counterexamples.
 */
export const replay = <Transition, Violation>(
  system: TransitionSystem<Transition, Violation>,
  path: readonly Transition[],
): Violation | undefined => {
  let state = system.initial
  let found: Violation | undefined
  for (const transition of path) {
    const text = serialize([transition])
    const transitionIndex = system.transitionsFrom(state).findIndex((transitions) => serialize(transitions) === text)
    if (transitionIndex < 0 || found !== undefined) return undefined
    const { next, violation } = successor(system, state, transitionIndex)
    found = violation
    state = next ?? state
  }
  return found
}

/** Returns the state or the violation that results from the transition with the given index. */
const successor = <Transition, Violation>(
  system: TransitionSystem<Transition, Violation>,
  state: Int32Array,
  transitionIndex: number,
): { readonly next?: Int32Array; readonly violation?: Violation } => {
  let step = 0
  let found = {}
  system.successors(state, (next, violation) => {
    if (step === transitionIndex) found = violation === undefined ? { next: next.slice() } : { violation }
    step += 1
  })
  return found
}
