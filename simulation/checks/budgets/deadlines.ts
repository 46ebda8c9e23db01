/**
 * Checks upper bounds on waiting times (LIVE-2…4, BCAST-8). Time counts toward a deadline only while the processes,
 * disks and links involved are healthy.
 *
 * `own` is the record of the checked server. A time of Infinity means "not yet", so its deadline never expires.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Activity, LearnerConnection } from './activity.js'
import { firstAfterMs } from './activity.js'
import { attemptMsOf, joinMs, roundTripMs } from './budgets.js'
import type { Context } from './context.js'
import { hasSyncedQuorum, isQuorum } from './context.js'
import { isVoter, votersIn } from '../members.js'

/** Reports a violation of the clause if more than `budgetMs` has passed since `sinceMs`. */
type Deadline = (clause: string, budgetMs: number, sinceMs: number, what: string, peer?: ServerId) => void

/** Checks whether the server has missed a deadline, based on its state after the previous step. */
export const checkDeadlines = (context: Context, own: Activity): void => {
  const { budgets } = own
  const nowMs = context.nowMs()
  const startMs = Math.max(context.health.process(own.id), own.roleAtMs, own.serviceAtMs, own.configuredAtMs)
  /** Counts only the time since the server's latest fault or change of role or configuration. */
  const deadline: Deadline = (clause, budgetMs, sinceMs, what, peer) => {
    const waitedMs = nowMs - Math.max(startMs, sinceMs)
    if (waitedMs > budgetMs) {
      const wait = peer === undefined ? what : `${what} ${peer}`
      context.report(clause, `server ${own.id} ${wait} for ${waitedMs} ms, which exceeds the limit of ${budgetMs} ms`)
    }
  }
  const { service, peer } = own.server
  if (service.kind === 'Leader') checkLeader(context, own, deadline)
  else if (service.kind !== 'NotServing') {
    deadline('LIVE-3', budgets.leaveMs, own.receivedAtMs, 'has kept following the silent leader', service.leader)
    const leader = context.activities.get(service.leader)
    if (leader !== undefined) checkLearner(context, own, leader, deadline)
  } else if (peer.role.kind !== 'Looking' && peer.role.kind !== 'Stopped') {
    const { timeouts, extendedAtMs } = own.attempts
    deadline('LIVE-2', attemptMsOf(budgets.initMs, timeouts), extendedAtMs, 'has been in discovery or synchronization')
  }
}

/** Checks that a leader steps down without a quorum, commits with one, and serves its learners and clients in time. */
const checkLeader = (context: Context, own: Activity, deadline: Deadline): void => {
  const { budgets } = own
  if (hasSyncedQuorum(context, own)) own.quorumAtMs = context.nowMs()
  // The leader checks its quorum at each heartbeat, so it must step down within one heartbeat.
  deadline('BCAST-8', budgets.heartbeatMs, own.quorumAtMs, 'has led without a quorum')
  // The time of the oldest uncommitted proposal.
  const proposedAtMs = firstAfterMs(own.proposals, own.server.database.lastProcessed)
  if (hasHealthyQuorum(context, own, proposedAtMs, roundTripMs))
    deadline('LIVE-4', roundTripMs, proposedAtMs, 'has a healthy quorum but has not committed a proposal')
  for (const [id, learner] of own.learners) checkConnection(context, own, id, learner, deadline)
  // For its own clients, this server is both the checked server and the leader.
  checkClients(context, own, own, deadline)
}

/**
 * Checks a leader's connection to one learner. The leader must send PINGs and drop a stalled learner. A healthy learner
 * must answer PINGs, and a healthy voter must acknowledge proposals.
 */
const checkConnection = (
  context: Context,
  own: Activity,
  id: ServerId,
  learner: LearnerConnection,
  deadline: Deadline,
): void => {
  const { budgets } = own
  const { syncedAtMs, receivedAtMs, pingedAtMs } = learner
  if (syncedAtMs === Infinity) {
    // The learner has not acknowledged NEWLEADER. Allow two periods and the handshake's round trips. A period is
    // initLimit, which doubles with each timeout of an earlier learner, up to one minute.
    const periodMs = attemptMsOf(budgets.initMs, own.server.attemptLimit.timeouts)
    const handshakeMs = 2 * periodMs + joinMs
    return deadline('LIVE-2', handshakeMs, receivedAtMs, 'has failed to disconnect the unsynchronized learner', id)
  }
  deadline('LIVE-3', budgets.heartbeatMs, Math.max(syncedAtMs, pingedAtMs), 'has sent no PING to server', id)
  deadline('LIVE-3', budgets.dropMs, receivedAtMs, 'has failed to disconnect the silent learner', id)
  // While both servers and their link are healthy, the learner must answer each PING within a round trip.
  const connectedMs = connectedSinceMs(context, own, id)
  const silentSinceMs = Math.max(connectedMs, receivedAtMs)
  const pingReplyMs = budgets.heartbeatMs + roundTripMs
  deadline('LIVE-3', pingReplyMs, silentSinceMs, 'has received nothing from the healthy learner', id)
  // The time of the oldest proposal that the learner has not acknowledged. Only voters must acknowledge.
  const proposedAtMs = Math.max(syncedAtMs, firstAfterMs(own.proposals, learner.acknowledged))
  if (proposedAtMs === Infinity || learner.info?.role !== 'participant' || !isVoter(own.server, id)) return
  deadline('BCAST-8', budgets.dropMs, proposedAtMs, 'has failed to disconnect the lagging follower', id)
  // If its disk is healthy too, the follower must acknowledge within a round trip.
  const healthyMs = Math.max(proposedAtMs, connectedMs, context.health.disk(id))
  deadline('LIVE-4', roundTripMs, healthyMs, 'has waited for an ACK from the healthy follower', id)
}

/** Checks that a learner applies its leader's commits and responds to its own clients in time. */
const checkLearner = (context: Context, own: Activity, leader: Activity, deadline: Deadline): void => {
  const connectedMs = connectedSinceMs(context, leader, own.id)
  const committedAtMs = firstAfterMs(leader.commits, own.server.database.lastProcessed)
  deadline(
    'LIVE-4',
    roundTripMs,
    Math.max(connectedMs, committedAtMs),
    'has not applied a transaction committed by leader',
    leader.id,
  )
  // Skip servers that join later, which have the highest ids. The leader may have ignored a request that such a server
  // forwarded before it became a member (EDGE-3).
  const isInitialMember = own.id <= context.options.voters + context.options.observers
  if (isInitialMember) checkClients(context, own, leader, deadline)
}

/** Checks that clients get timely responses while a quorum is healthy. The leader's tick applies, for a heartbeat. */
const checkClients = (context: Context, own: Activity, leader: Activity, deadline: Deadline): void => {
  const { budgets } = leader
  // A stopping leader ignores new requests.
  if (leader.server.handOver !== 'NotBegun') return
  for (const [connection, { pending, atMs }] of own.clients) {
    if (pending <= 0) continue
    const sinceMs = Math.max(atMs, connectedSinceMs(context, leader, own.id))
    if (hasHealthyQuorum(context, leader, sinceMs, budgets.responseMs))
      deadline(
        'LIVE-4',
        budgets.responseMs,
        sinceMs,
        'has a healthy quorum but has not responded on client connection',
        connection,
      )
  }
}

/**
 * Returns the time since which the leader and server `id` have been healthy, connected and serving in the same epoch.
 * Returns Infinity if they are not.
 */
const connectedSinceMs = ({ activities, health }: Context, leader: Activity, id: ServerId): number => {
  const leaderMs = Math.max(health.process(leader.id), leader.serviceAtMs, leader.configuredAtMs)
  if (id === leader.id) return leaderMs
  const learner = activities.get(id)
  if (learner === undefined || learner.server.service.kind === 'NotServing') return Infinity
  if (leader.server.service.kind !== 'Leader' || leader.server.service.epoch !== learner.server.service.epoch)
    return Infinity
  const syncedAtMs = leader.learners.get(id)?.syncedAtMs ?? Infinity
  return Math.max(leaderMs, syncedAtMs, learner.serviceAtMs, health.process(id), health.link(leader.id, id))
}

/**
 * Returns whether all members of some quorum have been continuously healthy for the last `forMs` milliseconds. Time
 * before `sinceMs` does not count. The leader's own disk need not be healthy.
 */
const hasHealthyQuorum = (context: Context, leader: Activity, sinceMs: number, forMs: number): boolean => {
  const startMs = context.nowMs() - forMs
  // RECFG-5: a leader that is no longer a voter commits no further proposals.
  if (sinceMs >= startMs || !votersIn(leader.server.peer.configuration.committed).includes(leader.id)) return false
  const healthy = context.servers.filter(
    (id) =>
      (id === leader.id || leader.learners.get(id)?.info?.role === 'participant') &&
      Math.max(connectedSinceMs(context, leader, id), context.health.disk(id)) < startMs,
  )
  return isQuorum(context.options, leader.server, healthy)
}
