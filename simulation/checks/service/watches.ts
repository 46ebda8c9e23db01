/** Tracks the watches of one connection, and the exact sequence of events that the connection must receive (SESS-6). */
import * as Zxids from '../../../src/core/zxid.js'
import type { Id } from '../../../src/service/acl.js'
import type { ErrorName } from '../../../src/service/error.js'
import type { Request, SetWatches } from '../../../src/service/request.js'
import type { WatchKind, WatchUsage } from '../../../src/service/watch.js'
import { hasPermission } from '../../../model/sequential/access.js'
import type { ModelEvent, ModelReplica } from './replica.js'
import { sumOf } from '../step.js'

/** The index is the protocol's watcher type minus one. */
const KINDS_BY_TYPE: readonly (readonly WatchKind[])[] = [
  ['child'],
  ['data'],
  ['child', 'data', 'persistent', 'recursive'],
  ['persistent'],
  ['recursive'],
]

/** Formats the fields of a watch event that the client receives. */
export const showWatchEvent = ({ type, path, zxid }: Omit<ModelEvent, 'acl'>): string =>
  `${type} ${path} at zxid ${Zxids.show(zxid)}`

export class WatchModel {
  readonly paths: Readonly<Record<WatchKind, Set<string>>> = {
    data: new Set(),
    child: new Set(),
    persistent: new Set(),
    recursive: new Set(),
  }
  /** The events that the connection has yet to receive, formatted by `showWatchEvent`. */
  readonly due: string[] = []

  hasPersistent(): boolean {
    return this.paths.persistent.size + this.paths.recursive.size > 0
  }

  usage(): WatchUsage {
    const all = Object.values(this.paths).flatMap((paths) => [...paths])
    return { size: all.length, pathLength: sumOf(all, ({ length }) => length) }
  }

  /**
   * Queues the event for the client if a watch matches and the ACL allows it. Returns whether a watch matches. A
   * one-shot watch is consumed even if the ACL hides the event.
   */
  fire(event: ModelEvent, ids: readonly Id[]): boolean {
    const { type, path, acl } = event
    const { data, child, persistent, recursive } = this.paths
    const isOfChildren = type === 'NodeChildrenChanged'
    // Data and child watches are one-shot: `delete` both tests and consumes them. The array avoids short-circuiting, so
    // one event consumes both. A recursive watch covers its subtree but gets no NodeChildrenChanged.
    const matches = [
      !isOfChildren && data.delete(path),
      (isOfChildren || type === 'NodeDeleted') && child.delete(path),
      persistent.has(path),
      !isOfChildren && [...recursive].some((top) => top === '/' || `${path}/`.startsWith(`${top}/`)),
    ].includes(true)
    if (matches && hasPermission(ids, acl, 'read')) this.due.push(showWatchEvent(event))
    return matches
  }

  /** Returns the expected result of a request for one path's watches. Mode 0 is persistent, and mode 1 recursive. */
  execute(request: Extract<Request, { readonly op: 'addWatch' | 'checkWatches' | 'removeWatches' }>): ErrorName {
    const { paths } = this
    if (request.op === 'addWatch') {
      const pathsOfMode = [paths.persistent, paths.recursive][request.mode]
      if (pathsOfMode === undefined) return 'MARSHALLINGERROR'
      pathsOfMode.add(request.path)
      return 'OK'
    }
    // A watcher type selects one or all kinds of watch. The protocol numbers the types from 1.
    const selectedKinds = KINDS_BY_TYPE[request.watcherType - 1]
    if (selectedKinds === undefined) return 'MARSHALLINGERROR'
    const held = selectedKinds.filter((kind) => paths[kind].has(request.path))
    if (request.op === 'removeWatches') for (const kind of held) paths[kind].delete(request.path)
    return held.length > 0 ? 'OK' : 'NOWATCHER'
  }

  /**
   * Re-registers a reconnected client's watches. A one-shot watch fires at once instead if its node has changed since
   * `relativeZxid`, the last zxid that the client has seen.
   */
  restore(request: SetWatches, replica: ModelReplica, ids: readonly Id[]): void {
    const { paths, due } = this
    /** Queues an event that the client missed while disconnected, if the ACL allows it. Such an event has no zxid. */
    const miss = (type: ModelEvent['type'], path: string): void => {
      const { acl } = replica.read('getACL', path)
      // A deleted node has no ACL, so its event is always sent.
      if (acl === undefined || hasPermission(ids, acl, 'read'))
        due.push(showWatchEvent({ type, path, zxid: Zxids.UNTRUSTED }))
    }
    /** Registers the watch, or fires it if the node is gone or its `field` is newer than the client's last zxid. */
    const restoreOne = (path: string, kind: WatchKind, field: 'mzxid' | 'pzxid', type: ModelEvent['type']): void => {
      const { stat } = replica.read('getData', path)
      if (stat === undefined) miss('NodeDeleted', path)
      else if (Zxids.isAfter(stat[field], request.relativeZxid)) miss(type, path)
      else paths[kind].add(path)
    }
    for (const path of request.dataWatches) restoreOne(path, 'data', 'mzxid', 'NodeDataChanged')
    for (const path of request.existWatches)
      if (replica.read('getData', path).stat === undefined) paths.data.add(path)
      else miss('NodeCreated', path)
    for (const path of request.childWatches) restoreOne(path, 'child', 'pzxid', 'NodeChildrenChanged')
    // Only setWatches2 carries persistent watches.
    if (request.op === 'setWatches') return
    for (const path of request.persistentWatches) paths.persistent.add(path)
    for (const path of request.recursiveWatches) paths.recursive.add(path)
  }
}
