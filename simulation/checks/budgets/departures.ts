/** Checks that servers leave a role or drop a learner only for a valid reason (LIVE-4, BCAST-8, BCAST-9). */
import type { ServerId } from '../../../src/core/configuration.js'
import { isDeclared } from '../../../src/core/election/incomplete.js'
import { lastZxid } from '../../../src/core/history.js'
import * as Zxids from '../../../src/core/zxid.js'
import { showEvent } from '../../world/reports/show.js'
import { hasDataOrDamage } from '../elections.js'
import type { ObservedStep } from './activity.js'
import { hasChangedRole, hasObjected } from './activity.js'
import { CONNECT_RETRIES, joinMs } from './budgets.js'
import type { Context } from './context.js'
import { hasSyncedQuorum } from './context.js'
import { isVoter, votersIn } from '../members.js'

export const checkDepartures = (context: Context, step: ObservedStep): void => {
  const { own, before, event, effects } = step
  const { role } = before.peer
  if (role.kind === 'Looking' || role.kind === 'Stopped') return
  const reportNeedless = (what: string): void =>
    context.report('LIVE-4', `server ${own.id} ${what} without cause (${showEvent(event)})`)
  const closed = effects.filter((effect) => effect.kind === 'Disconnect').map(({ from }) => from)
  if (!hasChangedRole(step)) {
    if (role.kind === 'Leading')
      for (const id of closed) if (!canDrop(context, step, id)) reportNeedless(`drops learner ${id}`)
    return
  }
  if (role.kind === 'Leading' && !canStepDown(context, step)) reportNeedless('stops leading')
  if (role.kind !== 'Leading' && !canLeave(context, step)) reportNeedless(`leaves leader ${role.leader}`)
  // A role change must close all connections of the old role.
  const formerPeers = role.kind === 'Leading' ? own.learners.keys() : [role.leader]
  for (const id of formerPeers)
    if (!closed.includes(id))
      context.report('BCAST-9', `server ${own.id} changes its role but stays connected to server ${id}`)
}

/** Checks that no state of a previous role can delay the current one. Call this after the step is recorded. */
export const checkLeftovers = ({ report }: Context, { own, before, after }: ObservedStep): void => {
  const { role, failedLeaders } = after.peer
  const isLearner = 'leader' in role
  if (isLearner && own.learners.size > 0)
    report('DISC-1', `server ${own.id} is not the leader but keeps a connection from a learner open`)
  if (own.connectRetries > CONNECT_RETRIES)
    report('DISC-1', `server ${own.id} retries the connection to its leader more than ${CONNECT_RETRIES} times`)
  // When a server stops serving, it must enter the election without excluding any candidate for earlier failures.
  if (before.service.kind === 'NotServing' || after.service.kind !== 'NotServing') return
  if (failedLeaders.size > 0)
    report('ELEC-15', `server ${own.id} has served clients but has not reset its record of failed leaders`)
}

/** Returns whether a voter shows that the ensemble is not new, although the operator has declared it so (ELEC-10). */
const mustWithdraw = ({ before, event }: ObservedStep): boolean => {
  if (event.kind !== 'Notified' || !isDeclared(before.peer) || !isVoter(before, event.from)) return false
  const { state, vote } = event.notification
  return hasDataOrDamage(event.notification) || (state !== 'LOOKING' && vote.peerEpoch > before.peer.acceptedEpoch)
}

/** BCAST-1: the epoch has no zxid left. */
export const isCounterExhausted = ({ after }: ObservedStep): boolean =>
  lastZxid(after.peer.history).counter >= Zxids.MAX_COUNTER - 1

/**
 * Returns whether a timer fired at least `limitMs` after `sinceMs`. An earlier timer also counts during or shortly
 * after a process fault, such as clock drift.
 */
const hasTimedOut = (
  { health }: Context,
  { own, event, nowMs }: ObservedStep,
  sinceMs: number,
  limitMs: number,
): boolean =>
  event.kind === 'TimerFired' && (nowMs - sinceMs >= limitMs || health.process(own.id) > nowMs - 2 * limitMs)

/**
 * Returns whether a learner has a valid reason to leave its leader: a lost connection, a stale or implausible epoch, a
 * timeout, a withdrawn declaration, or a reconfiguration.
 */
const canLeave = (context: Context, step: ObservedStep): boolean => {
  const { own, before, event } = step
  if (event.kind === 'Notified') return mustWithdraw(step)
  // attempts.ts checks whether the attempt has stalled.
  if (event.kind === 'Polled') return before.peer.service.kind === 'NotServing'
  if (event.kind === 'Disconnected') return event.side === 'leader' && !mustRetryConnection(context, step)
  if (event.kind === 'Received' && event.packet.type === 'LEADERINFO') {
    const isStale = event.packet.epoch < before.peer.acceptedEpoch
    return isStale || hasObjected(step)
  }
  // initLimit bounds the time to join the leader. After that, syncLimit bounds the leader's silence.
  if (event.kind === 'TimerFired')
    return before.service.kind === 'NotServing'
      ? hasTimedOut(context, step, own.roleAtMs, step.own.budgets.initMs)
      : hasTimedOut(context, step, own.receivedAtMs, step.own.budgets.syncMs)
  return context.options.reconfiguration === true && isDisplacedByConfiguration(step)
}

/** Returns whether a learner must reconnect instead of leaving, because its leader has offered no epoch (DISC-1). */
const mustRetryConnection = ({ health }: Context, { own, before, nowMs }: ObservedStep): boolean => {
  const { role } = before.peer
  const awaitsEpoch = 'leader' in role && !('epoch' in role.phase)
  // A process fault since the role began may have used up the retries.
  const hasHadFault = health.process(own.id) >= own.roleAtMs
  return awaitsEpoch && nowMs - own.roleAtMs < joinMs && !hasHadFault
}

/** Returns whether a reconfiguration has removed a learner's leader, or changed the learner's role (RECFG-5). */
const isDisplacedByConfiguration = ({ own, before, after }: ObservedStep): boolean => {
  const { role } = before.peer
  if (!('leader' in role)) return false
  const { committed, lastSeen } = after.peer.configuration
  const isObserver = lastSeen.members.some((member) => member.id === own.id && member.role === 'observer')
  return !votersIn(committed).includes(role.leader) || isObserver !== (role.kind === 'Observing')
}

/**
 * Returns whether a leader has a valid reason to step down: it learns of a later epoch or history, loses its quorum,
 * runs out of zxids, withdraws its declaration, or is not established in time.
 */
const canStepDown = (context: Context, step: ObservedStep): boolean => {
  const { own, before, event } = step
  const { acceptedEpoch } = before.peer
  if (event.kind === 'Notified') return mustWithdraw(step)
  // A voter that has promised a later epoch can never follow this leader (DISC-2).
  for (const [id, { info }] of own.learners)
    if (info?.role === 'participant' && info.acceptedEpoch > acceptedEpoch && isVoter(before, id)) return true
  if (before.service.kind === 'Leader') return !hasSyncedQuorum(context, own) || isCounterExhausted(step)
  // From here on, the leader is not established yet.
  if (event.kind === 'Polled') return before.peer.service.kind === 'NotServing'
  if (event.kind !== 'Received') return hasTimedOut(context, step, own.roleAtMs, step.own.budgets.initMs)
  return isVoter(before, event.from) && reportsLaterHistory(step)
}

/**
 * Returns whether a leader has a valid reason to disconnect the learner. A synchronized learner must be silent, or be a
 * voter whose ACK is overdue at two checks in a row. Any other learner must be too slow or ahead of the leader.
 * Unidentified peers may always be dropped.
 */
const canDrop = (context: Context, step: ObservedStep, id: ServerId): boolean => {
  const learner = step.own.learners.get(id)
  if (learner?.info === undefined) return true
  const { info } = learner
  if (learner.syncedAtMs < Infinity)
    return (
      hasTimedOut(context, step, learner.receivedAtMs, step.own.budgets.syncMs) ||
      (info.role === 'participant' && learner.lateChecks >= 2)
    )
  const { acceptedEpoch } = step.before.peer
  // The learner exceeds initLimit (LIVE-2), or has a later epoch (EDGE-2) or history.
  return (
    hasTimedOut(context, step, learner.openedAtMs, step.own.budgets.initMs) ||
    info.acceptedEpoch > acceptedEpoch ||
    reportsLaterHistory(step)
  )
}

/** DISC-5: the event is an ACKEPOCH with a more recent history than the leader's. */
const reportsLaterHistory = ({ before, event }: ObservedStep): boolean => {
  const { role } = before.peer
  if (role.kind !== 'Leading' || event.kind !== 'Received' || event.packet.type !== 'ACKEPOCH') return false
  const { currentEpoch, lastZxid: last } = event.packet
  // Compare by epoch first, and by zxid if the epochs are equal.
  return (currentEpoch - role.summary.currentEpoch || Zxids.compare(last, role.summary.lastZxid)) > 0
}
