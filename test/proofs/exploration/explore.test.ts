/** Small ensembles of the shipped core, explored to the end: pinned counts, the same verdict with reductions, bugs found. */
import { describe, expect, it } from 'vitest'
import { boundsOf } from '../../../proofs/exploration/system/bounds.js'
import type { Reductions } from '../../../proofs/exploration/reductions.js'
import { allReductions, noReductions } from '../../../proofs/exploration/reductions.js'
import type { Exploration } from '../../../proofs/exploration/explore.js'
import { explore } from '../../../proofs/exploration/explore.js'
import { story } from '../../../proofs/exploration/system/story.js'
import type { Rules } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'
import { captured } from '../../cli/run-command.js'
import { mentioning } from '../../support/messages.js'
import { checkCounts, smallCounts } from './counts/counts.js'
import type { Shown } from './pinned.js'
import { itCounts, itFinds, rulesOf } from './pinned.js'

/** Servers, transactions, timeouts, restarts. */
type Small = readonly [number, number, number, number]

const run = (
  [servers, transactions, timeouts, restarts]: Small,
  reductions: Reductions,
  chosen: Rules = rules,
  maxStates = 1_000_000,
): Exploration =>
  explore({
    bounds: boundsOf({ servers, transactions, timeouts, restarts }),
    rules: chosen,
    reductions,
    maxStates,
  })

const bugsFound: readonly Shown<Small>[] = [
  ['ZK-1291', [2, 1, 0, 0], 'LEADERINFO', 4],
  ['ZK-3911', [2, 1, 0, 0], 'ACK of NEWLEADER', 11],
  ['ZK-1282', [2, 1, 0, 0], 'ACK of NEWLEADER', 11],
  ['ZK-335', [2, 1, 1, 0], 'startEpoch', 19],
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

describe('every state is seen', () => {
  const counts: readonly (readonly [Small, number, number])[] = [
    [[1, 2, 1, 1], 665, 347],
    [[2, 2, 0, 0], 209, 53],
    [[2, 1, 1, 0], 4227, 514],
    [[2, 1, 0, 1], 4489, 509],
    [[2, 2, 1, 0], 25_277, 1394],
    [[2, 2, 0, 1], 28_807, 1538],
    [[3, 1, 0, 0], 7909, 298],
  ]
  itCounts<Small>(run, counts, smallCounts)

  it('counts states, transitions and depth of the smallest model as by hand', () => {
    // One server: told to lead, its promise durable, its epoch durable.
    const { states, transitions, depth, queue } = run([1, 0, 0, 0], noReductions)
    expect({ states, transitions, depth, queue }).toEqual({ states: 4, transitions: 3, depth: 3, queue: 0 })
  })

  it('comes out the same each time', () => {
    expect(run([2, 1, 1, 0], allReductions)).toEqual(run([2, 1, 1, 0], allReductions))
  })
})

describe('checkCounts', () => {
  it.each([
    { outcome: 'an equal count', states: 4, options: [], status: 0 },
    { outcome: 'a different count', states: 5, options: [], status: 1 },
    { outcome: 'an unfinished run', states: 2, options: ['--max-states', '2'], status: 3 },
  ])('returns $status for $outcome', async ({ states, options, status }) => {
    const result = await captured(async () => checkCounts([[[1, 0, 0, 0], states]], ['--no-reductions', ...options]))
    expect(result.status).toBe(status)
  })
})

describe('each reduction alone', () => {
  const names = [
    'syncWhatIsAwaited',
    'syncsAtOnce',
    'invisibleArrivalsFirst',
    'deadVariableProjection',
    'subsumption',
    'symmetry',
  ] as const
  for (const name of names)
    it(`${name} leaves something out, and no verdict`, () => {
      const alone = { ...noReductions, [name]: true }
      const held = run([2, 2, 1, 0], alone)
      expect(held.verdict).toBe('Held')
      expect(held.states).toBeLessThan(25_277)
      for (const [id, bounds] of bugsFound)
        if (bounds[0] === 2) expect([id, run(bounds, alone, rulesOf(id)).verdict]).toEqual([id, 'Violated'])
    })
})

describe('bugs are found', () => {
  itFinds(run, bugsFound)

  it('one of them as a story', () => {
    const { counterexample } = run([2, 0, 0, 0], allReductions, rulesOf('ZK-1291'))
    expect(counterexample === undefined ? [] : story(counterexample).split('\n')).toEqual([
      expect.stringMatching(mentioning('1.', 2)),
      expect.stringMatching(mentioning('2.', 1)),
      expect.stringMatching(mentioning('3.', 2, 1)),
      expect.stringMatching(mentioning('4.', 2, 'FOLLOWERINFO', 0, 1)),
      expect.stringMatching(mentioning('LEADERINFO', 'DISC-3', 'RECV-1')),
      expect.stringMatching(mentioning(2, 'LEADERINFO', 1)),
    ])
    expect(counterexample?.path).toMatchObject([
      { kind: 'Lead', server: 2 },
      { kind: 'Follow', server: 1, leader: 2 },
      { kind: 'Arrive', server: 2, from: 1 },
      { kind: 'Arrive', server: 2, from: 1 },
    ])
  })
})

describe('the budget', () => {
  it('of states ends an exploration without a verdict', () => {
    const { verdict, states, queue } = run([2, 2, 1, 0], allReductions, rules, 1000)
    expect([verdict, states]).toEqual(['Ended', 1000])
    expect(queue).toBeGreaterThan(0)
  })

  it('of time as well', () => {
    const bounds = boundsOf({ servers: 2, transactions: 1, timeouts: 0, restarts: 0 })
    const mayGoOn = (): boolean => false
    const { verdict } = explore({ bounds, rules, reductions: allReductions, maxStates: 1000, mayGoOn })
    expect(verdict).toBe('Ended')
  })
})
