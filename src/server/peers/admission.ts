/**
 * Admits peers to the quorum and election ports based on membership. EDGE-1, RECFG-10.
 *
 * A server is a non-member if it is not listed in any configuration. A non-member is admitted only if reconfiguration is
 * enabled, and never with TLS between the servers, except as the joiner of a sole voter. The network layer checks the
 * host in a certificate.
 */
import type { Configuration, ServerId } from '../../core/configuration.js'
import type { Peer } from '../../core/peer.js'
import { votersOf } from '../../core/quorum.js'
import * as Zxids from '../../core/zxid.js'
import { allAddressesOf } from '../../membership/server-line.js'

/** Returns whether the history or zoo.cfg lists the server. */
export const isKnownMember = (
  { configuration: { committed, lastSeen } }: Pick<Peer<unknown>, 'configuration'>,
  listed: Configuration,
  server: ServerId,
): boolean => [committed, lastSeen, listed].some(({ members }) => members.some(({ id }) => id === server))

/** Returns the configurations of the history, and the election's hints until the server serves, newest first. RECFG-7. */
export const configurationsOf = ({
  configuration,
  role,
  service,
}: Pick<Peer<unknown>, 'configuration' | 'role' | 'service'>): readonly Configuration[] => {
  const { committed, lastSeen } = configuration
  if (service.kind !== 'NotServing' || role.kind === 'Stopped') return [lastSeen, committed]
  const hints = role.kind === 'Looking' ? [...role.hints.values()] : [role.finalVote.configuration]
  return [lastSeen, committed, ...hints].toSorted((one, other) => Zxids.Ord.compare(other.version, one.version))
}

export type Admission =
  { readonly kind: 'Member' } | { readonly kind: 'NonMember' } | { readonly kind: 'Refused'; readonly reason: string }

/**
 * Classifies a peer as a member, an admitted non-member, or refused.
 *
 * @param server the claimed server id, or undefined for a legacy learner that sends none
 * @param isListed whether a configuration lists that server
 * @param allowsNonMembers whether unlisted servers may connect, as reconfiguration requires (RECFG-10)
 */
export const admissionOf = (server: ServerId | undefined, isListed: boolean, allowsNonMembers: boolean): Admission => {
  if (server !== undefined && isListed) return MEMBER
  if (allowsNonMembers) return NON_MEMBER
  const reason =
    server === undefined
      ? 'the peer did not send a server id'
      : `no configuration lists server ${server}, and reconfigEnabled is off`
  return { kind: 'Refused', reason }
}

const MEMBER: Admission = { kind: 'Member' }
const NON_MEMBER: Admission = { kind: 'NonMember' }

/**
 * Returns true if a learner sent a message within the last `aliveMs`. A new connection that claims the same id cannot
 * replace such a learner. EDGE-1.
 */
export const isRecentlyActive = (lastReceivedMs: number, nowMs: number, aliveMs: number): boolean =>
  nowMs - lastReceivedMs < aliveMs

/** The content of a server certificate from `zab init`. */
export interface ServerCertificate {
  readonly id: ServerId
  readonly isValidForHost: (host: string) => boolean
}

/** What a server knows about the members. */
export interface MembershipView {
  readonly peer: Pick<Peer<unknown>, 'configuration' | 'role' | 'self' | 'service'>
  /** The members in zoo.cfg. */
  readonly listed: Configuration
  /** The version of the latest configuration in the history with which the server has started. */
  readonly startVersion: Zxids.Zxid
  /** Whether the server has served since its start. */
  readonly hasServed: boolean
}

/** Returns whether a certificate has the id and a host of a member. EDGE-1. */
export const isMemberCertificate = ({ id, isValidForHost }: ServerCertificate, view: MembershipView): boolean =>
  memberHostsOf(id, view).some(isValidForHost)

/** Returns whether the id is a member's. Unlike `isKnownMember`, it ignores a removed server's line in zoo.cfg. EDGE-1. */
export const isCurrentMember = (server: ServerId, view: MembershipView): boolean =>
  memberHostsOf(server, view).length > 0

/**
 * Returns whether a server may receive this server's data. A leader has the latest history, so neither a hint nor an
 * outdated line in zoo.cfg can name a learner that it needs. EDGE-1.
 */
export const isAdmittedLearner = (server: ServerId, view: MembershipView): boolean => {
  const { committed, lastSeen } = view.peer.configuration
  const configurations = [committed, lastSeen, ...(isAwaitingJoiner(view) ? [view.listed] : [])]
  return configurations.some(({ members }) => members.some(({ id }) => id === server))
}

/**
 * Returns whether the servers in zoo.cfg may join before a request adds them. A sole voter has no other way to grow,
 * because it cannot promote an observer (RECFG-2). After a change, the lines from its start may name a removed server.
 */
const isAwaitingJoiner = ({ peer: { configuration, self }, startVersion }: MembershipView): boolean =>
  Zxids.equals(configuration.lastSeen.version, startVersion) &&
  votersOf(configuration.lastSeen.quorums).every((id) => id === self)

/**
 * Returns the hosts of a member, or none for any other id. A line in zoo.cfg may be that of a removed server, so it
 * suffices only until this server first serves. Before that, it may name a member that was added during a downtime.
 */
const memberHostsOf = (server: ServerId, view: MembershipView): readonly string[] => {
  const hostsIn = ({ members }: Configuration): readonly string[] =>
    members
      .filter(({ id }) => id === server)
      .flatMap(allAddressesOf)
      .map(({ host }) => host)
  const replicated = configurationsOf(view.peer).flatMap(hostsIn)
  const isLineValid = replicated.length > 0 || !view.hasServed || isAwaitingJoiner(view)
  return isLineValid ? [...hostsIn(view.listed), ...replicated] : []
}
