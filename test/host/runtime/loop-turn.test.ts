// Tests flushing, clock caching and time slicing within an event loop turn.
import { expect, it, onTestFinished, vi } from 'vitest'
import { limits } from '../../../src/configuration/limits.js'
import { makeLoopTurn } from '../../../src/host/runtime/loop-turn.js'
import { hostLimits } from '../../support/limits.js'

const setup = () => {
  const scheduled: (() => void)[] = []
  let readings = 0
  const turn = makeLoopTurn(
    { ...hostLimits, acceptingTurnMs: 2 },
    (run) => scheduled.push(run),
    () => ({ wallMs: ++readings, monotonicMs: readings }),
  )
  return { scheduled, turn }
}

it('flushes all outputs of an event loop turn in one callback', () => {
  const { scheduled, turn } = setup()
  const flushed: string[] = []
  turn.add({ flush: () => flushed.push('first') })
  turn.add({ flush: () => flushed.push('second') })
  expect(scheduled).toHaveLength(1)
  scheduled[0]?.()
  expect(flushed).toEqual(['first', 'second'])
})

it('defers outputs added during a flush to the next event loop turn', () => {
  const { scheduled, turn } = setup()
  const flushed: string[] = []
  turn.add({ flush: () => turn.add({ flush: () => flushed.push('later') }) })
  scheduled[0]?.()
  expect(flushed).toEqual([])
  expect(scheduled).toHaveLength(2)
  scheduled[1]?.()
  expect(flushed).toEqual(['later'])
})

it('reports a turn as long once it has taken several slices', () => {
  let monotonicMs = 0
  const turn = makeLoopTurn(
    hostLimits,
    () => undefined,
    () => ({ wallMs: 0, monotonicMs }),
  )
  expect(turn.isLong()).toBe(false)
  monotonicMs = 10 * limits.sliceMs
  expect(turn.isLong()).toBe(true)
})

it('reads the clocks once per event loop turn', () => {
  const { scheduled, turn } = setup()
  expect(turn.now()).toBe(turn.now())
  expect(turn.now().wallMs).toBe(1)
  scheduled[0]?.()
  expect(turn.now().wallMs).toBe(2)
})

it('reports when client input exceeds the budget for one event loop turn', () => {
  const { scheduled, turn } = setup()
  expect([turn.countInput(2 * limits.transitBytes), turn.countInput(1)]).toEqual([true, false])
  scheduled[0]?.()
  expect(turn.countInput(1)).toBe(true)
})

it('runs deferred tasks in FIFO order within a time budget per event loop turn', () => {
  const { scheduled, turn } = setup()
  // The fake clock advances 1 ms per reading and is read after each slice.
  const count = 3 * limits.sliceMs
  const done: number[] = []
  for (let slice = 0; slice < count; slice += 1) turn.later(() => done.push(slice))
  turn.later(() => turn.later(() => done.push(count)))
  turn.add({ flush: () => done.push(-1) })
  let maxPerTurn = 0
  for (let run = scheduled.shift(); run !== undefined; run = scheduled.shift()) {
    const before = done.length
    run()
    maxPerTurn = Math.max(maxPerTurn, done.length - before)
  }
  expect(done).toEqual([-1, ...Array.from({ length: count + 1 }, (_, slice) => slice)])
  expect(maxPerTurn).toBe(limits.sliceMs + 1)
})

it('keeps two turns short after an accepted connection', () => {
  const { scheduled, turn } = setup()
  let slices = 0
  for (let count = 0; count < 100; count++) turn.later(() => slices++)
  turn.noteAccept()
  const turns = [0, 1, 2].map((index) => {
    slices = 0
    turn.now()
    // Each reading advances the clock by a millisecond.
    const isDelaying = [turn.isDelayingAccepts(), turn.isDelayingAccepts()]
    scheduled[index]?.()
    return [...isDelaying, slices]
  })
  const short = [false, true, 2]
  expect(turns).toEqual([short, short, [false, false, limits.sliceMs]])
})

it('finishes the admitted tasks in order, and runs other slices meanwhile', () => {
  const { scheduled, turn } = setup()
  const done: (number | 'other')[] = []
  const tasks = Array.from({ length: 10 * limits.sliceMs }, (_, task) => task)
  for (const task of tasks) turn.admit(() => turn.later(() => done.push(task)))
  turn.later(() => done.push('other'))
  for (const run of scheduled) run()
  expect(done).toEqual(['other', ...tasks])
})

it('lets an admitted task admit another, behind those that wait', () => {
  const { scheduled, turn } = setup()
  const done: number[] = []
  turn.admit(() => turn.admit(() => turn.admit(() => done.push(2))))
  turn.admit(() => done.push(1))
  for (const run of scheduled) run()
  expect(done).toEqual([1, 2])
})

it('admits few tasks while clients connect, but does not starve them', () => {
  const { scheduled, turn } = setup()
  const turns = 4 * limits.longTurnMs
  let admitted = 0
  for (let task = 0; task < turns; task += 1) turn.admit(() => (admitted += 1))
  for (let index = 0; index < turns; index += 1) {
    turn.noteAccept()
    scheduled[index]?.()
  }
  expect(admitted).toBeGreaterThan(1)
  expect(admitted).toBeLessThan(turns / 10)
})

it('admits a waiting task only once, and a withdrawn one never', () => {
  const { scheduled, turn } = setup()
  const done: string[] = []
  const [kept, withdrawn] = [() => done.push('kept'), () => done.push('withdrawn')]
  for (const slice of [withdrawn, kept, kept]) turn.admit(slice)
  turn.withdraw(withdrawn)
  for (const run of scheduled) run()
  expect(done).toEqual(['kept'])
})

/** The clock advances only through `spend`. `end` ends a turn, and returns whether another is due. */
const timed = () => {
  const scheduled: (() => void)[] = []
  let monotonicMs = 0
  const clocks = () => ({ wallMs: 0, monotonicMs })
  const turn = makeLoopTurn({ ...hostLimits, sliceMs: 4, longTurnMs: 10 }, (run) => scheduled.push(run), clocks)
  const end = (): boolean => {
    scheduled.shift()?.()
    return scheduled.length > 0
  }
  return { turn, end, spend: (ms: number) => (monotonicMs += ms) }
}

it.each(['later', 'admit'] as const)('runs the slices of %s until the budget is spent, and then rests', (queue) => {
  const { end, spend, turn } = timed()
  for (let slice = 0; slice < 5; slice += 1) turn[queue](() => spend(2))
  expect([0, 1, 2].map(() => [end(), spend(0)])).toEqual([
    [true, 4],
    [true, 8],
    [false, 10],
  ])
})

it('gives all tasks that wait for admission one place in the queue', () => {
  const { end, spend, turn } = timed()
  for (let task = 0; task < 5; task += 1) turn.admit(() => spend(4))
  turn.later(() => spend(100))
  expect([end(), end(), spend(0)]).toEqual([true, true, 104])
})

it('admits a task that a task has admitted only in the next turn', () => {
  const { end, spend, turn } = timed()
  turn.admit(() => turn.admit(() => spend(1)))
  expect([end(), spend(0), end(), spend(0)]).toEqual([true, 0, false, 1])
})

it('admits one task per long turn while clients connect', () => {
  const { end, spend, turn } = timed()
  const startsMs: number[] = []
  for (let task = 0; task < 3; task += 1) turn.admit(() => startsMs.push(spend(0)))
  do turn.noteAccept()
  while (end() && spend(1) < 100)
  expect(startsMs).toEqual([0, 10, 20])
})

it('reads the wall clock and the monotonic clock', () => {
  vi.useFakeTimers({ toFake: ['Date', 'performance'], now: 1000 })
  onTestFinished(() => void vi.useRealTimers())
  vi.advanceTimersByTime(5)
  expect(makeLoopTurn(hostLimits, () => undefined).now()).toEqual({ wallMs: 1005, monotonicMs: 5 })
})
