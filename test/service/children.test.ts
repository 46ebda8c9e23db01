/** Children of which many were taken away cost no more than those that are left. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import * as Childrens from '../../src/service/children.js'
import type { Children, Cursor, PackedChildren, PackedSource } from '../../src/service/children.js'
import type { Pair } from '../../src/service/sorted-map.js'

/** Children 0, 1, 2, … whose values are their names; `passed` counts the names that somebody has gone through. */
const packed = (count: number): { readonly children: Children<string>; readonly passed: () => number } => {
  let passed = 0
  const nameAt = (index: number): string => {
    passed += 1
    return String(index)
  }
  const walk = <A>(first: number, make: (name: string) => A): Cursor<A> => {
    let next = first
    return () => (next === count ? undefined : make(nameAt(next++)))
  }
  const pairOf = (name: string): Pair<string, string> => ({ key: name, value: name })
  const nodes: PackedSource<string> = {
    find: ({ first }, path, start) => {
      const name = path.slice(start)
      return Number(name) >= first && Number(name) < count ? name : undefined
    },
    cursor: ({ first }) => walk(first, pairOf),
    names: ({ first }) => walk(first, (name) => name),
    divide: ({ first, size }) => [pairOf(nameAt(first)), size === 1 ? undefined : from(first + 1)],
  }
  const from = (first: number): PackedChildren<string> => ({ nodes, parent: 0, first, size: count - first })
  return { children: Childrens.ofPacked(from(0)), passed: () => passed }
}

const without = (children: Children<string>, count: number): Children<string> => {
  let left = children
  for (let index = 0; index < count; index++) left = Childrens.remove(left, String(index))
  return left
}

describe('packed children', () => {
  it('are forgotten when nearly all of them are gone, a few each time, so that nobody goes through many for few', () => {
    const { children, passed } = packed(10_000)
    let left = children
    let most = 0
    for (let index = 0; index < 9_990; index++) {
      const before = passed()
      left = Childrens.remove(left, String(index))
      most = Math.max(most, passed() - before)
    }
    expect(most).toBe(16)
    expect(passed()).toBeLessThanOrEqual(10_000)
    const before = passed()
    expect([...Childrens.names(left)].sort()).toEqual(Array.from({ length: 10 }, (_, index) => String(9_990 + index)))
    expect(passed() - before).toBeLessThanOrEqual(16 * 10)
    expect(left.size).toBe(10)
  })

  it('cost as little when the same is taken away again and again, as by a transaction that fails', () => {
    const { children, passed } = packed(10_000)
    // One more, and there are more than sixteen for each that is left.
    const sparse = without(children, 9_375)
    const before = passed()
    for (let attempt = 0; attempt < 100; attempt++) Childrens.remove(sparse, '9999')
    expect(passed() - before).toBeLessThanOrEqual(16 * 100)
  })

  it('do as a Map does, whatever is taken away and comes back', () => {
    const change = fc.tuple(fc.boolean(), fc.nat(45))
    fc.assert(
      fc.property(fc.nat(40), fc.array(change, { maxLength: 150 }), (size, changes) => {
        const expected = new Map(Array.from({ length: size }, (_, index) => [String(index), String(index)]))
        let children = size === 0 ? Childrens.none<string>() : packed(size).children
        for (const [isSet, index] of changes) {
          const name = String(index)
          if (isSet) {
            children = Childrens.set(children, name, 'new')
            expected.set(name, 'new')
          } else if (expected.delete(name)) children = Childrens.remove(children, name)
          expect([children.size, Childrens.get(children, name)]).toEqual([expected.size, expected.get(name)])
        }
        const next = Childrens.cursor(children)
        const pairs: (readonly [string, string])[] = []
        for (let pair = next(); pair !== undefined; pair = next()) pairs.push([pair.key, pair.value])
        expect(pairs.sort()).toEqual([...expected].sort())
        expect([...Childrens.names(children)].sort()).toEqual([...expected.keys()].sort())
      }),
      { numRuns: 200 },
    )
  })

  it('that are gone are passed a thousand at a time, and not at all behind the last that is there', () => {
    const { children, passed } = packed(10_000)
    const few = without(children, 9_000)
    const next = Childrens.cursorWithPauses(few)
    let pauses = 0
    let found = 0
    for (let before = passed(), pair = next(); pair !== undefined; before = passed(), pair = next()) {
      expect(passed() - before).toBeLessThanOrEqual(1000)
      if (pair === null) pauses += 1
      else found += 1
    }
    // Half of them on the way through the changes, half where they lie.
    expect([found, pauses]).toEqual([1000, 18])

    let first = children
    for (let index = 1000; index < 10_000; index++) first = Childrens.remove(first, String(index))
    const before = passed()
    expect(Childrens.names(first)).toHaveLength(1000)
    expect(passed() - before).toBe(1000)
  })

  it('stay as they were for whoever holds them, and may come back', () => {
    const { children } = packed(100)
    const none = without(children, 100)
    expect([none.size, Childrens.names(none)]).toEqual([0, []])
    expect([children.size, Childrens.names(children).length]).toEqual([100, 100])
    const again = Childrens.set(none, '7', 'new')
    expect([again.size, Childrens.get(again, '7'), Childrens.get(again, '8')]).toEqual([1, 'new', undefined])
  })
})
