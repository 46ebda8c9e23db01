// Compares the data structures and algorithms of the checkers with naive implementations.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { explore } from '../../../model/consistency/search/depth-first.js'
import { isCompleted } from '../../../model/consistency/history/history.js'
import { firstIndex } from '../../../model/consistency/lists.js'
import { makeMinimum } from '../../../model/consistency/search/minimum.js'
import { freeAfter, takenBy } from '../../../model/consistency/search/zxid-order.js'
import * as Zxids from '../../../src/core/zxid.js'
import { createResult, ok, set } from './calls.js'

const counter = fc.integer({ min: 0, max: 9 })

describe('firstIndex', () => {
  it('finds the first matching element of a sorted array', async () => {
    await fc.assert(
      fc.property(fc.array(counter), counter, (numbers, least) => {
        const sorted = numbers.toSorted((first, second) => first - second)
        expect(firstIndex(sorted, (number) => number >= least)).toBe(sorted.filter((number) => number < least).length)
      }),
    )
  })
})

describe('makeMinimum', () => {
  it('tracks the minimum and the small values across updates', async () => {
    const change = fc.tuple(fc.nat(), counter)
    await fc.assert(
      fc.property(fc.array(counter, { minLength: 1 }), fc.array(change), (values, changes) => {
        const now = [...values]
        const minimum = makeMinimum(values)
        for (const [at, value] of changes) {
          now[at % now.length] = value
          minimum.set(at % now.length, value)
          expect(minimum.least()).toBe(Math.min(...now))
          expect(minimum.upTo(value)).toEqual([...now.keys()].filter((index) => Number(now[index]) <= value))
          expect(minimum.upTo(Infinity)).toEqual([...now.keys()])
        }
      }),
    )
  })

  it('returns Infinity for an empty array', () => {
    expect(makeMinimum([]).least()).toBe(Infinity)
  })
})

describe('takenBy', () => {
  it('finds the first unused zxid after a given zxid', async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(counter), counter, (counters, after) => {
        const taken = takenBy(
          counters.map((each, xid) => ok(1, xid, set(1), [0, 0], each, createResult('/a'))).filter(isCompleted),
        )
        let expected = after + 1
        while (counters.includes(expected)) expected += 1
        expect(freeAfter(taken, Zxids.zxid(1, after))).toEqual(Zxids.zxid(1, expected))
        expect(taken.has(Zxids.show(Zxids.zxid(1, after)))).toBe(counters.includes(after))
      }),
    )
  })
})

describe('depth-first search', () => {
  /** Builds a search space that picks one digit per step. `isRight` tests the complete sequence. */
  const digits = (length: number, isRight: (chosen: readonly number[]) => boolean, key = (all: string) => all) => {
    const chosen: number[] = []
    const puzzle = {
      isSolved: () => chosen.length === length && isRight(chosen),
      best: () => (chosen.length < length ? 0 : undefined),
      others: () => (chosen.length < length ? [1, 2] : []),
      apply: (digit: number) => {
        chosen.push(digit)
        return true
      },
      undo: () => void chosen.pop(),
      progress: () => chosen.length,
      key: () => key(chosen.join('')),
    }
    return { chosen, puzzle }
  }

  it('finds a unique solution', () => {
    const { chosen, puzzle } = digits(4, (all) => all.join('') === '2101')
    expect(explore(puzzle, 1000).outcome).toBe('solved')
    expect(chosen).toEqual([2, 1, 0, 1])
  })

  it('distinguishes an unsolvable problem from an exhausted budget', () => {
    expect(explore(digits(4, () => false).puzzle, 1000)).toEqual({ outcome: 'impossible', tried: 120 })
    expect(explore(digits(4, () => false).puzzle, 50)).toEqual({ outcome: 'bound', tried: 50 })
  })

  it('does not revisit dead ends', () => {
    const sum = (all: string): string => `${all.length} ${[...all].reduce((total, digit) => total + Number(digit), 0)}`
    const { outcome, tried } = explore(digits(6, () => false, sum).puzzle, 10_000)
    expect(outcome).toBe('impossible')
    expect(tried).toBeLessThan(120)
  })
})
