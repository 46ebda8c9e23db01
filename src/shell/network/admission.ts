/**
 * Admission control for the quorum and election ports (EDGE-1, RECFG-10).
 *
 * A member must be listed in a configuration and connect from its configured address. Optionally, its certificate must
 * name its host. Non-members are admitted only if reconfiguration is enabled. They have separate connection limits, so
 * they cannot displace members. A non-member receives all data, so a client's certificate must not admit it.
 */
import type { ServerId } from '../../core/configuration.js'
import type { Limits } from '../../configuration/limits.js'
import { isLoopbackHost } from '../../service/configuration/host.js'
import { type Admission, admissionOf } from '../../server/admission.js'
import { pathResponse } from '../../wire/election.js'
import { type AddressesOf, isWildcard } from './address.js'
import { type Connection, isLoss } from './connection.js'
import { plainIp } from './listener.js'
import type { Ips } from './name-cache.js'
import { makePendingConnections, type PendingConnections } from './pending.js'
import type { Lookup } from '../host/socket.js'
import type { TlsPeer, Transport } from '../host/transport.js'
import type { Reason } from '../../server/reason.js'

export type { Admission }

export interface AdmissionOptions {
  /** Returns a member's addresses, or an empty list for a non-member. */
  readonly addressesOf: AddressesOf
  /** Whether non-members may connect. True if reconfiguration is enabled (RECFG-10). */
  readonly allowsNonMembers: boolean
  /** Skips the source address check, for use behind NAT (`membersMayComeFromAnyAddress`). */
  readonly fromAnywhere?: boolean
  /** Requires a certificate for the member's host, or any host for a non-member (`memberCertificatesMustNameTheirHost`). */
  readonly requiresHostCertificate?: boolean
  /** Returns the cached addresses of a host, and starts a refresh. A new address matches only after that refresh. */
  readonly ipsOf: (host: string) => Ips
}

type Certificate = Pick<TlsPeer, 'hasHost' | 'isValidForHost'>

export interface AdmissionControl {
  /**
   * Decides whether to admit a peer.
   *
   * @param server the id that the peer claims, or undefined for a legacy learner that sends no id
   * @param certificate the peer's certificate, if the connection uses TLS
   */
  readonly check: (
    server: ServerId | undefined,
    remoteAddress: string | undefined,
    certificate?: Certificate,
  ) => Admission
  /** Resolves the host names of these servers before they connect. */
  readonly prefetch: (servers: readonly ServerId[]) => void
}

/** Creates the admission check. It uses cached DNS results and never waits for a lookup. */
export const makeAdmissionControl = (options: AdmissionOptions): AdmissionControl => {
  const { addressesOf, ipsOf } = options
  return {
    prefetch: (servers) => {
      // The result is unused. Reading the cache starts the lookup.
      for (const server of servers) for (const { host } of addressesOf(server)) ipsOf(host)
    },
    check: (server, remoteAddress, certificate) => checkPeer(options, { server, remoteAddress, certificate }),
  }
}

interface IncomingPeer {
  /** The id that the peer claims. */
  readonly server: ServerId | undefined
  readonly remoteAddress: string | undefined
  readonly certificate: Certificate | undefined
}

/** Checks a peer's certificate and source address against the hosts of the member that it claims to be. */
const checkPeer = (
  { addressesOf, allowsNonMembers, fromAnywhere = false, ipsOf, requiresHostCertificate = false }: AdmissionOptions,
  { server, remoteAddress, certificate }: IncomingPeer,
): Admission => {
  const addresses = server === undefined ? [] : addressesOf(server)
  const hosts = addresses.map(({ host }) => host)
  const isMember = hosts.length > 0
  if (requiresHostCertificate && isMember && !namesAnyHost(certificate, hosts)) return wrongCertificate(server, hosts)
  if (requiresHostCertificate && certificate?.hasHost() !== true) return NO_SERVER_CERTIFICATE
  const admission = admissionOf(server, isMember, allowsNonMembers)
  // A wildcard address cannot be compared with the source address.
  if (fromAnywhere || !isMember || addresses.some(isWildcard) || remoteAddress === undefined) return admission
  const ipsPerHost = hosts.map(ipsOf)
  if (ipsPerHost.some((ips) => mayInclude(ips, remoteAddress))) return admission
  // The member may have moved. The peer keeps the id, but its quorum connection has low priority.
  return allowsNonMembers ? { kind: 'NonMember' } : wrongAddress(server, hosts, ipsPerHost)
}

const namesAnyHost = (certificate: Certificate | undefined, hosts: readonly string[]): boolean =>
  certificate !== undefined && hosts.some((host) => certificate.isValidForHost(host))

const wrongCertificate = (server: ServerId | undefined, hosts: readonly string[]): Admission => ({
  kind: 'Refused',
  reason: `the peer claims to be server ${server} but has no certificate for ${hosts.join(' or ')}`,
})

const NO_SERVER_CERTIFICATE: Admission = {
  kind: 'Refused',
  reason: 'the peer is not a member, and has no certificate with a host in its subjectAltName',
}

/** Refuses a peer whose source address belongs to none of the member's hosts. */
const wrongAddress = (
  server: ServerId | undefined,
  hosts: readonly string[],
  ipsPerHost: readonly Ips[],
): Admission => {
  const expected = ipsPerHost.flatMap((ips) => (ips === 'Resolving' ? 'not resolved yet' : ips))
  const reason =
    `the peer claims to be server ${server}, but the address of ${hosts.join(', ')} is ${expected.join(', ')}. ` +
    'If members connect from other addresses (NAT, sidecar proxies), set membersMayComeFromAnyAddress=yes'
  return { kind: 'Refused', reason }
}

export interface PeerAdmissionOptions {
  readonly self: ServerId
  readonly transport: Transport
  /** Resolves the hosts that this server dials. */
  readonly lookup: Lookup
  /** Returns a member's addresses for this kind of port, or an empty list for a non-member. */
  readonly addressesOf: AddressesOf
  readonly admissionControl: Pick<AdmissionControl, 'check'>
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
    const { admissionControl, self, transport } = this.options
    this.pending.delete(connection)
    connection.clearDeadline()
    const admission: Admission =
      server === self
        ? { kind: 'Refused', reason: `the peer claims this server's id, ${self}` }
        : admissionControl.check(server, connection.host, transport.tlsPeerOf?.(connection.socket))
    if (admission.kind === 'Refused') connection.close({ code: 'peer_refused', detail: admission.reason })
    return admission.kind
  }

  /** Tells a server that tests its path whether it would be admitted, and ends the connection (LIVE-1). */
  respondToTest(connection: Connection, server: ServerId): void {
    const { addressesOf, admissionControl, self, transport } = this.options
    const { kind } = admissionControl.check(server, connection.host, transport.tlsPeerOf?.(connection.socket))
    const admission = addressesOf(server).length === 0 ? 'NotMember' : kind === 'Refused' ? kind : 'Admitted'
    // The connection stays pending, so that the limits on such connections still apply.
    connection.explain = (reason) => reason
    connection.onClose = () => void this.pending.delete(connection)
    connection.write((writer) => writer.raw(pathResponse.encode({ id: self, admission })))
    connection.end({ code: 'completed' })
  }

  /**
   * Returns a function to call before each delivery from one connection. A reconfiguration can give the peer's id to
   * another host, for which its certificate is not valid. So the check is repeated whenever that id's hosts change.
   */
  readmission(server: ServerId): Readmission {
    const currentHosts = (): string =>
      this.options
        .addressesOf(server)
        .map(({ host }) => host)
        .join()
    let checkedHosts = currentHosts()
    return (connection) => {
      const hosts = currentHosts()
      if (hosts === checkedHosts) return
      checkedHosts = hosts
      this.admit(connection, server)
    }
  }

  stop(): void {
    for (const connection of this.pending.all()) connection.close({ code: 'stopping' })
  }
}

/** Returns whether two IP addresses are equal or are both loopback addresses. */
export const isSameMachine = (first: string, second: string): boolean => {
  const [one, other] = [plainIp(first), plainIp(second)]
  return one === other || (isLoopbackHost(one) && isLoopbackHost(other))
}

/**
 * Returns whether the address may belong to the host. While a name is `Resolving`, the peer is refused and must retry.
 * An unresolvable host matches every address.
 */
const mayInclude = (ips: Ips, remoteAddress: string): boolean =>
  ips === 'Unresolvable' || (ips !== 'Resolving' && ips.some((ip) => isSameMachine(ip, remoteAddress)))
