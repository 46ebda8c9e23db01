/** JavaScript's maps compare objects by identity. These keys compare plain, immutable values by their contents. */

/** Two values of one type have the same key exactly if they are equal. An undefined field equals a missing one. */
export type KeyOf = (value: object) => string

/**
 * Returns a function that lists the parts of an object, array, map or set. Each distinct object among the parts gets a
 * number, which keeps keys short. For example, `{ a: 7, b: [true], c: [true] }` has the key `{a:7,b:#0,c:#0}`.
 */
export const makeKeyOf = (): KeyOf => {
  const numberByKey = new Map<string, number>()
  const numberByObject = new WeakMap<object, number>()
  const numberOf = (value: object): number =>
    cached(numberByObject, value, () => cached(numberByKey, keyOf(value), () => numberByKey.size))
  const show = (part: unknown): string => {
    if (typeof part === 'object' && part !== null) return `#${numberOf(part)}`
    return typeof part === 'string' ? JSON.stringify(part) : String(part)
  }
  const keyOf: KeyOf = (value) => {
    if (Array.isArray(value)) return `[${value.map(show).join()}]`
    const texts =
      value instanceof Map || value instanceof Set
        ? [...value.entries()].map((entry) => entry.map(show).join(':'))
        : Object.entries(value).flatMap(([name, field]) => (field === undefined ? [] : `${name}:${show(field)}`))
    return `{${texts.sort().join()}}`
  }
  return keyOf
}

/** Returns a function that calls the pure function `compute` once per list of equal arguments. */
export const memoize = <Arguments extends readonly unknown[], Result extends object>(
  keyOf: KeyOf,
  compute: (...all: Arguments) => Result,
): ((...all: Arguments) => Result) => {
  const results = new Map<string, Result>()
  return (...all) => cached(results, keyOf(all), () => compute(...all))
}

interface Cache<Key, Value> {
  readonly get: (key: Key) => Value | undefined
  readonly set: (key: Key, value: Value) => unknown
}

const cached = <Key, Value>(cache: Cache<Key, Value>, key: Key, compute: () => Value): Value => {
  const known = cache.get(key)
  if (known !== undefined) return known
  const value = compute()
  cache.set(key, value)
  return value
}
