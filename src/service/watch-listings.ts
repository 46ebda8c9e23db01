/** Who watches what, for administrators: the nodes themselves, not their children. As in Apache's table, persistent watches too. */
import * as SortedMaps from './sorted-map.js'
import type { SortedMap } from './sorted-map.js'
import type { WatcherId, WatchTable } from './watch.js'
import { has } from './watch.js'

const OF_NODES = ['data', 'persistent', 'recursive'] as const
type Kind = (typeof OF_NODES)[number]

/** A path that is watched in two ways counts twice. */
export interface WatchCounts {
  readonly connections: number
  /** For a while those too that only connections watch which are gone. */
  readonly paths: number
  readonly watches: number
}

/** A walk over the connections that watch anything. */
export const dataWatchCounts = (table: WatchTable): WatchCounts => {
  let connections = 0
  let watches = 0
  const next = SortedMaps.cursor(table.byConnection)
  for (let pair = next(); pair !== undefined; pair = next()) {
    const size = sizeOf(pair.value)
    if (size > 0) connections += 1
    watches += size
  }
  return { connections, paths: sizeOf(table), watches }
}

/** By connection the paths of nodes that it watches, lazily: there may be a million. */
export function* dataWatchesByConnection(
  table: WatchTable,
): Generator<readonly [connection: WatcherId, paths: Iterable<string>], void> {
  for (const [connection, watched] of SortedMaps.entries(table.byConnection)) yield [connection, pathsOf(watched)]
}

/** The same by path: the connections that watch the node; none of them when all have left. */
export function* dataWatchesByPath(
  table: WatchTable,
): Generator<readonly [path: string, connections: Iterable<WatcherId>], void> {
  for (const path of pathsOf(table)) yield [path, connectionsOf(table, path)]
}

// --- parts

type ByKind = Readonly<Record<Kind, SortedMap<string, unknown>>>

const sizeOf = (of: ByKind): number => OF_NODES.reduce((sum, kind) => sum + of[kind].size, 0)

const before = (kind: Kind): readonly Kind[] => OF_NODES.slice(0, OF_NODES.indexOf(kind))

/** Each once. */
function* pathsOf(of: ByKind): Generator<string, void> {
  for (const kind of OF_NODES)
    for (const [path] of SortedMaps.entries(of[kind]))
      if (!before(kind).some((other) => SortedMaps.has(of[other], path))) yield path
}

/** Each once, and nobody who has left. */
function* connectionsOf(table: WatchTable, path: string): Generator<WatcherId, void> {
  for (const kind of OF_NODES) {
    const watchers = SortedMaps.get(table[kind], path)
    if (watchers === undefined) continue
    const all = typeof watchers === 'number' ? [[watchers] as const] : SortedMaps.entries(watchers)
    for (const [connection] of all)
      if (has(table, kind, path, connection) && !before(kind).some((other) => has(table, other, path, connection)))
        yield connection
  }
}
