/**
 * Limits the use of a trusted certificate to members, with two rules (EDGE-1).
 *
 * - With TLS between the servers, the id of a peer must be a member's, because the same authority may also issue the
 *   certificates of applications. The quorum and election ports ask for this check.
 * - A certificate from `zab init` connects only while its server is a member. This check wraps the transports, so it
 *   covers every port and both directions, whichever id the peer claims.
 */
import type { Configuration, ServerId } from '../core/configuration.js'
import type { Zxid } from '../core/zxid.js'
import type { MembershipView, ServerCertificate } from '../server/peers/admission.js'
import { isAdmittedLearner, isCurrentMember, isMemberCertificate } from '../server/peers/admission.js'
import type { Reason } from '../server/reason.js'
import type { Socket } from '../host/socket.js'
import type { Transport, Transports } from '../host/transport.js'
import type { EndingLog } from '../host/runtime/endings.js'
import type { MemberRule } from './admission.js'
import { remoteOf } from './listener.js'

/** One rule, applied to one open connection. */
interface Check {
  readonly isValid: () => boolean
  readonly close: () => void
}

export interface MemberRules {
  /** The members in zoo.cfg. */
  readonly listed: Configuration
  /** Whether the first rule applies. */
  readonly admitsOnlyMembers: boolean
}

export class MemberCertificates {
  /** The checks of the open connections, each with whether it has failed at the last poll. */
  private readonly checks = new Map<Check, boolean>()
  private hasServed = false
  private startVersion: Zxid | undefined

  /** The rule for the election port. Hints count there, so that a server finds a leader that it does not know yet. */
  readonly election = this.ruleOf(isCurrentMember)
  /** The rule for the quorum port. Its open connections include the one to such a leader. */
  readonly quorum: MemberRule = { ...this.election, refusalOf: this.ruleOf(isAdmittedLearner).refusalOf }

  constructor(
    private readonly unchecked: Transports,
    private readonly rules: MemberRules,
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
   * Closes the connections that break a rule at two polls in a row. The delay lets a removed server receive the commit
   * of its removal, and respond to the client that requested it. The first poll must precede every connection.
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

  private ruleOf(isMember: (server: ServerId, view: MembershipView) => boolean): MemberRule {
    const isAdmitted = (server: ServerId | undefined): boolean =>
      !this.rules.admitsOnlyMembers || (server !== undefined && isMember(server, this.observe()))
    return {
      refusalOf: (server) => (isAdmitted(server) ? undefined : nonMemberReason(server)),
      watch: (connection, server) =>
        this.add(connection.socket, {
          isValid: () => isAdmitted(server),
          close: () => connection.close(nonMemberReason(server)),
        }),
    }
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
    const { version } = peer.configuration.lastSeen
    // A server is stopped until its first step has loaded the history.
    if (peer.role.kind !== 'Stopped') this.startVersion ??= version
    return { peer, listed: this.rules.listed, hasServed: this.hasServed, startVersion: this.startVersion ?? version }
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
    `${server === undefined ? 'a peer without an id' : `server ${server}`} is not a member, and with TLS only ` +
    'members may connect. Remedy: if it is new, first add it as an observer, with "zab member add" or as in ' +
    'docs/hand-written.md#add-a-server. If you have removed it, stop it',
})
