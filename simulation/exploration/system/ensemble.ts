/**
 * The model of the ensemble. A state is a vector of ids (layout.ts) that refer to the tables created here. The
 * transition relation is in actions.ts.
 *
 * A `node` is the id of one server's state, including its disk. The *abstract state* is the matching state of the
 * specification. The *budget* counts the bounded actions taken so far, such as timeouts and restarts.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Abstraction, Projection } from './abstraction.js'
import { makeAbstraction } from './abstraction.js'
import type { Bounds } from './bounds.js'
import { hasReconfigurations, membersOf, serversOf, systemFor, votersOf } from './bounds.js'
import type { BudgetCounter } from './budget-counters.js'
import { unitOf, usageOf } from './budget-counters.js'
import type { Channels } from './channels.js'
import { makeChannels } from './channels.js'
import { candidatesOf } from './configurations.js'
import type { State } from '../engine/transition-system.js'
import type { Events } from './events.js'
import { makeEvents } from './events.js'
import { fastElection } from './fast-election.js'
import type { CoreConfig } from '../../../src/core/config.js'
import type { Fault } from '../../bugs/fault.js'
import type { Semantics } from './semantics.js'
import type { PackedTransition } from './transition.js'
import type { Interner } from '../engine/intern.js'
import type { Layout } from './layout.js'
import { layoutOf } from './layout.js'
import { makeLedger } from './ledger.js'
import type { EnabledActions } from './enabled.js'
import { readEnabledActions } from './enabled.js'
import type { Network, NetworkOperation } from './network.js'
import { makeNetwork, operationOf, timerOperationOf } from './network.js'
import type { Violation } from '../../refinement/violation.js'
import { oracle } from './oracle.js'
import type { Reductions } from '../reductions.js'
import type { NodeState } from './node-state.js'
import { serializeNode, serializeNodeWithConfiguration } from './node-state.js'
import { noAbstraction, serializeTimedNode, timed } from './timed.js'
import type { FreshStep, StepCache } from './step-cache.js'
import { makeStepCache } from './step-cache.js'

export interface ModelOptions extends Fault {
  readonly bounds: Bounds
  readonly reductions: Reductions
}

/** The effect of one server step on the global state. */
export interface CachedStep extends Pick<FreshStep, 'node' | 'observed'> {
  readonly sent: readonly NetworkOperation[]
  /** The amount to add to the used budget: one election if the step starts a real election, otherwise 0. */
  readonly cost: number
  readonly violation: Violation | undefined
  /** Whether the step changes only in-memory state that is discarded when the role ends. */
  readonly isInvisible: boolean
  /** Whether the step is a sync whose timing is observable only through the messages that it triggers. */
  readonly isEagerSync: boolean
}

/** Classifies a step for partial-order reduction. */
export type Classify = (
  step: NonNullable<FreshStep['cause']> &
    Pick<FreshStep, 'config' | 'result'> & {
      readonly semantics: Semantics
      readonly textOfNode: (node: NodeState) => string
    },
) => Pick<CachedStep, 'isInvisible' | 'isEagerSync'>

/** Checks, in one server state, the assumptions that the reductions make about the core (side-conditions.ts). */
export type SideConditionCheck = (config: CoreConfig, node: NodeState, semantics: Semantics) => Violation | undefined

/** Extension points through which the reductions modify the model. */
export interface Hooks {
  /** Decides whether partial-order reduction may take a server step at once. Called once per distinct step. */
  readonly classify: Classify | undefined
  readonly checkSideConditions: SideConditionCheck | undefined
  readonly projection: Projection | undefined
  /** Called after each transition. In `next`, takes the steps whose order does not matter and drops unused state. */
  readonly reduce: (ensemble: EnsembleModel) => Violation | undefined
}

export interface EnsembleModel {
  readonly bounds: Bounds
  readonly servers: readonly ServerId[]
  readonly hasElections: boolean
  readonly reductions: Reductions
  readonly layout: Layout
  readonly nodes: Interner<NodeState>
  readonly enabledAt: (node: number) => EnabledActions
  readonly channels: Channels
  readonly network: Network
  readonly events: Events
  readonly steps: StepCache<CachedStep>
  readonly abstraction: Abstraction
  readonly reduce: Hooks['reduce']
  /** A buffer for the successor state under construction. */
  readonly next: State
  /** The steps merged into the current transition. Filled only while `isRecording` is true. */
  readonly taken: PackedTransition[]
  isRecording: boolean
}

/** Creates the tables, caches and buffers for one exploration. */
export const makeEnsembleModel = (options: ModelOptions, hooks: Hooks): EnsembleModel => {
  const { bounds, reductions } = options
  const semantics = semanticsOf(options)
  const { hasElections } = semantics
  const servers = serversOf(bounds)
  const configs = configsOf(options, semantics)
  const layout = layoutOf(servers, semantics)
  const { textOfNode, abstraction } = encodingOf(bounds, hooks.projection)
  const channels = makeChannels()
  const summarize = makeSummarizer(channels, layout, semantics, textOfNode, hooks)
  const releasesOf = hooks.projection?.releasesOf ?? (() => [])
  const { applyStep } = abstraction
  const steps = makeStepCache({ configs, semantics, textOfNode, releasesOf, summarize, applyStep })
  const { nodes } = steps
  const enabledAt = makeEnabledLookup(options, configs, nodes)
  return {
    bounds,
    servers,
    hasElections,
    reductions,
    layout,
    nodes,
    enabledAt,
    channels,
    network: makeNetwork(servers, channels, layout, enabledAt, hasElections),
    events: makeEvents(steps, channels),
    steps,
    abstraction,
    reduce: hooks.reduce,
    next: new Int32Array(layout.width),
    taken: [],
    isRecording: false,
  }
}

/** Returns what a state records for the checked system: the fields of each server, and the abstract state. */
const encodingOf = (
  bounds: Bounds,
  projection: Projection | undefined,
): { readonly textOfNode: (node: NodeState) => string; readonly abstraction: Abstraction } => {
  const system = systemFor(bounds)
  if (system === 'progress') return { textOfNode: serializeTimedNode, abstraction: noAbstraction }
  return {
    textOfNode: hasReconfigurations(bounds) ? serializeNodeWithConfiguration : serializeNode,
    abstraction: system === 'ledger' ? makeLedger() : makeAbstraction(bounds, projection),
  }
}

/** Selects the model of elections and timers that the bounds require. `core` is a step function with a bug. */
const semanticsOf = ({ bounds, core }: ModelOptions): Semantics => {
  const untimed = bounds.elections === undefined ? oracle : fastElection
  const base = systemFor(bounds) === 'progress' ? timed : untimed
  return core === undefined ? base : { ...base, step: core }
}

/** Returns the core's configuration for each server, in id order. */
const configsOf = ({ bounds, rules }: ModelOptions, semantics: Semantics): readonly CoreConfig[] => {
  const reconfiguration = hasReconfigurations(bounds) ? 'Enabled' : 'Disabled'
  return serversOf(bounds).map((self) =>
    semantics.configurationOf(rules, self, membersOf(bounds), votersOf(bounds), bounds.window, reconfiguration),
  )
}

/** Returns a cached lookup of the actions that a server state enables, by the id of that state. */
const makeEnabledLookup = (
  { bounds, rules, reductions }: ModelOptions,
  configs: readonly CoreConfig[],
  nodes: Interner<NodeState>,
): EnsembleModel['enabledAt'] => {
  const isReconfigurable = hasReconfigurations(bounds)
  const candidates = isReconfigurable ? candidatesOf(bounds) : []
  const compute = (node: NodeState): EnabledActions => {
    // The server's configuration is needed only to list the reconfigurations that it may propose.
    const config = isReconfigurable ? configs[node.peer.self - 1] : undefined
    return readEnabledActions(rules, node, reductions, config && { config, candidates })
  }
  const cache: EnabledActions[] = []
  return (id) => (cache[id] ??= compute(nodes.valueOf(id)))
}

/**
 * Returns the function that converts a newly computed server step into its cached form. It translates the outputs into
 * channel operations, and determines whether a reduction may take the step at once. It also checks the assumptions of
 * the reductions, once per server state.
 */
const makeSummarizer = (
  channels: Channels,
  layout: Layout,
  semantics: Semantics,
  textOfNode: (node: NodeState) => string,
  { classify, checkSideConditions }: Hooks,
): ((step: FreshStep) => CachedStep) => {
  /** The result of the side-condition check, by server state id. */
  const checked = new Map<number, Violation | undefined>()
  return ({ config, cause, result, node, observed }) => {
    if (checkSideConditions !== undefined && result.violation === undefined && !checked.has(node))
      checked.set(node, checkSideConditions(config, result.node, semantics))
    // `cause` is the previous state and the event. The first start of a server has none.
    const classification = cause && classify?.({ ...cause, config, result, semantics, textOfNode })
    return {
      node,
      observed,
      sent: [
        ...result.outputs.map((output) => operationOf(channels, layout, config.self, output)),
        ...(semantics.hasDeadlines ? result.timers.map((effect) => timerOperationOf(layout, config.self, effect)) : []),
      ],
      cost: semantics.hasElections && !semantics.hasDeadlines && result.isElection ? unitOf.elections : 0,
      violation: result.violation ?? checked.get(node),
      isInvisible: classification?.isInvisible ?? false,
      isEagerSync: classification?.isEagerSync ?? false,
    }
  }
}

/** Returns the state in which every server has just started with an empty disk. */
export const initialState = ({ servers, layout, abstraction, steps, network }: EnsembleModel): State => {
  const state = new Int32Array(layout.width)
  state[layout.abstract] = abstraction.initial
  for (const server of servers) {
    const { node, sent, cost } = steps.start(server)
    state[server - 1] = node
    state[layout.budget] = (state[layout.budget] ?? 0) + cost
    for (const operation of sent) network.send(state, operation)
  }
  return state
}

/** Returns true if the state has not yet reached the given bound. */
export const hasBudget = (
  { layout, bounds }: EnsembleModel,
  state: State,
  counter: Exclude<BudgetCounter, 'elections'>,
): boolean => usageOf(state[layout.budget] ?? 0, counter) < (bounds[counter] ?? 0)

/**
 * Applies an event to a server in `ensemble.next`, the successor state under construction. Updates the server, the
 * abstract state, the budget and the channels. Returns the violation, if any.
 */
export const applyEvent = (ensemble: EnsembleModel, server: ServerId, event: number): Violation | undefined => {
  const { next, layout, network } = ensemble
  const cached = ensemble.steps.take(next[server - 1] ?? 0, event)
  if (cached.violation !== undefined) return cached.violation
  const after = ensemble.steps.abstractSuccessor(next[layout.abstract] ?? 0, cached.observed)
  // `after` is either the id of the next abstract state or a violation.
  if (typeof after !== 'number') return after
  next[server - 1] = cached.node
  next[layout.abstract] = after
  next[layout.budget] = (next[layout.budget] ?? 0) + cached.cost
  for (const operation of cached.sent) network.send(next, operation)
  return undefined
}
