/**
 * Phase 3, broadcast. An established leader proposes transactions, and commits those that a quorum has on disk.
 *
 *     learner                           leader
 *     append               ◀── PROPOSAL ── propose
 *     flush, acknowledge   ─── ACK ──────▶ receiveAck
 *     deliver              ◀── COMMIT ──── commit
 *
 * An observer belongs to no quorum. Its INFORM is a PROPOSAL and a COMMIT.
 */
import { all, and, choose, equal, not, or, when } from '../logic/formula.js'
import { add, defineFunction, guard, replace } from '../logic/system.js'
import type { ProtocolAction } from './action.js'
import * as Actions from './action.js'
import * as Symbols from './symbols.js'

const { batchHasStarted, commitAll, connection, connectionIsOpen, epoch, here, learner, ownEpoch } = Actions
const { point, quorum, theLeader, theLearner, zxid } = Actions
const { acknowledged, allOf, atMost, below, broadcast, commitQuorum, committedIn, counted, delivered } = Symbols
const { deliveredAtBroadcast, durable, epochHistory, epochOf, epochOn, established, everDelivered } = Symbols
const { everDeliveredBefore, inBatch, initialHistory, isServed, leaderOf, log, sentAck, sentCommit } = Symbols
const { currentEpoch, isFenced, isFresh, sentProposal, sentUpToDate, settled, c, e, n, t, u } = Symbols

/** PROPOSAL, at the leader. The leader assigns a zxid, and sends the transaction on every connection that it serves. */
export const propose: ProtocolAction = {
  name: 'propose',
  standsFor: 'sending PROPOSAL',
  clauses: ['BCAST-1', 'BCAST-4'],
  implementedBy: ['broadcast.ts:onSubmitted'],
  actor: { server: leaderOf(epoch), leaderOf: epoch },
  parameters: [epoch, zxid],
  guards: [
    guard('the epoch is established', established(epoch)),
    guard('the zxid belongs to the epoch', equal(epochOf(zxid), epoch)),
    guard('the zxid extends the epoch history', all(t)(when(epochHistory(epoch, t)).then(below(t, zxid)))),
    guard(
      'the primary has delivered the initial history',
      all(t)(when(initialHistory(epoch, t)).then(delivered(leaderOf(epoch), t))),
    ),
  ],
  updates: [
    add(epochHistory, e, t)(equal(e, epoch), equal(t, zxid)),
    add(sentProposal, c, t)(equal(epochOn(c), epoch), isServed(c), equal(t, zxid)),
    add(isFresh, c, t)(equal(epochOn(c), epoch), isFenced(c), equal(t, zxid)),
    // Ghost state.
    add(broadcast, t)(equal(t, zxid)),
    replace(deliveredAtBroadcast, t, u)(equal(t, zxid), delivered(leaderOf(epoch), u)),
  ],
}

/** ACK, at the learner. An ACK covers all proposals of the epoch up to its zxid. */
export const acknowledge: ProtocolAction = {
  name: 'acknowledge',
  standsFor: 'sending ACK',
  clauses: ['BCAST-3', 'RECV-6'],
  implementedBy: ['broadcast.ts:onLearnerProposalsStored', 'broadcast.ts:onLeaderProposalsStored'],
  actor: theLearner,
  parameters: [connection, zxid],
  guards: [
    connectionIsOpen,
    batchHasStarted,
    guard('the zxid belongs to the epoch', equal(epochOf(zxid), ownEpoch)),
    guard('the epoch is adopted', currentEpoch(learner, ownEpoch)),
    guard('the transaction is durable', durable(learner, zxid)),
  ],
  updates: [
    add(sentAck, c, t)(here, equal(t, zxid)),
    // Ghost state.
    add(acknowledged, n, t)(equal(n, learner), equal(epochOf(t), epochOf(zxid)), log(learner, t), atMost(t, zxid)),
  ],
}

/**
 * ACK, at the leader. The ACK may be arbitrarily old. The learner may since have crashed, truncated its log or promised
 * a later epoch. The leader only knows whether it has answered a newer connection from that learner.
 */
export const receiveAck: ProtocolAction = {
  name: 'receiveAck',
  standsFor: 'receiving ACK',
  clauses: ['BCAST-3', 'BCAST-5'],
  implementedBy: ['broadcast.ts:onAck'],
  actor: theLeader,
  parameters: [connection, zxid],
  guards: [
    guard('the ACK has arrived', sentAck(connection, zxid)),
    guard('the connection is in the forwarding set', isServed(connection)),
  ],
  updates: [
    add(counted, e, n, t)(
      equal(e, ownEpoch),
      equal(n, learner),
      equal(epochOf(t), ownEpoch),
      epochHistory(ownEpoch, t),
      atMost(t, zxid),
    ),
  ],
}

const isUpToZxid = and(epochHistory(epochOf(zxid), t), atMost(t, zxid))
/** The ghost `commitQuorum` keeps the first quorum, on which the proof for lost disks relies. */
const isNewCommit = and(equal(epochOf(t), epochOf(zxid)), isUpToZxid, not(committedIn(epochOf(zxid), t)))

/** COMMIT, at the leader. The leader commits its history up to a zxid that a quorum has acknowledged. */
export const commit: ProtocolAction = {
  name: 'commit',
  standsFor: 'sending COMMIT and INFORM, once a quorum has acknowledged',
  clauses: ['BCAST-5'],
  implementedBy: ['broadcast.ts:tryCommit'],
  actor: { leaderOf: epochOf(zxid) },
  parameters: [zxid, quorum],
  guards: [guard('the leader has counted a quorum', allOf(quorum, counted(epochOf(zxid), n, zxid)))],
  updates: [
    add(sentCommit, c, t)(equal(epochOn(c), epochOf(zxid)), isServed(c), equal(t, zxid)),
    ...commitAll(epochOf(zxid), isUpToZxid),
    // Ghost state.
    defineFunction(commitQuorum, t)(choose(isNewCommit, quorum, commitQuorum(t))),
  ],
}

/**
 * COMMIT, at the learner. The learner delivers the next entry of its own log, up to a commit point that it has learned
 * on this connection. The entry need not be durable at this learner.
 */
export const deliver: ProtocolAction = {
  name: 'deliver',
  standsFor: 'applying the next entry of the log, after UPTODATE or COMMIT',
  clauses: ['BCAST-6', 'BCAST-7', 'SYNC-3', 'SYNC-10'],
  implementedBy: ['synchronization.ts:onUptodate', 'broadcast.ts:onCommit', 'broadcast.ts:commitUpTo'],
  actor: theLearner,
  parameters: [connection, zxid, point],
  guards: [
    connectionIsOpen,
    batchHasStarted,
    guard('UPTODATE has arrived', sentUpToDate(connection)),
    guard(
      'the commit point is known',
      or(settled(connection, point), inBatch(connection, point), sentCommit(connection, point)),
    ),
    guard('the entry is not after the commit point', atMost(zxid, point)),
    guard('the entry is in the log', log(learner, zxid)),
    guard('not delivered yet', not(delivered(learner, zxid))),
    guard(
      'earlier entries of the log are delivered',
      all(t)(when(log(learner, t), below(t, zxid)).then(delivered(learner, t))),
    ),
  ],
  updates: [
    add(delivered, n, t)(equal(n, learner), equal(t, zxid)),
    // The record of deliveries, which the six properties read.
    add(everDelivered, n, t)(equal(n, learner), equal(t, zxid)),
    add(everDeliveredBefore, n, t, u)(equal(n, learner), equal(u, zxid), delivered(n, t)),
  ],
}
