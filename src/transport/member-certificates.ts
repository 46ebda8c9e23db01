/**
 * Limits the certificates of `zab init` to members, with two rules (EDGE-1).
 *
 * - A peer's certificate connects only while its server is a member. This check wraps the transports, so it covers every
 *   port and both directions, whichever id the peer claims.
 * - If this server's own certificate is from `zab init`, the id of a peer must be a member's, whichever certificate the
 *   peer has. The quorum and election ports ask for this check.
 */
import type { StartConfiguration } from '../configuration/start-configuration.js'
import type { ServerId } from '../core/configuration.js'
import type { MembershipView, ServerCertificate } from '../server/peers/admission.js'
import { isCurrentMember, isMemberCertificate } from '../server/peers/admission.js'
import type { Reason } from '../server/reason.js'
import type { Socket } from '../host/socket.js'
import type { Transport, Transports } from '../host/transport.js'
import type { EndingLog } from '../host/runtime/endings.js'
import type { Exclusion } from './admission.js'
import { remoteOf } from './listener.js'

/** One rule, applied to one open connection. */
interface Check {
  readonly isValid: () => boolean
  readonly close: () => void
}

export class MemberCertificates implements Exclusion {
  /** The checks of the open connections, each with whether it has failed at the last poll. */
  private readonly checks = new Map<Check, boolean>()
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

  readonly refusalOf: Exclusion['refusalOf'] = (server) =>
    this.isExcluded(server) ? nonMemberReason(server) : undefined

  readonly watch: Exclusion['watch'] = (connection, server) =>
    this.add(connection.socket, {
      isValid: () => !this.isExcluded(server),
      close: () => connection.close(nonMemberReason(server)),
    })

  /**
   * Closes the connections that break a rule at two polls in a row. The delay lets a removed server receive the commit
   * of its removal, and respond to the client that requested it.
   */
  poll(): void {
    this.observe()
    for (const [check, hasFailed] of this.checks) {
      const isValid = check.isValid()
      this.checks.set(check, !isValid)
      if (isValid || !hasFailed) continue
      this.checks.delete(check)
      check.close()
    }
  }

  private isExcluded(server: ServerId | undefined): boolean {
    if (!this.unchecked.hasGeneratedCertificate()) return false
    return server === undefined || !isCurrentMember(server, this.observe())
  }

  private add(socket: Socket, check: Check): void {
    this.checks.set(check, false)
    socket.once('close', () => this.checks.delete(check))
  }

  private guard<T extends Pick<Transport, 'accept'>>(transport: T): T {
    const accept: Transport['accept'] = (accepted, ready, isUseful) =>
      transport.accept(accepted, (socket) => this.admit(socket, ready), isUseful)
    return { ...transport, accept }
  }

  private admit(socket: Socket, ready: (socket: Socket) => void): void {
    const certificate = this.unchecked.servers.tlsPeerOf?.(socket)?.serverCertificate()
    if (certificate === undefined) return ready(socket)
    const check: Check = {
      isValid: () => isMemberCertificate(certificate, this.observe()),
      close: () => this.refuse(socket, certificate),
    }
    if (!check.isValid()) return check.close()
    this.add(socket, check)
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
    socket.destroy()
  }
}

const nonMemberReason = (server: ServerId | undefined): Reason => ({
  code: 'peer_refused',
  detail:
    `${server === undefined ? 'a peer without an id' : `server ${server}`} is not a member. ` +
    'A server with a certificate from zab init admits only members',
})
