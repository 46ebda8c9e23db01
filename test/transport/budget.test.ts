// Tests accounting and eviction in a shared memory budget.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { makeBudget } from '../../src/transport/budget.js'

describe('a budget', () => {
  it('evicts only the consumer that uses the most memory', () => {
    const dropped: string[] = []
    const budget = makeBudget<string>(10, (largest) => dropped.push(largest))
    budget.set('a', 3)
    budget.set('b', 6)
    expect(budget.total()).toBe(9)
    budget.set('c', 2)
    expect(dropped).toEqual(['b'])
    expect(budget.total()).toBe(5)
  })

  it('tracks total usage and keeps it within the limit', async () => {
    const step = fc.record({ holder: fc.nat(4), bytes: fc.nat(30) })
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const held = new Map<number, number>()
        const budget = makeBudget<number>(50, (largest) => {
          expect(held.get(largest)).toBe(Math.max(...held.values()))
          held.delete(largest)
        })
        for (const { holder, bytes } of steps) {
          held.set(holder, bytes)
          budget.set(holder, bytes)
          expect(budget.total()).toBe([...held.values()].reduce((sum, each) => sum + each, 0))
          expect(budget.total()).toBeLessThanOrEqual(50)
        }
      }),
    )
  })

  it.each([
    [9, { isAmple: true, isHeld: true }],
    [10, { isAmple: false, isHeld: true }],
    [80, { isAmple: false, isHeld: true }],
    [81, { isAmple: true, isHeld: false }],
  ])('is ample below an eighth of 80 bytes, and evicts only beyond them (%i bytes)', (bytes, expected) => {
    const budget = makeBudget<string>(80, () => undefined)
    budget.set('a', bytes)
    expect({ isAmple: budget.isAmple(), isHeld: budget.has('a') }).toEqual(expected)
  })
})
