/**
 * Elections among servers that have logged different configurations (RECFG-7).
 *
 * A notification carries a configuration as a *hint*. It says which servers to ask, and whose votes elect the candidate.
 * A server forgets it after the election. Discovery counts only the voters in the winner's own history.
 */
import type { CoreConfig } from '../config.js'
import type { Configuration, ServerId } from '../configuration.js'
import { isReplicated, NO_SERVER } from '../configuration.js'
import { candidatesOf, isEnabled } from '../membership.js'
import type { Notification } from '../message.js'
import { areSame, votersOf } from '../quorum.js'
import type { Looking, Peer } from '../state.js'
import * as Votes from '../vote.js'
import * as Zxids from '../zxid.js'

/**
 * Returns the servers with which this server exchanges votes: the voters in its history, and those for which a known
 * voter has vouched in this election. Any other server may have the data of another ensemble.
 */
export const knownVoters = (peer: Peer<unknown>): readonly ServerId[] => {
  const { role } = peer
  if (role.kind !== 'Looking') return candidatesOf(peer)
  const vouched = [role.electorate, ...role.hints.values()].flatMap(({ quorums }) => votersOf(quorums))
  const candidate = Votes.isAbstention(role.proposal) ? NO_SERVER : role.proposal.leader
  return [...new Set([...candidatesOf(peer), ...vouched, candidate])].filter((id) => id !== NO_SERVER)
}

/** Returns the configuration in which a vote counts. That is this server's own, unless the hint has an unknown version. */
export const electorateOf = (config: CoreConfig, peer: Peer<unknown>, notification: Notification): Configuration => {
  const { committed, lastSeen } = peer.configuration
  const hint = notification.configuration
  if (hint === undefined || !isEnabled(config) || Zxids.isBefore(hint.version, committed.version)) return lastSeen
  // A zoo.cfg matters only to an empty server, which must notice other voters (RECFG-9).
  if (!isReplicated(hint))
    return peer.incomplete === undefined || areSame(hint.quorums, lastSeen.quorums) ? lastSeen : hint
  // A second ensemble can have other voters under a version that this server knows.
  if (Zxids.equals(hint.version, lastSeen.version)) return lastSeen
  return Zxids.equals(hint.version, committed.version) ? committed : hint
}

/** Records the sender's hint, unless it comes from a zoo.cfg, which may list servers that have never been members. */
export const withHint = (role: Looking, from: ServerId, hint: Configuration): Looking =>
  isReplicated(hint) ? { ...role, hints: new Map([...role.hints, [from, hint]]) } : role
