/** Checks that zxid order is a valid linearization order of the writes (H2, SESS-5). */
import * as Zxids from '../../../src/core/zxid.js'
import type { SessionId } from '../../../src/service/session.js'
import type { CompletedCall, Call, History } from '../history/history.js'
import { isCompleted } from '../history/history.js'
import type { PlacedWrite } from '../history/positions.js'
import { writesInOrder } from '../history/positions.js'
import type { Verdict } from '../verdict.js'
import { all, consistent, violated } from '../verdict.js'

/** Checks that write zxids are unique and respect both real-time order and session order. Takes O(n log n) time. */
export const checkWriteOrder = (history: History): Verdict => {
  const writes = writesInOrder(history)
  return all([checkUnique(writes), checkRealTime(writes), checkSessionOrder(writes)])
}

/** Checks that no two writes share a zxid. The writes must be sorted by zxid. */
const checkUnique = (writes: readonly PlacedWrite[]): Verdict => {
  let before: PlacedWrite | undefined
  for (const write of writes) {
    if (before !== undefined && Zxids.equals(before.zxid, write.zxid))
      return violated('H2', 'two writes share one zxid', before.call, write.call)
    before = write
  }
  return consistent
}

/** Checks that no write has a higher zxid than a write invoked after it returned. The writes must be sorted by zxid. */
const checkRealTime = (writes: readonly PlacedWrite[]): Verdict => {
  // The write that returned first among all writes with a higher zxid.
  let earliest: CompletedCall | undefined
  for (const { call } of writes.toReversed()) {
    if (earliest !== undefined && earliest.outcome.returned < call.invoked)
      return violated(
        'WRITE-LINEARIZABLE',
        'a write returned before a second write was invoked, but is ordered after the second write',
        earliest,
        call,
      )
    if (!isCompleted(call)) continue
    if (earliest === undefined || call.outcome.returned < earliest.outcome.returned) earliest = call
  }
  return consistent
}

/**
 * Checks that each session's writes, sorted by zxid, are in request (xid) order. Considers only completed writes.
 * `checkCommits` applies weaker rules to indeterminate writes.
 */
const checkSessionOrder = (writes: readonly PlacedWrite[]): Verdict => {
  const last = new Map<SessionId, Call>()
  for (const { call } of writes) {
    if (!isCompleted(call)) continue
    const before = last.get(call.session)
    if (before !== undefined && before.xid > call.xid)
      return violated('SESS-5', 'two writes of one session were applied out of request order', before, call)
    last.set(call.session, call)
  }
  return consistent
}
