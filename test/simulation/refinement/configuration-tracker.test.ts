/**
 * Tests that the refinement checker detects injected reconfiguration bugs. Servers 1, 2 and 3 are the initial voters,
 * and server 3 leads. Servers 4 and 5 join later.
 */
import { describe, expect, it } from 'vitest'
import type { CoreChecker } from '../../../simulation/refinement/core-hooks.js'
import { withPremises } from '../../../simulation/bugs/fault.js'
import { coreRefinement, refinement } from '../../../simulation/refinement/refinement.js'
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { Peer } from '../../../src/core/peer.js'
import type { QuorumSystem } from '../../../src/core/quorum.js'
import type { PremiseId, Premises } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Network } from '../../core/support/network.js'
import { ensembleOf } from '../../core/support/network.js'
import { reconfiguringSchedule, seedsFrom, simulate } from '../../core/support/simulation.js'
import { mentioning } from '../../support/messages.js'
import {
  proposeAroundReconfiguration,
  runningEnsemble,
  INITIAL_VOTERS,
  LEADER,
  NEW_VOTERS,
  withProposedReconfiguration,
  reconfigure,
  settleWith,
} from './ensembles.js'

const SEEDS = seedsFrom(1, 10)

type Systems = readonly QuorumSystem[]
type QuorumPremise = Extract<PremiseId, `${string}quorum`>

/** Returns faulty premises that check the wrong quorum systems. `choose` selects those systems. */
const withQuorumSystems = (
  premises: readonly QuorumPremise[],
  choose: (systems: Systems) => Systems,
): Partial<Premises> =>
  Object.fromEntries(
    premises.map((id) => {
      const premise: Premises[QuorumPremise] = (systems, isIn) => rules.premises[id](choose(systems), isIn)
      return [id, premise]
    }),
  )

const oldAlone = (systems: Systems): Systems => systems.slice(0, 1)
const newAlone = (systems: Systems): Systems => systems.slice(-1)

const OLD: QuorumSystem = { kind: 'Majority', voters: INITIAL_VOTERS }

/** Returns premises under which the leader still counts removed voters toward commits. */
const countingRemovedVoters = (choose: (systems: Systems) => Systems): Partial<Premises> => ({
  ...withQuorumSystems(['BCAST-5.quorum'], choose),
  'OBS-1.counted': (_systems, _learner, isObserver) => !isObserver,
})

/**
 * Checks the id, values and configurations in the first line of a violation. Configurations are written as `{voters}
 * version`.
 */
const expectViolation = (
  violation: string | undefined,
  id: string,
  values: RegExp,
  ...configurations: readonly string[]
): void => {
  const [line = ''] = violation?.split('\n') ?? []
  const configuration = /(\{.*?\})\D*(\d+:\d+)/g
  expect(line.split(': ')[0]).toBe(id)
  expect(line.replace(configuration, '')).toMatch(values)
  expect(Array.from(line.matchAll(configuration), (match) => match.slice(1).join(' '))).toEqual(configurations)
}

const JOINT = ['{1, 2, 3} 0:0', '{3, 4, 5} 1:2']

describe('the refinement checker with a faulty leader', () => {
  it('detects a reconfiguration committed by the old voters alone', () => {
    const { violation } = withProposedReconfiguration(
      withPremises(withQuorumSystems(['BCAST-5.quorum'], oldAlone)),
      1,
      2,
      3,
    )
    expectViolation(violation(), 'commit', mentioning('server 3', '1:2', /\[[123, ]+\]/), ...JOINT)
    expect(violation()).toContain('RECFG-3')
  })

  it('detects a reconfiguration committed by the new voters alone', () => {
    const { violation } = withProposedReconfiguration(
      withPremises(withQuorumSystems(['BCAST-5.quorum'], newAlone)),
      3,
      4,
      5,
    )
    expectViolation(violation(), 'commit', mentioning('server 3', '1:2', /\[[345, ]+\]/), ...JOINT)
  })

  it('detects new voters committing a transaction that precedes the reconfiguration', () => {
    const { network, violation } = runningEnsemble(
      withPremises({ 'BCAST-5.quorum': (_, isIn) => NEW_VOTERS.filter(isIn).length > 1 }),
    )
    network.autoSync = false
    network.submit(LEADER, 'b')
    reconfigure(network, LEADER, NEW_VOTERS, 'r')
    settleWith(network, 4, 5)
    expectViolation(violation(), 'commit', mentioning('server 3', '1:2', /\[[45], [45]\]/), '{1, 2, 3} 0:0')
  })

  it('detects a commit that spans a reconfiguration but counts only the old voters for the later entries', () => {
    const { network, violation } = runningEnsemble(withPremises(countingRemovedVoters(() => [OLD])))
    proposeAroundReconfiguration(network)
    for (const [id, count] of [
      [1, 5],
      [4, 3],
    ] as const)
      network.sync(id, count)
    network.settle().sync(LEADER)
    expectViolation(violation(), 'commit', mentioning('server 3', '1:6', /\[[13], [13]\]/), '{3, 4, 5} 1:4')
  })

  it('detects a commit by the old voters after the new configuration is active', () => {
    const { network, violation } = runningEnsemble(
      withPremises(countingRemovedVoters((systems) => (systems.length === 1 ? [OLD] : systems))),
    )
    reconfigure(network, LEADER, NEW_VOTERS, 'r')
    network.settle()
    expect(violation()).toBeUndefined()
    network.submit(LEADER, 'b')
    settleWith(network, 1, 2)
    expectViolation(violation(), 'commit', mentioning('server 3', '1:3', /\[[12], [12]\]/), '{3, 4, 5} 1:2')
  })

  it('detects a second reconfiguration while the first is pending', () => {
    const { network, violation } = withProposedReconfiguration(withPremises({ 'RECFG-1.single': () => true }), 3)
    reconfigure(network, LEADER, [1, 2, 3, 4], 's')
    expectViolation(violation(), 'RECFG-1', mentioning('server 3', '1:3', '1:2'))
  })

  it('detects an epoch started by the old voters alone during a pending reconfiguration', () => {
    const premises = withQuorumSystems(['ELEC-5.quorum', 'DISC-2.quorum', 'DISC-5.quorum'], oldAlone)
    const { network, violation } = withProposedReconfiguration(withPremises(premises), 1, 2)
    network.crash(LEADER).crash(4).crash(5).elect()
    expectViolation(violation(), 'startEpoch', mentioning('server 2', 'epoch 2', /\[[12], [12]\]/), ...JOINT)
    expect(violation()).toContain('RECFG-6')
  })

  it('detects an epoch established by the old voters alone during a pending reconfiguration', () => {
    const { network, violation } = withProposedReconfiguration(
      withPremises(withQuorumSystems(['SYNC-3.quorum'], oldAlone)),
      1,
      2,
    )
    network.crash(LEADER)
    // Server 4 promises the epoch but crashes before adopting it.
    network.observe = (id, node, effect) => {
      if (id === 4 && effect.kind === 'Persist' && effect.durable.kind === 'CurrentEpoch') node.isUp = false
    }
    network.elect()
    expectViolation(violation(), 'establish', mentioning('server 5', 'epoch 2', /\[[125, ]+\]/), ...JOINT)
  })

  it('detects an epoch started by the old voters after the reconfiguration has committed', () => {
    const { network, violation } = runningEnsemble()
    reconfigure(network, LEADER, NEW_VOTERS, 'r')
    network.settle()
    for (const id of network.nodes.keys()) network.crash(id)
    // The old voters lose their stored configurations but keep their transactions.
    for (const id of INITIAL_VOTERS) eraseConfigurations(network, id)
    network.start(...INITIAL_VOTERS).elect()
    expectViolation(violation(), 'startEpoch', mentioning('server 3', 'epoch 2'), '{3, 4, 5} 1:2')
  })

  /** Removes all configurations from a server's disk, which violates RECFG-4. */
  const eraseConfigurations = (network: Network, id: ServerId): void => {
    const node = network.node(id)
    const { configuration: _, ...disk } = node.disk
    const entries = Sequences.toArray(disk.entries).map(({ zxid, transaction }) => ({ zxid, transaction }))
    node.disk = { ...disk, entries: Sequences.fromArray(entries) }
  }

  it.each([
    ['old', oldAlone],
    ['new', newAlone],
  ])('detects commits by the %s voters alone in random runs', (_, choose) => {
    const using = withPremises(withQuorumSystems(['BCAST-5.quorum'], choose))
    const run = (seed: number) => simulate(reconfiguringSchedule(seed), { rules: using }, refinement())
    expect(SEEDS.some((seed) => run(seed).violation()?.clause === 'commit')).toBe(true)
  })
})

describe('the refinement checker with a wrongly activated configuration', () => {
  /** Returns a checker with falsified input: `choose` supplies the committed configuration of each peer. */
  const withActiveConfiguration =
    (choose: (peer: Peer<unknown>) => Configuration): CoreChecker<unknown> =>
    (host) => {
      const checker = coreRefinement()(host)
      const falsify = (peer: Peer<unknown>): Peer<unknown> => {
        const { configuration } = peer
        const committed = choose(peer)
        return committed === configuration.committed
          ? peer
          : { ...peer, configuration: { ...configuration, committed } }
      }
      return {
        ...checker,
        stepped: (server, before, after, what) => {
          checker.stepped(server, falsify(before), falsify(after), what)
        },
      }
    }
  const runReconfiguration = (observe: CoreChecker<unknown>): string | undefined => {
    const { network, violation } = runningEnsemble(rules, observe)
    reconfigure(network, LEADER, NEW_VOTERS, 'r')
    network.settle()
    return violation()
  }
  const renamed = (version: Zxid, voters: readonly ServerId[]) => {
    const wrong = { ...ensembleOf(voters), version }
    return ({ configuration: { committed } }: Peer<unknown>): Configuration =>
      Zxids.equals(committed.version, Zxids.ZERO) ? committed : wrong
  }

  it('detects a configuration that is proposed but not committed', () => {
    expect(runReconfiguration(withActiveConfiguration(({ configuration }) => configuration.committed))).toBeUndefined()
    expectViolation(
      runReconfiguration(withActiveConfiguration(({ configuration }) => configuration.lastSeen)),
      'RECFG-5',
      /server \d/,
      '{1, 2, 3} 1:0',
    )
    const seenLater = withActiveConfiguration(({ configuration: { committed, lastSeen } }) =>
      lastSeen.version.counter === 0 ? committed : lastSeen,
    )
    expectViolation(runReconfiguration(seenLater), 'RECFG-5', mentioning('server 3'), '{3, 4, 5} 1:2')
  })

  it.each([
    ['detects a version from an epoch that was never established', Zxids.newLeaderZxid(7), INITIAL_VOTERS],
    ['detects an initial configuration with the wrong members', Zxids.newLeaderZxid(1), NEW_VOTERS],
  ])('%s', (_, version, voters) => {
    expect(runReconfiguration(withActiveConfiguration(renamed(version, voters)))).toMatch(/^RECFG-5: /)
  })
})
