/**
 * Explores small ensembles with fast leader election to test state counts, reductions and detection of election bugs.
 */
import { describe, expect, it } from 'vitest'
import { recording, unseen } from '../../../simulation/world/recording.js'
import type { Bounds } from '../../../simulation/exploration/system/bounds.js'
import { boundsOf, fastBoundsOf, serversOf } from '../../../simulation/exploration/system/bounds.js'
import { usageOf } from '../../../simulation/exploration/system/budget-counters.js'
import { makeModel } from '../../../simulation/exploration/model.js'
import type { Exploration } from '../../../simulation/exploration/explore.js'
import { explore } from '../../../simulation/exploration/explore.js'
import { fastElection } from '../../../simulation/exploration/system/fast-election.js'
import { takeStep } from '../../../simulation/exploration/system/node-step.js'
import type { Reductions } from '../../../simulation/exploration/reductions.js'
import { allReductions, noReductions, withoutSymmetry } from '../../../simulation/exploration/reductions.js'
import { normalizePeer, serializeNode } from '../../../simulation/exploration/system/node-state.js'
import { showCounterexample } from '../../../simulation/exploration/system/counterexample.js'
import type { CatalogueId } from '../../../simulation/museum/catalogue.js'
import type { Fault } from '../../../simulation/bugs/fault.js'
import { noFault } from '../../../simulation/bugs/fault.js'
import { rules } from '../../../src/core/rules.js'
import { mentioning } from '../../support/messages.js'
import type { BugCase } from './pinned.js'
import { faultOf, itCounts, itFinds } from './pinned.js'
import { inFullRun, sized } from '../../support/campaign.js'

/** The bounds on servers, transactions, timeouts, restarts and, optionally, elections. */
type BoundsTuple = readonly [number, number, number, number, number?]

const toBounds = ([servers, transactions, timeouts, restarts]: BoundsTuple) => ({
  servers,
  transactions,
  timeouts,
  restarts,
})

const run = (tuple: BoundsTuple, reductions: Reductions, fault: Fault = noFault, maxStates = 1_000_000): Exploration =>
  explore({ bounds: fastBoundsOf(toBounds(tuple), tuple[4]), ...fault, reductions, maxStates })

const bugsFound: readonly BugCase<BoundsTuple>[] = [
  ['ZK-1291', [2, 1, 0, 0], 'LEADERINFO', 6],
  ['ZK-3911', [2, 1, 0, 0], 'ACK of NEWLEADER', 13],
  ['ZK-1282', [2, 1, 0, 0], 'ACK of NEWLEADER', 13],
  ['ZK-1319', [2, 1, 1, 0], 'adopt', 34],
  ['ZK-4643', [2, 1, 1, 0], 'adopt', 36],
  ['commit-without-quorum', [2, 1, 0, 0], 'commit', 17],
  ['established-without-quorum', [2, 1, 0, 0], 'establish', 11],
  ['discovery-without-quorum', [2, 1, 0, 0], 'startEpoch', 4],
  ['promise-answered-early', [2, 1, 0, 0], 'ACKEPOCH', 8],
  ['entry-acknowledged-early', [2, 1, 0, 0], 'acknowledge', 16],
  ['leader-epoch-not-stored', [2, 1, 0, 0], 'NEWLEADER', 10],
]

describe('exhaustive search with fast leader election', () => {
  const counts: readonly (readonly [BoundsTuple, number, number])[] = [
    [[1, 2, 1, 1], 593, 272],
    [[2, 1, 0, 0], 42, 29],
    [[2, 2, 0, 0], 132, 59],
    [[2, 1, 1, 0], 2087, 868],
    [[2, 1, 0, 1], 2928, 1022],
    [[2, 2, 1, 0], 11_137, 1821],
    [[2, 2, 0, 1], 19_566, 2600],
  ]
  // These bounds are explored only with reductions.
  const large: readonly (readonly [BoundsTuple, number])[] = [
    [[2, 1, 1, 1], 22_899],
    [[3, 0, 0, 0], 16_806],
    [[3, 1, 0, 0], 41_984],
  ]
  itCounts(run, counts, large)

  it('visits 11763 reduced states with bounds (2,1,0,0) and an observer', { tags: 'full' }, () => {
    const bounds = fastBoundsOf({ ...toBounds([2, 1, 0, 0]), observers: 1 })
    const { verdict, states } = explore({ bounds, rules, reductions: allReductions, maxStates: 100_000 })
    expect([verdict, states]).toEqual(['Held', 11_763])
  })

  it('matches the hand-computed states, transitions and depth of the smallest model', () => {
    // A single server elects itself at startup. It persists acceptedEpoch and then currentEpoch.
    const { states, transitions, depth, queue } = run([1, 0, 0, 0], noReductions)
    expect({ states, transitions, depth, queue }).toEqual({ states: 3, transitions: 2, depth: 2, queue: 0 })
  })

  it('is deterministic', () => {
    expect(run([2, 1, 1, 0], allReductions)).toEqual(run([2, 1, 1, 0], allReductions))
  })
})

describe('the bound on the number of elections', () => {
  it('includes the elections at startup and limits the state space', () => {
    const bounds = fastBoundsOf(toBounds([2, 1, 1, 0]))
    const model = makeModel({ bounds, rules, reductions: noReductions })
    expect([bounds.elections, usageOf(model.budgetOf(model.initial), 'elections')]).toEqual([4, 2])
    const fewer = [2, 3, 4, 5].map((elections) => run([2, 1, 1, 0, elections], noReductions).states)
    expect(fewer).toEqual([...fewer].sort((a, b) => a - b))
    expect(new Set(fewer).size).toBe(4)
  })

  it('allows each server one election at startup and one per failure, and exceeds the bound on attempts to lead', () => {
    expect(fastBoundsOf(toBounds([3, 2, 1, 1]))).toMatchObject({ elections: 9, leaderships: 8 })
    expect(fastBoundsOf(toBounds([5, 0, 9, 9])).elections).toBe(15)
    expect(fastBoundsOf({ ...toBounds([2, 1, 1, 0]), observers: 1 })).toMatchObject({ observers: 1, elections: 6 })
    expect(fastBoundsOf(toBounds([3, 2, 1, 0]), 4)).toMatchObject({ elections: 4, leaderships: 3 })
  })
})

describe('reductions', () => {
  const names = [
    'syncWhatIsAwaited',
    'syncsAtOnce',
    'invisibleArrivalsFirst',
    'deadVariableProjection',
    'subsumption',
  ] as const
  const [transactions, unreducedStates] = [sized(1, 2), sized(2087, 11_137)]
  for (const name of names)
    it(`${name} reduces the state count and preserves the verdicts`, { tags: 'full' }, () => {
      const alone = { ...noReductions, [name]: true }
      const held = run([2, transactions, 1, 0], alone)
      expect(held.verdict).toBe('Held')
      expect(held.states).toBeLessThan(unreducedStates)
      for (const [id, bounds] of bugsFound)
        expect([id, run(bounds, alone, faultOf(id)).verdict]).toEqual([id, 'Violated'])
    })

  it('symmetry is disabled because votes compare server ids', () => {
    expect(withoutSymmetry(allReductions)).toEqual({ ...allReductions, symmetry: false })
    const symmetric = { ...noReductions, symmetry: true }
    const bounds = sized<BoundsTuple>([2, 2, 0, 0], [2, 1, 1, 0])
    expect(run(bounds, symmetric)).toMatchObject({ states: run(bounds, noReductions).states })
  })

  // This reduction has little effect with two servers. With three, the other reductions stay on to keep the test fast.
  it('dropping notifications that can have no effect saves states, and keeps all server states, abstract states and verdicts', {
    tags: 'full',
  }, () => {
    const without = { ...allReductions, deadNotifications: false }
    const [all, unreduced] = [run([3, 0, 0, 0], allReductions), run([3, 0, 0, 0], without)]
    expect([unreduced.verdict, unreduced.states]).toEqual(['Held', 207_353])
    const { servers, abstract } = unreduced.distinct
    expect(all).toMatchObject({ verdict: 'Held', distinct: { servers, abstract } })
    expect(all.states).toBeLessThan(unreduced.states)
    for (const id of ['ZK-1291', 'ZK-3911', 'discovery-without-quorum', 'established-without-quorum'] as const)
      for (const reductions of [allReductions, without])
        expect([id, run([3, 0, 0, 0], reductions, faultOf(id)).verdict]).toEqual([id, 'Violated'])
  })
})

describe('detection of election bugs that the election oracle hides', () => {
  const elections: readonly BugCase<BoundsTuple>[] = [
    // A leader steps down and counts the stale votes of its former followers in the new round.
    ['ZK-1514', [3, 0, 1, 0, 4], 'ELEC-7', 13],
    // Two voters have the same last zxid. One has the higher epoch and the other has the higher id.
    ['ZK-1419', [2, 1, 1, 1], 'ELEC-3', 41],
  ]
  /** Caches the result for each bug. */
  const explorations = new Map<CatalogueId, Exploration>()
  const explorationOf = (id: CatalogueId, tuple: BoundsTuple): Exploration => {
    const exploration = explorations.get(id) ?? run(tuple, allReductions, faultOf(id))
    explorations.set(id, exploration)
    return exploration
  }
  for (const [id, tuple, violation, length] of elections)
    it(`finds ${id} with bounds (${tuple.slice(0, 4).join()})`, () => {
      const { verdict, counterexample } = explorationOf(id, tuple)
      expect([verdict, counterexample?.violation.id, counterexample?.path.length]).toEqual([
        'Violated',
        violation,
        length,
      ])
      const bounds = boundsOf({ ...toBounds(tuple), servers: 2 })
      const hidden = explore({ bounds, ...faultOf(id), reductions: allReductions, maxStates: 100_000 })
      expect(hidden.verdict).toBe('Held')
    })

  it('shows the election notifications in the trace', () => {
    const { counterexample } = explorationOf('ZK-1514', [3, 0, 1, 0, 4])
    expect(counterexample?.path[8]).toEqual({ kind: 'TimeOut', server: 3 })
    expect((counterexample === undefined ? '' : showCounterexample(counterexample)).split('\n').slice(-7)).toEqual([
      expect.stringMatching(mentioning('9.', 3)),
      expect.stringMatching(mentioning('10.', 1, 3, 'LOOKING', 2, '0:0')),
      expect.stringMatching(mentioning('11.', 2, 3, 'LOOKING', '0:0')),
      expect.stringMatching(mentioning('12.', 3, 1, 'FOLLOWING', '0:0')),
      expect.stringMatching(mentioning('13.', 3, 2, 'FOLLOWING', 1, '0:0')),
      expect.stringMatching(mentioning('ELEC-7')),
      expect.stringMatching(mentioning(3, 2, 1)),
    ])
  })
})

describe('detection of bugs in later phases with fast leader election', () => {
  itFinds(run, bugsFound)
})

describe('the election guards', () => {
  it('evaluate to both true and false wherever the model allows it', { tags: 'full' }, () => {
    const recorded = recording()
    // The first set of bounds produces different rounds and epochs. The second set allows a majority that is not
    // unanimous.
    for (const tuple of [
      [2, 1, 1, 1],
      [3, 0, 0, 0],
    ] as const)
      run(tuple, allReductions, { rules: recorded.rules })
    const names = Object.keys(rules.premises).filter((name) => /^ELEC-(?!10)/.test(name))
    // The model has no non-voters. damage.test.ts explores ELEC-10.
    expect(unseen(names, recorded.verdicts())).toEqual(['ELEC-9.voters: false'])
  })
})

describe('the election oracle', () => {
  /** Returns the reachable abstract states and server states, serialized without election state. */
  const reachableStates = (bounds: Bounds): { readonly abstract: Set<string>; readonly servers: Set<string> } => {
    const abstract = new Set<string>()
    const model = makeModel({ bounds, rules, reductions: noReductions })
    const servers = new Set<string>()
    const states: Int32Array[] = []
    const seen = new Set<string>()
    const add = (state: Int32Array): void => {
      const key = state.join()
      if (seen.has(key)) return
      seen.add(key)
      states.push(state.slice())
      abstract.add(model.abstractTextOf(state))
      for (const server of serversOf(bounds)) {
        const node = model.nodeStateOf(state, server)
        const { role } = node.peer
        // A real election may choose an unreachable leader, but the oracle chooses only reachable ones.
        if (role.kind === 'Following' && role.phase.kind === 'Connecting') continue
        servers.add(serializeNode({ ...node, peer: normalizePeer(node.peer) }))
      }
    }
    add(model.initial)
    for (const state of states)
      model.successors(state, (next, violation) => {
        expect(violation).toBeUndefined()
        add(next)
      })
    return { abstract, servers }
  }

  // The oracle gets the same leadership bound as the real election, so that both can reach the same epochs (ELEC-12).
  for (const tuple of [[2, 1, 1, 0], ...inFullRun([2, 1, 0, 1])] as const)
    it(`reaches every server state and abstract state that fast leader election reaches with bounds (${tuple.join()})`, () => {
      const bounds = fastBoundsOf(toBounds(tuple))
      const elected = reachableStates(bounds)
      const withOracle = reachableStates({ ...boundsOf(toBounds(tuple)), leaderships: bounds.leaderships })
      for (const component of ['abstract', 'servers'] as const) {
        expect([...elected[component]].filter((text) => !withOracle[component].has(text))).toEqual([])
        // The oracle also reaches states that the real election does not.
        expect(elected[component].size).toBeLessThan(withOracle[component].size)
      }
    })
})

describe('normalization with fast leader election', () => {
  it('distinguishes servers that differ in their election state', () => {
    const bounds = fastBoundsOf(toBounds([3, 0, 0, 0]))
    const model = makeModel({ bounds, rules, reductions: noReductions })
    const config = fastElection.configurationOf(rules, 1, [1, 2, 3], [1, 2, 3], undefined, 'Disabled')
    const node = model.nodeStateOf(model.initial, 1)
    const zero = { epoch: 0, counter: 0 }
    const receive = (leader: number, round: number, state: 'LOOKING' | 'FOLLOWING') =>
      takeStep(
        config,
        node,
        {
          kind: 'Core',
          event: {
            kind: 'Notified',
            from: 2,
            notification: {
              state,
              vote: { leader, zxid: zero, peerEpoch: 0 },
              round: BigInt(round),
              configurationVersion: zero,
            },
          },
          isLinked: true,
        },
        fastElection,
      )
    const results = [
      receive(1, 1, 'LOOKING'),
      receive(2, 1, 'LOOKING'),
      receive(2, 2, 'LOOKING'),
      receive(2, 2, 'FOLLOWING'),
    ]
    expect(new Set([serializeNode(node), ...results.map((step) => serializeNode(step.node))]).size).toBe(5)
    // A server that changes its vote notifies both peers.
    expect(results.map(({ outputs }) => outputs.map(({ kind, to }) => `${kind} ${to}`))).toEqual([
      [],
      ['Notify 2', 'Notify 3'],
      ['Notify 2', 'Notify 3'],
      [],
    ])
  })
})
