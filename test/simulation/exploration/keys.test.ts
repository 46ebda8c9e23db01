// If two different states had the same key, the search would skip one of them and all states that only it leads to.
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { makeKeyOf, memoize } from '../../../simulation/exploration/keys.js'

describe('keyOf', () => {
  it('is equal exactly for equal values', async () => {
    const leaf = fc.constantFrom(0, 1, '0', '', ',', '#0', 'undefined', true, null)
    const part = fc.oneof(leaf, fc.array(leaf, { maxLength: 2 }))
    const value = fc.dictionary(fc.constantFrom('a', 'b'), part, { noNullPrototype: true })
    const keyOf = makeKeyOf()
    const values = await fc.sample(value, { seed: 1, numRuns: 300 })
    const copies = structuredClone(values)
    const pairs = values.flatMap((one) => copies.map((other) => [one, other] as const))
    expect(pairs.filter(([one, other]) => (keyOf(one) === keyOf(other)) !== isDeepStrictEqual(one, other))).toEqual([])
  })

  it('ignores the order of fields, and fields that are undefined', () => {
    const keyOf = makeKeyOf()
    expect(keyOf({ a: 1, b: [2], c: undefined })).toBe(keyOf({ b: [2], a: 1 }))
  })

  it.each([
    ['a map with an undefined value from an empty one', new Map([[1, undefined]]), new Map()],
    ['maps whose keys are different objects', new Map([[[1], 0]]), new Map([[[2], 0]])],
    ['different sets', new Set([1]), new Set([2])],
  ])('distinguishes %s', (_, one, other) => {
    const keyOf = makeKeyOf()
    expect(keyOf(one)).not.toBe(keyOf(other))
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
