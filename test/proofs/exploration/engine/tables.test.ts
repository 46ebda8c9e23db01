/** What an exploration keeps its numbers in: nothing is lost, nothing is taken for something else. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { MAXIMAL_RECONFIGURATIONS, unitOf, used } from '../../../../proofs/exploration/system/spending.js'
import { isWithin } from '../../../../proofs/exploration/engine/budget.js'
import { makePairs } from '../../../../proofs/exploration/engine/pairs.js'
import { NONE, addSeen, makeSeen, parentOf, seal, stepOf } from '../../../../proofs/exploration/engine/seen.js'

describe('pairs', () => {
  it('are a map of pairs', () => {
    const pairs = makePairs()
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

describe('budgets', () => {
  const spending = fc.record({
    timeouts: fc.nat({ max: 15 }),
    restarts: fc.nat({ max: 15 }),
    transactions: fc.nat({ max: 15 }),
    leaderships: fc.nat({ max: 15 }),
    reconfigurations: fc.nat({ max: MAXIMAL_RECONFIGURATIONS }),
  })
  const names = ['timeouts', 'restarts', 'transactions', 'leaderships', 'reconfigurations'] as const

  it('are compared one by one', () => {
    fc.assert(
      fc.property(spending, spending, (one, other) => {
        const [first, second] = [one, other].map((of) => names.reduce((sum, name) => sum + of[name] * unitOf[name], 0))
        for (const name of names) expect(used(first ?? 0, name)).toBe(one[name])
        expect(isWithin(first ?? 0, second ?? 0)).toBe(names.every((name) => one[name] <= other[name]))
      }),
      { seed: 1 },
    )
  })
})

describe('seen', () => {
  it('knows all of many, and how they were reached', () => {
    const seen = makeSeen(1_000_000, false)
    const count = 200_000
    const numbers = Array.from({ length: count }, (_, n) => n)
    expect(numbers.filter((n) => addSeen(seen, n % 7, n, 3, n - 1, n % 512) !== n)).toEqual([])
    expect(numbers.filter((n) => addSeen(seen, n % 7, n, 3, 0, 0) !== NONE)).toEqual([])
    expect([parentOf(seen, 1234), stepOf(seen, 1234)]).toEqual([1233, 1234 % 512])
    expect(addSeen(seen, 0, 1, 3, 0, 0)).toBe(count)
    expect(() => addSeen(seen, 0, 2, 3, 0, 512)).toThrow(/\b512\b/)
  })

  it('lets an earlier state with less used stand for others, one of the same level not', () => {
    const less = unitOf.restarts
    const more = unitOf.restarts + unitOf.timeouts
    const other = 2 * unitOf.leaderships
    const seen = makeSeen(100, true)
    expect(addSeen(seen, 1, 1, less, 0, 0)).toBe(0)
    expect(addSeen(seen, 1, 1, more, 0, 0)).toBe(1)
    seal(seen)
    expect(addSeen(seen, 1, 1, more + unitOf.timeouts, 0, 0)).toBe(NONE)
    expect(addSeen(seen, 1, 1, other, 0, 0)).toBe(2)
    expect(addSeen(makeSeen(100, false), 1, 1, other, 0, 0)).toBe(0)
  })

  it('says when it is full', () => {
    const seen = makeSeen(2, true)
    addSeen(seen, 1, 1, 0, 0, 0)
    addSeen(seen, 2, 2, 0, 0, 0)
    expect(addSeen(seen, 3, 3, 0, 0, 0)).toBe(-2)
    expect(addSeen(seen, 2, 2, 0, 0, 0)).toBe(NONE)
  })
})
