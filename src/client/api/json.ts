/** Lets `JSON.stringify` write the results that hold a bigint, on which it would otherwise throw. */

/** An object whose bigints `JSON.stringify` writes as decimal strings. */
export interface JsonWritable {
  /**
   * Returns the object's data, with each bigint as a decimal string. The method is not enumerable, so equality checks
   * ignore it, and a copy such as `{ ...stat }` lacks it. A test double may omit it.
   */
  readonly toJSON?: () => unknown
}

/** Gives the object a `toJSON`, and returns the same object. A nested object with a bigint needs its own call. */
export const withJson = <A extends object>(object: A): A & JsonWritable =>
  Object.defineProperty(object, 'toJSON', { value: toJSON })

/** All objects share this function, so that a result costs no closure. */
function toJSON(this: object): unknown {
  return Object.fromEntries(
    Object.entries(this).map(([name, value]: [string, unknown]) => [
      name,
      typeof value === 'bigint' ? `${value}` : value,
    ]),
  )
}
