/**
 * The watch table (SESS-6). A watch subscribes a connection to changes of a path. One-time watches are removed when
 * they fire, while persistent watches remain. Watches are local to one server and are not replicated.
 *
 * The table has two indexes. The index by connection is exact. The index by path finds the watches that a change may
 * trigger, and also holds stale entries (watchers.ts).
 */
import * as Sequences from '../core/sequence.js'
import type { Sequence } from '../core/sequence.js'
import * as SortedMaps from '../collections/sorted-map.js'
import { detachString, watchedParentOf } from './path.js'
import type { NodeChange } from './apply.js'
import type { SortedMap } from '../collections/sorted-map.js'
import type { WatchEventType } from './response.js'
import { idsOf, lengthOf, removalsOf, watchersOf, withRemoval, withWatcher } from './watchers.js'
import type { WatcherId, Watchers } from './watchers.js'

export type { WatcherId } from './watchers.js'

/** The watching connections, by path. */
type Registrations = SortedMap<string, Watchers>

/**
 * The kinds of watches.
 * - `data`: a one-time watch set by getData or exists.
 * - `child`: a one-time watch set by getChildren.
 * - `persistent`: a persistent watch on a znode and its list of children.
 * - `recursive`: a persistent watch on a znode and all its descendants.
 */
export const KINDS = ['data', 'child', 'persistent', 'recursive'] as const
export type WatchKind = (typeof KINDS)[number]

type OneShot = Extract<WatchKind, 'data' | 'child'>

export interface WatchNotice {
  readonly connection: WatcherId
  readonly type: WatchEventType
  readonly path: string
}

/** The paths that one connection watches. */
type Paths = SortedMap<string, true>

/** The watches of one connection, by kind. */
interface ConnectionWatches extends Readonly<Record<WatchKind, Paths>> {
  /** The total length of the watched paths, in characters. */
  readonly pathLength: number
}

/** Paths that may have stale entries, which `sweep` visits incrementally. */
interface PendingRemoval {
  readonly kind: WatchKind
  readonly paths: SortedMaps.Rest<string, unknown>
  /** `One` for the paths of a closed connection, and `Unknown` for a pass over the whole index. */
  readonly removals: 'One' | 'Unknown'
}

export interface WatchTable extends WatchUsage, Readonly<Record<WatchKind, Registrations>> {
  readonly byConnection: SortedMap<WatcherId, ConnectionWatches>
  readonly leaving: Sequence<PendingRemoval>
  /** The number of watches that `leaving` has received since it was empty, or since it began a pass. */
  readonly closedCount: number
}

/** The memory usage of a watch table or of one connection's watches. */
export interface WatchUsage {
  /** The number of watches, excluding those of closed connections. */
  readonly size: number
  /** The total path length of these watches, in characters. */
  readonly pathLength: number
}

export interface FireResult {
  readonly table: WatchTable
  /** The notifications, in the order in which they must be sent. */
  readonly notifications: readonly WatchNotice[]
}

const NO_PATHS: Readonly<Record<WatchKind, SortedMap<string, never>>> = {
  data: SortedMaps.empty(),
  child: SortedMaps.empty(),
  persistent: SortedMaps.empty(),
  recursive: SortedMaps.empty(),
}

export const empty: WatchTable = {
  ...NO_PATHS,
  byConnection: SortedMaps.empty(),
  leaving: Sequences.empty(),
  closedCount: 0,
  size: 0,
  pathLength: 0,
}

const NOTHING_WATCHED: ConnectionWatches = { ...NO_PATHS, pathLength: 0 }

/** Adds a watch. Returns the same table if the watch already exists. The root's path is `/`. */
export const register = (table: WatchTable, kind: WatchKind, path: string, connection: WatcherId): WatchTable =>
  registerAll(table, kind, [path], connection)

/** Adds one watch per path, and copies each part of the table at most once. Returns the same table if all exist. */
export const registerAll = (
  table: WatchTable,
  kind: WatchKind,
  paths: readonly string[],
  connection: WatcherId,
): WatchTable => {
  const watched = SortedMaps.get(table.byConnection, connection) ?? NOTHING_WATCHED
  let own = SortedMaps.fork(watched[kind])
  let registrations = SortedMaps.fork(table[kind])
  let addedLength = 0
  for (const each of paths) {
    // All watches of a path share one string.
    const [path, watchers] = SortedMaps.entryOf(registrations, each) ?? [each, undefined]
    const { size } = own
    own = SortedMaps.insertInPlace(own, path, true)
    if (own.size === size) continue
    registrations = SortedMaps.setInPlace(registrations, path, withWatcher(watchers, connection))
    addedLength += path.length
  }
  const added = own.size - watched[kind].size
  if (added === 0) return table
  const more = withPaths(watched, kind, own, watched.pathLength + addedLength)
  const byConnection = SortedMaps.set(table.byConnection, connection, more)
  return withRegistrations(table, kind, registrations, byConnection, added, addedLength)
}

/** Removes a watch. Returns the same table if the watch does not exist. */
export const unregister = (table: WatchTable, kind: WatchKind, path: string, connection: WatcherId): WatchTable => {
  if (!has(table, kind, path, connection)) return table
  const byConnection = withoutPath(SortedMaps.fork(table.byConnection), connection, kind, path)
  const rest = withRegistrations(table, kind, table[kind], byConnection, -1, -path.length)
  return { ...rest, [kind]: release(rest, kind, SortedMaps.fork(rest[kind]), path, 'One').registrations }
}

/** Returns whether the connection has a watch of this kind on the path. */
export const has = (table: WatchTable, kind: WatchKind, path: string, connection: WatcherId): boolean =>
  SortedMaps.has((SortedMaps.get(table.byConnection, connection) ?? NOTHING_WATCHED)[kind], path)

/**
 * Triggers the watches for a znode change (SESS-6). Watches on the znode fire before child watches on its parent. A
 * connection gets one notification per event, even if several of its watches match.
 */
export const fire = (table: WatchTable, { type, path }: Pick<NodeChange, 'type' | 'path'>): FireResult => {
  if (table.size === 0) return { table, notifications: NO_NOTIFICATIONS }
  switch (type) {
    case 'created':
      return triggerParent(trigger(table, OF_NODE, path, 'NodeCreated'), path)
    case 'dataChanged':
      return trigger(table, OF_NODE, path, 'NodeDataChanged')
    case 'deleted':
      return triggerParent(trigger(table, OF_NODE_AND_CHILDREN, path, 'NodeDeleted'), path)
  }
}

/** Disables the watches of a closed connection. `sweep` removes them from the table later. */
export const removeConnection = (table: WatchTable, connection: WatcherId): WatchTable => {
  const watched = SortedMaps.get(table.byConnection, connection)
  if (watched === undefined) return table
  const size = table.size - sizeOf(watched)
  const closedCount = table.closedCount + sizeOf(watched)
  // After a mass disconnect, one pass over the index is much cheaper than a lookup per watch.
  const needsPass = closedCount > size + sizeOf(table)
  return {
    ...table,
    byConnection: SortedMaps.remove(table.byConnection, connection),
    leaving: needsPass
      ? Sequences.fromArray(pendingRemovalsOf(table, 'Unknown'))
      : Sequences.appendAll(pendingRemovalsOf(watched, 'One'))(table.leaving),
    closedCount: needsPass ? 0 : closedCount,
    size,
    pathLength: table.pathLength - watched.pathLength,
  }
}

const pendingRemovalsOf = (
  index: Readonly<Record<WatchKind, SortedMap<string, unknown>>>,
  removals: PendingRemoval['removals'],
): readonly PendingRemoval[] =>
  KINDS.flatMap((kind) => {
    const paths = SortedMaps.restOf(index[kind])
    return paths === undefined ? [] : [{ kind, paths, removals }]
  })

/**
 * Removes some watches of closed connections, because removing all at once could stall other clients.
 *
 * @param limit the work after which to stop. A watch costs 1, and rebuilding a list costs 1 per further entry. A watch
 * therefore costs at most `SWEEP_COST` on average.
 */
export const sweep = (table: WatchTable, limit: number): WatchTable => {
  let current = table
  let left = limit
  const hasCredit = (): boolean => left > 0
  for (let first = Sequences.first(table.leaving); first && hasCredit(); first = Sequences.first(current.leaving)) {
    const { kind, removals } = first
    let registrations = SortedMaps.fork(current[kind])
    const paths = SortedMaps.walkWhile(first.paths, hasCredit, (path) => {
      const released = release(table, kind, registrations, path, removals)
      registrations = released.registrations
      left -= released.cost
    })
    const others = Sequences.drop(1)(current.leaving)
    // `paths` holds the paths that the limit left unvisited. They rejoin the queue at its end.
    const leaving = paths === undefined ? others : Sequences.append<PendingRemoval>({ ...first, paths })(others)
    current = { ...current, [kind]: registrations, leaving, closedCount: leaving.length > 0 ? table.closedCount : 0 }
  }
  return current
}

/** See `sweep`. */
export const SWEEP_COST = 3

/** Records in a fork of the index by path that watches of the path are gone. `table` must already lack them. */
const release = (
  table: WatchTable,
  kind: WatchKind,
  registrations: Registrations,
  removed: string,
  removals: PendingRemoval['removals'],
): { readonly registrations: Registrations; readonly cost: number } => {
  const [path, watchers] = SortedMaps.entryOf(registrations, removed) ?? [removed, undefined]
  if (watchers === undefined) return { registrations, cost: 1 }
  const counted = removals === 'One' ? withRemoval(watchers) : undefined
  const rest = counted ?? watchersOf(idsOf(watchers, (id) => has(table, kind, path, id)))
  return {
    registrations:
      rest === undefined ? SortedMaps.remove(registrations, path) : SortedMaps.setInPlace(registrations, path, rest),
    cost: counted === undefined ? lengthOf(watchers) : 1,
  }
}

/** Returns whether `sweep` has removed all watches of closed connections. */
export const isSwept = (table: WatchTable): boolean => Sequences.isEmpty(table.leaving)

/** Returns whether the connection has a persistent or recursive watch. */
export const hasPersistentWatch = (table: WatchTable, connection: WatcherId): boolean => {
  const watched = SortedMaps.get(table.byConnection, connection)
  return watched !== undefined && watched.persistent.size + watched.recursive.size > 0
}

/** Returns the number and total path length of a connection's watches. */
export const usageOf = (table: WatchTable, connection: WatcherId): WatchUsage => {
  const watched = SortedMaps.get(table.byConnection, connection) ?? NOTHING_WATCHED
  return { size: sizeOf(watched), pathLength: watched.pathLength }
}

/** Returns the connection whose watches use the most memory, if any. Scans all connections. */
export const largestConnection = (table: WatchTable): WatcherId | undefined => {
  let found: WatcherId | undefined
  let maxCost = -1
  for (const [connection, watched] of SortedMaps.entries(table.byConnection)) {
    const cost = costOf({ size: sizeOf(watched), pathLength: watched.pathLength })
    if (cost > maxCost) [found, maxCost] = [connection, cost]
  }
  return found
}

/** Estimates the memory usage of watches in bytes. */
export const costOf = ({ size, pathLength }: WatchUsage): number => size * BYTES_PER_WATCH + pathLength

/** Returns the connections with a watch of one kind on the path, in ascending order. */
export const connectionsOf = (table: WatchTable, kind: WatchKind, path: string): readonly WatcherId[] => {
  const watchers = SortedMaps.get(table[kind], path)
  if (watchers === undefined) return NO_CONNECTIONS
  const isExact = removalsOf(watchers) === 0 && isSwept(table)
  return idsOf(watchers, (id) => isExact || has(table, kind, path, id))
}

const NO_CONNECTIONS: readonly WatcherId[] = []
const NO_NOTIFICATIONS: readonly WatchNotice[] = []

/** The measured overhead per watch, including the path's string header. Watches that share a path use less. */
const BYTES_PER_WATCH = 150

const OF_NODE: readonly OneShot[] = ['data']
const OF_CHILDREN: readonly OneShot[] = ['child']
const OF_NODE_AND_CHILDREN: readonly OneShot[] = ['data', 'child']

/** Triggers one event. Notifies persistent watches, and fires and removes one-time watches of the given kinds. */
const trigger = (table: WatchTable, kinds: readonly OneShot[], path: string, type: WatchEventType): FireResult => {
  let current = table
  let listeners = persistentListeners(table, path, type)
  for (const kind of kinds) {
    if (!SortedMaps.has(current[kind], path)) continue
    const connections = connectionsOf(current, kind, path)
    listeners = [...listeners, connections]
    current = removeFired(current, kind, path, connections)
  }
  if (listeners.length === 0) return { table, notifications: NO_NOTIFICATIONS }
  // Copy the parent's path. A substring would keep the child's path in memory while the event waits for a slow client.
  const eventPath = type === 'NodeChildrenChanged' ? detachString(path) : path
  return {
    table: current,
    notifications: deduplicate(listeners).map((connection) => ({ connection, type, path: eventPath })),
  }
}

/** Returns the connections with a persistent watch on the znode, or a recursive watch on it or an ancestor. */
const persistentListeners = (table: WatchTable, path: string, type: WatchEventType): Listeners => {
  const { persistent, recursive } = table
  // Fast path for the common case.
  if (persistent.size === 0 && recursive.size === 0) return NO_LISTENERS
  const listeners: (readonly WatcherId[])[] = []
  const add = (kind: WatchKind, watched: string): void => {
    const connections = connectionsOf(table, kind, watched)
    if (connections.length > 0) listeners.push(connections)
  }
  add('persistent', path)
  if (type === 'NodeChildrenChanged' || recursive.size === 0) return listeners
  add('recursive', '/')
  // Looking up each ancestor is cheap. V8 does not copy long substrings, and the map compares lengths before
  // characters.
  for (let end = path.indexOf('/', 1); end > 0; end = path.indexOf('/', end + 1)) add('recursive', path.slice(0, end))
  if (path !== '/') add('recursive', path)
  return listeners
}

/** The connections to notify, grouped by matching watch. */
type Listeners = readonly (readonly WatcherId[])[]

const NO_LISTENERS: Listeners = []

const deduplicate = (listeners: Listeners): readonly WatcherId[] => {
  const [only = []] = listeners
  return listeners.length > 1 ? [...new Set(listeners.flat())] : only
}

const removeFired = (table: WatchTable, kind: OneShot, path: string, connections: readonly WatcherId[]): WatchTable => {
  const byConnection = connections.reduce(
    (all, connection) => withoutPath(all, connection, kind, path),
    SortedMaps.fork(table.byConnection),
  )
  const registrations = SortedMaps.remove(table[kind], path)
  const { length } = connections
  return withRegistrations(table, kind, registrations, byConnection, -length, -length * path.length)
}

const triggerParent = (before: FireResult, path: string): FireResult => {
  const after = trigger(before.table, OF_CHILDREN, watchedParentOf(path), 'NodeChildrenChanged')
  if (after.notifications.length === 0) return { table: after.table, notifications: before.notifications }
  if (before.notifications.length === 0) return after
  return { table: after.table, notifications: [...before.notifications, ...after.notifications] }
}

/** Removes one watch from a fork of the index by connection. A connection without any watch leaves the index. */
const withoutPath = (
  byConnection: WatchTable['byConnection'],
  connection: WatcherId,
  kind: WatchKind,
  path: string,
): WatchTable['byConnection'] => {
  const watched = SortedMaps.get(byConnection, connection)
  if (watched === undefined) return byConnection
  const paths = SortedMaps.remove(watched[kind], path)
  const rest = withPaths(watched, kind, paths, watched.pathLength - path.length)
  return sizeOf(rest) === 0
    ? SortedMaps.remove(byConnection, connection)
    : SortedMaps.setInPlace(byConnection, connection, rest)
}

const sizeOf = ({
  data,
  child,
  persistent,
  recursive,
}: Readonly<Record<WatchKind, { readonly size: number }>>): number =>
  data.size + child.size + persistent.size + recursive.size

// The next two functions run for every watch. They copy each field explicitly, which is several times faster than an
// object spread.

const withPaths = (of: ConnectionWatches, kind: WatchKind, paths: Paths, pathLength: number): ConnectionWatches => ({
  data: kind === 'data' ? paths : of.data,
  child: kind === 'child' ? paths : of.child,
  persistent: kind === 'persistent' ? paths : of.persistent,
  recursive: kind === 'recursive' ? paths : of.recursive,
  pathLength,
})

/** Replaces the registrations of one kind and adjusts the totals. Both deltas may be negative. */
const withRegistrations = (
  table: WatchTable,
  kind: WatchKind,
  registrations: Registrations,
  byConnection: WatchTable['byConnection'],
  sizeDelta: number,
  pathLengthDelta: number,
): WatchTable => ({
  data: kind === 'data' ? registrations : table.data,
  child: kind === 'child' ? registrations : table.child,
  persistent: kind === 'persistent' ? registrations : table.persistent,
  recursive: kind === 'recursive' ? registrations : table.recursive,
  byConnection,
  leaving: table.leaving,
  closedCount: table.closedCount,
  size: table.size + sizeDelta,
  pathLength: table.pathLength + pathLengthDelta,
})
