/**
 * The input of the refinement checker: the events of the core protocol, without the client service. `onCore` derives
 * them from a simulated world. Tests of the core, which have no servers, supply them directly.
 */
import { originOf } from '../world/ensemble-age.js'
import { isSameValue } from '../world/equality.js'
import { isCorePacket } from '../world/machines/node.js'
import type { Checker, WorldOptions } from '../world/options.js'
import { serversOf, votersOf } from '../world/options.js'
import { quorumsOf } from '../world/quorums.js'
import { showEvent } from '../world/reports/show.js'
import type { Report } from '../world/world-hooks.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Durable, DurableState } from '../../src/core/effect.js'
import type { QuorumMessage } from '../../src/core/message.js'
import type { Peer } from '../../src/core/peer.js'
import type { QuorumSystem } from '../../src/core/quorum.js'
import type { Zxid } from '../../src/core/zxid.js'
import type { Transaction } from '../../src/service/transaction.js'

export interface CoreHooks<T> {
  /** Called when a process starts from its recovered state. If the disk was damaged, `durable.loss` is set. */
  readonly started: (server: ServerId, durable: DurableState<T>) => void
  /**
   * Called after a server handles an event, before the effects run. The `what` callback returns a short description of
   * the event. `applied` is the last zxid that the state machine has applied, if the server has a state machine.
   */
  readonly stepped: (server: ServerId, before: Peer<T>, after: Peer<T>, what: () => string, applied?: Zxid) => void
  /** Called when a server sends a message. */
  readonly sent: (server: ServerId, to: ServerId, message: QuorumMessage<T>) => void
  /** Called when a server issues a disk write. */
  readonly written: (server: ServerId, durable: Durable<T>) => void
  /**
   * Called when the oldest pending write becomes durable. If a crash interrupts an append or a truncation, `durable`
   * is the part that has happened.
   */
  readonly synced: (server: ServerId, durable: Durable<T>) => void
  /** Called when a process stops and loses its volatile state. */
  readonly crashed: (server: ServerId) => void
}

/** The ensemble of one run, and the function that receives its violations. */
export interface CoreHost {
  readonly voters: readonly ServerId[]
  /** All servers other than the initial voters: observers, and servers that may join later. */
  readonly observers: readonly ServerId[]
  /** The initial quorum system. Defaults to majorities of the voters. */
  readonly quorums?: QuorumSystem
  /** The zxid of every server's initial snapshot, which also sets the initial epoch. Defaults to zero. */
  readonly origin?: Zxid
  readonly report: Report
  /** Compares transactions. Needed if servers hold copies instead of sharing one object. */
  readonly isSame?: (first: unknown, second: unknown) => boolean
}

/** Creates the hooks of a checker for one run. */
export type CoreChecker<T> = (host: CoreHost) => CoreHooks<T>

/** Returns a checker of a world that passes the core's events to `checker`. */
export const onCore =
  (checker: CoreChecker<Transaction>): Checker =>
  (options, report) => {
    const hooks = checker(hostOf(options, report))
    return {
      started: (id, { durable }) => hooks.started(id, durable),
      beforeEffects: ({ id, event, before, after }) => {
        // The state machine lags behind the core while transactions are deferred.
        const applied = after.deferred.length === 0 ? after.database.lastProcessed : undefined
        hooks.stepped(id, before.peer, after.peer, () => showEvent(event), applied)
      },
      beforeEffect: (id, effect) => {
        if (effect.kind === 'Persist') hooks.written(id, effect.durable)
        if (effect.kind === 'Send' && isCorePacket(effect.packet)) hooks.sent(id, effect.to, effect.packet)
      },
      stored: (id, durable) => hooks.synced(id, durable),
      stopped: (id) => hooks.crashed(id),
    }
  }

const hostOf = (options: WorldOptions, report: Report): CoreHost => {
  const voters = votersOf(options)
  return {
    voters,
    observers: serversOf(options).filter((id) => !voters.includes(id)),
    report,
    origin: originOf(options),
    isSame: isSameValue,
    quorums: quorumsOf(voters, options.groups),
  }
}
