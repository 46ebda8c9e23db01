/** The view of the world that all budget checks share. */
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { Server } from '../../../src/server/state.js'
import type { Checks } from '../invariants/checks.js'
import type { WorldOptions } from '../../world/options.js'
import { quorumPredicateOf } from '../../world/quorums.js'
import type { Report } from '../../world/world-hooks.js'
import type { Activity } from './activity.js'
import type { Health, HealthHost } from './health.js'

/** The parts of the world that the checks read. */
export interface BudgetHost extends HealthHost {
  readonly options: WorldOptions
  readonly checks: Pick<Checks, 'committed'>
  readonly report: Report
}

/** The world, its faults, and the records of the running processes. */
export interface Context extends BudgetHost {
  readonly health: Health
  readonly activities: ReadonlyMap<ServerId, Activity>
}

/** Returns the ids of the voters. */
export const votersIn = ({ members }: Configuration): readonly ServerId[] =>
  members.filter(({ role }) => role === 'participant').map(({ id }) => id)

/** Returns whether `id` is a voter in the server's committed or pending configuration. */
export const isVoter = ({ peer: { configuration } }: Server, id: ServerId): boolean =>
  votersIn(configuration.committed).includes(id) || votersIn(configuration.lastSeen).includes(id)

/** Returns whether `ids` form a quorum in both the committed and the pending configuration of the server. */
export const isQuorum = ({ groups }: WorldOptions, { peer }: Server, ids: readonly ServerId[]): boolean => {
  // `lastSeen` is the pending configuration, or the committed one if none is pending.
  const { committed, lastSeen } = peer.configuration
  return (
    quorumPredicateOf(votersIn(committed), groups)(ids) &&
    (committed === lastSeen || quorumPredicateOf(votersIn(lastSeen), groups)(ids))
  )
}

/**
 * Returns whether the leader and its synchronized followers form a quorum. `syncedAtMs` is Infinity until a follower
 * has acknowledged NEWLEADER.
 */
export const hasSyncedQuorum = ({ options }: Context, leader: Activity): boolean => {
  const ids = [leader.id]
  for (const [id, { info, syncedAtMs }] of leader.learners)
    if (info?.role === 'participant' && syncedAtMs < Infinity) ids.push(id)
  return isQuorum(options, leader.server, ids)
}
