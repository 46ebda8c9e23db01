// The search visits only the sessions that matter at each step, so its work grows linearly with their number.
import { expect, it } from 'vitest'
import type { Call, History } from '../../../model/consistency/history/history.js'
import { checkable } from '../../../model/consistency/history/indeterminate.js'
import { windowsOf } from '../../../model/consistency/history/windows.js'
import { orderHistory } from '../../../model/consistency/search/history-order.js'
import { linearize } from '../../../model/consistency/search/linearization.js'
import { takenBy } from '../../../model/consistency/search/zxid-order.js'
import { create, createResult, ok } from './calls.js'

it('examines each thread a constant number of times if the threads run one after another', () => {
  const visitsFor = (count: number): number => {
    let visits = 0
    const threads = Array.from({ length: count }, (_, index) => [
      {
        ...{ invoked: 2 * index, returned: 2 * index + 1, touched: ['/a'] },
        get isOptional() {
          visits += 1
          return false
        },
      },
    ])
    const applied = { hasChanged: true, mayUnblock: true, undo: () => undefined }
    expect(linearize(threads, { isSafe: () => false, apply: () => applied, key: () => '' }, count).outcome).toBe(
      'solved',
    )
    return visits
  }
  expect(visitsFor(500)).toBeLessThan(11 * visitsFor(50))
})

/** Each session creates an ephemeral node. Every tenth then expires, and the others stay open. */
const registrations = (count: number): History => {
  const calls: Call[] = [ok(count + 1, 1, create('/a'), [0, 1], 1, createResult('/a'))]
  const ends: NonNullable<History['ends']>[number][] = []
  for (let session = 1; session <= count; session++) {
    const [path, at] = [`/a/${session}`, 3 * session]
    calls.push(ok(session, 1, create(path, 1), [at, at + 1], 1 + session + ends.length, createResult(path)))
    if (session % 10 === 0) ends.push({ session: BigInt(session), receivedAt: at + 2 })
  }
  return { calls, ends }
}

it('places an observed expiry without considering the sessions that stay open', () => {
  const lookupsFor = (count: number): number => {
    const history = registrations(count)
    const windows = new Map(windowsOf(history))
    const get = windows.get.bind(windows)
    let lookups = 0
    windows.get = (key) => {
      lookups += 1
      return get(key)
    }
    const exact = { taken: takenBy(checkable(history.calls)), windows, insertions: 'all' } as const
    expect(orderHistory(history, count, [], exact).outcome).toBe('solved')
    return lookups
  }
  expect(lookupsFor(500)).toBeLessThan(11 * lookupsFor(50))
})
