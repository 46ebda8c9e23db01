/**
 * The specification for exploration: the protocol (spec/protocol), or the abstract system (spec/zab.ts) with
 * reconfiguration. Its servers, quorums, epochs and zxids are all created in advance, so that a search can encode its
 * state and switch between states.
 *
 * The *universe* is the set of those values. An *observation* is a fact about a real server's step, which maps to
 * actions of the specification (refinement/mapping.ts).
 */
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { Epoch } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import { compileSystem } from '../../../spec/logic/perform.js'
import { sizeOf } from '../../../spec/logic/structure.js'
import type { System } from '../../../spec/logic/system.js'
import { protocol } from '../../../spec/protocol/system.js'
import { zab } from '../../../spec/zab.js'
import type { AbstractSystem } from '../../refinement/abstract-system.js'
import { makeAbstractSystem } from '../../refinement/abstract-system.js'
import { makeConfigurationTracker } from '../../refinement/configuration-tracker.js'
import type { Observation } from '../../refinement/mapping.js'
import { abstractMapping, applyObservation } from '../../refinement/mapping.js'
import { monitorFor, violationOfStatement } from '../../refinement/monitors.js'
import { protocolMapping } from '../../refinement/protocol-mapping.js'
import type { Universe } from '../../refinement/universe.js'
import { makeUniverse } from '../../refinement/universe.js'
import type { Violation } from '../../refinement/violation.js'
import type { Bounds } from './bounds.js'
import { hasReconfigurations, serversOf, votersOf } from './bounds.js'
import { candidatesOf, configurationWith, initialConfiguration, votersFor } from './configurations.js'

/** A server stops using a connection. This is no action of the protocol, but it makes facts dead. */
export type Release =
  | { readonly kind: 'Learner' }
  | { readonly kind: 'Leader'; readonly learner: ServerId; readonly epoch: Epoch }

/** The observations of one server step. */
export interface ObservedStep {
  readonly server: ServerId
  readonly observations: readonly Observation[]
  readonly releases: readonly Release[]
}

/** Removes the facts that no step after this one reads, in place (reductions/dead-variables.ts). */
export type Projector = (step: ObservedStep) => void

export interface FiniteSystem extends AbstractSystem {
  /**
   * Applies a step to the current state and returns the first violation, if any. With a projector, the state lacks dead
   * facts. The invariant and the properties read such facts, so they are checked only without a projector.
   */
  readonly applyStep: (step: ObservedStep, projector?: Projector) => Violation | undefined
}

/**
 * Returns the specification that fits the bounds, in its initial state. `contents` holds the transaction proposed under
 * each zxid, or 0 if there is none.
 */
export const makeFiniteSystem = (bounds: Bounds): FiniteSystem => {
  const isReconfigurable = hasReconfigurations(bounds)
  const [specification, mapping] = isReconfigurable ? [zab, abstractMapping] : [protocol, protocolMapping]
  const universe = universeWithin(bounds, specification)
  // With reconfiguration, a monitor also checks the invariant and the properties after each action.
  const monitor = isReconfigurable ? monitorFor(zab) : undefined
  // The step in progress. The invariant can be checked only in a full state, which still has its dead facts.
  let current: { readonly isFullState: boolean; violation?: Violation } = { isFullState: true }
  const system: AbstractSystem = makeAbstractSystem({
    // The universe cannot grow, so the reader reports a zxid beyond the bounds as a violation.
    universe: { ...universe, propose: (zxid) => system.reader.transactionOf(zxid) },
    specification: compileSystem(specification),
    isOver: () => current.violation !== undefined,
    onViolation: (violation) => (current.violation = violation),
    onChange: (changes) => {
      const broken = current.isFullState ? monitor?.check(universe.structure, changes) : undefined
      if (broken !== undefined) system.violated(violationOfStatement(broken))
    },
  })
  // One 0 per zxid: nothing is proposed yet.
  system.contents.push(...new Uint8Array(sizeOf(universe.structure, 'transaction')))
  if (isReconfigurable) system.configurations = makeConfigurationTracker(initialConfiguration(bounds), system)

  /** Performs the actions for one server's step, then removes dead facts if there is a projector. */
  const applyStep: FiniteSystem['applyStep'] = (step, projector) => {
    current = { isFullState: projector === undefined }
    // The search switches between states, so rebuild the list of proposed reconfigurations from the current one.
    if (isReconfigurable) loadConfigurations(system)
    for (const observation of step.observations) applyObservation(system, step.server, observation, mapping)
    projector?.(step)
    return current.violation
  }
  return { ...system, applyStep }
}

/** Records which of the proposed transactions are reconfigurations, in the universe and in the tracker. */
const loadConfigurations = ({ contents, universe, configurations }: AbstractSystem): void => {
  const proposed: Configuration[] = []
  const spare = contents.length - 1
  for (let id = 1; id < spare; id += 1) {
    const voters = votersFor(Number(contents[id]))
    const configuration = voters && configurationWith(voters, [], universe.zxidOf(id))
    if (configuration === undefined) universe.configurations?.undefine(id, spare)
    else {
      universe.configurations?.define(id, configuration.quorums)
      proposed.push(configuration)
    }
  }
  configurations?.load(proposed)
}

/** Returns a universe with every server, quorum, epoch and zxid that the bounds allow. */
const universeWithin = (bounds: Bounds, specification: System): Universe => {
  const { leaderships, transactions, reconfigurations = 0 } = bounds
  const quorums = { kind: 'Majority', voters: votersOf(bounds) } as const
  const universe = makeUniverse(serversOf(bounds), quorums, leaderships, Zxids.ZERO, specification)
  // Each attempt to lead uses at most one new epoch. Looking up the highest epoch creates all of them.
  universe.epochOf(leaderships)
  for (let epoch = 1; epoch <= leaderships; epoch += 1)
    for (let counter = 1; counter <= transactions + reconfigurations; counter += 1)
      universe.propose(Zxids.zxid(epoch, counter))
  if (hasReconfigurations(bounds)) {
    addAllQuorums(bounds, universe)
    // Any zxid may propose a configuration, except for a spare one beyond the bounds.
    const spare = universe.propose(Zxids.zxid(leaderships, transactions + reconfigurations + 1))
    for (let id = 1; id < spare; id += 1) universe.configurations?.undefine(id, spare)
  }
  // Discard the list of added elements, because they belong to the initial state.
  universe.takeGrowth()
  return universe
}

/** Adds every quorum that a run with reconfiguration may need, so that a quorum has the same id in all states. */
const addAllQuorums = (bounds: Bounds, { quorumsOf }: Universe): void => {
  const systems = [votersOf(bounds), ...candidatesOf(bounds)].map((voters) => configurationWith(voters).quorums)
  // A lookup creates any missing quorum. Cover single and joint quorums, each with and without an added leader.
  for (const leader of [undefined, ...serversOf(bounds)])
    for (const one of systems) {
      quorumsOf([one], leader)
      for (const other of systems) quorumsOf([one, other], leader)
    }
}
