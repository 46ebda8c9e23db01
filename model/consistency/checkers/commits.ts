/**
 * Checks the commit log against client requests and responses (INTEGRITY, FWD-3, FWD-4, SESS-4, SESS-5).
 *
 * The xid is a request's number within its session. A *refused* commit rejects a write because its session had moved.
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { SessionId } from '../../../src/service/session.js'
import type { Call, Commit, History } from '../history/history.js'
import { isCompleted, isWrite, requestKey, showCall } from '../history/history.js'
import { isMoved } from '../history/indeterminate.js'
import type { Verdict, Violation } from '../verdict.js'
import { all, consistent, violated } from '../verdict.js'

/**
 * Checks that each request commits at most once, in session order, and before its response. Returns `Consistent` if the
 * history has no `commits`. Takes linear time.
 */
export const checkCommits = (history: History): Verdict =>
  history.commits === undefined
    ? consistent
    : all([checkSequence(history.commits), checkRequests(history, history.commits)])

/** Checks that the zxids in the commit log strictly increase. */
const checkSequence = (commits: readonly Commit[]): Verdict => {
  let before: Zxids.Zxid | undefined
  for (const { zxid } of commits) {
    if (before !== undefined && !Zxids.isAfter(zxid, before))
      return violated('H1', `${Zxids.show(zxid)} was committed after ${Zxids.show(before)}`)
    before = zxid
  }
  return consistent
}

/** Checks that each commit matches a client's write, and that each acknowledged write has a commit. */
const checkRequests = (history: History, commits: readonly Commit[]): Verdict => {
  const writes = history.calls.filter(isWrite)
  const calls = new Map(writes.map((call) => [requestKey(call.session, call.xid), call]))
  const seen = new Map<Call, Zxids.Zxid>()
  const last = new Map<SessionId, Call>()
  for (const commit of commits) {
    // An internal commit, such as a session expiry, has no client request.
    if (commit.internal !== undefined) continue
    const key = requestKey(commit.session, commit.xid)
    const call = calls.get(key)
    if (call === undefined)
      return violated('INTEGRITY', `${Zxids.show(commit.zxid)} (${key}) was committed, but no client requested it`)
    const before = last.get(commit.session)
    const violation = checkRequest(commit, call, seen.get(call)) ?? checkSessionOrder(commit, call, before)
    if (violation !== undefined) return violation
    // A refused write changes nothing, so it takes no part in the session's order.
    if (commit.isRefused !== true) last.set(commit.session, call)
    seen.set(call, commit.zxid)
  }
  // Session creation is committed as an internal operation.
  const lost = writes.find((call) => isCompleted(call) && !seen.has(call) && call.operation.op !== 'createSession')
  return lost === undefined
    ? consistent
    : violated('COMMITTED-DURABLE', 'an acknowledged write is missing from the commit log', lost)
}

/**
 * Checks one commit against the outcome that its client saw. `earlier` is the zxid of a previous commit of the same
 * call.
 */
const checkRequest = (
  { zxid, isRefused }: Commit,
  call: Call,
  earlier: Zxids.Zxid | undefined,
): Violation | undefined => {
  if (earlier !== undefined)
    return violated('FWD-4', `a write was committed twice, at ${Zxids.show(earlier)} and ${Zxids.show(zxid)}`, call)
  if (call.outcome.kind === 'fail')
    return violated('FWD-4', `a failed write was committed at ${Zxids.show(zxid)}`, call)
  if (!isCompleted(call)) return undefined
  if (Zxids.isBefore(call.outcome.zxid, zxid))
    return violated('FWD-3', `a write returned before its commit at ${Zxids.show(zxid)}: ${showCall(call)}`, call)
  return isRefused === true && !isMoved(call.outcome.result)
    ? violated(
        'SESS-4',
        'a write was rejected because its session had moved, but the response is not SESSIONMOVED',
        call,
      )
    : undefined
}

/** Checks that `call` was sent after `before`, the write of the same session that committed last. */
const checkSessionOrder = ({ xid, isRefused }: Commit, call: Call, before: Call | undefined): Violation | undefined =>
  before !== undefined && before.xid > xid && isRefused !== true && !isLateClose(before, call)
    ? violated('SESS-5', 'two writes of one session were committed out of request order', before, call)
    : undefined

/**
 * Whether a closeSession explains why two writes committed out of order. Servers also accept it on an earlier
 * connection (SESS-4). Any writes ordered after the close fail, so the successful writes remain in order.
 */
const isLateClose = (before: Call, call: Call): boolean =>
  before.operation.op === 'closeSession' || (call.operation.op === 'closeSession' && call.outcome.kind === 'unknown')
