/** Checks the responses of a history that has every zxid but no commit log. */
import * as Zxids from '../../../src/core/zxid.js'
import type { SessionId } from '../../../src/service/session.js'
import type { Call, CompletedCall, History } from '../history/history.js'
import { byZxid } from '../history/history.js'
import { checkable } from '../history/indeterminate.js'
import { partitionHistory } from '../history/partitions.js'
import type { Windows } from '../history/windows.js'
import { windowsOf } from '../history/windows.js'
import { firstIndex } from '../lists.js'
import { mismatch } from '../mismatch.js'
import type { Constraint } from '../search/constraint.js'
import type { ExactZxids } from '../search/exact-zxids.js'
import type { HistoryOrder } from '../search/history-order.js'
import { orderHistory } from '../search/history-order.js'
import { byPosition, takenBy } from '../search/zxid-order.js'
import type { Verdict, Violation } from '../verdict.js'
import { consistent, undecided, violated } from '../verdict.js'

interface PartitionOrder extends HistoryOrder {
  /** The responses after the longest prefix that the search explained. */
  readonly unexplained: readonly CompletedCall[]
}

/**
 * Checks that every response matches the sequential model at its zxid, if each indeterminate write takes effect at most
 * once (FWD-4).
 *
 * @param maximumMoves the move limit of each search
 */
export const checkExactOrder = (history: History, maximumMoves: number): Verdict => {
  const orders = orderPartitions(history, maximumMoves)
  const refuted = orders.find(({ outcome }) => outcome === 'impossible')
  if (refuted !== undefined) return violationOf(refuted)
  const unfinished = orders.filter(({ outcome }) => outcome === 'bound')
  if (unfinished.length === 0) return consistent
  const responses = checkable(history.calls).length
  return undecided({
    responses,
    explained: responses - new Set(unfinished.flatMap(({ unexplained }) => unexplained)).size,
    optional: unfinished.reduce((sum, { optional }) => sum + optional, 0),
    stuckAt: unfinished.flatMap(({ unexplained }) => unexplained.slice(0, 1)).sort(byZxid),
  })
}

/**
 * Orders each partition by a heuristic search, or else by an exhaustive one. Indeterminate writes in different
 * partitions do not constrain each other.
 */
export const orderPartitions = (history: History, maximumMoves: number): readonly PartitionOrder[] => {
  const whole = { taken: takenBy(checkable(history.calls)), windows: windowsOf(history) }
  return partitionHistory(history).map((part) => {
    const responses = checkable(part.calls).toSorted(byPosition)
    const search = (insertions: ExactZxids['insertions']): HistoryOrder =>
      orderHistory(part, maximumMoves, [expiryConstraint(part, responses, whole.windows)], { ...whole, insertions })
    const guided = search('related')
    if (guided.outcome === 'solved') return { ...guided, unexplained: [] }
    const full = search('all')
    const unexplained = responses.slice(Math.max(guided.explained, full.explained))
    return { ...full, tried: guided.tried + full.tried, unexplained }
  })
}

/** Requires each expiry that a client observed to precede the first response after its window. */
const expiryConstraint = (
  { ends = [] }: History,
  responses: readonly CompletedCall[],
  windows: Windows,
): Constraint => {
  const dueAt = Map.groupBy(ends, ({ session }): Call | undefined => {
    const before = windows.get(session)?.before
    return before && responses[firstIndex(responses, ({ outcome }) => !Zxids.isBefore(outcome.zxid, before))]
  })
  const expired = new Set<SessionId>()
  return {
    allows: (call) => dueAt.get(call)?.every(({ session }) => expired.has(session)) ?? true,
    apply: ({ call, session }, _, undo) => {
      if (call !== undefined) return true
      expired.add(session)
      undo.push(() => expired.delete(session))
      return true
    },
  }
}

/** Describes what stopped the search: a wrong response, a zxid without a write, or else an expiry that fits nowhere. */
const violationOf = ({ unexplained, mismatches, unclaimed }: PartitionOrder): Violation => {
  const [call] = unexplained
  const expected = call === undefined ? undefined : mismatches.get(call)?.[0]?.expected
  if (call !== undefined && expected !== undefined) return mismatch(call, expected)
  if (unclaimed !== undefined) {
    const what = `the response contains zxid ${Zxids.show(unclaimed.zxid)}, which no write can have produced`
    return violated('INTEGRITY', what, unclaimed.shownBy)
  }
  const what = 'a session expired, but no position of the expiry among the operations explains the responses'
  return violated('SESS-1', what, ...unexplained.slice(0, 1))
}
