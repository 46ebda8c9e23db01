/**
 * Checks each quorum message when it is sent, and records acknowledgements when they are received.
 *
 * The checker sees no disks and no memory. It infers the steps that a sender must have taken, and applies them to the
 * specification (spec/zab.ts):
 * - `abstract.observe` applies a step and checks its guards. `abstract.refute` reports a violation.
 * - After a violation, `abstract.isOver()` is true, and both do nothing for the rest of the message. That includes an
 *   *ignored* violation, after which the check continues with the next message (violations.ts).
 * - `abstract.pointIn(epoch, zxid)` is the last transaction at or before `zxid` in the history of `epoch`.
 */
import type { LeaderMessage, LearnerMessage, QuorumMessage } from '../../src/core/message.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { withoutLast } from '../../spec/history.js'
import { epochOf } from '../../spec/state.js'
import type { SentClaim } from '../../simulation/refinement/messages.js'
import { claimOf } from '../../simulation/refinement/messages.js'
import type { Content, ProtocolEvent, ReportedState } from './event.js'
import type { CheckContext } from './leader-steps.js'
import {
  adoptOwnEpoch,
  commit,
  establish,
  inferAdoption,
  offerEpoch,
  persistLog,
  propose,
  proposeUnsent,
  startEpoch,
} from './leader-steps.js'
import { lastPromiseOf, checkReportedState } from './reported-state.js'
import type { ObservedConnection, ObservedLeadership, ObservedServer } from './servers.js'
import { confirmStored, makeConnection } from './servers.js'
import type { ViolationReport } from './violations.js'

type Message = QuorumMessage<Content>

/** A leader's message that follows the learner's ACKEPOCH. */
type ReplicationMessage = Exclude<LeaderMessage<Content>, { readonly type: 'PING' | 'LEADERINFO' }>

/** A connection on which the leader has offered `epoch`, with the servers at its two ends. */
interface Link {
  readonly leader: ObservedServer
  readonly learner: ObservedServer
  readonly connection: ObservedConnection
  readonly epoch: Epoch
}

/** Returns where the learner's log ends once it has processed all messages sent so far. */
const logEndOf = ({ connection }: Link): Zxid => connection.end ?? Zxids.ZERO

/** Returns whether the leader has yet to send NEWLEADER on the connection. */
const isSynchronizing = ({ connection }: Link): boolean => connection.endAtNewLeader === undefined

/** Proposals start at counter 1. Counter 0 identifies NEWLEADER, and stands for the end of the initial history. */
const isEpochStart = (zxid: Zxid): boolean => zxid.counter === 0

/** Returns whether only learners send this type of message. */
const isLearnerMessage = (message: Message): message is LearnerMessage =>
  message.type === 'FOLLOWERINFO' || message.type === 'ACKEPOCH' || message.type === 'ACK'

/** Checks a message at the time that it is sent. Ignores PING. */
export const checkSent = (
  context: CheckContext,
  from: ObservedServer,
  to: ObservedServer,
  message: Message,
  event: ProtocolEvent,
): void => {
  if (message.type === 'PING') return
  if (isLearnerMessage(message)) checkLearnerMessage(context, from, to, message, event)
  else checkLeaderMessage(context, from, to, message)
}

// --- learners

/** Checks a learner's message. FOLLOWERINFO starts a connection, and any other message requires LEADERINFO first. */
const checkLearnerMessage = (
  context: CheckContext,
  learner: ObservedServer,
  leader: ObservedServer,
  message: Exclude<LearnerMessage, { readonly type: 'PING' }>,
  event: ProtocolEvent,
): void => {
  if (message.type === 'FOLLOWERINFO') return checkFollowerInfo(context, learner, leader, message.acceptedEpoch)
  const { connection } = learner
  if (connection?.epoch === undefined)
    return context.abstract.refute({
      property: message.type,
      clauses: ['DISC-4', 'SYNC-2'],
      what: `Server ${learner.id} sends ${message.type} to server ${leader.id} before receiving LEADERINFO.`,
    })
  const link: Link = { leader, learner, connection, epoch: connection.epoch }
  if (message.type === 'ACKEPOCH') return checkAckEpoch(context, link, message, event)
  if (isEpochStart(message.zxid)) checkNewLeaderAck(context, link, message.zxid)
  else checkProposalAck(context, link, message.zxid)
  learner.lastAck = event
}

/** Records that a learner joins a leader, which ends the learner's own term and election. */
const checkFollowerInfo = (
  context: CheckContext,
  learner: ObservedServer,
  leader: ObservedServer,
  acceptedEpoch: Epoch,
): void => {
  // FOLLOWERINFO starts a new connection. Until LEADERINFO, the record of a connection is as good as a new one.
  const hasUnusedConnection = learner.connection?.leader === leader.id && learner.connection.epoch === undefined
  if (!hasUnusedConnection) learner.connection = makeConnection(leader.id)
  // A server that follows no longer leads, votes or waits to be appointed as leader.
  learner.leadership = undefined
  learner.votedInRound = undefined
  learner.endAtActivation = undefined
  // This message is the only evidence of the epoch on the learner's disk.
  checkReportedState(context, learner, { acceptedEpoch })
}

type AckEpoch = Extract<LearnerMessage, { readonly type: 'ACKEPOCH' }>

/** A learner that had already promised the epoch sends `REPEATED_PROMISE`, which is negative, as its currentEpoch. */
const isNewPromise = ({ currentEpoch }: AckEpoch): boolean => currentEpoch >= 0

/** An incomplete server sends the placeholder `UNTRUSTED`, which says nothing about its log (ELEC-10.4). */
const hasLogReport = ({ lastZxid }: AckEpoch): boolean => !Zxids.equals(lastZxid, Zxids.UNTRUSTED)

/** Checks an ACKEPOCH, which promises the offered epoch and reports the state of the learner's disk (DISC-4). */
const checkAckEpoch = (context: CheckContext, link: Link, message: AckEpoch, event: ProtocolEvent): void => {
  const { abstract } = context
  const { leader, learner, connection, epoch } = link
  if (isNewPromise(message)) checkNewPromise(context, link)
  const isReportAccepted = !abstract.isOver() && tryReport(context, learner, message)
  abstract.observe(learner, { kind: 'Promised', epoch, leader: leader.id })
  const lastZxid = abstract.pointIn(message.lastZxid.epoch, message.lastZxid)
  connection.end = lastZxid
  learner.lastAck = event
  // The precondition would only repeat the violation of the report.
  if (!isReportAccepted) return
  // Without a log to report, the message claims only the promise, like a repeated one.
  const currentEpoch = hasLogReport(message) ? message.currentEpoch : Zxids.REPEATED_PROMISE
  checkPrecondition(context, learner, leader, epoch, { type: 'ACKEPOCH', currentEpoch, lastZxid })
}

/**
 * Checks the state that an ACKEPOCH reports. After an ignored violation, returns false and resumes the check, so that
 * the learner's promise is still recorded. The leader's next messages would otherwise be false alarms.
 */
const tryReport = (context: CheckContext, learner: ObservedServer, message: AckEpoch): boolean => {
  const reported: ReportedState = {
    ...(isNewPromise(message) && { currentEpoch: message.currentEpoch }),
    ...(hasLogReport(message) && { lastZxid: message.lastZxid }),
  }
  checkReportedState(context, learner, reported)
  const hadIgnoredViolation = context.abstract.violations.resume()
  return !hadIgnoredViolation
}

/** DISC-4: a server may promise an epoch only if it is higher than all epochs that it promised before. */
const checkNewPromise = ({ abstract }: CheckContext, { learner, leader, epoch }: Link): void => {
  const last = lastPromiseOf(abstract, learner)
  if (epoch > last) return
  abstract.refute({
    property: 'ACKEPOCH',
    clauses: ['DISC-4', 'RECV-2'],
    what:
      `Server ${learner.id} promises epoch ${epoch} to server ${leader.id}, ` +
      `but it has already promised epoch ${last}.`,
    premise: 'not promised before',
    instead: [epoch === last ? 'ACKEPOCH with currentEpoch -1, which does not count toward the quorum' : 'no response'],
    because: [learner.lastAck],
  })
}

/** Checks an ACK of NEWLEADER, which implies that the learner has adopted the epoch (SYNC-2). */
const checkNewLeaderAck = (context: CheckContext, link: Link, zxid: Zxid): void => {
  const { leader, learner, connection, epoch } = link
  if (isSynchronizing(link)) return context.abstract.refute(earlyAck(link, zxid, ['SYNC-2']))
  connection.hasJoined = true
  confirmStored(learner, connection.initialEnd ?? Zxids.ZERO)
  inferAdoption(context, learner, epoch)
  checkPrecondition(context, learner, leader, epoch, { type: 'ACK', zxid })
}

/** Checks an ACK of a proposal, which implies that the learner has persisted the proposal (SYNC-10, BCAST-3). */
const checkProposalAck = (context: CheckContext, link: Link, zxid: Zxid): void => {
  const { abstract } = context
  const { initialEnd, hasJoined } = link.connection
  const wasSent = !isSynchronizing(link) && !Zxids.isAfter(zxid, logEndOf(link))
  if (!wasSent) return abstract.refute(earlyAck(link, zxid, ['BCAST-3', 'BCAST-2']))
  // The ACK of NEWLEADER must come first, and it already covers the initial history.
  if (!hasJoined) return abstract.refute(ackBeforeJoining(link, zxid))
  const isInInitialHistory = initialEnd !== undefined && !Zxids.isAfter(zxid, initialEnd)
  if (isInInitialHistory) return abstract.refute(ackOfInitialHistory(link, zxid))
  confirmStored(link.learner, zxid)
  persistLog(context, link.learner, link.epoch, zxid)
  abstract.observe(link.learner, { kind: 'Acknowledged', zxid })
}

/** Describes an ACK of a message that the leader has not sent yet. */
const earlyAck = (link: Link, zxid: Zxid, clauses: readonly string[]): ViolationReport => ({
  property: 'acknowledge',
  clauses,
  what:
    `Server ${link.learner.id} acknowledges ${Zxids.show(zxid)} too early: ` +
    'the leader has not yet sent NEWLEADER or that proposal.',
  instead: [`an ACK of ${Zxids.show(logEndOf(link))} or earlier`],
})

/** Describes an ACK of a proposal that precedes the ACK of NEWLEADER. */
const ackBeforeJoining = ({ learner, leader, epoch }: Link, zxid: Zxid): ViolationReport => ({
  property: 'acknowledge',
  clauses: ['SYNC-10', 'SYNC-2'],
  what:
    `Server ${learner.id} acknowledges ${Zxids.show(zxid)} ` +
    `before it has acknowledged NEWLEADER from server ${leader.id}.`,
  instead: [`acknowledging NEWLEADER (${Zxids.show(Zxids.newLeaderZxid(epoch))}) first`],
})

/** Describes a separate ACK of a transaction that the ACK of NEWLEADER should already have covered. */
const ackOfInitialHistory = ({ learner, epoch }: Link, zxid: Zxid): ViolationReport => ({
  property: 'acknowledge',
  clauses: ['SYNC-2', 'RECV-3', 'SYNC-10'],
  what:
    `Server ${learner.id} acknowledges ${Zxids.show(zxid)} after acknowledging NEWLEADER of epoch ${epoch}. ` +
    'That transaction is in the initial history, which must be durable before the ACK of NEWLEADER.',
  premise: 'the initial history is durable',
  instead: ['no separate ACK, because the ACK of NEWLEADER covers the initial history'],
  because: [learner.lastAck],
})

/** Records an ACKEPOCH or ACK that the leader may now count toward a quorum. A repeated promise does not count. */
export const recordReceipt = (from: ObservedServer, to: ObservedServer, message: Message): void => {
  const { leadership } = to
  if (leadership === undefined) return
  if (message.type === 'ACKEPOCH' && isNewPromise(message)) leadership.epochAcks.add(from.id)
  if (message.type !== 'ACK' || message.zxid.epoch !== leadership.epoch) return
  if (isEpochStart(message.zxid)) leadership.newLeaderAcks.add(from.id)
  else leadership.acks.set(from.id, message.zxid)
}

// --- leaders

/**
 * Checks a leader's message. LEADERINFO offers an epoch. Any other message requires the learner's ACKEPOCH, and must
 * agree with the leader's inferred steps and with the learner's log.
 */
const checkLeaderMessage = (
  context: CheckContext,
  leader: ObservedServer,
  learner: ObservedServer,
  message: Exclude<LeaderMessage<Content>, { readonly type: 'PING' }>,
): void => {
  const { abstract } = context
  if (message.type === 'LEADERINFO') return checkLeaderInfo(context, leader, learner, message.epoch)
  const { leadership } = leader
  // The learner may have disconnected or reconnected without the leader noticing yet.
  const connection = leadership?.connections.get(learner.id)
  // ACKEPOCH sets `end`.
  if (leadership === undefined || connection?.end === undefined)
    return abstract.refute({
      property: message.type,
      clauses: ['SYNC-1', 'DISC-5'],
      what: `Server ${leader.id} sends ${message.type} to server ${learner.id} before receiving its ACKEPOCH.`,
    })
  inferLeaderSteps(context, leader, leadership, message)
  if (abstract.isOver()) return
  const link: Link = { leader, learner, connection, epoch: leadership.epoch }
  trackLearnerLog(context, link, message)
  checkPrecondition(context, leader, learner, link.epoch, message)
  if (message.type === 'COMMIT') checkProposalWasSent(context, link, message.zxid)
}

/** Checks the epoch that a leader offers, and binds the learner's connection to that epoch. */
const checkLeaderInfo = (
  context: CheckContext,
  leader: ObservedServer,
  learner: ObservedServer,
  epoch: Epoch,
): void => {
  inferLogOfAppointedLeader(context, leader)
  offerEpoch(context, leader, epoch)
  // A learner that has moved to another leader never receives this offer.
  if (learner.connection?.leader === leader.id) {
    learner.connection.epoch = epoch
    leader.leadership?.connections.set(learner.id, learner.connection)
  }
  checkPrecondition(context, leader, learner, epoch, { type: 'LEADERINFO', epoch })
}

/**
 * A vote normally reports a leader's log. Apache ZooKeeper's reconfiguration can appoint a leader, which casts no vote
 * (RECFG-5). Assumes that such a leader has logged every transaction that it was sent.
 */
const inferLogOfAppointedLeader = (context: CheckContext, leader: ObservedServer): void => {
  if (leader.endAtActivation === undefined) return
  checkReportedState(context, leader, { lastZxid: leader.endAtActivation })
  leader.endAtActivation = undefined
}

/** Checks that the COMMIT of a proposal of this epoch follows that proposal on the connection. */
const checkProposalWasSent = ({ abstract }: CheckContext, link: Link, committed: Zxid): void => {
  if (committed.epoch !== link.epoch || !Zxids.isAfter(committed, logEndOf(link))) return
  abstract.refute({
    property: 'COMMIT',
    clauses: ['BCAST-1', 'SYNC-7', 'SYNC-11', 'SYNC-4'],
    what: `${showSend(link, `COMMIT ${Zxids.show(committed)}`)} before it has sent the proposal.`,
    instead: [`sending PROPOSAL ${Zxids.show(committed)} first`],
  })
}

/** Applies the internal steps that the leader must have taken before the message. Steps already taken are skipped. */
const inferLeaderSteps = (
  context: CheckContext,
  leader: ObservedServer,
  leadership: ObservedLeadership,
  message: ReplicationMessage,
): void => {
  switch (message.type) {
    case 'DIFF':
    case 'TRUNC':
    case 'SNAP':
      startEpoch(context, leader, leadership)
      // A leader that is a quorum by itself may have proposed transactions before any learner connected.
      return proposeUnsent(context, leader, message.zxid)
    case 'NEWLEADER':
      return adoptOwnEpoch(context, leader, leadership)
    case 'UPTODATE':
      return establish(context, leader, leadership)
    case 'PROPOSAL':
      startEpoch(context, leader, leadership)
      return propose(context, leader, leadership, message.entry)
    case 'INFORM':
    case 'INFORMANDACTIVATE':
      startEpoch(context, leader, leadership)
      propose(context, leader, leadership, message.entry)
      return commit(context, leader, leadership, message.entry.zxid)
    case 'COMMIT':
    case 'COMMITANDACTIVATE':
      return commit(context, leader, leadership, message.zxid)
  }
}

// --- the learner's log

const showSend = ({ leader, learner }: Link, what: string): string =>
  `Server ${leader.id} sends ${what} to server ${learner.id}`

/** Tracks the expected end of the learner's log and checks that it has no gaps (SYNC-4, SYNC-7, SYNC-11). */
const trackLearnerLog = (context: CheckContext, link: Link, message: ReplicationMessage): void => {
  const { learner, connection, epoch } = link
  switch (message.type) {
    case 'DIFF':
      learner.wasTruncated = false
      return checkLogIsPrefix(context, link)
    case 'TRUNC':
    case 'SNAP': {
      const kept = context.abstract.pointIn(epoch, message.zxid)
      // The check of the learner's next report needs to know how its log may have become shorter.
      learner.wasTruncated = message.type === 'TRUNC'
      learner.lastReplacement = { type: message.type, epoch, kept }
      return moveLogEnd(link, kept)
    }
    case 'PROPOSAL':
    case 'INFORM':
    case 'INFORMANDACTIVATE':
      return appendToLog(context, link, message.type, message.entry.zxid)
    case 'NEWLEADER':
      checkInitialHistoryWasSent(context, link)
      connection.endAtNewLeader ??= logEndOf(link)
      return
    case 'COMMIT':
    case 'COMMITANDACTIVATE':
      // A COMMIT before NEWLEADER extends the history that the ACK of NEWLEADER covers.
      if (isSynchronizing(link)) connection.initialEnd = message.zxid
      // The reconfiguration may appoint this learner as leader, without a vote that reports its log.
      if (message.type === 'COMMITANDACTIVATE') learner.endAtActivation = learner.sentUpTo
      return
    case 'UPTODATE':
      return
  }
}

/** Records the new end of the log. Messages on a connection that the learner has replaced cannot reach its log. */
const moveLogEnd = ({ learner, connection }: Link, end: Zxid): void => {
  connection.end = end
  if (learner.connection === connection) learner.sentUpTo = end
}

/** DIFF only appends, so the learner's log must be a prefix of the epoch's history. */
const checkLogIsPrefix = ({ abstract }: CheckContext, link: Link): void => {
  const end = logEndOf(link)
  const lastShared = abstract.pointIn(link.epoch, end)
  if (Zxids.equals(lastShared, end)) return
  abstract.refute({
    property: 'DIFF',
    clauses: ['SYNC-4'],
    what:
      `${showSend(link, 'DIFF')}, whose log ends at ${Zxids.show(end)}. ` +
      `That transaction is not in the history of epoch ${link.epoch}, and DIFF does not remove it.`,
    instead: [`TRUNC to ${Zxids.show(lastShared)}, or SNAP`],
  })
}

/** Extends the learner's log with a sent transaction, which must directly follow its end. `type` names the message. */
const appendToLog = (context: CheckContext, link: Link, type: Message['type'], zxid: Zxid): void => {
  const { state, refute } = context.abstract
  const end = logEndOf(link)
  // A learner ignores a transaction that it already has (BCAST-2).
  if (!Zxids.isAfter(zxid, end)) return
  if (isSynchronizing(link) && isDiscardedBy(context, link.epoch, zxid)) return refute(discardedEntry(link, type, zxid))
  const previous = withoutLast(state, zxid)
  if (!Zxids.equals(previous, end)) refute(skippedEntry(link, type, zxid, previous))
  // The end also moves after an ignored gap, so that the gap is reported only once.
  moveLogEnd(link, zxid)
}

/** Returns whether an earlier leader proposed the transaction, and `epoch` started without it. */
const isDiscardedBy = ({ abstract }: CheckContext, epoch: Epoch, zxid: Zxid): boolean =>
  zxid.epoch < epoch && abstract.isProposed(zxid) && !Zxids.equals(abstract.pointIn(epoch, zxid), zxid)

/** Describes a synchronization that includes a transaction which the epoch did not inherit. */
const discardedEntry = (link: Link, type: Message['type'], zxid: Zxid): ViolationReport => ({
  property: type,
  clauses: ['SYNC-4', 'SYNC-11', 'SYNC-5', 'BCAST-1'],
  what:
    `${showSend(link, Zxids.show(zxid))} during synchronization. ` +
    `That transaction was never committed and is not in the history of epoch ${link.epoch}.`,
  instead: [`the transaction after ${Zxids.show(logEndOf(link))} in that history, or SNAP`],
})

/** Describes a transaction that is sent although its predecessor, `missing`, is not the end of the learner's log. */
const skippedEntry = (link: Link, type: Message['type'], zxid: Zxid, missing: Zxid): ViolationReport => {
  const end = Zxids.show(logEndOf(link))
  return {
    property: type,
    clauses: [isSynchronizing(link) ? 'SYNC-4' : 'BCAST-1', 'SYNC-7', 'SYNC-11'],
    what:
      `${showSend(link, Zxids.show(zxid))}, whose log ends at ${end}. ` +
      `The preceding transaction, ${Zxids.show(missing)}, is missing.`,
    instead: [`the transaction after ${end}`],
  }
}

/** Checks that the leader has sent the whole initial history of its epoch before NEWLEADER. */
const checkInitialHistoryWasSent = ({ abstract }: CheckContext, link: Link): void => {
  const end = logEndOf(link)
  const initialEnd = epochOf(abstract.state, link.epoch).initial
  if (!Zxids.isBefore(end, initialEnd)) return
  abstract.refute({
    property: 'NEWLEADER',
    clauses: ['SYNC-4', 'SYNC-1', 'SYNC-7'],
    what:
      `${showSend(link, 'NEWLEADER')}, whose log ends at ${Zxids.show(end)}. ` +
      `The initial history of epoch ${link.epoch} extends to ${Zxids.show(initialEnd)}.`,
    instead: [`sending the transactions after ${Zxids.show(end)} first`],
  })
}

/**
 * Checks that the specification's state allows the message. spec/messages.ts has one precondition per message type. For
 * example, a COMMIT requires that its transaction is committed.
 */
const checkPrecondition = (
  { abstract }: CheckContext,
  from: ObservedServer,
  to: ObservedServer,
  epoch: Epoch,
  message: Exclude<Message, { readonly type: 'FOLLOWERINFO' | 'PING' }>,
): void => {
  const { zxid, ...claim } = claimOf(message)
  const sent: SentClaim = {
    ...claim,
    senderEpoch: epoch,
    // A precondition speaks of transactions, and the start of an epoch is not one.
    ...(zxid !== undefined && { zxid: isEpochStart(zxid) ? abstract.pointIn(epoch, zxid) : zxid }),
    // Messages do not show what the leader has delivered. SNAP therefore gets the weaker precondition of DIFF, which
    // allows any point in the leader's history.
    ...(claim.predicate === 'SNAP' && { weakenedTo: 'DIFF' }),
  }
  abstract.observe(from, { kind: 'Sent', to: to.id, claim: sent })
}
