/** The side effects of the client API. `zab/client` provides them with Node, and `zab/testing` with the simulator. */
import type { ClientOperation, Notice, OperationOutcome } from '../protocol.js'

/** Identifies one request and receives its outcome. */
export interface PendingRequest {
  /** Called as soon as the outcome is known. It must not run the application's code. */
  readonly receive?: (outcome: OperationOutcome) => void
  /** Called when the application has processed all earlier results and events. */
  readonly deliver?: (outcome: OperationOutcome) => void
}

/** A running protocol client. */
export interface Channel {
  readonly submit: (operation: ClientOperation, request: PendingRequest) => void
  /** Completes the request immediately if it has not been sent. */
  readonly withdraw: (request: PendingRequest) => void
  /** Keeps resuming the session, however long no server responds. */
  readonly retain: () => void
  readonly abandon: () => void
}

export interface ClientTransport {
  /** The `host:port` of each server, in the order in which they are tried. */
  readonly servers: readonly string[]
  /** Starts connecting. */
  readonly open: (notify: (notice: Notice<PendingRequest>) => void) => Channel
  /** Makes the channel of another transport connect as this one does. A transport without sockets lacks it. */
  readonly adopt?: (channel: Channel) => void
  /** Returns a function that cancels the timer. A delay of Infinity never elapses. */
  readonly setTimer: (afterMs: number, run: () => void) => () => void
  /** Runs tasks in order, each after the promise queue has drained. */
  readonly defer: (task: () => void) => void
  /** The default for the option `onError`. */
  readonly reportError: (error: unknown) => void
}
