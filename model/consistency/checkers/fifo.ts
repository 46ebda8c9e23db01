/** Checks that each session receives its responses in request order (FWD-2, SESS-5). */
import type { SessionId } from '../../../src/service/session.js'
import type { CompletedCall, Call, History } from '../history/history.js'
import { isAbandoned, isCompleted } from '../history/history.js'
import { firstIndex } from '../lists.js'
import type { Verdict } from '../verdict.js'
import { consistent, violated } from '../verdict.js'

/**
 * Checks that the responses of a session are in FIFO order. If reconnections were recorded, also checks that no
 * response follows a lost request on the same connection. Takes O(n log n) time.
 */
export const checkPipelines = (history: History): Verdict => {
  const connectionAt = connectionsOf(history)
  const answered = new Map<SessionId, CompletedCall>()
  const lost = new Map<SessionId, Call>()
  for (const call of [...history.calls].sort((first, second) => first.xid - second.xid)) {
    const { session } = call
    // A request is lost if its response never came, although the client kept waiting.
    if (call.outcome.kind === 'unknown' && !isAbandoned(call)) lost.set(session, call)
    if (!isCompleted(call)) continue
    const before = answered.get(session)
    if (before !== undefined && before.outcome.returned > call.outcome.returned)
      return violated('FWD-2', 'a request returned before an earlier request of its session', before, call)
    answered.set(session, call)
    const lostCall = lost.get(session)
    if (lostCall === undefined || connectionAt === undefined) continue
    if (connectionAt(session, lostCall.invoked) === connectionAt(session, call.invoked))
      return violated(
        'SESS-5',
        'a request returned although an earlier request on the same connection was lost',
        lostCall,
        call,
      )
  }
  return consistent
}

/**
 * Returns a function that gives the index of a session's connection at a given time. Returns undefined if reconnections
 * were not recorded.
 */
export const connectionsOf = ({
  reconnections,
}: History): ((session: SessionId, moment: number) => number) | undefined => {
  if (reconnections === undefined) return undefined
  const moments = Map.groupBy(
    reconnections.toSorted((first, second) => first.at - second.at),
    ({ session }) => session,
  )
  return (session, moment) => firstIndex(moments.get(session) ?? [], ({ at }) => at > moment)
}
