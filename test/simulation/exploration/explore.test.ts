/** Explores small ensembles exhaustively to test state counts, reductions and bug detection. */
import { describe, expect, it } from 'vitest'
import { boundsOf } from '../../../simulation/exploration/system/bounds.js'
import type { Reductions } from '../../../simulation/exploration/reductions.js'
import { allReductions, noReductions } from '../../../simulation/exploration/reductions.js'
import type { Exploration } from '../../../simulation/exploration/explore.js'
import { explore } from '../../../simulation/exploration/explore.js'
import { showCounterexample } from '../../../simulation/exploration/system/counterexample.js'
import type { Fault } from '../../../simulation/bugs/fault.js'
import { noFault } from '../../../simulation/bugs/fault.js'
import { rules } from '../../../src/core/rules.js'
import { captureOutput } from '../../support/run-command.js'
import { mentioning } from '../../support/messages.js'
import { checkCounts, smallCounts } from './counts/counts.js'
import type { BugCase } from './pinned.js'
import { faultOf, itCounts, itFinds } from './pinned.js'
import { sized } from '../../support/campaign.js'

/** Servers, transactions, timeouts, restarts. */
type BoundsTuple = readonly [number, number, number, number]

const run = (
  [servers, transactions, timeouts, restarts]: BoundsTuple,
  reductions: Reductions,
  fault: Fault = noFault,
  maxStates = 1_000_000,
): Exploration =>
  explore({
    bounds: boundsOf({ servers, transactions, timeouts, restarts }),
    ...fault,
    reductions,
    maxStates,
  })

const bugsFound: readonly BugCase<BoundsTuple>[] = [
  ['ZK-1291', [2, 1, 0, 0], 'LEADERINFO', 4],
  ['ZK-3911', [2, 1, 0, 0], 'ACK of NEWLEADER', 11],
  ['ZK-1282', [2, 1, 0, 0], 'ACK of NEWLEADER', 11],
  ['ZK-335', [2, 1, 1, 0], 'receiveAckEpoch', 19],
  ['ZK-4643', [2, 1, 1, 0], 'adopt', 32],
  ['ZK-1319', [2, 1, 1, 0], 'adopt', 30],
  ['commit-without-quorum', [2, 1, 0, 0], 'commit', 15],
  ['established-without-quorum', [2, 1, 0, 0], 'establish', 9],
  ['discovery-without-quorum', [2, 1, 0, 0], 'startEpoch', 2],
  ['promise-answered-early', [2, 1, 0, 0], 'ACKEPOCH', 6],
  ['entry-acknowledged-early', [2, 1, 0, 0], 'acknowledge', 14],
  ['leader-epoch-not-stored', [2, 1, 0, 0], 'NEWLEADER', 8],
  ['older-epoch-accepted', [2, 1, 1, 0], 'ACKEPOCH', 18],
]

describe('exhaustive search', () => {
  const counts: readonly (readonly [BoundsTuple, number, number])[] = [
    [[1, 2, 1, 1], 734, 317],
    [[2, 2, 0, 0], 251, 53],
    [[2, 1, 1, 0], 10_097, 525],
    [[2, 1, 0, 1], 12_281, 503],
    [[2, 2, 1, 0], 97_721, 1427],
    [[2, 2, 0, 1], 135_461, 1475],
    [[3, 1, 0, 0], 7909, 290],
  ]
  itCounts<BoundsTuple>(run, counts, smallCounts)

  it('visits 26122 reduced states with bounds (3,1,1,0) if the leader must send snapshots', { tags: 'full' }, () => {
    const bounds = { ...boundsOf({ servers: 3, transactions: 1, timeouts: 1, restarts: 0 }), window: 0 }
    const { verdict, states, reductions } = explore({ bounds, rules, reductions: allReductions, maxStates: 100_000 })
    expect([verdict, states, reductions]).toEqual(['Held', 26_122, allReductions])
  })

  it('matches the hand-computed states, transitions and depth of the smallest model', () => {
    // A single server is elected, persists acceptedEpoch, and then persists currentEpoch.
    const { states, transitions, depth, queue } = run([1, 0, 0, 0], noReductions)
    expect({ states, transitions, depth, queue }).toEqual({ states: 4, transitions: 3, depth: 3, queue: 0 })
  })

  it('is deterministic', () => {
    expect(run([2, 1, 1, 0], allReductions)).toEqual(run([2, 1, 1, 0], allReductions))
  })
})

describe('checkCounts', () => {
  it.each([
    { outcome: 'an equal count', states: 4, options: [], status: 0 },
    { outcome: 'a different count', states: 5, options: [], status: 1 },
    { outcome: 'an unfinished run', states: 2, options: ['--max-states', '2'], status: 3 },
  ])('returns $status for $outcome', async ({ states, options, status }) => {
    const result = await captureOutput(async () =>
      checkCounts([[[1, 0, 0, 0], states]], ['--no-reductions', ...options]),
    )
    expect(result.status).toBe(status)
  })
})

describe('individual reductions', () => {
  const names = [
    'syncWhatIsAwaited',
    'syncsAtOnce',
    'invisibleArrivalsFirst',
    'deadVariableProjection',
    'subsumption',
    'symmetry',
  ] as const
  const [transactions, unreducedStates] = [sized(1, 2), sized(10_097, 97_721)]
  for (const name of names)
    it(`${name} reduces the state count and preserves the verdicts`, () => {
      const alone = { ...noReductions, [name]: true }
      const held = run([2, transactions, 1, 0], alone)
      expect(held.verdict).toBe('Held')
      expect(held.states).toBeLessThan(unreducedStates)
      for (const [id, bounds] of bugsFound)
        if (bounds[0] === 2) expect([id, run(bounds, alone, faultOf(id)).verdict]).toEqual([id, 'Violated'])
    })
})

describe('bug detection', () => {
  itFinds(run, bugsFound)

  it('formats a counterexample as numbered steps', () => {
    const { counterexample } = run([2, 0, 0, 0], allReductions, faultOf('ZK-1291'))
    expect(counterexample === undefined ? [] : showCounterexample(counterexample).split('\n')).toEqual([
      expect.stringMatching(mentioning('1.', 1)),
      expect.stringMatching(mentioning('2.', 2)),
      expect.stringMatching(mentioning('3.', 1, 2)),
      expect.stringMatching(mentioning('4.', 1, 'FOLLOWERINFO', 0, 2)),
      expect.stringMatching(mentioning('LEADERINFO', 'DISC-3', 'RECV-1')),
      expect.stringMatching(mentioning(1, 'LEADERINFO', 1)),
    ])
    expect(counterexample?.path).toMatchObject([
      { kind: 'Lead', server: 1 },
      { kind: 'Follow', server: 2, leader: 1 },
      { kind: 'Arrive', server: 1, from: 2 },
      { kind: 'Arrive', server: 1, from: 2 },
    ])
  })
})

describe('resource limits', () => {
  it('stop the search at maxStates', () => {
    const { verdict, states, queue } = run([2, 2, 1, 0], allReductions, noFault, 1000)
    expect([verdict, states]).toEqual(['Ended', 1000])
    expect(queue).toBeGreaterThan(0)
  })

  it('stop the search when shouldContinue returns false', () => {
    const bounds = boundsOf({ servers: 2, transactions: 1, timeouts: 0, restarts: 0 })
    const shouldContinue = (): boolean => false
    const { verdict } = explore({ bounds, rules, reductions: allReductions, maxStates: 1000, shouldContinue })
    expect(verdict).toBe('Ended')
  })
})
