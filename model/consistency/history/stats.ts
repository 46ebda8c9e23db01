/**
 * Extracts zxids from the stats in responses. Each such zxid must belong to a write.
 *
 * A *stat* is a node's metadata. Its czxid, mzxid and pzxid identify the node's creation, last data change and last
 * child change.
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { MultiOperation } from '../../../src/service/request.js'
import type { NodeStat, PartialResult } from '../../sequential/result.js'
import type { Operation } from '../../sequential/service.js'
import type { CompletedCall, Call } from './history.js'
import { hasZxid, isCompleted } from './history.js'
import type { NodeContents, ZxidField } from './touches.js'
import { canSetField, alwaysSetsField, contradictsChildren } from './touches.js'

/** A zxid that appears in a stat but belongs to no completed write. */
export interface StatZxid {
  readonly zxid: Zxids.Zxid
  readonly shownBy: CompletedCall
  readonly field: ZxidField
  readonly path: string
  readonly contents: NodeContents
}

interface ObservedNode {
  readonly path: string
  readonly stat: Partial<NodeStat>
  readonly contents: NodeContents
}

/** Returns the nodes whose stats appear in a response. */
export const nodesIn = ({ operation, outcome }: CompletedCall): readonly ObservedNode[] => {
  const nodeOf = (path: string | undefined, { stat, data, children }: PartialResult): readonly ObservedNode[] =>
    stat === undefined || path === undefined ? [] : [{ path, stat, contents: { data, children } }]
  const { result } = outcome
  if (operation.op === 'multi' || operation.op === 'multiRead')
    return (result.results ?? []).flatMap((part, index) => nodeOf(part.path ?? operation.operations[index]?.path, part))
  return nodeOf(result.path ?? ('path' in operation ? operation.path : undefined), result)
}

const ZXID_FIELDS: readonly ZxidField[] = ['mzxid', 'czxid', 'pzxid']

/**
 * Returns the zxids that appear in a stat but belong to no completed write, sorted and without duplicates. A write
 * without a known zxid must have produced each one. `shownBy` is the first call that revealed the zxid, and `contents`
 * holds any data or children that came with the stat.
 *
 * @param isTaken tests whether a zxid belongs to a completed write
 */
export const statOnlyZxids = (
  calls: readonly CompletedCall[],
  isTaken: (zxid: Zxids.Zxid) => boolean,
): readonly StatZxid[] => {
  const found = new Map<string, StatZxid>()
  for (const call of calls)
    for (const { path, stat, contents } of nodesIn(call))
      for (const field of ZXID_FIELDS) {
        const zxid = stat[field]
        // Zxid 0 belongs to the initial tree, not to a write.
        if (zxid === undefined || Zxids.equals(zxid, Zxids.ZERO) || isTaken(zxid)) continue
        const statZxid = { zxid, shownBy: call, field, path, contents }
        const known = found.get(Zxids.show(zxid))
        if (known === undefined) found.set(Zxids.show(zxid), statZxid)
        // Prefer a response with data or children, which helps to identify the write.
        else if (!hasContents(known) && hasContents(statZxid))
          found.set(Zxids.show(zxid), { ...statZxid, shownBy: known.shownBy })
      }
  return [...found.values()].sort((first, second) => Zxids.compare(first.zxid, second.zxid))
}

const hasContents = ({ field, contents }: StatZxid): boolean =>
  (field === 'mzxid' && contents.data !== undefined) || (field === 'pzxid' && contents.children !== undefined)

/** Returns whether the operation could have produced this zxid. */
export const canProduceZxid = ({ field, path, contents }: StatZxid, operation: Operation): boolean =>
  canSetField(operation, field, path, contents)

/**
 * Returns whether the response proves that the operation did not run at `zxid`. This is the case if the operation would
 * have updated a stat field, but that field is still older than `zxid`.
 */
export const contradicts = (response: CompletedCall, operation: Operation, zxid: Zxids.Zxid): boolean =>
  nodesIn(response).some(({ path, stat }) =>
    ZXID_FIELDS.some((field) => isBehind(stat[field], zxid) && alwaysSetsField(operation, field, path)),
  )

/**
 * Returns whether a read's result makes it unlikely that the operation ran just before the read. This is only a search
 * heuristic.
 */
export const isUnlikelyPredecessor = (
  { operation: request, outcome }: CompletedCall,
  operation: Operation,
): boolean => {
  // Only exists, getData and getChildren requests have a `watch` field.
  if (!('watch' in request)) return false
  const { error, children } = outcome.result
  if (error === 'NONODE') return canSetField(operation, 'czxid', request.path)
  return children !== undefined && contradictsChildren(operation, request.path, children)
}

const isBehind = (recorded: Zxids.Zxid | undefined, zxid: Zxids.Zxid): boolean =>
  recorded !== undefined && Zxids.isBefore(recorded, zxid)

/** Fills in the missing zxid of a write from the stat that the write returned. */
export const withZxidFromStat = (call: Call): Call => {
  if (!isCompleted(call) || hasZxid(call)) return call
  const { operation, outcome } = call
  /** Returns the zxid of a create or setData, as shown by the stat in its own result. */
  const own = (element: Operation | MultiOperation, result: PartialResult | undefined): Zxids.Zxid | undefined => {
    const { czxid, mzxid, pzxid } = result?.stat ?? {}
    // Only creates have flags. All three zxids of a new node are equal, so any recorded one will do.
    if ('flags' in element) return mzxid ?? czxid ?? pzxid
    return element.op === 'setData' ? mzxid : undefined
  }
  const zxid =
    operation.op === 'multi'
      ? operation.operations.flatMap((element, index) => own(element, outcome.result.results?.[index]) ?? [])[0]
      : own(operation, outcome.result)
  return zxid === undefined ? call : { ...call, outcome: { ...outcome, zxid } }
}
