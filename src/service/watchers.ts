/** Who watches, path by path: one table for each kind of watch. */
import * as SortedMaps from './sorted-map.js'
import type { SortedMap } from './sorted-map.js'

/** Names a client connection of this server. */
export type WatcherId = number

/** Most paths have one watcher, which needs no set: a set costs several times what it would hold. */
export type Watchers = WatcherId | SortedMap<WatcherId, true>

/** By path: who is to hear of it. */
export type Registrations = SortedMap<string, Watchers>

export const watchersOf = (watchers: Watchers): readonly WatcherId[] =>
  typeof watchers === 'number' ? [watchers] : SortedMaps.keys(watchers)

export const withWatcher = (registrations: Registrations, path: string, connection: WatcherId): Registrations => {
  const watchers = SortedMaps.get(registrations, path)
  if (watchers === undefined) return SortedMaps.set(registrations, path, connection)
  if (watchers === connection) return registrations
  const several =
    typeof watchers === 'number' ? SortedMaps.set(SortedMaps.empty<WatcherId, true>(), watchers, true) : watchers
  return SortedMaps.set(registrations, path, SortedMaps.set(several, connection, true))
}

/** Without that watcher of the path, and without the path when nobody is left. */
export const withoutWatcher = (registrations: Registrations, path: string, connection: WatcherId): Registrations => {
  const watchers = SortedMaps.get(registrations, path)
  if (watchers === undefined) return registrations
  if (watchers === connection) return SortedMaps.remove(registrations, path)
  if (typeof watchers === 'number') return registrations
  const rest = SortedMaps.remove(watchers, connection)
  const [last] = rest.size === 1 ? SortedMaps.keys(rest) : []
  return rest === watchers ? registrations : SortedMaps.set(registrations, path, last ?? rest)
}
