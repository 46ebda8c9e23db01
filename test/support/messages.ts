/** Checks the values in a message without depending on its wording. */
import { expect } from 'vitest'

export type Value = string | number

/** A value must not be part of a longer name or number. A number may have a suffix, as in `4th`. */
const patternOf = (value: Value): string => {
  const escaped = String(value).replace(/[$()*+.?[\\\]^{|}]/g, '\\$&')
  return typeof value === 'number' ? `(?<![\\w.-])${escaped}(?![\\dx])` : `(?<!\\w)${escaped}(?!\\w)`
}

/** Matches a non-empty string that contains all the values, in any order. */
export const messageWith = (...values: readonly Value[]): unknown =>
  expect.stringMatching(new RegExp(`^${values.map((value) => `(?=.*${patternOf(value)})`).join('')}.`, 's'))
