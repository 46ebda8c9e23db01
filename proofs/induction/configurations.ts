/**
 * Why spec/zab.ts is safe while its membership changes: the conjuncts and lemmas that mention configurations.
 *
 * With fixed quorums, any two decisions share a server. Here they share one through a *current* configuration: one that
 * is committed, and that no epoch so far has superseded. The argument has three steps:
 *
 * 1. A configuration is superseded only with its own quorum (R1). A later quorum of it therefore reports its successor.
 * 2. A history has at most one pending configuration, so one of its last two is current. Each decision has a quorum of
 *    both.
 * 3. Each earlier decision also had a quorum of that configuration, or precedes it (R2).
 *
 * "So far" goes by the order of epochs, not by time. An old leader may still commit after later epochs have started.
 */
import * as Configurations from '../../spec/configurations.js'
import type { Formula, Term } from '../../spec/logic/formula.js'
import { all, and, different, equal, not, or, some, when } from '../../spec/logic/formula.js'
import type { Statement } from '../../spec/logic/system.js'
import * as Symbols from '../../spec/symbols.js'
import { adoptedEpoch, commitCuts, epoch, establishCuts, quorum, source, startEpochCuts, zxid } from './cuts.js'
import { commonInvariant, fact, isKept, storageInvariant } from './invariant.js'

const { active, isSupersededBy, latest, quorumOf, reconfigures, successorOf, superseded } = Configurations
const { supersededIn, version, c } = Configurations
const { acknowledged, adopted, adoptionQuorum, atMost, below, commitQuorum, committed, committedIn } = Symbols
const { epochAtMost, epochBelow, epochHistory, epochOf, established, genesis, initialHistory, omitted } = Symbols
const { discoveryQuorum, left, member, reported, skipped, e, f, k, q, t, u } = Symbols

type Epoch = Term<Symbols.Epoch>
type Configuration = Term<Configurations.Configuration>

/** States that an epoch below this one has superseded the configuration. */
const isSupersededBefore = (limit: Epoch, configuration: Configuration): Formula =>
  and(superseded(configuration), epochBelow(supersededIn(configuration), limit))

/** States that the configuration is current in the epoch or may become so. This can only turn from true to false. */
const mayBeCurrent = (inEpoch: Epoch, configuration: Configuration): Formula =>
  and(isKept(inEpoch, version(configuration)), not(isSupersededBy(inEpoch, configuration)))

/** States that some member `k` of the quorum has promised a later epoch, without having satisfied the condition. */
const isBlocked = (of: Term<Symbols.Quorum>, inEpoch: Epoch, condition: Formula): Formula =>
  some(k)(and(member(k, of), left(k, inEpoch), not(condition)))

const [successor, successorEpoch] = [successorOf(c), supersededIn(c)]
/** The successor was committed as a proposal, not as part of an initial history. */
const isProposal = equal(epochOf(successor), successorEpoch)

/** The inductive invariant of spec/zab.ts. */
// biome-ignore format: two lines per conjunct keep the invariant compact.
export const invariant: readonly Statement[] = [
  ...commonInvariant,
  ...storageInvariant(),
  fact('one pending reconfiguration', 'a leader proposes a reconfiguration only after it has committed the earlier ones (RECFG-1)',
    all(t, u)(when(epochHistory(epochOf(u), u), epochHistory(epochOf(u), t), reconfigures(t), reconfigures(u), below(t, u)).then(committedIn(epochOf(u), t)))),
  fact('a commit supersedes earlier configurations', 'committing a reconfiguration supersedes all configurations before it (RECFG-5)',
    all(c, e, t)(when(committedIn(e, t), reconfigures(t), epochHistory(e, version(c)), below(version(c), t)).then(isSupersededBy(e, c)))),
  fact('a successor is committed', 'only the commit of a later reconfiguration supersedes a configuration (RECFG-5)',
    all(c)(when(superseded(c)).then(and(committedIn(successorEpoch, successor), reconfigures(successor), below(version(c), successor))))),
  fact('a configuration commits its successor', 'R1: a quorum of a superseded configuration has acknowledged its successor (RECFG-3, RECFG-6)',
    all(c)(when(superseded(c)).then(and(when(isProposal).then(quorumOf(commitQuorum(successor), c)), when(not(isProposal)).then(quorumOf(adoptionQuorum(successorEpoch), c)))))),
  fact('current configurations start an epoch', 'R2a: discovery has a quorum of each configuration that no earlier epoch has superseded (RECFG-6)',
    all(c, e)(when(initialHistory(e, version(c)), different(e, genesis), not(isSupersededBefore(e, c))).then(quorumOf(discoveryQuorum(e), c)))),
  fact('current configurations establish an epoch', 'R2b: a quorum of the last configuration in the initial history adopts an established epoch (RECFG-6)',
    all(c, e)(when(established(e), initialHistory(e, version(c)), different(e, genesis), not(isSupersededBy(e, c))).then(quorumOf(adoptionQuorum(e), c)))),
  fact('current configurations commit a proposal', 'R2c: a quorum of the last configuration up to a committed proposal acknowledges it (RECFG-3)',
    all(c, t)(when(committedIn(epochOf(t), t), different(epochOf(t), genesis), epochHistory(epochOf(t), version(c)), atMost(version(c), t), not(isSupersededBy(epochOf(t), c)))
      .then(quorumOf(commitQuorum(t), c)))),
  // A zxid that is not proposed yet is omitted as soon as a later epoch starts. So K1a also says that every set of
  // servers that could still commit in the earlier epoch then contains a server that has left it.
  fact('no quorum can commit an omitted proposal', 'K1a: each quorum of a current configuration intersects one that started an epoch without the proposal (DISC-5)',
    all(q, c, t)(when(omitted(epochOf(t), t), mayBeCurrent(epochOf(t), c), quorumOf(q, c)).then(isBlocked(q, epochOf(t), acknowledged(k, t))))),
  fact('no quorum can adopt a skipped epoch', 'K1b: each quorum of a current configuration intersects one that skipped the epoch (DISC-5)',
    all(q, c, e)(when(skipped(e), mayBeCurrent(e, c), quorumOf(q, c)).then(isBlocked(q, e, adopted(k, e))))),
]

/** States that the configuration is committed and not superseded below the new epoch. */
const isCurrent = (configuration: Configuration): Formula =>
  and(
    some(f)(and(committedIn(f, version(configuration)), epochBelow(f, epoch))),
    not(isSupersededBefore(epoch, configuration)),
  )

// A configuration is *consulted* if the servers that promised the new epoch include one of its quorums.
// biome-ignore format: two lines per lemma keep the argument compact.
const aboutStartEpoch: readonly Statement[] = [
  fact('the source is as recent as each consulted adoption', 'the two quorums share a server, and the source is at least as up to date',
    all(c, e)(when(quorumOf(quorum, c), established(e), epochBelow(e, epoch), quorumOf(adoptionQuorum(e), c)).then(epochAtMost(e, adoptedEpoch)))),
  fact('a member has acknowledged each consulted commit', 'the two quorums share a server',
    all(c, t)(when(quorumOf(quorum, c), committedIn(epochOf(t), t), different(epochOf(t), genesis), quorumOf(commitQuorum(t), c))
      .then(some(k)(and(member(k, quorum), acknowledged(k, t)))))),
  fact('the report has each consulted commit', 'a committed transaction is kept',
    all(c, t)(when(quorumOf(quorum, c), committedIn(epochOf(t), t), different(epochOf(t), genesis), epochBelow(epochOf(t), epoch), quorumOf(commitQuorum(t), c))
      .then(and(reported(source, epoch, t), epochAtMost(epochOf(t), adoptedEpoch))))),
  fact('the report has the successor of each consulted configuration', 'by R1',
    all(c)(when(quorumOf(quorum, c), isSupersededBefore(epoch, c)).then(reported(source, epoch, successor)))),
  fact('the active configuration is committed', 'the guard says so, or the latest one was proposed after that commit (RECFG-1)',
    some(f)(and(committedIn(f, version(active)), epochBelow(f, epoch)))),
  fact('a current configuration is consulted', 'only the latest configuration can succeed the active one, and the report has none after it',
    or(isCurrent(active), isCurrent(latest))),
  fact('the source is as recent as the current configuration', 'by R2, a quorum of that configuration has adopted each epoch that commits it',
    all(c, e)(when(quorumOf(quorum, c), not(isSupersededBefore(epoch, c)), committedIn(e, version(c)), epochBelow(e, epoch)).then(epochAtMost(e, adoptedEpoch)))),
  fact('the report has the commits after the current configuration', 'by R2, a quorum of that configuration has acknowledged them',
    all(c, t)(when(quorumOf(quorum, c), not(isSupersededBefore(epoch, c)), committedIn(epochOf(t), t), epochBelow(epochOf(t), epoch),
      different(epochOf(t), genesis), committed(version(c)), atMost(version(c), t)).then(reported(source, epoch, t)))),
  fact('the report has the commits before a reported one', 'committed transactions form one sequence, and the report is a prefix',
    all(t, u)(when(committed(t), committed(u), atMost(t, u), reported(source, epoch, u)).then(reported(source, epoch, t)))),
  fact('the earlier configurations are superseded', 'the commit of the active configuration has superseded them',
    all(c)(when(reported(source, epoch, version(c)), below(version(c), version(active))).then(isSupersededBefore(epoch, c)))),
  fact('each reported configuration is consulted or superseded', 'only the latest configuration follows the active one',
    all(c)(when(reported(source, epoch, version(c))).then(or(quorumOf(quorum, c), isSupersededBefore(epoch, c))))),
]

/**
 * Returns the lemmas of a step in which `inEpoch` commits the transactions `t` that satisfy `inHistory`. If
 * `isRepeated`, it has committed them before.
 */
// biome-ignore format: two lines per lemma keep the argument compact.
const aboutDecision = (inEpoch: Epoch, inHistory: Formula, isRepeated: Formula): readonly Statement[] => [
  fact('the active configuration is committed', 'the guard says so, or the latest one was proposed after that commit (RECFG-1)',
    some(f)(and(committedIn(f, version(active)), epochAtMost(f, inEpoch)))),
  fact('the history has every successor', 'by C1',
    all(c, t)(when(not(isRepeated), isSupersededBy(inEpoch, c), equal(t, successor)).then(inHistory))),
  fact('a current configuration decides', 'only the latest configuration can succeed the active one, and the history has none after it',
    or(isRepeated, mayBeCurrent(inEpoch, active), mayBeCurrent(inEpoch, latest))),
  fact('the earlier configurations are superseded', 'the commit of the active configuration has superseded them',
    all(c)(when(epochHistory(inEpoch, version(c)), below(version(c), version(active))).then(isSupersededBy(inEpoch, c)))),
  fact('the step supersedes at most the active configuration', 'only the latest configuration follows the active one',
    all(c, t)(when(inHistory, reconfigures(t), epochHistory(inEpoch, version(c)), below(version(c), t))
      .then(or(isSupersededBy(inEpoch, c), and(equal(c, active), different(active, latest)))))),
  fact('a new successor is a new commit', 'an earlier commit of the latest configuration would have superseded the active one',
    when(different(active, latest), not(isSupersededBy(inEpoch, active)))
      .then(and(not(committedIn(inEpoch, version(latest))), not(isRepeated), below(version(active), version(latest))))),
]

/** The lemmas of each action of spec/zab.ts, by its name. */
export const cuts: Readonly<Record<string, readonly Statement[]>> = {
  startEpoch: startEpochCuts(aboutStartEpoch),
  establish: establishCuts(aboutDecision(epoch, initialHistory(epoch, t), established(epoch))),
  commit: commitCuts(
    aboutDecision(
      epochOf(zxid),
      and(epochHistory(epochOf(zxid), t), atMost(t, zxid)),
      committedIn(epochOf(zxid), zxid),
    ),
  ),
}
