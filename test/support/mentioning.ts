/** Matches a message by the values that it carries, so that its wording can change. */

export type Mentioned = string | number | RegExp

/** A pattern for text that contains every value as a whole token, in any order: 2 does not match `12`, `1:2` or `DISC-2`. */
export const mentioning = (...values: readonly [Mentioned, ...Mentioned[]]): RegExp =>
  new RegExp(`^${values.map((value) => `(?=[^]*?(?:${patternOf(value)}))`).join('')}`)

const patternOf = (value: Mentioned): string => {
  if (value instanceof RegExp) return value.source
  const literal = String(value).replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')
  return String.raw`(?<!\w|\w[:.-])${literal}(?!\w|[:.]\d)`
}
