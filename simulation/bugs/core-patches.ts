/**
 * Patches of the core's `step`, for bugs that no change to the rules can express. catalogue.ts names them.
 *
 * A *sync batch* is the sequence of messages from DIFF, TRUNC or SNAP to NEWLEADER that synchronizes one learner.
 */
import { deliverUpTo } from '../../src/core/broadcast.js'
import type { CoreConfig } from '../../src/core/config.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Effect } from '../../src/core/effect.js'
import type { Event } from '../../src/core/event.js'
import * as Histories from '../../src/core/history.js'
import { isLearning } from '../../src/core/learner/learner.js'
import type { MessageOf, QuorumMessage } from '../../src/core/message.js'
import type { Peer, Step } from '../../src/core/peer.js'
import { step } from '../../src/core/peer.js'
import { isQuorum } from '../../src/core/quorum.js'
import type { Premises } from '../../src/core/rules.js'
import * as Sequences from '../../src/core/sequence.js'
import type { Learner, Role } from '../../src/core/state.js'
import { learnerLivenessTimer } from '../../src/core/timer.js'
import type { Vote } from '../../src/core/vote.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { CoreProgram } from './fault.js'
import { withPremises } from './fault.js'

// --- constructors

/** Returns a patch that rewrites the result of every step. */
const rewriteStep =
  (rewrite: <T>(after: Step<T>, before: Peer<T>, event: Event<T>) => Step<T>): CoreProgram =>
  (config, before, event) =>
    rewrite(step(config, before, event), before, event)

/** Returns a patch that rewrites the state after every step. */
const rewriteState = (rewrite: <T>(state: Peer<T>, before: Peer<T>, event: Event<T>) => Peer<T>): CoreProgram =>
  rewriteStep((after, before, event) => ({ ...after, state: rewrite(after.state, before, event) }))

/** Returns a patch that replaces each effect with any number of effects. */
const rewriteEffects = (
  rewrite: <T>(effect: Effect<T>, after: Step<T>, before: Peer<T>) => readonly Effect<T>[],
): CoreProgram =>
  rewriteStep((after, before) => ({
    ...after,
    effects: after.effects.flatMap((effect) => rewrite(effect, after, before)),
  }))

/** Returns a patch that drops the matching effects. */
const dropEffects = (isDropped: <T>(effect: Effect<T>, after: Step<T>) => boolean): CoreProgram =>
  rewriteEffects((effect, after) => (isDropped(effect, after) ? [] : [effect]))

/** Returns a patch that rewrites each message. */
const rewriteMessages = (rewrite: <T>(message: QuorumMessage<T>, state: Peer<T>) => QuorumMessage<T>): CoreProgram =>
  rewriteEffects((effect, { state }) => [
    effect.kind === 'Send' ? { ...effect, message: rewrite(effect.message, state) } : effect,
  ])

/** Returns a patch that drops the matching messages from each sync batch. */
const dropFromSyncBatch = (
  isDropped: <T>(message: QuorumMessage<T>, batch: readonly QuorumMessage<T>[], state: Peer<T>) => boolean,
): CoreProgram =>
  dropEffects((effect, { effects, state }) => {
    if (effect.kind !== 'Send') return false
    const batch = effects.flatMap((other) => (other.kind === 'Send' && other.to === effect.to ? [other.message] : []))
    return batch.some(({ type }) => type === 'NEWLEADER') && isDropped(effect.message, batch, state)
  })

const mapLearners = <T>(peer: Peer<T>, change: (learner: Learner) => Learner): Peer<T> =>
  peer.role.kind === 'Leading' ? { ...peer, role: { ...peer.role, learners: peer.role.learners.map(change) } } : peer

// --- reported zxids

/** Rewrites a step so that the server reports `zxid` as its last zxid in votes, in ACKEPOCH and in its summary. */
const withReportedZxid = <T>({ state, effects, clauses }: Step<T>, before: Peer<T>, zxid: Zxid): Step<T> => {
  const inVote = (vote: Vote): Vote => (vote.leader === state.self ? { ...vote, zxid } : vote)
  /** Replaces the zxid in a new leader's summary of its history, or in a LOOKING server's vote for itself. */
  const inRole = (role: Role<T>): Role<T> => {
    if (role.kind === 'Leading' && before.role.kind !== 'Leading')
      return { ...role, summary: { ...role.summary, lastZxid: zxid } }
    if (role.kind !== 'Looking') return role
    const received = new Map(role.received)
    const own = received.get(state.self)
    if (own !== undefined) received.set(state.self, { ...own, vote: inVote(own.vote) })
    return { ...role, proposal: inVote(role.proposal), received }
  }
  /** Replaces the zxid in an outgoing vote or ACKEPOCH. */
  const inEffect = (effect: Effect<T>): Effect<T> => {
    if (effect.kind === 'Notify' && effect.notification.state === 'LOOKING')
      return { ...effect, notification: { ...effect.notification, vote: inVote(effect.notification.vote) } }
    return effect.kind === 'Send' && effect.message.type === 'ACKEPOCH'
      ? { ...effect, message: { ...effect.message, lastZxid: zxid } }
      : effect
  }
  return { state: { ...state, role: inRole(state.role) }, effects: effects.map(inEffect), clauses }
}

/**
 * ZOOKEEPER-790. A prospective leader uses ⟨e, 0⟩ as its last zxid once it has chosen epoch e, even if its attempt then
 * fails. It keeps that zxid in memory until it synchronizes with another leader.
 */
export const reportsEpochStart = rewriteStep(<T>(after: Step<T>, before: Peer<T> & { readonly claim?: Zxid }) => {
  const claim = claimAfter(after.state, before.claim ?? Zxids.ZERO)
  const next = { ...after, state: { ...after.state, claim } }
  return Zxids.isAfter(claim, Histories.lastZxid(after.state.history)) ? withReportedZxid(next, before, claim) : next
})

/**
 * Returns the false last zxid that a server with ZOOKEEPER-790 reports to its peers, so that it can win an election
 * with a short log. It becomes ⟨e, 0⟩ when the server chooses epoch e as leader, and zero once the server has
 * synchronized as a learner. Otherwise it stays `claim`.
 */
const claimAfter = (peer: Peer<unknown>, claim: Zxid): Zxid => {
  const { role } = peer
  if (role.kind === 'Leading' && role.phase.kind !== 'CollectingEpochs') return Zxids.newLeaderZxid(role.phase.epoch)
  return isLearning(peer) && peer.role.phase.kind === 'Broadcasting' ? Zxids.ZERO : claim
}

/**
 * ZOOKEEPER-2845. A server reports its last applied zxid, although its log may be longer. A server that has not served
 * since it started is unaffected, because it has read its whole log.
 */
export const reportsLastApplied = rewriteStep(<T>(after: Step<T>, before: Peer<T> & { readonly hasServed?: true }) => {
  if (before.hasServed === undefined && after.state.service.kind === 'NotServing') return after
  const state = { ...after.state, hasServed: true }
  return withReportedZxid({ ...after, state }, before, Histories.committedZxid(state.history))
})

/** A learner reports one more transaction in ACKEPOCH than it has. An epoch of −1 marks a repeated promise. */
export const reportsNextZxid = rewriteMessages((message) =>
  message.type === 'ACKEPOCH' && message.currentEpoch >= 0
    ? { ...message, lastZxid: Zxids.next(message.lastZxid) }
    : message,
)

// --- durability and recovery

/** Violates RECV-13: the server mistakes the write completions of an earlier role for those of the current role. */
export const acceptsStaleCompletions: CoreProgram = (config, before, event) => {
  const pending = Sequences.toArray(before.pending).map((completion) =>
    completion.kind === 'Nothing' ? completion : { ...completion, incarnation: before.incarnation },
  )
  return step(config, event.kind === 'Persisted' ? { ...before, pending: Sequences.fromArray(pending) } : before, event)
}

/** Violates DISC-3: the leader offers its epoch to already connected learners before the epoch is durable. */
export const offersEpochEarly = rewriteStep(<T>(after: Step<T>, before: Peer<T>) => {
  const { role } = after.state
  if (before.role.kind !== 'Looking' || role.kind !== 'Leading' || role.phase.kind !== 'StoringAcceptedEpoch')
    return after
  const message = { type: 'LEADERINFO', epoch: role.phase.epoch } as const
  const offers = role.learners.map(({ id }): Effect<T> => ({ kind: 'Send', to: id, side: 'learner', message }))
  return { ...after, effects: [...after.effects, ...offers] }
})

/** ZOOKEEPER-1156. Truncation removes one extra record from disk, while the history in memory stays correct. */
export const truncatesTooFar = rewriteEffects((effect, { state: { history } }) => {
  if (effect.kind !== 'Persist' || effect.durable.kind !== 'Truncate') return [effect]
  // The history is already truncated, so its second-to-last entry is one record too early.
  const zxid = Sequences.at(history.entries, history.entries.length - 2)?.zxid ?? history.base
  return [{ ...effect, durable: { kind: 'Truncate', zxid } }]
})

/** The truncation on disk targets the old end of the log, so it removes nothing. */
export const truncatesMemoryOnly = rewriteEffects((effect, _, before) => [
  effect.kind === 'Persist' && effect.durable.kind === 'Truncate'
    ? { ...effect, durable: { kind: 'Truncate', zxid: Histories.lastZxid(before.history) } }
    : effect,
])

/** ZOOKEEPER-2354. A server does not start if it crashed between persisting the history and the epoch. */
export const refusesNewerHistory = rewriteStep((after, _, event) => {
  const { history, currentEpoch } = after.state
  if (event.kind !== 'Started' || Histories.lastZxid(history).epoch <= currentEpoch) return after
  const reason = `currentEpoch ${currentEpoch} is older than the last zxid`
  return { ...after, effects: [{ kind: 'Fatal', reason }, ...after.effects] }
})

/** At startup, the server reads acceptedEpoch as its currentEpoch, although it may never have adopted that epoch. */
export const recoversPromiseAsEpoch: CoreProgram = (config, before, event) =>
  event.kind === 'Started'
    ? step(config, before, { ...event, durable: { ...event.durable, currentEpoch: event.durable.acceptedEpoch } })
    : step(config, before, event)

/** An incomplete server stays incomplete after it has adopted an epoch. */
export const staysIncomplete = rewriteState((state, { incomplete }) => ({
  ...state,
  incomplete: state.incomplete ?? incomplete,
}))

// --- quorums and zxids

/** Counts each learner that registered during the election as if it had sent ACKEPOCH. */
export const countsWaitingLearners = rewriteState((state, before) =>
  mapLearners(state, (learner) =>
    before.role.kind === 'Looking' && learner.stage.kind === 'Registered'
      ? { ...learner, stage: { ...learner.stage, kind: 'AcknowledgedEpoch', counts: true, lastZxid: Zxids.ZERO } }
      : learner,
  ),
)

/** Treats the ACK of NEWLEADER as acknowledging the whole sync batch, including outstanding proposals. */
export const countsOutstandingProposals = rewriteState((state) =>
  mapLearners(state, (learner) =>
    learner.stage.kind === 'Synchronizing'
      ? { ...learner, stage: { kind: 'Synchronizing', acked: Histories.lastZxid(state.history) } }
      : learner,
  ),
)

/** The leader still counts the ACKs of a follower's earlier connection, although TRUNC has removed those entries. */
export const countsStaleAcks = rewriteState(
  <T>(state: Peer<T>, before: Peer<T> & { readonly acks?: ReadonlyMap<ServerId, Zxid> }) => {
    const acks = new Map(before.acks)
    for (const { id, stage } of before.role.kind === 'Leading' ? before.role.learners : [])
      if (stage.kind === 'Synced') acks.set(id, stage.acked)
    const withStaleAck = (learner: Learner): Learner => {
      const { id, stage } = learner
      if (stage.kind !== 'Synchronizing') return learner
      return { ...learner, stage: { ...stage, acked: Zxids.max(stage.acked, acks.get(id) ?? Zxids.ZERO) } }
    }
    return { ...mapLearners(state, withStaleAck), acks }
  },
)

/** The leader numbers each proposal from its last commit, so two proposals that are in flight get the same zxid. */
export const numbersFromLastCommit: CoreProgram = (config, before, event) => {
  // Other events need the true value, because the leader ignores an ACK beyond its last proposal.
  const peer = event.kind === 'Submitted' ? before : withLastProposed(before, Histories.lastZxid(before.history))
  const after = step(config, peer, event)
  return { ...after, state: withLastProposed(after.state, Histories.committedZxid(after.state.history)) }
}

/** Makes an established leader continue after `zxid`, or at the start of its epoch if that is later. */
const withLastProposed = <T>(peer: Peer<T>, zxid: Zxid): Peer<T> => {
  const { role } = peer
  if (role.kind !== 'Leading' || role.phase.kind !== 'Broadcasting') return peer
  const lastProposed = Zxids.max(zxid, Zxids.newLeaderZxid(role.phase.epoch))
  return { ...peer, role: { ...role, phase: { ...role.phase, lastProposed } } }
}

/** ZOOKEEPER-1277. After the counter reaches `lastCounter`, the leader's next zxid is ⟨e + 1, 0⟩. */
export const overflowsCounter = (lastCounter: number): CoreProgram =>
  rewriteState((state) => {
    const { role } = state
    if (role.kind !== 'Leading' || role.phase.kind !== 'Broadcasting') return state
    const { epoch, counter } = role.phase.lastProposed
    // The next proposal increments the counter, so −1 makes it ⟨e + 1, 0⟩.
    const phase = { ...role.phase, lastProposed: Zxids.zxid(epoch + 1, -1) }
    return counter === lastCounter ? { ...state, role: { ...role, phase } } : state
  })

export const omitsProposedEffect = dropEffects(({ kind }) => kind === 'Proposed')

// --- synchronization

/**
 * ZOOKEEPER-962. Apache ZooKeeper built the sync batch before it started forwarding proposals to the learner, so the
 * learner missed a transaction that committed in between. Here, the batch omits the last commit of the current epoch.
 */
export const omitsLastCommit = dropFromSyncBatch((message, batch, { role }) => {
  const last = batch.flatMap((other) => (other.type === 'COMMIT' ? [other.zxid] : [])).at(-1)
  if (role.kind !== 'Leading' || role.phase.kind !== 'Broadcasting' || last?.epoch !== role.phase.epoch) return false
  return (
    (message.type === 'COMMIT' && Zxids.equals(message.zxid, last)) ||
    (message.type === 'PROPOSAL' && Zxids.equals(message.entry.zxid, last))
  )
})

export const omitsCommits = dropFromSyncBatch(({ type }) => type === 'COMMIT')

export const omitsOutstanding = dropFromSyncBatch(
  (message, _, { history }) =>
    message.type === 'PROPOSAL' && Zxids.isAfter(message.entry.zxid, Histories.committedZxid(history)),
)

/** ZOOKEEPER-1551. An observer ignores INFORM until it receives UPTODATE. */
export const dropsEarlyInform: CoreProgram = (config, before, event) => {
  const { role } = before
  const isInform = event.kind === 'Received' && event.side === 'leader' && event.message.type === 'INFORM'
  const isEarly = role.kind === 'Observing' && ('batch' in role.phase || role.phase.kind === 'AwaitingUptodate')
  return isInform && isEarly ? { state: before, effects: [], clauses: [] } : step(config, before, event)
}

/**
 * A learner keeps the TRUNC of a closed connection, and obeys it again in place of the next DIFF. It discards that TRUNC
 * once it has delivered a later entry, because the core would refuse it.
 */
export const obeysStaleTrunc: CoreProgram = <T>(
  config: CoreConfig,
  before: Peer<T> & { readonly trunc?: MessageOf<'TRUNC'> | undefined },
  event: Event<T>,
) => {
  const message = event.kind === 'Received' ? event.message : undefined
  const trunc = message?.type === 'TRUNC' ? message : before.trunc
  const isPossible = trunc !== undefined && config.rules.premises['SYNC-9.possible'](before.history, trunc.zxid)
  const isReplaced = isPossible && event.kind === 'Received' && message?.type === 'DIFF'
  const after = step(config, before, isReplaced ? { ...event, message: trunc } : event)
  return { ...after, state: { ...after.state, trunc: isReplaced ? undefined : trunc } }
}

export const ignoresSnapshot = dropEffects(({ kind }) => kind === 'InstallSnapshot')

// --- delivery

const isDelivery = ({ kind }: Effect<unknown>): boolean => kind === 'Deliver'

export const dropsDeliveries = dropEffects(isDelivery)

export const dropsLastDelivery = dropEffects((effect, { effects }) => effect === effects.findLast(isDelivery))

export const dropsFirstOfSeveralDeliveries = dropEffects((effect, { effects }) => {
  const [first, second] = effects.filter(isDelivery)
  return effect === first && second !== undefined
})

export const deliversTwice = rewriteEffects((effect) => (isDelivery(effect) ? [effect, effect] : [effect]))

export const deliversInReverse = rewriteStep((after) => ({
  ...after,
  effects: [...after.effects.filter((effect) => !isDelivery(effect)), ...after.effects.filter(isDelivery).reverse()],
}))

/**
 * A learner that waits for UPTODATE, the end of synchronization, moves its commit point to the end of its log at each
 * message. UPTODATE then delivers proposals that no quorum has stored.
 */
export const deliversWholeLog: CoreProgram = (config, before, event) => {
  if (event.kind !== 'Received' || !isLearning(before) || before.role.phase.kind !== 'AwaitingUptodate')
    return step(config, before, event)
  const phase = { ...before.role.phase, committedZxid: Histories.lastZxid(before.history) }
  return step(config, { ...before, role: { ...before.role, phase } }, event)
}

/** A learner acts on the COMMITs of its sync batch as soon as it has acknowledged NEWLEADER. */
export const deliversBeforeUptodate: CoreProgram = (config, before, event) => {
  const after = step(config, before, event)
  const { state: learner } = after
  if (!isLearning(learner) || learner.role.phase.kind !== 'AwaitingUptodate') return after
  const { state, effects } = deliverUpTo(config, learner, learner.role.phase.committedZxid)
  return { ...after, state, effects: [...after.effects, ...effects] }
}

// --- progress

/** Violates ELEC-11, so one lost notification can block an election. */
export const omitsResendTimer = dropEffects(
  (effect) => effect.kind === 'SetTimer' && effect.timer === 'election.resend',
)

/** A learner restarts its liveness timer instead of timing out, so it keeps following a leader that hangs. */
export const ignoresSilentLeader: CoreProgram = (config, before, event) =>
  event.kind === 'TimerFired' && event.timer === 'liveness' && isLearning(before)
    ? { state: before, effects: [learnerLivenessTimer(config.timing, 'silent')], clauses: [] }
    : step(config, before, event)

// --- reconfiguration

/** Drops notifications with the lowest possible vote, which a non-voter sends to find the leader. */
export const dropsLowestVotes = dropEffects(
  (effect) =>
    // The lowest possible vote names a negative server id.
    effect.kind === 'Notify' && effect.notification.state === 'LOOKING' && effect.notification.vote.leader < 0,
)

/** Keeps the `lastSeen` configuration although TRUNC has removed its entry. */
export const keepsTruncatedLastSeen = rewriteState((state, { configuration: { lastSeen } }, event) =>
  event.kind === 'Received' && event.message.type === 'TRUNC'
    ? { ...state, configuration: { ...state.configuration, lastSeen } }
    : state,
)

/** Violates RECFG-3 by recovering only the committed configuration after a restart. */
export const forgetsLastSeen = rewriteState((state, _, event) => {
  const { committed } = state.configuration
  return event.kind === 'Started' ? { ...state, configuration: { committed, lastSeen: committed } } : state
})

/** Violates RECFG-3. The given premises keep counting the old voters while a change is pending. */
export const countsOldVoters =
  (...names: readonly Extract<keyof Premises, `${string}.quorum`>[]): CoreProgram =>
  (config, before, event) => {
    const isOldQuorum: typeof isQuorum = (_, isIn) => isQuorum(before.configuration.committed.quorums, isIn)
    const rules = withPremises(Object.fromEntries(names.map((name) => [name, isOldQuorum])), config.rules)
    return step({ ...config, rules }, before, event)
  }
