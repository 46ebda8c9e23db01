/** The input events of the protocol checker (checker.ts). They must arrive in causal order. */
import type { ServerId } from '../../src/core/configuration.js'
import type { Notification, QuorumMessage } from '../../src/core/message.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import type { Place } from '../verdict.js'

/** The bytes or a digest of a transaction. Equal transactions must have equal content. */
export type Content = string

/** One observation for the protocol checker. Events must arrive in causal order. */
export interface ProtocolEvent {
  /** The location that a violation cites as evidence. */
  readonly place: Place
  /** The start or message that was observed. */
  readonly detail: EventDetail
}

/** The start of a server, a message between servers, or a gap in the observation. */
export type EventDetail =
  /** The process starts. `found` is its recovered state, if known. */
  | { readonly kind: 'Started'; readonly server: ServerId; readonly found?: ReportedState }
  /** A server sends a quorum message. The checker assumes that it arrives at once. */
  | { readonly kind: 'Sent'; readonly from: ServerId; readonly to: ServerId; readonly message: QuorumMessage<Content> }
  /** A leader receives a message on a connection that the learner has since replaced. It has no `Sent` event. */
  | {
      readonly kind: 'ReceivedLate'
      readonly from: ServerId
      readonly to: ServerId
      readonly message: QuorumMessage<Content>
    }
  /** A server sends an election notification. */
  | { readonly kind: 'Notified'; readonly from: ServerId; readonly to: ServerId; readonly notification: Notification }
  /** An unknown number of events are missing. */
  | { readonly kind: 'Gap' }

/**
 * The parts of a recovered state that a server has reported.
 *
 * @inline
 */
export interface ReportedState {
  readonly acceptedEpoch?: Epoch
  readonly currentEpoch?: Epoch
  readonly lastZxid?: Zxid
}
