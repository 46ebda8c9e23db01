/**
 * Orders a ZooKeeper history under ordered sequential consistency (OSC). The order must respect the
 * program order of each session. A call that returned before a write was invoked must precede that write. The
 * sequential model must reproduce every response, and all known zxids and constraints must hold.
 *
 * A call is *pinned* if its zxid is known. A write without a zxid can *claim* a zxid that appears only in a node's
 * stat.
 *
 * An operation is *optional* if it may never have happened, like a write without a response. `service` is the
 * sequential model, and `zxids` is the search's position in the sorted list of known zxids.
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { Result } from '../../sequential/result.js'
import type { Service } from '../../sequential/service.js'
import { matchesResult } from '../../sequential/result.js'
import { createService } from '../../sequential/service.js'
import type { Call, History } from '../history/history.js'
import { hasZxid, isCompleted, isWrite } from '../history/history.js'
import { checkable, preexistingSessions } from '../history/indeterminate.js'
import type { StatZxid } from '../history/stats.js'
import { append } from '../lists.js'
import type { Constraint, ModelStep, UndoLog } from './constraint.js'
import type { SearchResult } from './depth-first.js'
import type { ExactZxids } from './exact-zxids.js'
import { canClaim, followZxids, windowOf } from './exact-zxids.js'
import type { Applied, SequentialModel } from './linearization.js'
import { linearize } from './linearization.js'
import type { OrderedOperation } from './program-order.js'
import { threadsOf } from './program-order.js'
import type { ZxidOrder } from './zxid-order.js'
import * as ZxidOrders from './zxid-order.js'

export interface HistoryOrder extends SearchResult {
  /** The calls that each session was about to run at the furthest point of the search. */
  readonly stuckAt: readonly Call[]
  /** The largest number of responses that one order explained. */
  readonly explained: number
  /** Number of writes and session expiries that may or may not have happened. */
  readonly optional: number
  /** The number of moves after which the search first reached its furthest point. */
  readonly movesToStop: number
  /** The next zxid at the furthest point of the search, if it appears only in a stat and no write had claimed it. */
  readonly unclaimed: StatZxid | undefined
  /** The results that the model gave instead of a call's response, since the search last matched that response. */
  readonly mismatches: ReadonlyMap<Call, readonly Mismatch[]>
}

/** The steps of an order that changed the state, as a list from the last to the first. */
export type Trail = { readonly step: ModelStep; readonly previous: Trail } | undefined

export interface Mismatch {
  readonly expected: Result
  /** The changes that led to this result. */
  readonly trail: Trail
  /** The number of completed calls that the search had ordered. */
  readonly depth: number
}

/** The maximum number of mismatches that are kept per call: the first ones, and the deepest of the others. */
const MAX_MISMATCHES = 200

/** Returns the sequential model in the state before the history. */
export const initialServiceOf = (history: History): Service => {
  const service = createService()
  for (const session of preexistingSessions(history))
    service.execute(session, { op: 'createSession', timeoutMs: 0 }, Zxids.ZERO)
  return service
}

/**
 * Searches for an order that satisfies the sequential model and the constraints.
 * @param maximumMoves the number of search moves allowed beyond one per call
 * @param exact present if every response has a zxid. Zxid 0 is then the initial tree, instead of a missing zxid.
 */
export const orderHistory = (
  history: History,
  maximumMoves: number,
  constraints: readonly Constraint[],
  exact?: ExactZxids,
): HistoryOrder => {
  const responses = checkable(history.calls)
  const pinned = responses.filter((call) => isPinned(exact, call))
  const zxids = ZxidOrders.startOf(responses, pinned, exact?.taken)
  const state: State = {
    ...{ service: initialServiceOf(history), constraints, exact },
    ...{ calls: new Set(), zxids, trail: undefined, failed: undefined },
    ...{ moves: 0, explained: 0, movesToStop: 0, unclaimed: ZxidOrders.unclaimed(zxids), mismatches: new Map() },
  }
  const threads = threadsOf(history)
  const model = exact === undefined ? modelOf(state) : followZxids(modelOf(state), threads, exact, state)
  const { outcome, tried, stuckAt } = linearize(threads, model, maximumMoves + history.calls.length)
  return {
    outcome,
    tried,
    explained: state.explained,
    movesToStop: state.movesToStop,
    unclaimed: state.unclaimed,
    mismatches: state.mismatches,
    stuckAt: stuckAt.flatMap(({ call }) => call ?? []),
    optional: threads.flat().filter(({ isOptional }) => isOptional).length,
  }
}

interface State {
  readonly service: Service
  readonly constraints: readonly Constraint[]
  readonly exact: ExactZxids | undefined
  /** The completed calls that have been ordered. */
  readonly calls: Set<Call>
  /** The largest size that `calls` has had. */
  explained: number
  moves: number
  movesToStop: number
  unclaimed: StatZxid | undefined
  readonly mismatches: Map<Call, Mismatch[]>
  zxids: ZxidOrder
  trail: Trail
  /** The most recent response that the model could not reproduce. */
  failed: Call | undefined
}

interface Attempt extends OrderedOperation {
  /** True if the write takes the next zxid that was observed only in a stat. */
  readonly isClaim?: true
}

/** Adapts the service, the known zxids and the constraints to the interface of the generic linearization search. */
const modelOf = (state: State): SequentialModel<Attempt> => {
  const { service, constraints, exact } = state
  return {
    // A session expiry has no call, and neither zxids nor constraints restrict it.
    allows: ({ call }) =>
      call === undefined ||
      ((!isPinned(exact, call) || call === ZxidOrders.nextCall(state.zxids)) &&
        constraints.every(({ allows }) => allows(call, state))),
    isSafe: (operation) => isSafe(state, operation),
    // If the next known zxid appears only in a stat, offer each write that could have produced it as a claim.
    variants: () => {
      const required = ZxidOrders.unclaimed(state.zxids)
      if (required === undefined) return undefined
      state.failed = required.shownBy
      return (next) =>
        !isPinned(exact, next.call) && canClaim(state.zxids, next, windowOf(exact, next))
          ? { ...next, isClaim: true }
          : undefined
    },
    apply: (attempt) => apply(state, attempt),
    // The search uses this key to recognize a state that it has already tried.
    key: () =>
      [state.zxids.next, Zxids.show(state.zxids.current), ...constraints.map(({ key }) => key?.()), service.key()].join(
        '|',
      ),
    isComplete: () => constraints.every(({ isComplete }) => isComplete?.() ?? true),
  }
}

const isPinned = (exact: ExactZxids | undefined, call: Call | undefined): boolean =>
  call !== undefined && (exact === undefined ? hasZxid(call) : isCompleted(call))

/** Runs the operation on the service. Returns undefined if the result differs from the recorded response. */
const execute = (state: State, next: OrderedOperation, zxid: Zxids.Zxid): ModelStep | undefined => {
  const { service, mismatches, trail } = state
  const { session, operation, call, response } = next
  // List the session's ephemeral nodes before the close deletes them, because their deletion triggers watches.
  const owned =
    operation.op === 'closeSession' ? service.execute(session, { op: 'getEphemerals', prefix: null }, zxid) : undefined
  const result = service.execute(session, operation, zxid)
  if (call !== undefined && response !== undefined) {
    if (!matchesResult(result, response)) {
      state.failed = call
      const known = mismatches.get(call) ?? []
      const depth = state.calls.size
      if (known.length === MAX_MISMATCHES && depth > (known.at(-1)?.depth ?? 0)) known.pop()
      if (known.length < MAX_MISMATCHES && (known.length === 0 || known.at(-1)?.trail !== trail))
        append(mismatches, call, { expected: result, trail, depth })
      return undefined
    }
    mismatches.delete(call)
  }
  return { session, operation, call, zxid, result, released: owned?.children ?? [] }
}

/**
 * Returns whether the operation can run now without ruling out any order. It must match its response, change nothing
 * and affect no constraint. Leaves the state unchanged.
 */
const isSafe = (state: State, operation: OrderedOperation): boolean => {
  const { service, zxids, constraints } = state
  const { call } = operation
  if (call !== undefined && constraints.some(({ isSensitiveTo }) => isSensitiveTo?.(call))) return false
  // Advancing to a later zxid would exclude writes that may have to come first.
  if (isPinned(state.exact, call) && !Zxids.equals(ZxidOrders.afterEntry(zxids).current, zxids.current)) return false
  const mark = service.mark()
  // The mark is the length of the model's undo log, so an equal mark means that nothing changed.
  const isMatch = execute(state, operation, zxids.current) !== undefined && service.mark() === mark
  service.undo(mark)
  return isMatch
}

/**
 * Appends an operation to the order. Returns undefined and restores the state if its response, its zxid or a constraint
 * does not fit. An optional operation must also have an effect.
 */
const apply = (state: State, attempt: Attempt): Applied | undefined => {
  const { service, zxids, trail, constraints, exact } = state
  const { call, isOptional, isClaim } = attempt
  state.moves += 1
  const mark = service.mark()
  const undoLog: UndoLog = []
  /** Restores the service, the zxid position and the constraints to their state before the attempt. */
  const undo = (): void => {
    service.undo(mark)
    state.zxids = zxids
    state.trail = trail
    for (const revert of undoLog.toReversed()) revert()
  }
  const claim = isClaim === true ? ZxidOrders.unclaimed(zxids) : undefined
  const takesKnownZxid = claim !== undefined || isPinned(exact, call)
  const afterKnownZxid = takesKnownZxid ? ZxidOrders.afterEntry(zxids) : undefined
  // `step` is undefined if the model's result differs from the response.
  const step = execute(state, attempt, afterKnownZxid?.current ?? ZxidOrders.PLACEHOLDER)
  const hasChanged = service.mark() !== mark
  // ZooKeeper spends a zxid on a close that deletes no node, but other servers need not.
  const isEmptyClose = attempt.operation.op === 'closeSession' && step?.released.length === 0
  const needsZxid = hasChanged && (exact !== undefined || !isEmptyClose)
  // Any other change needs an unused zxid before the next known one. `next` is undefined if none is free.
  const next = afterKnownZxid ?? (needsZxid ? ZxidOrders.afterUnseen(zxids, windowOf(exact, attempt)) : zxids)
  const isPointless = isOptional && (!hasChanged || (isEmptyClose && attempt.isUnnoticed === true))
  const fits = step !== undefined && next !== undefined && !isPointless && isClaimMet(service, claim, call)
  if (!fits || !constraints.every((constraint) => constraint.apply?.(step, state, undoLog) ?? true)) {
    undo()
    return undefined
  }
  state.zxids = next
  if (hasChanged) state.trail = { step, previous: trail }
  if (call !== undefined && !isOptional) markOrdered(state, call, undoLog)
  // A new zxid, a session expiry (which has no call) or a write can satisfy the constraints of waiting operations.
  return { hasChanged, mayUnblock: next !== zxids || call === undefined || isWrite(call), undo }
}

/**
 * Returns whether the node now shows the zxid that the call has claimed, if any. A stat from the call itself always
 * passes, because a later operation of the same multi may change the node again.
 */
const isClaimMet = (
  service: Service,
  claim: ReturnType<typeof ZxidOrders.unclaimed>,
  call: Call | undefined,
): boolean => claim === undefined || claim.shownBy === call || ZxidOrders.isClaimed(service, claim)

/** Adds a completed call to the ordered ones, and logs how to undo that. */
const markOrdered = (state: State, call: Call, undoLog: UndoLog): void => {
  state.calls.add(call)
  undoLog.push(() => state.calls.delete(call))
  if (state.calls.size <= state.explained) return
  state.explained = state.calls.size
  state.movesToStop = state.moves
  state.unclaimed = ZxidOrders.unclaimed(state.zxids)
}
