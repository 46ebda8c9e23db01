/** Searches for an order that explains the responses, the known zxids, the syncs and the watch events together. */
import type { History } from '../history/history.js'
import { showCall } from '../history/history.js'
import { checkable, unknownWrites } from '../history/indeterminate.js'
import { partitionHistory } from '../history/partitions.js'
import type { Constraint } from '../search/constraint.js'
import type { HistoryOrder } from '../search/history-order.js'
import { orderHistory } from '../search/history-order.js'
import type { Verdict } from '../verdict.js'
import { undecided, inconclusive } from '../verdict.js'
import { blameResponse, blameSync, blameWatch } from './blame.js'
import { justInTime, oldestFirst, readersFirst } from './guides.js'
import type { SyncScope } from './syncs.js'
import { syncConstraint } from './syncs.js'
import type { WatchSpan } from '../checkers/watches.js'
import { watchSpansOf } from '../checkers/watches.js'
import type { Objection } from './watches.js'
import { watchConstraint } from './watches.js'

/** The moves per call that suffice to order almost every valid history. */
const QUICK_MOVES = 50

/**
 * Checks that a valid order exists. If two guided searches find none, exhaustive searches add one constraint at a
 * time. Fewer constraints are cheaper to refute, and the first constraint that fails identifies the clause.
 *
 * @param maximumMoves the move limit of each search
 */
export const checkOrder = (history: History, maximumMoves: number): Verdict => {
  const watches = watchSpansOf(history)
  if (watches.verdict.kind === 'Violation') return watches.verdict
  const search = (scope: SyncScope, moves = maximumMoves, guides: readonly Constraint[] = []): HistoryOrder =>
    orderHistory(history, moves, [...guides, syncConstraint(history, scope), watchConstraint(watches)])
  const quickMoves = Math.min(maximumMoves, QUICK_MOVES * history.calls.length)
  const isSolvedWith = (...guides: readonly Constraint[]): boolean =>
    search('every epoch', quickMoves, [oldestFirst(history), readersFirst(history), ...guides]).outcome === 'solved'
  if (unknownWrites(history).length > 0 && isSolvedWith(justInTime(history))) return watches.verdict
  // A stale read or a watch event may need an indeterminate write sooner.
  if (isSolvedWith()) return watches.verdict
  const unfinished = (order: HistoryOrder) => undecided({ ...order, responses: checkable(history.calls).length })

  const plain = orderHistory(history, maximumMoves, [])
  if (plain.outcome === 'impossible') return blameResponse(history, plain)
  if (plain.outcome === 'bound') return findPartitionViolation(history, maximumMoves) ?? unfinished(plain)

  const objections = new Map<WatchSpan, Objection>()
  const watched =
    watches.spans.length === 0 ? plain : orderHistory(history, maximumMoves, [watchConstraint(watches, objections)])
  if (watched.outcome === 'impossible') return blameWatch(history, watches, objections, watched)
  if (watched.outcome === 'bound') return unfinished(watched)

  // First require each sync to cover all earlier writes. If that fails, exempt the writes of later epochs, which a
  // deposed leader may miss.
  const strict = search('every epoch')
  if (strict.outcome !== 'impossible') return strict.outcome === 'solved' ? watches.verdict : unfinished(strict)
  const lenient = search('same epoch')
  if (lenient.outcome === 'impossible') return blameSync(history, lenient)
  return lenient.outcome === 'solved' ? ambiguousSync(strict.stuckAt) : unfinished(strict)
}

/** Returns the verdict for a history that is valid only if a deposed leader answered a sync. */
const ambiguousSync = (stuckAt: HistoryOrder['stuckAt']): Verdict =>
  inconclusive(
    `READ-2: a read after a sync misses a write that completed before the sync` +
      ` (${stuckAt.slice(0, 3).map(showCall).join('; ')}). ` +
      'This is a violation unless a deposed leader answered the sync. ' +
      'Record stats or connections to tell the two cases apart.',
  )

/**
 * Searches each partition of the history for a violation, because a smaller search may finish within the limit. The
 * whole history may be invalid even if every partition is valid.
 */
const findPartitionViolation = (history: History, maximumMoves: number): Verdict | undefined => {
  const parts = partitionHistory(history)
  // A single partition would repeat the search that has just reached its limit.
  for (const part of parts.length > 1 ? parts : []) {
    const order = orderHistory(part, maximumMoves, [])
    if (order.outcome === 'impossible') return blameResponse(part, order)
  }
  return undefined
}
