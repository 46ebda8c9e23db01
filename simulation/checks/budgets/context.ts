/** The view of a simulation that all budget checks share. The world and the simulated host each provide it. */
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { FoundLog, LogRange } from '../../../src/core/log-range.js'
import type { Zxid } from '../../../src/core/zxid.js'
import type { Server } from '../../../src/server/state.js'
import type { Links } from '../../world/network/links.js'
import type { VotingOptions } from '../../world/options.js'
import { quorumPredicateOf } from '../../world/quorums.js'
import type { Report } from '../../world/world-hooks.js'
import type { Activity } from './activity.js'
import type { Budgets } from './budgets.js'
import type { Health } from './health.js'

/** The parts of a simulation that the checks read. */
export interface Level {
  readonly servers: readonly ServerId[]
  readonly options: VotingOptions
  readonly budgets: Budgets
  readonly nowMs: () => number
  readonly health: Health
  readonly links: Pick<Links, 'isCut'>
  /** Returns the committed sequence so far. */
  readonly committed: () => readonly { readonly zxid: Zxid }[]
  /** Searches a server's log on disk. Returns undefined if only the server can. */
  readonly seekLog: (id: ServerId, range: LogRange) => FoundLog | undefined
  /** Returns whether a leader may have ignored the server's requests, because it was not a member (EDGE-3). */
  readonly mayBeIgnored: (id: ServerId) => boolean
  readonly report: Report
}

/** A simulation, and the records of its running processes. */
export interface Context extends Level {
  readonly activities: ReadonlyMap<ServerId, Activity>
}

/** Returns the ids of the voters. */
export const votersIn = ({ members }: Configuration): readonly ServerId[] =>
  members.filter(({ role }) => role === 'participant').map(({ id }) => id)

/** Returns whether `id` is a voter in the server's committed or pending configuration. */
export const isVoter = ({ peer: { configuration } }: Server, id: ServerId): boolean =>
  votersIn(configuration.committed).includes(id) || votersIn(configuration.lastSeen).includes(id)

/** Returns whether `ids` form a quorum in both the committed and the pending configuration of the server. */
export const isQuorum = ({ groups }: VotingOptions, { peer }: Server, ids: readonly ServerId[]): boolean => {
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
