/**
 * Dead-variable reduction. A *fact* is one true tuple of the abstract state, such as `acknowledged(2, 1:1)`. It is
 * *dead* if no future step reads it. Removing the dead facts from a *full* state gives its *projection*. States with
 * the same projection have the same behaviours and are merged.
 *
 * The reduction is sound even if the core takes an unexpected step, because each step is checked in the projected
 * state. Removing a fact can only make the remaining guards and message predicates harder to satisfy. A step that is
 * allowed in the projected state is therefore also allowed in the full state. If a step does need a removed fact, the
 * result is a spurious counterexample, which explore.ts detects.
 *
 * Many full states share one projection, and the invariant and the properties are evaluated in only one of them. The
 * inductive proof (proofs/induction) covers the other full states, but it assumes fixed quorums. With reconfiguration,
 * the projection therefore keeps every symbol that the properties mention. The invariant is not proved for that case
 * (monitors.ts), so it is known to hold only in the evaluated state.
 *
 * A `node` is a server's index in the abstract state. Epoch 0 and transaction 0 stand for the initial state. A server
 * has *left* an epoch once it has promised a later one.
 */
import type { RelationSymbol } from '../../../spec/logic/formula.js'
import type { Structure } from '../../../spec/logic/structure.js'
import { assign, relationTable, sizeOf, valueOf } from '../../../spec/logic/structure.js'
import * as Symbols from '../../../spec/symbols.js'
import { symbolsOf } from '../../../spec/logic/substitute.js'
import { properties } from '../../../spec/properties.js'
import type { Projection } from '../system/abstraction.js'

/** Ghost variables: the invariant and the properties read them, but guards and message predicates do not. */
const ghostSymbols: ReadonlySet<string> = new Set(
  [
    Symbols.committer,
    Symbols.discoveryQuorum,
    Symbols.adoptionQuorum,
    Symbols.everDelivered,
    Symbols.everDeliveredBefore,
    Symbols.broadcast,
    Symbols.deliveredAtBroadcast,
  ].map(({ symbol }) => symbol.name),
)

const propertySymbols = new Set(properties.flatMap(({ formula }) => [...symbolsOf(formula)]))

/** The ghost variables that no property mentions. With reconfiguration, only these are omitted. */
const invariantOnlySymbols: ReadonlySet<string> = new Set(
  [...ghostSymbols].filter((symbol) => !propertySymbols.has(symbol)),
)

/** The relations that the projection modifies, and their domains. */
interface ProjectionContext extends Elements {
  readonly structure: Structure
  readonly facts: ReturnType<typeof factsIn>
}

/** Returns a view of each relation that the projection reads or clears. spec/symbols.ts defines the relations. */
const factsIn = (structure: Structure) => ({
  promisedTo: relationViewOf(structure, Symbols.promisedTo),
  promised: relationViewOf(structure, Symbols.promised),
  left: relationViewOf(structure, Symbols.left),
  reported: relationViewOf(structure, Symbols.reported),
  reportedLineage: relationViewOf(structure, Symbols.reportedLineage),
  started: relationViewOf(structure, Symbols.started),
  history: relationViewOf(structure, Symbols.epochHistory),
  adopted: relationViewOf(structure, Symbols.adopted),
  established: relationViewOf(structure, Symbols.established),
  acknowledged: relationViewOf(structure, Symbols.acknowledged),
  committedIn: relationViewOf(structure, Symbols.committedIn),
})

/** Removes dead facts. `of()` caches the structure's tables, so the structure must not grow after that call. */
export const deadVariables: Projection = {
  omittedSymbols: (isReconfigurable) => (isReconfigurable ? invariantOnlySymbols : ghostSymbols),
  of: (structure, isReconfigurable) => {
    const context: ProjectionContext = { ...elementsOf(structure), structure, facts: factsIn(structure) }
    return {
      project: () => project(context, isReconfigurable),
      projectLeader: (leader) => projectLeader(context, leader),
    }
  },
}

/**
 * Removes all dead facts from the structure.
 *
 * With reconfiguration, `established` is kept even for epochs that have ended. The leader of such an epoch may have
 * given the initial configuration its version, and a server may learn that version much later (RECFG-9).
 *
 * The facts that determine the required quorums are never removed early. These are the epoch histories, the commits
 * and, until an epoch starts, the histories reported in ACKEPOCH.
 */
const project = (context: ProjectionContext, isReconfigurable: boolean): void => {
  const { nodes, epochs, facts } = context
  for (const epoch of epochs) {
    if (epoch === 0) continue
    dropPromises(context, epoch)
    for (const node of nodes) {
      // A server cannot promise this epoch after promising a later epoch, so the old promise is no longer needed.
      if (facts.left.holds(node, epoch)) facts.promised.drop(node, epoch)
      dropReports(context, node, epoch)
    }
    dropCommits(context, epoch)
    if (hasEnded(context, epoch) && !isReconfigurable) facts.established.drop(epoch)
  }
  for (const node of nodes) dropAdoptions(context, node)
}

/**
 * Removes the facts that die when `leader` steps down: its promises to itself, and `started` and `leaderOf` of the
 * epochs that it led.
 */
const projectLeader = ({ structure, epochs, facts }: ProjectionContext, leader: number): void => {
  for (const epoch of epochs) {
    if (epoch === 0) continue
    facts.promisedTo.drop(leader, epoch, leader)
    if (!facts.started.holds(epoch) || valueOf(structure, Symbols.leaderOf.symbol, [epoch]) !== leader) continue
    facts.started.drop(epoch)
    // 0 is the placeholder for "no leader".
    assign(structure, Symbols.leaderOf.symbol, [epoch], 0)
  }
}

/** Returns true if the epoch's leader has stepped down, so the epoch can make no further progress. */
const hasEnded = ({ facts }: ProjectionContext, epoch: number): boolean =>
  // Every epoch that ever started has transaction 0 in its history. `projectLeader` clears `started` on step-down.
  facts.history.holds(epoch, 0) && !facts.started.holds(epoch)

/**
 * Drops other servers' promises to a leader once the epoch has started or that leader has stepped down. The leader's
 * own promise is kept until the leader steps down, because the check of LEADERINFO needs that promise.
 */
const dropPromises = ({ nodes, facts }: ProjectionContext, epoch: number): void => {
  for (const leader of nodes) {
    // This leader is still in discovery, so it may yet count the promises.
    if (!facts.started.holds(epoch) && facts.promisedTo.holds(leader, epoch, leader)) continue
    for (const node of nodes) if (node !== leader) facts.promisedTo.drop(node, epoch, leader)
  }
}

const hasPromised = ({ nodes, facts }: ProjectionContext, node: number, epoch: number): boolean =>
  nodes.some((leader) => facts.promisedTo.holds(node, epoch, leader))

/** Drops the state that a server reported in ACKEPOCH, once discovery for that epoch no longer needs it. */
const dropReports = (context: ProjectionContext, node: number, epoch: number): void => {
  const { epochs, transactions, facts } = context
  if (!facts.started.holds(epoch) && hasPromised(context, node, epoch)) return
  for (const transaction of transactions) facts.reported.drop(node, epoch, transaction)
  for (const lineage of epochs) facts.reportedLineage.drop(node, epoch, lineage)
}

/**
 * Drops acknowledgements that the epoch's leader can no longer use for a commit. Also drops `committedIn` for
 * transactions from other epochs. A COMMIT of such a transaction is checked against the epoch's initial history
 * instead.
 */
const dropCommits = (context: ProjectionContext, epoch: number): void => {
  const { nodes, proposedIn, proposedElsewhere, facts } = context
  for (const transaction of proposedElsewhere[epoch] ?? []) facts.committedIn.drop(epoch, transaction)
  for (const transaction of proposedIn[epoch] ?? [])
    if (hasEnded(context, epoch) || facts.committedIn.holds(epoch, transaction))
      for (const node of nodes) facts.acknowledged.drop(node, transaction)
}

/**
 * Forgets which epochs the server adopted before its latest epoch. An earlier epoch is kept if it may still become
 * established. It is also kept if a discovery phase may still need it as the server's reported `currentEpoch`.
 */
const dropAdoptions = (context: ProjectionContext, node: number): void => {
  const { epochs, facts } = context
  const isInDiscovery = (epoch: number): boolean => !facts.started.holds(epoch) && hasPromised(context, node, epoch)
  // The earliest adopted epoch visited so far, or −1 before the latest one is found.
  let previous = -1
  for (let epoch = epochs.length - 1; epoch >= 0; epoch -= 1) {
    if (!facts.adopted.holds(node, epoch)) continue
    const nextAdopted = previous
    previous = epoch
    // Always keep the latest adopted epoch.
    if (nextAdopted < 0) continue
    const isSettled = hasEnded(context, epoch) || facts.established.holds(epoch)
    // The server reported `epoch` as its currentEpoch in every promise that it made before its next adoption.
    const isReportedInDiscovery = epochs.some(
      (promisedEpoch) => epoch < promisedEpoch && promisedEpoch <= nextAdopted && isInDiscovery(promisedEpoch),
    )
    if (isSettled && !isReportedInDiscovery) facts.adopted.drop(node, epoch)
  }
}

/** A mutable view of one relation. */
interface RelationView {
  readonly holds: (a: number, b?: number, c?: number) => boolean
  readonly drop: (a: number, b?: number, c?: number) => void
}

/**
 * Returns direct access to a relation's table, a flat array of 0s and 1s. `a`, `b` and `c` are the arguments of the
 * relation, and unused ones are 0.
 */
const relationViewOf = (structure: Structure, { symbol }: { readonly symbol: RelationSymbol }): RelationView => {
  const table = relationTable(structure, symbol)
  const { values, stride0, stride1, stride2 } = table
  return {
    holds: (a, b = 0, c = 0) => values[a * stride0 + b * stride1 + c * stride2] === 1,
    drop: (a, b = 0, c = 0) => {
      values[a * stride0 + b * stride1 + c * stride2] = 0
    },
  }
}

interface Elements {
  readonly nodes: readonly number[]
  readonly epochs: readonly number[]
  readonly transactions: readonly number[]
  /** For each epoch, the transactions proposed in that epoch. `proposedElsewhere` holds all other transactions. */
  readonly proposedIn: readonly (readonly number[])[]
  readonly proposedElsewhere: readonly (readonly number[])[]
}

/** Lists the ids of all servers, epochs and transactions, and groups the transactions by the epoch of their zxid. */
const elementsOf = (structure: Structure): Elements => {
  const all = (sort: string): readonly number[] => Array.from({ length: sizeOf(structure, sort) }, (_, id) => id)
  const epochs = all('epoch')
  const transactions = all('transaction')
  const belongsTo = (epoch: number, transaction: number): boolean =>
    transaction !== 0 && valueOf(structure, Symbols.epochOf.symbol, [transaction]) === epoch
  return {
    nodes: all('node'),
    epochs,
    transactions,
    proposedIn: epochs.map((epoch) => transactions.filter((transaction) => belongsTo(epoch, transaction))),
    proposedElsewhere: epochs.map((epoch) => transactions.filter((transaction) => !belongsTo(epoch, transaction))),
  }
}
