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
    numberByObject.getOrInsertComputed(value, () =>
      numberByKey.getOrInsertComputed(keyOf(value), () => numberByKey.size),
    )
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
  return (...all) => results.getOrInsertComputed(keyOf(all), () => compute(...all))
}
