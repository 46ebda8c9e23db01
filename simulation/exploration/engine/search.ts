/**
 * Explicit-state breadth-first search. The first violation found has a shortest path.
 *
 * A *fingerprint* is a 64-bit hash of a state, stored as two integers. A *representative* is the one state that stands
 * for all states that differ only by server ids. The *frontier* holds the states at one depth.
 */
import type { Frontier } from './frontier.js'
import { makeFrontier } from './frontier.js'
import type { VisitedSet } from './visited-set.js'
import { FULL, NONE, addVisited, makeVisitedSet, parentOf, sealLevel, visitedBytes, stepOf } from './visited-set.js'
import type { State, TransitionSystem, Visit } from './transition-system.js'
import { reconstructPath } from './path.js'

export interface SearchOptions {
  readonly maxStates: number
  /** Whether to skip a state that a shorter path already reached with no more timeouts, restarts, etc. (budget.ts). */
  readonly subsumes: boolean
  /** Called periodically. Returning false stops the search. */
  readonly shouldContinue?: (progress: Progress) => boolean
}

export interface Progress {
  /** Number of distinct states. */
  readonly states: number
  /** Number of transitions taken, including those to visited states. */
  readonly transitions: number
  /** Distance from the initial state to the states being expanded. */
  readonly depth: number
  /** Number of discovered states that are not yet expanded. */
  readonly queue: number
  readonly bytes: number
}

export interface Counterexample<Transition, Violation> {
  readonly violation: Violation
  /** The path from the initial state. Its last transition causes the violation. */
  readonly path: readonly Transition[]
}

export interface SearchResult<Transition, Violation> extends Progress {
  /** `Ended` means that a resource limit stopped the search before it was complete. */
  readonly verdict: 'Held' | 'Violated' | 'Ended'
  readonly counterexample?: Counterexample<Transition, Violation>
}

/** Number of states to expand between calls to `shouldContinue`. */
export const STATES_PER_POLL = 2048

/** Searches until it finds a violation, reaches a resource limit or has visited every reachable state. */
export const search = <Transition, Violation>(
  system: TransitionSystem<Transition, Violation>,
  options: SearchOptions,
): SearchResult<Transition, Violation> => new Search(system, options).run()

class Search<Transition, Violation> {
  private readonly visited: VisitedSet
  private readonly fingerprint = new Int32Array(2)
  private readonly representative: State
  private frontier: Frontier
  private nextFrontier: Frontier
  private depth = -1
  private transitions = 0
  /** The state being expanded. States are numbered and expanded in the order of their discovery. */
  private parent = NONE
  /** Index of the current transition in the list of the parent state's transitions. */
  private step = 0
  private isFull = false
  private found: { readonly violation: Violation; readonly step: number } | undefined

  constructor(
    private readonly system: TransitionSystem<Transition, Violation>,
    private readonly options: SearchOptions,
  ) {
    this.visited = makeVisitedSet(options.maxStates, options.subsumes)
    this.representative = new Int32Array(system.width)
    this.frontier = makeFrontier(system.width)
    this.nextFrontier = makeFrontier(system.width)
  }

  /** Expands one level after another, starting from the initial state. */
  run(): SearchResult<Transition, Violation> {
    this.enqueue(this.system.initial)
    this.parent = 0
    while (this.nextFrontier.length() > 0) {
      this.beginLevel()
      if (!this.expandLevel()) return this.earlyResult()
    }
    return { ...this.progress(), verdict: 'Held' }
  }

  /** Moves to the next depth. The two frontiers swap, so that the new level reuses the memory of the finished one. */
  private beginLevel(): void {
    const finished = this.frontier
    this.frontier = this.nextFrontier
    this.nextFrontier = finished
    finished.clear()
    // From now on, the states found so far may subsume deeper ones (see `subsumes`).
    sealLevel(this.visited)
    this.depth += 1
  }

  /** Visits the successors of each state in the frontier. Returns false at a violation or a resource limit. */
  private expandLevel(): boolean {
    const { frontier, system, options } = this
    for (let index = 0; index < frontier.length(); index += 1) {
      if (index % STATES_PER_POLL === 0 && options.shouldContinue?.(this.progress()) === false) return false
      this.step = 0
      system.successors(frontier.at(index), this.visit)
      if (this.found !== undefined || this.isFull) return false
      this.parent += 1
    }
    return true
  }

  /** Handles one successor of `parent`: enqueues it, or records the first violation. */
  private readonly visit: Visit<Violation> = (next, violation) => {
    if (violation === undefined) this.enqueue(next)
    else this.found ??= { violation, step: this.step }
    this.step += 1
    this.transitions += 1
  }

  /** Adds the state's representative to the next frontier, unless it was already visited or the visited set is full. */
  private enqueue(state: State): void {
    const { system, representative, fingerprint } = this
    system.canonicalize(state, representative, fingerprint)
    const [high = 0, low = 0] = fingerprint
    const id = addVisited(this.visited, high, low, system.budgetOf(representative), this.parent, this.step)
    if (id === FULL) this.isFull = true
    else if (id !== NONE) this.nextFrontier.push(representative)
  }

  /** Returns the result of a search that a violation or a resource limit has stopped. */
  private earlyResult(): SearchResult<Transition, Violation> {
    if (this.found === undefined) return { ...this.progress(), verdict: 'Ended' }
    const { violation, step } = this.found
    const path = reconstructPath(this.system, [...stepsTo(this.visited, this.parent), step])
    return { ...this.progress(), verdict: 'Violated', counterexample: { violation, path } }
  }

  private progress(): Progress {
    const { visited, transitions, depth } = this
    const bytes = visitedBytes(visited) + this.frontier.bytes() + this.nextFrontier.bytes()
    return { states: visited.size, transitions, depth, queue: visited.size - this.parent, bytes }
  }
}

/** Returns the transition indices that lead from the initial state to `state`. */
const stepsTo = (visited: VisitedSet, state: number): readonly number[] => {
  const steps: number[] = []
  for (let at = state; parentOf(visited, at) !== NONE; at = parentOf(visited, at)) steps.push(stepOf(visited, at))
  return steps.reverse()
}
