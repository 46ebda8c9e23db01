/**
 * Narrows the search if every response has an exact zxid. The zxids then fix the order of the responses. The search
 * follows that order, and inserts indeterminate writes and session expiries only when it backtracks.
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { Call } from '../history/history.js'
import { canProduceZxid, contradicts, isUnlikelyPredecessor } from '../history/stats.js'
import { dependencyKeys } from '../history/touches.js'
import type { Window, Windows } from '../history/windows.js'
import { isWithin } from '../history/windows.js'
import type { SequentialModel } from './linearization.js'
import { makeMinimum } from './minimum.js'
import type { OrderedOperation } from './program-order.js'
import type { TakenZxids, ZxidOrder } from './zxid-order.js'
import { afterUnseen, nextCall, unclaimed } from './zxid-order.js'

/** The settings of such a search. `taken` and `windows` describe the whole history, even if it orders one partition. */
export interface ExactZxids {
  readonly taken: TakenZxids
  readonly windows: Windows
  /** The writes to insert. Those that are `related` to the last failure explain most histories, but refute none. */
  readonly insertions: 'related' | 'all'
}

/** A view of the search's mutable state. */
interface Position {
  readonly zxids: ZxidOrder
  /** The most recent response that the model could not reproduce. */
  readonly failed: Call | undefined
}

/** Returns the window of an indeterminate write or a session expiry. Undefined if the zxids are not exact. */
export const windowOf = (exact: ExactZxids | undefined, { call, session }: OrderedOperation): Window | undefined =>
  exact?.windows.get(call ?? session)

/** Returns whether the operation can take the next zxid, which must appear only in a stat. */
export const canClaim = (zxids: ZxidOrder, { operation }: OrderedOperation, window: Window | undefined): boolean => {
  const required = unclaimed(zxids)
  return (
    required !== undefined &&
    (window === undefined || isWithin(window, required.zxid)) &&
    canProduceZxid(required, operation)
  )
}

/** Returns a model that proposes the responses in zxid order, and rules out hopeless insertions. */
export const followZxids = (
  model: SequentialModel<OrderedOperation>,
  threads: readonly (readonly OrderedOperation[])[],
  exact: ExactZxids,
  position: Position,
): SequentialModel<OrderedOperation> => {
  const moves = new Map(
    threads.flatMap((own, thread) => own.map((operation, index) => [operation.call, { thread, index, operation }])),
  )
  // The latest time and zxid among the responses that the search has reached.
  let [time, zxid] = [-Infinity, Zxids.ZERO]
  /** Returns whether the operation is an observed expiry whose deadline the search has reached. */
  const isDue = (operation: OrderedOperation): boolean => {
    const before = windowOf(exact, operation)?.before
    return (
      !operation.isOptional && (operation.returned <= time || (before !== undefined && !Zxids.isAfter(before, zxid)))
    )
  }
  return {
    ...model,
    ...withUrgentExpiries(model, threads, () => time),
    isFixed: ({ response }) => response !== undefined,
    next: () => {
      const call = nextCall(position.zxids)
      const reached = call ?? unclaimed(position.zxids)?.shownBy
      time = Math.max(time, reached?.outcome.returned ?? Infinity)
      zxid = Zxids.max(zxid, call?.outcome.zxid ?? zxid)
      return call === undefined ? undefined : moves.get(call)
    },
    // Writes to the failed response's own node come before those that only share an ancestor with it.
    rank: (alternatives) => {
      const keys = position.failed === undefined ? [] : dependencyKeys(position.failed)
      const distance = (operation: OrderedOperation): number => {
        const index = keys.findIndex((key) => operation.touched.includes(key))
        return isDue(operation) ? -1 : index < 0 ? keys.length : index
      }
      return alternatives.toSorted((one, other) => distance(one.operation) - distance(other.operation))
    },
    hasAlternatives: () => exact.windows.size > 0 && afterUnseen(position.zxids) !== undefined,
    allows: (operation) =>
      (model.allows?.(operation) ?? true) &&
      (operation.response !== undefined || canInsert(exact, position, operation, isDue(operation))),
  }
}

/**
 * Tracks the observed expiries that have not run, and makes those urgent that a client had seen by `now`. Every session
 * with an ephemeral node may expire at any time, so the list of all alternatives can be long.
 */
const withUrgentExpiries = (
  model: SequentialModel<OrderedOperation>,
  threads: readonly (readonly OrderedOperation[])[],
  now: () => number,
): Pick<SequentialModel<OrderedOperation>, 'apply' | 'urgentThreads'> => {
  // An expiry has no call, and is alone in its thread.
  const expiries = threads.map(([first]) => (first?.call === undefined ? first : undefined))
  const threadOf = new Map(expiries.flatMap((expiry, thread) => (expiry ? [[expiry.session, thread] as const] : [])))
  const deadlines = makeMinimum(expiries.map((expiry) => expiry?.returned ?? Infinity))
  return {
    urgentThreads: () => deadlines.upTo(now()),
    apply: (operation) => {
      const applied = model.apply(operation)
      const thread = operation.call === undefined ? threadOf.get(operation.session) : undefined
      if (applied === undefined || thread === undefined) return applied
      deadlines.set(thread, Infinity)
      const undo = (): void => {
        deadlines.set(thread, operation.returned)
        applied.undo()
      }
      return { ...applied, undo }
    },
  }
}

/** Returns whether the search should try an operation without a response at this position. */
const canInsert = (
  exact: ExactZxids,
  { zxids, failed }: Position,
  candidate: OrderedOperation,
  isDue: boolean,
): boolean => {
  const { operation, touched } = candidate
  const window = windowOf(exact, candidate)
  if (canClaim(zxids, candidate, window)) return true
  const zxid = afterUnseen(zxids, window)?.current
  const response = nextCall(zxids)
  if (zxid === undefined || (response !== undefined && contradicts(response, operation, zxid))) return false
  if (exact.insertions === 'all' || isDue) return true
  if (response !== undefined && isUnlikelyPredecessor(response, operation)) return false
  return failed !== undefined && dependencyKeys(failed).some((key) => touched.includes(key))
}
