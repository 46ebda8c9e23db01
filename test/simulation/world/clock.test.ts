import { expect, it } from 'vitest'
import { makeClock } from '../../../simulation/world/clock.js'

it('runs simultaneous tasks in the order in which they were scheduled', () => {
  const clock = makeClock()
  const order: number[] = []
  for (let task = 0; task < 8; task++) clock.schedule(task % 2, () => order.push(task))
  while (clock.nextEventMs() !== undefined) clock.runNext(1)
  expect(order).toEqual([0, 2, 4, 6, 1, 3, 5, 7])
})
