/**
 * Small ensembles of the shipped core that are reconfigured, explored to the end: pinned counts, the same verdict and the same
 * disks with reductions as without, planted faults found.
 */
import { describe, expect, it } from 'vitest'
import { makeRandom } from '../../../model/simulator/random.js'
import type { Bounds } from '../../../proofs/exploration/system/bounds.js'
import { boundsOf, serversOf } from '../../../proofs/exploration/system/bounds.js'
import {
  candidatesOf,
  configurationWith,
  groupsOf,
  renamedTransaction,
  transactionFor,
  votersFor,
} from '../../../proofs/exploration/system/configurations.js'
import { makeModel } from '../../../proofs/exploration/model.js'
import type { Exploration } from '../../../proofs/exploration/explore.js'
import { explore } from '../../../proofs/exploration/explore.js'
import { faults } from '../../../proofs/exploration/faults.js'
import { showTransition, story } from '../../../proofs/exploration/system/story.js'
import { textOf } from '../../../proofs/exploration/engine/intern.js'
import type { Reductions } from '../../../proofs/exploration/reductions.js'
import { allReductions, noReductions } from '../../../proofs/exploration/reductions.js'
import { renamedWithConfigurations } from '../../../proofs/exploration/system/renaming.js'
import { wholeNodeText } from '../../../proofs/exploration/system/node-state.js'
import { deadVariables } from '../../../proofs/exploration/reductions/dead-variables.js'
import { symbolsOf } from '../../../spec/logic/substitute.js'
import { properties } from '../../../spec/properties.js'
import { votersOf } from '../../../src/core/quorum.js'
import type { Rules } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'
import { mentioning } from '../../support/messages.js'
import { itCounts } from './pinned.js'
import { visitAll } from './visit.js'

/** Voters, joiners, reconfigurations, transactions, timeouts, restarts. */
type Small = readonly [number, number, number, number, number, number]

const within = ([servers, joiners, reconfigurations, transactions, timeouts, restarts]: Small): Bounds =>
  boundsOf({ servers, joiners, reconfigurations, transactions, timeouts, restarts })

const run = (small: Small, reductions: Reductions, chosen: { readonly rules: Rules } = { rules }): Exploration =>
  explore({ bounds: within(small), ...chosen, reductions, maxStates: 1_000_000 })

/** These do not change the length of any path (proofs/museum/exploration.ts). */
const exact: Reductions = { ...noReductions, symmetry: true, deadVariableProjection: true, subsumption: true }

describe('every state is seen', () => {
  const counts: readonly (readonly [Small, number, number])[] = [
    [[1, 1, 1, 0, 0, 0], 1088, 263],
    [[2, 0, 1, 0, 0, 0], 926, 112],
    [[1, 1, 1, 1, 0, 0], 8869, 1386],
    [[2, 0, 1, 1, 0, 0], 9644, 616],
    [[1, 1, 2, 0, 0, 0], 3639, 951],
  ]
  // With reductions only.
  const large: readonly (readonly [Small, number])[] = [
    [[1, 1, 1, 0, 1, 0], 7339],
    [[2, 1, 1, 0, 0, 0], 44_921],
  ]
  itCounts(run, counts, large)
})

describe('what comes up', () => {
  it('a joiner that has got its vote leads, the first leader has gone; and the other way round', () => {
    const model = makeModel({ bounds: within([1, 1, 1, 1, 0, 0]), rules, reductions: allReductions })
    const found = new Set<string>()
    visitAll(model, (state) => {
      for (const server of [1, 2]) {
        const { peer } = model.nodeStateOf(state, server)
        if (peer.role.kind === 'Leading' && peer.role.phase.kind === 'Broadcasting')
          found.add(`${server} leads for ${votersOf(peer.configuration.committed.quorums).join('+')}`)
      }
    })
    // Two of them have no vote, and only wait for their followers to leave (RECFG-5).
    expect([...found].sort()).toEqual([
      '1 leads for 1',
      '1 leads for 1+2',
      '1 leads for 2',
      '2 leads for 1',
      '2 leads for 2',
    ])
  })

  it('without reconfigurations none of it', () => {
    const bounds = boundsOf({ servers: 2, transactions: 1, timeouts: 0, restarts: 0 })
    const model = makeModel({ bounds, rules, reductions: noReductions })
    visitAll(model, (state) => {
      for (const several of model.transitionsFrom(state))
        for (const { kind } of several) expect(['Reconfigure', 'Told']).not.toContain(kind)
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
    it(`${name} alone changes no verdict`, () => {
      const alone = { ...noReductions, [name]: true }
      const { verdict, states, reductions } = run([2, 0, 1, 0, 0, 0], alone)
      expect([verdict, reductions]).toEqual(['Held', alone])
      // One set of bounds has no use for each of them.
      expect(states).toBeLessThanOrEqual(926)
      expect(run([1, 1, 1, 0, 0, 0], alone, faults['commits by the proposed configuration alone']).verdict).toBe(
        'Violated',
      )
    })

  it('dead-variable projection leaves out nothing that the properties speak of, and no server', () => {
    const symbols = properties.flatMap(({ formula }) => [...symbolsOf(formula)])
    expect(symbols.filter((symbol) => deadVariables.without(true).has(symbol))).toEqual([])
    // Where quorums never change, the induction speaks for what is left out.
    expect(symbols.filter((symbol) => deadVariables.without(false).has(symbol))).not.toEqual([])
    const [all, projected] = [noReductions, { ...noReductions, deadVariableProjection: true }].map((reductions) =>
      run([1, 1, 1, 0, 0, 0], reductions),
    )
    expect(projected?.verdict).toBe(all?.verdict)
    expect(projected?.distinct.servers).toBe(all?.distinct.servers)
    expect(projected?.distinct.channels).toBe(all?.distinct.channels)
  })

  /** The disks of all servers in each state in which all of them look for a leader and have nothing to write. */
  const lookers = (bounds: Bounds, reductions: Reductions): readonly string[] => {
    const model = makeModel({ bounds, rules, reductions })
    const found = new Set<string>()
    visitAll(model, (state) => {
      const nodes = serversOf(bounds).map((server) => model.nodeStateOf(state, server))
      if (nodes.every(({ peer, writes }) => peer.role.kind === 'Looking' && writes.length === 0))
        found.add(nodes.map(({ disk }) => textOf(disk)).join(' '))
    })
    return [...found].sort()
  }
  // One of each, so that nothing has another name.
  for (const small of [
    [1, 1, 1, 0, 0, 0],
    [1, 1, 1, 1, 0, 0],
  ] as const)
    it(`(${small.join()}): the same disks are met with all of them as without`, () => {
      const all = lookers(within(small), noReductions)
      expect(lookers(within(small), allReductions)).toEqual(all)
      expect(all.length).toBeGreaterThan(3)
    })

  it('a server renamed and renamed back is the same, in the normal form', () => {
    const bounds = within([2, 1, 1, 1, 0, 0])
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
          const other = renamedWithConfigurations(node, [2, 1, 3])
          if (wholeNodeText(other) !== wholeNodeText(node)) changed += 1
          expect(wholeNodeText(renamedWithConfigurations(other, [2, 1, 3]))).toBe(wholeNodeText(node))
        }
      }
    }
    expect(changed).toBeGreaterThan(100)
  })
})

describe('configurations', () => {
  it('are every set of voters, or those asked for under any names', () => {
    const bounds = within([2, 1, 1, 0, 0, 0])
    expect(candidatesOf(bounds)).toEqual([[1], [2], [1, 2], [3], [1, 3], [2, 3], [1, 2, 3]])
    expect(candidatesOf({ ...bounds, reconfigureTo: [[1, 3], [3]] })).toEqual([[3], [1, 3], [2, 3]])
    expect(groupsOf(bounds)).toEqual([[1, 2], [3]])
  })

  it('have numbers, that are renamed with them', () => {
    for (const voters of candidatesOf(within([3, 4, 1, 0, 0, 0]))) {
      expect(votersFor(transactionFor(voters))).toEqual(voters)
      expect(transactionFor(voters)).toBeLessThan(256)
    }
    expect(votersFor(15)).toBeUndefined()
    expect(renamedTransaction(transactionFor([1, 3]), (server) => (server === 3 ? 2 : server))).toBe(
      transactionFor([1, 2]),
    )
    expect(renamedTransaction(2, () => 1)).toBe(2)
    expect(votersOf(configurationWith([3, 1]).quorums)).toEqual([1, 3])
  })
})

describe('planted faults are found', () => {
  /** Where each shows: bounds, the violation, length of a shortest path there. */
  const found: readonly (readonly [keyof typeof faults, Small, string, number])[] = [
    ['commits by the committed configuration alone', [1, 1, 1, 0, 0, 0], 'commit', 15],
    ['commits by the proposed configuration alone', [1, 1, 1, 0, 0, 0], 'commit', 19],
    ['discovery asks the committed configuration alone', [1, 1, 1, 0, 1, 0], 'startEpoch', 18],
    ['discovery asks the proposed configuration alone', [1, 1, 1, 0, 1, 0], 'startEpoch', 20],
    ['is established by the committed configuration alone', [1, 1, 1, 0, 1, 0], 'establish', 26],
    ['is established by the proposed configuration alone', [1, 1, 1, 0, 1, 0], 'establish', 28],
    ['several reconfigurations at once', [1, 1, 2, 0, 0, 0], 'RECFG-1', 15],
    ['an established leader offers what it has last seen', [2, 1, 1, 0, 0, 0], 'RECFG-5', 26],
    ['what was last seen is forgotten at a start', [1, 1, 1, 0, 0, 1], 'startEpoch', 17],
    ['what is logged is in force', [1, 1, 1, 0, 0, 0], 'RECFG-5', 14],
  ]
  for (const [name, small, violation, length] of found)
    it(`${name}, in (${small.join()})`, () => {
      const { counterexample } = run(small, exact, faults[name])
      expect([counterexample?.violation.id, counterexample?.path.length]).toEqual([violation, length])
      expect(run(small, allReductions, faults[name]).counterexample?.violation.id).toBe(violation)
    })

  it('all of them', () => {
    expect(found.map(([name]) => name)).toEqual(Object.keys(faults))
  })

  it('one of them as a story', () => {
    const { counterexample } = run([1, 1, 1, 0, 0, 0], exact, faults['commits by the committed configuration alone'])
    expect(counterexample?.path.slice(-2).map(({ kind }) => kind)).toEqual(['Reconfigure', 'Sync'])
    const lines = counterexample === undefined ? [] : story(counterexample).split('\n')
    expect(lines.slice(-4)).toEqual([
      expect.stringMatching(mentioning('14.', 1, 2)),
      expect.stringMatching(mentioning('15.', 1, 2)),
      expect.stringMatching(mentioning('commit', 'QUO-1', 'BCAST-5', 'RECFG-3')),
      expect.stringMatching(mentioning('[1]', '{1}', '0:0', '{2}', '1:1')),
    ])
  })

  it('what is heard is told in words', () => {
    const configuration = configurationWith([1, 2, 4], [], { epoch: 1, counter: 2 })
    expect(showTransition({ kind: 'Told', server: 3, from: 1, configuration })).toMatch(mentioning(3, '1:2', 1, 2, 4))
  })
})
