/** Explores small ensembles with reconfiguration to test state counts, reductions and fault detection. */
import { describe, expect, it } from 'vitest'
import { makeRandom } from '../../../simulation/world/random.js'
import type { Bounds } from '../../../simulation/exploration/system/bounds.js'
import { boundsOf, serversOf } from '../../../simulation/exploration/system/bounds.js'
import {
  candidatesOf,
  configurationWith,
  symmetrySetsOf,
  permuteTransaction,
  transactionFor,
  votersFor,
} from '../../../simulation/exploration/system/configurations.js'
import { makeModel } from '../../../simulation/exploration/model.js'
import type { Exploration } from '../../../simulation/exploration/explore.js'
import { explore } from '../../../simulation/exploration/explore.js'
import { faults } from '../../../simulation/bugs/catalogue.js'
import { showTransition, showCounterexample } from '../../../simulation/exploration/system/counterexample.js'
import { serialize } from '../../../simulation/exploration/engine/intern.js'
import type { Reductions } from '../../../simulation/exploration/reductions.js'
import { allReductions, noReductions } from '../../../simulation/exploration/reductions.js'
import { permuteNodeWithConfigurations } from '../../../simulation/exploration/system/permutation.js'
import { serializeNodeWithConfiguration } from '../../../simulation/exploration/system/node-state.js'
import { deadVariables } from '../../../simulation/exploration/reductions/dead-variables.js'
import { symbolsOf } from '../../../spec/logic/substitute.js'
import { properties } from '../../../spec/properties.js'
import { votersOf } from '../../../src/core/quorum.js'
import type { Rules } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'
import { inFullRun } from '../../support/campaign.js'
import { mentioning } from '../../support/messages.js'
import { itCounts } from './pinned.js'
import { visitAll } from './visit.js'

/** Voters, joiners, reconfigurations, transactions, timeouts, restarts. */
type BoundsTuple = readonly [number, number, number, number, number, number]

const toBounds = ([servers, joiners, reconfigurations, transactions, timeouts, restarts]: BoundsTuple): Bounds =>
  boundsOf({ servers, joiners, reconfigurations, transactions, timeouts, restarts })

const run = (tuple: BoundsTuple, reductions: Reductions, chosen: { readonly rules: Rules } = { rules }): Exploration =>
  explore({ bounds: toBounds(tuple), ...chosen, reductions, maxStates: 1_000_000 })

/** The reductions that preserve path lengths (simulation/museum/exploration.ts). */
const exact: Reductions = { ...noReductions, symmetry: true, deadVariableProjection: true, subsumption: true }

describe('exhaustive search with reconfiguration', () => {
  const counts: readonly (readonly [BoundsTuple, number, number])[] = [
    [[1, 1, 1, 0, 0, 0], 1088, 263],
    [[2, 0, 1, 0, 0, 0], 926, 112],
    [[1, 1, 1, 1, 0, 0], 8869, 1386],
    [[2, 0, 1, 1, 0, 0], 9644, 616],
    [[1, 1, 2, 0, 0, 0], 3639, 951],
  ]
  // These bounds are explored only with reductions.
  const large: readonly (readonly [BoundsTuple, number])[] = [
    [[1, 1, 1, 0, 1, 0], 7339],
    [[2, 1, 1, 0, 0, 0], 44_885],
  ]
  itCounts(run, counts, large)
})

describe('the state space', () => {
  it('includes states in which the initial voter leads, and states in which the joining server leads', () => {
    const model = makeModel({ bounds: toBounds([1, 1, 1, 1, 0, 0]), rules, reductions: allReductions })
    const found = new Set<string>()
    visitAll(model, (state) => {
      for (const server of [1, 2]) {
        const { peer } = model.nodeStateOf(state, server)
        if (peer.role.kind === 'Leading' && peer.role.phase.kind === 'Broadcasting')
          found.add(`${server} leads for ${votersOf(peer.configuration.committed.quorums).join('+')}`)
      }
    })
    // In two cases the leader is not a voter and only waits for its followers to leave (RECFG-5).
    expect([...found].sort()).toEqual([
      '1 leads for 1',
      '1 leads for 1+2',
      '1 leads for 2',
      '2 leads for 1',
      '2 leads for 2',
    ])
  })

  it('does not have any reconfiguration transitions by default', () => {
    const bounds = boundsOf({ servers: 2, transactions: 1, timeouts: 0, restarts: 0 })
    const model = makeModel({ bounds, rules, reductions: noReductions })
    visitAll(model, (state) => {
      for (const merged of model.transitionsFrom(state))
        for (const { kind } of merged) expect(['Reconfigure', 'LearnConfiguration']).not.toContain(kind)
    })
  })
})

describe('reductions', () => {
  const names = [
    'syncWhatIsAwaited',
    'syncsAtOnce',
    'invisibleArrivalsFirst',
    'deadVariableProjection',
    'subsumption',
    'symmetry',
  ] as const
  for (const name of names)
    it(`${name} alone preserves the verdicts`, { tags: 'full' }, () => {
      const alone = { ...noReductions, [name]: true }
      const { verdict, states, reductions } = run([2, 0, 1, 0, 0, 0], alone)
      expect([verdict, reductions]).toEqual(['Held', alone])
      // Some reductions have no effect with these bounds.
      expect(states).toBeLessThanOrEqual(926)
      expect(run([1, 1, 1, 0, 0, 0], alone, faults['commit uses only the new configuration']).verdict).toBe('Violated')
    })

  it('removing facts that no step reads keeps all server states and every relation that the properties use', () => {
    const symbols = properties.flatMap(({ formula }) => [...symbolsOf(formula)])
    expect(symbols.filter((symbol) => deadVariables.abstract?.omittedSymbols.has(symbol))).toEqual([])
    // When quorums are fixed, the reduction may omit some of these symbols, because the inductive proof covers them.
    expect(symbols.filter((symbol) => deadVariables.protocol?.omittedSymbols.has(symbol))).not.toEqual([])
    const [all, projected] = [noReductions, { ...noReductions, deadVariableProjection: true }].map((reductions) =>
      run([1, 1, 1, 0, 0, 0], reductions),
    )
    expect(projected?.verdict).toBe(all?.verdict)
    expect(projected?.distinct.servers).toBe(all?.distinct.servers)
    expect(projected?.distinct.channels).toBe(all?.distinct.channels)
  })

  /** Returns the disk contents of each state in which all servers are LOOKING with no pending writes. */
  const disksWhileLooking = (bounds: Bounds, reductions: Reductions): readonly string[] => {
    const model = makeModel({ bounds, rules, reductions })
    const found = new Set<string>()
    visitAll(model, (state) => {
      const nodes = serversOf(bounds).map((server) => model.nodeStateOf(state, server))
      if (nodes.every(({ peer, writes }) => peer.role.kind === 'Looking' && writes.length === 0))
        found.add(nodes.map(({ disk }) => serialize(disk)).join(' '))
    })
    return [...found].sort()
  }
  // With one voter and one joiner, symmetry reduction cannot permute any ids.
  for (const tuple of [[1, 1, 1, 0, 0, 0], ...inFullRun([1, 1, 1, 1, 0, 0])] as const)
    it(`preserve the reachable disk contents with bounds (${tuple.join()})`, () => {
      const all = disksWhileLooking(toBounds(tuple), noReductions)
      expect(disksWhileLooking(toBounds(tuple), allReductions)).toEqual(all)
      expect(all.length).toBeGreaterThan(3)
    })

  it('swapping two server ids twice restores a server state', () => {
    const bounds = toBounds([2, 1, 1, 1, 0, 0])
    const model = makeModel({ bounds, rules, reductions: noReductions })
    const random = makeRandom(1)
    let changed = 0
    for (let path = 0; path < 20; path += 1) {
      let state = model.initial
      for (let length = 0; length < 60; length += 1) {
        const after: Int32Array[] = []
        model.successors(state, (next) => after.push(next.slice()))
        state = after[random.below(Math.max(1, after.length))] ?? state
        for (const server of serversOf(bounds)) {
          const node = model.nodeStateOf(state, server)
          const other = permuteNodeWithConfigurations(node, [2, 1, 3])
          if (serializeNodeWithConfiguration(other) !== serializeNodeWithConfiguration(node)) changed += 1
          expect(serializeNodeWithConfiguration(permuteNodeWithConfigurations(other, [2, 1, 3]))).toBe(
            serializeNodeWithConfiguration(node),
          )
        }
      }
    }
    expect(changed).toBeGreaterThan(100)
  })
})

describe('the configurations that a leader may propose', () => {
  it('include all voter sets by default, or else the requested sets under every renaming of interchangeable servers', () => {
    const bounds = toBounds([2, 1, 1, 0, 0, 0])
    expect(candidatesOf(bounds)).toEqual([[1], [2], [1, 2], [3], [1, 3], [2, 3], [1, 2, 3]])
    expect(candidatesOf({ ...bounds, reconfigureTo: [[1, 3], [3]] })).toEqual([[3], [1, 3], [2, 3]])
    expect(symmetrySetsOf(bounds)).toEqual([[1, 2], [3]])
  })

  it('have a one-byte encoding that gives the same result whether ids are permuted before or after encoding', () => {
    for (const voters of candidatesOf(toBounds([3, 4, 1, 0, 0, 0]))) {
      expect(votersFor(transactionFor(voters))).toEqual(voters)
      expect(transactionFor(voters)).toBeLessThan(256)
    }
    expect(votersFor(15)).toBeUndefined()
    expect(permuteTransaction(transactionFor([1, 3]), (server) => (server === 3 ? 2 : server))).toBe(
      transactionFor([1, 2]),
    )
    expect(permuteTransaction(2, () => 1)).toBe(2)
    expect(votersOf(configurationWith([3, 1]).quorums)).toEqual([1, 3])
  })
})

describe('detection of injected reconfiguration faults', () => {
  /** Each fault, with bounds that expose it, the expected violation and the length of a shortest counterexample. */
  const found: readonly (readonly [keyof typeof faults, BoundsTuple, string, number])[] = [
    ['commit uses only the old configuration', [1, 1, 1, 0, 0, 0], 'commit', 15],
    ['commit uses only the new configuration', [1, 1, 1, 0, 0, 0], 'commit', 19],
    ['discovery uses only the old configuration', [1, 1, 1, 0, 1, 0], 'startEpoch', 18],
    ['discovery uses only the new configuration', [1, 1, 1, 0, 1, 0], 'startEpoch', 20],
    ['establishment uses only the old configuration', [1, 1, 1, 0, 1, 0], 'establish', 26],
    ['establishment uses only the new configuration', [1, 1, 1, 0, 1, 0], 'establish', 28],
    ['leader allows concurrent reconfigurations', [1, 1, 2, 0, 0, 0], 'RECFG-1', 15],
    ['NEWLEADER carries an uncommitted configuration', [2, 1, 1, 0, 0, 0], 'RECFG-5', 26],
    ['restart loses the pending configuration', [1, 1, 1, 0, 0, 1], 'startEpoch', 17],
    ['server activates an uncommitted configuration', [1, 1, 1, 0, 0, 0], 'RECFG-5', 14],
  ]
  for (const [name, tuple, violation, length] of found)
    it(`finds "${name}" with bounds (${tuple.join()})`, () => {
      const { counterexample } = run(tuple, exact, faults[name])
      expect([counterexample?.violation.id, counterexample?.path.length]).toEqual([violation, length])
      expect(run(tuple, allReductions, faults[name]).counterexample?.violation.id).toBe(violation)
    })

  it('formats a counterexample as numbered steps', () => {
    const { counterexample } = run([1, 1, 1, 0, 0, 0], exact, faults['commit uses only the old configuration'])
    expect(counterexample?.path.slice(-2).map(({ kind }) => kind)).toEqual(['Reconfigure', 'Sync'])
    const lines = counterexample === undefined ? [] : showCounterexample(counterexample).split('\n')
    expect(lines.slice(-4)).toEqual([
      expect.stringMatching(mentioning('14.', 1, 2)),
      expect.stringMatching(mentioning('15.', 1, 2)),
      expect.stringMatching(mentioning('commit', 'QUO-1', 'BCAST-5', 'RECFG-3')),
      expect.stringMatching(mentioning('[1]', '{1}', '0:0', '{2}', '1:1')),
    ])
  })

  it('shows the version and the voters of a learned configuration', () => {
    const configuration = configurationWith([1, 2, 4], [], { epoch: 1, counter: 2 })
    expect(showTransition({ kind: 'LearnConfiguration', server: 3, from: 1, configuration })).toMatch(
      mentioning(3, '1:2', 1, 2, 4),
    )
  })
})
