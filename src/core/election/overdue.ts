/**
 * The elections that resending a vote may never end, so that they need a new round (ELEC-11). Any other election keeps
 * its round, because servers on slow links would otherwise keep interrupting each other.
 */
import type { CoreConfig } from '../config.js'
import type { ServerId } from '../configuration.js'
import { isVotingMember, quorumsOf } from '../membership.js'
import { areSame } from '../quorum.js'
import type { Looking, Peer } from '../state.js'
import { isAbstention } from '../vote.js'
import { isVoting } from './join.js'

/** A new round must not discard the agreement of a quorum. */
const isOverdue = ({ rules }: CoreConfig, { finalizing, lookingMs }: Looking): boolean =>
  !finalizing && rules.premises['ELEC-11.overdue'](lookingMs)

/** Returns whether the candidate may have died with a change, whose voters will never agree (ELEC-11.1). */
export const isHintOverdue = (config: CoreConfig, peer: Peer<unknown>, role: Looking): boolean =>
  isOverdue(config, role) && !areSame(role.electorate.quorums, quorumsOf(peer))

/** Returns whether this server's resends may keep an Apache ZooKeeper voter from repeating a lost vote (ELEC-11.2). */
export const isResendOverdue = (
  config: CoreConfig,
  peer: Peer<unknown>,
  role: Looking,
  otherImplementations: readonly ServerId[],
): boolean =>
  isOverdue(config, role) &&
  otherImplementations.some((id) => isVotingMember(peer, id)) &&
  (!isAbstention(role.proposal) ||
    config.rules.premises['ELEC-5.quorum'](quorumsOf(peer), (id) => isVoting(role.received, id)))
