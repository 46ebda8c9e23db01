/** Tests of the combinators that compose handlers. */
import { describe, expect, it } from 'vitest'
import type { Effect } from '../../src/core/effect.js'
import type { Role } from '../../src/core/state.js'
import { andThen, become, forEach, outcome, stay } from '../../src/core/step.js'
import { Server } from './support/server.js'

const { peer } = new Server(1)
const effect = (timer: 'leader.ping' | 'liveness'): Effect<string> => ({ kind: 'CancelTimer', timer })
const first = outcome(peer, [effect('leader.ping')], ['ELEC-1'])
const second = outcome(peer, [effect('liveness')], ['ELEC-2'])

describe('andThen', () => {
  it('concatenates effects and clauses', () => {
    expect(andThen(() => second)(first)).toEqual({
      state: peer,
      effects: [effect('leader.ping'), effect('liveness')],
      clauses: ['ELEC-1', 'ELEC-2'],
    })
  })

  it('`stay`, the handler that does nothing, leaves the result of another handler unchanged', () => {
    expect(andThen(() => second)(stay(peer))).toEqual(second)
    expect(andThen(() => stay(peer))(first)).toEqual(first)
  })

  it('passes the state returned by the first handler to the second handler', () => {
    const moved = { ...peer, nextToken: 99 }
    expect(andThen(stay<string, Role<string>>)(stay(moved)).state).toBe(moved)
  })

  it('skips the remaining handlers after a role change', () => {
    const leaves = become(peer, { role: 'Looking' }, ['ELEC-1'])
    expect(andThen(() => second)(leaves)).toBe(leaves)
    expect(andThen(() => leaves)(first).become).toEqual(leaves.become)
    const leavesAtTwo = forEach([1, 2, 3], (_, number) => (number === 2 ? leaves : first))
    expect(leavesAtTwo(peer).effects).toEqual([effect('leader.ping')])
  })

  it('collects the effects of as many handlers as a long synchronization has proposals', { tags: 'gate' }, () => {
    // Copying the effects for each element would not finish within the test's time limit.
    expect(forEach(Array.from({ length: 500_000 }), () => first)(peer).effects).toHaveLength(500_000)
  })
})
