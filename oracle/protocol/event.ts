/**
 * The input events of the protocol checker (checker.ts). They can come from traces or live servers, and must
 * arrive in causal order.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Durable } from '../../src/core/effect.js'
import type { Notification, QuorumMessage } from '../../src/core/message.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import type { Place } from '../verdict.js'

/** The bytes or a digest of a transaction. Equal transactions must have equal content. */
export type Content = string

export interface ProtocolEvent {
  readonly place: Place
  readonly detail: EventDetail
}

export type EventDetail =
  /** The process starts. `found` is its recovered state, if known. */
  | { readonly kind: 'Started'; readonly server: ServerId; readonly found?: ReportedState }
  /** The process stops and may lose writes that are not durable. */
  | { readonly kind: 'Stopped'; readonly server: ServerId }
  /** A learner connects to a leader's quorum port. This replaces the learner's previous connection. */
  | { readonly kind: 'Connected'; readonly learner: ServerId; readonly leader: ServerId }
  | { readonly kind: 'Disconnected'; readonly learner: ServerId; readonly leader: ServerId }
  /** A server sends a quorum message. */
  | { readonly kind: 'Sent'; readonly from: ServerId; readonly to: ServerId; readonly message: QuorumMessage<Content> }
  /** A server receives a quorum message, in order and at most once. These events are optional. */
  | {
      readonly kind: 'Received'
      readonly from: ServerId
      readonly to: ServerId
      readonly message: QuorumMessage<Content>
      /** The message was in flight on a connection that the sender has since replaced. */
      readonly isLate?: true
    }
  /** A server sends an election notification. */
  | { readonly kind: 'Notified'; readonly from: ServerId; readonly to: ServerId; readonly notification: Notification }
  /** A write has become durable. The input must contain all of these events or none. */
  | { readonly kind: 'Persisted'; readonly server: ServerId; readonly durable: Durable<Content> }
  /** The state machine applies the next transaction. The input must contain all of these events or none. */
  | { readonly kind: 'Delivered'; readonly server: ServerId; readonly zxid: Zxid; readonly content?: Content }
  /** The server installs a snapshot from its leader or from its own disk. */
  | { readonly kind: 'Installed'; readonly server: ServerId; readonly zxid: Zxid }
  /** An unknown number of events are missing. If `server` is absent, any server may be affected. */
  | { readonly kind: 'Gap'; readonly server?: ServerId }

export interface ReportedState {
  readonly acceptedEpoch?: Epoch
  readonly currentEpoch?: Epoch
  readonly lastZxid?: Zxid
}
