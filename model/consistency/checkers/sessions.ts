/** Checks that the transaction that closes a session also deletes its ephemeral nodes (SESS-1). */
import * as Zxids from '../../../src/core/zxid.js'
import type { PartialResult } from '../../sequential/result.js'
import type { CompletedCall, History } from '../history/history.js'
import { byZxid, isCompleted, isWrite } from '../history/history.js'
import { withCommitZxids } from '../history/positions.js'
import type { Verdict } from '../verdict.js'
import { consistent, violated } from '../verdict.js'

/** Checks that no response contains an ephemeral node of a closed session. Takes O(n log n) time. */
export const checkEphemerals = (history: History): Verdict => {
  const placed = withCommitZxids(history)
  const closed = closeZxids(placed)
  const writesAfterEnd = firstWritesAfterEnd(placed)
  for (const call of placed.calls) {
    if (!isCompleted(call)) continue
    for (const owner of ownersIn(call.outcome.result)) {
      // The zxid of the close is known, and the response is at or after it.
      const end = closed.get(owner)
      if (end !== undefined && !Zxids.isAfter(end, call.outcome.zxid))
        return violated(
          'SESS-1',
          `an ephemeral node outlives its session, which was closed at ${Zxids.show(end)}`,
          call,
        )
      // The zxid of the close may be unknown, but the response is at or after a write that follows the close.
      const writeAfterEnd = writesAfterEnd.get(owner)
      if (writeAfterEnd !== undefined && !Zxids.isAfter(writeAfterEnd.outcome.zxid, call.outcome.zxid))
        return violated(
          'SESS-1',
          'an ephemeral node outlives its session, which ended before this write was invoked',
          writeAfterEnd,
          call,
        )
    }
  }
  return consistent
}

/**
 * Returns, for each ended session, a write that must be ordered after the session's close. Any write qualifies if it
 * was invoked after a client saw the session end. The write with the lowest zxid is chosen.
 */
const firstWritesAfterEnd = (history: History): ReadonlyMap<bigint, CompletedCall> => {
  const writesAfterEnd = new Map<bigint, CompletedCall>()
  if (history.ends === undefined) return writesAfterEnd
  const writes = history.calls
    .filter(isWrite)
    .filter(isCompleted)
    .sort((first, second) => second.invoked - first.invoked)
  let next = 0
  // Sweep backward in time. `first` has the lowest zxid among the writes invoked after the current session end.
  let first: CompletedCall | undefined
  for (const { session, receivedAt } of [...history.ends].sort((one, other) => other.receivedAt - one.receivedAt)) {
    for (let write = writes[next]; write !== undefined && write.invoked > receivedAt; write = writes[next]) {
      if (first === undefined || byZxid(write, first) < 0) first = write
      next += 1
    }
    if (first !== undefined) writesAfterEnd.set(session, first)
  }
  return writesAfterEnd
}

/** Returns the zxid at which each session was closed, from an acknowledged closeSession or from the commit log. */
const closeZxids = (history: History): ReadonlyMap<bigint, Zxids.Zxid> => {
  const closed = new Map<bigint, Zxids.Zxid>()
  for (const call of history.calls)
    if (call.operation.op === 'closeSession' && isCompleted(call) && call.outcome.result.error === 'OK')
      closed.set(call.session, call.outcome.zxid)
  for (const commit of history.commits ?? [])
    if (commit.internal?.op === 'closeSession' && !closed.has(commit.session)) closed.set(commit.session, commit.zxid)
  return closed
}

/** Returns the sessions that own the ephemeral nodes in a result. An owner of 0 marks a persistent node. */
const ownersIn = (result: PartialResult): readonly bigint[] => {
  const { ephemeralOwner = 0n } = result.stat ?? {}
  const own = ephemeralOwner === 0n ? [] : [ephemeralOwner]
  return result.results === undefined ? own : [...own, ...result.results.flatMap(ownersIn)]
}
