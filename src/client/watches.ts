/** A session's watches, indexed by kind and path. SESS-6. */
import type { Zxid } from '../core/zxid.js'
import { errorCode } from '../service/error.js'
import { watchedParentOf } from '../service/path.js'
import type { SetWatches } from '../service/request.js'
import type { Reply, WatchEventType } from '../service/response.js'
import { TextMap, TextSet } from '../collections/text-map.js'
import { utf8Length } from '../text/utf8.js'
import { kindOfMode, kindsOfType } from '../service/watcher-type.js'
import type { ClientOperation } from './protocol.js'

/** A notification that a watched node has changed. It carries no data, so read the node again. */
export interface WatchedEvent {
  /**
   * The client adds two types to those of the server:
   *
   * - `Reconnected` goes to the watchers of `addWatch` after each reconnect, because the server does not report the
   *   changes that they have missed. The watch is active again, so a read that follows the event misses no change.
   * - `SessionEnded` means that the session expired or was closed, so no further events follow.
   */
  readonly type: WatchEventType | 'Reconnected' | 'SessionEnded'
  /**
   * The node that changed, without the chroot. For `NodeChildrenChanged`, it is the parent. For the client's own types,
   * it is the watched path.
   */
  readonly path: string
}

/**
 * Receives an event before any result that shows the change (SESS-6). If it throws or rejects, the client calls
 * `onError` and continues.
 */
export type Watcher = (event: WatchedEvent) => void

/** The kinds of watches, in the order in which a server restores them. `exist` is a watch on a missing node. */
export const ALL = ['data', 'exist', 'child', 'persistent', 'recursive'] as const
export type WatcherKind = (typeof ALL)[number]

/** The kinds that `addWatch` sets. A server restores them without reporting the changes that they have missed. */
export const PERSISTENT: readonly WatcherKind[] = ['persistent', 'recursive']

/** The kinds of watchers to remove after each type of event. */
const ended: Readonly<Record<WatchedEvent['type'], readonly WatcherKind[]>> = {
  NodeCreated: ['data', 'exist'],
  NodeDataChanged: ['data', 'exist'],
  NodeDeleted: ['data', 'exist', 'child'],
  NodeChildrenChanged: ['child'],
  Reconnected: [],
  SessionEnded: ALL,
}

const byKind = <A>(make: () => A): Readonly<Record<WatcherKind, A>> => ({
  data: make(),
  exist: make(),
  child: make(),
  persistent: make(),
  recursive: make(),
})

/** Returns the kinds that a removeWatches request selects. A server stores an `exist` watch as a `data` watch. */
export const kindsRemovedBy = (watcherType: number): readonly WatcherKind[] =>
  (kindsOfType(watcherType) ?? []).flatMap((kind) => (kind === 'data' ? (['data', 'exist'] as const) : kind))

/** Returns the watch that the server set when it sent this reply, if any. */
export const watchSetBy = (
  operation: ClientOperation,
  { error }: Reply,
): { readonly kind: WatcherKind; readonly path: string } | undefined => {
  if (operation.op === 'addWatch') {
    const kind = kindOfMode(operation.mode)
    return error === errorCode.OK && kind !== undefined ? { kind, path: operation.path } : undefined
  }
  if (!('watch' in operation) || !operation.watch) return undefined
  const { op, path } = operation
  if (error === errorCode.OK) return { kind: op === 'exists' || op === 'getData' ? 'data' : 'child', path }
  return op === 'exists' && error === errorCode.NONODE ? { kind: 'exist', path } : undefined
}

/** The size limit of one setWatches request. Servers reject frames of a megabyte, so large sets are split. */
const MAX_REQUEST_BYTES = 128 * 1024

/** A set of watchers per kind and path. Paths include the chroot. */
export class WatchTable<A> {
  private readonly watchers = byKind(() => new TextMap<Set<A>>())
  /** No recursive watch has had a longer path. An event of a deep node need not look up its longer ancestors. */
  private longestRecursive = 0

  /** Adds a watcher. Adding the same watcher again has no effect. */
  add(kind: WatcherKind, path: string, watcher: A): void {
    if (kind === 'recursive') this.longestRecursive = Math.max(this.longestRecursive, path.length)
    const known = this.watchers[kind].get(path)
    if (known === undefined) this.watchers[kind].set(path, new Set([watcher]))
    else known.add(watcher)
  }

  /** Returns whether the path has a watcher of these kinds. If `only` is given, looks for just that watcher. */
  has(kinds: readonly WatcherKind[], path: string, only?: A): boolean {
    return kinds.some((kind) => {
      const known = this.watchers[kind].get(path)
      return known !== undefined && (only === undefined || known.has(only))
    })
  }

  /** Removes and returns the watchers of these kinds. If `only` is given, removes just that watcher. */
  remove(kinds: readonly WatcherKind[], path: string, only?: A): readonly A[] {
    return kinds.flatMap((kind) => {
      const known = this.watchers[kind].get(path)
      const removed = (only === undefined ? this.at(kind, path) : [only]).filter((watcher) => known?.delete(watcher))
      if (known?.size === 0) this.watchers[kind].delete(path)
      return removed
    })
  }

  /** Returns the watchers that the event triggers, without duplicates. Removes those that cannot fire again. */
  take({ type, path }: WatchedEvent): readonly A[] {
    // A cache receives an event per change, so this method allocates little.
    const triggered = new Set<A>()
    const collect = (kind: WatcherKind, watched: string): void =>
      this.watchers[kind].get(watched)?.forEach((watcher) => triggered.add(watcher))
    for (const kind of ended[type]) {
      collect(kind, path)
      this.watchers[kind].delete(path)
    }
    collect('persistent', path)
    if (type === 'Reconnected') collect('recursive', path)
    // Recursive watchers receive events for each child instead of NodeChildrenChanged.
    else if (type !== 'NodeChildrenChanged' && type !== 'SessionEnded' && this.watchers.recursive.size > 0)
      for (const each of withAncestors(path)) if (each.length <= this.longestRecursive) collect('recursive', each)
    return [...triggered]
  }

  paths(kinds: readonly WatcherKind[] = ALL): readonly string[] {
    return new TextSet(kinds.flatMap((kind) => this.watchers[kind].keys())).keys()
  }

  /** Returns the requests that restore all watches. The client has received all events up to `since`. */
  restoreRequests(since: Zxid, maxBytes = MAX_REQUEST_BYTES): readonly SetWatches[] {
    const requests: SetWatches[] = []
    let paths = byKind((): string[] => [])
    let bytes = 0
    const finishRequest = (): void => {
      if (bytes > 0) requests.push(requestFor(paths, since))
      paths = byKind(() => [])
      bytes = 0
    }
    for (const kind of ALL)
      for (const path of this.paths([kind]).toSorted()) {
        // A string is encoded with a four-byte length prefix.
        const length = 4 + utf8Length(path)
        if (bytes + length > maxBytes) finishRequest()
        paths[kind].push(path)
        bytes += length
      }
    finishRequest()
    return requests
  }

  /** Returns the watchers of one kind on exactly this path. */
  at(kind: WatcherKind, path: string): readonly A[] {
    return [...(this.watchers[kind].get(path) ?? [])]
  }
}

/** Returns the path and all its ancestors. The path comes from a server, so it may be invalid. */
const withAncestors = (path: string): readonly string[] => {
  const paths = [path]
  for (let each = path; each.length > 1;) {
    each = watchedParentOf(each)
    paths.push(each)
  }
  return paths
}

/**
 * Returns the request that restores these watches. It uses setWatches2 only if persistent watches require it, because
 * servers before 3.6 do not support it.
 */
const requestFor = (paths: Readonly<Record<WatcherKind, readonly string[]>>, relativeZxid: Zxid): SetWatches => {
  const { data: dataWatches, exist: existWatches, child: childWatches, persistent, recursive } = paths
  const once = { relativeZxid, dataWatches, existWatches, childWatches }
  return persistent.length + recursive.length === 0
    ? { op: 'setWatches', ...once }
    : { op: 'setWatches2', ...once, persistentWatches: persistent, recursiveWatches: recursive }
}
