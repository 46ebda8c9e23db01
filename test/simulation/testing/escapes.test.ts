// Tests that a failed run names the real timer, real I/O or fake timer that its program has waited for.
import { readFile } from 'node:fs/promises'
import promises from 'node:timers/promises'
import { afterEach, expect, it, vi } from 'vitest'
import { withSimulatedTime } from '../../../simulation/host/system/simulated-time.js'
import { explainingEscapes } from '../../../simulation/testing/escapes.js'
import { createEnsemble } from '../../../simulation/testing/index.js'
import { makeRandom } from '../../../simulation/world/random.js'

const LIMIT_MS = 5000
const WAIT_MS = 1000
const copied = { setTimeout, sleep: promises.setTimeout, immediate: promises.setImmediate, ticks: promises.setInterval }
const forever = () => new Promise(() => undefined)

afterEach(() => void vi.useRealTimers())

/** Returns the first line of the diagnosis of a failed run. */
const firstLineOf = (program: () => Promise<unknown>): Promise<string | undefined> =>
  createEnsemble({ servers: 1 })
    .run(program, LIMIT_MS)
    .then(
      () => undefined,
      (error: unknown) => String(error).split('Diagnosis:\n')[1]?.split('\n')[0],
    )

it.each<readonly [string, () => Promise<unknown>]>([
  ['real timer', () => new Promise((resolve) => copied.setTimeout(resolve, WAIT_MS)).then(forever)],
  ['real I/O', () => readFile(import.meta.filename).then(forever)],
  ['real timer', async () => copied.setTimeout(() => undefined) && expect.unreachable()],
])('names a %s and its place', async (kind, program) => {
  expect(await firstLineOf(program)).toMatch(new RegExp(`${kind} .*escapes\\.test\\.ts:\\d+`))
})

it('keeps the error of a failed assertion after an escape, so that the test runner can show its diff', async () => {
  const run = createEnsemble({ servers: 1 }).run(async () => {
    void readFile(import.meta.filename)
    expect(1).toBe(2)
  })
  await expect(run).rejects.toMatchObject({ actual: 1, expected: 2, message: expect.stringContaining('real I/O') })
})

it('names fake timers that the program turns on, and leaves real timers when the test turns them off', async () => {
  const program = () => new Promise((resolve) => vi.useFakeTimers() && setTimeout(resolve, WAIT_MS))
  expect(await firstLineOf(program)).toContain('fake timer')
  vi.useRealTimers()
  expect(new Date().constructor).toBe(Date)
  const restored = setImmediate
  expect(await firstLineOf(() => new Promise(() => restored(() => undefined)))).toContain('real timer')
})

it('does not blame a cleared timer, or a timer from outside the run, for a deadlock', async () => {
  const line = firstLineOf(() => {
    clearTimeout(copied.setTimeout(() => undefined))
    return forever()
  })
  setTimeout(() => undefined)
  expect(await line).toBe(await firstLineOf(forever))
})

it('simulates the functions of node:timers/promises, even if they were copied before the run', async () => {
  const ensemble = createEnsemble({ servers: 1 })
  const seen = await ensemble.run(async () => {
    const values = [await copied.sleep(WAIT_MS, ['slept']), ensemble.nowMs(), await copied.immediate('next')]
    for await (const _tick of copied.ticks(WAIT_MS)) if (ensemble.nowMs() >= 3 * WAIT_MS) break
    return [...values, ensemble.nowMs()]
  })
  expect(seen).toEqual([['slept'], WAIT_MS, 'next', 3 * WAIT_MS])
})

/** Runs `work` on a clock that stands still, and returns the tasks that it has scheduled. */
const tasksOf = async (work: () => unknown): Promise<(() => void)[]> => {
  const tasks: (() => void)[] = []
  const setTimer = (_afterMs: number, task: () => void) => {
    tasks.push(task)
    return () => undefined
  }
  const time = { nowMs: () => 0, random: makeRandom(1), setTimer }
  await withSimulatedTime(time, () => explainingEscapes(time, async () => void work(), expect.unreachable))
  return tasks
}

it('stops a simulated interval of node:timers/promises when its loop ends', async () => {
  const ticks = copied.ticks(WAIT_MS)[Symbol.asyncIterator]()
  const tasks = await tasksOf(() => ticks.next())
  tasks[0]?.()
  await ticks.return?.()
  tasks[1]?.()
  expect(tasks).toHaveLength(2)
})

it('resolves a simulated immediate of node:timers/promises after real time has overtaken it', async () => {
  const values: string[] = []
  const [task] = await tasksOf(() => copied.immediate('next').then((value) => values.push(value)))
  await copied.immediate()
  expect(values).toEqual([])
  task?.()
  await copied.immediate()
  expect(values).toEqual(['next'])
})
