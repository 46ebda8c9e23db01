import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { hasDisjointQuorums } from '../../src/configuration/membership.js'
import type { ServerId } from '../../src/core/configuration.js'
import { isQuorum, type QuorumSystem } from '../../src/core/quorum.js'

describe('a change of voters', () => {
  it('is unsafe exactly when an old and a new quorum can be disjoint', async () => {
    const system = fc
      .uniqueArray(fc.integer({ min: 1, max: 6 }), { minLength: 1, maxLength: 5 })
      .map((ids): QuorumSystem => ({ kind: 'Majority', voters: ids }))
    await fc.assert(
      fc.property(system, system, (earlier, later) => {
        const sets = Array.from({ length: 64 }, (_, set) => (id: ServerId) => ((set >> (id - 1)) & 1) === 1)
        const disjoint = sets.some((isIn) => isQuorum(later, isIn) && isQuorum(earlier, (id) => !isIn(id)))
        expect(hasDisjointQuorums(earlier, later)).toBe(disjoint)
      }),
    )
  })

  it('is assumed to be unsafe if there are too many voters to check exhaustively', () => {
    const many = (count: number): QuorumSystem => ({
      kind: 'Majority',
      voters: Array.from({ length: count }, (_, index) => index + 1),
    })
    expect(hasDisjointQuorums(many(40), many(40))).toBe(false)
    expect(hasDisjointQuorums(many(40), many(41))).toBe(true)
  })
})
