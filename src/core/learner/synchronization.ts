/**
 * Phase 2, synchronization, at a learner: persists the leader's history, then acknowledges it (SYNC-2, SYNC-9 …
 * SYNC-12).
 */
import { pipe } from 'fp-ts/lib/function.js'
import type { CoreConfig } from '../config.js'
import type { Configuration } from '../configuration.js'
import * as Histories from '../history.js'
import type { Entry, LeaderMessage } from '../message.js'
import { runPlan } from '../plan.js'
import {
  newerCommitted,
  fromLog,
  isEnabled,
  lastProposedConfiguration,
  newest,
  withLastSeen,
} from '../reconfiguration.js'
import * as Sequences from '../sequence.js'
import type { Completion, Learning, LearnerPhase } from '../state.js'
import type { Outcome } from '../step.js'
import { andThen, forEach, outcome, persist, stay } from '../step.js'
import { initLimitTimer, learnerLivenessTimer } from '../timer.js'
import type { Epoch, Zxid } from '../zxid.js'
import * as Zxids from '../zxid.js'
import { deliverUpTo, onProposal } from './broadcast.js'
import { activateAtLearner } from './activation.js'
import type { LearnerPeer } from './learner.js'
import { abandon, sendToLeader, withPhase } from './learner.js'

type Phase<T, Kind> = Extract<LearnerPhase<T>, { readonly kind: Kind }>
type SyncMessage<T> = Extract<LeaderMessage<T>, { readonly type: 'DIFF' | 'TRUNC' | 'SNAP' }>

/** Handles DIFF, TRUNC or SNAP. Each starts a sync batch from a prefix of the leader's history. */
export const onSyncMode = <T>(
  config: CoreConfig,
  peer: LearnerPeer<T>,
  message: SyncMessage<T>,
): Outcome<T, Learning<T>> => {
  const { phase } = peer.role
  if (phase.kind !== 'AwaitingSync') return abandon(peer, ['SYNC-1'])
  switch (message.type) {
    case 'DIFF':
      return stay(startBatch(peer, phase.epoch), ['SYNC-4'])
    case 'TRUNC':
      return truncate(config, peer, phase.epoch, message.zxid)
    // SYNC-8, SYNC-14: keep the old history until the snapshot and its following entries can replace it atomically.
    // Otherwise a broken connection could lose entries that the leader has not resent yet.
    case 'SNAP':
      return stay(startBatch(peer, phase.epoch, message.zxid, message.configuration), ['SYNC-4', 'SYNC-8', 'SYNC-14'])
  }
}

/**
 * Restarts the initLimit timer while the sync batch is arriving (LIVE-2). The learner then has a full initLimit to
 * persist the batch.
 */
export const onBatchProgress = <T>({ timing }: CoreConfig, peer: LearnerPeer<T>): Outcome<T, Learning<T>> => {
  const { kind } = peer.role.phase
  return kind === 'AwaitingSync' || kind === 'Receiving'
    ? outcome(peer, [initLimitTimer(timing)], ['LIVE-2'])
    : stay(peer)
}

/**
 * Starts an empty sync batch. The batch extends either the local history or a received snapshot. That starting point
 * counts as committed, because it is a prefix of the leader's committed history.
 */
const startBatch = <T>(
  peer: LearnerPeer<T>,
  epoch: Epoch,
  snapshot?: Zxid,
  snapshotConfiguration?: Configuration,
): LearnerPeer<T> =>
  withPhase(peer, {
    kind: 'Receiving',
    epoch,
    batch: {
      snapshot,
      ...(snapshotConfiguration === undefined ? {} : { snapshotConfiguration }),
      entries: Sequences.empty(),
      committedZxid: snapshot ?? Histories.lastZxid(peer.history),
    },
  })

/** Truncates the history after `point` (SYNC-9). If that is unsafe, keeps the history and abandons the leader. */
const truncate = <T>(config: CoreConfig, peer: LearnerPeer<T>, epoch: Epoch, point: Zxid): Outcome<T, Learning<T>> => {
  const { history } = peer
  const isMember = Histories.contains(history, point)
  // SYNC-9.1
  if (!config.rules.premises['SYNC-9.possible'](isMember, point, Histories.committedZxid(history))) {
    const reason =
      `leader ${peer.role.leader} requested truncation to ${Zxids.show(point)}, ` +
      "which is not in this server's log or precedes its last commit. " +
      'One of the two servers has lost committed transactions. See docs/troubleshooting.md'
    return abandon(peer, ['SYNC-9'], [{ kind: 'HistoriesDiffer', reason }])
  }
  const kept = Histories.truncate(history, point)
  // RECFG-4: recompute the pending configuration, because truncation may have removed its entry.
  const configuration = fromLog(config, peer.configuration.committed, kept)
  return persist(
    startBatch({ ...peer, history: kept, configuration }, epoch),
    { kind: 'Truncate', zxid: point },
    { kind: 'Nothing' },
  )
}

/** Buffers a PROPOSAL during synchronization. Abandons the leader on a gap or a full buffer (SYNC-10, SYNC-11). */
export const onBatchProposal = <T>(
  config: CoreConfig,
  peer: LearnerPeer<T>,
  phase: Phase<T, 'Receiving' | 'Acknowledging'>,
  entry: Entry<T>,
): Outcome<T, Learning<T>> => {
  const { premises } = config.rules
  const last = Sequences.last(phase.batch.entries)?.zxid ?? batchBase(peer, phase)
  if (premises['BCAST-2.duplicate'](entry.zxid, last)) return stay(peer, ['BCAST-2'])
  if (!premises['SYNC-11.consecutive'](last, entry.zxid) || phase.batch.entries.length >= config.limits.learnerInbox)
    return abandon(peer, ['SYNC-11'])
  return stay(
    withPhase(peer, { ...phase, batch: { ...phase.batch, entries: Sequences.append(entry)(phase.batch.entries) } }),
    ['SYNC-10', 'SYNC-13'],
  )
}

/** Returns the zxid that the next entry must follow when the batch is empty. */
export const batchBase = <T>(peer: LearnerPeer<T>, phase: Phase<T, 'Receiving' | 'Acknowledging'>): Zxid =>
  (phase.kind === 'Acknowledging' ? phase.committed[phase.committed.length - 1]?.zxid : undefined) ??
  phase.batch.snapshot ??
  Histories.lastZxid(peer.history)

/**
 * Records a COMMIT that arrives before UPTODATE, which will deliver the entry (SYNC-10). The entry is in the sync batch
 * or, after the ACK of NEWLEADER, in the history (SYNC-10.3). Abandons the leader if the COMMIT is out of order.
 */
export const onEarlyCommit = <T>(
  config: CoreConfig,
  peer: LearnerPeer<T>,
  phase: Phase<T, 'Receiving' | 'Acknowledging' | 'AwaitingUptodate'>,
  zxid: Zxid,
): Outcome<T, Learning<T>> => {
  // Whether the entries have already moved from the batch to the history.
  const isLogged = phase.kind === 'AwaitingUptodate'
  const { entries, committedZxid } = isLogged ? { ...phase, entries: peer.history.entries } : phase.batch
  if (!Zxids.isAfter(zxid, committedZxid)) return stay(peer, ['SYNC-10'])
  const next = Sequences.at(entries, Histories.indexAfter({ entries }, committedZxid))
  if (next === undefined || !config.rules.premises['BCAST-6.next'](zxid, next.zxid)) return abandon(peer, ['BCAST-6'])
  const recorded = isLogged
    ? { ...phase, committedZxid: zxid }
    : { ...phase, batch: { ...phase.batch, committedZxid: zxid } }
  return stay(withPhase(peer, recorded), ['SYNC-10'])
}

/**
 * Handles NEWLEADER, which ends the sync batch (SYNC-2, SYNC-10). The learner persists the committed entries and sends
 * the ACK. It then handles the remaining entries as ordinary proposals.
 */
export const onNewLeader = <T>(
  config: CoreConfig,
  peer: LearnerPeer<T>,
  epoch: Epoch,
  offered?: Configuration,
): Outcome<T, Learning<T>> => {
  const { phase } = peer.role
  if (phase.kind !== 'Receiving' || !config.rules.premises['SYNC-2.accepted'](epoch, peer.acceptedEpoch))
    return abandon(peer, ['SYNC-2'])
  const { batch } = phase
  // The length of the batch's committed prefix.
  const count = Histories.indexAfter(batch, batch.committedZxid)
  // The configuration offered in NEWLEADER becomes the pending one.
  const seen = isEnabled(config) ? { ...peer, configuration: withLastSeen(peer.configuration, offered) } : peer
  const accepting: Phase<T, 'Acknowledging'> = {
    kind: 'Acknowledging',
    epoch,
    committed: Sequences.slice(batch.entries, 0, count),
    batch: { ...batch, entries: Sequences.drop(count)(batch.entries) },
    ...(offered === undefined || !isEnabled(config) ? {} : { configuration: offered }),
  }
  return acceptHistory(config, withPhase(seen, accepting), accepting)
}

/**
 * Persists the history, then persists currentEpoch, then acknowledges NEWLEADER (SYNC-2). `next` is the index of the
 * plan step to resume at.
 *
 * Entries after a TRUNC are also appended to the log, so no snapshot is needed (SYNC-15). A crash between the two
 * writes leaves a longer history with the old epoch, which is safe to recover from (SYNC-14).
 */
export const acceptHistory = <T>(
  config: CoreConfig,
  peer: LearnerPeer<T>,
  phase: Phase<T, 'Acknowledging'>,
  next = 0,
): Outcome<T, Learning<T>> => {
  const { epoch } = phase
  return runPlan(peer, config.rules.plans['SYNC-2'], next, {
    // SYNC-2.1: persist the history.
    persistHistory: (learner, completion) => adoptHistory(config, learner, phase, completion),
    // SYNC-2.2: persist currentEpoch. The history is now complete, whatever this server had lost (ELEC-10.5).
    persistCurrentEpoch: (learner, completion) =>
      persist({ ...learner, currentEpoch: epoch, incomplete: undefined }, { kind: 'CurrentEpoch', epoch }, completion),
    // SYNC-2.3: acknowledge NEWLEADER.
    acknowledge: (learner) =>
      outcome(
        learner,
        [sendToLeader(learner, { type: 'ACK', zxid: Zxids.newLeaderZxid(epoch) })],
        ['SYNC-2', 'RECV-3', 'RECV-4'],
      ),
    afterwards: (learner) => awaitUptodate(config, learner, phase),
  })
}

/** Persists the batch's snapshot, if any, and its committed entries (SYNC-2.1, SYNC-10.1, SYNC-8). */
const adoptHistory = <T>(
  config: CoreConfig,
  peer: LearnerPeer<T>,
  { committed, batch, ...phase }: Phase<T, 'Acknowledging'>,
  completion: Completion,
): Outcome<T, Learning<T>> => {
  const { snapshot } = batch
  if (committed.length === 0 && snapshot === undefined) return stay(peer)
  // The snapshot and the committed entries move from the phase to the history.
  const adopted = withPhase(peer, { ...phase, committed: [], batch: { ...batch, snapshot: undefined } })
  const history = Histories.appendAll(
    snapshot === undefined ? peer.history : Histories.fromBase<T>(snapshot),
    committed,
  )
  // RECFG-4, RECFG-6: combine the configurations from the snapshot, the log and NEWLEADER, in that order.
  const committedInSnapshot = newerCommitted(config, peer.configuration.committed, batch.snapshotConfiguration)
  const seenInLog = fromLog(config, committedInSnapshot, history)
  const configuration = withLastSeen(seenInLog, phase.configuration)
  if (snapshot === undefined)
    return persist({ ...adopted, history, configuration }, { kind: 'Append', entries: committed }, completion)
  return pipe(
    outcome({ ...adopted, history, configuration }, [{ kind: 'InstallSnapshot', zxid: snapshot }], ['SYNC-8']),
    andThen((learner) => persist(learner, { kind: 'Snapshot', zxid: snapshot, entries: committed }, completion)),
  )
}

/** Processes the uncommitted entries of the sync batch as ordinary proposals (SYNC-10.2). */
const awaitUptodate = <T>(
  config: CoreConfig,
  peer: LearnerPeer<T>,
  { epoch, batch, configuration }: Phase<T, 'Acknowledging'>,
): Outcome<T, Learning<T>> =>
  pipe(
    stay(
      withPhase(peer, {
        kind: 'AwaitingUptodate',
        epoch,
        committedZxid: batch.committedZxid,
        ...(configuration === undefined ? {} : { configuration }),
      }),
      ['SYNC-10'],
    ),
    andThen(forEach(Sequences.toArray(batch.entries), (learner, entry) => onProposal(config, learner, entry))),
  )

/**
 * Handles UPTODATE, which is COMMIT-LD in the paper. The leader is established, so the learner delivers the committed
 * entries and starts serving (SYNC-3, SYNC-12, ELEC-8).
 */
export const onUptodate = <T>(config: CoreConfig, peer: LearnerPeer<T>): Outcome<T, Learning<T>> => {
  const { phase, kind, leader, finalVote } = peer.role
  if (phase.kind !== 'AwaitingUptodate') return phase.kind === 'Broadcasting' ? stay(peer) : abandon(peer, ['SYNC-3'])
  const { epoch } = phase
  const started: LearnerPeer<T> = {
    ...peer,
    role: {
      ...peer.role,
      phase: { kind: 'Broadcasting', epoch },
      finalVote: { ...finalVote, vote: { ...finalVote.vote, peerEpoch: epoch } },
      activity: 'active',
    },
    service: kind === 'Observing' ? { kind: 'Observer', leader, epoch } : { kind: 'Follower', leader, epoch },
  }
  // RECFG-6: the last delivered reconfiguration and the configuration from NEWLEADER are both committed now.
  const delivered = lastProposedConfiguration(config, Histories.undeliveredUpTo(peer.history, phase.committedZxid))
  const fromNewLeader = phase.configuration
  return pipe(
    deliverUpTo(config, started, phase.committedZxid),
    andThen(startServing(config, epoch)),
    andThen((learner) => activateAtLearner(config, learner, newest(delivered, fromNewLeader))),
  )
}

/** Starts serving, and sends the second ACK of NEWLEADER that an Apache ZooKeeper leader expects (SYNC-12). */
const startServing =
  <T>({ timing }: CoreConfig, epoch: Epoch) =>
  (learner: LearnerPeer<T>): Outcome<T, Learning<T>> =>
    outcome(
      learner,
      [
        sendToLeader(learner, { type: 'ACK', zxid: Zxids.newLeaderZxid(epoch) }),
        { kind: 'ServiceChanged', service: learner.service },
        { kind: 'CancelTimer', timer: 'phase.limit' },
        learnerLivenessTimer(timing, learner.role.activity),
      ],
      ['SYNC-3', 'SYNC-12', 'ELEC-8'],
    )
