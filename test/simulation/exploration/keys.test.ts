// A key that merges two different states hides every state behind one of them, so these tests compare keys with equality.
import { isDeepStrictEqual } from 'node:util'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { makeKeyOf, memoize } from '../../../simulation/exploration/keys.js'

describe('keyOf', () => {
  it('is equal exactly for equal values', () => {
    const leaf = fc.constantFrom(0, 1, '0', '', ',', '#0', 'undefined', true, null)
    const part = fc.oneof(leaf, fc.array(leaf, { maxLength: 2 }))
    const value = fc.dictionary(fc.constantFrom('a', 'b'), part, { noNullPrototype: true })
    const keyOf = makeKeyOf()
    const values = fc.sample(value, { seed: 1, numRuns: 300 })
    const pairs = values.flatMap((one) => values.map((other) => [one, structuredClone(other)] as const))
    expect(pairs.filter(([one, other]) => (keyOf(one) === keyOf(other)) !== isDeepStrictEqual(one, other))).toEqual([])
  })

  it('ignores the order of fields, and fields that are undefined', () => {
    const keyOf = makeKeyOf()
    expect(keyOf({ a: 1, b: [2], c: undefined })).toBe(keyOf({ b: [2], a: 1 }))
  })

  it('distinguishes a map with an undefined value from one without that key', () => {
    const keyOf = makeKeyOf()
    expect(keyOf(new Map([[1, undefined]]))).not.toBe(keyOf(new Map()))
  })
})

describe('memoize', () => {
  it('computes once per list of equal arguments', () => {
    const pair = memoize(makeKeyOf(), (list: readonly number[], name: string) => ({ list, name }))
    expect(pair([1], 'a')).toBe(pair([1], 'a'))
    expect([pair([2], 'a'), pair([1], 'b')]).toEqual([
      { list: [2], name: 'a' },
      { list: [1], name: 'b' },
    ])
  })
})
