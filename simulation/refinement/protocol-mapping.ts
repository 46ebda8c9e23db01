/**
 * The refinement mapping for the protocol (spec/protocol): its actions for each observation of mapping.ts. Where both
 * systems have the same action or comparison, this table inherits the entry of the abstract one.
 *
 * The mapping keeps no state outside the structure, so the explorer can apply it to any state. It finds connections by
 * their facts, and reads from the structure each parameter that a guard determines. The receipt of a message is not an
 * observation. The action that receives it is performed when the server acts on the message.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { sizeOf, valueOf } from '../../spec/logic/structure.js'
import * as Messages from '../../spec/protocol/symbols.js'
import * as Symbols from '../../spec/symbols.js'
import type { Parameters } from './abstract-system.js'
import type { Actor } from './actor.js'
import type { Mapping, Observation } from './mapping.js'
import { abstractMapping, commit } from './mapping.js'
import { describeClaim } from './messages.js'
import type { Relation } from './reader.js'

export const protocolMapping: Mapping = {
  ...abstractMapping,

  Offered: (actor, { epoch }) => promise(actor, `offers epoch ${epoch}`, epoch, actor.server),

  // Writing the same acceptedEpoch again is not a new promise.
  Promised: (actor, { epoch, leader }) => {
    const { node, reader } = actor
    if (!reader.holds(Messages.acceptedEpoch, node, reader.epochOf(epoch)))
      promise(actor, `persists acceptedEpoch ${epoch} for leader ${leader}`, epoch, leader)
  },

  // The leader keeps its own log through a connection to itself, which it answers with an empty DIFF.
  Discovered: (actor, observation) => {
    const { perform } = actor
    startEpoch(actor, observation)
    const description = `takes its log as the initial history of epoch ${observation.epoch}`
    const last = lastInLog(actor)
    const connection = connect(actor, description, observation.epoch, last)
    perform('sendDiff', description, { connection, last, commitPoint: last })
  },

  Joined: (actor, { epoch, leader, zxid }) => {
    const description = `sends ACKEPOCH with last zxid ${Zxids.show(zxid)} to server ${leader} in epoch ${epoch}`
    if (!Zxids.equals(zxid, Zxids.UNTRUSTED)) connect(actor, description, epoch, actor.reader.transactionOf(zxid))
    else if (actor.reader.isVoter(actor.node)) rejoin(actor, description, epoch)
    // An observer that has lost data still has its log in the protocol (data-loss.ts).
    else connect(actor, description, epoch, lastInLog(actor))
  },

  Logged: (actor, { epoch, zxid }) => appendUpTo(actor, zxid, epoch),

  Truncated: (actor, { epoch, zxid }) => {
    const point = actor.reader.transactionOf(zxid)
    performAsLearner(actor, 'applyTrunc', `truncates its log after ${Zxids.show(zxid)}`, { point }, epoch)
  },

  Replaced: (actor, { epoch, zxid }) => {
    const description = `persists a snapshot and its log up to ${Zxids.show(zxid)}`
    if (!actor.reader.holds(Messages.isIncomplete, actor.node))
      return performAsLearner(actor, 'applySnap', description, {}, epoch)
    const connection = findOrAddConnection(actor, Messages.isRecovering, actor.server, epoch)
    actor.perform('recover', description, { connection })
  },

  Adopted: (actor, { epoch }) => {
    applyPendingDiff(actor)
    const missing = firstMissingInBatch(actor)
    const when = missing === undefined ? '' : ` before it has logged ${Zxids.show(missing)} of the sync batch`
    performAsLearner(actor, 'adopt', `persists currentEpoch ${epoch}${when}`, {}, epoch)
  },

  Established: (actor, observation) => {
    abstractMapping.Established(actor, observation)
    performAsLeader(actor, 'sendUpToDate', 'starts to serve', {}, actor.server, observation.epoch)
  },

  Acknowledged: (actor, { zxid }) =>
    performAsLearner(actor, 'acknowledge', `acknowledges ${Zxids.show(zxid)}`, {
      zxid: actor.reader.transactionOf(zxid),
    }),

  // Each `commit` action sends one COMMIT, so a step that commits several transactions takes several actions.
  Committed: (actor, observation) => {
    const { zxid, among } = observation
    const { reader } = actor
    for (const learner of among) receiveAck(actor, learner, zxid)
    const epoch = reader.epochOf(zxid.epoch)
    const earlier = between(actor, Symbols.epochHistory, epoch, reader.lastZxidOf(Symbols.committedIn, epoch), zxid)
    for (const each of [...earlier, zxid]) commit(actor, each, observation)
  },

  Delivered: (actor, observation) => {
    const { node, reader } = actor
    const { zxid, entries, hasSnapshot } = observation
    if (hasSnapshot) {
      performAsLearner(actor, 'installSnap', `installs a snapshot at ${Zxids.show(zxid)}`, {})
      return checkStateMachine(actor, zxid)
    }
    const former = reader.lastZxidOf(Symbols.delivered, node)
    // The abstract mapping reports a rollback, and otherwise has nothing to do.
    if (!Zxids.isAfter(zxid, former)) return abstractMapping.Delivered(actor, observation)
    // An observer logs and delivers an INFORM in one step, and the write is observed after the step.
    if (!reader.holds(Symbols.log, node, reader.transactionOf(zxid))) appendUpTo(actor, zxid)
    // `entries` omits the transactions that are no longer in memory. Take those from the log.
    const evicted = between(actor, Symbols.log, node, former, entries[0] ?? zxid)
    const inMemory = entries.filter((each) => Zxids.isAfter(each, former) && Zxids.isBefore(each, zxid))
    for (const each of [...evicted, ...inMemory, zxid]) deliver(actor, each, zxid)
  },

  // `crash` also restores the state machine. The log was already truncated at the crash itself.
  Restored: (actor, { zxid }) => {
    const { node, reader } = actor
    if (reader.transactionOf(zxid) !== reader.lastOf(reader.rowOf(Symbols.delivered, node)))
      abstractMapping.Crashed(actor, { kind: 'Crashed', zxid: reader.lastZxidOf(Symbols.log, node), applied: zxid })
    checkStateMachine(actor, zxid)
  },

  // Every message must satisfy its predicate. A leader's message must also be one of the protocol.
  Sent: (actor, observation) => {
    const { to, claim } = observation
    abstractMapping.Sent(actor, observation)
    switch (claim.predicate) {
      case 'DIFF':
      case 'TRUNC':
      case 'SNAP':
        return answer(actor, claim.predicate, observation)
      case 'PROPOSAL':
        return checkSent(actor, observation, [Messages.sentProposal])
      case 'COMMIT':
        return checkSent(actor, observation, [Messages.inBatch, Messages.sentCommit])
      case 'INFORM':
        return checkSent(actor, observation, [Messages.sentCommit])
      case 'UPTODATE':
        return performAsLeader(actor, 'sendUpToDate', `sends UPTODATE to server ${to}`, {}, to, claim.senderEpoch)
      // The predicate says that the action which sends one of these messages has occurred.
      case 'LEADERINFO':
      case 'ACKEPOCH':
      case 'ACKEPOCH (already promised)':
      case 'NEWLEADER':
      case 'ACK of NEWLEADER':
        return
    }
  },
}

// --- connections

/** Returns the latest connection of a learner that is in `relation`. If an epoch is given, it must be in that epoch. */
const findConnection = (
  { system, reader }: Actor,
  relation: Relation,
  learner: ServerId,
  epoch?: Epoch,
): number | undefined => {
  const { structure } = system.universe
  const [node, index] = [reader.nodeOf(learner), epoch === undefined ? undefined : reader.epochOf(epoch)]
  for (let connection = sizeOf(structure, 'connection') - 1; connection >= 0; connection -= 1)
    if (
      reader.holds(relation, connection) &&
      valueOf(structure, Messages.learnerOf.symbol, [connection]) === node &&
      (index === undefined || valueOf(structure, Messages.epochOn.symbol, [connection]) === index)
    )
      return connection
  return undefined
}

/** Like `findConnection`. If there is none, returns an unused connection, for which a guard then fails. */
const findOrAddConnection = (actor: Actor, relation: Relation, learner: ServerId, epoch: Epoch): number =>
  findConnection(actor, relation, learner, epoch) ??
  actor.system.universe.connect(actor.reader.nodeOf(learner), actor.reader.epochOf(epoch))

/** Sends ACKEPOCH on a new connection, and returns that connection. */
const connect = ({ perform, node, reader, system }: Actor, description: string, epoch: Epoch, last: number): number => {
  const connection = system.universe.connect(node, reader.epochOf(epoch))
  perform('connect', description, { connection, last })
  return connection
}

/** Performs an action on the server's open connection. If an epoch is given, the connection must be in that epoch. */
const performAsLearner = (
  actor: Actor,
  action: string,
  description: string,
  parameters: Parameters,
  epoch?: Epoch,
): void => {
  const connection = findConnection(actor, Messages.isOpen, actor.server, epoch)
  if (connection !== undefined) return actor.perform(action, description, { ...parameters, connection })
  const leader = epoch === undefined ? 'a leader' : `the leader of epoch ${epoch}`
  actor.violated(action, `${description}, but it has no open connection to ${leader}`, ['DISC-4', 'SYNC-1'])
}

/** Performs an action on the connection on which the leader of `epoch` serves a learner. */
const performAsLeader = (
  actor: Actor,
  action: string,
  description: string,
  parameters: Parameters,
  learner: ServerId,
  epoch: Epoch,
): void => {
  const connection = findConnection(actor, Messages.isServed, learner, epoch)
  if (connection !== undefined) return actor.perform(action, description, { ...parameters, connection })
  actor.violated(action, `${description}, but it has not synchronized server ${learner} in epoch ${epoch}`, ['SYNC-7'])
}

// --- discovery

const lastInLog = ({ node, reader }: Actor): number => reader.lastOf(reader.rowOf(Symbols.log, node))

/** Promises the epoch to the latest candidacy of `leader`. A promise to the server itself starts a candidacy. */
const promise = (actor: Actor, description: string, epoch: Epoch, leader: ServerId): void => {
  const { perform, server, node, reader, system } = actor
  const candidacy =
    leader === server
      ? system.universe.connect(node, reader.epochOf(epoch))
      : findOrAddConnection(actor, Messages.sentLeaderInfo, leader, epoch)
  const [accepted = 0] = reader.rowOf(Messages.acceptedEpoch, node)
  const [current = 0] = reader.rowOf(Messages.currentEpoch, node)
  perform('promise', description, { server: node, candidacy, accepted, current, last: lastInLog(actor) })
}

/** Receives the ACKEPOCH of each voter that the leader has counted, and starts the epoch. */
const startEpoch = (actor: Actor, { epoch, among }: Observation<'Discovered'>): void => {
  const { perform, performWithQuorum, server, node, reader, system } = actor
  const id = reader.epochOf(epoch)
  const required = system.configurations.toStart(server, node, id)
  const candidacy = findOrAddConnection(actor, Messages.sentLeaderInfo, server, epoch)
  // With reconfiguration, `among` also lists followers that do not vote. They may be ahead of the leader.
  for (const voter of among.filter((each) => reader.isVoter(reader.nodeOf(each)))) {
    const sender = reader.nodeOf(voter)
    const [current = 0] = reader.rowOf(Messages.reportedEpoch, candidacy, sender)
    const [last = 0] = reader.rowOf(Messages.reportedZxid, candidacy, sender)
    const description = `counts a promise of epoch ${epoch} from server ${voter}`
    perform('receiveAckEpoch', description, { candidacy, server: sender, current, last })
  }
  const parameters = { candidacy, sourceLineage: reader.reportOf(node, id).sourceLineage }
  performWithQuorum('startEpoch', `starts epoch ${epoch} with promises`, parameters, among, required)
}

/**
 * Loses the disk, and sends ACKEPOCH with zxid −1 on a new connection. The leader receives it at once, so every later
 * proposal is fresh. The real leader places its fence later, which only makes it wait longer.
 */
const rejoin = ({ perform, node, reader, system }: Actor, description: string, epoch: Epoch): void => {
  const connection = system.universe.connect(node, reader.epochOf(epoch))
  perform('loseDisk', description, { server: node })
  perform('rejoin', description, { connection })
  perform('fence', description, { connection })
}

// --- the leader

const SYNC_ACTIONS = { DIFF: 'sendDiff', TRUNC: 'sendTrunc', SNAP: 'sendSnap' } as const

/**
 * The leader answers the learner's latest ACKEPOCH. A later ACKEPOCH needs a later LEADERINFO, and the leader drops the
 * old connection before it sends one.
 */
const answer = (actor: Actor, mode: keyof typeof SYNC_ACTIONS, { to, claim }: Observation<'Sent'>): void => {
  const { reader } = actor
  const [action, epoch] = [SYNC_ACTIONS[mode], claim.senderEpoch]
  const sends = `sends ${describeClaim(claim)} to server ${to}`
  const connection =
    findConnection(actor, Messages.isOpen, to, epoch) ?? findConnection(actor, Messages.wasOpened, to, epoch)
  if (connection === undefined || claim.zxid === undefined)
    return actor.violated(action, `${sends}, which has sent no ACKEPOCH in epoch ${epoch}`, ['DISC-5', 'SYNC-4'])
  const last = reader.lastOf(reader.rowOf(Messages.sentAckEpoch, connection))
  const point = reader.transactionOf(claim.zxid)
  // A SNAP is observed twice if the same step establishes the leader (observe.ts).
  const snapshot = reader.rowOf(Messages.inSnapshot, connection)
  if (mode === 'SNAP' && snapshot.length > 0 && reader.lastOf(snapshot) === point) return
  // DIFF carries the leader's commit point.
  const commitPoint = mode === 'DIFF' ? point : commitPointOf(actor, epoch)
  const reported = reader.holds(Messages.sentUntrusted, connection)
    ? Zxids.UNTRUSTED
    : actor.system.universe.zxidOf(last)
  const description = `${sends}, whose last zxid is ${Zxids.show(reported)}`
  actor.perform(action, description, { connection, last, commitPoint, point })
}

/** Returns the last transaction that is committed in the epoch or belongs to its initial history (SYNC-7.1). */
const commitPointOf = ({ reader, system }: Actor, epoch: Epoch): number => {
  const index = reader.epochOf(epoch)
  const isWithin = (id: number): boolean =>
    system.universe.zxidOf(id).epoch < epoch || reader.holds(Symbols.committedIn, index, id)
  return reader.lastOf(reader.rowOf(Symbols.epochHistory, index).filter(isWithin))
}

/** Checks that an earlier action has sent the message, which is then in one of the relations. */
const checkSent = (actor: Actor, { to, claim }: Observation<'Sent'>, relations: readonly Relation[]): void => {
  const { reader } = actor
  const connection = findConnection(actor, Messages.isServed, to, claim.senderEpoch)
  const { predicate, zxid } = claim
  const isIn = (relation: Relation): boolean =>
    connection !== undefined && zxid !== undefined && reader.holds(relation, connection, reader.transactionOf(zxid))
  if (relations.some(isIn)) return
  const reason =
    connection === undefined
      ? `it has not synchronized server ${to} in epoch ${claim.senderEpoch}`
      : `neither the sync batch for server ${to} nor the broadcast of epoch ${claim.senderEpoch} has that message`
  const what = `sends ${describeClaim(claim)} to server ${to}, but ${reason}`
  actor.violated(predicate, what, ['SYNC-5', 'SYNC-7'])
}

/** Receives the learner's first ACK that covers `zxid`. If there is none, the guard of `receiveAck` fails. */
const receiveAck = (actor: Actor, learner: ServerId, zxid: Zxid): void => {
  const { reader, system } = actor
  const connection = findConnection(actor, Messages.isServed, learner, zxid.epoch)
  const sent = connection === undefined ? [] : reader.rowOf(Messages.sentAck, connection)
  const ack = sent.find((id) => !Zxids.isBefore(system.universe.zxidOf(id), zxid)) ?? reader.transactionOf(zxid)
  const description = `counts an ACK of ${Zxids.show(zxid)} from server ${learner}`
  performAsLeader(actor, 'receiveAck', description, { zxid: ack }, learner, zxid.epoch)
}

// --- the learner

/** DIFF causes no write of its own, so the learner applies it before the first write that follows it. */
const applyPendingDiff = (actor: Actor): void => {
  const { perform, reader } = actor
  const connection = findConnection(actor, Messages.isOpen, actor.server)
  if (connection === undefined || reader.holds(Messages.isSynced, connection)) return
  if (reader.holds(Messages.sentDiff, connection)) perform('applyDiff', 'accepts DIFF', { connection })
}

/** Returns the first committed transaction of the sync batch that the server has not logged, to explain a violation. */
const firstMissingInBatch = (actor: Actor): Zxid | undefined => {
  const { reader, system } = actor
  const connection = findConnection(actor, Messages.isOpen, actor.server)
  if (connection === undefined) return undefined
  const missing = reader
    .rowOf(Messages.inBatch, connection)
    .find((id) => !reader.holds(Messages.received, connection, id))
  return missing === undefined ? undefined : system.universe.zxidOf(missing)
}

/** Appends the proposals on the server's connection up to `zxid`. `HasLog` then compares the logs. */
const appendUpTo = (actor: Actor, zxid: Zxid, epoch?: Epoch): void => {
  const { node, reader } = actor
  applyPendingDiff(actor)
  const last = reader.lastZxidOf(Symbols.log, node)
  // An observer's entry was already appended at its delivery.
  if (Zxids.equals(zxid, last)) return
  const connection = findConnection(actor, Messages.isOpen, actor.server)
  const earlier = connection === undefined ? [] : between(actor, Messages.sentProposal, connection, last, zxid)
  for (const each of [...earlier, zxid])
    performAsLearner(actor, 'append', `logs ${Zxids.show(each)}`, { zxid: reader.transactionOf(each) }, epoch)
}

/** Delivers one transaction. `point` is the commit point that the server has learned. */
const deliver = (actor: Actor, zxid: Zxid, point: Zxid): void =>
  performAsLearner(actor, 'deliver', `delivers ${Zxids.show(zxid)}`, {
    zxid: actor.reader.transactionOf(zxid),
    point: actor.reader.transactionOf(point),
  })

/** Checks that the state machine of the protocol is at `zxid`, like the real one. */
const checkStateMachine = ({ violated, node, reader }: Actor, zxid: Zxid): void => {
  const expected = reader.lastZxidOf(Symbols.delivered, node)
  if (reader.transactionOf(zxid) === reader.transactionOf(expected)) return
  const what = `has its state machine at ${Zxids.show(zxid)}, but ZAB requires ${Zxids.show(expected)}`
  violated('deliveries', what, ['SYNC-8', 'RECV-10'])
}

/** Returns each zxid t with `relation(first, t)` that lies strictly between two zxids, in ascending order. */
const between = (
  { reader, system }: Actor,
  relation: Relation,
  first: number,
  after: Zxid,
  before: Zxid,
): readonly Zxid[] =>
  reader
    .rowOf(relation, first)
    .map(system.universe.zxidOf)
    .filter((each) => Zxids.isAfter(each, after) && Zxids.isBefore(each, before))
    .sort(Zxids.compare)
