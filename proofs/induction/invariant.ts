/**
 * The inductive invariant of spec/zab.ts. It implies the six delivery properties for any number of servers, epochs and
 * transactions. obligations.ts generates the proof obligations, and recorded-cores.ts lists the hypotheses of each.
 *
 * A *report* is the log that a server has when it promises an epoch. A transaction is *choosable* in an epoch if a
 * quorum has acknowledged it there or still can, so every committed transaction is choosable. The central conjuncts:
 *
 * - K3 and K4: a server stores and reports a choosable transaction if it acknowledged it or adopted a later epoch.
 * - K1: by quorum intersection, every later epoch therefore starts with that transaction.
 * - K2: if an established epoch starts without an older transaction, no later epoch contains that transaction.
 *
 * Most other conjuncts state that logs and reports are prefixes of epoch histories, so that K1 and K2 apply to them.
 */
import type { Formula, Term } from '../../spec/logic/formula.js'
import { all, and, different, equal, iff, not, or, when } from '../../spec/logic/formula.js'
import type { Statement } from '../../spec/logic/system.js'
import type { Epoch, Node, Quorum, Transaction } from '../../spec/symbols.js'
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
  k,
  l,
  leaderOf,
  left,
  lineage,
  log,
  m,
  member,
  n,
  origin,
  promised,
  promisedTo,
  q,
  reported,
  reportedLineage,
  started,
  t,
  u,
} from '../../spec/symbols.js'

/**
 * States that the server acknowledged the transaction in the epoch, either as a proposal or by adopting the initial
 * history.
 */
const hasAcknowledged = (server: Term<Node>, epoch: Term<Epoch>, zxid: Term<Transaction>): Formula =>
  or(
    and(adopted(server, epoch), initialHistory(epoch, zxid)),
    and(equal(epochOf(zxid), epoch), acknowledged(server, zxid)),
  )

/** States that every quorum member `k` satisfies the condition or has not yet promised a later epoch. */
export const canStillSatisfy = (quorum: Term<Quorum>, epoch: Term<Epoch>, condition: Formula): Formula =>
  all(k)(when(member(k, quorum)).then(or(condition, not(left(k, epoch)))))

/** States that the quorum has committed the transaction in the epoch or can still commit it. */
export const choosable = (quorum: Term<Quorum>, epoch: Term<Epoch>, zxid: Term<Transaction>): Formula =>
  and(epochHistory(epoch, zxid), canStillSatisfy(quorum, epoch, hasAcknowledged(k, epoch, zxid)))

const fact = (name: string, why: string, formula: Formula): Statement => ({ name, why, formula })

// biome-ignore format: two lines per conjunct keep the invariant compact.
export const invariant: readonly Statement[] = [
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
  fact('later epochs contain choosable transactions', 'K1: an epoch starts with every transaction that an earlier epoch may commit (DISC-5)',
    all(q, e, f, t)(when(started(e), started(f), epochBelow(e, f), choosable(q, e, t)).then(epochHistory(f, t)))),
  fact('discarded transactions never reappear', 'K2: if a quorum can adopt an epoch that omits an older transaction, later epochs omit it too (DISC-5)',
    all(q, e, f, t)(when(started(e), started(f), epochBelow(e, f), epochHistory(f, t), epochBelow(epochOf(t), e), canStillSatisfy(q, e, adopted(k, e)))
      .then(epochHistory(e, t)))),
  fact('acknowledging servers report choosable transactions', 'K3a: if a transaction may commit, a server that acknowledged it reports it in later promises (RECV-2, RECV-6)',
    all(q, n, e, f, t)(when(started(e), hasAcknowledged(n, e, t), epochBelow(e, f), promised(n, f), choosable(q, e, t)).then(reported(n, f, t)))),
  fact('servers in later epochs report choosable transactions', 'K3b: a server that adopted an epoch reports every transaction that an earlier epoch may commit',
    all(q, n, e, f, g, t)(when(started(e), epochBelow(e, f), adopted(n, f), epochBelow(f, g), promised(n, g), choosable(q, e, t))
      .then(reported(n, g, t)))),
  fact('acknowledging servers store choosable transactions', 'K4a: if a transaction may commit, a server that acknowledged it keeps it on disk (RECV-4, RECV-6, SYNC-14)',
    all(q, n, e, t)(when(started(e), hasAcknowledged(n, e, t), choosable(q, e, t)).then(durable(n, t)))),
  fact('servers in later epochs store choosable transactions', 'K4b: a server that adopted an epoch stores every transaction that an earlier epoch may commit (RECV-3, SYNC-14)',
    all(q, n, e, f, t)(when(started(e), epochBelow(e, f), adopted(n, f), choosable(q, e, t)).then(durable(n, t)))),
  fact('later epochs contain committed transactions', 'C1: a committed transaction is choosable, so by K1 every later epoch contains it',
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
