/** Interning: equal values get the same id. Ids count from 0 in insertion order. */
import { hashText, makeIntArray } from './hash.js'

export interface Interner<A> {
  readonly intern: (value: A) => number
  /** Returns the id of a value without adding the value. */
  readonly find: (value: A) => number | undefined
  /** @throws RangeError if the id is unknown. */
  readonly valueOf: (id: number) => A
  /** Returns the high half of the value's 64-bit hash. */
  readonly highOf: (id: number) => number
  readonly lowOf: (id: number) => number
  readonly size: () => number
}

/**
 * Creates an interner that treats two values as equal if they serialize to the same string.
 *
 * It also stores a 64-bit hash of each string, as the 32-bit halves `highOf(id)` and `lowOf(id)`. State fingerprints
 * combine these hashes instead of the ids, because ids depend on the order of the search.
 */
export const makeInterner = <A>(textOf: (value: A) => string): Interner<A> => {
  const ids = new Map<string, number>()
  const values: A[] = []
  const highs = makeIntArray(0)
  const lows = makeIntArray(0)
  const hash = new Int32Array(2)
  return {
    intern: (value) => {
      const text = textOf(value)
      const cached = ids.get(text)
      if (cached !== undefined) return cached
      const id = values.length
      ids.set(text, id)
      values.push(value)
      // Hash each new value once. `hashText` writes the two halves into the reused buffer.
      hashText(text, hash)
      highs.set(id, hash[0] ?? 0)
      lows.set(id, hash[1] ?? 0)
      return id
    },
    find: (value) => ids.get(textOf(value)),
    valueOf: (id) => {
      const value = values[id]
      if (value === undefined) throw new RangeError(`no interned value has id ${id}`)
      return value
    },
    highOf: highs.get,
    lowOf: lows.get,
    size: () => values.length,
  }
}

/**
 * Serializes a value canonically, with fields and map keys sorted. A `Sequence` and an array with the same elements
 * give different strings.
 */
export const serialize = (value: unknown): string => {
  if (Array.isArray(value)) return `[${value.map(serialize).join()}]`
  if (value instanceof Map)
    return `{${[...value]
      .map(([key, part]) => `${String(key)}:${serialize(part)}`)
      .sort()
      .join()}}`
  if (typeof value !== 'object' || value === null) return typeof value === 'string' ? `"${value}"` : String(value)
  let text = '{'
  for (const name of namesOf(value)) {
    const part: unknown = Reflect.get(value, name)
    // An undefined field and a missing field give the same string.
    if (part !== undefined) text += `${name}:${serialize(part)},`
  }
  return `${text}}`
}

/** Returns the sorted field names. The result is cached because few distinct object shapes occur. */
const namesOf = (value: object): readonly string[] => {
  const names = Object.keys(value)
  const key = names.join()
  const cached = sortedNames.get(key)
  if (cached !== undefined) return cached
  names.sort()
  sortedNames.set(key, names)
  return names
}

const sortedNames = new Map<string, readonly string[]>()
