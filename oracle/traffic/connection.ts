/** A connection between two servers, as a relay or a scripted peer sees it. */
import type { ServerId } from '../../src/core/configuration.js'

/** The side that opened a connection, or the side that accepted it. */
export type Side = 'dialler' | 'listener'

/** The server and port that accepted a connection. The dialler identifies itself in its first message. */
export interface Destination {
  readonly server: ServerId
  readonly port: 'electionPort' | 'quorumPort'
}

/**
 * Takes the next bytes that one side of a connection has sent. Call it before the other side can receive them, so that
 * the calls for all connections are in causal order.
 */
export type Feed = (from: Side, bytes: Uint8Array) => void
