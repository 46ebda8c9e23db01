/**
 * Detects lost writes (COMMITTED-DURABLE). Once a client has observed a change, no read at a later zxid may return the
 * node's earlier state. Indeterminate writes cannot explain such a read, so this check needs no search.
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { SessionId } from '../../../src/service/session.js'
import type { ReadonlyTextMap } from '../../../src/collections/text-map.js'
import { TextMap } from '../../../src/collections/text-map.js'
import type { Call, CompletedCall, History } from '../history/history.js'
import { byZxid, isCompleted, isWrite } from '../history/history.js'
import { nodesIn } from '../history/stats.js'
import { append } from '../lists.js'
import type { Verdict } from '../verdict.js'
import { consistent, violated } from '../verdict.js'

/** The stat fields that record the last change to a node's data and to its children. */
const ZXID_FIELDS = ['mzxid', 'pzxid'] as const

/** A response that contains a node's stat, and the mzxid or pzxid in that stat. */
interface StatObservation {
  readonly call: CompletedCall
  readonly zxid: Zxids.Zxid
  readonly version?: number | undefined
}

/**
 * Checks that a change is never lost after a client has observed it. If the client history includes a commit log,
 * returns `Consistent` and leaves this to a more precise check. Takes O(n log n) time.
 */
export const checkNothingLost = (history: History): Verdict => {
  if (history.commits !== undefined) return consistent
  const answered = history.calls.filter(isCompleted)
  for (const field of ZXID_FIELDS) {
    const observed = observationsByNode(answered, field)
    for (const [key, known] of observed.entries()) {
      const found = findLostChange(known)
      if (found === undefined) continue
      const [earlier, later] = found
      // The key is "czxid path".
      const path = key.slice(key.indexOf(' ') + 1)
      const what =
        `a client observed a change to ${path} at ${Zxids.show(earlier.zxid)}, but a read at ` +
        `${Zxids.show(later.call.outcome.zxid)} returned the older state from ${Zxids.show(later.zxid)}`
      return { ...violated('COMMITTED-DURABLE', what, earlier.call, later.call), anomaly: 'missed-write' }
    }
  }
  return consistent
}

/**
 * Detects lost writes from stats alone. A read is at least as recent as every zxid that its session has seen in a stat,
 * and each change of a node's data has a higher version than the changes before it. Takes O(n log n) time.
 */
export const checkStats = ({ calls }: History): Verdict => {
  const answered = calls.filter(isCompleted).sort((one, other) => one.xid - other.xid)
  // For each session, the highest zxid in its stats so far, and the call that showed it.
  const highest = new Map<SessionId, StatObservation>()
  const witnesses = new Map<Call, Call>()
  const positioned = answered.map((call): Call => {
    const zxids = nodesIn(call).flatMap(({ stat }) => ZXID_FIELDS.flatMap((field) => stat[field] ?? []))
    const own = { call, zxid: zxids.reduce(Zxids.max, Zxids.ZERO) }
    const before = highest.get(call.session) ?? own
    const latest = Zxids.isAfter(before.zxid, own.zxid) ? before : own
    highest.set(call.session, latest)
    const copy = { ...call, outcome: { ...call.outcome, zxid: latest.zxid } }
    witnesses.set(copy, latest.call)
    return copy
  })
  const verdict = checkNothingLost({ calls: positioned })
  if (verdict.kind !== 'Violation') return checkVersions(answered)
  return {
    ...verdict,
    calls: [...verdict.calls.slice(-1).flatMap((read) => witnesses.get(read) ?? []), ...verdict.calls],
  }
}

/** Checks that no change of a node's data reuses the version of an earlier change. */
const checkVersions = (answered: readonly CompletedCall[]): Verdict => {
  for (const observed of observationsByNode(answered, 'mzxid').values()) {
    const ordered = observed.toSorted(
      (one, other) => Zxids.compare(one.zxid, other.zxid) || (one.version ?? 0) - (other.version ?? 0),
    )
    for (const [index, later] of ordered.entries()) {
      const earlier = ordered[index - 1]
      if (earlier?.version === undefined || later.version === undefined) continue
      if (later.version > earlier.version || Zxids.equals(earlier.zxid, later.zxid)) continue
      const what =
        `the change at ${Zxids.show(later.zxid)} ignores the change at ${Zxids.show(earlier.zxid)} ` +
        `(version: expected more than ${earlier.version}, got ${later.version})`
      return { ...violated('COMMITTED-DURABLE', what, earlier.call, later.call), anomaly: 'wrong-version' }
    }
  }
  return consistent
}

/** Groups the observations by path and czxid, so that a recreated node counts as a different node. */
const observationsByNode = (
  answered: readonly CompletedCall[],
  field: (typeof ZXID_FIELDS)[number],
): ReadonlyTextMap<readonly StatObservation[]> => {
  const observed = new TextMap<StatObservation[]>()
  for (const call of answered)
    for (const { path, stat } of nodesIn(call)) {
      const [zxid, czxid] = [stat[field], stat.czxid]
      if (zxid !== undefined && czxid !== undefined)
        append(observed, `${Zxids.show(czxid)} ${path}`, { call, zxid, version: stat.version })
    }
  return observed
}

/**
 * Returns an observed change, and a read at or after the change's zxid that still shows an older state of the node.
 * Only a read can prove a loss. The zxid in a write's response may be newer than the stat in that response.
 */
const findLostChange = (
  observed: readonly StatObservation[],
): readonly [earlier: StatObservation, later: StatObservation] | undefined => {
  const byChangeZxid = observed.toSorted((one, other) => Zxids.compare(one.zxid, other.zxid))
  const reads = observed.filter(({ call }) => !isWrite(call)).toSorted((one, other) => byZxid(one.call, other.call))
  let next = 0
  for (const read of reads) {
    while (next < byChangeZxid.length && !isAfterResponse(byChangeZxid[next], read)) next += 1
    // The newest change at or before the zxid of the read's response. The read's stat must not be older.
    const latest = byChangeZxid[next - 1]
    if (latest !== undefined && Zxids.isAfter(latest.zxid, read.zxid)) return [latest, read]
  }
  return undefined
}

const isAfterResponse = (change: StatObservation | undefined, { call }: StatObservation): boolean =>
  change !== undefined && Zxids.isAfter(change.zxid, call.outcome.zxid)
