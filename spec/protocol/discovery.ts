/**
 * Phase 1, discovery. A prospective leader obtains a quorum's promise for a new epoch, and chooses its initial history.
 *
 *     learner                     leader
 *        │ ─── FOLLOWERINFO ───────▶ │ promise
 *        │ ◀────────── LEADERINFO ── │
 *     promise, connect               │
 *        │ ─── ACKEPOCH ───────────▶ │ startEpoch
 *
 * The election and FOLLOWERINFO only help to find a leader and an epoch that can succeed. They have no action, because
 * safety holds even if any server is offered any epoch by any leader.
 */
import { all, and, choose, different, equal, not, or, variable, when } from '../logic/formula.js'
import { add, define, defineFunction, guard, remove, replace } from '../logic/system.js'
import { recordLosses } from '../zab.js'
import type { ProtocolAction } from './action.js'
import * as Actions from './action.js'
import * as Symbols from './symbols.js'

const { connection, epoch, here, isGreatest, last, leader, learner, ownEpoch, quorum, server } = Actions
const { theLearner, zxid } = Actions
const { adopted, atMost, candidate, discoveryQuorum, epochAtMost, epochBelow, epochHistory, genesis, isOpen } = Symbols
const { leaderOf, learnerOf, left, lineage, log, member, promised, promisedTo, reported, reportedEpoch } = Symbols
const { allOf, reportedLineage, sentAckEpoch, started, wasOpened, c, e, f, l, n, t } = Symbols

/**
 * LEADERINFO. A server persists a higher `acceptedEpoch`, and abandons its previous leader. It reports its
 * `currentEpoch` and its log to the new leader. A prospective leader promises its epoch to itself.
 */
export const promise: ProtocolAction = {
  name: 'promise',
  standsFor: 'persisting acceptedEpoch, before the leader sends LEADERINFO or a learner sends ACKEPOCH',
  clauses: ['DISC-3', 'DISC-4', 'DISC-7', 'RECV-1', 'RECV-2'],
  implementedBy: ['discovery.ts:tryChooseEpoch', 'discovery.ts:onLeaderInfo'],
  actor: { server },
  parameters: [server, leader, epoch],
  guards: [
    guard('the epoch is not genesis', different(epoch, genesis)),
    guard('not promised before', not(promised(server, epoch))),
    guard('no later promise', not(left(server, epoch))),
  ],
  updates: [
    add(promised, n, e)(equal(n, server), equal(e, epoch)),
    add(left, n, e)(equal(n, server), epochBelow(e, epoch)),
    remove(isOpen, c)(equal(learnerOf(c), server)),
    add(candidate, n, e)(equal(n, server), equal(e, epoch), equal(leader, server)),
    // The report in ACKEPOCH.
    add(promisedTo, n, e, l)(equal(n, server), equal(e, epoch), equal(l, leader)),
    add(reportedEpoch, n, e, f)(equal(n, server), equal(e, epoch), adopted(n, f)),
    add(reported, n, e, t)(equal(n, server), equal(e, epoch), log(n, t)),
    // Ghost state.
    add(reportedLineage, n, e, f)(equal(n, server), equal(e, epoch), lineage(n, f)),
  ],
}

/**
 * ACKEPOCH, at the learner. The learner abandons its connection, and reports its last zxid on a new one. It may rejoin
 * the same leader any number of times. Only its first promise counts in `startEpoch`.
 */
export const connect: ProtocolAction = {
  name: 'connect',
  standsFor: 'sending ACKEPOCH, with a new or a repeated promise',
  clauses: ['DISC-4'],
  implementedBy: ['discovery.ts:onLearnerPromiseStored'],
  actor: theLearner,
  parameters: [connection, last],
  guards: [
    guard('the connection is new', not(wasOpened(connection))),
    guard('the epoch is acceptedEpoch', and(promised(learner, ownEpoch), not(left(learner, ownEpoch)))),
    guard(
      'the last zxid of the log',
      isGreatest(last, (each) => log(learner, each)),
    ),
  ],
  updates: [
    add(wasOpened, c)(here),
    define(isOpen, c)(or(here, and(isOpen(c), different(learnerOf(c), learner)))),
    add(sentAckEpoch, c, t)(here, equal(t, last)),
  ],
}

const source = variable('source', 'node')
const [adoptedEpoch, sourceLineage] = [variable('adoptedEpoch', 'epoch'), variable('sourceLineage', 'epoch')]

/**
 * The only guard that reads ghost state. It never blocks, because every report has a lineage. It merely names that
 * value for the proof, and nothing else in the action uses the name.
 */
export const lineageOfSource = guard('the lineage of the source', reportedLineage(source, epoch, sourceLineage))

/**
 * ACKEPOCH, at the leader. A quorum has promised the epoch. The log of its most recent member, `source`, becomes the
 * initial history. Members are compared by `currentEpoch`, and then by last zxid.
 *
 * In ZooKeeper, `source` is the leader itself, which steps down if another member is more recent. In the paper, the
 * leader fetches the log of `source`. The action allows both.
 */
export const startEpoch: ProtocolAction = {
  name: 'startEpoch',
  standsFor: 'receiving ACKEPOCH from a quorum in which no member is more up to date than the leader',
  clauses: ['DISC-2', 'DISC-5', 'DISC-7'],
  implementedBy: ['discovery.ts:onAckEpoch'],
  actor: { server: leader, candidateFor: epoch },
  parameters: [leader, epoch, quorum, source, adoptedEpoch, sourceLineage, zxid],
  guards: [
    guard('a quorum has promised', allOf(quorum, promisedTo(n, epoch, leader))),
    guard('the leader is collecting ACKEPOCH', candidate(leader, epoch)),
    guard('the source is in the quorum', member(source, quorum)),
    guard('the currentEpoch of the source', reportedEpoch(source, epoch, adoptedEpoch)),
    guard(
      'no ACKEPOCH has a later epoch',
      all(n, f)(when(member(n, quorum), reportedEpoch(n, epoch, f)).then(epochAtMost(f, adoptedEpoch))),
    ),
    lineageOfSource,
    guard(
      'the last zxid of the source',
      isGreatest(zxid, (each) => reported(source, epoch, each)),
    ),
    guard(
      'no ACKEPOCH with the same epoch has a later zxid',
      all(
        n,
        t,
      )(when(member(n, quorum), reportedEpoch(n, epoch, adoptedEpoch), reported(n, epoch, t)).then(atMost(t, zxid))),
    ),
  ],
  updates: [
    remove(candidate, n, e)(equal(n, leader), equal(e, epoch)),
    add(started, e)(equal(e, epoch)),
    defineFunction(leaderOf, e)(choose(equal(e, epoch), leader, leaderOf(e))),
    replace(epochHistory, e, t)(equal(e, epoch), reported(source, epoch, t)),
    // Ghost state.
    defineFunction(discoveryQuorum, e)(choose(equal(e, epoch), quorum, discoveryQuorum(e))),
    ...recordLosses,
  ],
}
