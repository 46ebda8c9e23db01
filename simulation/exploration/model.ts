/**
 * Combines the ensemble, the refinement check and the reductions into a transition system for the engine.
 *
 * A *reduction* omits states or transitions without changing the verdict (reductions.ts). `images` is a permutation of
 * server ids: server n becomes `images[n - 1]`.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { CheckedSystem } from './system/bounds.js'
import { hasReconfigurations, systemFor } from './system/bounds.js'
import { symmetrySetsOf } from './system/configurations.js'
import { dropDeadNotifications } from './reductions/dead-notifications.js'
import { makeSideConditionCheck } from './reductions/side-conditions.js'
import type { State, TransitionSystem } from './engine/transition-system.js'
import type { EnsembleModel, ModelOptions } from './system/ensemble.js'
import { initialState, makeEnsembleModel } from './system/ensemble.js'
import { deadVariables } from './reductions/dead-variables.js'
import type { Transition } from './system/transition.js'
import { permuteTransition, unpackTransition } from './system/transition.js'
import { successors } from './system/actions.js'
import type { Violation } from '../refinement/violation.js'
import type { Reductions } from './reductions.js'
import { withoutSymmetry } from './reductions.js'
import { permuteNode, permuteItem, permuteNodeWithConfigurations } from './system/permutation.js'
import { classify, takeInvisibleSteps } from './reductions/partial-order.js'
import type { NodeState } from './system/node-state.js'
import type { Permuters, Canonicalizer } from './reductions/symmetry.js'
import { makeHash, symmetryCanonicalizer, identityCanonicalizer } from './reductions/symmetry.js'

export interface Model extends TransitionSystem<Transition, Violation> {
  readonly nodeStateOf: (state: State, server: ServerId) => NodeState
  /** Serializes the abstract state. The results are comparable across models. */
  readonly abstractTextOf: (state: State) => string
  /** Returns the numbers of distinct server states, abstract states and channel contents. */
  readonly counts: () => Readonly<Record<'servers' | 'abstract' | 'channels', number>>
}

/** Creates the transition system for the given bounds and rules. Votes and disk damage disable symmetry reduction. */
export const makeModel = (setting: ModelOptions): Model => {
  const isSymmetric = setting.bounds.elections === undefined && setting.bounds.damaged === undefined
  const reductions = isSymmetric ? setting.reductions : withoutSymmetry(setting.reductions)
  const ensemble = makeEnsembleModel({ ...setting, reductions }, hooksOf(reductions, systemFor(setting.bounds)))
  const { layout, channels, nodes, abstraction } = ensemble
  const { canonicalize, imagesOf } = canonicalizerOf(ensemble)
  return {
    width: layout.width,
    initial: initialState(ensemble),
    successors: (state, visit) => successors(ensemble, state, visit),
    transitionsFrom: (state) => transitionsOf(ensemble, (visit) => successors(ensemble, state, visit)),
    budgetOf: (state) => state[layout.budget] ?? 0,
    canonicalize,
    permute: (transition, permutation) => permuteTransition(transition, imagesOf(permutation)),
    nodeStateOf: (state, server) => nodes.valueOf(state[server - 1] ?? 0),
    abstractTextOf: (state) => abstraction.textOf(state[layout.abstract] ?? 0),
    counts: () => ({ servers: nodes.size(), abstract: abstraction.size(), channels: channels.contents.size() }),
  }
}

/** Returns the callbacks through which the ensemble model applies the enabled reductions. */
const hooksOf = (reductions: Reductions, system: CheckedSystem): Parameters<typeof makeEnsembleModel>[1] => ({
  // Marks the steps that may run at once, because their order does not matter (partial-order.ts).
  classify: reductions.invisibleArrivalsFirst || reductions.syncsAtOnce ? classify : undefined,
  // Checks the assumptions that the reductions make about the core.
  checkSideConditions: makeSideConditionCheck(reductions),
  // Removes the abstract facts that no future step reads.
  projection: reductions.deadVariableProjection ? deadVariables[system] : undefined,
  // Runs after each transition. Takes the marked steps, then drops the notifications that can have no effect.
  reduce: (ensemble) => {
    const violation = takeInvisibleSteps(ensemble)
    if (violation === undefined) dropDeadNotifications(ensemble)
    return violation
  },
})

/**
 * Returns, for each successor that `expand` visits, the transitions that lead to it. A successor can take several,
 * because reductions merge steps. The search itself does not record transitions, so this repeats the expansion with
 * recording on.
 */
export const transitionsOf = (
  ensemble: EnsembleModel,
  expand: (visit: () => void) => void,
): readonly (readonly Transition[])[] => {
  const { channels, events, taken } = ensemble
  const found: (readonly Transition[])[] = []
  ensemble.isRecording = true
  const record = (): void => {
    found.push(taken.map((packed) => unpackTransition(packed, channels.itemOf, events.configurationOf)))
  }
  expand(record)
  ensemble.isRecording = false
  return found
}

/** Returns the function that maps each state to one representative of all states that differ only by server ids. */
const canonicalizerOf = ({
  bounds,
  servers,
  reductions,
  layout,
  nodes,
  channels,
  abstraction,
}: EnsembleModel): Canonicalizer => {
  const hash = makeHash(layout, nodes, channels, abstraction)
  if (!reductions.symmetry) return identityCanonicalizer(servers, hash)
  // Messages contain server ids only with reconfiguration. Otherwise the channel contents need no renumbering.
  const permuters: Permuters = hasReconfigurations(bounds)
    ? {
        node: permuteNodeWithConfigurations,
        channel: (channel, images) => channels.map(channel, (item) => permuteItem(item, images)),
      }
    : { node: permuteNode, channel: undefined }
  return symmetryCanonicalizer(symmetrySetsOf(bounds), layout, nodes, abstraction, hash, permuters)
}
