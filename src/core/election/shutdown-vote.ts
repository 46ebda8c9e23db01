/**
 * The final vote of a leader that is shutting down (ELEC-14). It makes the election unanimous, so the followers decide
 * without waiting for a better vote.
 */
import type { CoreConfig } from '../config.js'
import type { ServerId } from '../configuration.js'
import type { Effect } from '../effect.js'
import { committedZxid } from '../history.js'
import { quorumsOf } from '../membership.js'
import type { Notification } from '../message.js'
import { votersOf } from '../quorum.js'
import type { Peer, Stopped } from '../state.js'
import type { Outcome } from '../step.js'
import { outcome, stay } from '../step.js'
import * as Votes from '../vote.js'
import * as Zxids from '../zxid.js'
import { notificationOf } from './notify.js'

/** Stops a leader, except that it collects the votes for its successor. */
export const onResigned = <T>(peer: Peer<T>): Outcome<T> =>
  peer.role.kind === 'Leading' ? stay({ ...peer, role: { kind: 'Stopped', votes: new Map() } }) : stay(peer)

/** Repeats the vote of the other voters, once they all vote for the same successor in the same round. */
export const onSuccessorVote = <T>(
  config: CoreConfig,
  peer: Peer<T>,
  role: Stopped,
  from: ServerId,
  received: Notification,
): Outcome<T> => {
  const others = votersOf(quorumsOf(peer)).filter((id) => id !== peer.self)
  if (role.votes === undefined || !others.includes(from)) return stay(peer)
  const { vote, round } = received
  const votes = new Map([...role.votes, [from, received]])
  const agrees = (id: ServerId): boolean => {
    const other = votes.get(id)
    return (
      other !== undefined && other.state === 'LOOKING' && other.round === round && Votes.Ord.equals(other.vote, vote)
    )
  }
  // A vote that omits a commit could make a wiped server take the ensemble for a new one (ELEC-10.3).
  if (!others.every(agrees) || vote.leader === peer.self || Zxids.isBefore(vote.zxid, committedZxid(peer.history)))
    return stay({ ...peer, role: { kind: 'Stopped', votes } })
  const notification = notificationOf(config, 'LOOKING', vote, round, peer.configuration.lastSeen)
  const effects = others.map((to): Effect<T> => ({ kind: 'Notify', to, notification }))
  return outcome({ ...peer, role: { kind: 'Stopped' } }, effects, ['ELEC-14'])
}
