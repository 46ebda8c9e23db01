/** Tests the data structures of the search engine. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { MAX_RECONFIGURATIONS, unitOf, usageOf } from '../../../../simulation/exploration/system/budget-counters.js'
import { isWithin } from '../../../../simulation/exploration/engine/budget.js'
import { makePairMap } from '../../../../simulation/exploration/engine/pair-map.js'
import {
  NONE,
  addVisited,
  makeVisitedSet,
  parentOf,
  sealLevel,
  stepOf,
} from '../../../../simulation/exploration/engine/visited-set.js'

describe('PairMap', () => {
  it('behaves like a Map keyed by pairs', () => {
    const pairs = makePairMap()
    const map = new Map<string, number>()
    const number = fc.nat({ max: 200 })
    fc.assert(
      fc.property(number, number, fc.nat(), (first, second, value) => {
        const key = `${first},${second}`
        expect(pairs.get(first, second)).toBe(map.get(key) ?? -1)
        if (map.has(key)) return
        pairs.set(first, second, value)
        map.set(key, value)
      }),
      { numRuns: 5000, seed: 1 },
    )
  })
})

describe('packed budgets', () => {
  const usage = fc.record({
    timeouts: fc.nat({ max: 15 }),
    restarts: fc.nat({ max: 15 }),
    transactions: fc.nat({ max: 15 }),
    leaderships: fc.nat({ max: 15 }),
    reconfigurations: fc.nat({ max: MAX_RECONFIGURATIONS }),
  })
  const names = ['timeouts', 'restarts', 'transactions', 'leaderships', 'reconfigurations'] as const

  it('one budget is within another exactly if none of its counters is higher', () => {
    fc.assert(
      fc.property(usage, usage, (one, other) => {
        const [first, second] = [one, other].map((of) => names.reduce((sum, name) => sum + of[name] * unitOf[name], 0))
        for (const name of names) expect(usageOf(first ?? 0, name)).toBe(one[name])
        expect(isWithin(first ?? 0, second ?? 0)).toBe(names.every((name) => one[name] <= other[name]))
      }),
      { seed: 1 },
    )
  })
})

describe('the visited set', () => {
  it('retains every state and its parent pointer as it grows', () => {
    const visited = makeVisitedSet(1_000_000, false)
    const count = 200_000
    const numbers = Array.from({ length: count }, (_, n) => n)
    expect(numbers.filter((n) => addVisited(visited, n % 7, n, 3, n - 1, n % 512) !== n)).toEqual([])
    expect(numbers.filter((n) => addVisited(visited, n % 7, n, 3, 0, 0) !== NONE)).toEqual([])
    expect([parentOf(visited, 1234), stepOf(visited, 1234)]).toEqual([1233, 1234 % 512])
    expect(addVisited(visited, 0, 1, 3, 0, 0)).toBe(count)
    expect(() => addVisited(visited, 0, 2, 3, 0, 512)).toThrow(/\b512\b/)
  })

  it('skips a state if it was reached at a lower depth with fewer bounded events, such as timeouts', () => {
    const less = unitOf.restarts
    const more = unitOf.restarts + unitOf.timeouts
    const other = 2 * unitOf.leaderships
    const visited = makeVisitedSet(100, true)
    expect(addVisited(visited, 1, 1, less, 0, 0)).toBe(0)
    expect(addVisited(visited, 1, 1, more, 0, 0)).toBe(1)
    sealLevel(visited)
    expect(addVisited(visited, 1, 1, more + unitOf.timeouts, 0, 0)).toBe(NONE)
    expect(addVisited(visited, 1, 1, other, 0, 0)).toBe(2)
    expect(addVisited(makeVisitedSet(100, false), 1, 1, other, 0, 0)).toBe(0)
  })

  it('returns FULL for a new state at the size limit', () => {
    const visited = makeVisitedSet(2, true)
    addVisited(visited, 1, 1, 0, 0, 0)
    addVisited(visited, 2, 2, 0, 0, 0)
    expect(addVisited(visited, 3, 3, 0, 0, 0)).toBe(-2)
    expect(addVisited(visited, 2, 2, 0, 0, 0)).toBe(NONE)
  })
})
