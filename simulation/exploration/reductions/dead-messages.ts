/**
 * The dead facts that only the protocol has: messages, and the memory of both ends of a connection. dead-variables.ts
 * states the soundness argument. Guards only require the removed facts, unless a comment says otherwise.
 *
 * The protocol keeps every message forever, and has no action that closes a connection. What remains after this
 * reduction is close to the messages in flight and the memory of the real servers.
 */
import type { Structure } from '../../../spec/logic/structure.js'
import { holds, setRelation, sizeOf, valueOf } from '../../../spec/logic/structure.js'
import * as Messages from '../../../spec/protocol/symbols.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Universe } from '../../refinement/universe.js'
import type { ObservedStep, Release } from '../system/finite-system.js'
import type { NodeState } from '../system/node-state.js'
import type { RelationView } from './facts.js'
import { factsIn, hasEnded, isInDiscovery, isLeading, viewOf } from './facts.js'

/** Returns the facts of the protocol. spec/protocol defines the relations. */
export const messageFactsIn = (structure: Structure) => ({
  ...factsIn(structure),
  sentLeaderInfo: viewOf(structure, Messages.sentLeaderInfo),
  reportedEpoch: viewOf(structure, Messages.reportedEpoch),
  reportedZxid: viewOf(structure, Messages.reportedZxid),
  isCollecting: viewOf(structure, Messages.isCollecting),
  sentAckEpoch: viewOf(structure, Messages.sentAckEpoch),
  sentAckNewLeader: viewOf(structure, Messages.sentAckNewLeader),
  sentAck: viewOf(structure, Messages.sentAck),
  sentDiff: viewOf(structure, Messages.sentDiff),
  sentTrunc: viewOf(structure, Messages.sentTrunc),
  sentSnap: viewOf(structure, Messages.sentSnap),
  inSnapshot: viewOf(structure, Messages.inSnapshot),
  inBatch: viewOf(structure, Messages.inBatch),
  sentProposal: viewOf(structure, Messages.sentProposal),
  sentCommit: viewOf(structure, Messages.sentCommit),
  sentUpToDate: viewOf(structure, Messages.sentUpToDate),
  wasOpened: viewOf(structure, Messages.wasOpened),
  isOpen: viewOf(structure, Messages.isOpen),
  isSynced: viewOf(structure, Messages.isSynced),
  received: viewOf(structure, Messages.received),
  settled: viewOf(structure, Messages.settled),
  isAnswered: viewOf(structure, Messages.isAnswered),
  isServed: viewOf(structure, Messages.isServed),
  counted: viewOf(structure, Messages.counted),
})

type Facts = ReturnType<typeof messageFactsIn>

/** A connection, with the indices of its learner and its epoch. */
interface Connection {
  readonly id: number
  readonly learner: number
  readonly epoch: number
}

const connectionsIn = (structure: Structure): readonly Connection[] =>
  Array.from({ length: sizeOf(structure, 'connection') }, (_, id) => ({
    id,
    learner: valueOf(structure, Messages.learnerOf.symbol, [id]),
    epoch: valueOf(structure, Messages.epochOn.symbol, [id]),
  }))

// --- the real servers

/** Returns the connections that a server stops using in a step. */
export const releasesOf = (before: NodeState, after: NodeState): readonly Release[] => {
  const asLearner: readonly Release[] = isReading(before) && !isReading(after) ? [{ kind: 'Learner' }] : []
  const epoch = epochOf(before)
  if (epoch === undefined) return asLearner
  const dropped = learnersOf(before).filter((learner) => !learnersOf(after).includes(learner))
  return [...asLearner, ...dropped.map((learner): Release => ({ kind: 'Leader', learner, epoch }))]
}

const epochOf = ({ peer: { role } }: NodeState): number | undefined =>
  'phase' in role && 'epoch' in role.phase ? role.phase.epoch : undefined

const learnersOf = ({ peer: { role } }: NodeState): readonly ServerId[] =>
  role.kind === 'Leading' ? role.learners.map(({ id }) => id) : []

/** Returns true if the server may still act on its connection. Some writes do so when they complete, in any role. */
const isReading = (node: NodeState): boolean =>
  epochOf(node) !== undefined ||
  node.writes.some(({ durable: { kind } }) => kind === 'Truncate' || kind === 'Snapshot' || kind === 'CurrentEpoch')

// --- the protocol

/** Removes the facts that are dead after the step. */
export const dropMessages = (facts: Facts, { server, releases }: ObservedStep): void => {
  const all = connectionsIn(facts.structure)
  const isCandidacy = ({ id }: Connection): boolean => facts.sentLeaderInfo.holds(id)
  for (const candidacy of all.filter(isCandidacy)) dropInCandidacy(facts, candidacy)
  const connections = all.filter((connection) => !isCandidacy(connection))
  for (const connection of connections) {
    // Server ids start at 1, but the indices of nodes start at 0.
    for (const each of releases) release(facts, connection, server - 1, each)
    dropAtLeader(facts, connection, connections)
    dropAtLearner(facts, connection)
    dropIfDead(facts, connection)
  }
  for (const epoch of facts.epochs) if (epoch !== 0) dropInEpoch(facts, epoch)
  for (const node of facts.nodes) dropDeliveries(facts, node, connections)
}

/**
 * Removes a candidacy that has ended, or else its dead reports. A LEADERINFO may still be in flight. The channel then
 * stands for it, and `restoreOffers` adds it again.
 */
const dropInCandidacy = (facts: Facts, { id, learner: leader, epoch }: Connection): void => {
  if (!facts.isCollecting.holds(id) || !isLeading(facts, leader, epoch)) return facts.wasOpened.drop(id)
  for (const node of facts.nodes) {
    if (isInDiscovery(facts, node, epoch)) continue
    for (const reported of facts.epochs) facts.reportedEpoch.drop(id, node, reported)
    for (const transaction of facts.transactions) facts.reportedZxid.drop(id, node, transaction)
  }
}

/**
 * Adds the LEADERINFO of each removed candidacy that a promise of the step answers. The full state has that message:
 * the learner has received it (node-step.ts), and the mapping has checked the leader's promise when it was sent.
 */
export const restoreOffers = (universe: Universe, { server, observations }: ObservedStep): void => {
  const { structure } = universe
  for (const observation of observations) {
    if (observation.kind !== 'Promised' || observation.leader === server) continue
    // Server ids start at 1, but the indices of nodes start at 0.
    const [leader, { epoch }] = [observation.leader - 1, observation]
    const isOffer = (connection: Connection): boolean =>
      connection.learner === leader &&
      connection.epoch === epoch &&
      holds(structure, Messages.sentLeaderInfo.symbol, [connection.id])
    if (!connectionsIn(structure).some(isOffer))
      setRelation(structure, Messages.sentLeaderInfo.symbol, [universe.connect(leader, epoch)], true)
  }
}

/** Closes one end of the connection, if that is the end that the server has released. */
const release = (facts: Facts, { id, learner, epoch }: Connection, node: number, released: Release): void => {
  if (released.kind === 'Learner') {
    if (learner === node) facts.isOpen.drop(id)
    return
  }
  // If two servers offer the same epoch, the connection may lead to the other one.
  const isContested = facts.nodes.some((other) => other !== node && isLeading(facts, other, epoch))
  if (learner === released.learner - 1 && epoch === released.epoch && !isContested) stopServing(facts, id)
}

/**
 * The leader sends no more on the connection. `append` forbids a gap in `sentProposal`, but the proposals that the
 * connection misses from now on follow all those that it has.
 */
const stopServing = (facts: Facts, id: number): void => {
  facts.isServed.drop(id)
  dropRow(facts, facts.sentAckEpoch, id)
}

/** Drops the messages from the learner that the leader no longer reads. */
const dropAtLeader = (facts: Facts, { id, learner, epoch }: Connection, all: readonly Connection[]): void => {
  if (hasEnded(facts, epoch) || !facts.nodes.some((node) => isLeading(facts, node, epoch))) stopServing(facts, id)
  // The leader answers only the latest ACKEPOCH. An answer forbids `isAnswered`, but it also requires `sentAckEpoch`.
  const isReplaced = all.some((other) => other.id > id && other.learner === learner && other.epoch === epoch)
  if (isReplaced || facts.isAnswered.holds(id)) dropRow(facts, facts.sentAckEpoch, id)
  facts.isAnswered.drop(id)
  // An ACK covers all earlier proposals, and only an uncommitted proposal needs one.
  const latest = facts.transactions.findLast((transaction) => facts.sentAck.holds(id, transaction))
  dropRow(facts, facts.sentAck, id)
  if (latest !== undefined && facts.isServed.holds(id) && !facts.committedIn.holds(epoch, latest))
    facts.sentAck.add(id, latest)
}

/** Drops the messages from the leader that the learner no longer reads. */
const dropAtLearner = (facts: Facts, { id, learner }: Connection): void => {
  const { sentProposal, received, inBatch, sentCommit, settled } = facts
  const isOpen = facts.isOpen.holds(id)
  if (!isOpen || facts.isSynced.holds(id)) {
    for (const relation of [facts.sentDiff, facts.sentSnap]) relation.drop(id)
    for (const relation of [facts.sentTrunc, facts.inSnapshot]) dropRow(facts, relation, id)
  }
  // Guards forbid some of these facts, but every action of a learner requires `isOpen`.
  if (!isOpen) {
    for (const relation of [facts.isSynced, facts.sentUpToDate]) relation.drop(id)
    for (const relation of [sentProposal, received, inBatch, sentCommit, settled]) dropRow(facts, relation, id)
    return
  }
  for (const transaction of facts.transactions) {
    // `deliver` accepts a commit point from any of three relations, so `settled` can stand for the other two.
    const isReceived = received.holds(id, transaction)
    if (sentCommit.holds(id, transaction) || (isReceived && inBatch.holds(id, transaction)))
      settled.add(id, transaction)
    sentCommit.drop(id, transaction)
    // `append` and `adopt` ask only which proposals are sent and not yet received.
    if (isReceived) for (const relation of [sentProposal, received, inBatch]) relation.drop(id, transaction)
    if (facts.delivered.holds(learner, transaction) && !facts.sentSnap.holds(id)) settled.drop(id, transaction)
  }
}

/**
 * Removes a connection that neither end can use, because the encoding omits a connection without `wasOpened`.
 * `connect` forbids that fact, but it always takes a new connection.
 */
const dropIfDead = (facts: Facts, { id }: Connection): void => {
  const isAnswerable = facts.transactions.some((transaction) => facts.sentAckEpoch.holds(id, transaction))
  if (!facts.isOpen.holds(id) && !facts.isServed.holds(id) && !isAnswerable) facts.wasOpened.drop(id)
}

/** Drops the dead facts about an epoch that belong to no connection. */
const dropInEpoch = (facts: Facts, epoch: number): void => {
  for (const node of facts.nodes) {
    if (hasEnded(facts, epoch) || facts.established.holds(epoch)) facts.sentAckNewLeader.drop(node, epoch)
    // The mapping receives the ACKs again before each commit.
    for (const transaction of facts.transactions) facts.counted.drop(epoch, node, transaction)
  }
  if (!hasEnded(facts, epoch)) return
  // Answers and proposals read the commits and the leader, but they also require `sentAckEpoch` or `established`.
  facts.established.drop(epoch)
  dropRow(facts, facts.committedIn, epoch)
}

/**
 * A restart restores a prefix of `everDelivered`, which the mapping compares with the real state machine. The snapshot
 * on disk is ahead of the state machine only while an older SNAP is not yet written.
 */
const dropDeliveries = (facts: Facts, node: number, connections: readonly Connection[]): void => {
  if (connections.some(({ id, learner }) => learner === node && facts.sentSnap.holds(id))) return
  for (const transaction of facts.transactions)
    if (!facts.delivered.holds(node, transaction)) facts.everDelivered.drop(node, transaction)
}

/** Drops `relation(first, t)` for every transaction t. */
const dropRow = ({ transactions }: Facts, relation: RelationView, first: number): void => {
  for (const transaction of transactions) relation.drop(first, transaction)
}
