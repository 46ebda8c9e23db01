/** Hides the difference between plaintext and TLS. A port receives a socket once it is ready for its data. */
import { lookup as systemLookup } from 'node:dns'
import { connect, type LookupFunction, type Socket } from 'node:net'
import { limits } from '../../configuration/limits.js'
import type { Address } from './address.js'

export interface Transport {
  /**
   * Calls `ready` with the socket to use once any handshake completes. If the handshake fails or times out, closes the
   * connection without calling `ready`.
   */
  readonly accept: (accepted: Socket, ready: (socket: Socket) => void) => void
  /**
   * Opens a connection with Nagle's algorithm disabled. Writes are buffered until `ready` is called. The caller handles
   * errors and enforces the overall timeout.
   */
  readonly dial: (address: Address, ready?: () => void, lookup?: LookupFunction) => Socket
}

export const plaintext: Transport = {
  accept: (accepted, ready) => ready(accepted),
  dial: (address, ready = () => undefined, lookup) =>
    connect({ ...dialOptions(address, lookup), noDelay: true }, ready),
}

/**
 * Returns options for `net.connect` or `tls.connect` that try all addresses of a host, alternating between IPv6 and
 * IPv4. Node's default of 250 ms per address is too short for distant hosts.
 */
export const dialOptions = ({ host, port }: Address, lookup: LookupFunction = systemLookup) => ({
  host,
  port,
  lookup,
  autoSelectFamily: true,
  autoSelectFamilyAttemptTimeout: limits.intervalMs,
})
