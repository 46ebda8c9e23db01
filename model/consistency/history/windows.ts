/**
 * Computes the zxid window in which each indeterminate write may have taken effect (FWD-4, SESS-5). Windows carry
 * real-time order and session order into the search of a partition, which does not see the other calls.
 *
 * A write is *indeterminate* if its client received no response. The xid is a request's number within its session.
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { SessionId } from '../../../src/service/session.js'
import type { CompletedCall, Call, History } from './history.js'
import { isWrite } from './history.js'
import type { Expiry } from './indeterminate.js'
import { expiries, checkable, unknownWrites } from './indeterminate.js'
import { firstIndex } from '../lists.js'

/** A range of zxids that excludes both bounds. */
export interface Window {
  readonly after: Zxids.Zxid
  /** Undefined if there is no upper bound. */
  readonly before: Zxids.Zxid | undefined
}

export const isWithin = ({ after, before }: Window, zxid: Zxids.Zxid): boolean =>
  Zxids.isAfter(zxid, after) && (before === undefined || Zxids.isBefore(zxid, before))

/** The window of each indeterminate write, and of each session's expiry. */
export type Windows = ReadonlyMap<Call | SessionId, Window>

/** Returns the zxid windows of all indeterminate writes and session expiries, in O(n log n) time. */
export const windowsOf = (history: History): Windows => {
  const responses = checkable(history.calls)
  const bySession = [...Map.groupBy(responses, ({ session }) => session)]
  const known: KnownZxids = {
    ofSession: new Map(bySession.map(([session, own]) => [session, requestsOf(own)])),
    returnedBefore: latestReturned(responses),
    invokedAfter: firstInvoked(responses),
  }
  return new Map<Call | SessionId, Window>([
    ...unknownWrites(history).map((call) => [call, writeWindow(known, call)] as const),
    ...expiries(history).map((expiry) => [expiry.session, expiryWindow(known, expiry)] as const),
  ])
}

/** The zxids of the responses, indexed by session and by time. */
interface KnownZxids {
  readonly ofSession: ReadonlyMap<SessionId, ReturnType<typeof requestsOf>>
  readonly returnedBefore: (time: number) => Zxids.Zxid
  readonly invokedAfter: (time: number) => Zxids.Zxid | undefined
}

/**
 * Returns the window of an indeterminate write: after its session's earlier calls and every call that returned before
 * its invocation, and before its session's later writes. A later read is no bound, because it may overtake the write.
 */
const writeWindow = ({ ofSession, returnedBefore }: KnownZxids, { session, xid, invoked }: Call): Window => {
  const own = ofSession.get(session)
  return {
    after: Zxids.max(returnedBefore(invoked), own?.lastBefore(xid) ?? Zxids.ZERO),
    before: own?.firstWriteAfter(xid),
  }
}

/**
 * Returns the zxid window of a session expiry. The expiry follows the session's last accepted write (`afterXid`). It
 * precedes the session's next write, and every write invoked after a client saw the session end (`doneBy`).
 */
const expiryWindow = ({ ofSession, invokedAfter }: KnownZxids, { session, afterXid, doneBy }: Expiry): Window => {
  const deadline = doneBy === undefined ? undefined : invokedAfter(doneBy)
  const own = ofSession.get(session)
  // Any write after the last accepted one returned SESSIONEXPIRED.
  const refused = own?.firstWriteAfter(afterXid)
  return {
    after: own?.lastWriteUpTo(afterXid) ?? Zxids.ZERO,
    before: earlier(deadline, refused),
  }
}

const earlier = (first: Zxids.Zxid | undefined, second: Zxids.Zxid | undefined): Zxids.Zxid | undefined =>
  first === undefined || (second !== undefined && Zxids.isBefore(second, first)) ? second : first

/**
 * Returns three lookups over the completed calls of one session. Given an xid, they return a zxid or undefined:
 * - `lastBefore`: the highest zxid among the responses to earlier requests.
 * - `lastWriteUpTo`: the highest zxid among the writes up to and including that request.
 * - `firstWriteAfter`: the lowest zxid among the later writes.
 */
const requestsOf = (own: readonly CompletedCall[]) => {
  const byXid = own.toSorted((first, second) => first.xid - second.xid)
  const writes = byXid.filter(isWrite)
  // Running maxima over the prefixes, and running minima over the suffixes.
  const lastOf = scan(byXid, zxidOf, Zxids.max)
  const lastWriteOf = scan(writes, zxidOf, Zxids.max)
  const firstWriteFrom = scan(writes.toReversed(), zxidOf, (one, other) => earlier(one, other) ?? one).toReversed()
  return {
    lastBefore: (xid: number) => lastOf[firstIndex(byXid, (call) => call.xid >= xid) - 1],
    lastWriteUpTo: (xid: number) => lastWriteOf[firstIndex(writes, (call) => call.xid > xid) - 1],
    firstWriteAfter: (xid: number) => firstWriteFrom[firstIndex(writes, (call) => call.xid > xid)],
  }
}

const zxidOf = ({ outcome }: CompletedCall): Zxids.Zxid => outcome.zxid

/** Returns a function that gives the highest zxid returned before a given time. */
const latestReturned = (responses: readonly CompletedCall[]): ((time: number) => Zxids.Zxid) => {
  const byReturn = responses.toSorted((first, second) => first.outcome.returned - second.outcome.returned)
  const latest = scan(byReturn, zxidOf, Zxids.max)
  return (time) => latest[firstIndex(byReturn, (call) => call.outcome.returned >= time) - 1] ?? Zxids.ZERO
}

/** Returns a function that gives the lowest zxid among the writes invoked after a given time. */
const firstInvoked = (responses: readonly CompletedCall[]): ((time: number) => Zxids.Zxid | undefined) => {
  const byInvocation = responses.filter(isWrite).sort((first, second) => first.invoked - second.invoked)
  const first = scan(byInvocation.toReversed(), zxidOf, (one, other) => earlier(one, other) ?? one).toReversed()
  return (time) => first[firstIndex(byInvocation, (call) => call.invoked > time)]
}

/** Returns the accumulated value of each non-empty prefix. */
const scan = <A, B>(elements: readonly A[], valueOf: (element: A) => B, combine: (sofar: B, value: B) => B): B[] => {
  let sofar: B | undefined
  return elements.map((element) => {
    const value = valueOf(element)
    sofar = sofar === undefined ? value : combine(sofar, value)
    return sofar
  })
}
