/**
 * Lets a server certificate from `zab init` connect only while that server is a member (EDGE-1).
 *
 * The check wraps the transports, so it covers every port and both directions, whichever id the peer claims.
 */
import type { Configuration } from '../../core/configuration.js'
import { certifiedHostsOf, hasJoinedOthers, type MembershipState } from '../../server/admission.js'
import type { Socket } from '../host/socket.js'
import type { Transport, Transports } from '../host/transport.js'
import type { EndingLog } from '../runtime/endings.js'
import { remoteOf } from './listener.js'

export class MemberCertificates {
  /** The open connections with such a certificate. The value is true if the last poll found it invalid. */
  private readonly open = new Map<Socket, boolean>()
  private hasJoined = false

  /** @param listed the members in zoo.cfg */
  constructor(
    private readonly unchecked: Transports,
    private readonly listed: Configuration,
    private readonly state: () => MembershipState,
    private readonly log: Pick<EndingLog, 'ended'>,
  ) {}

  /** Returns transports that pass on only admitted connections. */
  transports(): Transports {
    const { admin, clients, secureClients, servers } = this.unchecked
    const dial: Transport['dial'] = (address, ready, lookup) => {
      const socket: Socket = servers.dial(address, () => this.admit(socket, () => ready?.()), lookup)
      return socket
    }
    return {
      ...this.unchecked,
      servers: { ...this.guard(servers), dial },
      clients: this.guard(clients),
      secureClients: this.guard(secureClients),
      admin: this.guard(admin),
    }
  }

  /**
   * Closes the connections whose certificate is invalid at two polls in a row. The delay lets a removed server receive
   * the commit of its removal, and respond to the client that requested it.
   */
  poll(): void {
    this.hasJoined ||= hasJoinedOthers(this.state())
    for (const [socket, wasInvalid] of this.open) {
      const isInvalid = !this.isValid(socket)
      this.open.set(socket, isInvalid)
      if (isInvalid && wasInvalid) this.refuse(socket)
    }
  }

  private guard<T extends Pick<Transport, 'accept'>>(transport: T): T {
    const accept: Transport['accept'] = (accepted, ready) =>
      transport.accept(accepted, (socket) => this.admit(socket, ready))
    return { ...transport, accept }
  }

  private admit(socket: Socket, ready: (socket: Socket) => void): void {
    if (this.peerOf(socket)?.serverId() === undefined) return ready(socket)
    if (!this.isValid(socket)) return this.refuse(socket)
    this.open.set(socket, false)
    socket.once('close', () => this.open.delete(socket))
    ready(socket)
  }

  private isValid(socket: Socket): boolean {
    const peer = this.peerOf(socket)
    const server = peer?.serverId()
    if (peer === undefined || server === undefined) return false
    return certifiedHostsOf(server, this.state(), this.listed, this.hasJoined).some(peer.isValidForHost)
  }

  private refuse(socket: Socket): void {
    const name = `connection with server ${this.peerOf(socket)?.serverId()} at ${remoteOf(socket)}`
    this.log.ended({ subject: 'tls', name, reason: { code: 'certificate_of_non_member' } })
    this.open.delete(socket)
    socket.destroy()
  }

  private peerOf(socket: Socket) {
    return this.unchecked.servers.tlsPeerOf?.(socket)
  }
}
