/** Events are the only input of the core. */
import type { ConnectionSide, Notification, QuorumMessage } from './message.js'
import type { Configuration, ServerId } from './configuration.js'
import type { DurableState, Token } from './effect.js'
import type { FoundLog, LogRange } from './log-range.js'
import type { TimerName } from './timer.js'

/** An input to `step`. */
export type Event<T> =
  /** The process has started with this recovered state (RECV-10), all of which must be fsynced (RECV-12). */
  | { readonly kind: 'Started'; readonly durable: DurableState<T> }
  /** A notification from the election port. */
  | { readonly kind: 'Notified'; readonly from: ServerId; readonly notification: Notification }
  /**
   * A quorum connection has opened. `side` is the role of the remote end. With `leader`, the event completes a Connect
   * effect. With `learner`, it reports an inbound connection whose first packet carried the server id `from`.
   */
  | { readonly kind: 'Connected'; readonly from: ServerId; readonly side: ConnectionSide }
  /** A quorum connection has closed or failed to open. Later messages on it are ignored. */
  | { readonly kind: 'Disconnected'; readonly from: ServerId; readonly side: ConnectionSide }
  /**
   * Optional. A synchronization has moved another block of bytes on this connection, which extends its timeout
   * (LIVE-2). Both ends report it. Without it, a learner never joins if its snapshot takes longer than initLimit.
   */
  | { readonly kind: 'Progressed'; readonly from: ServerId; readonly side: ConnectionSide }
  /** A message has arrived on a quorum connection. */
  | {
      readonly kind: 'Received'
      readonly from: ServerId
      readonly side: ConnectionSide
      readonly message: QuorumMessage<T>
    }
  /** A timer started by SetTimer has expired. */
  | { readonly kind: 'TimerFired'; readonly timer: TimerName }
  /**
   * Optional. Half a tick has passed while the server does not serve. The core can then end a stalled discovery or
   * synchronization before initLimit (LIVE-2). Elections with Apache ZooKeeper need it too (ELEC-11.2).
   */
  | {
      readonly kind: 'Polled'
      /** Whether any quorum connection has moved bytes since the last poll, or waits for this server to read. */
      readonly hasProgressed: boolean
      /** The peers that run another implementation, such as Apache ZooKeeper. */
      readonly otherImplementations: readonly ServerId[]
    }
  /**
   * Optional. The caller shuts a leader down, and closes its quorum connections. The core stops, except that it may
   * respond to `Notified` with one final vote, which shortens the next election (ELEC-14).
   */
  | { readonly kind: 'Resigned' }
  /** All Persist effects up to and including this token are durable. */
  | { readonly kind: 'Persisted'; readonly token: Token }
  /** The result of a SeekLog effect (SYNC-4). */
  | {
      readonly kind: 'LogSought'
      readonly learner: ServerId
      readonly range: LogRange
      readonly found: FoundLog
    }
  /** A transaction to broadcast. A server that is not an established leader responds with `Refused`. */
  | {
      readonly kind: 'Submitted'
      readonly transaction: T
      /** The new configuration, if the transaction is a reconfiguration. The leader sets its version (RECFG-1). */
      readonly configuration?: Configuration
    }

/** An event that the current role handles by itself: a connection event, a timer or a log search result. */
export type RoleEvent<T> = Exclude<
  Event<T>,
  { readonly kind: 'Started' | 'Notified' | 'Polled' | 'Resigned' | 'Persisted' | 'Submitted' }
>
