/**
 * Admits peers to the quorum and election ports based on membership. EDGE-1, RECFG-10.
 *
 * Peer ids are not authenticated. A server is a non-member if it is not listed in any configuration. A non-member is
 * admitted only if reconfiguration is enabled, and never replaces a member. The network layer checks source addresses.
 */
import type { Configuration, ServerId } from '../core/configuration.js'
import { votersOf } from '../core/quorum.js'
import { allAddressesOf } from '../service/configuration/server-line.js'
import type { Server } from './state.js'

export type Admission =
  | { readonly kind: 'Member' }
  | { readonly kind: 'NonMember' }
  | { readonly kind: 'Refused'; readonly reason: string }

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

/** The part of the core's state that says which servers are members. */
export type MembershipState = Pick<Server['peer'], 'configuration' | 'service'>

/** Returns true if the server serves in an ensemble of several voters. It then knows the current members. */
export const hasJoinedOthers = ({ configuration, service }: MembershipState): boolean =>
  service.kind !== 'NotServing' && votersOf(configuration.committed.quorums).length > 1

/**
 * Returns the hosts for which the certificate of `server` is accepted, or none if it is not a member. EDGE-1.
 *
 * A line in zoo.cfg may be that of a removed server, so it counts only until this server has joined others. Before that,
 * the line may name a member that was added during a downtime, or the second voter, which must synchronize first.
 *
 * @param listed the members in zoo.cfg
 * @param hasJoined whether `hasJoinedOthers` has held since the server started
 */
export const certifiedHostsOf = (
  server: ServerId,
  state: MembershipState,
  listed: Configuration,
  hasJoined: boolean,
): readonly string[] => {
  const { committed, lastSeen } = state.configuration
  const hostsIn = ({ members }: Configuration): readonly string[] =>
    members
      .filter(({ id }) => id === server)
      .flatMap(allAddressesOf)
      .map(({ host }) => host)
  const replicated = [committed, lastSeen].flatMap(hostsIn)
  return replicated.length === 0 && (hasJoined || hasJoinedOthers(state)) ? [] : [...hostsIn(listed), ...replicated]
}
