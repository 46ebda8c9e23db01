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
import { hasSuspects } from './suspects.js'

/** Far longer than a connected quorum needs to agree. */
const FIRST_LIMIT_MS = 5_000

/** Apache ZooKeeper's own longest wait. */
const MAX_LIMIT_MS = 60_000

/** Returns the time limit for the round that the server starts. It doubles until the server leaves LOOKING. */
export const nextLimitMs = ({ role }: Peer<unknown>): number =>
  role.kind === 'Looking' ? Math.min(2 * role.overdueAfterMs, MAX_LIMIT_MS) : FIRST_LIMIT_MS

/** A new round must neither discard the agreement of a quorum, nor prolong a suspicion, which ends with one anyway. */
const isOverdue = ({ rules }: CoreConfig, peer: Peer<unknown>, role: Looking): boolean =>
  !role.finalizing && !hasSuspects(peer) && rules.premises['ELEC-11.overdue'](role.lookingMs, role.overdueAfterMs)

/** Returns whether the candidate may have died with a change, whose voters will never agree (ELEC-11.1). */
export const isHintOverdue = (config: CoreConfig, peer: Peer<unknown>, role: Looking): boolean =>
  isOverdue(config, peer, role) && !areSame(role.electorate.quorums, quorumsOf(peer))

/** Returns whether this server's resends may keep an Apache ZooKeeper voter from repeating a lost vote (ELEC-11.2). */
export const isResendOverdue = (
  config: CoreConfig,
  peer: Peer<unknown>,
  role: Looking,
  otherImplementations: readonly ServerId[],
): boolean =>
  isOverdue(config, peer, role) &&
  otherImplementations.some((id) => isVotingMember(peer, id)) &&
  (!isAbstention(role.proposal) ||
    config.rules.premises['ELEC-5.quorum'](quorumsOf(peer), (id) => isVoting(role.received, id)))
