import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import * as SortedMaps from '../../src/collections/sorted-map.js'
import type { Key, SortedMap } from '../../src/collections/sorted-map.js'
import { cover } from '../support/cover.js'

const KEYS = 1009

/**
 * Generates a sequence of updates that starts from a recent version of the map. Long sequences split and merge nodes on
 * every level of a three-level tree.
 */
const runs = fc.record({
  age: fc.constantFrom(0, 0, 0, 1, 3),
  isRemoval: fc.boolean(),
  start: fc.nat(KEYS - 1),
  stride: fc.oneof(fc.constantFrom(1, 2, KEYS - 1), fc.nat(KEYS - 1)),
  length: fc.nat(KEYS),
})

/** For each key type, a function that converts an index to a distinct key. */
const keyTypes: readonly (readonly [string, (index: number) => Key])[] = [
  ['string', (index) => (index === 0 ? '' : `node-${index}`)],
  ['number', (index) => index - 500],
  ['bigint', (index) => (BigInt(index >> 1) - 250n) * 2n ** 55n + BigInt(index & 1)],
]

describe('a sorted map', () => {
  it.each(keyTypes)('behaves like a Map and leaves its earlier versions unchanged, with %s keys', async (_, keyOf) => {
    const ordered = Array.from({ length: KEYS }, (_, index) => keyOf(index))
    const classify = cover({ hasLargeMap: 50 })
    await fc.assert(
      fc.property(fc.array(runs, { minLength: 8, maxLength: 16 }), (history) => {
        const versions: { readonly map: SortedMap<Key, number>; readonly model: ReadonlyMap<Key, number> }[] = []
        for (const [value, { age, isRemoval, start, stride, length }] of history.entries()) {
          const base = versions.at(-1 - age)
          let map = base?.map ?? SortedMaps.empty<Key, number>()
          const model = new Map(base?.model)
          for (let left = length; left >= 0; left--) {
            const key = keyOf((start + left * stride) % KEYS)
            map = isRemoval ? SortedMaps.remove(map, key) : SortedMaps.set(map, key, value)
            if (isRemoval) model.delete(key)
            else model.set(key, value)
            if (left % 300 === 0) versions.push({ map, model: new Map(model) })
          }
        }
        classify({ hasLargeMap: versions.some(({ map }) => map.size > KEYS / 2) })
        for (const { map, model } of versions) {
          expect(map.size).toBe(model.size)
          expect(ordered.filter((key) => SortedMaps.get(map, key) !== model.get(key))).toEqual([])
          expect(SortedMaps.keys(map).join()).toBe(ordered.filter((key) => model.has(key)).join())
        }
      }),
      { numRuns: 10 },
    )
  })

  it('leaves its earlier versions unchanged when a fork is modified in place', async () => {
    const classify = cover({ shrinksLargeMap: 30 })
    const all = Array.from({ length: KEYS }, (_, key) => [key, -1] as const)
    await fc.assert(
      fc.property(fc.array(runs, { minLength: 1, maxLength: 8 }), (changes) => {
        const first = { map: SortedMaps.fromEntries<number, number>(all), model: new Map<number, number>(all) }
        const versions = [first]
        for (const [value, { age, isRemoval, start, stride, length }] of changes.entries()) {
          const base = versions.at(-1 - age) ?? first
          const model = new Map(base.model)
          let map = SortedMaps.fork(base.map)
          for (let step = 0; step < length; step++) {
            const key = (start + step * stride) % KEYS
            map = isRemoval ? SortedMaps.removeInPlace(map, key) : SortedMaps.setInPlace(map, key, value)
            if (isRemoval) model.delete(key)
            else model.set(key, value)
          }
          versions.push({ map, model })
        }
        classify({ shrinksLargeMap: versions.some(({ model }) => model.size < KEYS / 4) })
        for (const { map, model } of versions)
          expect([...SortedMaps.entries(map)].join()).toBe([...model].sort(([one], [other]) => one - other).join())
      }),
      { numRuns: 40 },
    )
  })

  it('yields the same entries in every kind of iteration', async () => {
    await fc.assert(
      fc.property(fc.nat(300), fc.integer({ min: 1, max: 40 }), (length, limit) => {
        const pairs = Array.from({ length }, (_, key) => [key, `${key}`] as const)
        const map = SortedMaps.fromEntries(pairs.toReversed())
        expect([...SortedMaps.entries(map)]).toEqual(pairs)

        const visited: (readonly [number, string])[] = []
        const visit = (key: number, value: string): void => {
          visited.push([key, value])
        }
        SortedMaps.forEach(map, visit)
        expect(visited.splice(0)).toEqual(pairs)

        let rest = SortedMaps.restOf(map)
        for (let start = 0; start < length; start += limit) {
          rest = SortedMaps.walk(rest, limit, visit)
          expect(visited.splice(0)).toEqual(pairs.slice(start, start + limit))
        }
        expect(rest).toBeUndefined()
      }),
      { numRuns: 20, examples: [[0, 1]] },
    )
  })

  it.each([
    [1, [0, 1, 2, 3, 4, 5, 6]],
    [3, [0, 3, 6]],
    [4, [0, 4]],
  ])('finds each multiple of %i once, by resuming after the previous one', (divisor, expected) => {
    const map = SortedMaps.fromEntries([0, 1, 2, 3, 4, 5, 6].map((key) => [key, null] as const))
    const findAll = (rest: SortedMaps.Rest<number, null> | undefined): readonly number[] => {
      const found = SortedMaps.findNext(rest, (key) => key % divisor === 0)
      return found === undefined ? [] : [found.key, ...findAll(found.rest)]
    }
    expect(findAll(SortedMaps.restOf(map))).toEqual(expected)
  })

  it('returns the same map when nothing changes, and shares the empty map', () => {
    const map = SortedMaps.set(SortedMaps.empty<string, null>(), 'a', null)
    expect(SortedMaps.has(map, 'a')).toBe(true)
    expect(SortedMaps.set(map, 'a', null)).toBe(map)
    expect(SortedMaps.remove(map, 'b')).toBe(map)
    expect(SortedMaps.remove(map, 'a')).toBe(SortedMaps.empty())
  })
})

it('lists the keys that were added, removed or replaced, whether or not the maps share nodes', async () => {
  const before = SortedMaps.fromEntries(Array.from({ length: KEYS }, (_, key) => [key, 0]))
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(2 * KEYS), fc.option(fc.nat(1))), { maxLength: 30 }), (updates) => {
      const after = updates.reduce(
        (map, [key, value]) => (value === null ? SortedMaps.remove(map, key) : SortedMaps.set(map, key, value)),
        before,
      )
      const changed = [...new Set(updates.map(([key]) => key))].filter((key) => before.get(key) !== after.get(key))
      for (const map of [after, SortedMaps.fromEntries(after.entries())])
        expect(SortedMaps.changedKeys(before, map).toSorted()).toEqual(changed.toSorted())
    }),
  )
})
