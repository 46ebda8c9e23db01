/**
 * Lets a server certificate from `zab init` connect only while that server is a member or is invited (EDGE-1).
 *
 * The check wraps the transports, so it covers every port and both directions, whichever id the peer claims.
 */
import type { StartConfiguration } from '../configuration/start-configuration.js'
import type { CertificateRefusal, MembershipView, ServerCertificate } from '../server/peers/admission.js'
import { certificateRefusalOf } from '../server/peers/admission.js'
import type { Socket } from '../host/socket.js'
import type { Transport, Transports } from '../host/transport.js'
import type { EndingLog } from '../host/runtime/endings.js'
import { remoteOf } from './listener.js'

/** An open connection with such a certificate. */
interface Connection {
  readonly certificate: ServerCertificate
  readonly allowsNonMembers: boolean
  /** Whether the last poll found the certificate invalid. */
  readonly wasInvalid: boolean
}

export class MemberCertificates {
  private readonly open = new Map<Socket, Connection>()
  private hasServed = false

  constructor(
    private readonly unchecked: Transports,
    private readonly configuration: Pick<StartConfiguration, 'ensemble' | 'ensembleId' | 'reconfigEnabled'>,
    private readonly server: () => Pick<MembershipView, 'peer' | 'database'>,
    private readonly log: Pick<EndingLog, 'ended'>,
  ) {}

  /** Returns transports that pass on only admitted connections. */
  transports(): Transports {
    const { admin, clients, secureClients, servers } = this.unchecked
    const { reconfigEnabled } = this.configuration
    const dial: Transport['dial'] = (address, ready, lookup) => {
      const socket: Socket = servers.dial(address, () => this.admit(socket, reconfigEnabled, () => ready?.()), lookup)
      return socket
    }
    return {
      ...this.unchecked,
      servers: { ...this.guard(servers, reconfigEnabled), dial },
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
    for (const [socket, connection] of this.open) {
      const { certificate, allowsNonMembers, wasInvalid } = connection
      const refusal = certificateRefusalOf(certificate, view, allowsNonMembers)
      this.open.set(socket, { ...connection, wasInvalid: refusal !== undefined })
      if (refusal !== undefined && wasInvalid) this.refuse(socket, certificate, refusal)
    }
  }

  private guard<T extends Pick<Transport, 'accept'>>(transport: T, allowsNonMembers = false): T {
    const accept: Transport['accept'] = (accepted, ready, isUseful) =>
      transport.accept(accepted, (socket) => this.admit(socket, allowsNonMembers, ready), isUseful)
    return { ...transport, accept }
  }

  private admit(socket: Socket, allowsNonMembers: boolean, ready: (socket: Socket) => void): void {
    const certificate = this.unchecked.servers.tlsPeerOf?.(socket)?.serverCertificate()
    if (certificate === undefined) return ready(socket)
    const refusal = certificateRefusalOf(certificate, this.observe(), allowsNonMembers)
    if (refusal !== undefined) return this.refuse(socket, certificate, refusal)
    this.open.set(socket, { certificate, allowsNonMembers, wasInvalid: false })
    socket.once('close', () => this.open.delete(socket))
    ready(socket)
  }

  private observe(): MembershipView {
    const { peer, database } = this.server()
    this.hasServed ||= peer.service.kind !== 'NotServing'
    const { ensemble: listed, ensembleId } = this.configuration
    return { peer, database, listed, ensembleId, hasServed: this.hasServed, wallMs: Date.now() }
  }

  private refuse(socket: Socket, { id }: ServerCertificate, code: CertificateRefusal): void {
    this.log.ended({ subject: 'tls', name: `connection with server ${id} at ${remoteOf(socket)}`, reason: { code } })
    this.open.delete(socket)
    socket.destroy()
  }
}
