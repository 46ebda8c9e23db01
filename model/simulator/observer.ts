/**
 * Hooks for a checker of the core protocol alone, such as proofs/refinement.ts. checked-world.ts connects them to a
 * world. They are unrelated to ZooKeeper's observer role.
 */
import type { Configuration, ServerId } from '../../src/core/configuration.js'
import type { Durable, DurableState } from '../../src/core/effect.js'
import type { QuorumMessage } from '../../src/core/message.js'
import type { Peer } from '../../src/core/peer.js'
import type { QuorumSystem } from '../../src/core/quorum.js'
import type { Zxid } from '../../src/core/zxid.js'

/** Returns the messages that one step sends, in order. */
export type Sends<T> = () => readonly { readonly to: ServerId; readonly message: QuorumMessage<T> }[]

export interface Observer<T> {
  /** Called when a process starts from its recovered state. If the disk was damaged, `durable.loss` is set. */
  readonly started: (server: ServerId, durable: DurableState<T>) => void
  /**
   * Called after a server handles an event, before the effects run. The `what` callback returns a short description of
   * the event. `applied` is the last zxid that the state machine has applied, if the server has a state machine.
   */
  readonly stepped: (
    server: ServerId,
    before: Peer<T>,
    after: Peer<T>,
    what: () => string,
    applied?: Zxid,
    sends?: Sends<T>,
  ) => void
  /** Called when a server sends a message. */
  readonly sent: (server: ServerId, to: ServerId, message: QuorumMessage<T>) => void
  /** Called when a server issues a disk write. */
  readonly written: (server: ServerId, durable: Durable<T>) => void
  /**
   * Called when the oldest pending write becomes durable. If a crash interrupts an append, only the surviving entries
   * are reported.
   */
  readonly synced: (server: ServerId, durable: Durable<T>) => void
  /** Called when a process stops and loses its volatile state. */
  readonly crashed: (server: ServerId) => void
}

/** Creates the hooks for one run. The hooks call `report` with the id of any violated clause, action or property. */
export type Observe<T> = (host: {
  readonly voters: readonly ServerId[]
  /** All servers other than the initial voters: observers, and servers that may join later. */
  readonly observers: readonly ServerId[]
  /** The quorum system. Defaults to majorities of the voters. */
  readonly quorums?: QuorumSystem
  /** The initial configuration, when the ensemble may be reconfigured. Without it the quorums never change. */
  readonly configuration?: Configuration
  /** The zxid of every server's initial snapshot, which also sets the initial epoch. Defaults to zero. */
  readonly origin?: Zxid
  readonly report: (clause: string, what: string) => void
  /** Compares transactions. Needed if servers hold copies instead of sharing one object. */
  readonly isSame?: (first: unknown, second: unknown) => boolean
}) => Observer<T>

/** Returns a checker that forwards every event to each of `checkers`, in order, while `isActive` returns true. */
export const combineCheckers =
  <T>(checkers: readonly Observe<T>[], isActive = (): boolean => true): Observe<T> =>
  (host) => {
    const instances = checkers.map((create) => create(host))
    const each = (notify: (checker: Observer<T>) => void): void => {
      if (isActive()) for (const checker of instances) notify(checker)
    }
    return {
      started: (server, durable) => each((checker) => checker.started(server, durable)),
      stepped: (...args) => each((checker) => checker.stepped(...args)),
      sent: (server, to, message) => each((checker) => checker.sent(server, to, message)),
      written: (server, durable) => each((checker) => checker.written(server, durable)),
      synced: (server, durable) => each((checker) => checker.synced(server, durable)),
      crashed: (server) => each((checker) => checker.crashed(server)),
    }
  }
