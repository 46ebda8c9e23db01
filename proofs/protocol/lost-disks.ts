/**
 * The part of the protocol's invariant that explains why a server may forget its promises (ELEC-10).
 *
 * The rest of the invariant speaks of the ghost relations `promised`, `left` and `adopted`. They keep the past of an
 * incomplete server until it recovers in some epoch e. Then its promises for later epochs are dropped. Let z be the
 * fresh entry that the leader of e has committed. Each server that could rely on such a promise lacks z:
 *
 * - A: an epoch that has started with the promise omits z. But committed entries are kept, so no such epoch exists.
 * - B: a candidacy that has received the promise cannot succeed (`isDoomed`). The quorum that committed z is ahead of it.
 * - C: the server has acknowledged nothing after z, so the snapshot contains everything that it must store.
 */
import type { Formula, Term } from '../../spec/logic/formula.js'
import { all, and, different, equal, iff, not, or, when } from '../../spec/logic/formula.js'
import type { Statement } from '../../spec/logic/system.js'
import type { Node } from '../../spec/protocol/symbols.js'
import * as Symbols from '../../spec/protocol/symbols.js'
import { fact, isKept } from '../induction/invariant.js'

const { acceptedEpoch, acknowledged, adopted, atMost, basis, below, candidateEpoch, candidateZxid } = Symbols
const { commitQuorum, committedIn, countedPromise, currentEpoch, discoveryQuorum, earliest, epochAtMost } = Symbols
const { epochBelow, epochHistory, epochOf, epochOn, everDelivered, genesis, inBatch, isAnswered, isBound } = Symbols
const { isCollecting, isDoomed, isFenced, isFresh, isIncomplete, isOpen, isRecovering, isSynced, leaderOf } = Symbols
const { learnerOf, left, lineage, log, member, missedCommit, promised, promisedTo, reported, reportedEpoch } = Symbols
const { reportedZxid, sentAckEpoch, sentLeaderInfo, sentSnap, sentUntrusted, snapCommitPoint, started } = Symbols
const { wasOpened, c, d, e, f, n, t, u } = Symbols

/** In the candidacy `d`, the server `leader` offers the epoch `offered`. Its own history is `ownEpoch`, `ownZxid`. */
const [leader, offered] = [learnerOf(d), epochOn(d)]
const [ownEpoch, ownZxid] = [candidateEpoch(d), candidateZxid(d)]
const isLive = and(isCollecting(d), not(isDoomed(d)))
const isBehindCommit = and(isCollecting(d), isDoomed(d))
const missed = missedCommit(d)

/** States the conclusion for each trace of a reply to `d`: its epoch `e`, its zxid `u`, or the leader's record. */
const afterReply = (sender: Term<Node>, premises: readonly Formula[], conclusion: Formula): Formula =>
  and(
    ...[reportedEpoch(d, sender, e), reportedZxid(d, sender, u), countedPromise(d, sender)].map((reply) =>
      when(reply, ...premises).then(conclusion),
    ),
  )

/** The meaning of the two epochs on disk, and of a candidacy. */
// biome-ignore format: two lines per conjunct keep the invariant compact.
export const discoveryInvariant: readonly Statement[] = [
  // --- the disk
  fact('acceptedEpoch is the last promise', 'a complete server has forgotten no promise that the proof still uses',
    all(n, e)(when(acceptedEpoch(n, e), different(e, genesis)).then(and(promised(n, e), not(isIncomplete(n)))))),
  fact('acceptedEpoch excludes later promises', 'acceptedEpoch decreases only in a loss',
    all(n, e)(when(acceptedEpoch(n, e), not(isIncomplete(n))).then(not(left(n, e))))),
  fact('currentEpoch is adopted', 'a server writes currentEpoch only to adopt an epoch',
    all(n, e)(when(currentEpoch(n, e)).then(adopted(n, e)))),
  fact('currentEpoch is the last adopted epoch', 'a server recovers in an epoch that is at least as high as before',
    all(n, e, f)(when(currentEpoch(n, e), adopted(n, f), not(isIncomplete(n))).then(epochAtMost(f, e)))),
  fact('an incomplete server has no role', 'a loss ends the process, and the server then only rejoins',
    all(c)(when(or(isOpen(c), isCollecting(c))).then(not(isIncomplete(learnerOf(c)))))),
  // --- promises that have counted
  fact('a started epoch binds its quorum', 'the epoch has started with the promises of these servers',
    all(n, e, f)(when(started(f), epochBelow(e, f), or(member(n, discoveryQuorum(f)), equal(n, leaderOf(f)))).then(isBound(n, e)))),
  fact('a bound server has left', 'A: no recovery drops a promise that has counted',
    all(n, e)(when(isBound(n, e)).then(left(n, e)))),
  fact('a bound extends to earlier epochs', 'an epoch that is later than one epoch is also later than all lower ones',
    all(n, e, f)(when(isBound(n, f), epochAtMost(e, f)).then(isBound(n, e)))),
  fact('a later epoch omits future proposals', 'its initial history was chosen before they existed',
    all(n, e, t)(when(isBound(n, e), isKept(e, t)).then(epochHistory(epochOf(t), t)))),
  // --- a candidacy
  fact('LEADERINFO uses the candidacy', 'a new candidacy has sent nothing',
    all(d)(when(or(sentLeaderInfo(d), isCollecting(d), isDoomed(d))).then(and(wasOpened(d), sentLeaderInfo(d))))),
  fact('a reply follows LEADERINFO', 'a new candidacy has received nothing',
    all(d, n, e, u)(afterReply(n, [], sentLeaderInfo(d)))),
  fact('a candidate has not started its epoch', 'a server offers an epoch only above its acceptedEpoch (DISC-3)',
    all(d)(when(isCollecting(d)).then(and(promised(leader, offered), not(and(started(offered), equal(leaderOf(offered), leader))))))),
  fact('a candidate follows no leader', 'a new promise closes the connection, and a new connection ends the candidacy',
    all(c, d)(when(isOpen(c), isCollecting(d)).then(different(learnerOf(c), leader)))),
  fact('a candidate has the log that it reported', 'its log cannot change without a connection',
    all(d, t)(when(isCollecting(d)).then(iff(log(leader, t), reported(leader, offered, t))))),
  fact('the epoch and the zxid of a candidate', 'the ghost functions name its currentEpoch and a zxid of its log',
    all(d)(when(isCollecting(d)).then(and(currentEpoch(leader, ownEpoch), epochBelow(ownEpoch, offered), log(leader, ownZxid))))),
  fact('the zxid of a candidate is its last', 'its log cannot grow without a connection',
    all(d, t)(when(isCollecting(d), log(leader, t)).then(atMost(t, ownZxid)))),
  // --- a candidacy that is not doomed
  fact('a reply is a promise', 'the candidacy is doomed before a recovery drops the promise',
    all(d, n, e, u)(afterReply(n, [isLive], promisedTo(n, offered, leader)))),
  fact('a reported epoch is true', 'after a promise, a server adopts no lower epoch',
    all(d, n, e, f)(when(isLive, reportedEpoch(d, n, e), adopted(n, f), epochBelow(f, offered)).then(epochAtMost(f, e)))),
  fact('a reported zxid is true', 'it is the last zxid of the report',
    all(d, n, t, u)(when(isLive, reportedZxid(d, n, t), reported(n, offered, u)).then(atMost(u, t)))),
  fact('a counted server has no later epoch', 'the leader has compared the epochs (DISC-5)',
    all(d, n, f)(when(isLive, countedPromise(d, n), adopted(n, f), epochBelow(f, offered)).then(epochAtMost(f, ownEpoch)))),
  fact('a counted server has no later zxid', 'the leader has compared the zxids of servers with its own epoch (DISC-5)',
    all(d, n, t)(when(isLive, countedPromise(d, n), adopted(n, ownEpoch), reported(n, offered, t)).then(atMost(t, ownZxid)))),
  // --- a doomed candidacy
  fact('a doomed candidate is behind a commit', 'B: an earlier epoch has committed an entry after the history of the candidate',
    all(d)(when(isBehindCommit).then(and(committedIn(epochOf(missed), missed), epochAtMost(ownEpoch, epochOf(missed)), below(ownZxid, missed))))),
  fact('the commit quorum reports no earlier epoch', 'B: its members have adopted the epoch of the commit',
    all(d, n, e)(when(isBehindCommit, member(n, commitQuorum(missed)), reportedEpoch(d, n, e)).then(epochAtMost(ownEpoch, e)))),
  fact('the commit quorum reports a later zxid', 'B: its members store the commit whenever they are complete',
    all(d, n, t)(when(isBehindCommit, member(n, commitQuorum(missed)), reportedZxid(d, n, t)).then(below(ownZxid, t)))),
  fact('a doomed candidate counts no member of the commit quorum', 'B: all of them are ahead, so it never counts a quorum',
    all(d, n)(when(isBehindCommit, member(n, commitQuorum(missed))).then(not(countedPromise(d, n))))),
]

/** On the connection `c`, the incomplete server `learner` has joined the leader of `epoch`. */
const [learner, epoch] = [learnerOf(c), epochOn(c)]
/** The server still waits, and the leader has proposed `t` after the loss. */
const isAfterLoss = and(isRecovering(c), isFresh(c, t))
const fresh = snapCommitPoint(c)

/** The meaning of the fence. */
// biome-ignore format: two lines per conjunct keep the invariant compact.
export const recoveryInvariant: readonly Statement[] = [
  fact('a recovering server is incomplete', 'it has sent zxid −1, and has applied nothing',
    all(c)(when(isRecovering(c)).then(and(isIncomplete(learner), sentUntrusted(c), not(isSynced(c)))))),
  fact('the fence follows ACKEPOCH', 'a new connection has no fence',
    all(c)(when(or(isFenced(c), sentUntrusted(c))).then(and(sentUntrusted(c), wasOpened(c))))),
  fact('one ACKEPOCH per connection', 'a server that sends zxid −1 sends no other zxid',
    all(c, t)(when(sentUntrusted(c)).then(not(sentAckEpoch(c, t))))),
  fact('a fresh entry is a proposal', 'the leader of the epoch has proposed it after the fence',
    all(c, t)(when(isFresh(c, t)).then(and(isFenced(c), equal(epochOf(t), epoch), epochHistory(epoch, t), different(epoch, genesis))))),
  fact('a lost disk is replaced only after a fresh commit', 'the leader holds the server at the fence (ELEC-10.5)',
    all(c)(when(sentUntrusted(c), isAnswered(c)).then(and(sentSnap(c), isFresh(c, fresh), committedIn(epoch, fresh))))),
  fact('the sync batch reaches the fresh commit', 'the snapshot and the COMMITs end at the commit point',
    all(c, t)(when(sentUntrusted(c), isAnswered(c), epochHistory(epoch, t), atMost(t, fresh)).then(or(basis(c, t), inBatch(c, t))))),
  // --- A
  fact('no lost promise has counted', 'A: the epoch that counted it would have omitted the fresh entry',
    all(c, t)(when(isAfterLoss, isKept(epoch, t)).then(not(isBound(learner, epoch))))),
  fact('no lost log is from a later epoch', 'A: that epoch had started before the loss, and would have omitted the fresh entry',
    all(c, t, f)(when(isAfterLoss, isKept(epoch, t), or(lineage(learner, f), adopted(learner, f))).then(epochAtMost(f, epoch)))),
  fact('no lost delivery is from a later epoch', 'A: that epoch had started before the loss, and would have omitted the fresh entry',
    all(c, t, u)(when(isAfterLoss, isKept(epoch, t), everDelivered(learner, u)).then(epochAtMost(earliest(u), epoch)))),
  // --- B
  fact('a candidate with a lost promise lacks fresh entries', 'B: its log was fixed before the loss',
    all(c, d, t, e, u)(afterReply(learner, [isAfterLoss, isCollecting(d)], not(log(leader, t))))),
  // --- C
  fact('lost ACKs precede fresh entries', 'C: an incomplete server acknowledges nothing',
    all(c, t, u)(when(isAfterLoss, acknowledged(learner, u), equal(epochOf(u), epoch)).then(below(u, t)))),
]
