/** Builds the notifications for the election port (ELEC-2, ELEC-8). */
import type { CoreConfig } from '../config.js'
import type { ServerId } from '../configuration.js'
import { NO_SERVER } from '../configuration.js'
import type { Effect } from '../effect.js'
import { allVoters } from '../membership.js'
import type { Notification, ServerState } from '../message.js'
import { isEnabled, advertisedConfiguration } from '../known-configurations.js'
import type { Peer } from '../state.js'
import type { Round, Vote } from '../vote.js'

/**
 * Sends this server's vote to every other voter of the committed and pending configurations (ELEC-1). Also notifies the
 * candidate, which may belong to a configuration that this server has not seen (RECFG-7).
 */
export const notifyVoters = <T>(config: CoreConfig, peer: Peer<T>, proposal: Vote): readonly Effect<T>[] => {
  const notification = notificationOf(config, peer, 'LOOKING', proposal, peer.round)
  const voters = allVoters(peer)
  // NO_SERVER is the placeholder in a non-voter's vote. It names no server to notify.
  const isUnknown = isEnabled(config) && proposal.leader !== NO_SERVER && !voters.includes(proposal.leader)
  return [...voters, ...(isUnknown ? [proposal.leader] : [])]
    .filter((voter) => voter !== peer.self)
    .map((to) => ({ kind: 'Notify', to, notification }))
}

/** Sends this server's vote to one peer. After the election has ended, it sends the winning vote (ELEC-4, ELEC-8). */
export const notifyOne = <T>(config: CoreConfig, peer: Peer<T>, to: ServerId): readonly Effect<T>[] => {
  const { role } = peer
  if (role.kind === 'Stopped') return []
  const { vote, round } = role.kind === 'Looking' ? { vote: role.proposal, round: peer.round } : role.finalVote
  return [{ kind: 'Notify', to, notification: notificationOf(config, peer, STATES[role.kind], vote, round) }]
}

const STATES = { Looking: 'LOOKING', Following: 'FOLLOWING', Observing: 'OBSERVING', Leading: 'LEADING' } as const

/** Builds a notification that includes the committed configuration (ELEC-2, RECFG-7). */
const notificationOf = <T>(
  config: CoreConfig,
  peer: Peer<T>,
  state: ServerState,
  vote: Vote,
  round: Round,
): Notification => ({ state, vote, round, ...advertisedConfiguration(config, peer) })
