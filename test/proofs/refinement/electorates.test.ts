/**
 * Planted faults of reconfigurations, and the violation found for each. Servers 1, 2, 3 vote at first, and 3 leads; 4 and 5
 * join.
 */
import { describe, expect, it } from 'vitest'
import type { Observe } from '../../../model/simulator/observer.js'
import { refinement } from '../../../proofs/refinement.js'
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { Peer } from '../../../src/core/peer.js'
import type { QuorumSystem } from '../../../src/core/quorum.js'
import type { PremiseId, Premises, Rules } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Network } from '../../core/support/network.js'
import { ensembleOf } from '../../core/support/network.js'
import { mentioning } from '../../support/messages.js'
import {
  aroundTheBorder,
  atWork,
  FIRST_VOTERS,
  LEADER,
  NEW_VOTERS,
  proposedWith,
  randomRun,
  reconfigure,
  settleWith,
} from './reconfigured.js'

const SEEDS = Array.from({ length: 10 }, (_, index) => index + 1)

const withPremises = (other: Partial<Premises>): Rules => ({ ...rules, premises: { ...rules.premises, ...other } })

type Systems = readonly QuorumSystem[]
type QuorumPremise = Extract<PremiseId, `${string}quorum`>

/** Those premises ask other quorum systems than the relevant ones. */
const asking = (premises: readonly QuorumPremise[], choose: (systems: Systems) => Systems): Partial<Premises> =>
  Object.fromEntries(
    premises.map((id) => {
      const premise: Premises[QuorumPremise] = (systems, isIn) => rules.premises[id](choose(systems), isIn)
      return [id, premise]
    }),
  )

const oldAlone = (systems: Systems): Systems => systems.slice(0, 1)
const newAlone = (systems: Systems): Systems => systems.slice(-1)

const OLD: QuorumSystem = { kind: 'Majority', voters: FIRST_VOTERS }

/** Those who have lost their vote are counted on. */
const deafToTheNew = (choose: (systems: Systems) => Systems): Partial<Premises> => ({
  ...asking(['BCAST-5.quorum'], choose),
  'OBS-1.counted': (_, cameAsObserver) => !cameAsObserver,
})

/** Checks the first line of a violation: its id, its values, and every configuration that it names, as `{voters} version`. */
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

describe('a planted fault: a leader', () => {
  it('commits the reconfiguration by the old voters alone', () => {
    const { violation } = proposedWith(withPremises(asking(['BCAST-5.quorum'], oldAlone)), 1, 2, 3)
    expectViolation(violation(), 'commit', mentioning('server 3', '1:2', /\[[123, ]+\]/), ...JOINT)
    expect(violation()).toContain('RECFG-3')
  })

  it('commits the reconfiguration by the new voters alone', () => {
    const { violation } = proposedWith(withPremises(asking(['BCAST-5.quorum'], newAlone)), 3, 4, 5)
    expectViolation(violation(), 'commit', mentioning('server 3', '1:2', /\[[345, ]+\]/), ...JOINT)
  })

  it('commits what stands before the reconfiguration by the new voters alone', () => {
    const { network, violation } = atWork(
      withPremises({ 'BCAST-5.quorum': (_, isIn) => NEW_VOTERS.filter(isIn).length > 1 }),
    )
    network.autoSync = false
    network.submit(LEADER, 'b')
    reconfigure(network, LEADER, NEW_VOTERS, 'r')
    settleWith(network, 4, 5)
    expectViolation(violation(), 'commit', mentioning('server 3', '1:2', /\[[45], [45]\]/), '{1, 2, 3} 0:0')
  })

  it('steps over the border: it commits what comes after by those who were asked before', () => {
    const { network, violation } = atWork(withPremises(deafToTheNew(() => [OLD])))
    aroundTheBorder(network)
    for (const [id, count] of [
      [1, 5],
      [4, 3],
    ] as const)
      network.sync(id, count)
    network.settle().sync(LEADER)
    expectViolation(violation(), 'commit', mentioning('server 3', '1:6', /\[[13], [13]\]/), '{3, 4, 5} 1:4')
  })

  it('goes on to ask the old voters once the new ones decide', () => {
    const { network, violation } = atWork(
      withPremises(deafToTheNew((systems) => (systems.length === 1 ? [OLD] : systems))),
    )
    reconfigure(network, LEADER, NEW_VOTERS, 'r')
    network.settle()
    expect(violation()).toBeUndefined()
    network.submit(LEADER, 'b')
    settleWith(network, 1, 2)
    expectViolation(violation(), 'commit', mentioning('server 3', '1:3', /\[[12], [12]\]/), '{3, 4, 5} 1:2')
  })

  it('proposes a second reconfiguration while one is pending', () => {
    const { network, violation } = proposedWith(withPremises({ 'RECFG-1.single': () => true }), 3)
    reconfigure(network, LEADER, [1, 2, 3, 4], 's')
    expectViolation(violation(), 'RECFG-1', mentioning('server 3', '1:3', '1:2'))
  })

  it('starts an epoch with the old voters alone when it finds a pending reconfiguration', () => {
    const premises = asking(['ELEC-5.quorum', 'DISC-2.quorum', 'DISC-5.quorum'], oldAlone)
    const { network, violation } = proposedWith(withPremises(premises), 1, 2)
    network.crash(LEADER).crash(4).crash(5).elect()
    expectViolation(violation(), 'startEpoch', mentioning('server 2', 'epoch 2', /\[[12], [12]\]/), ...JOINT)
    expect(violation()).toContain('RECFG-6')
  })

  it('is established by the old voters alone when it finds a pending reconfiguration', () => {
    const { network, violation } = proposedWith(withPremises(asking(['SYNC-3.quorum'], oldAlone)), 1, 2)
    network.crash(LEADER)
    // One of the two new voters promises the epoch, and then it falls: it adopts nothing.
    network.observe = (id, node, effect) => {
      if (id === 4 && effect.kind === 'Persist' && effect.durable.kind === 'CurrentEpoch') node.isUp = false
    }
    network.elect()
    expectViolation(violation(), 'establish', mentioning('server 5', 'epoch 2', /\[[125, ]+\]/), ...JOINT)
  })

  it('starts an epoch with the old voters although the new ones are committed', () => {
    const { network, violation } = atWork()
    reconfigure(network, LEADER, NEW_VOTERS, 'r')
    network.settle()
    for (const id of network.nodes.keys()) network.crash(id)
    // What the disk knows of configurations is lost, though it is only of the voters and nothing of the log.
    for (const id of FIRST_VOTERS) forget(network, id)
    network.start(...FIRST_VOTERS).elect()
    expectViolation(violation(), 'startEpoch', mentioning('server 3', 'epoch 2'), '{3, 4, 5} 1:2')
  })

  /** RECFG-4 broken: the log without its configurations. */
  const forget = (network: Network, id: ServerId): void => {
    const node = network.node(id)
    const { configuration: _, ...disk } = node.disk
    const entries = Sequences.toArray(disk.entries).map(({ zxid, transaction }) => ({ zxid, transaction }))
    node.disk = { ...disk, entries: Sequences.fromArray(entries) }
  }

  it.each([
    ['old', oldAlone],
    ['new', newAlone],
  ])('that asks the %s voters alone is found in random runs', (_, choose) => {
    const using = withPremises(asking(['BCAST-5.quorum'], choose))
    const found = SEEDS.flatMap((seed) => randomRun(seed, 2000, { rules: using }).violation ?? [])
    expect(found.some((violation) => violation.startsWith('commit: '))).toBe(true)
  })
})

describe('a planted fault: a server goes by a configuration', () => {
  /** The refinement checker sees what the core would be if it took that for committed. */
  const goingBy =
    (choose: (peer: Peer<unknown>) => Configuration): Observe<unknown> =>
    (host) => {
      const checker = refinement()(host)
      const taken = (peer: Peer<unknown>): Peer<unknown> => {
        const { configuration } = peer
        const committed = choose(peer)
        return committed === configuration.committed
          ? peer
          : { ...peer, configuration: { ...configuration, committed } }
      }
      return {
        ...checker,
        stepped: (server, before, after, what) => {
          checker.stepped(server, taken(before), taken(after), what)
        },
      }
    }
  const running = (observe: Observe<unknown>): string | undefined => {
    const { network, violation } = atWork(rules, observe)
    reconfigure(network, LEADER, NEW_VOTERS, 'r')
    network.settle()
    return violation()
  }
  const renamed = (version: Zxid, voters: readonly ServerId[]) => {
    const wrong = { ...ensembleOf(voters), version }
    return ({ configuration: { committed } }: Peer<unknown>): Configuration =>
      Zxids.equals(committed.version, Zxids.ZERO) ? committed : wrong
  }

  it('that is proposed only', () => {
    expect(running(goingBy(({ configuration }) => configuration.committed))).toBeUndefined()
    expectViolation(
      running(goingBy(({ configuration }) => configuration.lastSeen)),
      'RECFG-5',
      /server \d/,
      '{1, 2, 3} 1:0',
    )
    const seenLater = goingBy(({ configuration: { committed, lastSeen } }) =>
      lastSeen.version.counter === 0 ? committed : lastSeen,
    )
    expectViolation(running(seenLater), 'RECFG-5', mentioning('server 3'), '{3, 4, 5} 1:2')
  })

  it.each([
    ['with a version that no epoch has given', Zxids.newLeaderZxid(7), FIRST_VOTERS],
    ['with other members than the first', Zxids.newLeaderZxid(1), NEW_VOTERS],
  ])('%s', (_, version, voters) => {
    expect(running(goingBy(renamed(version, voters)))).toMatch(/^RECFG-5: /)
  })
})
