/**
 * Joins a leader that needs the LOOKING voters for its quorum (ELEC-6).
 *
 * The core joins a leader only if a quorum already follows it. This file reports the LOOKING voters to the core as
 * followers. That is safe, because the core tolerates any notification (ELEC-12).
 */
import { isSuspected } from '../core/election/suspects.js'
import { quorumSystems } from '../core/membership.js'
import type { ServerId } from '../core/configuration.js'
import { isAbstention } from '../core/vote.js'
import type { Notified } from './event.js'
import { runCore } from './replica.js'
import type { Turn } from './state.js'

/** Joins the sender's leader, unless a quorum elects another. The core has already handled the notification. */
export const joinLoneLeader = (turn: Turn, { notification }: Notified): void => {
  const { peer } = turn.server
  const { role } = peer
  const { rules, timing } = turn.config.core
  const { configurationVersion, round, state, vote } = notification
  const { leader } = vote
  if (role.kind !== 'Looking' || state === 'LOOKING' || role.outOfElection.get(leader)?.state !== 'LEADING') return
  // ELEC-6.5: the voters may have left this leader because it failed, so an election takes precedence.
  const hasResent =
    role.resendAfterMs >= Math.min(2 * timing.minNotificationIntervalMs, timing.maxNotificationIntervalMs)
  if (!hasResent || role.finalizing || isSuspected(peer, leader)) return
  // The leader may have stepped down since it reported LEADING.
  if (state !== 'LEADING' && role.received.get(leader)?.state === 'LOOKING') return
  // ELEC-6.6
  const looking = [...role.received].flatMap(([id, each]) =>
    id !== leader && each.state === 'LOOKING' && !isAbstention(each.vote) ? [id] : [],
  )
  const wouldFollow = (id: ServerId): boolean => {
    const decided = role.outOfElection.get(id)
    return looking.includes(id) || (decided !== undefined && rules.premises['ELEC-6.sameLeader'](decided.vote, vote))
  }
  if (!looking.includes(peer.self) || !rules.premises['ELEC-5.quorum'](quorumSystems(peer), wouldFollow)) return
  for (const from of looking)
    runCore(turn, { kind: 'Notified', from, notification: { configurationVersion, round, state: 'FOLLOWING', vote } })
}
