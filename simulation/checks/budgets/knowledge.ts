/**
 * Checks that a server knows exactly what its peers have told it. Refinement checks that each message is true when it is
 * sent. A wrong record therefore fails at once, even if no decision relies on it in this run.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Notification } from '../../../src/core/message.js'
import type { FinalVote, Leading, Learner, Looking } from '../../../src/core/state.js'
import { isAbstention } from '../../../src/core/vote.js'
import * as Zxids from '../../../src/core/zxid.js'
import { isSameValue } from '../../world/equality.js'
import { quorumPredicateOf } from '../../world/quorums.js'
import type { LearnerConnection, ObservedStep } from './activity.js'
import { hasObjected } from './activity.js'
import type { Context } from './context.js'
import { isVoter, votersIn } from '../members.js'

/** Checks the server's records of its learners and of the votes. Call this after the step is recorded. */
export const checkRecords = (context: Context, step: ObservedStep): void => {
  const { event, before, after } = step
  const [former, role] = [before.peer.role, after.peer.role]
  if (role.kind === 'Leading' && (role !== former || event.kind === 'Received')) checkLearners(context, step, role)
  if (role.kind === 'Looking' && !hasObjected(step)) checkRecordedVotes(context, step, role)
  const hasDecided = 'finalVote' in role && after.peer.incarnation === before.peer.incarnation + 1
  if (former.kind === 'Looking' && hasDecided && event.kind === 'Notified' && event.notification.state !== 'LOOKING')
    checkJoin(context, step, withReport(former, event.from, event.notification, before.peer.round), role.finalVote)
}

// --- a leader's learners

const checkLearners = ({ report }: Context, step: ObservedStep, { learners, phase }: Leading): void => {
  const { own, before, after } = step
  if (learners.length !== own.learners.size)
    report(
      'BCAST-8',
      `leader ${own.id} has records of ${learners.length} learners, but ${own.learners.size} are connected`,
    )
  const isNewEpoch = 'epoch' in phase && after.peer.acceptedEpoch !== before.peer.acceptedEpoch
  for (const learner of learners) {
    const connection = own.learners.get(learner.id)
    const error = connection === undefined ? NOT_CONNECTED : findError(learner, connection, isVoter(after, learner.id))
    if (error !== undefined)
      report(error.clause, `leader ${own.id} is wrong about ${error.about} of server ${learner.id}`)
    const { isCounted, stage } = learner
    if (isNewEpoch && isCounted && stage.kind === 'Registered' && stage.acceptedEpoch >= phase.epoch)
      report(
        'DISC-2',
        `leader ${own.id} chooses epoch ${phase.epoch}, which is not above the promise of server ${learner.id}`,
      )
  }
}

interface RecordError {
  readonly clause: string
  readonly about: string
}

const NOT_CONNECTED: RecordError = { clause: 'BCAST-8', about: 'the connection' }

/** Compares a leader's record of a learner with the messages on its current connection. */
const findError = (
  { stage, isCounted, isObserver }: Learner,
  { info, isLowered, lastZxid, isNewPromise, syncedAtMs, acknowledged }: LearnerConnection,
  isVoting: boolean,
): RecordError | undefined => {
  if ((stage.kind === 'Connected') !== (info === undefined)) return { clause: 'DISC-1', about: 'the registration' }
  if (isObserver !== (info?.role === 'observer') || isCounted !== (info?.role === 'participant' && isVoting))
    return { clause: 'OBS-1', about: 'the role' }
  if ('acceptedEpoch' in stage && stage.acceptedEpoch !== info?.acceptedEpoch && isLowered !== true)
    return { clause: 'DISC-2', about: 'the earlier promise' }
  const awaitsPromise = stage.kind === 'Connected' || stage.kind === 'Registered' || stage.kind === 'Offered'
  if (awaitsPromise !== (lastZxid === undefined)) return { clause: 'DISC-5', about: 'the promise' }
  if (stage.kind === 'AcknowledgedEpoch') {
    const counts = isNewPromise === true && !isSameValue(lastZxid, Zxids.UNTRUSTED)
    if (stage.counts !== counts || !isSameValue(stage.lastZxid, lastZxid))
      return { clause: 'DISC-5', about: 'the promise' }
  }
  if ((stage.kind === 'Synced') !== (syncedAtMs !== Infinity)) return { clause: 'SYNC-3', about: 'the adopted epoch' }
  if (stage.kind === 'Synced' && !Zxids.equals(stage.acked, acknowledged))
    return { clause: 'BCAST-3', about: 'the durable log' }
  return undefined
}

// --- the votes of an election

type Report = Pick<Notification, 'state' | 'round' | 'vote'>

const isSameReport = (one: Report | undefined, other: Report): boolean =>
  one?.state === other.state && one.round === other.round && isSameValue(one.vote, other.vote)

/** Checks that each recorded vote was received in this election, and that a voter's notification is recorded. */
const checkRecordedVotes = ({ report }: Context, { own, event, before, after }: ObservedStep, role: Looking): void => {
  const { round, incarnation, incomplete } = after.peer
  const former =
    before.peer.role.kind === 'Looking' && before.peer.incarnation === incarnation ? before.peer.role : undefined
  const notified = former !== undefined && event.kind === 'Notified' ? event : undefined
  const wasReceived = (set: 'received' | 'outOfElection', id: ServerId, recorded: Report): boolean =>
    isSameReport(former?.[set].get(id), recorded) ||
    (notified?.from === id && isSameReport(notified.notification, recorded))
  for (const [id, recorded] of role.received)
    if (
      recorded.round !== round ||
      !(id === own.id ? isSameValue(recorded.vote, role.proposal) : wasReceived('received', id, recorded))
    )
      report('ELEC-4', `server ${own.id} counts a vote that server ${id} has not cast in round ${round}`)
  for (const [id, recorded] of role.outOfElection)
    if (recorded.state === 'LOOKING' || !wasReceived('outOfElection', id, recorded))
      report('ELEC-6', `server ${own.id} records a leader that server ${id} has not reported`)
  if (notified === undefined || incomplete !== undefined) return
  const { from, notification } = notified
  const { state, vote } = notification
  if (state === 'OBSERVING' || isAbstention(vote) || !isVoter(after, from) || !isVoter(after, vote.leader)) return
  if (notification.round === round && !isSameReport(role.received.get(from), notification))
    report('ELEC-4', `server ${own.id} does not count the vote of server ${from}`)
  if (state !== 'LOOKING' && !isSameReport(role.outOfElection.get(from), notification))
    report('ELEC-6', `server ${own.id} does not record the leader of server ${from}`)
}

interface Evidence extends Pick<Looking, 'lookingMs' | 'finalizing'> {
  readonly sender: ServerId
  readonly received: ReadonlyMap<ServerId, Report>
  readonly outOfElection: ReadonlyMap<ServerId, Report>
}

/** Returns what a LOOKING server knows after a notification from a server that has a leader. */
const withReport = (role: Looking, sender: ServerId, sent: Report, round: Report['round']): Evidence => ({
  ...role,
  sender,
  received: sent.round === round ? new Map<ServerId, Report>(role.received).set(sender, sent) : role.received,
  outOfElection: new Map<ServerId, Report>(role.outOfElection).set(sender, sent),
})

/**
 * Checks that a server joins a leader only if that server leads, and has a quorum (ELEC-6, ELEC-7). After its first
 * resend, the server may also count the voters that are still looking.
 */
const checkJoin = ({ report, options }: Context, { own }: ObservedStep, evidence: Evidence, won: FinalVote): void => {
  const { sender, received, outOfElection, lookingMs, finalizing } = evidence
  const { leader, peerEpoch } = won.vote
  const voters = votersIn(won.configuration)
  const isQuorum = quorumPredicateOf(voters, options.groups)
  const reportsOf = (id: ServerId): readonly Report[] => [received, outOfElection].flatMap((set) => set.get(id) ?? [])
  if (leader !== own.id && !reportsOf(leader).some(({ state }) => state === 'LEADING'))
    return report('ELEC-7', `server ${own.id} joins server ${leader}, which has not reported that it leads`)
  const follows = (id: ServerId): boolean =>
    reportsOf(id).some(({ vote }) => vote.leader === leader && vote.peerEpoch === peerEpoch)
  if (isQuorum(voters.filter(follows))) return
  const isFree = (id: ServerId): boolean =>
    reportsOf(id).some(({ state, vote }) => state === 'LOOKING' && !isAbstention(vote))
  const hasSteppedDown = sender !== leader && received.get(leader)?.state === 'LOOKING'
  if (lookingMs === 0 || finalizing || hasSteppedDown || !isQuorum(voters.filter((id) => follows(id) || isFree(id))))
    report('ELEC-6', `server ${own.id} joins server ${leader}, although the votes do not show that it has a quorum`)
}
