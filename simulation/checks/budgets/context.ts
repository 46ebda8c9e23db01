/** The view of the world that all budget checks share. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Server } from '../../../src/server/state.js'
import type { WorldView } from '../../world/world.js'
import type { Checks } from '../invariants/checks.js'
import type { WorldOptions } from '../../world/options.js'
import { quorumPredicateOf } from '../../world/quorums.js'
import type { Activity } from './activity.js'
import type { Budgets } from './budgets.js'
import type { Health } from './health.js'
import { votersIn } from '../members.js'

export interface BudgetHost extends WorldView {
  readonly options: WorldOptions
  readonly checks: Pick<Checks, 'committed'>
}

/** The world, its faults, and the records of the running processes. */
export interface Context extends BudgetHost {
  readonly health: Health
  readonly activities: ReadonlyMap<ServerId, Activity>
}

/** Returns a budget of the slowest running server. */
export const longestAmongRunning = ({ activities }: Context, name: keyof Budgets): number =>
  Math.max(0, ...activities.values().map(({ budgets }) => budgets[name]))

/** Returns whether `ids` form a quorum in the server's latest configuration (RECFG-3). */
export const isQuorum = ({ groups }: WorldOptions, { peer }: Server, ids: readonly ServerId[]): boolean =>
  quorumPredicateOf(votersIn(peer.configuration.lastSeen), groups)(ids)

/** Returns whether the leader and the followers that have acknowledged NEWLEADER form a quorum. */
export const hasSyncedQuorum = ({ options }: Context, leader: Activity): boolean => {
  const ids = [leader.id]
  for (const [id, { info, syncedAtMs }] of leader.learners)
    if (info?.role === 'participant' && syncedAtMs < Infinity) ids.push(id)
  return isQuorum(options, leader.server, ids)
}
