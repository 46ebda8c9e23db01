/** Tests when a digest mismatch makes a server mark its own history as suspect (SM-5). */
import { describe, expect, it } from 'vitest'
import { fromArray } from '../../../src/core/sequence.js'
import { ZERO, zxid } from '../../../src/core/zxid.js'
import { checkSuspicion, type Trust } from '../../../src/server/peers/divergence.js'
import { initial, type Server, step } from '../../../src/server/server.js'
import { Ensemble } from '../ensemble.js'

type Replica = Partial<Trust> & Pick<Server, 'lastProcessed' | 'service'> & Pick<Server['learnership'], 'leaderDigest'>

const config = new Ensemble({ participants: 3 }).configuration(1)
const END = zxid(1, 5)
const matching: Replica = {
  ...{ mismatches: 0, divergedAt: undefined, leaderDigest: 7n, lastProcessed: zxid(2, 1) },
  service: { kind: 'Follower', leader: 3, epoch: 2 },
}
const inProposal: Replica = { ...matching, mismatches: 1, divergedAt: zxid(2, 1) }
const inEarlierEpoch: Replica = { ...inProposal, lastProcessed: END, leaderDigest: undefined }
const notServing: Replica = { ...inEarlierEpoch, service: { kind: 'NotServing' } }

describe('a digest mismatch (SM-5)', () => {
  it.each<[string, 'ours' | 'apache', 'plain' | 'empty' | 'differs', readonly Replica[], string | undefined]>([
    ['is reliable in a proposal of this implementation', 'ours', 'differs', [matching, inProposal], 'Suspect'],
    ['is reliable in an earlier epoch', 'ours', 'plain', [notServing, inEarlierEpoch], 'Suspect'],
    [
      'does not count if it ends during catch-up',
      'ours',
      'plain',
      [notServing, { ...inProposal, divergedAt: undefined }],
      undefined,
    ],
    ['is tolerated in an earlier epoch if it was before the restart', 'ours', 'differs', [inEarlierEpoch], undefined],
    ['makes a recovered tree suspect under Apache ZooKeeper', 'apache', 'plain', [inProposal], 'Suspect'],
    ['is blamed on Apache ZooKeeper after a match', 'apache', 'plain', [matching, inProposal], undefined],
    ['is blamed on Apache ZooKeeper if that sent the whole tree', 'apache', 'empty', [inEarlierEpoch], undefined],
  ])('%s', (_, others, disk, states, expected) => {
    const blank = initial(config)
    const durable = { acceptedEpoch: 1, currentEpoch: 1, base: disk === 'empty' ? ZERO : END, entries: fromArray([]) }
    const recovered = { durable, database: blank.database, applied: 0, hasToleratedMismatch: disk === 'differs' }
    const started = step(config, blank, { kind: 'Started', ...recovered }, { monotonicMs: 0, wallMs: 0 })
    const knownPeers = { ...started.server.knownPeers, otherImplementations: others === 'apache' ? [3] : [] }
    let { trust } = started.server
    const results = states.map(({ lastProcessed, leaderDigest, service, ...changes }) => {
      const learnership = { ...started.server.learnership, leaderDigest }
      const replica = { ...started.server, knownPeers, lastProcessed, learnership, service }
      const result = checkSuspicion(replica, { ...trust, ...changes })
      trust = result.state
      return result.effects[0]?.kind
    })
    expect(results).toEqual([...states.slice(1).map(() => undefined), expected])
  })
})
