/**
 * Enforces the order of the known zxids in a history where some zxids are missing.
 * Calls with a known zxid run in zxid order. When the search reaches a zxid that appears only in a stat, it must assign
 * that zxid to a write whose zxid is missing. Every other write needs an unused zxid between the known zxids.
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { Service } from '../../sequential/service.js'
import type { CompletedCall, Call } from '../history/history.js'
import { byZxid, hasZxid, isWrite } from '../history/history.js'
import type { StatZxid } from '../history/stats.js'
import { statOnlyZxids, nodesIn } from '../history/stats.js'

type Entry =
  | { readonly kind: 'write' | 'read'; readonly zxid: Zxids.Zxid; readonly call: Call }
  | { readonly kind: 'stat'; readonly zxid: Zxids.Zxid; readonly statZxid: StatZxid }

/** The known zxids in ascending order, and how far the search has advanced through them. */
export interface ZxidOrder {
  readonly entries: readonly Entry[]
  /** Index of the next entry. */
  readonly next: number
  /** Lower bound of the zxid of the current state. */
  readonly current: Zxids.Zxid
}

/**
 * Sorts all known zxids into `entries`: those of responses, and those that appear only in a stat. Returns the position
 * before the first entry.
 */
export const startOf = (responses: readonly CompletedCall[]): ZxidOrder => {
  const known = responses
    .filter(hasZxid)
    .sort((one, other) => byZxid(one, other) || one.outcome.returned - other.outcome.returned)
    .map((call): Entry => ({ kind: isWrite(call) ? 'write' : 'read', zxid: call.outcome.zxid, call }))
  const taken = new Set(known.filter(({ kind }) => kind === 'write').map(({ zxid }) => Zxids.show(zxid)))
  const shown = statOnlyZxids(responses, (zxid) => taken.has(Zxids.show(zxid))).map(
    (statZxid): Entry => ({ kind: 'stat', zxid: statZxid.zxid, statZxid }),
  )
  // At the same zxid, the write precedes the reads that observe it.
  const entries = [...known, ...shown].sort(
    (one, other) => Zxids.compare(one.zxid, other.zxid) || Number(one.kind === 'read') - Number(other.kind === 'read'),
  )
  return { entries, next: 0, current: Zxids.ZERO }
}

/** Returns whether the known zxids allow the call to come next. */
export const allows = ({ entries, next }: ZxidOrder, call: Call): boolean => {
  const entry = entries[next]
  return !hasZxid(call) || (entry?.kind !== 'stat' && entry?.call === call)
}

/** Returns the next known zxid if it appears only in a stat and must be assigned to a write. */
export const unclaimed = ({ entries, next }: ZxidOrder): StatZxid | undefined => {
  const entry = entries[next]
  return entry?.kind === 'stat' ? entry.statZxid : undefined
}

/** Returns whether the search can advance to the given zxid without passing the next known zxid. */
export const canReach = ({ entries, next }: ZxidOrder, zxid: Zxids.Zxid): boolean => {
  const entry = entries[next]
  return (
    // A read only observes its zxid, so a write may still take that zxid.
    entry === undefined || Zxids.isBefore(zxid, entry.zxid) || (entry.kind === 'read' && Zxids.equals(zxid, entry.zxid))
  )
}

/** Returns the position after the next entry. */
export const afterEntry = ({ entries, next, current }: ZxidOrder): ZxidOrder => ({
  entries,
  next: next + 1,
  current: entries[next]?.zxid ?? current,
})

/** Returns the position after a write whose zxid was never observed, or undefined if no zxid is free. */
export const afterUnseen = (order: ZxidOrder): ZxidOrder | undefined => {
  // After the last known zxid, free zxids never run out and need no counting.
  if (order.next === order.entries.length) return order
  const current = Zxids.next(order.current)
  return canReach(order, current) ? { ...order, current } : undefined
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
