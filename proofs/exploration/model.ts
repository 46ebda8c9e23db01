/** The explored ensemble as a system for the engine: the real core, each step checked against the abstract system, with its reductions. */
import type { ServerId } from '../../src/core/configuration.js'
import { isReconfigured } from './system/bounds.js'
import { groupsOf } from './system/configurations.js'
import { dropDeadNotifications } from './reductions/dead-notifications.js'
import { checkPremises } from './reductions/premises.js'
import type { State, System } from './engine/system.js'
import type { Ensemble, Setting } from './system/ensemble.js'
import { initialState, makeEnsemble } from './system/ensemble.js'
import { deadVariables } from './reductions/dead-variables.js'
import type { Transition } from './system/transition.js'
import { renamedTransition, unpackedTransition } from './system/transition.js'
import { successors } from './system/actions.js'
import type { Violation } from '../refinement/violation.js'
import type { Reductions } from './reductions.js'
import { withElections } from './reductions.js'
import { renamed, renamedItem, renamedWithConfigurations } from './system/renaming.js'
import { classify, takeInvisibleSteps } from './reductions/partial-order.js'
import type { NodeState } from './system/node-state.js'
import type { Names, Representation } from './reductions/symmetry.js'
import { makeHash, representAlike, representItself } from './reductions/symmetry.js'

export interface Model extends System<Transition, Violation> {
  readonly nodeStateOf: (state: State, server: ServerId) => NodeState
  /** Equal for equal abstract states, also across models. */
  readonly abstractTextOf: (state: State) => string
  /** Different servers with their disks, abstract states, and contents of channels. */
  readonly counts: () => Readonly<Record<'servers' | 'abstract' | 'channels', number>>
}

export const makeModel = (setting: Setting): Model => {
  const reductions = setting.bounds.elections === undefined ? setting.reductions : withElections(setting.reductions)
  const ensemble = makeEnsemble({ ...setting, reductions }, hooksOf(reductions))
  const { layout, channels, nodes, abstraction } = ensemble
  const { represent, imagesOf } = representationOf(ensemble)
  return {
    width: layout.width,
    initial: initialState(ensemble),
    successors: (state, visit) => successors(ensemble, state, visit),
    transitionsFrom: (state) => transitionsFrom(ensemble, state),
    budgetOf: (state) => state[layout.budget] ?? 0,
    represent,
    renamed: (transition, renaming) => renamedTransition(transition, imagesOf(renaming)),
    nodeStateOf: (state, server) => nodes.valueOf(state[server - 1] ?? 0),
    abstractTextOf: (state) => abstraction.textOf(state[layout.abstract] ?? 0),
    counts: () => ({ servers: nodes.size(), abstract: abstraction.size(), channels: channels.contents.size() }),
  }
}

const hooksOf = (reductions: Reductions): Parameters<typeof makeEnsemble>[1] => ({
  classify: reductions.invisibleArrivalsFirst || reductions.syncsAtOnce ? classify : undefined,
  checkPremise: checkPremises(reductions),
  projection: reductions.deadVariableProjection ? deadVariables : undefined,
  reduce: (ensemble) => {
    const violation = takeInvisibleSteps(ensemble)
    if (violation === undefined) dropDeadNotifications(ensemble)
    return violation
  },
})

const transitionsFrom = (ensemble: Ensemble, state: State): readonly (readonly Transition[])[] => {
  const { channels, events, taken } = ensemble
  const found: (readonly Transition[])[] = []
  ensemble.isRecording = true
  const note = (): void => {
    found.push(taken.map((one) => unpackedTransition(one, channels.itemOf, events.configurationOf)))
  }
  successors(ensemble, state, note)
  ensemble.isRecording = false
  return found
}

const representationOf = ({
  bounds,
  servers,
  reductions,
  layout,
  nodes,
  channels,
  abstraction,
}: Ensemble): Representation => {
  const hash = makeHash(layout, nodes, channels, abstraction)
  if (!reductions.symmetry) return representItself(servers, hash)
  const names: Names = isReconfigured(bounds)
    ? {
        node: renamedWithConfigurations,
        channel: (channel, images) => channels.map(channel, (item) => renamedItem(item, images)),
      }
    : { node: renamed, channel: undefined }
  return representAlike(groupsOf(bounds), layout, nodes, abstraction, hash, names)
}
