/**
 * Watches: subscriptions of a connection to changes of a path (SESS-6). Most fire once; persistent ones stay until they are
 * removed. They belong to one server and to one connection, and are not replicated.
 */
import * as Sequences from '../core/sequence.js'
import type { Sequence } from '../core/sequence.js'
import * as SortedMaps from './sorted-map.js'
import { ownText } from './own-text.js'
import { watchedParentOf } from './path.js'
import type { NodeChange } from './effects.js'
import type { SortedMap } from './sorted-map.js'
import type { WatchEventType } from './response.js'
import type { Registrations, WatcherId, Watchers } from './watchers.js'
import { watchersOf, withoutWatcher, withWatcher } from './watchers.js'

export type { WatcherId } from './watchers.js'

/**
 * Those that fire once: `data`, left by getData and exists, and `child`, left by getChildren. Those that stay: `persistent`, of
 * the node and its children, and `recursive`, of the node and all below it.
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

/** What one connection watches. */
interface Watched extends Readonly<Record<WatchKind, Paths>> {
  /** Characters of all these paths. */
  readonly pathLength: number
}

/** Watches of a connection that is gone: they never fire, and are taken away little by little. */
interface Leaving {
  readonly kind: WatchKind
  readonly connection: WatcherId
  readonly paths: SortedMaps.Rest<string, true>
}

export interface WatchTable extends WatchUsage, Readonly<Record<WatchKind, Registrations>> {
  readonly byConnection: SortedMap<WatcherId, Watched>
  readonly leaving: Sequence<Leaving>
}

/** How much memory is taken: of a whole table, or by one connection. */
export interface WatchUsage {
  /** Watches of all kinds; those of connections that are gone do not count. */
  readonly size: number
  /** Characters of their paths, each as often as it is watched. */
  readonly pathLength: number
}

export interface Fired {
  readonly table: WatchTable
  /** In the order in which they must be sent. */
  readonly notifications: readonly WatchNotice[]
}

// --- constructors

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
  size: 0,
  pathLength: 0,
}

const NOTHING_WATCHED: Watched = { ...NO_PATHS, pathLength: 0 }

// --- operations

/** Registering twice is registering once. The root is `/`. */
export const register = (table: WatchTable, kind: WatchKind, path: string, connection: WatcherId): WatchTable => {
  const watched = SortedMaps.get(table.byConnection, connection) ?? NOTHING_WATCHED
  const paths = SortedMaps.set(watched[kind], path, true)
  if (paths === watched[kind]) return table
  const more = withPaths(watched, kind, paths, watched.pathLength + path.length)
  const byConnection = SortedMaps.set(table.byConnection, connection, more)
  return withRegistrations(table, kind, withWatcher(table[kind], path, connection), byConnection, 1, path.length)
}

/** The table itself when the connection has no such watch. */
export const unregister = (table: WatchTable, kind: WatchKind, path: string, connection: WatcherId): WatchTable => {
  if (!has(table, kind, path, connection)) return table
  const byConnection = withoutPath(table.byConnection, connection, kind, path)
  const registrations = withoutWatcher(table[kind], path, connection)
  return withRegistrations(table, kind, registrations, byConnection, -1, -path.length)
}

export const has = (table: WatchTable, kind: WatchKind, path: string, connection: WatcherId): boolean =>
  SortedMaps.has((SortedMaps.get(table.byConnection, connection) ?? NOTHING_WATCHED)[kind], path)

/**
 * SESS-6. What a change sets off, in order: watches of the node, told once a connection however many it has; then those of its
 * parent's children.
 */
export const fire = (table: WatchTable, { type, path }: Pick<NodeChange, 'type' | 'path'>): Fired => {
  if (table.size === 0) return { table, notifications: NO_NOTIFICATIONS }
  switch (type) {
    case 'created':
      return thenOfParent(trigger(table, OF_NODE, path, 'NodeCreated'), path)
    case 'dataChanged':
      return trigger(table, OF_NODE, path, 'NodeDataChanged')
    case 'deleted':
      return thenOfParent(trigger(table, OF_NODE_AND_CHILDREN, path, 'NodeDeleted'), path)
  }
}

/** The connection is gone: its watches are heard of no more. `sweep` takes them out of the table. */
export const leave = (table: WatchTable, connection: WatcherId): WatchTable => {
  const watched = SortedMaps.get(table.byConnection, connection)
  if (watched === undefined) return table
  const left = KINDS.flatMap((kind): readonly Leaving[] => {
    const paths = SortedMaps.restOf(watched[kind])
    return paths === undefined ? [] : [{ kind, connection, paths }]
  })
  return {
    ...table,
    byConnection: SortedMaps.remove(table.byConnection, connection),
    leaving: Sequences.appendAll(left)(table.leaving),
    size: table.size - sizeOf(watched),
    pathLength: table.pathLength - watched.pathLength,
  }
}

/** Takes away up to `most` watches of connections that have left. A hundred thousand at once would hold up everybody. */
export const sweep = (table: WatchTable, most: number): WatchTable => {
  let current = table
  let left = most
  for (
    let first = Sequences.first(table.leaving);
    first !== undefined && left > 0;
    first = Sequences.first(current.leaving)
  ) {
    const { kind, connection } = first
    let registrations = current[kind]
    const paths = SortedMaps.walk(first.paths, left, (path) => {
      left -= 1
      registrations = withoutWatcher(registrations, path, connection)
    })
    const others = Sequences.drop(1)(current.leaving)
    const leaving = paths === undefined ? others : Sequences.append<Leaving>({ kind, connection, paths })(others)
    current = { ...current, [kind]: registrations, leaving }
  }
  return current
}

/** Watches of connections that have left are still in the table: `sweep` has more to do. */
export const isSwept = (table: WatchTable): boolean => Sequences.isEmpty(table.leaving)

/** Does the connection have a watch that stays when it has fired? */
export const isLasting = (table: WatchTable, connection: WatcherId): boolean => {
  const watched = SortedMaps.get(table.byConnection, connection)
  return watched !== undefined && watched.persistent.size + watched.recursive.size > 0
}

/** What one connection takes of the table. */
export const usageOf = (table: WatchTable, connection: WatcherId): WatchUsage => {
  const watched = SortedMaps.get(table.byConnection, connection) ?? NOTHING_WATCHED
  return { size: sizeOf(watched), pathLength: watched.pathLength }
}

/** The connection that takes most of the table. A walk over all of them: for when there is too much. */
export const largest = (table: WatchTable): WatcherId | undefined => {
  let found: WatcherId | undefined
  let most = -1
  for (const [connection, watched] of SortedMaps.entries(table.byConnection)) {
    const cost = costOf({ size: sizeOf(watched), pathLength: watched.pathLength })
    if (cost > most) [found, most] = [connection, cost]
  }
  return found
}

/** About the memory of that, in bytes: what a watch takes besides its path, and its path. */
export const costOf = ({ size, pathLength }: WatchUsage): number => size * BYTES_A_WATCH + pathLength

/** Watches of one path; for metrics. */
export const watcherCount = (table: WatchTable, kind: WatchKind, path: string): number => {
  const watchers = SortedMaps.get(table[kind], path)
  return watchers === undefined ? 0 : watchersOf(watchers).length
}

// --- parts

const NO_NOTIFICATIONS: readonly WatchNotice[] = []

/** Measured, the head of the path's string included; a path with several watchers takes less for each. */
const BYTES_A_WATCH = 150

const OF_NODE: readonly OneShot[] = ['data']
const OF_CHILDREN: readonly OneShot[] = ['child']
const OF_NODE_AND_CHILDREN: readonly OneShot[] = ['data', 'child']

/** One event: `ended` are the watches that it uses up; those that stay hear of it too. */
const trigger = (table: WatchTable, ended: readonly OneShot[], path: string, type: WatchEventType): Fired => {
  let current = table
  let listeners = staying(table, path, type)
  for (const kind of ended) {
    const watchers = SortedMaps.get(current[kind], path)
    if (watchers === undefined) continue
    const connections = present(table, watchers)
    listeners = [...listeners, connections]
    current = usedUp(current, kind, path, connections)
  }
  if (listeners.length === 0) return { table, notifications: NO_NOTIFICATIONS }
  // The parent's is a part of the child's, which may be far longer, and somebody may be slow to read.
  const told = type === 'NodeChildrenChanged' ? ownText(path) : path
  return { table: current, notifications: onceEach(listeners).map((connection) => ({ connection, type, path: told })) }
}

/** Persistent watchers of the node; recursive ones of it, and of every node above it. */
const staying = (table: WatchTable, path: string, type: WatchEventType): Listeners => {
  const { persistent, recursive } = table
  // Nearly always.
  if (persistent.size === 0 && recursive.size === 0) return NOBODY
  const listeners: (readonly WatcherId[])[] = []
  const add = (watchers: Watchers | undefined): void => {
    if (watchers !== undefined) listeners.push(present(table, watchers))
  }
  add(SortedMaps.get(persistent, path))
  if (type === 'NodeChildrenChanged' || recursive.size === 0) return listeners
  add(SortedMaps.get(recursive, '/'))
  // V8 does not copy long slices, and the map compares characters only with watched paths of the same length.
  for (let end = path.indexOf('/', 1); end > 0; end = path.indexOf('/', end + 1))
    add(SortedMaps.get(recursive, path.slice(0, end)))
  if (path !== '/') add(SortedMaps.get(recursive, path))
  return listeners
}

/** By watch: who hears of an event. */
type Listeners = readonly (readonly WatcherId[])[]

const NOBODY: Listeners = []

/** Who has left, and whose watches are not taken away yet, hears nothing. */
const present = (table: WatchTable, watchers: Watchers): readonly WatcherId[] =>
  isSwept(table)
    ? watchersOf(watchers)
    : watchersOf(watchers).filter((each) => SortedMaps.has(table.byConnection, each))

const onceEach = (listeners: Listeners): readonly WatcherId[] => {
  const [only = []] = listeners
  return listeners.length > 1 ? [...new Set(listeners.flat())] : only
}

const usedUp = (table: WatchTable, kind: OneShot, path: string, connections: readonly WatcherId[]): WatchTable => {
  const byConnection = connections.reduce(
    (all, connection) => withoutPath(all, connection, kind, path),
    table.byConnection,
  )
  const registrations = SortedMaps.remove(table[kind], path)
  const { length } = connections
  return withRegistrations(table, kind, registrations, byConnection, -length, -length * path.length)
}

const thenOfParent = (before: Fired, path: string): Fired => {
  const after = trigger(before.table, OF_CHILDREN, watchedParentOf(path), 'NodeChildrenChanged')
  if (after.notifications.length === 0) return { table: after.table, notifications: before.notifications }
  if (before.notifications.length === 0) return after
  return { table: after.table, notifications: [...before.notifications, ...after.notifications] }
}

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
    : SortedMaps.set(byConnection, connection, rest)
}

const sizeOf = ({
  data,
  child,
  persistent,
  recursive,
}: Readonly<Record<WatchKind, { readonly size: number }>>): number =>
  data.size + child.size + persistent.size + recursive.size

// Field by field: both are made for every watch, and a literal is several times faster than a spread.

const withPaths = (of: Watched, kind: WatchKind, paths: Paths, pathLength: number): Watched => ({
  data: kind === 'data' ? paths : of.data,
  child: kind === 'child' ? paths : of.child,
  persistent: kind === 'persistent' ? paths : of.persistent,
  recursive: kind === 'recursive' ? paths : of.recursive,
  pathLength,
})

/** `more` watches, whose paths have `characters` more; both may be negative. */
const withRegistrations = (
  of: WatchTable,
  kind: WatchKind,
  registrations: Registrations,
  byConnection: WatchTable['byConnection'],
  more: number,
  characters: number,
): WatchTable => ({
  data: kind === 'data' ? registrations : of.data,
  child: kind === 'child' ? registrations : of.child,
  persistent: kind === 'persistent' ? registrations : of.persistent,
  recursive: kind === 'recursive' ? registrations : of.recursive,
  byConnection,
  leaving: of.leaving,
  size: of.size + more,
  pathLength: of.pathLength + characters,
})
