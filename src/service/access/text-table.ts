/**
 * Tables by texts that strangers choose, at any length. V8 hashes a text of more than 16,383 characters by its length alone, so in a Map
 * each of many long ones is compared with all others of its length. Those stand in a map of ours.
 */
import * as SortedMaps from '../sorted-map.js'
import type { SortedMap } from '../sorted-map.js'

/** Changed in place. */
export interface TextTable<V> {
  readonly short: Map<string, V>
  long: SortedMap<string, V>
}

/** Of characters: V8 hashes a text up to here by all of them. Longer texts go into a sorted map. */
const LONGEST_HASHED = 16_383

export const empty = <V>(): TextTable<V> => ({ short: new Map(), long: SortedMaps.empty() })

export const get = <V>({ long, short }: TextTable<V>, text: string): V | undefined =>
  text.length > LONGEST_HASHED ? SortedMaps.get(long, text) : short.get(text)

export const set = <V>(table: TextTable<V>, text: string, value: V): void => {
  if (text.length > LONGEST_HASHED) table.long = SortedMaps.set(table.long, text, value)
  else table.short.set(text, value)
}
