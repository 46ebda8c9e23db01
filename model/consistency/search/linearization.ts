/**
 * Searches for a linearization with the algorithm of Wing and Gong. The search is generic: the caller supplies the
 * threads and the sequential model.
 *
 * An operation may come next if it is the next of its thread and was invoked before any remaining operation returned.
 * The problem is NP-hard, so the search is bounded and may be inconclusive. Two reductions keep it small:
 * - An operation that matches its response and changes nothing is executed immediately.
 * - Threads are FIFO, so one index per thread determines which optional operations are still available.
 *
 * A *thread* is a sequence of operations in a fixed order. An *optional* operation may never have happened.
 *
 * A move is *safe* if it is such an immediate operation. A *variant* is a second way to run an operation, which the
 * model may offer. To avoid scanning all threads for a safe move, the search examines only the threads that are *awake*
 * in `waiting`. A thread sleeps until its data changes or, if it is *blocked*, until the ordering rules may allow it.
 */
import { append } from '../lists.js'
import type { SearchResult } from './depth-first.js'
import { explore } from './depth-first.js'
import type { Minimum } from './minimum.js'
import { makeMinimum } from './minimum.js'
import type { WaitSet } from './wait-set.js'
import { makeWaitSet } from './wait-set.js'

/** Identifies an operation by its thread and its index in that thread. */
export interface OperationRef {
  readonly thread: number
  readonly index: number
}

export interface TimedOperation {
  readonly invoked: number
  /** The time of the response, or Infinity if there is none. */
  readonly returned: number
  /** True if the operation may never have happened. The search may then skip it. */
  readonly isOptional: boolean
  /** The index that another thread must reach before this operation can run. */
  readonly after?: OperationRef
  /** The keys of the state that the operation reads or changes. */
  readonly touched: readonly string[]
}

/** The mutable state that operations run on. */
export interface SequentialModel<Op> {
  /** Returns whether the operation may come next, whatever its result. */
  readonly allows?: (operation: Op) => boolean
  /** Returns whether the operation matches its response now, and no valid order needs it at a later position. */
  readonly isSafe: (operation: Op) => boolean
  /** If the model fixes the order of the responses, returns the next operation. It replaces the safe moves. */
  readonly next?: () => Move<Op> | undefined
  /** Sorts the alternatives, the most promising first. */
  readonly rank?: (moves: readonly Move<Op>[]) => readonly Move<Op>[]
  /** Returns false if only the operation from `next` can run now. */
  readonly hasAlternatives?: () => boolean
  /** If operations can now run in a second way, returns a function that gives each one's variant. Variants go first. */
  readonly variants?: () => ((operation: Op) => Op | undefined) | undefined
  /** Runs the operation. Returns undefined and leaves the state unchanged if the response does not match. */
  readonly apply: (operation: Op) => Applied | undefined
  /** Returns a memoization key that is equal for equivalent states. */
  readonly key: () => string
  /** Returns whether the order may end in this state. */
  readonly isComplete?: () => boolean
}

export interface Applied {
  /** True if the operation changed the state under its keys. */
  readonly hasChanged: boolean
  /** True if `allows` may now accept operations that it rejected. */
  readonly mayUnblock: boolean
  readonly undo: () => void
}

export interface Linearization<Op> extends SearchResult {
  /** The next required operation of each thread at the furthest point of the search, sorted by return time. */
  readonly stuckAt: readonly Op[]
  /** The largest number of required operations that one order contained. */
  readonly farthest: number
}

/** Searches for an order of the threads' operations that the model accepts. */
export const linearize = <Op extends TimedOperation>(
  threads: readonly (readonly Op[])[],
  model: SequentialModel<Op>,
  maximumMoves: number,
): Linearization<Op> => {
  const position = startOf(threads, model)
  const required = threads.flat().filter(({ isOptional }) => !isOptional).length
  const explored = explore<Move<Op>>(
    {
      isSolved: () => position.done === required && (model.isComplete?.() ?? true),
      best: () => findBestMove(position),
      // A safe move rules out no order, so it needs no alternatives.
      others: (best) => (best === undefined || model.hasAlternatives?.() === true ? choices(position, best) : []),
      apply: (move) => applyMove(position, move),
      undo: () => position.undoStack.pop()?.(),
      progress: () => position.done,
      // Identifies a state by each thread's index and the model's state. Index 0 is left out to keep the key short.
      key: () => `${position.at.map((index) => index || '').join()}|${model.key()}`,
    },
    maximumMoves,
  )
  return { ...explored, stuckAt: position.stuckAt, farthest: position.farthest }
}

/** The progress of each thread. Moves and backtracking mutate it in place. */
interface Position<Op> {
  readonly threads: readonly (readonly Op[])[]
  readonly model: SequentialModel<Op>
  /** For each thread and index, the earliest return time of the operations from that index onward. */
  readonly firstReturns: readonly (readonly number[])[]
  /** For each thread, the threads that wait for its progress. */
  readonly dependents: ReadonlyMap<number, readonly number[]>
  /** The index of each thread's next operation. */
  readonly at: number[]
  /** The earliest return time among each thread's remaining operations. */
  readonly earliest: Minimum
  readonly waiting: WaitSet
  readonly undoStack: (() => void)[]
  /** The number of required operations ordered so far. */
  done: number
  farthest: number
  stuckAt: readonly Op[]
}

export interface Move<Op> extends OperationRef {
  readonly operation: Op
}

/** Returns the initial search state, in which every thread is at its first operation and ready to be examined. */
const startOf = <Op extends TimedOperation>(
  threads: readonly (readonly Op[])[],
  model: SequentialModel<Op>,
): Position<Op> => {
  // For each thread, the threads that have an operation which must wait for it (`after`).
  const dependents = new Map<number, number[]>()
  for (const [thread, operations] of threads.entries())
    for (const awaited of new Set(operations.map(({ after }) => after?.thread)))
      if (awaited !== undefined) append(dependents, awaited, thread)
  const position: Position<Op> = {
    // `at` is each thread's next index. `earliest` tracks the earliest return time among all remaining operations.
    ...{ threads, model, dependents, firstReturns: threads.map(firstReturnsOf), at: threads.map(() => 0) },
    ...{ earliest: makeMinimum(threads.map(() => Infinity)), waiting: makeWaitSet(threads.length) },
    ...{ undoStack: [], done: 0, farthest: 0, stuckAt: [] },
  }
  for (const thread of threads.keys()) {
    seek(position, thread, 0)
    position.waiting.wakeThread(thread)
  }
  return position
}

/** Returns, for each index, the earliest return time among the operations from that index onward. */
const firstReturnsOf = (operations: readonly TimedOperation[]): readonly number[] => {
  let first = Infinity
  return operations
    .toReversed()
    .map(({ returned }) => (first = Math.min(first, returned)))
    .toReversed()
}

/** Moves a thread to `index`, and updates its earliest return time and the keys that it waits on. */
const seek = <Op extends TimedOperation>(position: Position<Op>, thread: number, index: number): void => {
  position.at[thread] = index
  position.earliest.set(thread, position.firstReturns[thread]?.[index] ?? Infinity)
  position.waiting.waitOn(thread, position.threads[thread]?.[index]?.touched ?? [])
}

/** Returns whether real-time order, the other threads and the model allow the operation to come next. */
const canRun = <Op extends TimedOperation>({ earliest, at, model }: Position<Op>, operation: Op): boolean => {
  const { invoked, after } = operation
  return (
    // No remaining operation returned before this one was invoked.
    earliest.least() >= invoked &&
    (after === undefined || (at[after.thread] ?? 0) >= after.index) &&
    (model.allows?.(operation) ?? true)
  )
}

/**
 * Runs an operation, advances its thread, and wakes the threads that may now be able to run. Returns false if the model
 * rejects the operation.
 */
const applyMove = <Op extends TimedOperation>(position: Position<Op>, move: Move<Op>): boolean => {
  const { earliest, waiting } = position
  const { thread, index, operation } = move
  const applied = position.model.apply(operation)
  if (applied === undefined) return false
  const formerIndex = position.at[thread] ?? 0
  const formerDone = position.done
  const formerEarliestReturn = earliest.least()
  position.undoStack.push(() => {
    position.done = formerDone
    seek(position, thread, formerIndex)
    applied.undo()
  })
  seek(position, thread, index + 1)
  // Wake the threads that use the changed data, those that an ordering rule blocked, and those that wait for this one.
  if (applied.hasChanged) waiting.wake(operation.touched)
  if (applied.mayUnblock || earliest.least() !== formerEarliestReturn) waiting.wakeBlocked()
  for (const woken of [thread, ...(position.dependents.get(thread) ?? [])]) waiting.wakeThread(woken)
  // `done` counts the required operations in the order. Its maximum, `farthest`, is kept for the report.
  if (!operation.isOptional) position.done += 1
  if (position.done > position.farthest) {
    position.farthest = position.done
    // `choices` fills this in if the search has to branch here.
    position.stuckAt = []
  }
  return true
}

/** Returns the move to try first, if any. */
const findBestMove = <Op extends TimedOperation>(position: Position<Op>): Move<Op> | undefined => {
  if (position.model.next === undefined) return findSafeMove(position)
  const move = position.model.next()
  return move !== undefined && canRun(position, move.operation) ? move : undefined
}

/**
 * Returns a move that never needs backtracking, if an awake thread has one. Only a thread's next operation qualifies,
 * and only if it is required, because running or skipping an optional operation is a choice.
 */
const findSafeMove = <Op extends TimedOperation>(position: Position<Op>): Move<Op> | undefined => {
  const { threads, at, waiting, model } = position
  return waiting.find((thread) => {
    const index = at[thread] ?? 0
    const operation = threads[thread]?.[index]
    if (operation === undefined || operation.isOptional) return undefined
    if (canRun(position, operation)) return model.isSafe(operation) ? { thread, index, operation } : undefined
    // An ordering rule forbids the operation for now. A later move may lift that and wake the thread.
    waiting.block(thread)
    return undefined
  })
}

/**
 * Yields the possible moves: variants, then required operations by return time, then optional operations. It lists
 * them again for each group, to save memory in deep searches.
 */
const choices = function* <Op extends TimedOperation>(
  position: Position<Op>,
  tried: Move<Op> | undefined,
): Iterable<Move<Op>> {
  const [REQUIRED, OPTIONAL] = [false, true]
  const upcoming = (isOptional: boolean): readonly Move<Op>[] =>
    upcomingMoves(position)
      .filter(({ operation }) => operation.isOptional === isOptional)
      .sort((one, other) => (isOptional ? 0 : one.operation.returned - other.operation.returned))
  const possible = (isOptional: boolean): readonly Move<Op>[] =>
    upcoming(isOptional).filter(({ operation }) => operation !== tried?.operation && canRun(position, operation))
  const variantOf = position.model.variants?.()
  // For the report, remember the required operations that were next at the furthest point.
  if (position.done === position.farthest && position.stuckAt.length === 0)
    position.stuckAt = upcoming(REQUIRED).map(({ operation }) => operation)
  if (variantOf !== undefined)
    yield* [...possible(REQUIRED), ...possible(OPTIONAL)].flatMap((move) => {
      const operation = variantOf(move.operation)
      return operation === undefined ? [] : [{ ...move, operation }]
    })
  if (position.model.rank !== undefined) {
    yield* position.model.rank([...possible(REQUIRED), ...possible(OPTIONAL)])
    return
  }
  yield* possible(REQUIRED)
  yield* possible(OPTIONAL)
}

/** Returns each thread's operations up to its next required one, which the search may not skip. */
const upcomingMoves = <Op extends TimedOperation>({ threads, at }: Position<Op>): Move<Op>[] => {
  const moves: Move<Op>[] = []
  for (const [thread, operations] of threads.entries())
    for (let index = at[thread] ?? 0; index < operations.length; index += 1) {
      const operation = operations[index]
      if (operation !== undefined) moves.push({ thread, index, operation })
      if (operation?.isOptional !== true) break
    }
  return moves
}
