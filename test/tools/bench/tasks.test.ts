/** Checks the estimate of the remaining time, and how the tasks of a benchmark end. */
import { expect, it } from 'vitest'
import type { Task } from '../../../tools/bench/tasks.js'
import { runTasks } from '../../../tools/bench/tasks.js'

const ignore = (): void => undefined
const QUIET = { step: ignore, tick: ignore, note: ignore, end: ignore }

/** Returns the seconds that each step announces. A task is its guess, and then the duration of each of its steps. */
const estimatesOf = async (...plans: readonly (readonly [number, ...number[]])[]): Promise<readonly number[]> => {
  let now = 0
  const lines: string[] = []
  const tasks = plans.map(
    ([expectedSeconds, ...steps]): Task => ({
      expectedSeconds,
      run: ({ step }) => {
        for (const seconds of steps) {
          step('work')
          now += seconds
        }
        return Promise.resolve()
      },
    }),
  )
  const progress = { ...QUIET, step: (line: string) => void lines.push(line) }
  await runTasks(tasks, { progress, stop: new AbortController().signal }, () => now)
  return lines.map((line) => Number(/\d+/.exec(line)?.[0]))
}

it('counts down within a task and across tasks', async () => {
  expect(await estimatesOf([30, 10, 20], [20, 20])).toEqual([50, 40, 20])
})

it('raises the estimate on a slow machine, and never lets a late task take time from the next', async () => {
  expect(await estimatesOf([10, 45, 5], [20, 40])).toEqual([30, 21, 40])
})

it('starts no task after an interruption, and takes only the errors before one for failures', async () => {
  const stop = new AbortController()
  const control = { progress: QUIET, stop: stop.signal }
  const started: string[] = []
  const task = (name: string, work: () => void): Task => ({
    expectedSeconds: 1,
    run: () => Promise.try(work).finally(() => started.push(name)),
  })
  const fail = (): never => {
    throw new RangeError()
  }
  expect(await runTasks([task('a', ignore)], control)).toBe('Finished')
  await expect(runTasks([task('b', fail), task('c', ignore)], control)).rejects.toThrow(RangeError)
  expect(await runTasks([task('d', () => stop.abort()), task('e', ignore)], control)).toBe('Interrupted')
  expect(started).toEqual(['a', 'b', 'd'])
})
