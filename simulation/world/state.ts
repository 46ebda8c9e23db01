/** The simulator's mutable state, with operations to deliver events, advance time and report violations. */
import type { ServerId } from '../../src/core/configuration.js'
import type { ServerEffect } from '../../src/server/effect.js'
import type { ConnectionId, ServerEvent } from '../../src/server/event.js'
import type { Client } from './clients/client.js'
import type { ClientEndpoint } from './clients/client-link.js'
import type { Clock } from './clock.js'
import type { MachineNode } from './machines/node.js'
import * as Nodes from './machines/node.js'
import type { Network } from './network/network.js'
import type { Random } from './random.js'
import type { Fingerprint } from './reports/fingerprint.js'
import type { JournalItem, Weight } from './reports/journal.js'
import { showClientTraffic, showPacket } from './reports/show.js'
import type { CacheClient } from './clients/cache-client.js'
import type { Library } from './command.js'
import type { RawClient } from './clients/raw-client.js'
import type { WorldHooks } from './world-hooks.js'

export interface Violation {
  /** Id of the clause or property. */
  readonly clause: string
  readonly what: string
  readonly atMs: number
}

export interface WorldState {
  readonly servers: readonly ServerId[]
  readonly clock: Clock
  readonly random: Random
  readonly nodes: ReadonlyMap<ServerId, MachineNode>
  readonly network: Network
  readonly clients: readonly Client[]
  readonly rawClients: readonly RawClient[]
  readonly caches: ReadonlyMap<Library, CacheClient>
  /** The client endpoint and the server of each client connection. */
  readonly clientConnections: Map<ConnectionId, { readonly endpoint: ClientEndpoint; readonly server: ServerId }>
  connectionCount: number
  /** The founders and the voters of all configurations proposed so far. */
  readonly everVoters: Set<ServerId>
  // Checkers and recorders.
  attachedHooks: readonly WorldHooks[]
  /** Undefined unless the run is recorded. */
  readonly journal: JournalItem[] | undefined
  readonly fingerprint: Fingerprint
  readonly clausesReached: Set<string>
  /** The fatal errors that have stopped servers. */
  readonly fatals: string[]
  /** The number of events that the servers have handled. */
  steps: number
  /** The first violation, which halts the simulation. */
  violation: Violation | undefined
  /** Whether to ignore all violations except livelock. */
  readonly isUnchecked: boolean
  /** The first violation that an unchecked run has ignored. */
  ignoredViolation: Violation | undefined
}

/** Returns whether the server's process is running or paused. */
export const isUp = ({ nodes }: WorldState, server: ServerId): boolean => {
  const node = nodes.get(server)
  return node !== undefined && Nodes.isUp(node)
}

/** Delivers an event immediately, even to a paused server. Does nothing after a violation. */
export const receive = (world: WorldState, server: ServerId, event: ServerEvent): void => {
  const { journal, clock, nodes } = world
  if (world.violation !== undefined) return
  // The journal omits PINGs, which are frequent, and packets that a stopped server never receives.
  if (journal !== undefined && event.kind === 'Received' && event.packet.type !== 'PING' && isUp(world, server)) {
    const text = showPacket(event.packet)
    journal.push({ kind: 'message', atMs: clock.nowMs(), from: event.from, to: server, text })
  }
  noteTraffic(world, server, event)
  const node = nodes.get(server)
  if (node !== undefined) Nodes.receive(node, event)
}

/** Runs the callback now, or defers it while the server is paused. */
export const whenAwake = ({ nodes }: WorldState, server: ServerId, run: () => void): void => {
  nodes.get(server)?.pausing.whenAwake(run)
}

/** Delivers an event now, or defers it while the server is paused. */
export const receiveAwake = (world: WorldState, server: ServerId, event: ServerEvent): void => {
  whenAwake(world, server, () => {
    receive(world, server, event)
  })
}

/** Registers a new client connection to the server and returns its id. */
export const open = (world: WorldState, server: ServerId, endpoint: ClientEndpoint): ConnectionId => {
  world.connectionCount += 1
  world.clientConnections.set(world.connectionCount, { endpoint, server })
  return world.connectionCount
}

/** Livelock is reported even in unchecked runs, which might otherwise never end. */
export const LIVELOCK = 'LIVELOCK'

/** Records a violation and halts the simulation. Only the first violation is kept. */
export const report = (world: WorldState, clause: string, what: string): void => {
  if (world.violation !== undefined) return
  const atMs = world.clock.nowMs()
  if (world.isUnchecked && clause !== LIVELOCK) {
    world.ignoredViolation ??= { clause, what, atMs }
    return
  }
  const text = `VIOLATED ${clause}: ${what}`
  world.journal?.push({ kind: 'note', atMs, weight: 'essential', isViolation: true, text })
  world.violation = { clause, what, atMs }
}

/** Adds a note to the journal at the current simulated time. */
export const note = (world: WorldState, weight: Weight, server: ServerId | undefined, text: string): void => {
  // The journal ends at the violation, even if the step has more effects.
  if (world.violation !== undefined) return
  const atMs = world.clock.nowMs()
  world.journal?.push({ kind: 'note', atMs, weight, text, ...(server === undefined ? {} : { server }) })
}

/** Adds a note if the event or effect is part of a running server's exchange with a client. */
export const noteTraffic = (world: WorldState, server: ServerId, traffic: ServerEvent | ServerEffect): void => {
  const state = world.journal !== undefined ? world.nodes.get(server)?.process?.server : undefined
  if (state === undefined) return
  // Clients retry often while a server does not serve, and it closes each of their connections.
  const isRefusing = state.service.kind === 'NotServing' && !state.local.isReadOnly
  if (isRefusing && (traffic.kind === 'ClientConnect' || traffic.kind === 'ClientClose')) return
  const text = showClientTraffic(traffic)
  const isWatchEvent = traffic.kind === 'ClientSend' && traffic.message.kind === 'WatchNotification'
  if (text !== undefined) note(world, isWatchEvent ? 'helpful' : 'detail', server, text)
}

/** Runs the next scheduled event. Returns false if the simulation has halted, or has reached `untilMs` without one. */
export const runNextUntil = (world: WorldState, untilMs: number): boolean => {
  if (world.violation !== undefined || !world.clock.runNext(untilMs)) return false
  for (const hooks of world.attachedHooks) hooks.afterEvent?.()
  return true
}

/** Advances to the next scheduled event and runs it. Returns false if there is none or the simulation has halted. */
export const runNext = (world: WorldState): boolean => {
  const dueMs = world.clock.nextEventMs()
  return dueMs !== undefined && runNextUntil(world, dueMs)
}

/** The step limit for one `advance`. Exceeding it is reported as a livelock. */
const MAX_STEPS_PER_ADVANCE = 200_000

/** Advances simulated time by the given duration and runs the scheduled events in order. */
export const advance = (world: WorldState, ms: number): void => {
  const untilMs = world.clock.nowMs() + ms
  const stepLimit = world.steps + MAX_STEPS_PER_ADVANCE
  while (runNextUntil(world, untilMs))
    if (world.steps > stepLimit) report(world, LIVELOCK, `more than ${MAX_STEPS_PER_ADVANCE} steps in ${ms} ms`)
}
