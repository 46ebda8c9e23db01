/** Joins an ensemble that has already elected its leader (ELEC-6, ELEC-7). */
import type { CoreConfig } from '../config.js'
import type { ServerId } from '../configuration.js'
import { quorumSystems } from '../membership.js'
import type { Notification } from '../message.js'
import type { Looking, Peer, RecordedVote } from '../state.js'
import type { Outcome } from '../step.js'
import { become, roleFor, stay } from '../step.js'
import { canSupport } from './incomplete.js'
import { isSuspected } from './suspects.js'

/**
 * Handles a notification from a FOLLOWING or LEADING voter (ELEC-6). Joins the sender's leader if a quorum votes for
 * it, either in this round (`received`) or among the servers that already have a leader (`outOfElection`).
 */
export const onDecidedPeer = <T>(
  config: CoreConfig,
  peer: Peer<T>,
  role: Looking,
  from: ServerId,
  { vote, round, state }: Notification,
): Outcome<T> => {
  const recorded: RecordedVote = { vote, round, state }
  // ELEC-6.1: the vote counts in this server's election only if the rounds match.
  const received = round === peer.round ? new Map([...role.received, [from, recorded]]) : role.received
  // ELEC-6.2: in any round, it is evidence of an existing leader.
  const outOfElection = new Map([...role.outOfElection, [from, recorded]])
  const looking: Peer<T> = { ...peer, role: { ...role, received, outOfElection } }
  // ELEC-15.2: do not join a leader that recently failed to synchronize this server.
  if (isSuspected(peer, vote.leader)) return stay(looking, ['ELEC-6', 'ELEC-15'])
  // ELEC-10: an incomplete server may join any other leader, but must not lead only because other servers follow it.
  if (vote.leader === peer.self && !canSupport(config.rules, peer, vote)) return stay(looking, ['ELEC-6', 'ELEC-10'])
  // ELEC-6.3, ELEC-6.4
  return (round === peer.round && isElected(config, peer, received, recorded)) ||
    isElected(config, peer, outOfElection, recorded)
    ? become({ ...looking, round }, roleFor(peer, { vote, round }), ['ELEC-6', 'ELEC-7', 'ELEC-5'])
    : stay(looking, ['ELEC-6'])
}

/** Returns whether a quorum of `votes` names the candidate, and the candidate has confirmed that it leads (ELEC-7). */
const isElected = <T>(
  { rules: { premises } }: CoreConfig,
  peer: Peer<T>,
  votes: ReadonlyMap<ServerId, RecordedVote>,
  { vote, round }: RecordedVote,
): boolean => {
  const agrees = (server: ServerId): boolean => {
    const recorded = votes.get(server)
    return recorded !== undefined && premises['ELEC-6.sameLeader'](recorded.vote, vote)
  }
  // RECFG-7: a quorum of either configuration suffices. The running ensemble may have discarded the pending
  // configuration or already committed it.
  return (
    quorumSystems(peer).some((system) => premises['ELEC-5.quorum']([system], agrees)) &&
    premises['ELEC-7.leads'](peer.self, vote.leader, votes.get(vote.leader)?.state, round, peer.round)
  )
}
