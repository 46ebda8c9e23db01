// Clients must not use up the file descriptors needed for peers, logs and snapshots.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { descriptorShares } from '../../src/shell/descriptors.js'
import { hostLimits } from '../support/limits.js'

describe('descriptorShares', () => {
  it.each([
    ['the usual limit', 1024, 0, { clients: 704, peers: 256 }],
    ['a large limit', 1_048_576, 0, { clients: 1_048_256, peers: 256 }],
    ['maxCnxns below the descriptor limit', 1024, 10, { clients: 10, peers: 256 }],
    ['maxCnxns above the descriptor limit', 1024, 5000, { clients: 704, peers: 256 }],
    ['an unknown limit', -1, 0, { clients: Infinity, peers: 256 }],
    ['an unknown limit with maxCnxns set', NaN, 7, { clients: 7, peers: 256 }],
    ['a very low limit', 70, 0, { clients: 3, peers: 3 }],
  ])('handles %s', (_, limit, maxCnxns, expected) => {
    expect(descriptorShares(limit, maxCnxns, hostLimits)).toEqual(expected)
  })

  it('reserves 64 descriptors for files, and gives peers half of the rest (at most 256)', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 66, max: 2_000_000 }), fc.nat(3_000_000), (limit, maxCnxns) => {
        const { clients, peers } = descriptorShares(limit, maxCnxns, hostLimits)
        expect(clients + peers + 64).toBeLessThanOrEqual(limit)
        expect(clients).toBeGreaterThanOrEqual(1)
        expect(peers).toBeGreaterThanOrEqual(Math.min(256, (limit - 64) / 2))
      }),
    )
  })
})
