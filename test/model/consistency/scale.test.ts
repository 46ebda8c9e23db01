// The work of the checkers grows linearly with the size of the history.
import { describe, expect, it } from 'vitest'
import { checkWithZxids } from '../../../model/consistency/check.js'
import type { Call, History } from '../../../model/consistency/history/history.js'
import { isCompleted } from '../../../model/consistency/history/history.js'
import { orderPartitions } from '../../../model/consistency/constraints/exact-order.js'
import { makeRandom } from '../../../simulation/world/random.js'
import { SHAPE, SHAPES, large } from './large.js'
import type { Sizes } from './simulation.js'
import { simulate } from './simulation.js'

const paths = Array.from({ length: 20 }, (_, top) => [
  `/p${top}`,
  ...Array.from({ length: 9 }, (__, below) => `/p${top}/c${below}`),
]).flat()

const SIZES: Sizes = {
  sessions: 30,
  replicas: 3,
  steps: 0,
  paths,
  losses: 0,
  expiries: 0,
  pipeline: 4,
  closes: false,
  watches: 0,
}

const countResponses = ({ calls }: History): number => calls.filter(isCompleted).length

const withoutCommits = ({ calls }: History): History => ({ calls })

/** Counts the search steps over all partitions of the history. */
const moves = (history: History): number => orderPartitions(history, 0).reduce((sum, { tried }) => sum + tried, 0)

describe('checkWithZxids on thousands of operations', () => {
  const history = simulate(makeRandom(1), { ...SIZES, steps: 30_000 })

  it('accepts a valid history with and without a commit log', () => {
    expect(countResponses(history)).toBeGreaterThan(4_000)
    expect(checkWithZxids(history)).toEqual({ kind: 'Consistent' })
    expect(checkWithZxids(withoutCommits(history))).toEqual({ kind: 'Consistent' })
  })

  it('takes about one search step per operation', () => {
    expect(moves(withoutCommits(history))).toBeLessThan(countResponses(history) * 1.1)
  })

  it('detects a single wrong response', () => {
    const reads = history.calls.filter(isCompleted).filter(({ operation }) => operation.op === 'getData')
    const victim = reads[reads.length >> 1]
    const wrong = (call: Call): Call =>
      call === victim ? { ...victim, outcome: { ...victim.outcome, result: { error: 'NOAUTH' } } } : call
    const calls = history.calls.map(wrong)
    expect(checkWithZxids({ ...history, calls })).toMatchObject({ kind: 'Violation', clause: 'READ-1' })
    expect(checkWithZxids({ calls })).toMatchObject({ kind: 'Violation', clause: 'READ-1' })
  })
})

describe('a history with lost connections', () => {
  it('is checked in fewer than five search steps per response', () => {
    const history = simulate(makeRandom(2), { ...SIZES, losses: 0.1, steps: 20_000 })
    const lost = history.calls.filter(({ outcome }) => outcome.kind === 'unknown').length
    expect(lost).toBeGreaterThan(100)
    const orders = orderPartitions(withoutCommits(history), 20_000)
    expect(orders.map(({ outcome }) => outcome)).toEqual(['solved'])
    expect(orders.reduce((sum, { tried }) => sum + tried, 0)).toBeLessThan(countResponses(history) * 5)
  })
})

describe('the number of search steps', () => {
  const BASE = 750
  it.each(Object.entries(SHAPES))('grows linearly for %s', (_, shape) => {
    const work = (operations: number): number => {
      const orders = orderPartitions(withoutCommits(large({ ...SHAPE, ...shape, operations })), 20_000)
      expect(orders.map(({ outcome }) => outcome)).not.toContain('bound')
      return orders.reduce((sum, { tried }) => sum + tried, 0)
    }
    expect(work(4 * BASE) / work(BASE)).toBeLessThan(5.5)
  })
})

it('orders 10,000 operations with hundreds of lost responses within the default move limit', () => {
  const history = large({ ...SHAPE, losses: 15 }, 2)
  expect(checkWithZxids(withoutCommits(history))).toEqual({ kind: 'Consistent' })
})
