/** Leader election during a reconfiguration (RECFG-7). */
import { pipe } from 'fp-ts/lib/function.js'
import type { ServerId } from '../configuration.js'
import type { CoreConfig } from '../config.js'
import { electionWeight, isVotingMember, quorumSystems } from '../membership.js'
import type { Notification } from '../message.js'
import { areSame, isQuorum } from '../quorum.js'
import { activate, isEnabled } from '../known-configurations.js'
import type { Peer } from '../state.js'
import type { Outcome } from '../step.js'
import { andThen, become, stay } from '../step.js'

/**
 * Adopts a newer committed configuration from a notification, and restarts the election if the quorums change
 * (RECFG-7). This applies only while LOOKING. Learners receive configurations from their leader.
 */
export const adoptConfiguration = <T>(
  config: CoreConfig,
  peer: Peer<T>,
  { configuration }: Notification,
): Outcome<T> => {
  const { committed } = peer.configuration
  if (
    peer.role.kind !== 'Looking' ||
    !isEnabled(config) ||
    configuration === undefined ||
    !config.rules.premises['RECFG-7.newer'](configuration.version, committed.version)
  )
    return stay(peer)
  // ELEC-10: as the only voter, an incomplete server would elect itself, although the sender may have its lost data.
  if (peer.incomplete !== undefined && isQuorum(configuration.quorums, (id) => id === peer.self))
    return stay(peer, ['ELEC-10'])
  const systems = quorumSystems(peer)
  return pipe(
    // RECFG-7.1
    activate(peer, configuration),
    // RECFG-7.2
    andThen((looking) =>
      areSame(systems, quorumSystems(looking))
        ? stay(looking, ['RECFG-7'])
        : become(looking, { role: 'Looking' }, ['RECFG-7']),
    ),
  )
}

/** Returns whether the sender has missed a reconfiguration that this server knows to be committed (RECFG-7). */
export const isOutdated = <T>(config: CoreConfig, peer: Peer<T>, { configurationVersion }: Notification): boolean =>
  isEnabled(config) &&
  config.rules.premises['RECFG-7.newer'](peer.configuration.committed.version, configurationVersion)

/**
 * Returns whether to reply to a notification from a non-voter (RECFG-7).
 *
 * Two LOOKING servers with different configurations may each treat the other as a non-voter and reply forever. This
 * server therefore does not reply if it is itself a non-voter, is in an earlier round, or already votes for the sender.
 * As an exception, it replies if its configuration is newer than the sender's.
 */
export const shouldReplyToNonVoter = <T>(
  config: CoreConfig,
  peer: Peer<T>,
  from: ServerId,
  notification: Notification,
): boolean => {
  const { role, round } = peer
  const { premises } = config.rules
  // The reply loop cannot occur in these cases, so every LOOKING sender gets a reply.
  if (notification.state !== 'LOOKING' || role.kind !== 'Looking' || !isEnabled(config))
    return notification.state === 'LOOKING'
  return (
    isOutdated(config, peer, notification) ||
    (isVotingMember(peer, peer.self) &&
      from !== role.proposal.leader &&
      !premises['ELEC-4.laterRound'](notification.round, round))
  )
}

/**
 * Returns the candidate's election weight (QUO-2). With reconfiguration enabled, an unknown candidate has weight 1,
 * because it is eligible in the sender's configuration (RECFG-7).
 */
export const weightOfCandidate = <T>(config: CoreConfig, peer: Peer<T>, candidate: ServerId): number =>
  isEnabled(config) && !isVotingMember(peer, candidate) ? 1 : electionWeight(peer, candidate)
