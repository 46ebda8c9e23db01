/**
 * The connections that watch one path, as a persistent list. Adding a connection takes constant time and copies nothing.
 *
 * A removed watch stays in the list as a *stale* entry. The watch table knows which entries those are, and rebuilds a
 * list once half of it may be stale. A removal therefore takes constant time on average too.
 */

/** Identifies a client connection on this server. */
export type WatcherId = number

/** Most paths have a single watcher, which takes no memory in this form. */
export type Watchers = WatcherId | Link

interface Link {
  readonly newest: WatcherId
  readonly older: Watchers
  readonly length: number
  /** The number of removals since the list was built. */
  readonly removals: number
}

/** Returns the number of entries, including the stale ones. */
export const lengthOf = (watchers: Watchers): number => (typeof watchers === 'number' ? 1 : watchers.length)

/** Returns the number of removals since the list was built. */
export const removalsOf = (watchers: Watchers): number => (typeof watchers === 'number' ? 0 : watchers.removals)

/** Adds an entry to a list, or starts one. */
export const withWatcher = (older: Watchers | undefined, newest: WatcherId): Watchers =>
  older === undefined ? newest : { newest, older, length: lengthOf(older) + 1, removals: removalsOf(older) }

/** Counts a removal. Returns undefined if the caller must rebuild the list instead. */
export const withRemoval = (watchers: Watchers): Watchers | undefined => {
  if (typeof watchers === 'number') return undefined
  const { newest, older, length, removals } = watchers
  return 2 * (removals + 1) < length ? { newest, older, length, removals: removals + 1 } : undefined
}

/** Builds a list. Returns undefined if there are no ids. */
export const watchersOf = (ids: readonly WatcherId[]): Watchers | undefined =>
  ids.reduce<Watchers | undefined>(withWatcher, undefined)

/** Returns the ids that pass the test, in ascending order, and each only once. */
export const idsOf = (watchers: Watchers, isLive: (id: WatcherId) => boolean): readonly WatcherId[] => {
  const ids: WatcherId[] = []
  let rest = watchers
  for (; typeof rest !== 'number'; rest = rest.older) if (isLive(rest.newest)) ids.push(rest.newest)
  if (isLive(rest)) ids.push(rest)
  return ids.sort((one, other) => one - other).filter((id, index) => index === 0 || id !== ids[index - 1])
}
