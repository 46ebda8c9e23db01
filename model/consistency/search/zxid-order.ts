/**
 * Enforces the order of the known zxids in a history.
 * Calls with a known zxid run in zxid order. When the search reaches a zxid that appears only in a stat, it must assign
 * that zxid to a write whose zxid is missing. Every other write needs an unused zxid between the known zxids.
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { Service } from '../../sequential/service.js'
import type { CompletedCall, Call } from '../history/history.js'
import { byZxid, isWrite } from '../history/history.js'
import { hasEffect } from '../history/positions.js'
import type { StatZxid } from '../history/stats.js'
import { statOnlyZxids, nodesIn } from '../history/stats.js'
import type { Window } from '../history/windows.js'
import { isWithin } from '../history/windows.js'

type Entry =
  | { readonly kind: 'call'; readonly zxid: Zxids.Zxid; readonly call: CompletedCall }
  | { readonly kind: 'stat'; readonly zxid: Zxids.Zxid; readonly statZxid: StatZxid }

/** The known zxids in ascending order, and how far the search has advanced through them. */
export interface ZxidOrder {
  readonly entries: readonly Entry[]
  readonly taken: TakenZxids
  /** Index of the next entry. */
  readonly next: number
  /** Lower bound of the zxid of the current state. */
  readonly current: Zxids.Zxid
}

/** Maps the zxid of each completed write, as text, to the next zxid that belongs to no completed write. */
export type TakenZxids = ReadonlyMap<string, Zxids.Zxid>

/** Collects the zxids of the writes among the calls. If they are 1:2 and 1:3, both map to 1:4. */
export const takenBy = (calls: readonly CompletedCall[]): TakenZxids => {
  const taken = new Map<string, Zxids.Zxid>()
  for (const { outcome } of calls.filter(isWrite).sort(byZxid).reverse())
    taken.set(Zxids.show(outcome.zxid), freeAfter(taken, outcome.zxid))
  return taken
}

/** Returns the next zxid that belongs to no completed write. */
export const freeAfter = (taken: TakenZxids, zxid: Zxids.Zxid): Zxids.Zxid =>
  taken.get(Zxids.show(Zxids.next(zxid))) ?? Zxids.next(zxid)

/**
 * Sorts all known zxids into `entries`: those of responses, and those that appear only in a stat. Returns the position
 * before the first entry.
 *
 * @param pinned the responses whose zxid is known
 */
export const startOf = (
  responses: readonly CompletedCall[],
  pinned: readonly CompletedCall[],
  taken = takenBy(pinned),
): ZxidOrder => {
  const known = pinned.toSorted(byPosition).map((call): Entry => ({ kind: 'call', zxid: call.outcome.zxid, call }))
  const shown = statOnlyZxids(responses, (zxid) => taken.has(Zxids.show(zxid))).map(
    (statZxid): Entry => ({ kind: 'stat', zxid: statZxid.zxid, statZxid }),
  )
  // The sort is stable, so a zxid from a stat precedes the reads that observe it.
  const entries = [...shown, ...known].sort((one, other) => Zxids.compare(one.zxid, other.zxid))
  return { entries, taken, next: 0, current: Zxids.ZERO }
}

/**
 * Orders calls by zxid. A successful write precedes the reads with its zxid. A rejected write changes nothing, so such
 * reads may lie on either side of it, and the order of the responses decides.
 */
export const byPosition = (one: CompletedCall, other: CompletedCall): number =>
  byZxid(one, other) ||
  Number(isSuccessfulWrite(other)) - Number(isSuccessfulWrite(one)) ||
  one.outcome.returned - other.outcome.returned ||
  one.xid - other.xid

const isSuccessfulWrite = (call: Call): boolean => isWrite(call) && hasEffect(call)

/** Returns the only pinned call that may come next. Undefined at the end, and while a zxid is unclaimed. */
export const nextCall = ({ entries, next }: ZxidOrder): CompletedCall | undefined => {
  const entry = entries[next]
  return entry?.kind === 'call' ? entry.call : undefined
}

/** Returns the next known zxid if it appears only in a stat and must be assigned to a write. */
export const unclaimed = ({ entries, next }: ZxidOrder): StatZxid | undefined => {
  const entry = entries[next]
  return entry?.kind === 'stat' ? entry.statZxid : undefined
}

/** Returns whether the search can advance to the given zxid without passing the next known zxid. */
export const canReach = ({ entries, next }: ZxidOrder, zxid: Zxids.Zxid): boolean => {
  const entry = entries[next]
  if (entry === undefined || Zxids.isBefore(zxid, entry.zxid)) return true
  // A read only observes its zxid, so a write may still take that zxid.
  return entry.kind === 'call' && !isWrite(entry.call) && Zxids.equals(zxid, entry.zxid)
}

/** Returns the position after the next entry. */
export const afterEntry = ({ entries, taken, next, current }: ZxidOrder): ZxidOrder => ({
  entries,
  taken,
  next: next + 1,
  current: entries[next]?.zxid ?? current,
})

/** Returns the position after a write whose zxid was never observed, or undefined if no zxid in its window is free. */
export const afterUnseen = (order: ZxidOrder, window?: Window): ZxidOrder | undefined => {
  // After the last known zxid, free zxids never run out and need no counting.
  if (order.next === order.entries.length && window === undefined) return order
  const current = freeAfter(order.taken, Zxids.max(order.current, window?.after ?? Zxids.ZERO))
  return canReach(order, current) && (window === undefined || isWithin(window, current))
    ? { ...order, current }
    : undefined
}

/**
 * Stands for every zxid that was never observed. Its counter is fractional, so it matches no real zxid. A single value
 * lets the search recognize a state that it has already reached in a different order.
 */
export const PLACEHOLDER: Zxids.Zxid = Zxids.zxid(0, 0.5)

/**
 * Returns whether the node at `path` now has `zxid` in the stat field in which the call `shownBy` saw it. The search
 * calls this right after it assigns that zxid to a write, in order to reject a wrong assignment early.
 */
export const isClaimed = (service: Service, { zxid, field, path, shownBy }: StatZxid): boolean => {
  const { stat } = service.execute(shownBy.session, { op: 'exists', path, watch: false }, Zxids.ZERO)
  if (stat === undefined || !Zxids.equals(stat[field], zxid)) return false
  // A data or child change must also produce the version that the client saw, if it was recorded.
  if (field === 'czxid') return true
  const versionField = field === 'mzxid' ? 'version' : 'cversion'
  const shown = nodesIn(shownBy).find(
    (node) => node.path === path && Zxids.equals(node.stat[field] ?? Zxids.ZERO, zxid),
  )
  const shownVersion = shown?.stat[versionField]
  return shownVersion === undefined || shownVersion === stat[versionField]
}
