/**
 * The definition of a consistent history.
 *
 * A history lists the calls of concurrent clients. It is consistent if one server that never fails could have produced
 * it: the operations have an order that respects `mustPrecede`, and in which the sequential model gives every recorded
 * response. Writes are then linearizable, but a read may be stale. This is called ordered sequential consistency.
 *
 * This file tries every order, so it can handle only a few calls. consistency/check.ts is its fast equivalent, and also
 * checks syncs and watches.
 */
import * as Zxids from '../src/core/zxid.js'
import type { CompletedCall, History } from './consistency/history/history.js'
import { isCompleted } from './consistency/history/history.js'
import type { Knowledge, ExecutedOperation } from './executions.js'
import { initialModel, possibleExecutions } from './executions.js'
import { failureOf, matchesResult } from './sequential/result.js'
import type { Service } from './sequential/service.js'

/**
 * Returns whether the history is consistent. A write without a response may or may not have happened, so a history has
 * several possible executions. It is enough that one of them has a legal order.
 */
export const isConsistent = (history: History, knowledge: Knowledge): boolean =>
  hasOrderedResponses(history, knowledge) &&
  possibleExecutions(history, knowledge).some((steps) => hasLegalOrder(initialModel(history, knowledge), steps))

/** The steps have a legal order if one of them can go first, gets its recorded response, and the rest have one too. */
const hasLegalOrder = (model: Service, steps: readonly ExecutedOperation[]): boolean =>
  steps.length === 0 ||
  steps.some((first) => {
    const rest = steps.filter((step) => step !== first)
    if (rest.some((step) => mustPrecede(step, first))) return false

    const checkpoint = model.mark()
    const result = model.execute(first.session, first.operation, first.zxid ?? Zxids.ZERO)
    const isMatch = first.response === undefined || matchesResult(result, first.response)
    const isLegal = isMatch && hasLegalOrder(model, rest)
    model.undo(checkpoint)
    return isLegal
  })

// --- The order of the operations

const mustPrecede = (first: ExecutedOperation, second: ExecutedOperation): boolean =>
  isEarlierInRealTime(first, second) || isEarlierInSession(first, second) || isEarlierByZxid(first, second)

/**
 * A write follows every operation that had returned before the write was invoked. Linearizability would demand the same
 * of a read, but a ZooKeeper server answers reads from its own replica, which may lag.
 */
const isEarlierInRealTime = (first: ExecutedOperation, second: ExecutedOperation): boolean =>
  second.isWrite && first.returned < second.invoked

/**
 * A session's operations execute in the order of their request numbers. There is one exception: if the connection breaks
 * during a write, a read on the next connection may overtake that write.
 */
const isEarlierInSession = (first: ExecutedOperation, second: ExecutedOperation): boolean => {
  if (first.session !== second.session || first.xid === undefined || second.xid === undefined) return false
  const canOvertake = first.response === undefined && !second.isWrite
  return first.xid < second.xid && !canOvertake
}

/**
 * Operations execute in the order of their zxids, if those are known. A read has the zxid of the last write that its
 * server had applied, so it follows that write, unless the write failed and changed nothing. Two writes with the same
 * zxid must each precede the other, so they have no legal order.
 */
const isEarlierByZxid = (first: ExecutedOperation, second: ExecutedOperation): boolean => {
  if (first.zxid === undefined || second.zxid === undefined) return false
  if (!Zxids.equals(first.zxid, second.zxid)) return Zxids.isBefore(first.zxid, second.zxid)
  const hasFailed = first.response !== undefined && failureOf(first.response) !== 'OK'
  return first.isWrite && (second.isWrite || !hasFailed)
}

// --- The order of the responses

/** A session receives its responses in the order of its requests (FWD-2), and their zxids never decrease (SESS-3). */
const hasOrderedResponses = ({ calls }: History, knowledge: Knowledge): boolean => {
  const completed = calls.filter(isCompleted)
  const laterInSession = (call: CompletedCall) =>
    completed.filter(({ session, xid }) => session === call.session && xid > call.xid)
  const isOrdered = ({ outcome: first }: CompletedCall, { outcome: second }: CompletedCall) =>
    first.returned <= second.returned && (knowledge === 'nothing' || !Zxids.isAfter(first.zxid, second.zxid))
  return completed.every((call) => laterInSession(call).every((later) => isOrdered(call, later)))
}
