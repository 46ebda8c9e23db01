/**
 * Phase 2, synchronization. The leader brings each learner's log up to its own, and a quorum adopts the epoch.
 *
 *     learner                                leader
 *     applyDiff, applyTrunc,
 *     applySnap, installSnap ◀── DIFF, TRUNC or SNAP ── sendDiff, sendTrunc, sendSnap
 *     append                 ◀── PROPOSAL, COMMIT, … ──
 *     adopt                  ◀── NEWLEADER ────────────
 *                            ─── ACK ─────────────────▶ establish
 *                            ◀── UPTODATE ───────────── sendUpToDate
 *
 * The leader knows only one fact about a learner's log: the last zxid in ACKEPOCH. The learner obeys without checks.
 * That the two logs then agree is a theorem (proofs/protocol/invariant.ts: "DIFF is right", and so on).
 */
import type { Formula, Term } from '../logic/formula.js'
import { all, and, choose, equal, not, or, when } from '../logic/formula.js'
import type { Definition, Guard } from '../logic/system.js'
import { add, define, defineFunction, guard, remove, replace } from '../logic/system.js'
import type { ProtocolAction } from './action.js'
import * as Actions from './action.js'
import type { Transaction } from './symbols.js'
import * as Symbols from './symbols.js'

const { batchHasStarted, commitAll, commitPoint, connection, connectionIsOpen, epoch, here } = Actions
const { isGreatest, last, learner, ownEpoch, point, quorum, store, theLeader, theLearner, zxid } = Actions
const { acknowledged, adopted, adoptionQuorum, atMost, basis, below, counted, delivered, durable } = Symbols
const { epochHistory, epochOf, epochOn, established, everDelivered, everDeliveredBefore, inBatch } = Symbols
const { initialHistory, inSnapshot, isAnswered, isServed, isSynced, leaderOf, learnerOf, lineage, log } = Symbols
const { received, sentAckEpoch, sentAckNewLeader, sentDiff, sentProposal, sentSnap, sentTrunc, sentUpToDate } = Symbols
const { acceptedEpoch, currentEpoch, isFenced, isFresh, settled, snapCommitPoint, withinCommitPoint } = Symbols
const { allOf, c, e, n, t, u } = Symbols

// --- the leader chooses DIFF, TRUNC or SNAP

/** The leader answers each ACKEPOCH once. `last` is the learner's last zxid. */
const canAnswer = (hasArrived = sentAckEpoch(connection, last)): readonly Guard[] => [
  guard('ACKEPOCH has arrived', hasArrived),
  guard('not answered yet', not(isAnswered(connection))),
  guard(
    'the commit point',
    isGreatest(commitPoint, (each) => withinCommitPoint(ownEpoch, each)),
  ),
]

/** The leader sends the sync batch: its history after `start`, the COMMITs up to its commit point, and NEWLEADER. */
const sendHistoryAfter = (start: Term<Transaction>): readonly Definition[] => [
  add(isAnswered, c)(here),
  add(sentProposal, c, t)(here, epochHistory(ownEpoch, t), not(atMost(t, start))),
  add(inBatch, c, t)(here, epochHistory(ownEpoch, t), not(atMost(t, start)), atMost(t, commitPoint)),
  // The learner may truncate proposals that it acknowledged earlier. The leader therefore forgets those ACKs, and
  // stops reading the connection that may still carry some.
  remove(counted, e, n, t)(equal(e, ownEpoch), equal(n, learner)),
  define(isServed, c)(or(here, and(isServed(c), not(and(equal(learnerOf(c), learner), equal(epochOn(c), ownEpoch)))))),
  // Ghost state.
  add(basis, c, t)(here, epochHistory(ownEpoch, t), atMost(t, start)),
]

/**
 * DIFF, at the leader. The learner keeps its log. The leader must have the learner's exact zxid. ZOOKEEPER-1154 checked
 * only that the zxid was in range.
 */
export const sendDiff: ProtocolAction = {
  name: 'sendDiff',
  standsFor: 'sending DIFF and the sync batch',
  clauses: ['SYNC-4', 'SYNC-5', 'SYNC-7'],
  implementedBy: ['leader/sync-mode.ts:chooseSync', 'synchronization.ts:sendSyncBatch'],
  actor: theLeader,
  parameters: [connection, last, commitPoint],
  guards: [
    ...canAnswer(),
    guard('the history contains the last zxid', epochHistory(ownEpoch, last)),
    guard('the learner is not ahead', atMost(last, commitPoint)),
  ],
  updates: [add(sentDiff, c)(here), ...sendHistoryAfter(last)],
}

/**
 * TRUNC, at the leader. The learner must discard its log after `point`. `src/core` sends TRUNC only to a learner that
 * is ahead of the commit point. The action also allows a truncation across epochs, for which `src/core` sends SNAP.
 */
export const sendTrunc: ProtocolAction = {
  name: 'sendTrunc',
  standsFor: 'sending TRUNC and the sync batch',
  clauses: ['SYNC-4', 'SYNC-5', 'SYNC-7'],
  implementedBy: ['leader/sync-mode.ts:chooseSync', 'synchronization.ts:sendSyncBatch'],
  actor: theLeader,
  parameters: [connection, last, commitPoint, point],
  guards: [
    ...canAnswer(),
    guard(
      'the last committed zxid up to that of the learner',
      isGreatest(point, (each) => and(withinCommitPoint(ownEpoch, each), atMost(each, last))),
    ),
  ],
  updates: [add(sentTrunc, c, t)(here, equal(t, point)), ...sendHistoryAfter(point)],
}

/**
 * SNAP, at the leader. The snapshot is a copy of the leader's state machine. It suits every learner, but a learner that
 * has lost its disk must first pass the fence (lost-disks.ts).
 */
export const sendSnap: ProtocolAction = {
  name: 'sendSnap',
  standsFor: 'sending SNAP and the sync batch',
  clauses: ['SYNC-4', 'SYNC-5', 'SYNC-7', 'SYNC-8', 'ELEC-10'],
  implementedBy: ['leader/sync-mode.ts:chooseSync', 'synchronization.ts:sendSyncBatch'],
  actor: { server: leaderOf(ownEpoch), leaderOf: ownEpoch },
  parameters: [connection, last, commitPoint, point],
  guards: [
    ...canAnswer(or(sentAckEpoch(connection, last), isFenced(connection))),
    guard('a fresh entry is committed', when(isFenced(connection)).then(isFresh(connection, commitPoint))),
    guard('the leader has made no later promise', acceptedEpoch(leaderOf(ownEpoch), ownEpoch)),
    guard(
      'the last zxid of the state machine',
      isGreatest(point, (each) => delivered(leaderOf(ownEpoch), each)),
    ),
  ],
  updates: [
    add(sentSnap, c)(here),
    add(inSnapshot, c, t)(here, delivered(leaderOf(ownEpoch), t)),
    ...sendHistoryAfter(point),
    defineFunction(snapCommitPoint, c)(choose(here, commitPoint, snapCommitPoint(c))),
  ],
}

// --- the learner obeys

const awaitsBatch = guard('the learner awaits the sync batch', not(isSynced(connection)))

/** The learner's log after each of the three sync modes. */
export const logAfter = {
  applyDiff: (each: Term<Transaction>): Formula => log(learner, each),
  applyTrunc: (each: Term<Transaction>): Formula => and(log(learner, each), atMost(each, point)),
  applySnap: (each: Term<Transaction>): Formula => or(inSnapshot(connection, each), inBatch(connection, each)),
}

/** The learner starts the sync batch. It will deliver the log that it has `kept` once UPTODATE arrives. */
const startBatch = (kept: Formula): readonly Definition[] => [
  add(isSynced, c)(here),
  add(settled, c, t)(here, kept),
  // Ghost state.
  replace(lineage, n, e)(equal(n, learner), equal(e, ownEpoch)),
]

/** Updates ghost state only. The ACK messages remain in the network. */
const withdrawAcknowledgements = (kept: Formula): Definition =>
  remove(acknowledged, n, t)(equal(n, learner), equal(epochOf(t), ownEpoch), not(kept))

/** DIFF, at the learner. */
export const applyDiff: ProtocolAction = {
  name: 'applyDiff',
  standsFor: 'receiving DIFF',
  clauses: ['SYNC-4'],
  implementedBy: ['synchronization.ts:onDiff'],
  actor: theLearner,
  parameters: [connection],
  guards: [connectionIsOpen, awaitsBatch, guard('DIFF has arrived', sentDiff(connection))],
  updates: startBatch(logAfter.applyDiff(t)),
}

/** TRUNC, at the learner. Safety does not need the check of SYNC-9, which only detects lost data. */
export const applyTrunc: ProtocolAction = {
  name: 'applyTrunc',
  standsFor: 'receiving TRUNC, and truncating the log on disk',
  clauses: ['SYNC-4', 'SYNC-9'],
  implementedBy: ['synchronization.ts:onTrunc'],
  actor: theLearner,
  parameters: [connection, point],
  guards: [connectionIsOpen, awaitsBatch, guard('TRUNC has arrived', sentTrunc(connection, point))],
  updates: [
    remove(log, n, t)(equal(n, learner), not(atMost(t, point))),
    remove(durable, n, t)(equal(n, learner), not(atMost(t, point))),
    ...startBatch(logAfter.applyTrunc(t)),
    withdrawAcknowledgements(atMost(t, point)),
  ],
}

/** The learner replaces its log with the snapshot and the committed part of the sync batch. */
export const writeSnapshot: readonly Definition[] = [
  replace(log, n, t)(equal(n, learner), logAfter.applySnap(t)),
  replace(durable, n, t)(equal(n, learner), logAfter.applySnap(t)),
  add(received, c, t)(here, inBatch(connection, t)),
  ...startBatch(logAfter.applySnap(t)),
]

/**
 * SNAP, on the learner's disk. The snapshot and the committed part of the sync batch replace the log in one write. The
 * snapshot alone could lack entries that the learner has helped to commit.
 */
export const applySnap: ProtocolAction = {
  name: 'applySnap',
  standsFor: 'replacing the history on disk with a snapshot and the committed part of the sync batch',
  clauses: ['SYNC-8', 'SYNC-14'],
  implementedBy: ['synchronization.ts:onNewLeader'],
  actor: theLearner,
  parameters: [connection],
  guards: [connectionIsOpen, awaitsBatch, guard('SNAP has arrived', sentSnap(connection))],
  updates: [...writeSnapshot, withdrawAcknowledgements(logAfter.applySnap(t))],
}

/** SNAP, in the learner's state machine, before or after the disk. The learner inherits the leader's deliveries. */
export const installSnap: ProtocolAction = {
  name: 'installSnap',
  standsFor: 'replacing the state machine with a snapshot',
  clauses: ['SYNC-8'],
  implementedBy: ['synchronization.ts:onNewLeader'],
  actor: theLearner,
  parameters: [connection],
  guards: [connectionIsOpen, guard('SNAP has arrived', sentSnap(connection))],
  updates: [
    replace(delivered, n, t)(equal(n, learner), inSnapshot(connection, t)),
    add(everDelivered, n, t)(equal(n, learner), inSnapshot(connection, t)),
    // Ghost state.
    add(
      everDeliveredBefore,
      n,
      t,
      u,
    )(equal(n, learner), inSnapshot(connection, u), everDeliveredBefore(leaderOf(ownEpoch), t, u)),
  ],
}

/**
 * PROPOSAL, at the learner, in the sync batch or later. The learner checks nothing about the zxid. The last two guards
 * state the assumption that a connection is FIFO, without loss or duplicates.
 */
export const append: ProtocolAction = {
  name: 'append',
  standsFor: 'appending a PROPOSAL or INFORM to the log',
  clauses: ['SYNC-10', 'BCAST-2', 'OBS-2'],
  implementedBy: ['synchronization.ts:onNewLeader', 'broadcast.ts:onProposal'],
  actor: theLearner,
  parameters: [connection, zxid],
  guards: [
    connectionIsOpen,
    batchHasStarted,
    guard('the proposal has arrived', and(sentProposal(connection, zxid), not(received(connection, zxid)))),
    guard(
      'earlier proposals on the connection came first',
      all(t)(when(sentProposal(connection, t), below(t, zxid)).then(received(connection, t))),
    ),
  ],
  updates: [add(log, n, t)(equal(n, learner), equal(t, zxid)), add(received, c, t)(here, equal(t, zxid))],
}

/** The learner persists `currentEpoch`, and acknowledges NEWLEADER. */
export const writeCurrentEpoch: readonly Definition[] = [
  store(currentEpoch, learner, ownEpoch),
  add(sentAckNewLeader, n, e)(equal(n, learner), equal(e, ownEpoch)),
  // Ghost state.
  add(adopted, n, e)(equal(n, learner), equal(e, ownEpoch)),
]

/**
 * NEWLEADER. The learner persists `currentEpoch` only after its log is durable. In the other order, a crash would leave
 * a short log that wins the next election (ZOOKEEPER-4643).
 */
export const adopt: ProtocolAction = {
  name: 'adopt',
  standsFor: 'persisting currentEpoch, and acknowledging NEWLEADER',
  clauses: ['SYNC-2', 'RECV-3', 'RECV-4'],
  implementedBy: ['synchronization.ts:adoptEpoch', 'synchronization.ts:onLearnerEpochStored'],
  actor: theLearner,
  parameters: [connection],
  guards: [
    connectionIsOpen,
    batchHasStarted,
    guard('the sync batch is logged', all(t)(when(inBatch(connection, t)).then(received(connection, t)))),
    guard('the log is durable', all(t)(when(log(learner, t)).then(durable(learner, t)))),
  ],
  updates: writeCurrentEpoch,
}

// --- the leader is established

/** ACK of NEWLEADER. A quorum has adopted the epoch, which commits its initial history. */
export const establish: ProtocolAction = {
  name: 'establish',
  standsFor: 'receiving ACK of NEWLEADER from a quorum',
  clauses: ['SYNC-3', 'SYNC-5'],
  implementedBy: ['synchronization.ts:tryEstablish'],
  actor: { leaderOf: epoch },
  parameters: [epoch, quorum],
  guards: [guard('a quorum has acknowledged NEWLEADER', allOf(quorum, sentAckNewLeader(n, epoch)))],
  updates: [
    add(established, e)(equal(e, epoch)),
    ...commitAll(epoch, initialHistory(epoch, t)),
    // Ghost state.
    defineFunction(adoptionQuorum, e)(choose(equal(e, epoch), quorum, adoptionQuorum(e))),
  ],
}

/** UPTODATE. The COMMITs in the sync batch of a prospective leader were premature. This message confirms them. */
export const sendUpToDate: ProtocolAction = {
  name: 'sendUpToDate',
  standsFor: 'sending UPTODATE',
  clauses: ['SYNC-3'],
  implementedBy: ['synchronization.ts:tryEstablish', 'synchronization.ts:onNewLeaderAck'],
  actor: theLeader,
  parameters: [connection],
  guards: [guard('the epoch is established', established(ownEpoch))],
  updates: [add(sentUpToDate, c)(here)],
}
