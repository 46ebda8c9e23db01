/** Breadth first through every state of a system, so that the first violation is on a shortest path. */
import { makeRows } from './rows.js'
import type { Seen } from './seen.js'
import { FULL, NONE, addSeen, makeSeen, parentOf, seal, seenBytes, stepOf } from './seen.js'
import type { State, System, Visit } from './system.js'
import { pathOf } from './path.js'

// --- model

export interface SearchOptions {
  readonly maxStates: number
  /** A state that was reached earlier, with no more of the budget used, stands for one that differs in nothing else. */
  readonly subsumes: boolean
  /** Asked now and then: does the budget of time or memory allow to go on? */
  readonly mayGoOn?: (progress: Progress) => boolean
}

export interface Progress {
  /** Different states. */
  readonly states: number
  /** Transitions taken, also to states that had been seen. */
  readonly transitions: number
  /** Steps from the initial state to those that are being expanded now. */
  readonly depth: number
  /** States that are still to be expanded. */
  readonly queue: number
  readonly bytes: number
}

export interface Counterexample<Transition, Violation> {
  readonly violation: Violation
  /** From the initial state. The last transition is the violation. */
  readonly path: readonly Transition[]
}

export interface Search<Transition, Violation> extends Progress {
  /** `Ended`: the budget did, before all was seen. */
  readonly verdict: 'Held' | 'Violated' | 'Ended'
  readonly counterexample?: Counterexample<Transition, Violation>
}

/** States between two questions whether to go on. */
const ASK_EVERY = 2048

// --- operations

/** Stops at the first violation, at the end of the budget, or when no new state remains. */
export const search = <Transition, Violation>(
  system: System<Transition, Violation>,
  { maxStates, subsumes, mayGoOn = () => true }: SearchOptions,
): Search<Transition, Violation> => {
  const seen = makeSeen(maxStates, subsumes)
  const fingerprint = new Int32Array(2)
  const representative = new Int32Array(system.width)
  let level = makeRows(system.width)
  let nextLevel = makeRows(system.width)
  let depth = -1
  let transitions = 0
  /** The state being expanded. States are numbered and expanded in the order of their discovery. */
  let parent = NONE
  /** Index of the current transition among those of `parent`. */
  let step = 0
  let isFull = false
  let found: { readonly violation: Violation; readonly step: number } | undefined

  const enqueue = (state: State): void => {
    system.represent(state, representative, fingerprint)
    const [high = 0, low = 0] = fingerprint
    const number = addSeen(seen, high, low, system.budgetOf(representative), parent, step)
    if (number === FULL) isFull = true
    else if (number !== NONE) nextLevel.push(representative)
  }
  const visit: Visit<Violation> = (next, violation) => {
    if (violation === undefined) enqueue(next)
    else found ??= { violation, step }
    step += 1
    transitions += 1
  }
  const progress = (): Progress => ({
    states: seen.size,
    transitions,
    depth,
    queue: seen.size - parent,
    bytes: seenBytes(seen) + level.bytes() + nextLevel.bytes(),
  })

  enqueue(system.initial)
  parent = 0
  while (nextLevel.length() > 0) {
    const expanded = level
    level = nextLevel
    nextLevel = expanded
    nextLevel.clear()
    seal(seen)
    depth += 1
    for (let index = 0; index < level.length(); index += 1) {
      if (index % ASK_EVERY === 0 && !mayGoOn(progress())) return { ...progress(), verdict: 'Ended' }
      step = 0
      system.successors(level.at(index), visit)
      if (found !== undefined) {
        const path = pathOf(system, [...stepsTo(seen, parent), found.step])
        return { ...progress(), verdict: 'Violated', counterexample: { violation: found.violation, path } }
      }
      if (isFull) return { ...progress(), verdict: 'Ended' }
      parent += 1
    }
  }
  return { ...progress(), verdict: 'Held' }
}

/** The steps from the initial state. */
const stepsTo = (seen: Seen, state: number): readonly number[] => {
  const steps: number[] = []
  for (let at = state; parentOf(seen, at) !== NONE; at = parentOf(seen, at)) steps.push(stepOf(seen, at))
  return steps.reverse()
}
