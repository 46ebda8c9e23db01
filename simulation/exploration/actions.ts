/** The actions that each state allows, and what they do to the network. This file says which faults can occur. */
import type { ServerId } from '../../src/core/configuration.js'
import type { Leading, Looking } from '../../src/core/state.js'
import { applyWrite } from '../refinement/disk.js'
import type { Bounds } from './bounds.js'
import { serversOf, votersOf } from './bounds.js'
import type { Channel, Network } from './network.js'
import { close, closeAfterCrash, discardConnection, isEnd, queueOf, withQueue } from './network.js'
import type { Action, Cost, Node, State } from './state.js'
import { connectedLeaderOf, nodeOf } from './state.js'

/** Returns the actions that the state and the bounds allow. */
export const actionsOf = (bounds: Bounds, state: State): readonly Action[] =>
  state.nodes
    .flatMap((node) => [...roleActions(bounds, state, node), ...diskActions(node), ...arrivals(bounds, state, node)])
    .filter((action) => {
      const cost = costOf(action)
      return cost === undefined || state.used[cost] < bounds[cost]
    })

/** Returns the bound that the action counts toward, if any. */
export const costOf = ({ kind }: Action): Cost | undefined => COSTS[kind]

const COSTS: Readonly<Partial<Record<Action['kind'], Cost>>> = {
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
      break
    case 'Looking':
      if (bounds.elections === undefined) yield* oracleChoices(bounds, state, server)
      else yield* electionTimers(bounds, state, server, role)
      break
    case 'Following':
    case 'Observing':
      if (connectedLeaderOf(node) !== undefined) yield { kind: 'TimeOut', server }
      else {
        if (acceptsLearners(state, role.leader)) yield { kind: 'Dial', server, leader: role.leader }
        yield { kind: 'GiveUp', server, timer: 'phase.limit' }
      }
      break
    case 'Leading':
      if (role.phase.kind !== 'Broadcasting') yield { kind: 'TimeOut', server }
      else {
        if (!hasQuorum(bounds, role)) yield { kind: 'GiveUp', server, timer: 'leader.ping' }
        yield { kind: 'Submit', server, transaction: state.used.transactions + 1 }
      }
      for (const { id } of role.learners) yield { kind: 'Drop', server, learner: id }
  }
}

/** Returns whether a leader and its synchronized followers are a majority of the voters. */
const hasQuorum = ({ servers }: Bounds, { learners }: Leading): boolean =>
  1 + learners.filter(({ id, stage }) => id <= servers && stage.kind === 'Synced').length > servers / 2

/**
 * Returns whether a learner can connect to the server. A LOOKING server accepts the connection, because it may become
 * the leader. The model omits attempts to connect to a follower or an observer, because they fail without any effect.
 */
const acceptsLearners = (state: State, server: ServerId): boolean =>
  ['Looking', 'Leading'].includes(nodeOf(state, server).peer.role.kind)

/** The election oracle may let any voter lead, and any server follow any voter. */
function* oracleChoices(bounds: Bounds, state: State, server: ServerId): Generator<Action> {
  if (server <= bounds.servers) yield { kind: 'Lead', server }
  for (const leader of votersOf(bounds))
    if (leader !== server && acceptsLearners(state, leader)) yield { kind: 'Follow', server, leader }
}

/** A server resends its vote only while no vote to or from it is in flight, so that the channels stay bounded. */
function* electionTimers(bounds: Bounds, { network }: State, server: ServerId, role: Looking): Generator<Action> {
  if (role.finalizing) yield { kind: 'Finalize', server }
  if (serversOf(bounds).every((peer) => hasNoVotes(network, server, peer))) yield { kind: 'Resend', server }
}

const hasNoVotes = (network: Network, one: ServerId, other: ServerId): boolean =>
  network[`voter ${one} ${other}`] === undefined && network[`voter ${other} ${one}`] === undefined

/** Writes become durable in order. A crash keeps any prefix of them, and may interrupt an append or a truncation. */
function* diskActions({ peer: { self: server }, disk, writes }: Node): Generator<Action> {
  for (let count = 1; count <= writes.length; count += 1) yield { kind: 'Fsync', server, count }
  let before = disk
  for (const [kept, { durable }] of writes.entries()) {
    const after = applyWrite(before, durable)
    const isAtomic = durable.kind !== 'Append' && durable.kind !== 'Truncate'
    const length = isAtomic ? 1 : Math.max(1, Math.abs(after.entries.length - before.entries.length))
    for (let entries = 0; entries < length; entries += 1) yield { kind: 'Crash', server, kept, entries }
    before = after
  }
  yield { kind: 'Crash', server, kept: writes.length, entries: 0 }
}

/** A server receives the oldest event of a channel. The messages of a closed connection may be lost instead. */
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
