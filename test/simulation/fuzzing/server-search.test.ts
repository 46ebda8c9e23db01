/** Tests that the result of a search depends on the order of its cases, and not on when their workers finish. */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import type { CaseRunner } from '../../../simulation/fuzzing/case-runner.js'
import { casesOf } from '../../../simulation/fuzzing/cases.js'
import { search } from '../../../simulation/fuzzing/fuzz.js'
import { makeServerSearch, resultOf } from '../../../simulation/fuzzing/server-search.js'
import { NO_TALLY } from '../../../simulation/fuzzing/tally.js'
import { cover } from '../../support/cover.js'

interface Plan {
  /** The time that each case takes, and how it ends in a worker. */
  readonly cases: readonly { readonly ms: number; readonly end: 'held' | 'violated' | 'died' | 'flaky' }[]
  readonly jobs: number
  readonly budget?: number
}

const EMPTY_RUN = runSchedule({ seed: 1, voters: 1, observers: 0, clients: 1 }, [])

const DEATH = new Error('a worker has died')

/** Searches the planned cases on a simulated clock. A case has as many steps as its number. */
const searchOf = async ({ cases, jobs, budget = Infinity }: Plan) => {
  const runner: CaseRunner = {
    draw: () => expect.unreachable(),
    emptyTally: () => NO_TALLY,
    run: ({ number }) => {
      const violation = cases[number]?.end === 'violated' ? { clause: 'TOTAL', what: '', atMs: number } : undefined
      const progress = { ...NO_TALLY.progress, cases: 1, steps: number }
      return Promise.resolve({ run: { ...EMPTY_RUN, violation }, tally: { ...NO_TALLY, progress } })
    },
  }
  let nowMs = 0
  const timers = new Set<{ readonly atMs: number; readonly fire: () => void }>()
  const campaign = makeServerSearch(
    runner,
    ['world'],
    { cases: casesOf(1, { index: 1, count: 1 }, ['world']), limit: cases.length },
    {
      all: Array.from({ length: jobs }, () => async (next) => {
        const { ms, end } = cases[next.number] ?? expect.unreachable()
        await new Promise<void>((fire) => timers.add({ atMs: nowMs + ms, fire }))
        if (end === 'died') throw DEATH
        return { ...resultOf(await runner.run(next)), hasFailed: end !== 'held' }
      }),
      waitBriefly: () => {
        nowMs += 1
        for (const timer of timers) if (timer.atMs <= nowMs && timers.delete(timer)) timer.fire()
        return new Promise(setImmediate)
      },
      stop: () => Promise.resolve(),
    },
  )
  const options = { budget, cases: cases.length, seed: 1, shard: { index: 1, count: 1 } }
  const host = { nowMs: () => nowMs, pause: () => Promise.resolve(), isStopped: () => false }
  const { summary, failed } = await search(campaign, { ...options, observers: 0, clients: 1, faults: [] }, host)
  return { outcome: summary.outcome, progress: summary.progress, failedCase: failed?.violation?.atMs }
}

const held = (ms: number) => ({ ms, end: 'held' }) as const
const violated = (ms: number) => ({ ms, end: 'violated' }) as const

it('gives the result of one worker with any number of workers', async () => {
  const end = fc.constantFrom('held', 'held', 'held', 'violated' as const)
  const cases = fc.array(fc.record({ ms: fc.integer({ min: 1, max: 9 }), end }), { minLength: 1, maxLength: 12 })
  const reach = cover({ hasQuickerLaterFailure: 10, holds: 5 })
  await fc.assert(
    fc.property(cases, fc.integer({ min: 2, max: 12 }), async (planned, jobs) => {
      const [first, ...later] = planned.slice(0, jobs).filter((each) => each.end === 'violated')
      const alone = await searchOf({ cases: planned, jobs: 1 })
      reach({ hasQuickerLaterFailure: later.some(({ ms }) => ms < (first?.ms ?? 0)), holds: alone.outcome === 'held' })
      expect(await searchOf({ cases: planned, jobs })).toEqual(alone)
    }),
  )
})

it('reports the lowest finished failure when the budget ends', async () => {
  const cases = [violated(1000), violated(5), violated(2)]
  expect(await searchOf({ cases, jobs: 3, budget: 10 })).toMatchObject({ outcome: 'violated', failedCase: 1 })
})

it('waits for the cases that have begun within the budget, and begins no other', async () => {
  expect(await searchOf({ cases: [held(30), violated(40), held(1)], jobs: 2, budget: 10 })).toMatchObject({
    failedCase: 1,
  })
  expect(await searchOf({ cases: [held(30), held(40), violated(1)], jobs: 2, budget: 10 })).toMatchObject({
    outcome: 'incomplete',
    progress: { cases: 2 },
  })
})

it('fails if a worker dies, unless an earlier case is violated', async () => {
  const died = { ms: 1, end: 'died' } as const
  await expect(searchOf({ cases: [held(5), died, held(1)], jobs: 2 })).rejects.toBe(DEATH)
  expect(await searchOf({ cases: [violated(5), died], jobs: 2 })).toMatchObject({ failedCase: 0 })
})

it('fails if a violation does not repeat', async () => {
  await expect(searchOf({ cases: [{ ms: 1, end: 'flaky' }], jobs: 2 })).rejects.toThrow('"number":0')
})
