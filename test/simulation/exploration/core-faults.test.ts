/**
 * Tests that injected faults of the core are detected. The museum's tests cover the faults that are museum bugs
 * (test/simulation/museum).
 */
import { describe, expect, it } from 'vitest'
import type { FaultName } from '../../../simulation/bugs/catalogue.js'
import { faults } from '../../../simulation/bugs/catalogue.js'
import type { Exploration } from '../../../simulation/exploration/explore.js'
import { explore } from '../../../simulation/exploration/explore.js'
import type { Reductions } from '../../../simulation/exploration/reductions.js'
import { allReductions, noReductions } from '../../../simulation/exploration/reductions.js'
import type { Bounds } from '../../../simulation/exploration/system/bounds.js'
import { boundsOf } from '../../../simulation/exploration/system/bounds.js'
import { fuzzMutant } from '../../../simulation/museum/fuzz-mutant.js'

type PartialBounds = Partial<Bounds> & Pick<Bounds, 'servers'>

const run = (name: FaultName, overrides: PartialBounds, reductions: Reductions): Exploration => {
  const none = { transactions: 0, timeouts: 0, restarts: 0 }
  const bounds = { ...boundsOf({ ...none, ...overrides }), ...overrides }
  return explore({ bounds, ...faults[name], reductions, maxStates: 100_000 })
}

/** Each fault, with bounds that expose it and the expected violation. `explore` confirms it without reductions. */
const cases: readonly (readonly [FaultName, PartialBounds, string])[] = [
  ['server acts on a stale write completion', { servers: 2, timeouts: 1 }, 'LEADERINFO'],
  ['leader offers an unsynced epoch to waiting learners', { servers: 2 }, 'LEADERINFO'],
  ['leader counts itself before currentEpoch is durable', { servers: 1 }, 'establish'],
  ['leader counts a waiting learner without its ACKEPOCH', { servers: 2 }, 'receiveAckEpoch'],
  ['leader completes discovery without a quorum', { servers: 2 }, 'startEpoch'],
  ['leader establishes an epoch without a quorum', { servers: 2 }, 'establish'],
  ['leader commits without a quorum', { servers: 2, transactions: 1 }, 'commit'],
  ['leader ignores that a follower is ahead', { servers: 2, timeouts: 1 }, 'receiveAckEpoch'],
  ['leader counts the ACK of NEWLEADER for outstanding proposals', { servers: 3, transactions: 1 }, 'receiveAck'],
  ['learner promises the same epoch twice', { servers: 2, timeouts: 1 }, 'ACKEPOCH'],
  ['learner reports a zxid beyond its log', { servers: 2 }, 'universe'],
  ['server recovers acceptedEpoch as currentEpoch', { servers: 2, restarts: 1 }, 'ACKEPOCH'],
  ['sync batch omits commits', { servers: 2, transactions: 1, timeouts: 1 }, 'adopt'],
  ['learner truncates its log only in memory', { servers: 2, transactions: 1, timeouts: 1 }, 'applyTrunc'],
  ['learner delivers uncommitted entries on UPTODATE', { servers: 3, transactions: 1 }, 'deliver'],
  ['server drops the last delivery of a step', { servers: 1, transactions: 1 }, 'deliveries'],
  ['server drops all deliveries', { servers: 1, transactions: 1 }, 'deliveries'],
  ['server delivers each entry twice', { servers: 1, transactions: 1 }, 'deliveries'],
  ['server delivers entries in reverse order', { servers: 1, transactions: 2 }, 'deliveries'],
  ['server skips the first of several deliveries', { servers: 1, transactions: 2 }, 'deliveries'],
  ['learner does not install a snapshot', { servers: 1, observers: 1, transactions: 1, window: 0 }, 'deliveries'],
  ['leader omits the Proposed effect', { servers: 1, transactions: 1 }, 'proposals'],
]

describe('the explorer', () => {
  for (const [name, overrides, violation] of cases)
    it(`finds "${name}"`, () => {
      expect(run(name, overrides, allReductions).counterexample?.violation.id).toBe(violation)
    })

  it('finds shortest counterexamples of 11 and 4 steps for the two role-change faults', () => {
    const paths = cases
      .slice(0, 2)
      .map(([name, overrides]) => run(name, overrides, noReductions).counterexample?.path.length)
    expect(paths).toEqual([11, 4])
  })
})

describe('the fuzzer', () => {
  // The learner detects the gap and abandons its leader. That is safe, so only a check of progress finds this fault.
  it('finds "sync batch omits outstanding proposals"', () => {
    const found = fuzzMutant(faults['sync batch omits outstanding proposals'], { seed: 1, schedules: 60 })
    expect(found?.clause).toBe('LIVENESS')
  })
})
