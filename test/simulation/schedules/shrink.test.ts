/** Shrinking reduces a failing input until no single change can simplify it further. */
import { expect, it } from 'vitest'
import type { Simplification } from '../../../simulation/schedules/shrink.js'
import { shrink, withoutChunks } from '../../../simulation/schedules/shrink.js'

type List = readonly number[]

const shorter: Simplification<List> = { simpler: withoutChunks, keyOf: (list) => list.join() }

/** Returns the smallest failing input found and the number of trials. */
const simplest = async (failed: List, fails: (list: List) => boolean, limit = Infinity) => {
  let count = 0
  const run = async (list: List): Promise<List | undefined> => {
    count += 1
    return fails(list) ? list : undefined
  }
  return { best: await shrink(failed, shorter, run, () => count >= limit), count }
}

const hundred = Array.from({ length: 100 }, (_, index) => index)

it('isolates three relevant elements out of 100 in fewer than 100 trials', async () => {
  const { best, count } = await simplest(hundred, (list) => [17, 18, 80].every((needed) => list.includes(needed)))
  expect(best).toEqual([17, 18, 80])
  expect(count).toBeLessThan(hundred.length)
})

it('retries earlier changes when one removal enables another', async () => {
  const { best } = await simplest([1, 2, 3], (list) => list.includes(2) && (list.includes(3) || !list.includes(1)))
  expect(best).toEqual([2])
})

it.each([[[]], [[1]]])('shrinks %j to an empty list if every input fails', async (failed) => {
  expect((await simplest(failed, () => true)).best).toEqual([])
})

it('continues from a smaller failing input that the caller supplies', async () => {
  const tried: List[] = []
  await shrink(hundred, shorter, async (list) => (tried.push(list) === 1 ? [1, 2] : undefined))
  expect(tried.slice(1)).toEqual([[1], [2]])
})

it('returns the best input so far when the caller stops it', async () => {
  expect(await simplest(hundred, () => true, 2)).toEqual({ best: hundred.slice(0, 25), count: 2 })
})

it('rejects if a trial throws', async () => {
  const error = new Error('the trial could not start')
  await expect(shrink(hundred, shorter, () => Promise.reject(error))).rejects.toBe(error)
})
