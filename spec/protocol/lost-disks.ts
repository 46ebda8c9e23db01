/**
 * Lost disks (ELEC-10). A server forgets its log and its promises, as if a Raft server lost `currentTerm` and
 * `votedFor` too. Other servers may still count its earlier promises and ACKs. The server is now *incomplete*, and
 * makes no new ones. A leader holds it at a *fence*: it withholds the snapshot until it has committed a new entry.
 *
 *     learner                             leader
 *     loseDisk
 *     rejoin     ─── ACKEPOCH(−1) ──────▶ fence
 *                                         propose, commit: a fresh entry, which only other servers acknowledge
 *     recover    ◀── SNAP, NEWLEADER ──── sendSnap
 *                ─── ACK ───────────────▶
 *
 * Any number of servers may lose their disks at once. The protocol then stays safe, but it stops unless the complete
 * voters are a quorum. `src/core` stops too, unless no voter reports a transaction or damage (ELEC-10.3). ELEC-10
 * lists all hypotheses. Here, an observer passes no fence. If it loses its disk, it is a new observer.
 */
import { and, choose, equal, not, or } from '../logic/formula.js'
import type { Definition } from '../logic/system.js'
import { add, defineFunction, guard, remove, replace } from '../logic/system.js'
import type { ProtocolAction } from './action.js'
import * as Actions from './action.js'
import { endProcess } from './recovery.js'
import * as Symbols from './symbols.js'
import { writeCurrentEpoch, writeSnapshot } from './synchronization.js'

const { connection, here, learner, ownEpoch, server, store, switchTo, theLeader, theLearner } = Actions
const { acceptedEpoch, currentEpoch, delivered, durable, epochBelow, epochOn, genesis, initialHistory } = Symbols
const { isCollecting, isDoomed, isFenced, isIncomplete, isOpen, isRecovering, learnerOf, left, log } = Symbols
const { missedCommit, origin, promised, promisedTo, reported, reportedLineage, sentSnap, sentUntrusted } = Symbols
const { snapCommitPoint, wasOpened, c, e, f, l, n, t } = Symbols

/**
 * A server restarts with an empty disk, and knows that it has lost data. A damaged disk is the same, because the server
 * bases no promise or ACK on it. The messages that the server has sent may still arrive.
 */
export const loseDisk: ProtocolAction = {
  name: 'loseDisk',
  standsFor: 'a restart from an empty or damaged disk',
  clauses: ['ELEC-10', 'RECV-15'],
  implementedBy: ['peer.ts:onStarted'],
  actor: { server },
  parameters: [server],
  guards: [],
  updates: [
    add(isIncomplete, n)(equal(n, server)),
    store(acceptedEpoch, server, genesis),
    store(currentEpoch, server, genesis),
    ...[log, durable, delivered].map((relation) => replace(relation, n, t)(equal(n, server), equal(t, origin))),
    ...endProcess,
  ],
}

/** ACKEPOCH, at an incomplete server. It may join any leader, also one that its lost promises exclude. */
export const rejoin: ProtocolAction = {
  name: 'rejoin',
  standsFor: 'sending ACKEPOCH with zxid −1',
  clauses: ['ELEC-10'],
  implementedBy: ['discovery.ts:onLearnerPromiseStored'],
  actor: theLearner,
  parameters: [connection],
  guards: [
    guard('the connection is new', not(wasOpened(connection))),
    guard('the server is incomplete', isIncomplete(learner)),
  ],
  updates: [add(wasOpened, c)(here), switchTo(isRecovering), add(sentUntrusted, c)(here)],
}

/** ACKEPOCH with zxid −1, at the leader. Its later proposals are fresh, and `sendSnap` waits until one commits. */
export const fence: ProtocolAction = {
  name: 'fence',
  standsFor: 'receiving ACKEPOCH with zxid −1',
  clauses: ['ELEC-10'],
  implementedBy: ['synchronization.ts:tryPassFence'],
  actor: theLeader,
  parameters: [connection],
  guards: [guard('ACKEPOCH has arrived', sentUntrusted(connection))],
  updates: [add(isFenced, c)(here)],
}

const isLater = and(equal(n, learner), epochBelow(ownEpoch, e))
const freshCommit = snapCommitPoint(connection)
const becomesDoomed = and(
  isCollecting(c),
  not(isDoomed(c)),
  epochBelow(ownEpoch, epochOn(c)),
  not(log(learnerOf(c), freshCommit)),
)

/** Updates ghost state only. It has recorded the lost promises until now, and drops those for later epochs. */
const forgetLaterPromises: readonly Definition[] = [
  replace(promised, n, e)(equal(n, learner), or(equal(e, ownEpoch), and(promised(n, e), epochBelow(e, ownEpoch)))),
  replace(left, n, e)(equal(n, learner), epochBelow(e, ownEpoch)),
  remove(promisedTo, n, e, l)(isLater),
  remove(reportedLineage, n, e, f)(isLater),
  replace(
    reported,
    n,
    e,
    t,
  )(
    or(isLater, and(equal(n, learner), equal(e, ownEpoch), not(promised(n, e)))),
    and(equal(e, ownEpoch), initialHistory(e, t)),
  ),
  add(isDoomed, c)(becomesDoomed),
  defineFunction(missedCommit, c)(choose(becomesDoomed, freshCommit, missedCommit(c))),
]

/**
 * SNAP and NEWLEADER, at an incomplete server. Its `acceptedEpoch` may now be lower than before the loss. The server
 * stays incomplete until the last write, so a crash between the writes is like no write at all.
 */
export const recover: ProtocolAction = {
  name: 'recover',
  standsFor: 'persisting acceptedEpoch, the snapshot and currentEpoch after a loss, and acknowledging NEWLEADER',
  clauses: ['ELEC-10', 'SYNC-2', 'SYNC-8'],
  implementedBy: ['synchronization.ts:onNewLeader', 'synchronization.ts:adoptEpoch'],
  actor: theLearner,
  parameters: [connection],
  guards: [
    guard('the server is recovering on the connection', isRecovering(connection)),
    guard('SNAP has arrived', sentSnap(connection)),
  ],
  updates: [
    remove(isIncomplete, n)(equal(n, learner)),
    remove(isRecovering, c)(equal(learnerOf(c), learner)),
    add(isOpen, c)(here),
    store(acceptedEpoch, learner, ownEpoch),
    ...writeSnapshot,
    ...writeCurrentEpoch,
    ...forgetLaterPromises,
  ],
}
