/**
 * Checks the two promises that need a leader which confirms itself with a quorum. Apache ZooKeeper makes neither, so the
 * checks of other servers omit this file.
 *
 * - A sync and then a read is linearizable, even if the sync reaches a deposed leader (READ-2).
 * - A response reflects every earlier write of its session, even one whose outcome was lost (SESS-8).
 */
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { SessionId } from '../../../src/service/session.js'
import { TextMap } from '../../../src/collections/text-map.js'
import type { Call, CompletedCall, History } from '../history/history.js'
import { isCompleted, requestKey } from '../history/history.js'
import { partsOf } from '../history/touches.js'
import { firstIndex } from '../lists.js'
import type { Verdict } from '../verdict.js'
import { all, consistent, violated } from '../verdict.js'
import { showSync } from './syncs.js'

/**
 * Checks only zxids, so it needs `checkGuarantees` beside it, which ties each response to its zxid. Takes O(n log n) time.
 */
export const checkFreshness = (history: History): Verdict =>
  all([checkLinearizableSyncs(history), checkInterruptedWrites(history)])

/** A sync must cover all that any client had written or read before the sync began. */
const checkLinearizableSyncs = ({ calls, syncs = [] }: History): Verdict => {
  /** The responses that had the highest zxid so far when they arrived. A zxid with the counter 0 names no write. */
  const maxima: CompletedCall[] = []
  for (const call of calls.filter(isCompleted).sort((one, other) => one.outcome.returned - other.outcome.returned)) {
    const { zxid } = call.outcome
    if (zxid.counter > 0 && Zxids.isAfter(zxid, maxima.at(-1)?.outcome.zxid ?? Zxids.ZERO)) maxima.push(call)
  }
  for (const sync of syncs) {
    const last = maxima[firstIndex(maxima, ({ outcome }) => outcome.returned >= sync.invoked) - 1]
    if (last !== undefined && Zxids.isAfter(last.outcome.zxid, sync.zxid))
      return violated('READ-2', `${showSync(sync)} misses a write that a client had seen before the sync began`, last)
  }
  return consistent
}

/** A write without a response must take effect before the next response of its session, or never. */
const checkInterruptedWrites = (history: History): Verdict => {
  const zxidOf = history.commits === undefined ? zxidsFromStats(history) : zxidsFromCommits(history)
  for (const own of Map.groupBy(history.calls, ({ session }) => session).values()) {
    let last: { readonly write: Call; readonly zxid: Zxid } | undefined
    for (const call of own.toSorted((one, other) => one.xid - other.xid)) {
      if (last !== undefined && showsState(call) && Zxids.isAfter(last.zxid, call.outcome.zxid)) {
        const what = `a response misses an interrupted write of its session, which took effect at ${Zxids.show(last.zxid)}`
        return violated('SESS-8', what, last.write, call)
      }
      const zxid = call.outcome.kind === 'unknown' ? zxidOf(call) : undefined
      if (zxid !== undefined) last = { write: call, zxid }
    }
  }
  return consistent
}

/** Whether a response reflects the tree. A refusal before the SASL login does not, so it may come early (SESS-8.3). */
const showsState = (call: Call): call is CompletedCall =>
  isCompleted(call) && call.outcome.result.error !== 'SESSIONCLOSEDREQUIRESASLAUTH'

/** Returns the zxid at which a write took effect, or undefined if the history does not show that it did. */
type Placement = (write: Call) => Zxid | undefined

/** Places writes by the commit log. A write whose session has moved or ended is logged, but has no effect. */
const zxidsFromCommits = ({ calls, commits = [] }: History): Placement => {
  const operations = new Map(calls.map(({ session, xid, operation }) => [requestKey(session, xid), operation]))
  const zxids = new Map<string, Zxid>()
  const ended = new Set<SessionId>()
  for (const { internal, isRefused, session, xid, zxid } of commits) {
    const key = requestKey(session, xid)
    if (isRefused === true || ended.has(session)) continue
    if (internal === undefined) zxids.set(key, zxid)
    if ((internal ?? operations.get(key))?.op === 'closeSession') ended.add(session)
  }
  return ({ session, xid }) => zxids.get(requestKey(session, xid))
}

/** Places a create by the czxid in a stat of its node, if no other call can have created that node. */
const zxidsFromStats = ({ calls }: History): Placement => {
  const creations = calls.flatMap((call) => createdPathsOf(call).map((path) => ({ call, path })))
  const creationsByPath = TextMap.groupBy(creations, ({ path }) => path)
  const zxids = new Map<Call, Zxid>()
  for (const { operation, outcome } of calls.filter(isCompleted)) {
    const [creation, other] = ('path' in operation ? creationsByPath.get(operation.path ?? '') : undefined) ?? []
    const zxid = outcome.result.stat?.czxid
    if (creation !== undefined && other === undefined && zxid !== undefined) zxids.set(creation.call, zxid)
  }
  return (write) => zxids.get(write)
}

/** Returns the paths that a call asks to create. A sequential node gets a longer path, so no stat matches it. */
const createdPathsOf = (call: Call): readonly string[] =>
  partsOf(call).flatMap((each) => ('flags' in each ? [each.path ?? ''] : []))
