/** The check of a client history knows the transactions that the leader composes itself. */
import { expect, it } from 'vitest'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import { request } from '../../../simulation/schedules/episodes.js'

it('accepts a read that misses a TTL node which the leader has deleted', () => {
  const { violation, world } = runSchedule({ seed: 1, voters: 1, observers: 0, clients: 1 }, [
    request(0, { op: 'createMortal', path: '/a', value: 0 }),
    { kind: 'advance', ms: 61_000 },
    request(0, { op: 'exists', path: '/a' }),
  ])
  const { outcome } = world.history().calls.find(({ operation }) => operation.op === 'exists') ?? expect.fail()
  expect(outcome).toMatchObject({ result: { error: 'NONODE' } })
  expect(violation).toBeUndefined()
})
