// Tests the throttling of log messages.
import { expect, it, vi } from 'vitest'
import { throttleMessages } from '../../../src/host/runtime/log.js'
import { integersIn } from '../../support/messages.js'
import { useFakeClock } from '../../transport/fake-socket.js'

it('forwards one message per second and reports how many were suppressed', () => {
  let nowMs = 1000
  const messages: string[] = []
  const emit = throttleMessages(
    (text) => messages.push(text),
    () => nowMs,
  )
  for (const text of ['a', 'b', 'c']) emit(text)
  nowMs = 2500
  for (const text of ['d', 'e']) emit(text)
  nowMs = 3000
  emit('f')
  expect(messages).toEqual(['a', expect.stringMatching(/^d\b/), expect.stringMatching(/^f\b/)])
  expect(messages.map(integersIn)).toEqual([[], [2], [1]])
})

it('follows the monotonic clock from its first second', () => {
  useFakeClock()
  const messages: string[] = []
  const emit = throttleMessages((text) => messages.push(text))
  for (const ms of [0, 999, 1]) {
    vi.advanceTimersByTime(ms)
    emit('a')
  }
  expect(messages.map(integersIn)).toEqual([[], [1]])
})
