/** Tests when a server takes its next snapshot. SM-2. */
import { expect, it } from 'vitest'
import { ZERO, zxid } from '../../../src/core/zxid.js'
import { count, initial, isDue, recover } from '../../../src/server/records/snapshot-schedule.js'
import { emptyDisk } from '../../../simulation/refinement/disk.js'
import { empty } from '../../../src/service/database.js'
import { configOf } from '../ensemble.js'

const configAt = (id: number, snapCount = 1000) => configOf({ participants: 3, snapCount }, id)

it('spreads the snapshots of servers and of rounds between half of snapCount and snapCount', () => {
  const counts = [1, 2, 3].flatMap((id) =>
    [0, 1, 700].map((counter) => initial(configAt(id), zxid(1, counter)).dueAfter),
  )
  expect(counts.filter((each) => each < 500 || each > 1000)).toEqual([])
  expect(new Set(counts).size).toBe(counts.length)
  expect(initial(configAt(1, 1), ZERO).dueAfter).toBe(1)
})

it('is due with the transaction that completes the count, or that reaches the size limit', () => {
  const config = { ...configAt(1), snapSizeBytes: 1e6 }
  const start = initial(config, ZERO)
  const isDueAfter = (transactions: number, bytes: number) => isDue(start, count(config, start, transactions, bytes))
  expect([isDueAfter(start.dueAfter - 1, 0), isDueAfter(start.dueAfter, 0)]).toEqual([false, true])
  expect([isDueAfter(1, 0.49e6), isDueAfter(1, 1e6)]).toEqual([false, true])
})

it.each([
  [{ applied: 1 }, false],
  [{ applied: 1000 }, true],
  [{ applied: 1, appliedBytes: 1e6 }, true],
])('after a replay of %j, is due with the next transaction: %s', (replayed, expected) => {
  const config = { ...configAt(1), snapSizeBytes: 1e6 }
  const recovered = recover(config, { kind: 'Started', durable: emptyDisk, database: empty, ...replayed })
  expect([isDue(recovered, recovered), isDue(recovered, count(config, recovered, 1, 10))]).toEqual([false, expected])
})
