/**
 * Steps of servers, each computed once however often it is taken: by the numbers of the server and of the event.
 */
import type { CoreConfig } from '../../../src/core/config.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Violation } from '../../refinement/violation.js'
import type { Channels } from './channels.js'
import { unitOf } from './spending.js'
import type { Grain } from './grain.js'
import type { Interner } from '../engine/intern.js'
import { makeInterner, textOf } from '../engine/intern.js'
import type { Layout } from './layout.js'
import type { LocalEvent, LocalStep, Output } from './node-step.js'
import { startNode, takeStep } from './node-step.js'
import type { Sent } from './network.js'
import { makePairs } from '../engine/pairs.js'
import type { NodeState } from './node-state.js'

/** What a step does to a state. */
export interface KnownStep {
  readonly node: number
  readonly sent: readonly Sent[]
  /** What it uses of the budget, whatever it was caused by. */
  readonly cost: number
  /** Number of the list of abstract steps: 0 for none. */
  readonly steps: number
  readonly violation: Violation | undefined
  readonly isInvisible: boolean
  readonly isPrompt: boolean
}

/** What a partial-order reduction wants to know of a step. */
export type Classify = (step: {
  readonly config: CoreConfig
  readonly node: NodeState
  readonly event: LocalEvent
  readonly result: LocalStep
  /** The server is the same after it. */
  readonly isSame: boolean
  readonly grain: Grain
  readonly textOfNode: (node: NodeState) => string
}) => {
  /** Nothing but the memory of the server is changed, and only what it forgets with its role. */
  readonly isInvisible: boolean
  /** Writes become durable, and it makes no difference when, but for what is said then. */
  readonly isPrompt: boolean
}

/** Whether what a reduction rests on holds at a server. */
export type CheckPremise = (config: CoreConfig, node: NodeState, grain: Grain) => Violation | undefined

export interface KnownSteps {
  /** Of a server that has never run. */
  readonly start: (server: ServerId) => KnownStep
  readonly take: (node: number, event: number) => KnownStep
  readonly eventNumber: (event: LocalEvent) => number
  readonly listOf: (number: number) => LocalStep['steps']
}

export interface StepsOptions {
  /** By server. */
  readonly configs: readonly CoreConfig[]
  readonly nodes: Interner<NodeState>
  readonly channels: Channels
  readonly layout: Layout
  readonly grain: Grain
  readonly textOfNode: (node: NodeState) => string
  readonly classify: Classify | undefined
  readonly checkPremise: CheckPremise | undefined
}

export const makeSteps = (options: StepsOptions): KnownSteps => {
  const { configs, nodes, channels, layout, grain, textOfNode, classify, checkPremise } = options
  const events = makeInterner<LocalEvent>(textOf)
  const lists = makeInterner<LocalStep['steps']>((list) => JSON.stringify(list))
  const knowns: KnownStep[] = []
  const numbers = makePairs()
  lists.numberOf([])
  /** What came of the check, by the number of the server. */
  const checked = new Map<number, Violation | undefined>()

  const configOf = (server: ServerId): CoreConfig => {
    const config = configs[server - 1]
    if (config === undefined) throw new RangeError(`there is no server ${server}`)
    return config
  }
  const violationAt = (number: number, node: NodeState): Violation | undefined => {
    if (checkPremise !== undefined && !checked.has(number))
      checked.set(number, checkPremise(configOf(node.peer.self), node, grain))
    return checked.get(number)
  }
  const known = (server: ServerId, result: LocalStep): KnownStep => {
    const number = nodes.numberOf(result.node)
    const violation = result.fatal === undefined ? result.violation : stopped(server, result.fatal)
    return {
      node: number,
      sent: result.outputs.map((output) => sentOf(channels, layout, server, output)),
      cost: grain.hasElections && result.isElection ? unitOf.elections : 0,
      steps: lists.numberOf(result.steps),
      violation: violation ?? violationAt(number, result.node),
      isInvisible: false,
      isPrompt: false,
    }
  }

  const compute = (number: number, event: LocalEvent): KnownStep => {
    const node = nodes.valueOf(number)
    const config = configOf(node.peer.self)
    const result = takeStep(config, node, event, grain)
    const step = known(node.peer.self, result)
    const isSame = step.node === number
    return { ...step, ...classify?.({ config, node, event, result, isSame, grain, textOfNode }) }
  }

  return {
    start: (server) => known(server, startNode(configOf(server), grain)),
    take: (node, event) => {
      const number = numbers.get(node, event)
      const found = knowns[number]
      if (found !== undefined) return found
      const fresh = compute(node, events.valueOf(event))
      numbers.set(node, event, knowns.length)
      knowns.push(fresh)
      return fresh
    },
    eventNumber: events.numberOf,
    listOf: lists.valueOf,
  }
}

// --- how

const stopped = (server: ServerId, reason: string): Violation => ({
  id: 'fatal',
  what: `server ${server} stops for good: ${reason}`,
  clauses: ['SYNC-9', 'RECV-10'],
})

const sentOf = (channels: Channels, layout: Layout, self: ServerId, output: Output): Sent => {
  const { to } = output
  if (output.kind === 'Notify') {
    const place = layout.toVoter(self, to)
    const item = channels.itemNumber({ kind: 'Notification', notification: output.notification })
    return { outgoing: place, incoming: place, kind: 'Notify', item }
  }
  const { toLeader, toLearner } = layout
  const isLearner = output.kind === 'Open' || output.side === 'leader'
  const places = isLearner
    ? { outgoing: toLeader(self, to), incoming: toLearner(self, to) }
    : { outgoing: toLearner(to, self), incoming: toLeader(to, self) }
  switch (output.kind) {
    case 'Open':
      return { ...places, kind: 'Open', item: 0 }
    case 'Send': {
      const item = channels.itemNumber({ kind: 'Message', message: output.message })
      return { ...places, kind: isLearner ? 'FromLearner' : 'FromLeader', item }
    }
    case 'Close':
      return { ...places, kind: isLearner ? 'LearnerCloses' : 'LeaderCloses', item: 0 }
  }
}
