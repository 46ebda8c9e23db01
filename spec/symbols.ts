/**
 * The vocabulary that both transition systems share: sorts, relations, functions and the variables that formulas use.
 *
 * A history is modelled as a set of transactions. This suffices because zxids are unique and totally ordered, and every
 * history is sorted by zxid. A prefix is a downward-closed subset, and truncation removes all transactions above a
 * zxid. Avoiding sequences and arithmetic keeps every formula in a decidable fragment.
 *
 * protocol/symbols.ts adds connections and messages.
 */
import type { Formula, Term, Variable } from './logic/formula.js'
import { all, and, constant, different, equal, functionOf, or, relation, variable, when } from './logic/formula.js'

export type Node = 'node'
export type Quorum = 'quorum'
export type Epoch = 'epoch'
export type Transaction = 'transaction'

export const sorts = ['node', 'quorum', 'epoch', 'transaction'] as const

const node = (name: string): Variable<Node> => variable(name, 'node')
const epoch = (name: string): Variable<Epoch> => variable(name, 'epoch')
const transaction = (name: string): Variable<Transaction> => variable(name, 'transaction')

export const [n, m, l, k] = [node('n'), node('m'), node('l'), node('k')]
export const [q, r] = [variable('q', 'quorum'), variable('r', 'quorum')]
export const [e, f, g] = [epoch('e'), epoch('f'), epoch('g')]
export const [t, u, v] = [transaction('t'), transaction('u'), transaction('v')]

// --- rigid symbols, which no action changes

/** `member(n, q)`: n belongs to quorum q. An observer belongs to no quorum (OBS-1, QUO-1). */
export const member = relation('member', 'node', 'quorum')
/** The total order on epochs. */
export const epochAtMost = relation('epochAtMost', 'epoch', 'epoch')
/** The total order on zxids. */
export const atMost = relation('atMost', 'transaction', 'transaction')
/** The epoch component of a zxid. */
export const epochOf = functionOf('epochOf', ['transaction'], 'epoch')
/** Epoch 0, which precedes the first leader and counts as established. */
export const genesis = constant('genesis', 'epoch')
/** The zxid ⟨0, 0⟩, which represents the empty history. */
export const origin = constant('origin', 'transaction')

/** States that every member `n` of the quorum satisfies the condition. */
export const allOf = (of: Term<Quorum>, condition: Formula): Formula => all(n)(when(member(n, of)).then(condition))
/** Returns the formula a < b for epochs. */
export const epochBelow = (a: Term<Epoch>, b: Term<Epoch>): Formula => and(epochAtMost(a, b), different(a, b))
/** Returns the formula a < b for zxids. */
export const below = (a: Term<Transaction>, b: Term<Transaction>): Formula => and(atMost(a, b), different(a, b))

// --- promises and reports

/** `promisedTo(n, e, l)`: n has durably accepted LEADERINFO (NEWEPOCH in the paper) for epoch e from leader l. */
export const promisedTo = relation('promisedTo', 'node', 'epoch', 'node')
/** `promised(n, e)`: n has promised e to some leader, so its `acceptedEpoch` is or was e. */
export const promised = relation('promised', 'node', 'epoch')
/** `left(n, e)`: n has promised an epoch above e and no longer participates in e. */
export const left = relation('left', 'node', 'epoch')
/** `reported(n, e, t)`: transaction t was in the log of server n when n promised epoch e. ACKEPOCH reports this log. */
export const reported = relation('reported', 'node', 'epoch', 'transaction')
/** `reportedLineage(n, e, f)`: when server n promised epoch e, its log was last synchronized with epoch f. */
export const reportedLineage = relation('reportedLineage', 'node', 'epoch', 'epoch')

// --- logs

/** `log(n, t)`: t is in the log of n, whether or not it is fsynced. */
export const log = relation('log', 'node', 'transaction')
/** `durable(n, t)`: t is fsynced in the log of n and survives a crash. */
export const durable = relation('durable', 'node', 'transaction')
/** `lineage(n, e)`: n last synchronized with e, so its log is a prefix of that epoch history. Ghost state. */
export const lineage = relation('lineage', 'node', 'epoch')

// --- epochs

/** `started(e)`: e has a leader and an initial history. */
export const started = relation('started', 'epoch')
/** `epochHistory(e, t)`: t is in the initial history of e or was proposed in e. */
export const epochHistory = relation('epochHistory', 'epoch', 'transaction')
/** `leaderOf(e)`: the server that started epoch e. Defined only if `started(e)`. */
export const leaderOf = functionOf('leaderOf', ['epoch'], 'node')
/** The quorum that promised an epoch to its leader. Ghost state. */
export const discoveryQuorum = functionOf('discoveryQuorum', ['epoch'], 'quorum')
/** `adopted(n, e)`: n has persisted `currentEpoch` = e. The greatest such e is its present `currentEpoch`. */
export const adopted = relation('adopted', 'node', 'epoch')
/** `established(e)`: a quorum has adopted e. */
export const established = relation('established', 'epoch')
/** The quorum that established an epoch by adopting it. Ghost state. */
export const adoptionQuorum = functionOf('adoptionQuorum', ['epoch'], 'quorum')

/** `omitted(e, t)`: an epoch after e has started without t in its initial history. Ghost state. */
export const omitted = relation('omitted', 'epoch', 'transaction')
/** `skipped(e)`: an epoch after e has started from a server whose `currentEpoch` was below e. Ghost state. */
export const skipped = relation('skipped', 'epoch')

/** States that transaction `b` is in the initial history of epoch `a` (I_e in the paper). */
export const initialHistory = (a: Term<Epoch>, b: Term<Transaction>): Formula =>
  and(epochHistory(a, b), or(different(epochOf(b), a), equal(a, genesis)))

// --- commitment and delivery

/** `acknowledged(n, t)`: n has acknowledged proposal t, and the leader may count the acknowledgement. */
export const acknowledged = relation('acknowledged', 'node', 'transaction')
/** `committedIn(e, t)`: the leader of e has committed t. */
export const committedIn = relation('committedIn', 'epoch', 'transaction')
/** `committed(t)`: some leader has committed t. */
export const committed = relation('committed', 'transaction')
/** The epoch that first committed a transaction. Ghost state. */
export const committer = functionOf('committer', ['transaction'], 'epoch')
/** The quorum whose acknowledgements committed a transaction in its own epoch. Ghost state. */
export const commitQuorum = functionOf('commitQuorum', ['transaction'], 'quorum')
/** `delivered(n, t)`: t has been applied to the current state machine of n. */
export const delivered = relation('delivered', 'node', 'transaction')
/** `everDelivered(n, t)`: n has delivered t, possibly before a crash, so clients may have seen it. Ghost state. */
export const everDelivered = relation('everDelivered', 'node', 'transaction')
/**
 * `everDeliveredBefore(n, t, u)`: server n once delivered transaction u while its state machine contained transaction
 * t. A crash does not erase this fact. Ghost state.
 */
export const everDeliveredBefore = relation('everDeliveredBefore', 'node', 'transaction', 'transaction')
/** `broadcast(t)`: a primary has proposed t. Unlike an epoch history, this record is never replaced. Ghost state. */
export const broadcast = relation('broadcast', 'transaction')
/** `deliveredAtBroadcast(t, u)`: the primary had delivered u when it broadcast t. Ghost state. */
export const deliveredAtBroadcast = relation('deliveredAtBroadcast', 'transaction', 'transaction')

export const rigidSymbols = [member, epochAtMost, atMost, epochOf].map(({ symbol }) => symbol)
export const constants = [genesis.symbol, origin.symbol]
export const stateSymbols = [
  promisedTo,
  promised,
  left,
  reported,
  reportedLineage,
  log,
  durable,
  lineage,
  started,
  epochHistory,
  leaderOf,
  discoveryQuorum,
  adopted,
  established,
  adoptionQuorum,
  omitted,
  skipped,
  acknowledged,
  committedIn,
  committed,
  committer,
  commitQuorum,
  delivered,
  everDelivered,
  everDeliveredBefore,
  broadcast,
  deliveredAtBroadcast,
].map(({ symbol }) => symbol)
