/** Tests when a digest mismatch makes a server mark its own history as suspect (SM-5). */
import { describe, expect, it } from 'vitest'
import { fromArray } from '../../../src/core/sequence.js'
import { ZERO, zxid } from '../../../src/core/zxid.js'
import { type Replica, Suspicion } from '../../../src/shell/server/suspicion.js'
import { BLANK } from '../../../src/shell/storage/superblock.js'

const END = zxid(1, 5)
const matching: Replica = {
  ...{ digestMismatches: 0, divergedAt: undefined, leaderDigest: 7n, lastProcessed: zxid(2, 1) },
  service: { kind: 'Follower', leader: 3, epoch: 2 },
  peer: { history: { base: END, entries: fromArray([]), delivered: 0 } },
}
const inProposal: Replica = { ...matching, digestMismatches: 1, divergedAt: zxid(2, 1) }
const inEarlierEpoch: Replica = { ...inProposal, lastProcessed: END, leaderDigest: undefined }
const notServing: Replica = { ...inEarlierEpoch, service: { kind: 'NotServing' } }

describe('a digest mismatch (SM-5)', () => {
  it.each<[string, 'ours' | 'apache', 'plain' | 'empty' | 'differs', readonly Replica[], string | undefined]>([
    ['is reliable in a proposal of this implementation', 'ours', 'differs', [matching, inProposal], 'Unknown'],
    ['is reliable in an earlier epoch', 'ours', 'plain', [notServing, inEarlierEpoch], 'Unknown'],
    [
      'does not count if it ends during catch-up',
      'ours',
      'plain',
      [notServing, { ...inProposal, divergedAt: undefined }],
      undefined,
    ],
    ['is tolerated in an earlier epoch if it was before the restart', 'ours', 'differs', [inEarlierEpoch], undefined],
    ['makes a recovered tree suspect under Apache ZooKeeper', 'apache', 'plain', [inProposal], 'Bounded'],
    ['is blamed on Apache ZooKeeper after a match', 'apache', 'plain', [matching, inProposal], undefined],
    ['is blamed on Apache ZooKeeper if that sent the whole tree', 'apache', 'empty', [inEarlierEpoch], undefined],
  ])('%s', (_, others, disk, states, loss) => {
    const suspicion = new Suspicion(
      { isOtherImplementation: () => others === 'apache', isMixed: () => others === 'apache' },
      {
        durable: { acceptedEpoch: 1, currentEpoch: 1, base: disk === 'empty' ? ZERO : END, entries: fromArray([]) },
        superblock: { ...BLANK, differsAt: disk === 'differs' ? END : undefined },
      },
    )
    const losses = states.map((state) => suspicion.check(state)?.kind)
    expect(losses).toEqual([...states.slice(1).map(() => undefined), loss])
  })
})
