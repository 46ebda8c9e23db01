/**
 * A simple reference explorer without reductions or hashing. It has its own actions, channels, budget and visited set,
 * and shares only the server's step function with the real explorer. It does not model reconfiguration.
 */
import { makeInterner, serialize } from '../../../simulation/exploration/engine/intern.js'
import type { Bounds } from '../../../simulation/exploration/system/bounds.js'
import { serversOf, votersOf } from '../../../simulation/exploration/system/bounds.js'
import { fastElection } from '../../../simulation/exploration/system/fast-election.js'
import type { NodeState } from '../../../simulation/exploration/system/node-state.js'
import { isLinked, serializeNode } from '../../../simulation/exploration/system/node-state.js'
import type { LocalEvent, LocalStep, Output } from '../../../simulation/exploration/system/node-step.js'
import { startNode, takeStep } from '../../../simulation/exploration/system/node-step.js'
import { electionNotification, oracle } from '../../../simulation/exploration/system/oracle.js'
import type { Event } from '../../../src/core/event.js'
import type { ConnectionSide } from '../../../src/core/message.js'
import { rules } from '../../../src/core/rules.js'

type Cost = 'transactions' | 'timeouts' | 'restarts' | 'leaderships' | 'elections'

/** The events in flight, by channel. Empty channels are absent. */
type Network = Readonly<Record<string, readonly Event<number>[] | undefined>>

interface State {
  readonly nodes: readonly NodeState[]
  readonly network: Network
  readonly used: Readonly<Record<Cost, number>>
}

interface Action {
  readonly event: LocalEvent
  readonly cost?: Cost
  /** Set only if the action changes the network. The server's outgoing messages are added afterwards. */
  readonly network?: Network
}

// --- network

/** `sender` is the role of the sending end. */
const channel = (from: number, to: number, sender: ConnectionSide | 'voter'): string => `${sender} ${from} ${to}`
const opposite = (side: ConnectionSide): ConnectionSide => (side === 'leader' ? 'learner' : 'leader')
const isEnd = ({ kind }: Event<number>): boolean => kind === 'Disconnected'
const afterEnd = (queue: readonly Event<number>[]) => (queue.some(isEnd) ? queue.slice(queue.findIndex(isEnd) + 1) : [])

const replace = (network: Network, key: string, queue: readonly Event<number>[]): Network => ({
  ...network,
  [key]: queue.length === 0 ? undefined : queue,
})
const enqueue = (network: Network, key: string, event: Event<number>): Network =>
  replace(network, key, [...(network[key] ?? []), event])

const send = (network: Network, from: number, output: Output): Network => {
  const { to } = output
  if (output.kind === 'Notify')
    return enqueue(network, channel(from, to, 'voter'), { kind: 'Notified', from, notification: output.notification })
  if (output.kind === 'Open')
    return enqueue(network, channel(from, to, 'learner'), { kind: 'Connected', from, side: 'learner' })
  const side = opposite(output.side)
  const [outgoing, incoming] = [channel(from, to, side), channel(to, from, output.side)]
  const unread = network[incoming] ?? []
  if (output.kind === 'Send')
    return unread.every(({ kind }) => kind === 'Received')
      ? enqueue(network, outgoing, { kind: 'Received', from, side, message: output.message })
      : network
  const closed = unread.some(isEnd) ? network : enqueue(network, outgoing, { kind: 'Disconnected', from, side })
  return replace(closed, incoming, afterEnd(unread))
}

const leaderOf = ({ peer }: NodeState): number | undefined =>
  isLinked(peer) && 'leader' in peer.role ? peer.role.leader : undefined

/** A crash closes the server's connections and discards its unread messages. */
const afterCrash = ({ nodes, network }: State, node: NodeState): Network =>
  nodes.reduce((before, other) => {
    const [from, to] = [node.peer.self, other.peer.self]
    const down = channel(from, to, 'leader')
    let after = leaderOf(node) === to ? send(before, from, { kind: 'Close', to, side: 'leader' }) : before
    if (leaderOf(other) === from && after[down]?.some(isEnd) !== true)
      after = enqueue(after, down, { kind: 'Disconnected', from, side: 'leader' })
    return { ...after, [channel(to, from, 'learner')]: undefined, [channel(to, from, 'voter')]: undefined }
  }, network)

// --- actions

const core = (event: Event<number>): LocalEvent => ({
  kind: 'Core',
  event,
  isLinked: event.kind !== 'Disconnected' || event.side === 'learner',
})
const timer = (name: Extract<Event<number>, { kind: 'TimerFired' }>['timer']) =>
  core({ kind: 'TimerFired', timer: name })

function* roleActions(bounds: Bounds, { nodes, network, used }: State, { peer }: NodeState): Generator<Action> {
  const { self, role } = peer
  const accepts = (server: number) => ['Looking', 'Leading'].includes(nodes[server - 1]?.peer.role.kind ?? '')
  if (role.kind === 'Looking' && bounds.elections === undefined)
    for (const leader of votersOf(bounds).filter(accepts))
      yield { event: core(electionNotification(leader)), ...(leader === self ? { cost: 'leaderships' } : {}) }
  if (role.kind === 'Looking' && bounds.elections !== undefined) {
    const links = serversOf(bounds).flatMap((other) => [channel(self, other, 'voter'), channel(other, self, 'voter')])
    if (role.finalizing) yield { event: timer('election.finalize') }
    if (links.every((link) => network[link] === undefined)) yield { event: timer('election.resend') }
  }
  if (role.kind === 'Following' || role.kind === 'Observing') {
    yield { event: timer('phase.limit'), ...(isLinked(peer) ? { cost: 'timeouts' } : {}) }
    if (!isLinked(peer) && accepts(role.leader)) yield { event: timer('learner.reconnect') }
  }
  if (role.kind !== 'Leading') return
  for (const { id } of role.learners)
    yield {
      event: core({ kind: 'Disconnected', from: id, side: 'learner' }),
      cost: 'timeouts',
      network: send(network, self, { kind: 'Close', to: id, side: 'learner' }),
    }
  if (role.phase.kind === 'Broadcasting') {
    const followers = role.learners.filter(({ id, stage }) => id <= bounds.servers && stage.kind === 'Synced')
    if (2 * (followers.length + 1) <= bounds.servers) yield { event: timer('leader.ping') }
    yield { event: core({ kind: 'Submitted', transaction: used.transactions + 1 }), cost: 'transactions' }
  } else yield { event: timer('phase.limit'), cost: 'timeouts' }
}

function* diskActions(state: State, node: NodeState): Generator<Action> {
  const crash = { cost: 'restarts', network: afterCrash(state, node) } as const
  yield { ...crash, event: { kind: 'Crash', kept: 0 } }
  for (const [index, { durable }] of node.writes.entries()) {
    yield { event: { kind: 'Sync', count: index + 1 } }
    yield { ...crash, event: { kind: 'Crash', kept: index + 1 } }
    for (let entries = 1; durable.kind === 'Append' && entries < durable.entries.length; entries += 1)
      yield { ...crash, event: { kind: 'Crash', kept: index, entries } }
  }
}

function* arrivals({ network }: State, { peer }: NodeState): Generator<Action> {
  for (const [key, queue = []] of Object.entries(network).filter(([name]) => name.endsWith(` ${peer.self}`))) {
    const [first, end] = [queue[0], queue.find(isEnd)]
    if (first !== undefined) yield { event: core(first), network: replace(network, key, queue.slice(1)) }
    if (end !== undefined) yield { event: core(end), network: replace(network, key, afterEnd(queue)) }
  }
}

// --- search

/** Returns the server states in each reachable global state. Equal server states are the same object. */
export const exploreNaively = (bounds: Bounds): readonly (readonly NodeState[])[] => {
  const semantics = bounds.elections === undefined ? oracle : fastElection
  const configOf = (self: number) =>
    semantics.configurationOf(rules, self, serversOf(bounds), votersOf(bounds), bounds.window, 'Disabled')
  const interner = makeInterner(serializeNode)
  const numbers = new Map<NodeState, number>()
  const steps = new Map<string, LocalStep>()
  const stepOf = (node: NodeState, event: LocalEvent): LocalStep => {
    const key = `${numbers.get(node) ?? serializeNode(node)} ${serialize(event)}`
    const step = steps.get(key) ?? intern(takeStep(configOf(node.peer.self), node, event, semantics))
    steps.set(key, step)
    return step
  }
  const intern = (step: LocalStep): LocalStep => {
    const number = interner.intern(step.node)
    numbers.set(interner.valueOf(number), number)
    return { ...step, node: interner.valueOf(number) }
  }
  const apply = ({ nodes, network, used }: State, { node, outputs, isElection }: LocalStep): State => ({
    nodes: nodes.toSpliced(node.peer.self - 1, 1, node),
    network: outputs.reduce((before, output) => send(before, node.peer.self, output), network),
    used: { ...used, elections: used.elections + Number(isElection && semantics.hasElections) },
  })

  const visited = new Map<string, State>()
  const visit = (state: State): void => {
    const key = serialize({ ...state, nodes: state.nodes.map((node) => numbers.get(node)) })
    if (state.used.elections <= (bounds.elections ?? 0) && !visited.has(key)) visited.set(key, state)
  }
  const unused = { transactions: 0, timeouts: 0, restarts: 0, leaderships: 0, elections: 0 }
  const starts = serversOf(bounds).map((self) => intern(startNode(configOf(self), semantics)))
  visit(starts.reduce(apply, { nodes: [], network: {}, used: unused }))
  // A Map iterator also yields the entries that are added during the loop.
  for (const state of visited.values())
    for (const node of state.nodes) {
      const actions = [...roleActions(bounds, state, node), ...diskActions(state, node), ...arrivals(state, node)]
      for (const { event, cost, network = state.network } of actions) {
        if (cost !== undefined && state.used[cost] === bounds[cost]) continue
        const used = cost === undefined ? state.used : { ...state.used, [cost]: state.used[cost] + 1 }
        visit(apply({ ...state, network, used }, stepOf(node, event)))
      }
    }
  return [...visited.values()].map(({ nodes }) => nodes)
}
