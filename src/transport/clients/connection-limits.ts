/**
 * Admits client sockets up to the limits per address and in total. A socket counts even before its TLS handshake.
 *
 * Invariant: `sockets` is the sum of `socketsPerHost`, whose entries are positive.
 */
import { assert } from '../../host/runtime/assert.js'
import type { Socket } from '../../host/socket.js'
import type { Reason } from '../../server/reason.js'
import { plainIp } from '../listener.js'
import type { ClientPortOptions } from './shared.js'

export class ConnectionLimits {
  private readonly socketsPerHost = new Map<string, number>()
  private sockets = 0

  constructor(private readonly options: Pick<ClientPortOptions, 'maxConnections' | 'maxConnectionsPerHost'>) {}

  /** Counts the socket until it closes, or returns the reason to reject it. */
  admit(socket: Socket): Reason | undefined {
    const { maxConnections, maxConnectionsPerHost: maxPerHost } = this.options
    const host = plainIp(socket.remoteAddress ?? '')
    if (maxPerHost > 0 && (this.socketsPerHost.get(host) ?? 0) >= maxPerHost)
      return { code: 'too_many_connections', limit: ['maxClientCnxns', maxPerHost], detail: 'from this address' }
    if (this.sockets >= maxConnections)
      return { code: 'too_many_connections', limit: ['maxCnxns or the file descriptor limit', maxConnections] }
    this.countSocket(host, 1)
    socket.once('close', () => this.countSocket(host, -1))
    return undefined
  }

  /** Updates the socket counts when a socket opens (1) or closes (-1). */
  private countSocket(host: string, change: 1 | -1): void {
    const fromHost = (this.socketsPerHost.get(host) ?? 0) + change
    if (fromHost > 0) this.socketsPerHost.set(host, fromHost)
    else this.socketsPerHost.delete(host)
    this.sockets += change
    const hosts = this.socketsPerHost.size
    assert(fromHost >= 0 && fromHost <= this.sockets, 'the sockets of one address are among all sockets')
    assert(hosts <= this.sockets && (hosts > 0 || this.sockets === 0), 'each socket counts for one address')
  }
}
