/**
 * Checks the protocol steps that keep an election short (ELEC-1…11). No other check detects a skipped step, because the
 * election still succeeds after a retry.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import { lastZxid } from '../../../src/core/history.js'
import type { Looking } from '../../../src/core/state.js'
import type { TimerName } from '../../../src/core/timer.js'
import { isAbstention } from '../../../src/core/vote.js'
import { isSameValue } from '../../world/equality.js'
import { worldTiming } from '../../world/options.js'
import { quorumPredicateOf } from '../../world/quorums.js'
import type { ObservedStep } from './activity.js'
import { hasChangedRole } from './activity.js'
import type { Context } from './context.js'
import { isVoter, votersIn } from '../members.js'
import { hasFired } from '../step.js'

/** Checks one step of an election. The checks do not depend on time, so they also apply during faults. */
export const checkVoting = (context: Context, step: ObservedStep): void => {
  const { role } = step.after.peer
  checkResponse(context, step)
  checkDecision(context, step)
  if (role.kind !== 'Looking') return
  checkBackoff(context, step)
  if (hasChangedRole(step)) checkFirstVote(context, step, role)
  else checkVoteInLaterRound(context, step, role)
  checkVoteIsSent(context, step, role)
  checkFinalWait(context, step, role)
}

const hasNotified = ({ effects }: ObservedStep, id: ServerId): boolean =>
  effects.some((effect) => effect.kind === 'Notify' && effect.to === id)

/** Returns the duration to which the step finally sets the timer, or undefined if it does not set it. */
const timeoutSet = ({ effects }: ObservedStep, name: TimerName): number | undefined => {
  const last = effects.findLast((effect) => 'timer' in effect && effect.timer === name)
  return last?.kind === 'SetTimer' ? last.afterMs : undefined
}

/** Checks that the interval for resending a vote starts at the minimum and doubles up to the maximum (ELEC-11). */
const checkBackoff = ({ report }: Context, step: ObservedStep): void => {
  const { own } = step
  if (hasChangedRole(step)) own.resendMs = worldTiming.minNotificationIntervalMs
  else if (hasFired(step, 'election.resend'))
    own.resendMs = Math.min(2 * own.resendMs, worldTiming.maxNotificationIntervalMs)
  else return
  const afterMs = timeoutSet(step, 'election.resend') ?? Infinity
  if (afterMs !== own.resendMs)
    report('ELEC-11', `server ${own.id} will repeat its vote after ${afterMs} ms instead of ${own.resendMs} ms`)
}

/** Checks that a server enters an election in a new round. A voter must first vote for itself (ELEC-1). */
const checkFirstVote = ({ report }: Context, { own, before, after }: ObservedStep, { proposal }: Looking): void => {
  const { history, currentEpoch, round, incomplete } = after.peer
  const voteForItself = { leader: own.id, zxid: lastZxid(history), peerEpoch: currentEpoch }
  const mayAbstain = incomplete !== undefined && isAbstention(proposal) && proposal.leader === own.id
  const hasWrongVote = isVoter(after, own.id) && !mayAbstain && !isSameValue(proposal, voteForItself)
  if (round === before.peer.round || hasWrongVote)
    report(
      'ELEC-1',
      `server ${own.id} enters an election without starting a new round, ` +
        'or without voting for itself with its own epoch and last zxid',
    )
}

/** Checks that a voter that joins a sender's later round votes for itself or for the sender's candidate (ELEC-4). */
const checkVoteInLaterRound = ({ report }: Context, step: ObservedStep, { proposal: vote }: Looking): void => {
  const { own, event, before, after } = step
  if (before.peer.round === after.peer.round || event.kind !== 'Notified' || !isVoter(after, own.id)) return
  if (vote.leader !== own.id && !isSameValue(vote, event.notification.vote))
    report('ELEC-4', `server ${own.id} carries its vote for server ${vote.leader} into a later round`)
}

/** Returns whether the step gave the server a new vote (`proposal`) or a new round. */
const hasVoteChanged = ({ before, after }: ObservedStep, { proposal }: Looking): boolean => {
  const { role, round } = before.peer
  return role.kind !== 'Looking' || round !== after.peer.round || !isSameValue(role.proposal, proposal)
}

/** Checks that a server sends a changed vote (ELEC-4) or a repeated vote (ELEC-11) to every other voter. */
const checkVoteIsSent = ({ report }: Context, step: ObservedStep, election: Looking): void => {
  const isChanged = hasVoteChanged(step, election)
  if (!isChanged && !hasFired(step, 'election.resend')) return
  for (const id of [step.after.peer.configuration.lastSeen, election.electorate].flatMap(votersIn))
    if (id !== step.own.id && !hasNotified(step, id))
      report(isChanged ? 'ELEC-4' : 'ELEC-11', `server ${step.own.id} does not send its vote to server ${id}`)
}

/** Checks that the final wait for a better vote starts only with a quorum, and has the right duration (ELEC-5). */
const checkFinalWait = ({ report, options }: Context, step: ObservedStep, election: Looking): void => {
  const { own, before, after } = step
  if (!election.finalizing) return
  const wasWaiting = before.peer.role.kind === 'Looking' && before.peer.role.finalizing
  if (wasWaiting && !hasVoteChanged(step, election)) return
  const supporters = [...election.received]
    .filter(([, { round, vote }]) => round === after.peer.round && isSameValue(vote, election.proposal))
    .map(([id]) => id)
  const lacksQuorum = !quorumPredicateOf(votersIn(election.electorate), options.groups)(supporters)
  if (lacksQuorum || timeoutSet(step, 'election.finalize') !== worldTiming.finalizeWaitMs)
    report(
      'ELEC-5',
      `server ${own.id} starts the finalizeWait timer without a quorum of votes, ` +
        'or does not set it to the configured duration',
    )
}

/** ELEC-5.1: on receiving a LOOKING vote, a server ends the election immediately if and only if all voters agree. */
const checkDecision = ({ report }: Context, { own, event, before, after }: ObservedStep): void => {
  const { role } = before.peer
  if (event.kind !== 'Notified' || event.notification.state !== 'LOOKING' || role.kind !== 'Looking') return
  const next = after.peer.role
  if (next.kind === 'Stopped') return
  const voters = votersIn(next.kind === 'Looking' ? next.electorate : next.finalVote.configuration)
  if (!voters.includes(own.id)) return
  if (next.kind !== 'Looking') {
    if (!voters.every((id) => id === event.from || role.received.has(id)))
      report('ELEC-5', `server ${own.id} ends the election without waiting for a better vote`)
    return
  }
  const isUnanimous = voters
    .map((id) => next.received.get(id))
    .every((each) => each?.state === 'LOOKING' && isSameValue(each.vote, next.proposal))
  if (isUnanimous && !isAbstention(next.proposal))
    report('ELEC-5', `server ${own.id} keeps waiting although all voters agree`)
}

/** Checks that a voter responds to a server that has missed the result or a round, but not to one with a leader. */
const checkResponse = ({ report, options }: Context, step: ObservedStep): void => {
  const { own, event, before } = step
  if (event.kind !== 'Notified' || hasChangedRole(step)) return
  const { from, notification } = event
  const { role, round } = before.peer
  if (notification.state !== 'LOOKING') {
    // Two such servers would respond to each other forever. With reconfiguration, a hint can introduce a voter.
    if (hasNotified(step, from) && (role.kind !== 'Looking' || options.reconfiguration !== true))
      report('ELEC-8', `server ${own.id} responds to server ${from}, which already has a leader`)
    return
  }
  if (hasNotified(step, from)) return
  if (options.reconfiguration !== true && !isVoter(before, from))
    report('ELEC-9', `server ${own.id} does not respond to observer ${from}, which needs to find the leader`)
  if (![own.id, from, notification.vote.leader].every((id) => isVoter(before, id))) return
  if (role.kind === 'Leading' || role.kind === 'Following')
    report('ELEC-8', `server ${own.id} does not report the current leader to server ${from}`)
  else if (role.kind === 'Looking' && notification.round < round)
    report('ELEC-4', `server ${own.id} does not notify server ${from} of the newer election round`)
}
