/** Lists data watches for admin commands. As in ZooKeeper, this includes persistent watches but not child watches. */
import * as SortedMaps from '../collections/sorted-map.js'
import type { SortedMap } from '../collections/sorted-map.js'
import type { WatcherId, WatchTable } from './watch.js'
import { connectionsOf } from './watch.js'

const DATA_WATCH_KINDS = ['data', 'persistent', 'recursive'] as const
type Kind = (typeof DATA_WATCH_KINDS)[number]

/** Watch totals. A path counts once per kind of watch on it. */
export interface WatchCounts {
  readonly connections: number
  /** The number of watched paths. It includes the paths of closed connections until `sweep` removes them. */
  readonly paths: number
  readonly watches: number
}

/** Counts the data watches. Takes time linear in the number of connections with watches. */
export const dataWatchCounts = (table: WatchTable): WatchCounts => {
  let connections = 0
  let watches = 0
  for (const [, watched] of SortedMaps.entries(table.byConnection)) {
    const size = sizeOf(watched)
    if (size > 0) connections += 1
    watches += size
  }
  return { connections, paths: sizeOf(table), watches }
}

/** Yields each connection with its watched paths. Iteration is lazy, because there may be a million watches. */
export function* dataWatchesByConnection(
  table: WatchTable,
): Generator<readonly [connection: WatcherId, paths: Iterable<string>], void> {
  for (const [connection, watched] of SortedMaps.entries(table.byConnection)) yield [connection, pathsOf(watched)]
}

/**
 * Yields each watched path with its open connections. The list is empty if all connections that watched the path have
 * closed.
 */
export function* dataWatchesByPath(
  table: WatchTable,
): Generator<readonly [path: string, connections: Iterable<WatcherId>], void> {
  for (const path of pathsOf(table)) {
    const connections = new Set<WatcherId>()
    for (const kind of DATA_WATCH_KINDS) for (const id of connectionsOf(table, kind, path)) connections.add(id)
    yield [path, connections]
  }
}

type ByKind = Readonly<Record<Kind, SortedMap<string, unknown>>>

const sizeOf = (of: ByKind): number => DATA_WATCH_KINDS.reduce((sum, kind) => sum + of[kind].size, 0)

const kindsBefore = (kind: Kind): readonly Kind[] => DATA_WATCH_KINDS.slice(0, DATA_WATCH_KINDS.indexOf(kind))

/** Yields each watched path once. */
function* pathsOf(of: ByKind): Generator<string, void> {
  for (const kind of DATA_WATCH_KINDS)
    for (const [path] of SortedMaps.entries(of[kind]))
      if (!kindsBefore(kind).some((other) => SortedMaps.has(of[other], path))) yield path
}
