/**
 * Phase 1, discovery. A prospective leader obtains a quorum's promise for a new epoch, and checks that no member of
 * that quorum has a more recent history.
 *
 *     learner                     leader
 *        │ ─── FOLLOWERINFO ───────▶ │ promise
 *        │ ◀────────── LEADERINFO ── │
 *     promise, connect               │
 *        │ ─── ACKEPOCH ───────────▶ │ receiveAckEpoch, startEpoch
 *
 * The election and FOLLOWERINFO only help to find a leader and an epoch that can succeed. They have no action, because
 * any complete server may offer any epoch above its own.
 */
import { all, and, choose, different, equal, not, or, some, variable, when } from '../logic/formula.js'
import { add, define, defineFunction, guard, remove, replace } from '../logic/system.js'
import { recordLosses } from '../zab.js'
import type { ProtocolAction } from './action.js'
import * as Actions from './action.js'
import * as Symbols from './symbols.js'

const { connection, here, isGreatest, last, learner, ownEpoch, quorum, server, store, switchTo, theLearner } = Actions
const { acceptedEpoch, atMost, candidateEpoch, candidateZxid, countedPromise, currentEpoch, discoveryQuorum } = Symbols
const { epochAtMost, epochBelow, epochHistory, epochOn, genesis, isBound, isCollecting, isIncomplete, isOpen } = Symbols
const { leaderOf, learnerOf, left, lineage, log, member, promised, promisedTo, reported, reportedEpoch } = Symbols
const { reportedLineage, reportedZxid, sentAckEpoch, sentLeaderInfo, started, wasOpened } = Symbols
const { allOf, c, e, f, l, n, t } = Symbols

/** One attempt of `leader` to start `epoch`. */
export const candidacy = variable('candidacy', 'connection')
export const [leader, epoch] = [learnerOf(candidacy), epochOn(candidacy)]

/** The acceptedEpoch and the currentEpoch that a server has when it makes a promise. */
export const [accepted, current] = [variable('accepted', 'epoch'), variable('current', 'epoch')]

const isOwnPromise = equal(server, leader)
const isNewCandidacy = and(equal(c, candidacy), isOwnPromise)

/**
 * LEADERINFO. A server persists a higher `acceptedEpoch`, and abandons its previous role. It reports its `currentEpoch`
 * and its last zxid to the new leader. A prospective leader promises its epoch to itself, and then sends LEADERINFO.
 */
export const promise: ProtocolAction = {
  name: 'promise',
  standsFor: 'persisting acceptedEpoch, before the leader sends LEADERINFO or a learner sends ACKEPOCH',
  clauses: ['DISC-3', 'DISC-4', 'DISC-7', 'RECV-1', 'RECV-2'],
  implementedBy: ['discovery.ts:tryChooseEpoch', 'discovery.ts:onLeaderInfo'],
  actor: { server },
  parameters: [server, candidacy, accepted, current, last],
  guards: [
    guard('the candidacy is new', when(isOwnPromise).then(not(wasOpened(candidacy)))),
    guard('LEADERINFO has arrived', when(not(isOwnPromise)).then(sentLeaderInfo(candidacy))),
    guard('the server is complete', not(isIncomplete(server))),
    guard('the acceptedEpoch of the server', acceptedEpoch(server, accepted)),
    guard('not promised before', different(accepted, epoch)),
    guard('no later promise', epochAtMost(accepted, epoch)),
    guard('the currentEpoch of the server', currentEpoch(server, current)),
    guard(
      'the last zxid of the log',
      isGreatest(last, (each) => log(server, each)),
    ),
  ],
  updates: [
    store(acceptedEpoch, server, epoch),
    remove(isOpen, c)(equal(learnerOf(c), server)),
    define(isCollecting, c)(or(isNewCandidacy, and(isCollecting(c), different(learnerOf(c), server)))),
    add(wasOpened, c)(isNewCandidacy),
    add(sentLeaderInfo, c)(isNewCandidacy),
    add(reportedEpoch, c, n, e)(equal(c, candidacy), equal(n, server), equal(e, current)),
    add(reportedZxid, c, n, t)(equal(c, candidacy), equal(n, server), equal(t, last)),
    // Ghost state.
    add(promised, n, e)(equal(n, server), equal(e, epoch)),
    add(promisedTo, n, e, l)(equal(n, server), equal(e, epoch), equal(l, leader)),
    add(left, n, e)(equal(n, server), epochBelow(e, epoch)),
    add(reported, n, e, t)(equal(n, server), equal(e, epoch), log(n, t)),
    add(reportedLineage, n, e, f)(equal(n, server), equal(e, epoch), lineage(n, f)),
    defineFunction(candidateEpoch, c)(choose(isNewCandidacy, current, candidateEpoch(c))),
    defineFunction(candidateZxid, c)(choose(isNewCandidacy, last, candidateZxid(c))),
  ],
}

/**
 * ACKEPOCH, at the learner. The learner abandons its connection, and reports its last zxid on a new one. It may rejoin
 * the same leader any number of times. Only its first promise counts in discovery.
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
    guard('the epoch is not genesis', different(ownEpoch, genesis)),
    guard('the epoch is acceptedEpoch', acceptedEpoch(learner, ownEpoch)),
    guard(
      'the last zxid of the log',
      isGreatest(last, (each) => log(learner, each)),
    ),
  ],
  updates: [
    add(wasOpened, c)(here),
    switchTo(isOpen),
    remove(isCollecting, c)(equal(learnerOf(c), learner)),
    add(sentAckEpoch, c, t)(here, equal(t, last)),
  ],
}

/**
 * ACKEPOCH, at the leader. The leader counts the promise unless its sender is ahead. Servers are compared by
 * `currentEpoch`, and then by last zxid. The sender may since have lost its disk, and with it the promise.
 */
export const receiveAckEpoch: ProtocolAction = {
  name: 'receiveAckEpoch',
  standsFor: 'receiving ACKEPOCH from a server that is not more up to date than the leader',
  clauses: ['DISC-5'],
  implementedBy: ['discovery.ts:onAckEpoch'],
  actor: { server: leader },
  parameters: [candidacy, server, current, last],
  guards: [
    guard('the currentEpoch in ACKEPOCH', reportedEpoch(candidacy, server, current)),
    guard('the last zxid in ACKEPOCH', reportedZxid(candidacy, server, last)),
    guard('the sender has no later epoch', all(e)(when(currentEpoch(leader, e)).then(epochAtMost(current, e)))),
    guard(
      'a sender with the same epoch has no later zxid',
      when(currentEpoch(leader, current)).then(some(t)(and(log(leader, t), atMost(last, t)))),
    ),
  ],
  updates: [add(countedPromise, c, n)(equal(c, candidacy), equal(n, server))],
}

const sourceLineage = variable('sourceLineage', 'epoch')

/**
 * The only guard that reads ghost state. It never blocks, because the leader's own promise has recorded a lineage. It
 * merely names that value for the proof, and nothing else in the action uses the name.
 */
export const lineageOfSource = guard('the lineage of the source', reportedLineage(leader, epoch, sourceLineage))

/**
 * A quorum has promised the epoch. The leader's own log becomes the initial history, as in ZooKeeper. The paper's
 * leader fetches a more recent log instead. The theorem excludes that, because the fence would not make it safe.
 */
export const startEpoch: ProtocolAction = {
  name: 'startEpoch',
  standsFor: 'completing a quorum of promises',
  clauses: ['DISC-2', 'DISC-5', 'DISC-7'],
  implementedBy: ['discovery.ts:tryEndDiscovery'],
  actor: { server: leader, candidateFor: epoch },
  parameters: [candidacy, quorum, sourceLineage],
  guards: [
    guard('the leader has counted a quorum', allOf(quorum, countedPromise(candidacy, n))),
    guard('the leader is collecting ACKEPOCH', isCollecting(candidacy)),
    lineageOfSource,
  ],
  updates: [
    remove(isCollecting, c)(equal(learnerOf(c), leader)),
    add(started, e)(equal(e, epoch)),
    defineFunction(leaderOf, e)(choose(equal(e, epoch), leader, leaderOf(e))),
    replace(epochHistory, e, t)(equal(e, epoch), log(leader, t)),
    // Ghost state.
    defineFunction(discoveryQuorum, e)(choose(equal(e, epoch), quorum, discoveryQuorum(e))),
    add(isBound, n, e)(or(member(n, quorum), equal(n, leader)), epochBelow(e, epoch)),
    ...recordLosses(epoch, candidateEpoch(candidacy), log(leader, t)),
  ],
}
