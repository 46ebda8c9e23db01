/** Checks that all members of a healthy quorum start serving within a bounded time and number of epochs (LIVE-1). */
import type { Activity, ObservedStep } from './activity.js'
import { attemptMsOf, RECOVERY_EPOCHS } from './budgets.js'
import type { Context } from './context.js'
import { isQuorum, longestAmongRunning } from './context.js'
import { cutsBetween } from '../../world/network/links.js'
import { isMember, isVoter, votersIn } from '../members.js'

/**
 * A set of servers that can all reach each other and that contains a quorum. All other servers are down or isolated
 * from this set.
 */
export interface HealthyGroup {
  /** The time since which the group has been free of faults. */
  readonly sinceMs: number
  /** The members that should be serving clients but are not. */
  readonly waiting: readonly Activity[]
}

/** Returns the healthy group among the running servers, if there is one. */
export const healthyGroup = (context: Context): HealthyGroup | undefined => {
  const running = [...context.activities.values()]
  const canTalk = (first: Activity, second: Activity): boolean =>
    first === second || cutsBetween(context.network.links, first.id, second.id).includes(false)
  for (const first of running) {
    // Try the servers that `first` can reach, in any direction and on any port.
    const group = running.filter((other) => canTalk(first, other))
    // An incomplete server may have to wait for voters outside the group (ELEC-10), so it does not count.
    const complete = group.filter(({ server }) => server.peer.incomplete === undefined)
    if (!isQuorumForAll(context, complete)) continue
    const hasOutsideLink = running.some(
      (other) => !group.includes(other) && group.some((member) => canTalk(member, other)),
    )
    if (hasOutsideLink) continue
    const leader = group.find(({ server }) => server.service.kind === 'Leader')
    const waiting = group.filter(
      (member) => member.server.service.kind === 'NotServing' && (leader === undefined || canJoin(member, leader)),
    )
    return { sinceMs: undisturbedSinceMs(context, group), waiting }
  }
  return undefined
}

/** Returns whether the servers form a quorum in the configuration of each of them. Their configurations may differ. */
const isQuorumForAll = ({ options }: Context, group: readonly Activity[]): boolean => {
  const ids = group.map(({ id }) => id)
  return group.length > 0 && group.every(({ server }) => isQuorum(options, server, ids))
}

/** Returns the time of the group's last reconfiguration, or of the end of its last process, disk or link fault. */
const undisturbedSinceMs = ({ health }: Context, group: readonly Activity[]): number => {
  const timesMs = group.flatMap(({ id, configuredAtMs }) => {
    const linksMs = group.map((other) => health.link(id, other.id))
    return [configuredAtMs, health.process(id), health.disk(id), ...linksMs]
  })
  return Math.max(...timesMs)
}

/**
 * Returns whether the server can be expected to join this leader. A voter with a higher acceptedEpoch forces a new
 * epoch (DISC-2). An observer with a higher acceptedEpoch cannot, so it has to wait.
 */
const canJoin = ({ id, server }: Activity, { server: leader }: Activity): boolean =>
  isMember(leader, id) && (server.peer.acceptedEpoch <= leader.peer.acceptedEpoch || isVoter(leader, id))

/**
 * Checks that a healthy quorum recovers within the budget. `disturbedAtMs` is the time of the latest fault or repair.
 * `epochsAtMs` lists the times at which leaders were established. `timeouts` is the highest number of times that a
 * server has doubled its initLimit.
 */
export const checkRecovery = (
  context: Context,
  disturbedAtMs: number,
  epochsAtMs: readonly number[],
  timeouts: number,
): void => {
  const initMs = longestAmongRunning(context, 'initMs')
  const recoveryMs =
    longestAmongRunning(context, 'recoveryMs') + RECOVERY_EPOCHS * (attemptMsOf(initMs, timeouts) - initMs)
  const isOverBudget = (sinceMs: number): { readonly time: boolean; readonly epochs: boolean } => ({
    time: context.nowMs() - sinceMs > recoveryMs,
    // More than N epochs began after `sinceMs` if the (N + 1)-th latest one did.
    epochs: (epochsAtMs.at(-1 - RECOVERY_EPOCHS) ?? 0) > sinceMs,
  })
  // Finding the group is expensive, so skip it while both budgets hold since the last fault.
  const group = Object.values(isOverBudget(disturbedAtMs)).includes(true) ? healthyGroup(context) : undefined
  if (group === undefined) return
  const { time, epochs } = isOverBudget(Math.max(disturbedAtMs, group.sinceMs))
  if (epochs)
    context.report(
      'LIVE-1',
      `a healthy quorum has established more than ${RECOVERY_EPOCHS} epochs since the last fault`,
    )
  if (time)
    for (const { id } of group.waiting)
      context.report(
        'LIVE-1',
        `server ${id} is still not serving, although a quorum has been healthy for ${recoveryMs} ms`,
      )
}

/**
 * Checks that a leader adds a voter only while all present voters are synchronized (RECFG-2). `canElect` excuses a voter
 * that has missed an addition, and this check limits that excuse to one whose failure the leader could not know.
 */
export const checkAddition = ({ report }: Context, { own, before, after }: ObservedStep): void => {
  const [present, proposed] = [before.peer.configuration.lastSeen, after.peer.configuration.lastSeen]
  if (present === proposed || before.service.kind !== 'Leader') return
  if (votersIn(proposed).every((id) => isVoter(before, id))) return
  for (const id of votersIn(present))
    if (id !== own.id && isVoter(after, id) && (own.learners.get(id)?.syncedAtMs ?? Infinity) === Infinity)
      report('RECFG-2', `leader ${own.id} adds a voter while voter ${id} is not synchronized`)
}
