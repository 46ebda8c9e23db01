/**
 * The part of the inductive invariant that does not mention messages. It implies the six delivery properties for any number of
 * servers, epochs and transactions. obligations.ts generates the proof obligations, and recorded-cores.json lists the
 * hypotheses of each.
 *
 * A *report* is the log that a server has when it promises an epoch. A transaction is *kept* after an epoch if every
 * later epoch has started with it, and *omitted* otherwise. An epoch is *skipped* if a later one has started from a
 * server with a lower `currentEpoch`. The central conjuncts:
 *
 * - K3 and K4: a server stores and reports a kept transaction if it acknowledged it or adopted a later epoch.
 * - K1: by quorum intersection, no quorum can therefore commit an omitted proposal or adopt a skipped epoch.
 * - K2: unless an epoch is skipped, later epochs agree with its initial history.
 * - C1: a committed transaction is therefore kept.
 *
 * Only K1 quantifies over quorums. It needs fixed voters, and is in ../protocol/invariant.ts. Most other conjuncts
 * state that logs and reports are prefixes of epoch histories.
 */
import type { Formula, Term } from '../../spec/logic/formula.js'
import { all, and, different, equal, iff, not, or, when } from '../../spec/logic/formula.js'
import type { Statement } from '../../spec/logic/system.js'
import type { Epoch, Node, Transaction } from '../../spec/symbols.js'
import {
  acknowledged,
  adopted,
  adoptionQuorum,
  atMost,
  below,
  broadcast,
  commitQuorum,
  committed,
  committedIn,
  committer,
  delivered,
  deliveredAtBroadcast,
  discoveryQuorum,
  durable,
  e,
  epochAtMost,
  epochBelow,
  epochOf,
  established,
  everDelivered,
  everDeliveredBefore,
  f,
  g,
  genesis,
  epochHistory,
  initialHistory,
  l,
  leaderOf,
  left,
  lineage,
  log,
  m,
  member,
  n,
  omitted,
  origin,
  promised,
  promisedTo,
  reported,
  reportedLineage,
  skipped,
  started,
  t,
  u,
} from '../../spec/symbols.js'

/**
 * States that the server acknowledged the transaction in the epoch, either as a proposal or by adopting the initial
 * history.
 */
export const hasAcknowledged = (server: Term<Node>, epoch: Term<Epoch>, zxid: Term<Transaction>): Formula =>
  or(
    and(adopted(server, epoch), initialHistory(epoch, zxid)),
    and(equal(epochOf(zxid), epoch), acknowledged(server, zxid)),
  )

/** States that every epoch that has started after this one has the transaction in its initial history. */
export const isKept = (epoch: Term<Epoch>, zxid: Term<Transaction>): Formula => not(omitted(epoch, zxid))

/** Returns a named conjunct or lemma. */
export const fact = (name: string, why: string, formula: Formula): Statement => ({ name, why, formula })

/** Returns K4, for the servers `n` that satisfy the premises. Only the protocol has servers that lose their disks. */
// biome-ignore format: two lines per conjunct keep the invariant compact.
export const storageInvariant = (...hasDisk: readonly Formula[]): readonly Statement[] => [
  fact('acknowledging servers store kept transactions', 'K4a: a server that acknowledged a kept transaction has it on disk (RECV-4, RECV-6, SYNC-14)',
    all(n, e, t)(when(hasAcknowledged(n, e, t), isKept(e, t), ...hasDisk).then(durable(n, t)))),
  fact('servers in later epochs store kept transactions', 'K4b: a server that adopted an epoch stores every transaction that is kept after an earlier epoch (RECV-3, SYNC-14)',
    all(n, e, f, t)(when(epochBelow(e, f), adopted(n, f), isKept(e, t), ...hasDisk).then(durable(n, t)))),
]

// biome-ignore format: two lines per conjunct keep the invariant compact.
export const commonInvariant: readonly Statement[] = [
  // --- promises
  fact('one leader per promise', 'a server promises each epoch to at most one leader (DISC-4, DISC-7)',
    all(n, e, l, m)(when(promisedTo(n, e, l), promisedTo(n, e, m)).then(equal(l, m)))),
  fact('promisedTo implies promised', 'a promise to a leader is also recorded in the promised relation',
    all(n, e, l)(when(promisedTo(n, e, l)).then(and(promised(n, e), different(e, genesis))))),
  fact('epoch 0 is never promised', 'no server promises epoch 0',
    all(n)(not(promised(n, genesis)))),
  fact('a promise excludes lower epochs', 'a server that promises an epoch stops participating in all lower epochs (DISC-4)',
    all(n, e, f)(when(promised(n, e), epochBelow(f, e)).then(left(n, f)))),
  fact('leaving an epoch leaves all lower epochs', 'a server that has left an epoch has also left all lower epochs',
    all(n, e, f)(when(left(n, e), epochBelow(f, e)).then(left(n, f)))),
  fact('discovery quorum', 'an epoch starts only after a quorum has promised it to its leader (DISC-2, DISC-5)',
    all(n, e)(when(started(e), different(e, genesis), member(n, discoveryQuorum(e))).then(promisedTo(n, e, leaderOf(e))))),
  // --- epoch histories
  fact('genesis', 'epoch 0 is always established, and its epoch history is empty',
    and(started(genesis), established(genesis), committed(origin), all(n)(and(adopted(n, genesis), delivered(n, origin))),
      all(t)(when(epochHistory(genesis, t)).then(equal(t, origin))))),
  fact('epoch histories are well formed', 'only a started epoch has an epoch history, which contains no zxid of a later epoch',
    all(e, t)(when(epochHistory(e, t)).then(and(started(e), epochAtMost(epochOf(t), e))))),
  fact('epoch histories agree on prefixes', 'epoch histories that share a transaction are identical up to it',
    all(e, t, u)(when(epochHistory(e, t), atMost(u, t)).then(iff(epochHistory(e, u), epochHistory(epochOf(t), u))))),
  fact('epoch histories start at zxid 0:0', 'every epoch history starts at zxid 0:0',
    all(e)(when(started(e)).then(epochHistory(e, origin)))),
  fact('proposed implies established', 'only an established leader proposes (BCAST-1)',
    all(e, t)(when(epochHistory(e, t), equal(epochOf(t), e)).then(established(e)))),
  fact('established implies started', 'an epoch is established only after its initial history is chosen (SYNC-3)',
    all(e)(when(established(e)).then(started(e)))),
  // --- logs
  fact('a log comes from one epoch', 'a log is synchronized with at most one epoch at a time',
    all(n, e, f)(when(lineage(n, e), lineage(n, f)).then(equal(e, f)))),
  fact('a log comes from a promised epoch', 'a server synchronizes only with epochs that it has promised (SYNC-2)',
    all(n, e)(when(lineage(n, e)).then(and(started(e), or(equal(e, genesis), promised(n, e)))))),
  fact('origin is durable', 'every log starts at zxid 0:0, which a crash cannot remove',
    all(n)(and(log(n, origin), durable(n, origin)))),
  fact('a log is part of one epoch history', 'a log contains only transactions from the history of the epoch that it last synchronized with (SYNC-4, BCAST-2)',
    all(n, e, t)(when(lineage(n, e), log(n, t)).then(epochHistory(e, t)))),
  fact('log is a prefix', 'a log skips no transaction in the history of the epoch that it last synchronized with (SYNC-7, SYNC-11)',
    all(n, e, t, u)(when(lineage(n, e), log(n, t), epochHistory(e, u), atMost(u, t)).then(log(n, u)))),
  fact('durable implies logged', 'every durable transaction is in the log',
    all(n, t)(when(durable(n, t)).then(log(n, t)))),
  fact('durable is a prefix', 'log records become durable in order (BCAST-3)',
    all(n, t, u)(when(durable(n, t), log(n, u), atMost(u, t)).then(durable(n, u)))),
  fact('a log is at least as recent as the adopted epoch', 'currentEpoch advances only after the log is synchronized (SYNC-2, RECV-3)',
    all(n, e, f)(when(adopted(n, e), lineage(n, f)).then(epochAtMost(e, f)))),
  // --- reports
  fact('reports are well formed', 'a server reports its log only with a promise, and that log is from an earlier epoch (DISC-4)',
    all(n, e, f, t)(and(when(reportedLineage(n, e, f)).then(and(promised(n, e), epochBelow(f, e), started(f))),
      when(reported(n, e, t)).then(promised(n, e))))),
  fact('a reported log comes from one epoch', 'the log reported with a promise is synchronized with at most one epoch',
    all(n, e, f, g)(when(reportedLineage(n, e, f), reportedLineage(n, e, g)).then(equal(f, g)))),
  fact('origin is reported', 'every reported log starts at zxid 0:0',
    all(n, e)(when(promised(n, e)).then(reported(n, e, origin)))),
  fact('a reported log is part of one epoch history', 'a reported log contains only transactions from the history of the epoch that it was synchronized with',
    all(n, e, f, t)(when(reportedLineage(n, e, f), reported(n, e, t)).then(epochHistory(f, t)))),
  fact('report is a prefix', 'a reported log skips no transaction in the history of the epoch that it was synchronized with',
    all(n, e, f, t, u)(when(reportedLineage(n, e, f), reported(n, e, t), epochHistory(f, u), atMost(u, t)).then(reported(n, e, u)))),
  fact('a report is at least as recent as earlier adopted epochs', 'after promising an epoch, a server adopts no lower epoch (SYNC-2)',
    all(n, e, f, g)(when(adopted(n, f), reportedLineage(n, e, g), epochBelow(f, e)).then(epochAtMost(f, g)))),
  // --- acknowledgements
  fact('adopted implies promised', 'a server adopts only an epoch that it has promised (SYNC-2)',
    all(n, e)(when(adopted(n, e), different(e, genesis)).then(and(started(e), promised(n, e))))),
  fact('acknowledged implies adopted', 'a server acknowledges a proposal only after adopting its epoch (BCAST-2)',
    all(n, t)(when(acknowledged(n, t)).then(and(adopted(n, epochOf(t)), epochHistory(epochOf(t), t), different(epochOf(t), genesis))))),
  fact('acknowledgements are cumulative', 'an ACK covers all earlier proposals of the same epoch (BCAST-3)',
    all(n, t, u)(when(acknowledged(n, t), epochHistory(epochOf(t), u), equal(epochOf(u), epochOf(t)), atMost(u, t)).then(acknowledged(n, u)))),
  // --- commitment
  fact('adoption quorum', 'an epoch is established only after a quorum has adopted it (SYNC-3)',
    all(n, e)(when(established(e), different(e, genesis), member(n, adoptionQuorum(e))).then(adopted(n, e)))),
  fact('commit quorum', 'a proposal is committed only after a quorum has acknowledged it (BCAST-5)',
    all(n, e, t)(when(committedIn(e, t), equal(epochOf(t), e), different(e, genesis), member(n, commitQuorum(t))).then(acknowledged(n, t)))),
  fact('committed implies established', 'only an established leader commits (BCAST-5)',
    all(e, t)(when(committedIn(e, t)).then(and(established(e), epochHistory(e, t), committed(t))))),
  fact('initial history is committed', 'establishing an epoch commits its initial history (SYNC-3)',
    all(e, t)(when(established(e), initialHistory(e, t)).then(committedIn(e, t)))),
  fact('committed is a prefix', 'a leader commits transactions in zxid order (BCAST-5)',
    all(e, t, u)(when(committedIn(e, t), epochHistory(e, u), atMost(u, t)).then(committedIn(e, u)))),
  fact('committer', 'every committed transaction was committed in some epoch',
    all(t)(when(committed(t)).then(committedIn(committer(t), t)))),
  // --- committed transactions survive leader changes
  fact('later epochs start with kept transactions', 'an epoch that starts without a transaction omits it for all earlier epochs',
    all(e, f, t)(when(started(f), epochBelow(e, f), isKept(e, t)).then(initialHistory(f, t)))),
  fact('omission extends to earlier epochs', 'an epoch that is later than one epoch is also later than all lower ones',
    all(e, f, t)(when(omitted(f, t), epochAtMost(e, f)).then(omitted(e, t)))),
  fact('an epoch that starts late is skipped', 'the next later epoch cannot have started from a server that adopted it',
    all(e, f)(when(started(f), epochBelow(e, f), not(started(e))).then(skipped(e)))),
  fact('an epoch with omissions has started or is skipped', 'only the start of a later epoch omits a transaction',
    all(e, t)(when(omitted(e, t), not(started(e))).then(skipped(e)))),
  fact('the initial history is kept', 'K2a: unless an epoch is skipped, later epochs start with its initial history (DISC-5)',
    all(e, t)(when(initialHistory(e, t), not(skipped(e))).then(isKept(e, t)))),
  fact('discarded transactions never reappear', 'K2b: unless an epoch is skipped, later epochs lack the older transactions that it lacks (DISC-5)',
    all(e, f, t)(when(epochBelow(e, f), epochHistory(f, t), epochBelow(epochOf(t), e), not(skipped(e))).then(epochHistory(e, t)))),
  fact('acknowledging servers report kept transactions', 'K3a: a server that acknowledged a kept transaction reports it in later promises (RECV-2, RECV-6)',
    all(n, e, f, t)(when(hasAcknowledged(n, e, t), epochBelow(e, f), promised(n, f), isKept(e, t)).then(reported(n, f, t)))),
  fact('servers in later epochs report kept transactions', 'K3b: a server that adopted an epoch reports every transaction that is kept after an earlier epoch',
    all(n, e, f, g, t)(when(epochBelow(e, f), adopted(n, f), epochBelow(f, g), promised(n, g), isKept(e, t)).then(reported(n, g, t)))),
  fact('established epochs are not skipped', 'by K1, the quorum that adopted the epoch prevents that (SYNC-3, DISC-5)',
    all(e)(when(established(e)).then(not(skipped(e))))),
  fact('committed transactions are kept', 'by K1, the quorum that committed a transaction prevents its omission (BCAST-5, DISC-5)',
    all(e, t)(when(committedIn(e, t)).then(isKept(e, t)))),
  fact('later epochs contain committed transactions', 'C1: a committed transaction is kept, so every later epoch contains it',
    all(e, f, t)(when(committedIn(e, t), started(f), epochBelow(e, f)).then(epochHistory(f, t)))),
  // --- the committed sequence
  fact('committed transactions form one sequence', 'any two committed transactions are in a common epoch history',
    all(t, u)(when(committed(t), committed(u), atMost(t, u)).then(epochHistory(epochOf(u), t)))),
  fact('the committed sequence has no gaps', 'all predecessors of a committed transaction are committed',
    all(t, u)(when(committed(u), epochHistory(epochOf(u), t), atMost(t, u)).then(committed(t)))),
  fact('initial histories contain earlier commits', 'an established epoch starts with every older transaction that is ever committed',
    all(e, t)(when(established(e), committed(t), epochBelow(epochOf(t), e)).then(initialHistory(e, t)))),
  fact('committed implies proposed', 'every committed transaction was proposed in its own epoch',
    all(t)(when(committed(t)).then(and(started(epochOf(t)), epochHistory(epochOf(t), t))))),
  // --- delivery
  fact('delivered is a prefix', 'a server delivers a prefix of the committed sequence (BCAST-6)',
    all(n, t, u)(when(delivered(n, u), committed(t), atMost(t, u)).then(delivered(n, t)))),
  fact('deliveries are recorded', 'every delivery is recorded in everDelivered, which survives crashes',
    all(n, t)(when(delivered(n, t)).then(everDelivered(n, t)))),
  fact('past deliveries are committed', 'a server delivers only committed transactions (BCAST-6)',
    all(n, t)(when(everDelivered(n, t)).then(committed(t)))),
  fact('past deliveries form a prefix', 'across restarts, the deliveries of a server form a prefix of the committed sequence',
    all(n, t, u)(when(everDelivered(n, u), committed(t), atMost(t, u)).then(everDelivered(n, t)))),
  fact('past deliveries are in zxid order', 'every incarnation of a server delivers in zxid order',
    all(n, t, u)(iff(everDeliveredBefore(n, t, u), and(everDelivered(n, t), everDelivered(n, u), below(t, u))))),
  fact('broadcasts are the proposals', 'an epoch history never loses a proposal, because each epoch starts only once (DISC-7)',
    all(t)(iff(broadcast(t), and(epochHistory(epochOf(t), t), different(epochOf(t), genesis))))),
  fact('primaries deliver first', 'a primary delivers its initial history before it broadcasts (BCAST-1)',
    all(e, t, u)(when(epochHistory(e, u), equal(epochOf(u), e), different(e, genesis), initialHistory(e, t)).then(deliveredAtBroadcast(u, t)))),
]

/** The conjuncts that runs of spec/zab.ts must preserve. K1 is not among them, because their voters may change. */
export const abstractInvariant: readonly Statement[] = [...commonInvariant, ...storageInvariant()]
