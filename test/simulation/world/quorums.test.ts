/** QUO-2: the simulator checks weighted quorums with its own implementation, independent of the server's. */
import { describe, expect, it } from 'vitest'
import * as fc from 'fast-check'
import { drawCommands } from '../../../simulation/schedules/workloads/workloads.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import type { Groups } from '../../../simulation/world/quorums.js'
import { quorumPredicateOf, quorumsOf } from '../../../simulation/world/quorums.js'
import { withPremises } from '../../../simulation/bugs/fault.js'
import type { QuorumSystem } from '../../../src/core/quorum.js'
import { isQuorum, votersOf } from '../../../src/core/quorum.js'
import type { Rules } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'

const VOTERS: readonly number[] = [1, 2, 3, 4, 5]

/** Server 1 is a quorum by itself. Servers 2 and 3 together are not. */
const heavy: Groups = [
  [
    { voter: 1, weight: 3 },
    { voter: 2, weight: 1 },
    { voter: 3, weight: 1 },
  ],
]

const violationOf = (seed: number, groups: Groups | undefined, using: Rules): string | undefined => {
  const world = { seed, voters: 3, observers: 1, clients: 2, rules: using, checks: { refinement: true } }
  const options = groups === undefined ? world : { ...world, groups }
  return runSchedule(options, drawCommands(options, 'random', 40)).violation?.clause
}
const SEEDS = [1, 2, 3, 4, 5, 6] as const

describe('weighted quorums', () => {
  it('are computed identically by the simulator and the server', async () => {
    const group = fc.integer({ min: 0, max: 2 })
    const weight = fc.integer({ min: 0, max: 3 })
    await fc.assert(
      fc.property(fc.tuple(...VOTERS.map(() => fc.tuple(group, weight))), fc.subarray([...VOTERS]), (drawn, some) => {
        const groups = [0, 1, 2].map((nth) =>
          drawn.flatMap(([own, heaviness], index) => (own === nth ? [{ voter: index + 1, weight: heaviness }] : [])),
        )
        // No quorum exists if all weights are zero.
        fc.pre(groups.flat().some((each) => each.weight > 0))
        for (const system of [groups, undefined])
          expect(quorumPredicateOf(VOTERS, system)(some)).toBe(
            isQuorum(quorumsOf(VOTERS, system), (server) => some.includes(server)),
          )
      }),
    )
  })

  it('pass all checks in simulated ensembles', { tags: 'gate' }, () => {
    for (const seed of SEEDS) expect(violationOf(seed, heavy, rules)).toBeUndefined()
  })

  it('expose a server that uses a simple majority', { tags: 'gate' }, () => {
    const hasMajority = (quorums: QuorumSystem, isIn: (server: number) => boolean): boolean =>
      2 * votersOf(quorums).filter(isIn).length > votersOf(quorums).length
    const counting = withPremises({
      'ELEC-5.quorum': hasMajority,
      'DISC-2.quorum': hasMajority,
      'DISC-5.quorum': hasMajority,
      'SYNC-3.quorum': hasMajority,
      'BCAST-5.quorum': hasMajority,
      'BCAST-8.quorum': hasMajority,
    })
    expect(SEEDS.some((seed) => violationOf(seed, heavy, counting) !== undefined)).toBe(true)
    expect(violationOf(1, undefined, counting)).toBeUndefined()
  })
})
