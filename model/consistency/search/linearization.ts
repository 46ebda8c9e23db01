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
 * model may offer.
 *
 * A long history has many threads, so no step scans them all. The search looks for a safe move only in the threads that
 * are *awake* in `waiting`, and for other moves only in the threads that are *open* in `openings`.
 */
import { append } from '../lists.js'
import type { SearchResult } from './depth-first.js'
import { explore } from './depth-first.js'
import type { Minimum } from './minimum.js'
import { makeMinimum } from './minimum.js'
import type { Wait, WaitSet } from './wait-set.js'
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
  /** The index that another thread must reach before this operation, or a later one of its thread, can run. */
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
  /** Returns whether only `next` can propose this required operation. */
  readonly isFixed?: (operation: Op) => boolean
  /** Returns the threads whose moves to try before the search lists all other alternatives. */
  readonly urgentThreads?: () => readonly number[]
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
  return { ...explored, stuckAt: stuckAt(position) }
}

/** The progress of each thread. Moves and backtracking mutate it in place. */
interface Position<Op> {
  readonly threads: readonly (readonly Op[])[]
  readonly model: SequentialModel<Op>
  /** For each thread and index, the earliest return time of the operations from that index onward. */
  readonly firstReturns: readonly (readonly number[])[]
  /** The same for the invocation time. */
  readonly firstInvocations: readonly (readonly number[])[]
  /** For each thread, the threads that wait for its progress. */
  readonly dependents: ReadonlyMap<number, readonly number[]>
  /** The index of each thread's next operation. */
  readonly at: number[]
  /** The earliest return time among each thread's remaining operations. */
  readonly earliest: Minimum
  /** For each thread, the value that `earliest` must reach before the thread can offer a choice, or else Infinity. */
  readonly openings: Minimum
  readonly waiting: WaitSet
  readonly undoStack: (() => void)[]
  /** The number of required operations ordered so far. */
  done: number
  path: Path
  /** The largest value of `done`, and the path that first reached it. */
  farthest: number
  farthestPath: Path
}

/** The moves of an order, as a list from the last to the first. */
type Path = { readonly move: OperationRef; readonly previous: Path } | undefined

export interface Move<Op> extends OperationRef {
  readonly operation: Op
}

/** Returns the initial search state, in which every thread is at its first operation and awake. */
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
    ...{ threads, model, dependents, at: threads.map(() => 0), waiting: makeWaitSet(threads.length) },
    firstReturns: threads.map((operations) => suffixMinima(operations.map(({ returned }) => returned))),
    firstInvocations: threads.map((operations) => suffixMinima(operations.map(({ invoked }) => invoked))),
    earliest: makeMinimum(threads.map(() => Infinity)),
    openings: makeMinimum(threads.map(() => Infinity)),
    ...{ undoStack: [], done: 0, path: undefined, farthest: 0, farthestPath: undefined },
  }
  for (const thread of threads.keys()) seek(position, thread, 0)
  return position
}

/** Returns, for each index, the least of the times from that index onward. */
const suffixMinima = (times: readonly number[]): readonly number[] => {
  let least = Infinity
  return times
    .toReversed()
    .map((time) => (least = Math.min(least, time)))
    .toReversed()
}

/** Moves a thread to `index`. That can open or close the thread and those that wait for it, and wakes them. */
const seek = <Op extends TimedOperation>(position: Position<Op>, thread: number, index: number): void => {
  position.at[thread] = index
  position.earliest.set(thread, position.firstReturns[thread]?.[index] ?? Infinity)
  for (const affected of [thread, ...(position.dependents.get(thread) ?? [])]) {
    position.openings.set(affected, openingOf(position, affected))
    position.waiting.wakeThread(affected)
  }
}

/** Returns the thread's earliest remaining invocation, or Infinity if its next operation is not the search's choice. */
const openingOf = <Op extends TimedOperation>(position: Position<Op>, thread: number): number => {
  const index = position.at[thread] ?? 0
  const operation = position.threads[thread]?.[index]
  if (operation === undefined || isWaitingForThread(position, operation)) return Infinity
  return position.model.isFixed?.(operation) === true
    ? Infinity
    : (position.firstInvocations[thread]?.[index] ?? Infinity)
}

const isWaitingForThread = <Op>({ at }: Position<Op>, { after }: TimedOperation): boolean =>
  after !== undefined && (at[after.thread] ?? 0) < after.index

/** Returns what the operation must wait for. Undefined if real-time order, other threads and the model all allow it. */
const obstacleOf = <Op extends TimedOperation>(position: Position<Op>, operation: Op): Wait | undefined => {
  // A remaining operation returned before this one was invoked.
  if (position.earliest.least() < operation.invoked) return { kind: 'time', time: operation.invoked }
  // `seek` wakes the thread when the other one moves.
  if (isWaitingForThread(position, operation)) return { kind: 'nothing' }
  return position.model.allows?.(operation) === false ? { kind: 'unblock' } : undefined
}

const canRun = <Op extends TimedOperation>(position: Position<Op>, operation: Op): boolean =>
  obstacleOf(position, operation) === undefined

/**
 * Runs an operation, advances its thread, and wakes the threads that may now be able to run. Returns false if the model
 * rejects the operation.
 */
const applyMove = <Op extends TimedOperation>(position: Position<Op>, move: Move<Op>): boolean => {
  const { earliest, waiting, done, path } = position
  const { thread, index, operation } = move
  const applied = position.model.apply(operation)
  if (applied === undefined) return false
  const formerIndex = position.at[thread] ?? 0
  const formerEarliestReturn = earliest.least()
  position.undoStack.push(() => {
    position.done = done
    position.path = path
    seek(position, thread, formerIndex)
    applied.undo()
  })
  if (applied.hasChanged) waiting.wakeOnChange(operation.touched)
  seek(position, thread, index + 1)
  waiting.wakeAt(earliest.least())
  if (applied.mayUnblock || earliest.least() !== formerEarliestReturn) waiting.wakeBlocked()
  position.path = { move, previous: path }
  if (!operation.isOptional) position.done += 1
  if (position.done > position.farthest) {
    position.farthest = position.done
    position.farthestPath = position.path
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
  for (const thread of waiting.awake) {
    const index = at[thread] ?? 0
    const operation = threads[thread]?.[index]
    if (operation === undefined || operation.isOptional) {
      waiting.sleep(thread, { kind: 'nothing' })
      continue
    }
    const obstacle = obstacleOf(position, operation)
    if (obstacle === undefined && model.isSafe(operation)) return { thread, index, operation }
    waiting.sleep(thread, obstacle ?? { kind: 'change', keys: operation.touched })
  }
  return undefined
}

/** Yields the possible moves of the urgent threads, and then those of the other open threads. */
const choices = function* <Op extends TimedOperation>(
  position: Position<Op>,
  tried: Move<Op> | undefined,
): Iterable<Move<Op>> {
  const { model, openings, earliest } = position
  const urgent = new Set(model.urgentThreads?.())
  if (urgent.size > 0) yield* choicesAmong(position, () => [...urgent], tried)
  yield* choicesAmong(position, () => openings.upTo(earliest.least()).filter((thread) => !urgent.has(thread)), tried)
}

/**
 * Yields the possible moves of some threads: variants, then required operations by return time, then optional
 * operations. It lists the threads and their moves again for each group, to save memory in deep searches.
 */
const choicesAmong = function* <Op extends TimedOperation>(
  position: Position<Op>,
  listThreads: () => readonly number[],
  tried: Move<Op> | undefined,
): Iterable<Move<Op>> {
  const { threads, at, model } = position
  const [REQUIRED, OPTIONAL] = [false, true]
  const possible = (isOptional: boolean): readonly Move<Op>[] =>
    upcomingMoves(threads, at, listThreads())
      .filter(({ operation }) => operation.isOptional === isOptional)
      .filter(({ operation }) => operation !== tried?.operation && canRun(position, operation))
      .sort((one, other) => (isOptional ? 0 : one.operation.returned - other.operation.returned))
  const variantOf = model.variants?.()
  if (variantOf !== undefined)
    yield* [...possible(REQUIRED), ...possible(OPTIONAL)].flatMap((move) => {
      const operation = variantOf(move.operation)
      return operation === undefined ? [] : [{ ...move, operation }]
    })
  if (model.rank !== undefined) {
    yield* model.rank([...possible(REQUIRED), ...possible(OPTIONAL)])
    return
  }
  yield* possible(REQUIRED)
  yield* possible(OPTIONAL)
}

/** Returns the operations of each listed thread up to its next required one, which the search may not skip. */
const upcomingMoves = <Op extends TimedOperation>(
  threads: Position<Op>['threads'],
  at: readonly number[],
  listed: Iterable<number>,
): Move<Op>[] => {
  const moves: Move<Op>[] = []
  for (const thread of listed)
    for (let index = at[thread] ?? 0; ; index += 1) {
      const operation = threads[thread]?.[index]
      if (operation !== undefined) moves.push({ thread, index, operation })
      if (operation?.isOptional !== true) break
    }
  return moves
}

/** Returns the next required operation of each thread at the furthest point of the search, sorted by return time. */
const stuckAt = <Op extends TimedOperation>({ threads, farthestPath }: Position<Op>): readonly Op[] => {
  const at = threads.map(() => 0)
  for (let path = farthestPath; path !== undefined; path = path.previous)
    at[path.move.thread] = Math.max(at[path.move.thread] ?? 0, path.move.index + 1)
  return upcomingMoves(threads, at, threads.keys())
    .map(({ operation }) => operation)
    .filter(({ isOptional }) => !isOptional)
    .sort((one, other) => one.returned - other.returned)
}
