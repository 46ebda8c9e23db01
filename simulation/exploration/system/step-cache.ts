/**
 * Memoizes server steps and their abstract successors.
 *
 * A `node` is a server's state, or the id of that state. A step's *observations* determine how it changes the
 * *abstract* state, which is the state of the specification. A *stuttering* step leaves that state unchanged.
 */
import type { CoreConfig } from '../../../src/core/config.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Violation } from '../../refinement/violation.js'
import type { Interner } from '../engine/intern.js'
import { makeInterner, serialize } from '../engine/intern.js'
import { makePairMap } from '../engine/pair-map.js'
import type { ObservedStep, Release } from './finite-system.js'
import type { NodeState } from './node-state.js'
import type { LocalEvent, LocalStep } from './node-step.js'
import { startNode, takeStep } from './node-step.js'
import type { Semantics } from './semantics.js'

/** A server step that is computed for the first time. */
export interface FreshStep {
  readonly config: CoreConfig
  /** The state before the step and the event. Absent for the first start of a server. */
  readonly cause?: { readonly node: NodeState; readonly event: LocalEvent; readonly isUnchanged: boolean }
  readonly result: LocalStep
  /** The id of the server state after the step. */
  readonly node: number
  /** The id of the step's observations, or 0 for a stuttering step. */
  readonly observed: number
}

export interface StepCacheOptions<Step> {
  /** Indexed by server id minus 1. */
  readonly configs: readonly CoreConfig[]
  readonly semantics: Semantics
  readonly textOfNode: (node: NodeState) => string
  /** Returns the connections that a server stops using in a step. */
  readonly releasesOf: (before: NodeState, after: NodeState) => readonly Release[]
  /** Returns what the cache keeps of a step. */
  readonly summarize: (step: FreshStep) => Step
  /** Returns the id of the abstract state after a step, or the violation. */
  readonly applyStep: (state: number, step: ObservedStep) => number | Violation
}

export interface StepCache<Step> {
  readonly nodes: Interner<NodeState>
  readonly internEvent: (event: LocalEvent) => number
  /** Returns the step that starts a server with an empty disk. */
  readonly start: (server: ServerId) => Step
  readonly take: (node: number, event: number) => Step
  /** Like `applyStep`, but takes the id of the observations. */
  readonly abstractSuccessor: (state: number, observed: number) => number | Violation
}

/** Creates an empty cache that computes each step on first use. */
export const makeStepCache = <Step>(options: StepCacheOptions<Step>): StepCache<Step> => {
  const { configs, semantics, textOfNode, releasesOf, summarize, applyStep } = options
  const nodes = makeInterner(textOfNode)
  const events = makeInterner<LocalEvent>(serialize)
  const observedSteps = makeInterner<ObservedStep>((step) => JSON.stringify(step))
  const stuttering = observedSteps.intern({ server: 0, observations: [], releases: [] })
  const steps: Step[] = []
  // (node, event) → index in `steps`, and (abstract state, observations) → next abstract state. A miss gives −1.
  const [stepIndices, successors] = [makePairMap(), makePairMap()]

  const configOf = (server: ServerId): CoreConfig => {
    const config = configs[server - 1]
    if (config === undefined) throw new RangeError(`server ${server} is not in the model`)
    return config
  }
  /** Assigns ids to the step's resulting server state and to its observations. */
  const intern = (config: CoreConfig, result: LocalStep, releases: readonly Release[] = []): FreshStep => {
    const { node, observations } = result
    const isStuttering = observations.length === 0 && releases.length === 0
    const observed = isStuttering ? stuttering : observedSteps.intern({ server: config.self, observations, releases })
    return { config, result, node: nodes.intern(node), observed }
  }
  /** Runs the event on the server state with this id, and returns the summary to cache. */
  const compute = (id: number, event: LocalEvent): Step => {
    const node = nodes.valueOf(id)
    const config = configOf(node.peer.self)
    const result = takeStep(config, node, event, semantics)
    const step = intern(config, result, releasesOf(node, result.node))
    return summarize({ ...step, cause: { node, event, isUnchanged: step.node === id } })
  }

  return {
    nodes,
    internEvent: events.intern,
    start: (server) => summarize(intern(configOf(server), startNode(configOf(server), semantics))),
    take: (node, event) => {
      const cached = steps[stepIndices.get(node, event)]
      if (cached !== undefined) return cached
      const fresh = compute(node, events.valueOf(event))
      stepIndices.set(node, event, steps.push(fresh) - 1)
      return fresh
    },
    abstractSuccessor: (state, observed) => {
      const cached = observed === stuttering ? state : successors.get(state, observed)
      if (cached >= 0) return cached
      // A violation ends the search, so it need not be cached.
      const fresh = applyStep(state, observedSteps.valueOf(observed))
      if (typeof fresh === 'number') successors.set(state, observed, fresh)
      return fresh
    },
  }
}
