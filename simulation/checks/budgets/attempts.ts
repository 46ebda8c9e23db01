/**
 * Checks the limits of an *attempt*, which is a server's discovery and synchronization in one role (LIVE-2). The checks
 * count polls instead of time, so they also apply during faults.
 */
import type { ObservedStep } from './activity.js'
import { hasChangedRole, NO_ATTEMPTS } from './activity.js'
import { attemptMsOf } from './budgets.js'
import type { Context } from './context.js'
import { isQuorum } from './context.js'
import { hasEffect } from '../effects.js'
import { hasFired } from '../step.js'

/** A server may continue an idle attempt for this long, even if its syncLimit is shorter. */
const MIN_STALL_MS = 1000

/** Checks a poll of an attempt, and updates the record of the server's attempts. */
export const checkAttempts = (context: Context, step: ObservedStep): void => {
  const { own, event, before, effects } = step
  const { attempts } = own
  const isAttempt = 'phase' in before.peer.role && before.peer.service.kind === 'NotServing'
  if (isAttempt && event.kind === 'Polled') {
    attempts.isPolled = true
    // Waiting for the server's own disk counts as progress.
    attempts.idlePolls = event.hasProgressed || before.peer.pending.length > 0 ? 0 : attempts.idlePolls + 1
    checkStall(context, step)
    if (hasChangedRole(step)) attempts.stalls += 1
    else checkExtension(context, step)
  }
  if (isAttempt && attempts.isPolled && hasFired(step, 'phase.limit')) attempts.timeouts += 1
  if (event.kind === 'Notified' && event.notification.state === 'LOOKING') attempts.hasSeenLooking = true
  if (event.kind === 'Persisted') attempts.hasAdvanced = true
  if (hasChangedRole(step)) own.attempts = { ...attempts, hasAdvanced: true, idlePolls: -1, hasSeenLooking: false }
  if (hasEffect(effects, 'ServiceChanged')) own.attempts = { ...NO_ATTEMPTS }
}

/** Checks that a poll restarts initLimit exactly if the attempt has advanced, and doubles it after each timeout. */
const checkExtension = ({ report }: Context, { own, nowMs, effects }: ObservedStep): void => {
  const { attempts } = own
  const timer = effects.filter((effect) => effect.kind === 'SetTimer').find((each) => each.timer === 'phase.limit')
  const dueMs = attempts.hasAdvanced ? attemptMsOf(own.budgets.initMs, attempts.timeouts) : undefined
  if (timer?.afterMs !== dueMs)
    report('LIVE-2', `server ${own.id} extends its attempt by ${timer?.afterMs ?? 0} ms instead of ${dueMs ?? 0} ms`)
  if (attempts.hasAdvanced) attempts.extendedAtMs = nowMs
  attempts.hasAdvanced = false
}

/** Checks that a server ends an idle attempt after about syncLimit, unless it has a reason to wait for initLimit. */
const checkStall = (context: Context, step: ObservedStep): void => {
  const { id, budgets, attempts } = step.own
  const idleMs = attempts.idlePolls * budgets.heartbeatMs
  const factor = 2 ** attempts.stalls
  const mustWait = hasReasonToWait(context, step)
  if (hasChangedRole(step)) {
    // A reason to wait no longer counts once a LOOKING server has notified this one.
    if (idleMs < factor * budgets.syncMs || (mustWait && !attempts.hasSeenLooking))
      context.report('LIVE-2', `server ${id} ends its attempt after only ${idleMs} ms without progress`)
  } else if (!mustWait && idleMs >= factor * Math.max(budgets.syncMs, MIN_STALL_MS))
    context.report('LIVE-2', `server ${id} continues its attempt after ${idleMs} ms without progress`)
}

/** Returns whether a leader has a quorum, or a learner's leader may be waiting for other voters or a new epoch. */
const hasReasonToWait = ({ options }: Context, { own, before }: ObservedStep): boolean => {
  const { role, acceptedEpoch } = before.peer
  if (!('leader' in role)) {
    const followers = [...own.learners].filter(([, { info }]) => info?.role === 'participant').map(([id]) => id)
    return isQuorum(options, before, [own.id, ...followers])
  }
  if (role.phase.kind === 'AwaitingLeaderInfo') return acceptedEpoch > role.finalVote.vote.peerEpoch
  return role.phase.kind === 'AwaitingUptodate' && !isQuorum(options, before, [own.id, role.leader])
}
