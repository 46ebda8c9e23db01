/** The voters and quorum systems of the committed and pending configurations (QUO-1, RECFG-3, RECFG-7). */
import type { CoreConfig } from './config.js'
import type { Configuration, ServerId } from './configuration.js'
import type { QuorumSystem } from './quorum.js'
import { isVoter, votersOf, weightOf } from './quorum.js'
import type { Peer } from './state.js'
import * as Zxids from './zxid.js'

type Configured = Pick<Peer<unknown>, 'configuration'>

/** Returns whether a reconfiguration is pending (RECFG-1). */
export const isReconfiguring = ({ configuration: { committed, lastSeen } }: Configured): boolean =>
  Zxids.isAfter(lastSeen.version, committed.version)

/**
 * Returns the quorum systems of the committed configuration and of any pending configuration. A decision needs a quorum
 * in each.
 */
export const quorumSystems = (peer: Configured): readonly QuorumSystem[] =>
  isReconfiguring(peer)
    ? [peer.configuration.committed.quorums, peer.configuration.lastSeen.quorums]
    : [peer.configuration.committed.quorums]

/**
 * Returns the quorum systems needed to commit `zxid`. Entries before a pending reconfiguration need only a quorum of
 * the committed configuration (RECFG-3).
 */
export const quorumSystemsFor = (peer: Configured, zxid: Zxids.Zxid): readonly QuorumSystem[] =>
  isReconfiguring(peer) && Zxids.isBefore(zxid, peer.configuration.lastSeen.version)
    ? [peer.configuration.committed.quorums]
    : quorumSystems(peer)

/** Returns the voters of the committed and pending configurations, without duplicates (ELEC-9). */
export const allVoters = (peer: Configured): readonly ServerId[] => [
  ...new Set(quorumSystems(peer).flatMap((system) => votersOf(system))),
]

/** Returns whether the server is a member of the committed, pending or static configuration. */
export const isKnownMember = (
  { configuration: { committed, lastSeen } }: Configured,
  ensemble: Configuration,
  server: ServerId,
): boolean => [committed, lastSeen, ensemble].some(({ members }) => members.some(({ id }) => id === server))

/** Returns whether the server is a voter in the committed or pending configuration. */
export const isVotingMember = (peer: Configured, server: ServerId): boolean =>
  quorumSystems(peer).some((system) => isVoter(system, server))

/**
 * Returns this server's role as a learner (OBS-3). A voter is a follower. If reconfiguration is enabled, a non-member
 * is also a follower (RECFG-10). Any other server is an observer.
 */
export const learnerRoleOf = (config: CoreConfig, peer: Peer<unknown>): 'Following' | 'Observing' => {
  const { committed, lastSeen } = peer.configuration
  const { self } = peer
  const isJoining = config.reconfiguration === 'Enabled' && !committed.members.some(({ id }) => id === self)
  return isVoter(committed.quorums, self) || isVoter(lastSeen.quorums, self) || isJoining ? 'Following' : 'Observing'
}

/** Returns the server's highest weight in the committed and pending configurations (QUO-2). */
export const electionWeight = (peer: Configured, server: ServerId): number =>
  quorumSystems(peer).reduce((highest, system) => Math.max(highest, weightOf(system, server)), 0)
