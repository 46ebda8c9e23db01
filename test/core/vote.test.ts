/** The order of votes: epoch, then zxid, then server id. ELEC-3. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Vote } from '../../src/core/vote.js'
import * as Votes from '../../src/core/vote.js'
import * as Zxids from '../../src/core/zxid.js'
import { holds } from './support/property.js'
import { vote } from './support/server.js'

const small = fc.integer({ min: 0, max: 2 })
const votes: fc.Arbitrary<Vote> = fc.record({
  leader: fc.integer({ min: 1, max: 3 }),
  zxid: fc.record({ epoch: small, counter: small }),
  peerEpoch: small,
})

/** ZOOKEEPER-1419: the zxid and the server id were compared even if the epochs differed. */
const withoutParentheses = (offered: Vote, current: Vote): boolean =>
  offered.peerEpoch > current.peerEpoch ||
  (offered.peerEpoch === current.peerEpoch && Zxids.isAfter(offered.zxid, current.zxid)) ||
  (Zxids.equals(offered.zxid, current.zxid) && offered.leader > current.leader)

describe('ELEC-3: the order of votes', () => {
  it('compares the epoch first, then the zxid, then the server id (ZOOKEEPER-1419)', () => {
    const newer = vote(1, '0:9', 2)
    const older = vote(5, '0:9', 1)
    expect(Votes.Ord.compare(newer, older)).toBeGreaterThan(0)
    expect(Votes.Ord.compare(older, newer)).toBeLessThan(0)
    // With the historical bug, each vote beats the other.
    expect(withoutParentheses(newer, older) && withoutParentheses(older, newer)).toBe(true)
  })

  it('ranks the initial vote of a non-voter below every other vote', async () => {
    await holds(fc.property(votes, (any) => Votes.Ord.compare(any, Votes.MINIMAL_VOTE) > 0))
  })
})
