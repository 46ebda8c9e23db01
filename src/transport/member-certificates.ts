/**
 * Lets a server certificate from `zab init` connect only while that server is a member (EDGE-1).
 *
 * The check wraps the transports, so it covers every port and both directions, whichever id the peer claims.
 */
import type { StartConfiguration } from '../configuration/start-configuration.js'
import type { MembershipView, ServerCertificate } from '../server/peers/admission.js'
import { isMemberCertificate } from '../server/peers/admission.js'
import type { Socket } from '../host/socket.js'
import type { Transport, Transports } from '../host/transport.js'
import type { EndingLog } from '../host/runtime/endings.js'
import { remoteOf } from './listener.js'

/** An open connection with such a certificate. */
interface Connection {
  readonly certificate: ServerCertificate
  /** Whether the last poll found the certificate invalid. */
  readonly wasInvalid: boolean
}

export class MemberCertificates {
  private readonly open = new Map<Socket, Connection>()
  private hasServed = false

  constructor(
    private readonly unchecked: Transports,
    private readonly configuration: Pick<StartConfiguration, 'ensemble'>,
    private readonly server: () => Pick<MembershipView, 'peer'>,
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
    const view = this.observe()
    for (const [socket, { certificate, wasInvalid }] of this.open) {
      const isInvalid = !isMemberCertificate(certificate, view)
      this.open.set(socket, { certificate, wasInvalid: isInvalid })
      if (isInvalid && wasInvalid) this.refuse(socket, certificate)
    }
  }

  private guard<T extends Pick<Transport, 'accept'>>(transport: T): T {
    const accept: Transport['accept'] = (accepted, ready, isUseful) =>
      transport.accept(accepted, (socket) => this.admit(socket, ready), isUseful)
    return { ...transport, accept }
  }

  private admit(socket: Socket, ready: (socket: Socket) => void): void {
    const certificate = this.unchecked.servers.tlsPeerOf?.(socket)?.serverCertificate()
    if (certificate === undefined) return ready(socket)
    if (!isMemberCertificate(certificate, this.observe())) return this.refuse(socket, certificate)
    this.open.set(socket, { certificate, wasInvalid: false })
    socket.once('close', () => this.open.delete(socket))
    ready(socket)
  }

  private observe(): MembershipView {
    const { peer } = this.server()
    this.hasServed ||= peer.service.kind !== 'NotServing'
    return { peer, listed: this.configuration.ensemble, hasServed: this.hasServed }
  }

  private refuse(socket: Socket, { id }: ServerCertificate): void {
    const name = `connection with server ${id} at ${remoteOf(socket)}`
    this.log.ended({ subject: 'tls', name, reason: { code: 'certificate_of_non_member' } })
    this.open.delete(socket)
    socket.destroy()
  }
}
