/**
 * Checks that a server which does not serve finds a leader and synchronizes without a needless wait (LIVE-1, LIVE-2).
 *
 * Each deadline needs only one healthy quorum, so it also applies while other servers have faults. `own` is the record
 * of the waiting server.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Activity } from '../../checks/budgets/activity.js'
import type { Context } from '../../checks/budgets/context.js'
import { isQuorum, isVoter } from '../../checks/budgets/context.js'
import { showExcess } from '../../checks/budgets/deadlines.js'
import type { Ensemble } from '../ensemble.js'
import { lastingHealthOf } from '../health.js'
import type { HostHooks } from '../observe.js'
import { isRateLimited } from '../promises.js'
import type { Recorder } from '../run-log.js'

/** Returns the checker for one run. */
export const checkJoining = (ensemble: Ensemble, log: Recorder, context: Context): HostHooks => {
  // An election needs no disk, so work in progress does not excuse it.
  const electing: Context = { ...context, health: lastingHealthOf(ensemble) }
  return {
    beforeEffects: ({ id, event }) => {
      if (event.kind.startsWith('Client')) return
      for (const own of context.activities.values()) checkSynchronization(log, context, own)
      const own = context.activities.get(id)
      if (own === undefined || !isLooking(own) || own.votedAtMs.length < 2) return
      checkElection(electing, own)
      for (const leader of context.activities.values())
        if (leader.server.service.kind === 'Leader') checkSearch(ensemble, electing, own, leader)
    },
  }
}

/** Returns the leader that a server has chosen, which may be the server itself. */
const leaderOf = ({ id, server: { peer } }: Activity): ServerId | undefined =>
  'leader' in peer.role ? peer.role.leader : peer.role.kind === 'Leading' ? id : undefined

const isServing = ({ server }: Activity): boolean => server.service.kind !== 'NotServing'

/** Returns whether a server is LOOKING, and excludes no candidate (ELEC-15). */
const isLooking = ({ server: { peer } }: Activity): boolean =>
  peer.role.kind === 'Looking' && [...peer.failedLeaders.values()].every((standing) => standing === 'Failed')

/** Returns whether the complete servers of a group are a quorum, and no reconfiguration separates them from `own`. */
const hasQuorum = ({ options }: Context, own: Activity, group: readonly Activity[]): boolean => {
  const ids = group.filter(({ server }) => server.peer.incomplete === undefined).map(({ id }) => id)
  const { version } = own.server.peer.configuration.committed
  return [own, ...group].every(({ server }) => {
    const { committed, lastSeen } = server.peer.configuration
    const isSettled = Zxids.equals(committed.version, version) && Zxids.equals(lastSeen.version, version)
    return isSettled && isQuorum(options, server, ids)
  })
}

/** Returns the time since which a server has kept its role, has been healthy, and has reached all of `others`. */
const steadySinceMs = ({ health }: Context, own: Activity, others: readonly Activity[]): number =>
  Math.max(
    ...[own.roleAtMs, own.serviceAtMs, own.configuredAtMs, health.process(own.id)],
    ...others.map(({ id }) => health.link(own.id, id)),
  )

/**
 * Returns the time at which a LOOKING server has sent its vote for the second time since `sinceMs`, or Infinity. The
 * first attempt may only reveal a broken connection, and the next one may be a minute away (ELEC-11).
 */
const repeatedAtMs = ({ votedAtMs }: Activity, sinceMs: number): number =>
  votedAtMs.filter((atMs) => atMs >= sinceMs)[1] ?? Infinity

/** Checks that a quorum of LOOKING voters elects a leader. */
const checkElection = (context: Context, own: Activity): void => {
  const { activities, budgets, health, nowMs, report } = context
  const group = [...activities.values()].filter(
    (each) => isLooking(each) && isVoter(own.server, each.id) && health.link(own.id, each.id) < nowMs(),
  )
  if (!group.includes(own) || own.server.peer.incomplete !== undefined || !hasQuorum(context, own, group)) return
  const sinceMs = Math.max(...group.flatMap((each) => [steadySinceMs(context, each, group), each.votedAtMs[0] ?? 0]))
  const waitedMs = nowMs() - Math.max(...group.map((each) => repeatedAtMs(each, sinceMs)))
  const budgetMs = budgets.timing.finalizeWaitMs + budgets.joinMs
  if (waitedMs > budgetMs)
    report(
      'LIVE-1',
      `server ${own.id} and a healthy quorum have elected no leader for ${showExcess(waitedMs, budgetMs)}`,
    )
}

/** Checks that a LOOKING member finds an established leader. */
const checkSearch = (ensemble: Ensemble, context: Context, own: Activity, leader: Activity): void => {
  const { log } = ensemble
  const { activities, budgets, health, nowMs, options, report } = context
  if (!leader.server.peer.configuration.committed.members.some(({ id }) => id === own.id)) return
  const serving = [...activities.values()].filter((each) => leaderOf(each) === leader.id && isServing(each))
  const reached = serving.filter(({ id }) => Math.max(health.process(id), health.link(own.id, id)) < nowMs())
  const isAlone = !isQuorum(
    options,
    leader.server,
    serving.map(({ id }) => id),
  )
  if (!reached.includes(leader) || !hasQuorum(context, own, isAlone ? [own, ...reached] : reached)) return
  // An election that is about to end takes precedence over a leader without a quorum (ELEC-6.5).
  const { role } = own.server.peer
  if (isAlone && role.kind === 'Looking' && role.finalizing) return
  const sinceMs = Math.max(...[own, ...reached].map((each) => steadySinceMs(context, each, [own])))
  const waitedMs = nowMs() - repeatedAtMs(own, sinceMs)
  if (waitedMs <= budgets.joinMs) return
  if (reached.some(({ id }) => isRateLimited(ensemble, own.id, id, own.roleAtMs)))
    return void log.excuse('replacedLink')
  report(
    'LIVE-1',
    `server ${own.id} has not joined the healthy leader ${leader.id} for ${showExcess(waitedMs, budgets.joinMs)}`,
  )
}

/** Checks that discovery and synchronization advance, once a quorum has chosen the same leader. */
const checkSynchronization = (log: Recorder, context: Context, own: Activity): void => {
  const { activities, budgets, nowMs, report } = context
  const leader = isServing(own) ? undefined : activities.get(leaderOf(own) ?? 0)
  const role = leader?.server.peer.role
  if (leader === undefined || role?.kind !== 'Leading') return
  const budgetMs = budgets.timing.reconnectDelayMs + budgets.joinMs
  const waitedMs = (each: Activity): number => {
    // After a power cut of the leader, the learner may still wait on its connection to the former process.
    if (each !== leader && each.dialledAtMs < leader.startedAtMs) return 0
    return nowMs() - Math.max(steadySinceMs(context, each, [leader]), each.dialledAtMs)
  }
  if (Math.min(waitedMs(own), waitedMs(leader)) <= budgetMs) return
  // A learner that repeats its promise does not count until the leader is established (DISC-5).
  const counts = ({ id }: Activity): boolean =>
    !role.learners.some((each) => each.id === id && each.stage.kind === 'AcknowledgedEpoch' && !each.stage.counts)
  const group = [...activities.values()].filter(
    (each) => leaderOf(each) === leader.id && waitedMs(each) > budgetMs && counts(each),
  )
  if (!hasQuorum(context, own, group)) return
  const idleMs = Math.min(...[own, ...group].map(waitedMs))
  const hasLaterPromise = own.server.peer.acceptedEpoch > leader.server.peer.acceptedEpoch && isServing(leader)
  if (hasLaterPromise && idleMs <= budgets.initMs + budgetMs && log.excuse('laterPromise')) return
  report(
    'LIVE-2',
    `server ${own.id} and its healthy leader ${leader.id} have made no progress for ${showExcess(idleMs, budgetMs)}`,
  )
}
