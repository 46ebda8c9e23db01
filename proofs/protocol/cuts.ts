/**
 * The lemmas (*cuts*) of each action of the protocol. Each is proved before it is used. A guard that spec/zab.ts
 * assumes is a lemma here, and follows from the local guards and the invariant.
 */
import type { Formula, Term } from '../../spec/logic/formula.js'
import { all, and, different, equal, iff, not, when } from '../../spec/logic/formula.js'
import { substitute } from '../../spec/logic/substitute.js'
import type { Action, Statement } from '../../spec/logic/system.js'
import { commitPoint, connection, last, learner, ownEpoch, point, server, zxid } from '../../spec/protocol/action.js'
import { acknowledge, commit, deliver } from '../../spec/protocol/broadcast.js'
import { candidacy, current, epoch, leader, startEpoch } from '../../spec/protocol/discovery.js'
import type { Transaction } from '../../spec/protocol/symbols.js'
import * as Symbols from '../../spec/protocol/symbols.js'
import { adopt, establish, logAfter } from '../../spec/protocol/synchronization.js'
import { zab } from '../../spec/zab.js'
import { commitCuts, establishCuts, startEpochCuts } from '../induction/cuts.js'

const { atMost, basis, below, commitQuorum, committed, committedIn, delivered, earliest, epochAtMost } = Symbols
const { epochHistory, epochOf, inBatch, inSnapshot, isAnswered, isOpen, isServed, isSynced } = Symbols
const { leaderOf, left, lineage, log, member, origin, promised, sentAck, sentDiff, sentProposal, sentSnap } = Symbols
const { acknowledged, adopted, candidateEpoch, candidateZxid, epochBelow, everDelivered, genesis } = Symbols
const { isBound, isCollecting, isDoomed, isFresh, isIncomplete, learnerOf, omitted, sentTrunc } = Symbols
const { initialHistory, reported, skipped, snapCommitPoint, started, withinCommitPoint, d, e, n, t, u } = Symbols

const lemma = (name: string, why: string, formula: Formula): Statement => ({ name, why, formula })

/** Returns the guards that the action of the same name has only in spec/zab.ts. */
const abstractGuardsOf = (action: Action): readonly Statement[] => {
  const ends = new Map<string, Term>([
    ['server', learner],
    ['epoch', ownEpoch],
  ])
  const atLearner = action.parameters.includes(connection) ? substitute(ends) : (formula: Formula): Formula => formula
  return zab.actions
    .filter(({ name }) => name === action.name)
    .flatMap(({ guards }) => guards)
    .filter((abstract) => !action.guards.some(({ name }) => name === abstract.name))
    .map(({ name, formula }) => lemma(name, 'a guard of spec/zab.ts', atLearner(formula)))
}

const inEpoch: readonly Statement[] = [
  lemma('the epoch is promised', 'a guard of spec/zab.ts', promised(learner, ownEpoch)),
  lemma('no later promise', 'a guard of spec/zab.ts', not(left(learner, ownEpoch))),
  lemma('the epoch has started', 'its leader has answered', and(isAnswered(connection), started(ownEpoch))),
]

const awaiting = and(isOpen(connection), not(isSynced(connection)))

/** The lemmas for an answer whose proposals follow `start`. */
const answering = (start: Term<Transaction>, ...first: readonly Statement[]): readonly Statement[] => [
  lemma(
    'nothing was sent yet',
    'the connection has no answer',
    and(
      ...[sentDiff, sentSnap, isServed, isSynced].map((each) => not(each(connection))),
      ...[sentTrunc, inSnapshot, inBatch, sentProposal, basis, sentAck].map((each) => all(t)(not(each(connection, t)))),
    ),
  ),
  lemma(
    'the commit point ends a prefix',
    'the initial history precedes the proposals, which commit in order',
    and(
      started(ownEpoch),
      all(t)(iff(withinCommitPoint(ownEpoch, t), and(epochHistory(ownEpoch, t), atMost(t, commitPoint)))),
    ),
  ),
  ...first,
  lemma(
    'the basis is within the commit point',
    'each mode starts at a committed zxid',
    and(epochHistory(ownEpoch, start), atMost(start, commitPoint)),
  ),
]

/** The lemmas about the log that a learner has `kept` after a sync mode. */
const newLog = (kept: (each: Term<Transaction>) => Formula): readonly Statement[] => [
  lemma(
    'the new log is in the epoch history',
    'the mode is right',
    all(t)(when(kept(t)).then(epochHistory(ownEpoch, t))),
  ),
  lemma(
    'the new log is a prefix',
    'the mode is right',
    and(kept(origin), all(t, u)(when(kept(t), epochHistory(ownEpoch, u), atMost(u, t)).then(kept(u)))),
  ),
]

/** The lemmas that make applying a sync mode an instance of `synchronize` in spec/zab.ts. */
const applying = (kept: (each: Term<Transaction>) => Formula): readonly Statement[] => [
  ...inEpoch,
  ...newLog(kept),
  lemma(
    'truncation is safe',
    'a guard of spec/zab.ts',
    all(t)(
      when(log(learner, t), epochHistory(ownEpoch, t), not(kept(t))).then(
        and(equal(epochOf(t), ownEpoch), not(and(committedIn(ownEpoch, t), member(learner, commitQuorum(t))))),
      ),
    ),
  ),
]

const following: readonly Statement[] = [
  lemma(
    'the log is a prefix of the epoch history',
    'the learner has applied the sync mode',
    and(
      lineage(learner, ownEpoch),
      all(t)(when(log(learner, t)).then(epochHistory(ownEpoch, t))),
      all(t, u)(when(log(learner, t), epochHistory(ownEpoch, u), atMost(u, t)).then(log(learner, u))),
    ),
  ),
]

/** Replaces the parameters of `startEpoch` in spec/zab.ts with their values in the candidacy. */
const inCandidacy = substitute(
  new Map<string, Term>([
    ['leader', leader],
    ['source', leader],
    ['epoch', epoch],
    ['adoptedEpoch', candidateEpoch(candidacy)],
    ['zxid', candidateZxid(candidacy)],
  ]),
)

/** The lemmas that make `startEpoch` an instance of that in spec/zab.ts, whose source is the leader. */
const starting: readonly Statement[] = [
  lemma(
    'the candidacy is not doomed',
    'its quorum would intersect the quorum of the missed commit',
    not(isDoomed(candidacy)),
  ),
  lemma(
    'the log is the report',
    'the log of a candidate does not change',
    all(t)(iff(log(leader, t), reported(leader, epoch, t))),
  ),
  ...[
    ...abstractGuardsOf(startEpoch).filter(({ name }) => name !== 'the source is in the quorum'),
    ...startEpochCuts,
  ].map((each) => ({ ...each, formula: inCandidacy(each.formula) })),
]

const fresh = snapCommitPoint(connection)

/** The lemmas of `recover`. Letters refer to the argument in lost-disks.ts. */
// biome-ignore format: two lines per lemma keep the argument compact.
const recovering: readonly Statement[] = [
  lemma('the fresh entry is committed', 'the leader has sent SNAP to a fenced server',
    and(isAnswered(connection), started(ownEpoch), different(ownEpoch, genesis), isIncomplete(learner), not(isSynced(connection)),
      isFresh(connection, fresh), equal(epochOf(fresh), ownEpoch), committedIn(ownEpoch, fresh), not(omitted(ownEpoch, fresh)))),
  lemma('no later epoch has counted the server', 'by A',
    all(e)(when(isBound(learner, e)).then(epochBelow(e, ownEpoch)))),
  lemma('the server has led no later epoch', 'by A',
    all(e)(when(started(e), equal(leaderOf(e), learner)).then(epochAtMost(e, ownEpoch)))),
  lemma('the server has adopted no later epoch', 'by A',
    all(e)(when(adopted(learner, e)).then(epochAtMost(e, ownEpoch)))),
  lemma('the server has delivered nothing from a later epoch', 'by A',
    all(t)(when(everDelivered(learner, t)).then(epochAtMost(earliest(t), ownEpoch)))),
  lemma('a candidate without the fresh entry is behind it', 'a later history would contain that entry',
    all(d)(when(isCollecting(d), not(log(learnerOf(d), fresh))).then(and(epochAtMost(candidateEpoch(d), ownEpoch), below(candidateZxid(d), fresh))))),
  lemma('the commit quorum has adopted the epoch', 'it has acknowledged the fresh entry',
    all(n)(when(member(n, commitQuorum(fresh))).then(and(acknowledged(n, fresh), adopted(n, ownEpoch))))),
  lemma('the commit quorum reports the fresh entry', 'by K3a',
    all(n, e)(when(member(n, commitQuorum(fresh)), promised(n, e), epochBelow(ownEpoch, e)).then(reported(n, e, fresh)))),
  lemma('the epoch is not skipped', 'it is established', not(skipped(ownEpoch))),
  ...newLog(logAfter.applySnap),
  lemma('the new log has the initial history', 'the sync batch completes it',
    all(t)(when(initialHistory(ownEpoch, t)).then(logAfter.applySnap(t)))),
  lemma('the new log has the lost ACKs of the epoch', 'by C',
    all(t)(when(acknowledged(learner, t), equal(epochOf(t), ownEpoch)).then(logAfter.applySnap(t)))),
]

export const cuts: Readonly<Record<string, readonly Statement[]>> = {
  promise: [
    lemma(
      'the promise is new',
      'the guards of spec/zab.ts',
      and(different(epoch, genesis), not(promised(server, epoch)), not(left(server, epoch))),
    ),
    lemma('the currentEpoch is lower', 'it was promised before', epochBelow(current, epoch)),
    lemma(
      'the server stores the commits that it has acknowledged',
      'by K4a',
      all(t)(
        when(committedIn(epochOf(t), t), member(server, commitQuorum(t))).then(
          and(log(server, t), epochAtMost(epochOf(t), current)),
        ),
      ),
    ),
  ],
  startEpoch: starting,
  sendDiff: answering(last),
  sendTrunc: answering(
    point,
    lemma(
      'the last zxid of the learner was proposed',
      'a learner logs only proposals, of epochs up to its promise',
      when(awaiting).then(
        and(log(learner, last), epochHistory(epochOf(last), last), epochAtMost(epochOf(last), ownEpoch)),
      ),
    ),
    lemma(
      'the learner has the truncation point',
      'by K2b, the established leader that proposed the last zxid of the learner had the truncation point',
      when(awaiting).then(epochHistory(epochOf(last), point)),
    ),
    // No other obligation needs this lemma. It shows that SYNC-4 needs no rule for that case.
    lemma(
      'histories diverge only at the end of an epoch',
      "a leader that has a later zxid of the same epoch also has the learner's last zxid (SYNC-4)",
      all(t)(
        when(epochHistory(ownEpoch, t), equal(epochOf(t), epochOf(last)), atMost(last, t)).then(
          epochHistory(ownEpoch, last),
        ),
      ),
    ),
  ),
  sendSnap: answering(
    point,
    lemma(
      'the leader has not left its epoch',
      'its acceptedEpoch is still that epoch',
      not(left(leaderOf(ownEpoch), ownEpoch)),
    ),
    lemma(
      'the leader has delivered only its own history',
      'by C1, its history contains the commits of all epochs up to its own',
      all(t)(
        when(delivered(leaderOf(ownEpoch), t)).then(
          and(committed(t), epochAtMost(earliest(t), ownEpoch), withinCommitPoint(ownEpoch, t)),
        ),
      ),
    ),
    lemma(
      'the leader has delivered a prefix of its history',
      'the committed sequence has no gaps',
      all(t)(when(epochHistory(ownEpoch, t), atMost(t, point)).then(delivered(leaderOf(ownEpoch), t))),
    ),
  ),
  applyDiff: applying(logAfter.applyDiff),
  applyTrunc: applying(logAfter.applyTrunc),
  applySnap: applying(logAfter.applySnap),
  installSnap: [
    lemma(
      'the snapshot is a prefix of the committed sequence',
      'it is a committed prefix of an epoch history',
      all(t, u)(when(inSnapshot(connection, u), committed(t), atMost(t, u)).then(inSnapshot(connection, t))),
    ),
  ],
  append: [
    ...inEpoch,
    ...following,
    lemma('the point is in the epoch history', 'a guard of spec/zab.ts', epochHistory(ownEpoch, zxid)),
    lemma(
      'the log is the epoch history before the entry',
      'the connection is FIFO, and the proposals have no gaps',
      all(t)(iff(log(learner, t), and(epochHistory(ownEpoch, t), below(t, zxid)))),
    ),
  ],
  recover: recovering,
  adopt: abstractGuardsOf(adopt),
  establish: [...abstractGuardsOf(establish), ...establishCuts],
  acknowledge: abstractGuardsOf(acknowledge),
  commit: [...abstractGuardsOf(commit), ...commitCuts],
  deliver: [
    ...following,
    lemma('the leader has committed the entry', 'commit points are true', committedIn(ownEpoch, zxid)),
    ...abstractGuardsOf(deliver),
  ],
}
