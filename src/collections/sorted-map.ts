/**
 * A persistent sorted map, backed by the copy-on-write B+ tree of `sorted-btree`. Updates leave earlier versions valid.
 *
 * Numbers are ordered by value. Strings are ordered by length, then by UTF-16 code units. All keys of a map have one
 * type, and no value is `undefined`. Functions are not curried, to avoid a closure per call on the write path.
 *
 * An update marks nodes of the earlier version as shared, and the tree's shape depends on the order of updates.
 * Do not deep-freeze, clone, serialize or structurally compare a map: use its `entries`.
 */
import { type Either, left, right } from 'fp-ts/lib/Either.js'
import sortedBtree from 'sorted-btree'
import { bulkLoad } from 'sorted-btree/extended/bulkLoad.js'
import diffAgainst from 'sorted-btree/extended/diffAgainst.js'

export type Key = string | number | bigint

/** The subset of the library's tree that this module uses. Other modules read `size` and use the functions below. */
export interface SortedMap<K extends Key, V> {
  readonly size: number
  get(key: K): V | undefined
  getPairOrNextHigher(key: K): readonly [K, V] | undefined
  minKey(): K | undefined
  nextHigherKey(key: K): K | undefined
  keys(): IterableIterator<K>
  keysArray(): readonly K[]
  entries(from?: K): IterableIterator<readonly [K, V]>
  entriesReversed(): IterableIterator<readonly [K, V]>
  with(key: K, value: V, overwrite: true): SortedMap<K, V>
  without(key: K): SortedMap<K, V>
  clone(): SortedMap<K, V>
  greedyClone(): SortedMap<K, V>
  setIfNotPresent(key: K, value: V): boolean
  set(key: K, value: V): boolean
  delete(key: K): boolean
}

/**
 * The entries that an iteration has not visited yet. Unlike an iterator, this value is immutable, so it can be stored
 * in a state machine's state.
 */
export interface Rest<K extends Key, V> {
  readonly map: SortedMap<K, V>
  readonly from: K
}

/** The package is CommonJS. Node imports its `exports` object as the default, but Vitest imports `exports.default`. */
const defaultOf = <A extends object>(imported: A | { readonly default: A }): A =>
  'default' in imported ? imported.default : imported

const BTree = defaultOf(sortedBtree)

/**
 * Compares lengths first, so that a long path can be compared with its ancestors without reading any characters. Tests
 * for a smaller `first` before equality, because that is the stored key, and sequential creates append keys.
 */
const compare = (first: Key, second: Key): number => {
  if (typeof first === 'string' && typeof second === 'string')
    return first.length - second.length || (first < second ? -1 : first === second ? 0 : 1)
  if (typeof first === 'number' && typeof second === 'number') return first - second
  return first < second ? -1 : first === second ? 0 : 1
}

/** Keys per tree node. An update copies one node per level. */
const FANOUT = 16

/** A map that is modified in place. Unlike a `Map`, it stays fast for keys that an attacker chooses. */
export interface MutableMap<K extends Key, V> extends SortedMap<K, V> {
  /** Returns whether the key is new. */
  set(key: K, value: V): boolean
}

/** Creates an empty map for use within one function or cache. */
export const mutable = <K extends Key, V>(): MutableMap<K, V> => new BTree<K, V>(undefined, compare, FANOUT)

/** Builds a map from key-value pairs. For duplicate keys, the last value wins. */
export const fromEntries = <K extends Key, V>(pairs: Iterable<readonly [K, V]>): SortedMap<K, V> => {
  const map = mutable<K, V>()
  for (const [key, value] of pairs) map.set(key, value)
  return map
}

/**
 * Builds a map from keys in any order and their values, several times faster than by insertion. The map may retain the
 * arrays. Returns a duplicate key as a Left.
 */
export const fromDistinct = <V>(keys: string[], values: V[]): Either<string, SortedMap<string, V>> => {
  if (findUnordered(keys) === undefined) return right(bulkLoad(keys, values, FANOUT, compare, 1))
  const pairs = values.map((value, index) => ({ key: keys[index] ?? '', value }))
  const sortedKeys = pairs.sort((one, other) => compare(one.key, other.key)).map(({ key }) => key)
  const duplicate = findUnordered(sortedKeys)
  if (duplicate !== undefined) return left(duplicate)
  const sortedValues = pairs.map(({ value }) => value)
  return right(bulkLoad(sortedKeys, sortedValues, FANOUT, compare, 1))
}

/** Returns the first key that is not greater than its predecessor. */
const findUnordered = (keys: readonly string[]): string | undefined =>
  keys.find((key, index) => index > 0 && compare(keys[index - 1] ?? key, key) >= 0)

const EMPTY = fromEntries<never, never>([])

/** Returns the empty map. */
export const empty = <K extends Key, V>(): SortedMap<K, V> => EMPTY

/** Returns the value for a key, or `undefined` if the key is absent. */
export const get = <K extends Key, V>(map: SortedMap<K, V>, key: K): V | undefined => map.get(key)

/** Returns the stored key and its value. Other maps can share that key, instead of keeping an equal string each. */
export const entryOf = <K extends Key, V>(map: SortedMap<K, V>, key: K): readonly [K, V] | undefined => {
  const entry = map.getPairOrNextHigher(key)
  return entry?.[0] === key ? entry : undefined
}

/** Returns whether the map contains the key. */
export const has = <K extends Key, V>(map: SortedMap<K, V>, key: K): boolean => map.get(key) !== undefined

/** Returns a map with the key set to the value. Returns the same map if nothing changes. */
export const set = <K extends Key, V>(map: SortedMap<K, V>, key: K, value: V): SortedMap<K, V> => {
  const stored = entryOf(map, key)
  // Reuse the stored key: the argument may be a slice that keeps a long path alive (see `detachString`).
  if (stored !== undefined) return stored[1] === value ? map : map.with(stored[0], value, true)
  const next = map.with(key, value, true)
  // Copy the array to drop the spare capacity that V8 adds when an array grows. This halves the size of a small map.
  return next.size <= FANOUT ? next.greedyClone() : next
}

/** Returns an equal map that the `InPlace` functions may modify without affecting the original. Takes constant time. */
export const fork = <K extends Key, V>(map: SortedMap<K, V>): SortedMap<K, V> => (map.size < FANOUT ? map : map.clone())

/**
 * Adds an entry unless the key is present, and returns the map to use from now on. A large map is modified in place, so
 * it must come from `fork` and must not be shared. A small map is copied, which keeps it compact.
 */
export const insertInPlace = <K extends Key, V>(map: SortedMap<K, V>, key: K, value: V): SortedMap<K, V> => {
  if (map.size < FANOUT) return has(map, key) ? map : set(map, key, value)
  map.setIfNotPresent(key, value)
  return map
}

/** Like `insertInPlace`, but replaces the entry if the key is present. */
export const setInPlace = <K extends Key, V>(map: SortedMap<K, V>, key: K, value: V): SortedMap<K, V> => {
  if (map.size < FANOUT) return set(map, key, value)
  map.set(key, value)
  return map
}

/** Returns a map without the key. Returns the same map if the key is absent. */
export const remove = <K extends Key, V>(map: SortedMap<K, V>, key: K): SortedMap<K, V> => {
  const next = map.without(key)
  return next.size === map.size ? map : next.size === 0 ? EMPTY : next
}

/** Like `remove`, but modifies a large map in place, as `insertInPlace` does. */
export const removeInPlace = <K extends Key, V>(map: SortedMap<K, V>, key: K): SortedMap<K, V> => {
  if (map.size < FANOUT) return remove(map, key)
  map.delete(key)
  return map
}

/** Returns the entries in key order. */
export const entries = <K extends Key, V>(map: SortedMap<K, V>): Iterable<readonly [K, V]> => map.entries()

/** Returns the keys in order. */
export const keys = <K extends Key, V>(map: SortedMap<K, V>): readonly K[] => map.keysArray()

/** Returns the keys that only one map has, or whose values are not identical. Skips the nodes that the maps share. */
export const changedKeys = <K extends Key, V>(before: SortedMap<K, V>, after: SortedMap<K, V>): readonly K[] => {
  const changed: K[] = []
  const add = (key: K): void => void changed.push(key)
  // The function's type demands the library's class, of which this module creates every map.
  if (before !== after) Reflect.apply(defaultOf(diffAgainst), undefined, [before, after, add, add, add])
  return changed
}

/** Yields the keys in ascending order, starting at `from` or else at the least. */
export function* ascendingKeys<K extends Key, V>(map: SortedMap<K, V>, from?: K): Generator<K, void> {
  for (const [key] of map.entries(from)) yield key
}

/** Yields the keys in descending order. */
export function* descendingKeys<K extends Key, V>(map: SortedMap<K, V>): Generator<K, void> {
  for (const [key] of map.entriesReversed()) yield key
}

/** Visits every entry in key order. */
export const forEach = <K extends Key, V>(map: SortedMap<K, V>, visit: (key: K, value: V) => void): void => {
  for (const [key, value] of map.entries()) visit(key, value)
}

/** Starts a resumable iteration. Returns `undefined` for an empty map. */
export const restOf = <K extends Key, V>(map: SortedMap<K, V>): Rest<K, V> | undefined => {
  const from = map.minKey()
  return from === undefined ? undefined : { map, from }
}

/** Visits entries while `canContinue` holds. Returns the unvisited entries, if any. */
export const walkWhile = <K extends Key, V>(
  rest: Rest<K, V> | undefined,
  canContinue: (visited: number) => boolean,
  visit: (key: K, value: V) => void,
): Rest<K, V> | undefined => {
  if (rest === undefined) return undefined
  let visited = 0
  for (const [key, value] of rest.map.entries(rest.from)) {
    if (!canContinue(visited++)) return { map: rest.map, from: key }
    visit(key, value)
  }
  return undefined
}

/** Returns the first key whose entry passes the test, and the entries after it, if any. */
export const findNext = <K extends Key, V>(
  rest: Rest<K, V> | undefined,
  test: (key: K, value: V) => boolean,
): { readonly key: K; readonly rest: Rest<K, V> | undefined } | undefined => {
  if (rest === undefined) return undefined
  const { map } = rest
  for (const [key, value] of map.entries(rest.from)) {
    if (!test(key, value)) continue
    const from = map.nextHigherKey(key)
    return { key, rest: from === undefined ? undefined : { map, from } }
  }
  return undefined
}

/** Visits at most `limit` entries. Returns the unvisited entries, if any. */
export const walk = <K extends Key, V>(
  rest: Rest<K, V> | undefined,
  limit: number,
  visit: (key: K, value: V) => void,
): Rest<K, V> | undefined => walkWhile(rest, (visited) => visited < limit, visit)
