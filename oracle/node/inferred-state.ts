/**
 * Infers a core state from a node's events and effects. The simulator, the server layer and the refinement checker read
 * this state. This module performs no checks. An acknowledgement counts only after the node has received it.
 *
 * Four effects reveal the node's progress (docs/node.md):
 *
 * - Persisting an AcceptedEpoch that no leader offered means that the node leads that epoch (DISC-3).
 * - When that leader persists CurrentEpoch, its log becomes the epoch's initial history (DISC-5, DISC-6).
 * - ServiceChanged means that the leader is established (SYNC-3).
 * - Deliver means that the entry is committed (BCAST-5, BCAST-6).
 * A node is an external implementation of the core. A peer is the core state of one server.
 * A token is the sequence number of a disk write. A learner is a follower or an observer.
 */
import type { CoreConfig } from '../../src/core/config.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Durable, DurableState, Effect, ServiceState, Token } from '../../src/core/effect.js'
import type { Event } from '../../src/core/event.js'
import * as Histories from '../../src/core/history.js'
import { isVotingMember } from '../../src/core/membership.js'
import type { Entry, Notification, QuorumMessage } from '../../src/core/message.js'
import * as Sequences from '../../src/core/sequence.js'
import type {
  Completion,
  FinalVote,
  LeaderPhase,
  Leading,
  Learner,
  LearnerPhase,
  Peer,
  Role,
} from '../../src/core/state.js'
import { withHistory } from '../../src/core/fast-copy.js'
import { MINIMAL_VOTE } from '../../src/core/vote.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'

export interface InferredState<T> {
  readonly peer: Peer<T>
  /** The connected learners, tracked even before this server becomes leader. */
  readonly learners: readonly Learner[]
}

/** Returns the inferred state after the node responded to `event` with `effects`. */
export const inferState = <T>(
  config: CoreConfig,
  before: InferredState<T>,
  event: Event<T>,
  effects: readonly Effect<T>[],
): InferredState<T> => {
  const { peer, learners } = effects.reduce<InferredState<T>>(
    (inferred, effect) => applyEffect(config, inferred, effect),
    applyEvent(before, event),
  )
  const { role } = peer
  return { peer: role.kind === 'Leading' ? { ...peer, role: { ...role, learners } } : peer, learners }
}

// --- events

/** Updates the inferred state for an input to the node, before its effects are applied. */
const applyEvent = <T>(inferred: InferredState<T>, event: Event<T>): InferredState<T> => {
  switch (event.kind) {
    case 'Started':
      return { peer: onStarted(inferred.peer, event.durable), learners: [] }
    case 'Connected':
      return event.side === 'learner' ? withLearner(inferred, { ...NEW_LEARNER, id: event.from }) : inferred
    case 'Disconnected':
      return event.side === 'learner' ? withoutLearner(inferred, event.from) : inferred
    case 'Received':
      return event.side === 'learner'
        ? onLearnerMessage(inferred, event.from, event.message)
        : { ...inferred, peer: onLeaderMessage(inferred.peer, event.from, event.message) }
    case 'Persisted':
      return { ...inferred, peer: onPersisted(inferred.peer, event.token) }
    case 'Notified':
    case 'TimerFired':
    case 'Submitted':
    case 'LogSought':
    case 'Progressed':
      return inferred
  }
}

const onStarted = <T>(
  peer: Peer<T>,
  { acceptedEpoch, currentEpoch, base, entries, loss }: DurableState<T>,
): Peer<T> => ({
  ...peer,
  acceptedEpoch,
  currentEpoch,
  incomplete: loss && { loss, reports: new Map() },
  history: { base, entries, delivered: 0 },
})

/** Updates a learner's phase. LEADERINFO sets the epoch, and SNAP starts a snapshot transfer. */
const onLeaderMessage = <T>(peer: Peer<T>, from: ServerId, message: QuorumMessage<T>): Peer<T> => {
  const { role } = peer
  if ((role.kind !== 'Following' && role.kind !== 'Observing') || role.leader !== from) return peer
  if (message.type === 'LEADERINFO') return withPhase(peer, { kind: 'AwaitingSync', epoch: message.epoch })
  if (message.type !== 'SNAP' || !('epoch' in role.phase)) return peer
  // The snapshot starts the sync batch. It contains only committed transactions, and no entries follow it yet.
  const batch = { snapshot: message.zxid, entries: Sequences.empty<Entry<T>>(), committedZxid: message.zxid }
  return withPhase(peer, { kind: 'Receiving', epoch: role.phase.epoch, batch })
}

/**
 * Removes the pending writes up to `token`. Tokens are consecutive, and the last pending write has `nextToken - 1`. A
 * leader counts its own durable writes as acknowledgements (BCAST-4).
 */
const onPersisted = <T>(peer: Peer<T>, token: Token): Peer<T> => {
  // The first pending write has the token `nextToken - pending.length`. Count from there through `token`.
  const count = token - (peer.nextToken - peer.pending.length) + 1
  const zxids = Sequences.slice(peer.pending, 0, count).flatMap((write) => (write.kind === 'Entry' ? [write.zxid] : []))
  const { role, ...rest } = { ...peer, pending: Sequences.drop(count)(peer.pending) }
  return { ...rest, role: role.kind === 'Leading' ? { ...role, ownAck: zxids.reduce(Zxids.max, role.ownAck) } : role }
}

// --- learners

const NEW_LEARNER: Omit<Learner, 'id'> = {
  isObserver: false,
  isCounted: false,
  stage: { kind: 'Connected' },
  activity: 'active',
  isOverdue: false,
}

const withoutLearner = <T>({ peer, learners }: InferredState<T>, id: ServerId): InferredState<T> => ({
  peer,
  learners: learners.filter((learner) => learner.id !== id),
})

const withLearner = <T>(inferred: InferredState<T>, learner: Learner): InferredState<T> => {
  const { peer, learners } = withoutLearner(inferred, learner.id)
  return { peer, learners: [...learners, learner] }
}

/**
 * Advances the leader's record of a learner through the handshake. An ACKEPOCH counts toward the quorum only if it is a
 * new promise (`currentEpoch` is not -1) from a trusted log.
 */
const onLearnerMessage = <T>(
  inferred: InferredState<T>,
  from: ServerId,
  message: QuorumMessage<T>,
): InferredState<T> => {
  const learner = inferred.learners.find(({ id }) => id === from)
  if (learner === undefined) return inferred
  switch (message.type) {
    case 'FOLLOWERINFO': {
      const { role, acceptedEpoch } = message
      const isObserver = role === 'observer'
      const isCounted = !isObserver && isVotingMember(inferred.peer, from)
      return withLearner(inferred, { ...learner, isObserver, isCounted, stage: { kind: 'Registered', acceptedEpoch } })
    }
    case 'ACKEPOCH': {
      const { currentEpoch, lastZxid } = message
      const counts = currentEpoch !== Zxids.REPEATED_PROMISE && !Zxids.equals(lastZxid, Zxids.UNTRUSTED)
      const { acceptedEpoch } = inferred.peer
      return withLearner(inferred, {
        ...learner,
        stage: { kind: 'AcknowledgedEpoch', acceptedEpoch, counts, lastZxid },
      })
    }
    case 'ACK': {
      const { stage } = learner
      const acked = 'acked' in stage ? Zxids.max(stage.acked, message.zxid) : message.zxid
      // The ACK of NEWLEADER completes the sync (SYNC-3). Only that ACK has counter 0, because proposals start at 1.
      const isSynced = message.zxid.counter === 0 || stage.kind === 'Synced'
      return withLearner(inferred, { ...learner, stage: { kind: isSynced ? 'Synced' : 'Synchronizing', acked } })
    }
    default:
      return inferred
  }
}

// --- effects

const applyEffect = <T>(config: CoreConfig, inferred: InferredState<T>, effect: Effect<T>): InferredState<T> =>
  effect.kind === 'Disconnect' && effect.side === 'learner'
    ? withoutLearner(inferred, effect.from)
    : { ...inferred, peer: applyPeerEffect(config, inferred.peer, effect) }

/** Updates the role, epochs and history that an effect reveals. */
const applyPeerEffect = <T>(config: CoreConfig, peer: Peer<T>, effect: Effect<T>): Peer<T> => {
  switch (effect.kind) {
    case 'Notify':
      return onNotify(peer, effect.notification)
    case 'Connect':
      return { ...peer, role: learnerRole(peer, effect.to) }
    case 'Persist':
      return onPersist(peer, effect.token, effect.durable)
    case 'Proposed':
      return onProposed(peer, effect.entry)
    case 'Deliver':
      return withHistory(peer, deliverEntry(peer.history, effect.entry, config.limits.committedWindow))
    case 'InstallSnapshot':
      return withHistory(onSnapshotInstalled(peer), snapshotUpTo(peer.history, effect.zxid))
    case 'ServiceChanged':
      return onServiceChanged(peer, effect.service)
    case 'Fatal':
      return { ...peer, role: { kind: 'Stopped' } }
    default:
      return peer
  }
}

/**
 * Tracks only the election state that ELEC-3 and ELEC-7 constrain. Safety does not depend on the election (ELEC-12).
 */
const onNotify = <T>(peer: Peer<T>, { state, vote, round }: Notification): Peer<T> => {
  // A notification reveals the sender's role. The first LEADING notification starts discovery.
  if (state === 'LOOKING') return { ...peer, round, role: { ...LOOKING, proposal: vote } }
  return state === 'LEADING' && peer.role.kind !== 'Leading'
    ? { ...peer, role: leaderRole(peer, { kind: 'CollectingEpochs' }, { vote, round }) }
    : peer
}

const LOOKING = {
  kind: 'Looking',
  received: new Map<ServerId, never>(),
  outOfElection: new Map<ServerId, never>(),
  resendAfterMs: 0,
  finalizing: false,
  waiting: new Map<ServerId, never>(),
} as const

// --- roles

/** Returns the vote that ended the election, or the current vote while the election continues. */
const voteOf = ({ role, round }: Peer<unknown>): FinalVote => {
  if ('finalVote' in role) return role.finalVote
  return { vote: role.kind === 'Looking' ? role.proposal : MINIMAL_VOTE, round }
}

/** Returns the role of a follower or observer that starts to connect to `leader`. */
const learnerRole = <T>(peer: Peer<T>, leader: ServerId): Role<T> => ({
  kind: isVotingMember(peer, peer.self) ? 'Following' : 'Observing',
  leader,
  finalVote: voteOf(peer),
  // The node manages its own retries, so `attemptsLeft` is a placeholder.
  phase: { kind: 'Connecting', attemptsLeft: 0 },
  activity: 'active',
})

const withPhase = <T>(peer: Peer<T>, phase: LearnerPhase<T>): Peer<T> =>
  peer.role.kind === 'Following' || peer.role.kind === 'Observing' ? { ...peer, role: { ...peer.role, phase } } : peer

/** Returns the role of a new leader in `phase`, without learners or acknowledgements. */
const leaderRole = <T>(peer: Peer<T>, phase: LeaderPhase, finalVote = voteOf(peer)): Leading => ({
  kind: 'Leading',
  finalVote,
  summary: { currentEpoch: peer.currentEpoch, lastZxid: Histories.lastZxid(peer.history) },
  phase,
  learners: [],
  committedFloor: Zxids.ZERO,
  ownAck: Zxids.ZERO,
  lagMark: Zxids.ZERO,
})

/** A server that starts to serve clients is in the broadcast phase, as the leader or as a learner. */
const onServiceChanged = <T>(before: Peer<T>, service: ServiceState): Peer<T> => {
  const peer = { ...before, service }
  if (service.kind === 'NotServing') return peer
  const { epoch } = service
  if (service.kind !== 'Leader') return withPhase(peer, { kind: 'Broadcasting', epoch })
  const { role } = peer
  // The leader has proposed nothing yet, so `lastProposed` is ⟨epoch, 0⟩.
  const phase = { kind: 'Broadcasting', epoch, lastProposed: Zxids.newLeaderZxid(epoch) } as const
  const leader = role.kind === 'Leading' ? { ...role, phase } : leaderRole(peer, phase)
  return { ...peer, role: { ...leader, committedFloor: Histories.committedZxid(peer.history) } }
}

/** Appends a proposal to the history. An established leader also records it as its last proposal. */
const onProposed = <T>(peer: Peer<T>, entry: Entry<T>): Peer<T> => {
  const { role, history } = peer
  const phase = role.kind === 'Leading' && role.phase.kind === 'Broadcasting' ? role.phase : undefined
  const logged = withHistory(peer, appendNew(history, [entry]))
  return role.kind !== 'Leading' || phase === undefined
    ? logged
    : { ...logged, role: { ...role, phase: { ...phase, lastProposed: entry.zxid } } }
}

// --- disk writes

/** Queues a write as pending, and applies it at once to the in-memory epochs or history. */
const onPersist = <T>(before: Peer<T>, token: Token, durable: Durable<T>): Peer<T> => {
  const last = durable.kind === 'Append' ? durable.entries.at(-1)?.zxid : undefined
  // Only an append can count as the leader's own acknowledgement. `incarnation` is a placeholder.
  const write: Completion = last === undefined ? { kind: 'Nothing' } : { kind: 'Entry', incarnation: 0, zxid: last }
  const peer = { ...before, nextToken: token + 1, pending: Sequences.append<Completion>(write)(before.pending) }
  switch (durable.kind) {
    case 'AcceptedEpoch':
      return promiseEpoch(peer, durable.epoch)
    case 'CurrentEpoch':
      return adoptEpoch(peer, durable.epoch)
    case 'Append':
      return withHistory(peer, appendNew(peer.history, durable.entries))
    case 'Truncate':
      return withHistory(peer, Histories.truncate(peer.history, durable.zxid))
    case 'Snapshot':
      return withHistory(peer, appendNew(Histories.fromBase(durable.zxid), durable.entries))
    case 'Configuration':
      return peer
  }
}

/** Sets `acceptedEpoch`. If no leader offered this epoch, the server must be its leader (DISC-3). */
const promiseEpoch = <T>(peer: Peer<T>, epoch: Epoch): Peer<T> => {
  const { role } = peer
  const isOffered =
    (role.kind === 'Following' || role.kind === 'Observing') && 'epoch' in role.phase && role.phase.epoch === epoch
  const phase = { kind: 'StoringAcceptedEpoch', epoch } as const
  return { ...peer, acceptedEpoch: epoch, role: isOffered ? role : leaderRole(peer, phase) }
}

/** Sets `currentEpoch`. A leader then waits for the ACKs of NEWLEADER. */
const adoptEpoch = <T>(peer: Peer<T>, epoch: Epoch): Peer<T> => ({
  ...peer,
  currentEpoch: epoch,
  incomplete: undefined,
  role: peer.role.kind === 'Leading' ? { ...peer.role, phase: { kind: 'CollectingAcks', epoch } } : peer.role,
})

// --- history

/** Appends the entries to the history, skipping those at or before its last zxid. */
const appendNew = <T>(history: Histories.History<T>, entries: readonly Entry<T>[]): Histories.History<T> => {
  const last = Histories.lastZxid(history)
  return Histories.appendAll(
    history,
    entries.filter(({ zxid }) => Zxids.isAfter(zxid, last)),
  )
}

/** Marks an entry as delivered. An out-of-order delivery is treated like a snapshot at that zxid. */
const deliverEntry = <T>(history: Histories.History<T>, { zxid }: Entry<T>, window: number): Histories.History<T> => {
  const next = Histories.nextUndelivered(history)
  return next !== undefined && Zxids.equals(next.zxid, zxid)
    ? Histories.deliver(history, 1, window)
    : snapshotUpTo(history, zxid)
}

/** Moves the base of the history to `zxid` and keeps the later entries. */
const snapshotUpTo = <T>(history: Histories.History<T>, zxid: Zxid): Histories.History<T> => ({
  base: zxid,
  entries: Sequences.drop(Histories.indexAfter(history, zxid))(history.entries),
  delivered: 0,
})

/** Ends a learner's snapshot transfer. */
const onSnapshotInstalled = <T>(peer: Peer<T>): Peer<T> =>
  'phase' in peer.role && peer.role.phase.kind === 'Receiving'
    ? withPhase(peer, { kind: 'AwaitingSync', epoch: peer.role.phase.epoch })
    : peer
