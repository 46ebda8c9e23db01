/** Checks that a server excludes only the leaders that have failed it, and neither too briefly nor too long (ELEC-15). */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Looking } from '../../../src/core/state.js'
import type { Server } from '../../../src/server/state.js'
import type { ObservedStep } from './activity.js'
import { hasChangedRole } from './activity.js'
import type { Context } from './context.js'
import { hasFired } from '../step.js'

const SUSPICION_MS = 600
const LONG_SUSPICION_MS = 3000

const suspectsOf = ({ peer }: Server): readonly ServerId[] =>
  [...peer.failedLeaders].filter(([, status]) => status !== 'Failed').map(([id]) => id)

/** Checks how one step changes the server's record of failed leaders, and that the server obeys that record. */
export const checkSuspicion = (context: Context, step: ObservedStep): void => {
  const { before } = step
  const { role } = before.peer
  if (role.kind !== 'Looking') return hasChangedRole(step) ? checkFailure(context, step) : undefined
  if (before.peer.failedLeaders.size === 0) return
  checkExclusion(context, step, role)
  if (hasFired(step, 'election.resend')) checkDuration(context, step, role)
}

/**
 * Checks that a learner which leaves its leader before serving records that failure. The leader becomes a suspect after
 * a timeout, if it has offered no epoch, or at its second failure (ELEC-15.1).
 */
const checkFailure = ({ report }: Context, { own, event, before, after }: ObservedStep): void => {
  const { role, service, failedLeaders } = before.peer
  const leader = 'leader' in role && service.kind === 'NotServing' ? role.leader : undefined
  for (const id of after.peer.failedLeaders.keys())
    if (id !== leader && !failedLeaders.has(id)) report('ELEC-15', `server ${own.id} blames server ${id} without cause`)
  const hasTimedOut = event.kind === 'TimerFired' || event.kind === 'Polled'
  if (leader === undefined || !('phase' in role) || (!hasTimedOut && event.kind !== 'Disconnected')) return
  const isSuspect = hasTimedOut || !('epoch' in role.phase) || failedLeaders.has(leader)
  if (!after.peer.failedLeaders.has(leader) || suspectsOf(after).includes(leader) !== isSuspect)
    report(
      'ELEC-15',
      `server ${own.id} ${isSuspect ? 'does not suspect' : 'misjudges the first failure of'} server ${leader}`,
    )
}

/** ELEC-15.2: a server neither switches its vote to a suspect nor joins one. */
const checkExclusion = ({ report }: Context, { own, after }: ObservedStep, { proposal }: Looking): void => {
  const { role } = after.peer
  if (role.kind === 'Stopped') return
  const { leader } = role.kind === 'Looking' ? role.proposal : role.finalVote.vote
  if (leader !== proposal.leader && suspectsOf(after).includes(leader))
    report('ELEC-15', `server ${own.id} supports the suspect ${leader}`)
}

/** ELEC-15.3: a suspicion lasts longer only while another voter may still follow a suspect, or a quorum agrees. */
const checkDuration = ({ report }: Context, { own, before, after }: ObservedStep, role: Looking): void => {
  const suspects = suspectsOf(before)
  if (suspects.length === 0) return
  const { received, outOfElection, finalizing } = role
  const lookingMs = role.lookingMs + role.resendAfterMs
  const latest = new Map([...outOfElection, ...received])
  const followsSuspect = (votes: Looking['received'], isMeant: (leader: ServerId) => boolean): boolean =>
    votes
      .values()
      .some(({ state, vote: { leader } }) => state === 'FOLLOWING' && suspects.includes(leader) && isMeant(leader))
  const hasGivenUp = (leader: ServerId): boolean => latest.get(leader)?.state === 'LOOKING'
  const isLost = (leader: ServerId): boolean =>
    hasGivenUp(leader) || before.peer.failedLeaders.get(leader) === 'Unreachable'
  const usualMs = followsSuspect(outOfElection, isLost) ? LONG_SUSPICION_MS : SUSPICION_MS
  const dueMs = followsSuspect(latest, hasGivenUp) ? own.budgets.initMs : usualMs
  const hasEnded = suspectsOf(after).length === 0
  if (hasEnded !== (lookingMs >= dueMs && !finalizing))
    report(
      'ELEC-15',
      `server ${own.id} ${hasEnded ? 'ends' : 'keeps'} a suspicion of ${dueMs} ms after ${lookingMs} ms`,
    )
}
