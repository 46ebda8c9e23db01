/**
 * The final vote of a leader that is shutting down (ELEC-14). It makes the election unanimous, so the followers decide
 * without waiting for a better vote.
 */
import type { ServerId } from '../configuration.js'
import type { Notification } from '../message.js'
import * as Votes from '../vote.js'
import * as Zxids from '../zxid.js'

/** The latest notification from each server since the leader stepped down. */
export type ReceivedVotes = ReadonlyMap<ServerId, Notification>

/**
 * Returns a notification with the vote that all other voters agree on. Returns undefined until they all vote for the
 * same candidate in the same round. That candidate must not be `self`, and must have reached `committed`, the leader's
 * last commit. Otherwise the vote could make a wiped server take the ensemble for a new one (ELEC-10.3).
 */
export const shutdownVoteOf = (
  self: ServerId,
  voters: readonly ServerId[],
  configurationVersion: Notification['configurationVersion'],
  committed: Zxids.Zxid,
  received: ReceivedVotes,
): Notification | undefined => {
  const others = voters.filter((voter) => voter !== self).map((voter) => received.get(voter))
  const [first] = others
  if (first === undefined || first.vote.leader === self || Zxids.isBefore(first.vote.zxid, committed)) return undefined
  const agrees = (other: Notification | undefined): boolean =>
    other?.state === 'LOOKING' && other.round === first.round && Votes.Ord.equals(other.vote, first.vote)
  return others.every(agrees)
    ? { state: 'LOOKING', vote: first.vote, round: first.round, configurationVersion }
    : undefined
}
