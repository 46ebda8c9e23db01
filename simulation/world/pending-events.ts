/** Lists pending messages, fsyncs and timers, so that a caller can choose which one runs next. */
import type { ServerId } from '../../src/core/configuration.js'
import type { Command } from './command.js'
import type { MachineNode } from './machines/node.js'
import type { PendingTimer } from './machines/timers.js'
import type { InFlightMessage } from './network/network.js'
import { inFlightMessages } from './network/network.js'
import type { WorldState } from './state.js'

export type PendingEvent =
  | (InFlightMessage & { readonly kind: 'message' })
  /** `writes` lists the kinds of the writes that the fsync covers, oldest first. */
  | {
      readonly kind: 'sync'
      readonly server: ServerId
      readonly atMs: number
      readonly writes: ReturnType<MachineNode['disk']['pending']>
    }
  | (PendingTimer & { readonly kind: 'timer'; readonly server: ServerId })

/** Returns the in-flight messages in FIFO order per link, followed by each server's fsync and timers. */
export const pendingEventsOf = ({ network, nodes }: WorldState): readonly PendingEvent[] => [
  ...inFlightMessages(network).map((message) => ({ kind: 'message' as const, ...message })),
  ...[...nodes.values()].flatMap(({ id: server, queue: { syncing, disk }, timers }): readonly PendingEvent[] => [
    ...(syncing === undefined
      ? []
      : [{ kind: 'sync' as const, server, atMs: syncing.atMs, writes: disk.pending().slice(0, syncing.count) }]),
    ...timers.running().map((timer) => ({ kind: 'timer' as const, server, ...timer })),
  ]),
]

/**
 * Returns the command that runs the event now. If the event is a message, the command delivers the oldest message on
 * the same link.
 */
export const nowCommand = (event: PendingEvent): Command => {
  switch (event.kind) {
    case 'message':
      return { kind: 'arrive', from: event.from, to: event.to, port: event.port }
    case 'sync':
      return { kind: 'flush', server: event.server }
    case 'timer':
      return { kind: 'fire', server: event.server, timer: event.timer }
  }
}
