/**
 * The transition system that the engine explores. A state is a vector of integers. The system defines the types of
 * transitions and violations, so the engine is independent of ZAB.
 *
 * In terms of Stateright's `Model`, `initial` is `init_states` and `transitionsFrom` is `actions`. `successors`
 * combines `next_state` and `properties`. Properties are checked on transitions, so each violation belongs to a
 * transition.
 */

export type State = Int32Array

/** Receives one successor. `next` is valid only during the call, and only if there is no violation. */
export type Visit<Violation> = (next: State, violation: Violation | undefined) => void

export interface TransitionSystem<Transition, Violation> {
  /** Length of a state vector. */
  readonly width: number
  readonly initial: State
  /** Calls `visit` for each transition that is enabled in the state, always in the same order. */
  readonly successors: (state: State, visit: Visit<Violation>) => void
  /**
   * Returns one list of labels per successor, in the order of `successors`. A list has several labels if a reduction
   * merged several transitions into one.
   */
  readonly transitionsFrom: (state: State) => readonly (readonly Transition[])[]
  /** Returns the numbers of timeouts, restarts, etc. that led to the state, packed into one integer (budget.ts). */
  readonly budgetOf: (state: State) => number
  /** Writes the state's canonical representative and its fingerprint. Returns the index of the permutation used. */
  readonly canonicalize: (state: State, into: State, fingerprint: Int32Array) => number
  /** Applies the permutation with the given index to a transition. */
  readonly permute: (transition: Transition, permutation: number) => Transition
}
