/** Steps of the one real server, each taken once however many abstract states it is taken in. */
import { step } from '../../src/core/peer.js'
import type { Interner } from '../exploration/engine/intern.js'
import { makeInterner, textOf } from '../exploration/engine/intern.js'
import { makePairs } from '../exploration/engine/pairs.js'
import type { Grain } from '../exploration/system/grain.js'
import type { LocalEvent, LocalStep } from '../exploration/system/node-step.js'
import { startNode, takeStep } from '../exploration/system/node-step.js'
import type { NodeState } from '../exploration/system/node-state.js'
import { nodeText } from '../exploration/system/node-state.js'
import { oracle } from '../exploration/system/oracle.js'
import type { Violation } from '../refinement/violation.js'
import type { LocalSetting, Subject } from './setting.js'

export interface LocalServerStep {
  readonly result: LocalStep
  /** The server after it. */
  readonly node: number
  /** Number of what it is in the abstract system; 0 for nothing. */
  readonly list: number
  /** Wrong whatever the abstract state. */
  readonly violation: Violation | undefined
  /** It leads out of the bounds. */
  readonly isBeyond: boolean
}

export interface ServerSteps {
  /** A server that has never run, started. */
  readonly first: number
  readonly nodes: Interner<NodeState>
  readonly take: (node: number, event: LocalEvent) => LocalServerStep
}

export const makeServerSteps = ({ bounds, config }: LocalSetting, { program = step }: Subject): ServerSteps => {
  const nodes = makeInterner<NodeState>(nodeText)
  const events = makeInterner<LocalEvent>(textOf)
  const lists = makeInterner<LocalStep['steps']>((list) => JSON.stringify(list))
  lists.numberOf([])
  const places = makePairs()
  const known: LocalServerStep[] = []
  const grain: Grain = { ...oracle, step: program }

  const compute = (node: number, event: LocalEvent): LocalServerStep => {
    const result = takeStep(config, nodes.valueOf(node), event, grain)
    const { peer, writes } = result.node
    return {
      result,
      node: nodes.numberOf(result.node),
      list: lists.numberOf(result.steps),
      violation:
        result.fatal === undefined
          ? result.violation
          : { id: 'fatal', what: result.fatal, clauses: ['SYNC-9', 'RECV-10'] },
      isBeyond: writes.length > bounds.writes || peer.acceptedEpoch > bounds.epochs,
    }
  }

  return {
    first: nodes.numberOf(startNode(config, grain).node),
    nodes,
    take: (node, event) => {
      const number = events.numberOf(event)
      const place = places.get(node, number)
      const found = known[place]
      if (found !== undefined) return found
      const fresh = compute(node, event)
      places.set(node, number, known.length)
      known.push(fresh)
      return fresh
    },
  }
}
