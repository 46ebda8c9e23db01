/**
 * Checks that every run from a state commits the probe, if no further fault occurs.
 *
 * The search is depth-first, and marks a state only after all its successors are marked or have committed the probe. It
 * therefore succeeds only if every run is finite, and needs no abstraction for that verdict. A livelock makes the stack
 * grow instead, and cycle.ts then finds the repetition.
 */
import { hashVector } from '../engine/hash.js'
import type { State } from '../engine/transition-system.js'
import type { VisitedSet } from '../engine/visited-set.js'
import { NONE, addVisited, hasVisited, makeVisitedSet } from '../engine/visited-set.js'
import type { EnsembleModel } from '../system/ensemble.js'
import type { Violation } from '../../refinement/violation.js'
import { hasCommittedProbe, stableSuccessors } from './actions.js'
import type { Step } from './cycle.js'
import { findCycle } from './cycle.js'

/** Why a state is not known to make progress. */
export type Failure =
  /** `run` ends in a deadlock, a fatal error or a cycle. The cycle consists of the last `cycleLength` steps. */
  | {
      readonly kind: 'Violated'
      readonly violation: Violation
      readonly run: readonly Step[]
      readonly cycleLength: number
    }
  /** A run has reached `MAX_RUN_LENGTH` without a commit or a cycle. */
  | { readonly kind: 'TooLong' }
  /** The caller has stopped the search. */
  | { readonly kind: 'Stopped' }

/** The longest run that the search follows. */
const MAX_RUN_LENGTH = 2000

const STOPPED: Failure = { kind: 'Stopped' }

const DEADLOCK: Violation = {
  id: 'deadlock',
  what: 'no write is committed, and no message, disk write or timer is pending',
  clauses: ['LIVE-1', 'LIVE-2', 'LIVE-4'],
}

const LIVELOCK: Violation = {
  id: 'livelock',
  what: 'the cycle repeats without committing a write. Only rounds, epochs and logs may grow',
  clauses: ['LIVE-1', 'LIVE-2', 'LIVE-4'],
}

/** A state of the current run. */
interface Frame {
  state: State
  /** The first `count` vectors are the successors. The search reuses the vectors, because allocating them is slow. */
  readonly successors: State[]
  count: number
  /** The successor that the run takes. */
  index: number
}

/** The stable phase of one exploration. It remembers the proved states from one check to the next. */
export class StablePhase {
  /** The states from which every run commits the probe. */
  readonly proved: VisitedSet
  transitions = 0
  /** The first `length` frames are the current run. */
  private readonly stack: readonly Frame[]
  private length = 0
  private readonly fingerprint = new Int32Array(2)

  /** `shouldContinue` is called before each new state. */
  constructor(
    private readonly ensemble: EnsembleModel,
    maxStates: number,
    private readonly shouldContinue: () => boolean,
  ) {
    this.proved = makeVisitedSet(maxStates, false)
    const state = ensemble.next
    this.stack = Array.from({ length: MAX_RUN_LENGTH }, () => ({ state, successors: [], count: 0, index: 0 }))
  }

  /** Returns undefined if every run from `start` commits the probe. Must not be called again after a failure. */
  check(start: State): Failure | undefined {
    const { ensemble, proved, fingerprint } = this
    // The stable phase does not read the budget, so states that differ only in their budget are equal.
    for (let state: State | undefined = start.with(ensemble.layout.budget, 0); state; state = this.advance()) {
      hashVector(state, fingerprint)
      if (hasVisited(proved, fingerprint[0] ?? 0, fingerprint[1] ?? 0, 0) || hasCommittedProbe(ensemble, state))
        continue
      const failure = this.shouldContinue() ? this.push(state) : STOPPED
      if (failure !== undefined) return failure
    }
    return undefined
  }

  /** Appends the state to the run, and computes its successors. */
  private push(state: State): Failure | undefined {
    const frame = this.stack[this.length]
    if (frame === undefined) return failureOfLongRun(this.ensemble, this.stack)
    frame.state = state
    frame.count = 0
    frame.index = -1
    let found: Violation | undefined
    stableSuccessors(this.ensemble, state, (next, violation) => {
      if (violation !== undefined) [found, frame.index] = [violation, frame.count]
      if (frame.count === frame.successors.length) frame.successors.push(next.slice())
      else frame.successors[frame.count]?.set(next)
      frame.count += 1
    })
    this.transitions += frame.count
    if (frame.count === 0) found = DEADLOCK
    else this.length += 1
    return found && { kind: 'Violated', violation: found, run: this.stack.slice(0, this.length), cycleLength: 0 }
  }

  /** Returns the next successor to visit. Removes the states that have none left, and marks them as proved. */
  private advance(): State | undefined {
    const { stack, proved, fingerprint } = this
    for (let top = stack[this.length - 1]; top !== undefined; top = stack[this.length - 1]) {
      top.index += 1
      if (top.index < top.count) return top.successors[top.index]
      hashVector(top.state, fingerprint)
      addVisited(proved, fingerprint[0] ?? 0, fingerprint[1] ?? 0, 0, NONE, 0)
      this.length -= 1
    }
    return undefined
  }
}

const failureOfLongRun = (ensemble: EnsembleModel, run: readonly Step[]): Failure => {
  const cycle = findCycle(ensemble, run)
  return cycle === undefined
    ? { kind: 'TooLong' }
    : { kind: 'Violated', violation: LIVELOCK, run: run.slice(0, cycle.end), cycleLength: cycle.end - cycle.start }
}
