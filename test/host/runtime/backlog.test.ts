import { expect, it, onTestFinished, vi } from 'vitest'
import { AssertionFailure } from '../../../src/host/runtime/assert.js'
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

it('stops the process if a caller removes too much, or waits although there is room', () => {
  const emit = vi.spyOn(process, 'emit').mockReturnValue(true)
  onTestFinished(() => emit.mockRestore())
  expect(() => new Backlog(10).remove(1)).toThrow(AssertionFailure)
  expect(() => new Backlog(10).whenFree(() => undefined)).toThrow(AssertionFailure)
  expect(emit).toHaveBeenCalledWith('uncaughtException', expect.any(AssertionFailure))
})
