/**
 * The children of a node, by name: a persistent map (sorted-map.ts), and under it those that a snapshot brought, if any. They lie packed
 * (packed-nodes.ts) and never change: what takes the place of one, or takes it away, stands above it. Where there are many, those that
 * are created lie packed, too (leaves.ts).
 */
import * as SortedMaps from './sorted-map.js'
import type { Acl } from './acl.js'
import type { SortedMap, Pair } from './sorted-map.js'
import { isOwn, ownText } from './own-text.js'

export interface Children<V> {
  readonly size: number
  /** All that is not as it was packed; null: taken away. */
  readonly changed: SortedMap<string, V | null>
  readonly packed: PackedChildren<V> | undefined
}

/** Children that never change, nor does anything below them: those of one parent from a certain one on. */
export interface PackedRange {
  readonly parent: number
  readonly first: number
  /** Never 0. */
  readonly size: number
}

/** No more than that, since one such value is made for each node that is read. */
export interface PackedChildren<V> extends PackedRange {
  readonly nodes: PackedSource<V>
}

/** Where packed children lie. */
export interface PackedSource<V> {
  /** What stands at the end of the path, of which the names from `start` on lead there. */
  readonly find: (children: PackedRange, path: string, start: number) => V | undefined
  readonly cursor: (children: PackedRange) => Cursor<Pair<string, V>>
  readonly names: (children: PackedRange) => Cursor<string>
  /** The first that a cursor gives, and the others, if there are any. */
  readonly divide: (children: PackedRange) => readonly [one: Pair<string, V>, others: PackedChildren<V> | undefined]
  /** Of those to which more can be added (leaves.ts). */
  readonly growing?: Growing<V>
}

export interface Growing<V> {
  /**
   * The children with one more, that is not among them; undefined: it cannot be added. A method, so that children of one kind are also
   * children of any.
   */
  append(children: PackedRange, name: string, value: V): PackedChildren<V> | undefined
  /** The access list of all of them: it stands nowhere else. */
  readonly acl: readonly Acl[]
  /** All that were ever among these: their memory lasts as long as one still is. */
  readonly held: () => number
}

/** One after the other, in no order; undefined: that was all. */
export type Cursor<A> = () => A | undefined

// --- constructors

const NONE: Children<never> = { size: 0, changed: SortedMaps.empty(), packed: undefined }

export const none = <V>(): Children<V> => NONE

export const ofPacked = <V>(packed: PackedChildren<V>): Children<V> => ({
  size: packed.size,
  changed: SortedMaps.empty(),
  packed,
})

/** Whoever goes through the children passes those that were taken away, too: at most so many for each that is there. */
const MOST_PASSED = 16
/**
 * The same where more can be added, and so more and more taken away: they must not fill the memory. From then on some of those that are
 * left move with each that goes, until it is free.
 */
const MOST_HELD = 2
const MOVED_AT_ONCE = 16
/** Nor is it for fewer than so many: it comes in pages, and one node would keep a whole one. */
const FEWEST_HELD = 128

// --- operations

export const get = <V>({ changed, packed }: Children<V>, name: string): V | undefined => {
  const found = SortedMaps.get(changed, name)
  return found === undefined ? packed?.nodes.find(packed, name, 0) : (found ?? undefined)
}

export const has = <V>(children: Children<V>, name: string): boolean => get(children, name) !== undefined

export const set = <V>(children: Children<V>, name: string, value: V): Children<V> => {
  const { changed, packed } = children
  const more = packed === undefined || has(children, name) ? 0 : 1
  const next = SortedMaps.set(changed, keyFor(changed, name), value)
  return { size: packed === undefined ? next.size : children.size + more, changed: next, packed }
}

/** There is such a child. */
export const remove = <V>(children: Children<V>, name: string): Children<V> => {
  const { changed, packed } = children
  const next =
    packed?.nodes.find(packed, name, 0) === undefined
      ? SortedMaps.remove(changed, name)
      : SortedMaps.set(changed, keyFor(changed, name), null)
  return withFewPacked(children.size - 1, next, packed)
}

/** The map keeps the key that it has. A new one is part of a path, which may be far longer. */
const keyFor = <V>(changed: SortedMap<string, V>, name: string): string =>
  isOwn(name) || SortedMaps.has(changed, name) ? name : ownText(name)

/**
 * The children without those of the packed ones that are too many to be passed. What is still there of them stands above from now on.
 * It is a few for each child that is taken away, never a million at once; nor again and again, where that is asked for and fails.
 */
const withFewPacked = <V>(
  size: number,
  changed: Children<V>['changed'],
  packed: PackedChildren<V> | undefined,
): Children<V> => {
  if (size === 0) return NONE
  let above = changed
  let rest = packed
  const most = packed === undefined ? 0 : mostKept(packed, size)
  while (rest !== undefined && rest.size > most) {
    const [{ key, value }, others] = rest.nodes.divide(rest)
    const known = SortedMaps.get(above, key)
    if (known === undefined) above = SortedMaps.set(above, key, value)
    else if (known === null) above = SortedMaps.remove(above, key)
    rest = others
  }
  return { size, changed: above, packed: rest }
}

/** Of the packed ones, when so many children are there. */
const mostKept = <V>({ nodes, size: all }: PackedChildren<V>, size: number): number => {
  if (nodes.growing === undefined) return size * MOST_PASSED
  return nodes.growing.held() > size * MOST_HELD || size < FEWEST_HELD ? all - MOVED_AT_ONCE : all
}

/** So many of the packed ones have gone that none is to be added to them. */
export const isMostlyGone = <V>({ packed, size }: Children<V>): boolean =>
  packed !== undefined && packed.size > size * MOST_HELD

/** None of the packed ones has been changed or taken away: each that had would be counted twice here, or not be there. */
export const isApart = <V>({ changed, packed, size }: Children<V>): boolean =>
  changed.size + (packed === undefined ? 0 : packed.size) === size

/** Those taken away that are passed at once: a millisecond. */
const PASSED_AT_ONCE = 1000

/** As `cursor`; null when many have been passed that were taken away, so that whoever has others to serve can do so. */
export const cursorWithPauses = <V>(children: Children<V>): Cursor<Pair<string, V> | null> => {
  const { changed, packed, size } = children
  const above = SortedMaps.cursor(changed)
  const below = packed?.nodes.cursor(packed)
  const isWhole = isApart(children)
  let left = size
  return () => {
    // Behind the last that is there may be many that are not.
    if (left === 0) return undefined
    let passed = 0
    for (let pair = above(); pair !== undefined; pair = above()) {
      if (isThere(pair)) {
        left -= 1
        return pair
      }
      if (++passed === PASSED_AT_ONCE) return null
    }
    for (let pair = below?.(); pair !== undefined; pair = below?.()) {
      if (isWhole || SortedMaps.get(changed, pair.key) === undefined) {
        left -= 1
        return pair
      }
      if (++passed === PASSED_AT_ONCE) return null
    }
    return undefined
  }
}

export const cursor = <V>(children: Children<V>): Cursor<Pair<string, V>> => {
  const next = cursorWithPauses(children)
  return () => {
    let pair = next()
    while (pair === null) pair = next()
    return pair
  }
}

export const nameCursor = <V>({ changed, packed, size }: Children<V>): Cursor<string> => {
  const above = SortedMaps.cursor(changed)
  const below = packed?.nodes.names(packed)
  let left = size
  return () => {
    if (left === 0) return undefined
    left -= 1
    for (let pair = above(); pair !== undefined; pair = above()) if (isThere(pair)) return pair.key
    for (let name = below?.(); name !== undefined; name = below?.())
      if (SortedMaps.get(changed, name) === undefined) return name
    return undefined
  }
}

export const names = <V>({ changed, packed, size }: Children<V>): readonly string[] => {
  const found: string[] = []
  SortedMaps.forEach(changed, (name, value) => {
    if (value !== null) found.push(name)
  })
  const next = packed?.nodes.names(packed)
  while (found.length < size) {
    const name = next?.()
    if (name === undefined) break
    if (SortedMaps.get(changed, name) === undefined) found.push(name)
  }
  return found
}

const isThere = <V>(pair: Pair<string, V | null>): pair is Pair<string, V> => pair.value !== null
