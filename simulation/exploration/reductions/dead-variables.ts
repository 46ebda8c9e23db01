/**
 * Dead-variable reduction. A *fact* is one true tuple of the abstract state, such as `promised(2, 1)`. It is *dead* if
 * no future step reads it. Removing the dead facts from a *full* state gives its *projection*. States with the same
 * projection are merged.
 *
 * Each step is checked in the projection. The reduction is sound because every action that the projection allows is
 * also allowed in the full state, where it has the same effect on logs and state machines. Removing a fact that guards
 * only require can enable nothing. A fact that a guard forbids or bounds is removed only once another guard blocks that
 * action forever, as the comments below and in dead-messages.ts say. A fact is added only in place of one that every
 * guard treats alike. If a step does need a removed fact, the result is a spurious counterexample, which explore.ts
 * detects.
 *
 * An explored run is therefore a run of the specification, and its proof gives the invariant and the properties.
 *
 * A `node` is a server's index in the abstract state. Epoch 0 and transaction 0 stand for the initial state. A server
 * has *left* an epoch once it has promised a later one.
 */
import { successorOf, superseded, supersededIn } from '../../../spec/configurations.js'
import type { SymbolOf } from '../../../spec/logic/formula.js'
import { assign, valueOf } from '../../../spec/logic/structure.js'
import * as Messages from '../../../spec/protocol/symbols.js'
import * as Symbols from '../../../spec/symbols.js'
import type { Projection } from '../system/abstraction.js'
import type { CheckedSystem } from '../system/bounds.js'
import type { ObservedStep } from '../system/finite-system.js'
import { dropMessages, messageFactsIn, releasesOf, restoreOffers } from './dead-messages.js'
import type { Facts } from './facts.js'
import { factsIn, hasEnded, isInDiscovery, isLeading } from './facts.js'

const namesOf = (...symbols: readonly { readonly symbol: SymbolOf }[]): ReadonlySet<string> =>
  new Set(symbols.map(({ symbol }) => symbol.name))

/** Ghost state that only the invariant reads. */
const invariantOnly = [
  Symbols.committer,
  Symbols.discoveryQuorum,
  Symbols.adoptionQuorum,
  Symbols.omitted,
  Symbols.skipped,
]

/** The projection for each system. A ledger has no dead facts. */
export const deadVariables: Readonly<Record<CheckedSystem, Projection | undefined>> = {
  protocol: {
    omittedSymbols: namesOf(
      ...invariantOnly,
      ...[Symbols.acknowledged, Symbols.commitQuorum, Messages.basis, Messages.earliest, Messages.isBound],
      ...[Symbols.everDeliveredBefore, Symbols.broadcast, Symbols.deliveredAtBroadcast],
      // The mapping receives each ACKEPOCH in the step that starts the epoch.
      Messages.countedPromise,
      // These relations stay empty, because no disk is lost.
      ...[Messages.sentUntrusted, Messages.isRecovering, Messages.isFenced, Messages.isFresh, Messages.isDoomed],
    ),
    releasesOf,
    restore: restoreOffers,
    of: (structure) => {
      const facts = messageFactsIn(structure)
      return (step) => {
        dropDiscovery(facts, step)
        dropMessages(facts, step)
      }
    },
  },
  abstract: {
    omittedSymbols: namesOf(...invariantOnly, superseded, supersededIn, successorOf),
    releasesOf: () => [],
    restore: () => undefined,
    of: (structure) => {
      const facts = factsIn(structure)
      return (step) => {
        dropDiscovery(facts, step)
        dropAcknowledgements(facts)
      }
    },
  },
  ledger: undefined,
  progress: undefined,
}

/** Removes the dead promises, reports and adoptions. Both systems have them. */
const dropDiscovery = (facts: Facts, { server, observations }: ObservedStep): void => {
  const hasSteppedDown = observations.some(({ kind }) => kind === 'SteppedDown')
  for (const epoch of facts.epochs) {
    if (epoch === 0) continue
    // Server ids start at 1, but the indices of nodes start at 0.
    if (hasSteppedDown) dropLeadership(facts, server - 1, epoch)
    dropPromises(facts, epoch)
    for (const node of facts.nodes) {
      // The abstract `promise` forbids an earlier promise of the epoch, but `left` already blocks it.
      if (facts.left.holds(node, epoch)) facts.promised.drop(node, epoch)
      dropReports(facts, node, epoch)
    }
  }
  for (const node of facts.nodes) dropAdoptions(facts, node)
}

/** Removes the facts that die when `leader` steps down. A leader never resumes an epoch. */
const dropLeadership = ({ structure, promisedTo, started }: Facts, leader: number, epoch: number): void => {
  promisedTo.drop(leader, epoch, leader)
  if (!started.holds(epoch) || valueOf(structure, Symbols.leaderOf.symbol, [epoch]) !== leader) return
  started.drop(epoch)
  // 0 is the placeholder for "no leader".
  assign(structure, Symbols.leaderOf.symbol, [epoch], 0)
}

/**
 * Drops other servers' promises to a leader once the epoch has started or that leader has stepped down. The leader's
 * own promise is kept until the leader steps down, because the check of LEADERINFO needs that promise.
 */
const dropPromises = (facts: Facts, epoch: number): void => {
  for (const leader of facts.nodes) {
    // This leader is still in discovery, so it may yet count the promises.
    if (!facts.started.holds(epoch) && isLeading(facts, leader, epoch)) continue
    for (const node of facts.nodes) if (node !== leader) facts.promisedTo.drop(node, epoch, leader)
  }
}

/**
 * Drops the state that a server reported in ACKEPOCH. The abstract `startEpoch` bounds the reports of its quorum. But
 * the server's promise is gone, or the epoch has started, and no second leader can collect a quorum of promises for it.
 */
const dropReports = (facts: Facts, node: number, epoch: number): void => {
  if (isInDiscovery(facts, node, epoch)) return
  for (const transaction of facts.transactions) facts.reported.drop(node, epoch, transaction)
  for (const lineage of facts.epochs) facts.reportedLineage.drop(node, epoch, lineage)
}

/**
 * Forgets which epochs the server adopted before its latest epoch. An earlier epoch is kept if it may still become
 * established. It is also kept if a discovery phase may still need it as the server's reported `currentEpoch`.
 */
const dropAdoptions = (facts: Facts, node: number): void => {
  const { epochs } = facts
  // The earliest adopted epoch visited so far, or −1 before the latest one is found.
  let previous = -1
  for (let epoch = epochs.length - 1; epoch >= 0; epoch -= 1) {
    if (!facts.adopted.holds(node, epoch)) continue
    const nextAdopted = previous
    previous = epoch
    // Always keep the latest adopted epoch.
    if (nextAdopted < 0) continue
    const isSettled = hasEnded(facts, epoch) || facts.established.holds(epoch)
    // The server reported `epoch` as its currentEpoch in every promise that it made before its next adoption.
    const isReportedInDiscovery = epochs.some(
      (promisedEpoch) =>
        epoch < promisedEpoch && promisedEpoch <= nextAdopted && isInDiscovery(facts, node, promisedEpoch),
    )
    if (isSettled && !isReportedInDiscovery) facts.adopted.drop(node, epoch)
  }
}

/**
 * Drops the acknowledgements of the abstract system that no leader can use for a commit.
 *
 * The commits determine the required quorums, so they are kept. So is `established`: the leader of an ended epoch may
 * have given the initial configuration its version, and a server may learn that version much later (RECFG-9).
 */
const dropAcknowledgements = (facts: Facts): void => {
  for (const transaction of facts.transactions) {
    const ownEpoch = valueOf(facts.structure, Symbols.epochOf.symbol, [transaction])
    if (hasEnded(facts, ownEpoch) || facts.committedIn.holds(ownEpoch, transaction))
      for (const node of facts.nodes) facts.acknowledged.drop(node, transaction)
  }
}
