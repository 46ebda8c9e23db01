/** Small ensembles with real elections: pinned counts, the same verdict with reductions, bugs that an oracle hides. */
import { describe, expect, it } from 'vitest'
import { recording, unseen } from '../../../model/simulator/evidence/recording.js'
import type { Bounds } from '../../../proofs/exploration/system/bounds.js'
import { boundsOf, fastBoundsOf, serversOf } from '../../../proofs/exploration/system/bounds.js'
import { used } from '../../../proofs/exploration/system/spending.js'
import { makeModel } from '../../../proofs/exploration/model.js'
import type { Exploration } from '../../../proofs/exploration/explore.js'
import { explore } from '../../../proofs/exploration/explore.js'
import { fast } from '../../../proofs/exploration/system/fast-election.js'
import { takeStep } from '../../../proofs/exploration/system/node-step.js'
import type { Reductions } from '../../../proofs/exploration/reductions.js'
import { allReductions, noReductions, withElections } from '../../../proofs/exploration/reductions.js'
import { canonical, nodeText } from '../../../proofs/exploration/system/node-state.js'
import { story } from '../../../proofs/exploration/system/story.js'
import type { CatalogueId } from '../../../proofs/museum/catalogue.js'
import type { Rules } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'
import { mentioning } from '../../support/messages.js'
import type { Shown } from './pinned.js'
import { itCounts, itFinds, rulesOf } from './pinned.js'

/** Servers, transactions, timeouts, restarts; how often servers begin to look, if it is not the usual number. */
type Small = readonly [number, number, number, number, number?]

const within = ([servers, transactions, timeouts, restarts]: Small) => ({ servers, transactions, timeouts, restarts })

const run = (small: Small, reductions: Reductions, chosen: Rules = rules, maxStates = 1_000_000): Exploration =>
  explore({ bounds: fastBoundsOf(within(small), small[4]), rules: chosen, reductions, maxStates })

const bugsFound: readonly Shown<Small>[] = [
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

describe('every state is seen', () => {
  const counts: readonly (readonly [Small, number, number])[] = [
    [[1, 2, 1, 1], 546, 302],
    [[2, 1, 0, 0], 42, 29],
    [[2, 2, 0, 0], 111, 59],
    [[2, 1, 1, 0], 1963, 864],
    [[2, 1, 0, 1], 2541, 1034],
    [[2, 2, 1, 0], 9276, 1831],
    [[2, 2, 0, 1], 13_874, 2685],
  ]
  // With reductions only.
  const large: readonly (readonly [Small, number])[] = [
    [[2, 1, 1, 1], 23_225],
    [[3, 0, 0, 0], 16_806],
    [[3, 1, 0, 0], 42_032],
  ]
  itCounts(run, counts, large)

  it('(2,1,0,0) and an observer: 11763 states with reductions', () => {
    const bounds = fastBoundsOf({ ...within([2, 1, 0, 0]), observers: 1 })
    const { verdict, states } = explore({ bounds, rules, reductions: allReductions, maxStates: 100_000 })
    expect([verdict, states]).toEqual(['Held', 11_763])
  })

  it('counts states, transitions and depth of the smallest model as by hand', () => {
    // A server alone elects itself as it starts: its promise is durable, its epoch is durable.
    const { states, transitions, depth, queue } = run([1, 0, 0, 0], noReductions)
    expect({ states, transitions, depth, queue }).toEqual({ states: 3, transitions: 2, depth: 2, queue: 0 })
  })

  it('comes out the same each time', () => {
    expect(run([2, 1, 1, 0], allReductions)).toEqual(run([2, 1, 1, 0], allReductions))
  })
})

describe('how often servers begin to look', () => {
  it('is counted from their start, and bounds the exploration', () => {
    const bounds = fastBoundsOf(within([2, 1, 1, 0]))
    const model = makeModel({ bounds, rules, reductions: noReductions })
    expect([bounds.elections, used(model.budgetOf(model.initial), 'elections')]).toEqual([4, 2])
    const fewer = [2, 3, 4, 5].map((elections) => run([2, 1, 1, 0, elections], noReductions).states)
    expect(fewer).toEqual([...fewer].sort((a, b) => a - b))
    expect(new Set(fewer).size).toBe(4)
  })

  it('leaves room for an election after each failure, and for fewer leaders than elections', () => {
    expect(fastBoundsOf(within([3, 2, 1, 1]))).toMatchObject({ elections: 9, leaderships: 8 })
    expect(fastBoundsOf(within([5, 0, 9, 9])).elections).toBe(15)
    expect(fastBoundsOf({ ...within([2, 1, 1, 0]), observers: 1 })).toMatchObject({ observers: 1, elections: 6 })
    expect(fastBoundsOf(within([3, 2, 1, 0]), 4)).toMatchObject({ elections: 4, leaderships: 3 })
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
  for (const name of names)
    it(`${name} leaves something out, and no verdict`, () => {
      const alone = { ...noReductions, [name]: true }
      const held = run([2, 2, 1, 0], alone)
      expect(held.verdict).toBe('Held')
      expect(held.states).toBeLessThan(9276)
      for (const [id, bounds] of bugsFound)
        expect([id, run(bounds, alone, rulesOf(id)).verdict]).toEqual([id, 'Violated'])
    })

  it('servers are not alike: their ids are compared', () => {
    expect(withElections(allReductions)).toEqual({ ...allReductions, symmetry: false })
    const alike = { ...noReductions, symmetry: true }
    expect(run([2, 1, 1, 0], alike)).toMatchObject({ states: run([2, 1, 1, 0], noReductions).states })
  })

  // With two servers it leaves out little. With three the unreduced exploration takes long, and it goes with the others.
  it('deadNotifications leaves something out, but no state of a single server, no abstract state and no verdict', () => {
    const without = { ...allReductions, deadNotifications: false }
    const [all, unreduced] = [run([3, 0, 0, 0], allReductions), run([3, 0, 0, 0], without)]
    expect([unreduced.verdict, unreduced.states]).toEqual(['Held', 207_353])
    const { servers, abstract } = unreduced.distinct
    expect(all).toMatchObject({ verdict: 'Held', distinct: { servers, abstract } })
    expect(all.states).toBeLessThan(unreduced.states)
    for (const id of ['ZK-1291', 'ZK-3911', 'discovery-without-quorum', 'established-without-quorum'] as const)
      for (const reductions of [allReductions, without])
        expect([id, run([3, 0, 0, 0], reductions, rulesOf(id)).verdict]).toEqual([id, 'Violated'])
  })
})

describe('bugs of elections are found, and an oracle hides them', () => {
  const elections: readonly Shown<Small>[] = [
    // Who gives up the lead asks its former followers, and takes their votes for votes of the present round.
    ['ZK-1514', [3, 0, 1, 0, 4], 'ELEC-7', 13],
    // One voter has the later epoch, the other the greater id, and the last zxid is the same.
    ['ZK-1419', [2, 1, 1, 1], 'ELEC-3', 41],
  ]
  /** Each is explored once. */
  const explorations = new Map<CatalogueId, Exploration>()
  const explorationOf = (id: CatalogueId, small: Small): Exploration => {
    const exploration = explorations.get(id) ?? run(small, allReductions, rulesOf(id))
    explorations.set(id, exploration)
    return exploration
  }
  for (const [id, small, violation, length] of elections)
    it(`${id}, in (${small.slice(0, 4).join()})`, () => {
      const { verdict, counterexample } = explorationOf(id, small)
      expect([verdict, counterexample?.violation.id, counterexample?.path.length]).toEqual([
        'Violated',
        violation,
        length,
      ])
      const bounds = boundsOf({ ...within(small), servers: 2 })
      const hidden = explore({ bounds, rules: rulesOf(id), reductions: allReductions, maxStates: 100_000 })
      expect(hidden.verdict).toBe('Held')
    })

  it('the last steps of one of them as a story', () => {
    const { counterexample } = explorationOf('ZK-1514', [3, 0, 1, 0, 4])
    expect(counterexample?.path[8]).toEqual({ kind: 'GiveUp', server: 3 })
    expect((counterexample === undefined ? '' : story(counterexample)).split('\n').slice(-7)).toEqual([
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

describe('bugs of the other phases are found behind real elections', () => {
  itFinds(run, bugsFound)
})

describe('the rules of elections', () => {
  it('are all consulted, and decide both ways', () => {
    const recorded = recording()
    // Votes of different rounds and epochs; three voters, of whom two may agree.
    for (const small of [
      [2, 1, 1, 1],
      [3, 0, 0, 0],
    ] as const)
      run(small, allReductions, recorded.rules)
    const names = Object.keys(rules.premises).filter((name) => name.startsWith('ELEC'))
    // Everybody is a voter and has its data, and no stranger speaks.
    expect(unseen(names, recorded.verdicts())).toEqual([
      'ELEC-9.voters: false',
      'ELEC-10.trusted: false',
      'ELEC-13.believed: false',
    ])
  })
})

describe('whatever elections do, the oracle may do', () => {
  /** Texts of all abstract states, and of all servers with what only elections depend on left out. */
  const reached = (bounds: Bounds): { readonly abstract: Set<string>; readonly servers: Set<string> } => {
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
        // Whom an election names may not be there; the oracle names who is.
        if (role.kind === 'Following' && role.phase.kind === 'Connecting') continue
        servers.add(nodeText({ ...node, peer: canonical(node.peer) }))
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

  // ELEC-12. More epochs than usual for the oracle: as many as the elections may bring about.
  for (const small of [
    [2, 1, 1, 0],
    [2, 1, 0, 1],
  ] as const)
    it(`in (${small.join()})`, () => {
      const bounds = fastBoundsOf(within(small))
      const elected = reached(bounds)
      const named = reached({ ...boundsOf(within(small)), leaderships: bounds.leaderships })
      for (const what of ['abstract', 'servers'] as const) {
        expect([...elected[what]].filter((text) => !named[what].has(text))).toEqual([])
        // And more.
        expect(elected[what].size).toBeLessThan(named[what].size)
      }
    })
})

describe('the normal form', () => {
  it('keeps what elections depend on: two servers that differ in it are two', () => {
    const bounds = fastBoundsOf(within([3, 0, 0, 0]))
    const model = makeModel({ bounds, rules, reductions: noReductions })
    const config = fast.configurationOf(rules, 1, [1, 2, 3], [1, 2, 3], undefined, 'Disabled')
    const node = model.nodeStateOf(model.initial, 1)
    const zero = { epoch: 0, counter: 0 }
    const hear = (leader: number, round: number, state: 'LOOKING' | 'FOLLOWING') =>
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
        fast,
      )
    const heard = [hear(1, 1, 'LOOKING'), hear(2, 1, 'LOOKING'), hear(2, 2, 'LOOKING'), hear(2, 2, 'FOLLOWING')]
    expect(new Set([nodeText(node), ...heard.map((step) => nodeText(step.node))]).size).toBe(5)
    // What it says when it changes its vote goes to both others.
    expect(heard.map(({ outputs }) => outputs.map(({ kind, to }) => `${kind} ${to}`))).toEqual([
      [],
      ['Notify 2', 'Notify 3'],
      ['Notify 2', 'Notify 3'],
      [],
    ])
  })
})
