import { expect, it, vi } from 'vitest'
import { sleep, waitAtMost } from '../../../src/host/runtime/wait.js'
import { useFakeClock } from '../../transport/fake-socket.js'

it('ends a wait with its task or at its limit, and leaves no timer behind', async () => {
  useFakeClock()
  const waits = [waitAtMost(100, (done) => setTimeout(done, 10)), sleep(30)]
  const endsMs = waits.map((wait) => wait.then(() => performance.now()))
  await vi.advanceTimersByTimeAsync(30)
  expect(vi.getTimerCount()).toBe(0)
  expect(await Promise.all(endsMs)).toEqual([10, 30])
})
