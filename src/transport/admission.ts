/**
 * Admission control for the quorum and election ports (EDGE-1, RECFG-10).
 *
 * A configuration must list a member, and its certificate must name its host. The source address does not matter,
 * because proxies and virtual addresses change it. A non-member would receive all data, so it is admitted only if
 * reconfiguration is enabled, and the servers use no TLS. Non-members have separate connection limits, so they cannot
 * displace members.
 */
import type { ServerId } from '../core/configuration.js'
import type { Limits } from '../configuration/limits.js'
import { type Admission, admissionOf } from '../server/peers/admission.js'
import { pathResponse } from '../wire/election.js'
import type { AddressesOf } from './address.js'
import { type Connection, isLoss } from './connection.js'
import { makePendingConnections, type PendingConnections } from './pending.js'
import type { Lookup } from '../host/socket.js'
import type { TlsPeer, Transport } from '../host/transport.js'
import type { Reason } from '../server/reason.js'

export type { Admission }

export interface AdmissionOptions {
  /** Returns a member's addresses, or an empty list for a non-member. */
  readonly addressesOf: AddressesOf
  /** Whether non-members may connect, unless a `MemberRule` refuses them. True if reconfiguration is enabled (RECFG-10). */
  readonly allowsNonMembers: boolean
  /** Whether a certificate must name the member's host. */
  readonly verifiesHost: boolean
}

/**
 * Decides whether to admit a peer.
 *
 * @param server the id that the peer claims, or undefined for a legacy learner that sends no id
 * @param tls undefined for a plaintext connection
 */
export type AdmissionCheck = (
  server: ServerId | undefined,
  tls: Pick<TlsPeer, 'hasCertificate' | 'isValidForHost'> | undefined,
) => Admission

/**
 * Checks the claimed id, and that a certificate names its host. Whether a certificate is required is up to the
 * transport.
 */
export const makeAdmissionCheck =
  ({ addressesOf, allowsNonMembers, verifiesHost }: AdmissionOptions): AdmissionCheck =>
  (server, tls) => {
    const hosts = server === undefined ? [] : addressesOf(server).map(({ host }) => host)
    const isMember = hosts.length > 0
    if (isMember && verifiesHost && tls?.hasCertificate() === true && !hosts.some(tls.isValidForHost))
      return wrongCertificate(server, hosts)
    return admissionOf(server, isMember, allowsNonMembers)
  }

const wrongCertificate = (server: ServerId | undefined, hosts: readonly string[]): Admission => ({
  kind: 'Refused',
  reason:
    `the peer claims to be server ${server} but has no certificate for ${hosts.join(' or ')}. ` +
    'If it is that server, reissue its certificate with that host in subjectAltName',
})

/** Refuses every non-member if TLS is used between the servers, and no peer otherwise. */
export interface MemberRule {
  /** Returns why a peer with this id may not connect, if it may not. A legacy learner sends no id. */
  readonly refusalOf: (server: ServerId | undefined) => Reason | undefined
  /** Closes the connection within one tick once the rule refuses that server. */
  readonly watch: (connection: Pick<Connection, 'close' | 'socket'>, server: ServerId) => void
}

export interface PeerAdmissionOptions {
  readonly self: ServerId
  readonly transport: Transport
  /** Resolves the hosts that this server dials. */
  readonly lookup: Lookup
  /** Returns a member's addresses for this kind of port, or an empty list for a non-member. */
  readonly addressesOf: AddressesOf
  readonly checkAdmission: AdmissionCheck
  readonly memberRule: MemberRule
  /** The time within which an accepted connection must identify itself. */
  readonly handshakeTimeoutMs: number
  readonly limits: Limits
}

/** Closes a connection if its peer would no longer be admitted. */
export type Readmission = (connection: Connection) => void

/** The incoming connections of a quorum or election port, until they are admitted. */
export class PeerAdmission {
  private readonly pending: PendingConnections<Connection>

  constructor(private readonly options: PeerAdmissionOptions) {
    this.pending = makePendingConnections(options.limits, (connection, reason) => connection.close(reason))
  }

  /** Limits the time and the number of connections that have not identified themselves. Sets `explain`. */
  expect(connection: Connection): void {
    this.pending.add(connection, connection.host)
    const { handshakeTimeoutMs } = this.options
    const timeout: Reason = { code: 'handshake_timeout', limit: ['handshake timeout', handshakeTimeoutMs, 'ms'] }
    connection.setDeadline(handshakeTimeoutMs, () => connection.close(timeout))
    connection.explain = (reason) => {
      if (!this.pending.delete(connection) || !isLoss(reason)) return reason
      // A path test or a TCP health check sends no data.
      if (connection.socket.bytesRead === 0) return { code: 'completed' }
      return { code: 'protocol_error', detail: 'it disconnected during the handshake' }
    }
  }

  /** Checks the id that a connection claims. Closes the connection if it is refused. */
  admit(connection: Connection, server: ServerId | undefined): Admission['kind'] {
    this.pending.delete(connection)
    connection.clearDeadline()
    const refusal = this.options.memberRule.refusalOf(server)
    if (refusal === undefined) return this.check(connection, server)
    connection.close(refusal)
    return 'Refused'
  }

  private check(connection: Connection, server: ServerId | undefined): Admission['kind'] {
    const { checkAdmission, self, transport } = this.options
    const admission: Admission =
      server === self
        ? { kind: 'Refused', reason: `the peer claims this server's id, ${self}` }
        : checkAdmission(server, transport.tlsPeerOf?.(connection.socket))
    if (admission.kind === 'Refused') connection.close({ code: 'peer_refused', detail: admission.reason })
    return admission.kind
  }

  /** Tells a server that tests its path whether it would be admitted, and ends the connection (LIVE-1). */
  respondToTest(connection: Connection, server: ServerId): void {
    const { addressesOf, checkAdmission, memberRule, self, transport } = this.options
    const { kind } = checkAdmission(server, transport.tlsPeerOf?.(connection.socket))
    const isMember = addressesOf(server).length > 0 && memberRule.refusalOf(server) === undefined
    const admission = !isMember ? 'NotMember' : kind === 'Refused' ? kind : 'Admitted'
    // The connection stays pending, so that the limits on such connections still apply.
    connection.explain = (reason) => reason
    connection.onClose = () => void this.pending.delete(connection)
    connection.write((writer) => writer.raw(pathResponse.encode({ id: self, admission })))
    connection.end({ code: 'completed' })
  }

  /**
   * Returns a function to call before each delivery from one connection. A reconfiguration can give the peer's id to
   * another host, for which its certificate is not valid. So the check is repeated whenever the members change.
   */
  readmission(server: ServerId): Readmission {
    const { addressesOf } = this.options
    let checked = addressesOf(server)
    return (connection) => {
      const current = addressesOf(server)
      if (current === checked) return
      checked = current
      this.check(connection, server)
    }
  }

  stop(): void {
    for (const connection of this.pending.all()) connection.close({ code: 'stopping' })
  }
}
