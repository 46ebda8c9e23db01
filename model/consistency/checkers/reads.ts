/** Checks that reads satisfy ordered sequential consistency (OSC, READ-1, SESS-3). */
import * as Zxids from '../../../src/core/zxid.js'
import type { SessionId } from '../../../src/service/session.js'
import type { CompletedCall, Call, History } from '../history/history.js'
import { byZxid, isCompleted, isWrite } from '../history/history.js'
import { withCommitZxids, hasEffect, writesInOrder } from '../history/positions.js'
import type { Verdict } from '../verdict.js'
import { all, consistent, violated } from '../verdict.js'

/**
 * Checks that zxids never decrease within a session, and that no read observes a write that has not been invoked yet.
 * Takes O(n log n) time.
 */
export const checkPositions = (history: History): Verdict =>
  all([checkMonotonic(history), checkOwnOrder(withCommitZxids(history)), checkNotFromTheFuture(history)])

/** Checks monotonic reads and read-your-writes: the response zxids of a session never decrease. */
const checkMonotonic = (history: History): Verdict => {
  const last = new Map<SessionId, CompletedCall>()
  for (const call of inSessionOrder(history.calls).filter(isCompleted)) {
    const before = last.get(call.session)
    if (before !== undefined && Zxids.isBefore(call.outcome.zxid, before.outcome.zxid))
      return violated('SESS-3', 'the session observed an older state after a newer one', before, call)
    last.set(call.session, call)
  }
  return consistent
}

/**
 * Checks that each write has a higher zxid than the responses to all earlier requests of its session (SESS-5).
 *
 * @param placed a history in which each write carries its commit zxid, if known
 */
const checkOwnOrder = (placed: History): Verdict => {
  const zxids = new Map(writesInOrder(placed).map(({ call, zxid }) => [call, zxid]))
  // For each session, the response with the highest zxid so far.
  const last = new Map<SessionId, Seen>()
  for (const call of inSessionOrder(placed.calls)) {
    // A write without a response has a zxid only if it appears in the commit log.
    const zxid = isCompleted(call) ? call.outcome.zxid : zxids.get(call)
    if (zxid === undefined) continue
    const before = last.get(call.session)
    if (before !== undefined && isWrite(call) && hasEffect(call) && !Zxids.isAfter(zxid, before.zxid))
      return violated('SESS-5', 'a request is ordered after a write that its session sent later', before.call, call)
    if (isCompleted(call) && (before === undefined || Zxids.isAfter(zxid, before.zxid)))
      last.set(call.session, { zxid, call })
  }
  return consistent
}

const inSessionOrder = (calls: readonly Call[]): readonly Call[] =>
  calls.toSorted((first, second) => first.xid - second.xid)

interface Seen {
  readonly zxid: Zxids.Zxid
  readonly call: CompletedCall
}

/**
 * Checks that a read never observes a write that was invoked after the read returned.
 *
 * It sweeps over reads and writes in zxid order. Among the writes that a read observes, only the one that was invoked
 * last needs checking. A rejected write changes nothing, so a read with the same zxid need not observe it.
 */
const checkNotFromTheFuture = (history: History): Verdict => {
  const writes = writesInOrder(history)
  const reads = history.calls
    .filter(isCompleted)
    .filter((call) => !isWrite(call))
    .sort(byZxid)
  let next = 0
  // The last-invoked write among those ordered before the current read.
  let latest: Call | undefined
  for (const read of reads) {
    const { zxid, returned } = read.outcome
    for (let write = writes[next]; write !== undefined; write = writes[next]) {
      const order = Zxids.compare(write.zxid, zxid)
      if (order > 0 || (order === 0 && !hasEffect(write.call))) break
      if (latest === undefined || write.call.invoked > latest.invoked) latest = write.call
      next += 1
    }
    if (latest !== undefined && latest.invoked > returned)
      return violated(
        'OSC',
        'a read returned before a write was invoked, but is ordered after that write',
        read,
        latest,
      )
  }
  return consistent
}
