/**
 * The ensemble that is explored: a state is a row of numbers (layout.ts), and here is all that they stand for. What may happen in
 * a state stands in actions.ts.
 */
import type { Rules } from '../../../src/core/rules.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Abstraction, Projection } from './abstraction.js'
import { makeAbstraction } from './abstraction.js'
import type { Bounds } from './bounds.js'
import { isReconfigured, membersOf, serversOf, votersOf } from './bounds.js'
import type { Spending } from './spending.js'
import { used } from './spending.js'
import type { Channels } from './channels.js'
import { makeChannels } from './channels.js'
import { candidatesOf } from './configurations.js'
import type { State } from '../engine/system.js'
import type { Events } from './events.js'
import { makeEvents } from './events.js'
import { fast } from './fast-election.js'
import type { CoreProgram, Grain } from './grain.js'
import type { PackedTransition } from './transition.js'
import type { Interner } from '../engine/intern.js'
import { makeInterner } from '../engine/intern.js'
import type { Layout } from './layout.js'
import { layoutOf } from './layout.js'
import type { EnabledActions } from './enabled.js'
import { readEnabledActions } from './enabled.js'
import type { Network } from './network.js'
import { makeNetwork } from './network.js'
import type { Violation } from '../../refinement/violation.js'
import { oracle } from './oracle.js'
import type { Pairs } from '../engine/pairs.js'
import { makePairs } from '../engine/pairs.js'
import type { Reductions } from '../reductions.js'
import type { NodeState } from './node-state.js'
import { nodeText, wholeNodeText } from './node-state.js'
import type { CheckPremise, Classify, KnownSteps } from './known-steps.js'
import { makeSteps } from './known-steps.js'

// --- model

export interface Setting {
  readonly bounds: Bounds
  readonly rules: Rules
  readonly reductions: Reductions
  /** Instead of the step of the core. */
  readonly program?: CoreProgram
}

/** Where reductions take part; the system itself knows none of them. */
export interface Hooks {
  /** Asked of each step of a server, once. */
  readonly classify: Classify | undefined
  readonly checkPremise: CheckPremise | undefined
  readonly projection: Projection | undefined
  /** After each transition, in `next`: what is taken together with it, and what is left out of the state. */
  readonly reduce: (ensemble: Ensemble) => Violation | undefined
}

export interface Ensemble {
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
  readonly steps: KnownSteps
  readonly abstraction: Abstraction
  /** Number of the abstract state after the steps; −1 − n for the violation n. Each is computed once. */
  readonly abstractSteps: Pairs
  readonly violations: Violation[]
  readonly reduce: Hooks['reduce']
  /** The state after a transition, while it is being made. */
  readonly next: State
  /** What the transition is made of, if somebody wants to know. */
  readonly taken: PackedTransition[]
  isRecording: boolean
}

// --- constructors

export const makeEnsemble = ({ bounds, rules, reductions, program }: Setting, hooks: Hooks): Ensemble => {
  const ofCore = bounds.elections === undefined ? oracle : fast
  const grain: Grain = program === undefined ? ofCore : { ...ofCore, step: program }
  const { hasElections } = grain
  const servers = serversOf(bounds)
  const isChanging = isReconfigured(bounds)
  const configs = servers.map((self) =>
    grain.configurationOf(
      rules,
      self,
      membersOf(bounds),
      votersOf(bounds),
      bounds.window,
      isChanging ? 'Enabled' : 'Disabled',
    ),
  )
  const layout = layoutOf(servers, hasElections)
  const textOfNode = isChanging ? wholeNodeText : nodeText
  const abstraction = makeAbstraction(bounds, hooks.projection)
  const nodes = makeInterner<NodeState>(textOfNode)
  const channels = makeChannels()
  const { classify, checkPremise } = hooks
  const steps = makeSteps({ configs, nodes, channels, layout, grain, textOfNode, classify, checkPremise })

  const known: EnabledActions[] = []
  const candidates = isChanging ? candidatesOf(bounds) : []
  const enabledAt = (node: number): EnabledActions => {
    const found = known[node]
    if (found !== undefined) return found
    const state = nodes.valueOf(node)
    const config = isChanging ? configs[state.peer.self - 1] : undefined
    const fresh = readEnabledActions(rules, state, reductions, config && { config, candidates })
    known[node] = fresh
    return fresh
  }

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
    abstractSteps: makePairs(),
    violations: [],
    reduce: hooks.reduce,
    next: new Int32Array(layout.width),
    taken: [],
    isRecording: false,
  }
}

/** All servers have started, and have never run before. */
export const initialState = ({ servers, layout, abstraction, steps, network }: Ensemble): State => {
  const state = new Int32Array(layout.width)
  state[layout.abstract] = abstraction.initial
  for (const server of servers) {
    const { node, sent, cost } = steps.start(server)
    state[server - 1] = node
    state[layout.budget] = (state[layout.budget] ?? 0) + cost
    for (const one of sent) network.send(state, one)
  }
  return state
}

// --- operations

export const isLeft = ({ layout, bounds }: Ensemble, state: State, what: Exclude<Spending, 'elections'>): boolean =>
  used(state[layout.budget] ?? 0, what) < (bounds[what] ?? 0)

/** The event at the server, in `next`. */
export const take = (ensemble: Ensemble, server: ServerId, event: number): Violation | undefined => {
  const { next, layout, network } = ensemble
  const known = ensemble.steps.take(next[server - 1] ?? 0, event)
  if (known.violation !== undefined) return known.violation
  const after = abstractAfter(ensemble, next[layout.abstract] ?? 0, known.steps)
  if (after < 0) return ensemble.violations[-1 - after]
  next[server - 1] = known.node
  next[layout.abstract] = after
  next[layout.budget] = (next[layout.budget] ?? 0) + known.cost
  for (const one of known.sent) network.send(next, one)
  return undefined
}

/** −1 stands for what is not known yet in the table, so what is below 0 is one lower there. */
const abstractAfter = (
  { abstractSteps, abstraction, steps, violations }: Ensemble,
  state: number,
  list: number,
): number => {
  if (list === 0) return state
  const known = abstractSteps.get(state, list)
  if (known !== -1) return known < -1 ? known + 1 : known
  const fresh = abstraction.after(state, steps.listOf(list))
  const number = typeof fresh === 'number' ? fresh : -violations.push(fresh)
  abstractSteps.set(state, list, number < 0 ? number - 1 : number)
  return number
}
