/** The specification's own quorums agree with the core's, and those of adjacent configurations meet. */
import { describe, expect, it } from 'vitest'
import { historyOf } from '../../spec/history.js'
import { canDecide, isQuorum } from '../../spec/voters.js'
import * as Core from '../../src/core/quorum.js'
import { Trial } from './trial.js'

const SERVERS = [1, 2, 3, 4]
const SETS = Array.from({ length: 16 }, (_, bits) => SERVERS.filter((id) => (bits >> (id - 1)) & 1))
const VOTERS = SETS.slice(1)

/** All weights from 0 to 2, in one to four groups. */
const HIERARCHIES = Array.from({ length: 3 ** 4 }, (_, digits) =>
  SERVERS.map((id) => ({ id, weight: Math.floor(digits / 3 ** (id - 1)) % 3 })),
).flatMap((members) =>
  SERVERS.map(
    (count): Core.QuorumSystem => ({
      kind: 'Hierarchical',
      groups: Array.from({ length: count }, (_, id) => ({
        id,
        members: members.filter((each) => each.id % count === id),
      })),
    }),
  ),
)

describe('with up to four servers', () => {
  it("a quorum is the same as the core's", () => {
    for (const system of [...VOTERS.map((voters) => ({ kind: 'Majority', voters }) as const), ...HIERARCHIES]) {
      const quorums = (test: typeof isQuorum) => SETS.filter((set) => test(system, (id) => set.includes(id)))
      expect(quorums(isQuorum)).toEqual(quorums(Core.isQuorum))
    }
  })

  it('any two sets that may decide before and during a change share a server', () => {
    const deciders = ({ state }: Trial) => SETS.filter((set) => canDecide(state, 1, historyOf(state, 1), set))
    for (const before of VOTERS)
      for (const after of VOTERS) {
        const trial = new Trial(before).lead(1, before)
        const [old, pending] = [deciders(trial), deciders(trial.propose(1, after))]
        expect(pending).toContainEqual(SERVERS)
        expect(
          pending.filter((one) => [...old, ...pending].some((other) => !other.some((id) => one.includes(id)))),
        ).toEqual([])
      }
  })
})
