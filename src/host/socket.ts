/** The part of a TCP or TLS socket that the ports and the client use. Node's sockets satisfy it without a wrapper. */
import type { Duplex } from 'node:stream'
import type { Address } from '../addresses/host-port.js'

/** An outgoing socket emits `connect` once its TCP connection is established. Every socket finally emits `close`. */
export interface Socket extends Duplex {
  /** Undefined until the socket is connected. */
  readonly remoteAddress?: string | undefined
  readonly remotePort?: number | undefined
  readonly localAddress?: string | undefined
  readonly localPort?: number | undefined
  readonly bytesRead: number
  /** Includes the bytes that are still queued in this process. */
  readonly bytesWritten: number
  /** Makes the kernel probe the connection once it is idle for this long. A simulated socket lacks it. */
  readonly setKeepAlive?: (isEnabled: boolean, idleMs: number) => unknown
}

/**
 * Opens a connection, and buffers writes until it calls `ready`. The caller handles errors and enforces a timeout.
 * @param lookup replaces the host's own lookup
 */
export type Dial = (address: Address, ready?: () => void, lookup?: Lookup) => Socket

/** Returns the distinct IP addresses of a name or an IP address, in resolver order. Rejects if there is none. */
export type Lookup = (name: string) => Promise<readonly string[]>
