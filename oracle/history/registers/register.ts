/** Searches for a linearization of the reads, writes and compare-and-set operations on one register. */
import type { SequentialModel, TimedOperation } from '../../../model/consistency/search/linearization.js'
import { linearize } from '../../../model/consistency/search/linearization.js'

/** An operation on a register. Values are compared as strings. */
export type RegisterOperation =
  /** `value` is undefined if the read did not complete. */
  | { readonly kind: 'Read'; readonly value: string | undefined }
  | { readonly kind: 'Write'; readonly value: string }
  | { readonly kind: 'CompareAndSet'; readonly from: string; readonly to: string }

export interface RegisterCall {
  readonly process: string
  readonly operation: RegisterOperation
  /** The time of the invocation. */
  readonly invoked: number
  /** The time of the response, or undefined if the outcome is unknown. */
  readonly returned: number | undefined
}

export interface RegisterOrder<Call> {
  readonly outcome: 'solved' | 'impossible' | 'bound'
  /** The first call to return among those that the search could not linearize at its deepest point. */
  readonly stuckAt: Call | undefined
  /** The largest number of completed operations that the search could linearize. */
  readonly explained: number
}

/** Returns the register's value after the operation, or undefined if the operation is impossible with this value. */
const after = (operation: RegisterOperation, value: string): string | undefined => {
  switch (operation.kind) {
    case 'Read':
      return operation.value === undefined || operation.value === value ? value : undefined
    case 'Write':
      return operation.value
    case 'CompareAndSet':
      return operation.from === value ? operation.to : undefined
  }
}

interface TimedCall extends TimedOperation {
  readonly call: RegisterCall
}

/**
 * Returns a mutable register for the search. An operation is safe if the search can apply it at once without losing a
 * solution. That holds for a read or compare-and-set that succeeds and leaves the value unchanged.
 */
const registerWith = (initial: string): SequentialModel<TimedCall> => {
  let value = initial
  return {
    // A write of the current value is not safe, because it may be needed later to restore that value.
    isSafe: ({ call: { operation } }) => operation.kind !== 'Write' && after(operation, value) === value,
    apply: ({ call, isOptional }) => {
      const [before, next] = [value, after(call.operation, value)]
      // Skip a call with an unknown outcome if it would not change the value.
      if (next === undefined || (isOptional && next === before)) return undefined
      value = next
      // `mayUnblock` is false because a register has no ordering constraints that a call could release.
      return { hasChanged: next !== before, mayUnblock: false, undo: () => (value = before) }
    },
    key: () => value,
  }
}

/**
 * Omits each call with an unknown outcome, unless it writes a value that some call expects. A linearization never needs
 * such a call, but each one would double the search.
 */
export const relevantOf = <Call extends RegisterCall>(calls: readonly Call[]): readonly Call[] => {
  const expected = new Set(
    calls.flatMap(({ operation }) => {
      if (operation.kind === 'Write') return []
      return operation.kind === 'Read' ? (operation.value ?? []) : operation.from
    }),
  )
  return calls.filter(({ operation, returned }) => {
    if (returned !== undefined) return true
    return operation.kind !== 'Read' && expected.has(operation.kind === 'Write' ? operation.value : operation.to)
  })
}

/**
 * Distributes the calls over few threads. A call joins a thread whose last call has returned, so the thread adds
 * nothing to real-time order. A call with an unknown outcome may take effect at any time, so it gets its own thread.
 */
const threadsOf = (calls: readonly RegisterCall[]): readonly (readonly TimedCall[])[] => {
  const completed: TimedCall[][] = []
  const indeterminate: TimedCall[][] = []
  for (const call of relevantOf(calls).toSorted((one, other) => one.invoked - other.invoked)) {
    const { invoked, returned = Infinity } = call
    // All calls access the same variable, so they all list the same name in `touched`.
    const timed = { call, invoked, returned, isOptional: call.returned === undefined, touched: ['value'] }
    const idle = completed.find((thread) => (thread.at(-1)?.returned ?? Infinity) < invoked)
    if (timed.isOptional) indeterminate.push([timed])
    else if (idle === undefined) completed.push([timed])
    else idle.push(timed)
  }
  return [...completed, ...indeterminate]
}

/** Searches for a linearization. `maximumMoves` is the number of search moves allowed beyond one per call. */
export const orderOf = <Call extends RegisterCall>(
  calls: readonly Call[],
  initial: string,
  maximumMoves: number,
): RegisterOrder<Call> => {
  const { outcome, stuckAt, farthest } = linearize(threadsOf(calls), registerWith(initial), maximumMoves + calls.length)
  return { outcome, stuckAt: calls.find((call) => call === stuckAt[0]?.call), explained: farthest }
}
