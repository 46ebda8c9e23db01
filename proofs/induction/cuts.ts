/**
 * Helper lemmas (*cuts*) that split a hard proof into smaller solver queries. Each follows from the invariant and an
 * action's guards. Once proved, it serves as a hypothesis for later lemmas and for the action's other obligations. Free
 * variables are the action's parameters.
 *
 * The lemmas in this file mention no message. ../protocol/cuts.ts has the others.
 */
import { all, and, different, not, variable, when } from '../../spec/logic/formula.js'
import type { Statement } from '../../spec/logic/system.js'
import * as Symbols from '../../spec/symbols.js'
import { fact, hasAcknowledged, isKept } from './invariant.js'

const { acknowledged, adopted, atMost, committed, committedIn, epochAtMost, epochBelow, epochHistory } = Symbols
const { epochOf, established, genesis, initialHistory, left, member, reported, skipped, started } = Symbols
const { e, f, n, t, u } = Symbols

const [epoch, adoptedEpoch] = [variable('epoch', 'epoch'), variable('adoptedEpoch', 'epoch')]
const [source, quorum] = [variable('source', 'node'), variable('quorum', 'quorum')]
const zxid = variable('zxid', 'transaction')
const sourceLineage = variable('sourceLineage', 'epoch')

/** The lemmas of `startEpoch`. */
// biome-ignore format: two lines per lemma keep the argument compact.
export const startEpochCuts: readonly Statement[] = [
  fact('the report is from an older epoch', 'a server reports its log when it promises the epoch',
    and(started(sourceLineage), epochBelow(sourceLineage, epoch), epochAtMost(adoptedEpoch, sourceLineage),
      all(t)(when(reported(source, epoch, t)).then(epochHistory(sourceLineage, t))))),
  fact('the report has the kept transactions of older epochs', 'the source adopted a later epoch, so K3b applies',
    all(e, t)(when(epochBelow(e, adoptedEpoch), isKept(e, t)).then(reported(source, epoch, t)))),
  fact('the members have left the earlier epochs', 'each has promised the new epoch, and none has adopted a later epoch than the source',
    all(n, e)(when(member(n, quorum), epochBelow(e, epoch)).then(and(left(n, e), when(adopted(n, e)).then(epochAtMost(e, adoptedEpoch)))))),
  fact('the report is a prefix of the last adopted epoch', 'a later epoch history has the kept transactions of that epoch',
    all(t)(when(epochHistory(adoptedEpoch, t), isKept(adoptedEpoch, t), atMost(t, zxid)).then(reported(source, epoch, t)))),
  fact('a member reports the kept transactions that it acknowledged', 'by K3a',
    all(n, e, t)(when(member(n, quorum), hasAcknowledged(n, e, t), epochBelow(e, epoch), isKept(e, t))
      .then(and(reported(n, epoch, t), adopted(n, e), epochHistory(e, t))))),
  fact('the report has the kept transactions that a member acknowledged', 'the source is at least as up to date as the member',
    all(n, e, t)(when(member(n, quorum), hasAcknowledged(n, e, t), epochBelow(e, epoch), isKept(e, t)).then(reported(source, epoch, t)))),
  fact('the report has the kept initial histories', 'the source adopted that epoch or a later one',
    all(e, t)(when(initialHistory(e, t), epochAtMost(e, adoptedEpoch), isKept(e, t)).then(reported(source, epoch, t)))),
  fact('the epoch is new', 'otherwise two intersecting quorums would have promised the epoch to different leaders',
    not(started(epoch))),
  fact('the new epoch has no state', 'an epoch has no epoch history, adoptions or commits before it starts',
    and(different(epoch, epochOf(zxid)), not(established(epoch)), all(t)(not(epochHistory(epoch, t))),
      all(n)(not(adopted(n, epoch))), all(t)(not(committedIn(epoch, t))))),
  fact('the new epoch has no transactions', 'a transaction first appears in the epoch history of its own epoch',
    and(all(n, t)(when(acknowledged(n, t)).then(different(epochOf(t), epoch))),
      all(t)(when(committed(t)).then(different(epochOf(t), epoch))),
      all(f, t)(when(epochHistory(f, t)).then(different(epochOf(t), epoch))))),
  fact('no established epoch is skipped', 'a member of the quorum has adopted that epoch or a later one',
    all(e)(when(established(e), epochBelow(e, epoch)).then(epochAtMost(e, adoptedEpoch)))),
  fact('the report has all earlier commits', 'a member of the quorum has acknowledged each, or adopted a later epoch',
    all(e, t)(when(committedIn(e, t), epochBelow(e, epoch)).then(reported(source, epoch, t)))),
  fact('the report has no discarded transactions', 'the reported log is a prefix of an earlier epoch history, to which K2b applies',
    all(e, t)(when(epochAtMost(e, adoptedEpoch), reported(source, epoch, t), epochBelow(epochOf(t), e), not(skipped(e))).then(epochHistory(e, t)))),
]

/** The lemmas of `establish`. */
// biome-ignore format: two lines per lemma keep the argument compact.
export const establishCuts: readonly Statement[] = [
  fact('the epoch has started', 'a quorum is not empty', started(epoch)),
  fact('the epoch is not skipped', 'by K1b', not(skipped(epoch))),
  fact('later epochs contain the initial history', 'by K2a',
    all(f, t)(when(initialHistory(epoch, t), started(f), epochAtMost(epoch, f)).then(epochHistory(f, t)))),
  fact('the initial history and earlier commits form one sequence', 'the later of the two epochs contains both',
    all(t, u)(when(initialHistory(epoch, t), committed(u)).then(
      and(when(atMost(t, u)).then(epochHistory(epochOf(u), t)), when(atMost(u, t)).then(epochHistory(epochOf(t), u)))))),
]

/** The lemmas of `commit`. */
// biome-ignore format: two lines per lemma keep the argument compact.
export const commitCuts: readonly Statement[] = [
  fact('the zxid was proposed', 'a quorum is not empty',
    and(epochHistory(epochOf(zxid), zxid), different(epochOf(zxid), genesis), established(epochOf(zxid)))),
  fact('the history up to the zxid is kept', 'by K1a, because an ACK covers the earlier proposals',
    all(t)(when(epochHistory(epochOf(zxid), t), atMost(t, zxid)).then(isKept(epochOf(zxid), t)))),
]
