import { expect, it } from 'vitest'
import { Backlog } from '../../../src/host/runtime/backlog.js'

it('resumes each waiting caller once and in order, until it is full again', () => {
  const backlog = new Backlog(10)
  const resumed: number[] = []
  const callers = [1, 2, 3].map((id) => () => {
    resumed.push(id)
    backlog.add(2)
  })
  backlog.add(12)
  for (const caller of [...callers, ...callers.toReversed()]) backlog.whenFree(caller)
  const states = [2, 3, 11, 2].map((bytes) => {
    backlog.remove(bytes)
    return [resumed.splice(0), backlog.bytes, backlog.isFull]
  })
  expect(states).toEqual([
    [[], 10, true],
    [[1, 2], 11, true],
    [[3], 2, false],
    [[], 0, false],
  ])
})
