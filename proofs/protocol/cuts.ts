/**
 * The lemmas (*cuts*) of each action of the protocol. Each is proved before it is used. A guard that spec/zab.ts
 * assumes is a lemma here, and follows from the local guards and the invariant.
 */
import { isAboutConfigurations } from '../../spec/configurations.js'
import type { Formula, Term } from '../../spec/logic/formula.js'
import { all, and, equal, iff, not, when } from '../../spec/logic/formula.js'
import { substitute } from '../../spec/logic/substitute.js'
import type { Action, Statement } from '../../spec/logic/system.js'
import { commitPoint, connection, last, learner, ownEpoch, point, zxid } from '../../spec/protocol/action.js'
import { acknowledge, commit, deliver } from '../../spec/protocol/broadcast.js'
import { startEpoch } from '../../spec/protocol/discovery.js'
import type { Transaction } from '../../spec/protocol/symbols.js'
import * as Symbols from '../../spec/protocol/symbols.js'
import { adopt, establish, logAfter } from '../../spec/protocol/synchronization.js'
import { zab } from '../../spec/zab.js'
import { commitCuts, establishCuts, startEpochCuts } from '../induction/cuts.js'

const { atMost, basis, below, commitQuorum, committed, committedIn, delivered, earliest, epochAtMost } = Symbols
const { epochHistory, epochOf, inBatch, inSnapshot, isAnswered, isOpen, isServed, isSynced } = Symbols
const { leaderOf, left, lineage, log, member, origin, promised, sentAck, sentDiff, sentProposal, sentSnap } = Symbols
const { sentTrunc, started, withinCommitPoint, t, u } = Symbols

const lemma = (name: string, why: string, formula: Formula): Statement => ({ name, why, formula })

/** Returns the guards that the action of the same name has only in spec/zab.ts, except those about configurations. */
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
    .filter((abstract) => !isAboutConfigurations(abstract))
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

/** The lemmas that make applying a sync mode an instance of `synchronize` in spec/zab.ts. */
const applying = (kept: (each: Term<Transaction>) => Formula): readonly Statement[] => [
  ...inEpoch,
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

export const cuts: Readonly<Record<string, readonly Statement[]>> = {
  startEpoch: [...abstractGuardsOf(startEpoch), ...startEpochCuts([])],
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
  adopt: abstractGuardsOf(adopt),
  establish: [...abstractGuardsOf(establish), ...establishCuts([])],
  acknowledge: abstractGuardsOf(acknowledge),
  commit: [...abstractGuardsOf(commit), ...commitCuts([])],
  deliver: [
    ...following,
    lemma('the leader has committed the entry', 'commit points are true', committedIn(ownEpoch, zxid)),
    ...abstractGuardsOf(deliver),
  ],
}
