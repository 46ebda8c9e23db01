/** The states of the ensemble, and the actions that each state allows. This file is the explorer's fault model. */
import type { ServerId } from '../../src/core/configuration.js'
import type { Bounds } from './bounds.js'
import { serversOf, votersOf } from './bounds.js'
import type { Channel, Network } from './network.js'
import { close, closeAfterCrash, discardConnection, isEnd, queueOf, withQueue } from './network.js'
import type { Action, Node } from './node.js'
import { connectedLeaderOf } from './node.js'
import type { SpecificationState } from './specification.js'

/** A bound that the steps of a run use up. */
export type Cost = 'transactions' | 'timeouts' | 'restarts' | 'leaderships' | 'elections'

export interface State {
  /** Server n is at index n − 1. */
  readonly nodes: readonly Node[]
  readonly network: Network
  readonly used: Readonly<Record<Cost, number>>
  /** The state of the protocol after the same steps. */
  readonly specification: SpecificationState
}

export const nodeOf = ({ nodes }: State, server: ServerId): Node => {
  const node = nodes[server - 1]
  if (node === undefined) throw new RangeError(`server ${server} does not exist`)
  return node
}

/** Returns the actions that the state and the bounds allow. */
export const actionsOf = (bounds: Bounds, state: State): readonly Action[] =>
  state.nodes
    .flatMap((node) => [...roleActions(bounds, state, node), ...diskActions(node), ...arrivals(bounds, state, node)])
    .filter((action) => {
      const cost = costOf(action)
      return cost === undefined || state.used[cost] < bounds[cost]
    })

/** Returns the bound that the action counts toward, if any. */
export const costOf = ({ kind }: Action): Exclude<Cost, 'elections'> | undefined => COSTS[kind]

const COSTS: Readonly<Partial<Record<Action['kind'], Exclude<Cost, 'elections'>>>> = {
  Lead: 'leaderships',
  Submit: 'transactions',
  TimeOut: 'timeouts',
  Drop: 'timeouts',
  Crash: 'restarts',
}

/** The model has no clock, so a timer may fire at any time. */
function* roleActions(bounds: Bounds, state: State, node: Node): Generator<Action> {
  const { self: server, role } = node.peer
  switch (role.kind) {
    case 'Stopped':
      return
    case 'Looking':
      if (bounds.elections === undefined) return yield* oracleChoices(bounds, state, server)
      if (role.finalizing) yield { kind: 'Finalize', server }
      // Resending is bounded, because it waits until no vote is in flight.
      if (serversOf(bounds).every((peer) => hasNoVotes(state.network, server, peer))) yield { kind: 'Resend', server }
      return
    case 'Following':
    case 'Observing':
      if (connectedLeaderOf(node) !== undefined) return yield { kind: 'TimeOut', server }
      if (acceptsLearners(state, role.leader)) yield { kind: 'Dial', server, leader: role.leader }
      return yield { kind: 'GiveUp', server, timer: 'phase.limit' }
    case 'Leading': {
      const followers = role.learners.filter(({ id, stage }) => id <= bounds.servers && stage.kind === 'Synced')
      if (role.phase.kind !== 'Broadcasting') yield { kind: 'TimeOut', server }
      else {
        if (2 * (followers.length + 1) <= bounds.servers) yield { kind: 'GiveUp', server, timer: 'leader.ping' }
        yield { kind: 'Submit', server, transaction: state.used.transactions + 1 }
      }
      for (const { id } of role.learners) yield { kind: 'Drop', server, learner: id }
    }
  }
}

/** The election oracle may let any voter lead, and any server follow any voter. */
function* oracleChoices(bounds: Bounds, state: State, server: ServerId): Generator<Action> {
  if (server <= bounds.servers) yield { kind: 'Lead', server }
  for (const leader of votersOf(bounds))
    if (leader !== server && acceptsLearners(state, leader)) yield { kind: 'Follow', server, leader }
}

/** A LOOKING server keeps a connection until its election ends. A learner would refuse it, and change nothing. */
const acceptsLearners = (state: State, server: ServerId): boolean =>
  ['Looking', 'Leading'].includes(nodeOf(state, server).peer.role.kind)

const hasNoVotes = (network: Network, one: ServerId, other: ServerId): boolean =>
  network[`voter ${one} ${other}`] === undefined && network[`voter ${other} ${one}`] === undefined

/** Writes become durable in order. A crash keeps any prefix of them, and may tear an append. */
function* diskActions({ peer: { self: server }, writes }: Node): Generator<Action> {
  for (let count = 1; count <= writes.length; count += 1) yield { kind: 'Sync', server, count }
  for (const [kept, { durable }] of writes.entries()) {
    const length = durable.kind === 'Append' ? durable.entries.length : 1
    for (let entries = 0; entries < length; entries += 1) yield { kind: 'Crash', server, kept, entries }
  }
  yield { kind: 'Crash', server, kept: writes.length, entries: 0 }
}

/** A server receives the oldest event of a channel. If the sender has closed the connection, its messages may be lost. */
function* arrivals(bounds: Bounds, { network }: State, { peer: { self: server } }: Node): Generator<Action> {
  for (const from of serversOf(bounds))
    for (const sender of ['learner', 'leader', 'voter'] as const) {
      const channel: Channel = `${sender} ${from} ${server}`
      const queue = queueOf(network, channel)
      const [first, end] = [queue[0], queue.find(isEnd)]
      if (first !== undefined) yield { kind: 'Arrive', server, channel, event: first }
      if (end !== undefined && end !== first) yield { kind: 'Lose', server, channel, event: end }
    }
}

/** Returns the network after the action, without the effects of the server's step. */
export const networkAfter = (state: State, action: Action): Network => {
  const { network, nodes } = state
  switch (action.kind) {
    case 'Arrive':
      return withQueue(network, action.channel, queueOf(network, action.channel).slice(1))
    case 'Lose':
      return discardConnection(network, action.channel)
    case 'Drop':
      return close(network, action.server, action.learner, 'learner')
    case 'Crash': {
      const leaderOf = (server: ServerId) => connectedLeaderOf(nodeOf(state, server))
      return nodes.reduce((before, { peer }) => closeAfterCrash(before, action.server, peer.self, leaderOf), network)
    }
    default:
      return network
  }
}
