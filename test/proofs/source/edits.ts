/** Edits of src/core: bugs that must break a theorem about the source, and refactorings that must not. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { expect } from 'vitest'
import type { Files } from '../../../proofs/source/lake.js'
import { filesOf, ROOTS } from '../../../proofs/source/project.js'
import { loadCore, translate } from '../../../proofs/source/translator/translate.js'
import { ROOT } from '../../support/server-process.js'

/** Replaces a text that occurs exactly once. `file` is relative to src/core, unless `applied` gets another folder. */
export interface Edit {
  readonly file: string
  readonly from: string
  readonly to: string
}

/** Returns the edited files of a folder, keyed by their path in the checkout. */
export const applied = (edits: readonly Edit[], folder = 'src/core'): ReadonlyMap<string, string> =>
  edits.reduce((files, { file, from, to }) => {
    const path = `${folder}/${file}`
    const parts = (files.get(path) ?? readFileSync(join(ROOT, path), 'utf8')).split(from)
    expect(parts.length - 1, `occurrences in ${path} of ${from}`).toBe(1)
    return files.set(path, parts.join(to))
  }, new Map<string, string>())

/** Returns the Lean project for the edited core. */
export const projectAfter = (edits: readonly Edit[]): Files => {
  const translation = translate(loadCore(ROOT, applied(edits)), ROOTS)
  if (isLeft(translation)) throw new Error(translation.left.reason)
  return filesOf(ROOT, translation.right)
}

export interface Bug extends Edit {
  readonly title: string
  readonly theorem: string
  /** The field of `EffectRules` or `StateRules` that the bug violates. */
  readonly rule?: string
  /** The goal that Lean's message must name. It defaults to the rule, but the proof may fail before it gets there. */
  readonly goal?: string
  /** The module whose proof must fail. The test builds no later module. */
  readonly module: string
  /** The TypeScript function that the failure must name, in the form `file name`. */
  readonly culprit: string
}

const VOTE_BUG: Bug = {
  title: 'orders votes by the epoch of their zxid',
  file: 'vote.ts',
  from: '({ peerEpoch, zxid }: Vote): Summary => ({ currentEpoch: peerEpoch,',
  to: '({ zxid }: Vote): Summary => ({ currentEpoch: zxid.epoch,',
  theorem: 'Source.votesAreOrdered',
  module: 'OneServer.FunctionProofs',
  culprit: 'vote.ts summaryOf',
}

/** These bugs matter only after a lost disk. Each breaks a different lemma, so one build shows them all. */
const LOST_DISK_BUGS: readonly Bug[] = [
  {
    title: 'has no fence',
    file: 'rules.ts',
    from: 'mayVote && Zxids.equals(reported, Zxids.UNTRUSTED)',
    to: 'mayVote && Zxids.isBefore(reported, Zxids.UNTRUSTED)',
    theorem: 'Ensemble.isSafe',
    module: 'Ensemble.Handlers.Leader.Synchronization',
    culprit: 'synchronization.ts synchronize',
  },
  {
    title: 'counts an entry that was in flight as fresh',
    file: 'leader/fence.ts',
    from: '? lastZxid(history) :',
    to: '? (lastZxid(history).counter > 1 ? committedZxid(history) : lastZxid(history)) :',
    theorem: 'Ensemble.isSafe',
    module: 'Ensemble.Handlers.Leader.Synchronization',
    culprit: 'synchronization.ts tryPassFence',
  },
  {
    title: 'reports an empty log as trusted',
    file: 'discovery.ts',
    from: 'lastZxid(peer.history) : Zxids.UNTRUSTED',
    to: 'lastZxid(peer.history) : lastZxid(peer.history)',
    theorem: 'Ensemble.isSafe',
    module: 'Ensemble.Handlers.Learner.Discovery',
    culprit: 'discovery.ts onLearnerPromiseStored',
  },
  {
    title: 'leads its former followers',
    file: 'election/join.ts',
    from: 'vote.leader === peer.self && !canSupport',
    to: 'round !== peer.round && vote.leader === peer.self && !canSupport',
    theorem: 'Ensemble.isSafe',
    module: 'Ensemble.Handlers.Election',
    culprit: 'election/join.ts onDecidedPeer',
  },
]

const ONE_SERVER = 'Source.oneServerRules'

/** This bug breaks the proof of every handler that writes, so it needs its own build. */
const TOKEN_BUG: Bug = {
  title: 'skips a token',
  file: 'step.ts',
  from: 'token: nextToken, durable',
  to: 'token: nextToken + 1, durable',
  theorem: ONE_SERVER,
  rule: 'consecutiveTokens',
  module: 'OneServer.StepRoles',
  culprit: 'discovery.ts promise',
}

const GUARD_BUGS: readonly Bug[] = [
  {
    title: 'promises a lower epoch',
    file: 'rules.ts',
    from: 'boolean => offered > accepted,',
    to: 'boolean => offered !== accepted,',
    theorem: ONE_SERVER,
    rule: 'promiseNeverDecreases',
    module: 'OneServer.StepLearner',
    culprit: 'discovery.ts onLeaderInfo',
  },
  {
    title: 'offers an epoch while it is writing its promise',
    file: 'discovery.ts',
    from: "phase.kind === 'StoringAcceptedEpoch' ? stay(leader, ['DISC-3']) : offer(",
    to: 'offer(',
    theorem: ONE_SERVER,
    rule: 'promiseBeforeLeaderInfo',
    module: 'OneServer.StepLeader',
    culprit: 'discovery.ts register',
  },
  {
    title: 'adopts an epoch that it has not promised',
    file: 'rules.ts',
    from: "'SYNC-2.accepted': (offered: Epoch, accepted: Epoch): boolean => offered ===",
    to: "'SYNC-2.accepted': (offered: Epoch, accepted: Epoch): boolean => offered >=",
    theorem: ONE_SERVER,
    rule: 'historyBeforeEpoch',
    module: 'OneServer.StepLearner',
    culprit: 'synchronization.ts onNewLeader',
  },
  {
    title: 'logs a proposal of a later epoch',
    file: 'rules.ts',
    from: "'BCAST-2.currentEpoch': (zxid: Zxid, epoch: Epoch): boolean => zxid.epoch ===",
    to: "'BCAST-2.currentEpoch': (zxid: Zxid, epoch: Epoch): boolean => zxid.epoch >=",
    theorem: ONE_SERVER,
    rule: 'proposalInPromisedEpoch',
    module: 'OneServer.StepLearner',
    culprit: 'broadcast.ts onProposal',
  },
  {
    title: 'acknowledges a duplicate that may not be durable',
    file: 'broadcast.ts',
    from: "return stay(peer, ['BCAST-2'])",
    to: "return outcome(peer, [sendToLeader(peer, { type: 'ACK', zxid: entry.zxid })])",
    theorem: ONE_SERVER,
    rule: 'entryBeforeAck',
    module: 'OneServer.StepLearner',
    culprit: 'broadcast.ts onProposal',
  },
  {
    title: 'truncates a delivered entry',
    file: 'rules.ts',
    from: 'committedZxid(history))',
    to: 'committedZxid({ ...history, delivered: 0 }))',
    theorem: ONE_SERVER,
    rule: 'deliveredIsKept',
    module: 'OneServer.StepLearner',
    culprit: 'synchronization.ts onTrunc',
  },
  {
    title: 'sends NEWLEADER while it is writing its epoch',
    file: 'discovery.ts',
    from: "case 'CollectingAcks':",
    to: "case 'StoringCurrentEpoch': case 'CollectingAcks':",
    theorem: ONE_SERVER,
    rule: 'epochBeforeNewLeader',
    goal: 'precondition',
    module: 'OneServer.StepLeader',
    culprit: 'discovery.ts onAckEpoch',
  },
  {
    title: "counts a follower's ACK as its own",
    file: 'broadcast.ts',
    from: 'tryCommit(config, withStage(peer, from,',
    to: 'tryCommit(config, withStage(withOwnAck(peer, zxid), from,',
    theorem: ONE_SERVER,
    rule: 'ownAckIsDurable',
    module: 'OneServer.StepLeader',
    culprit: 'broadcast.ts onAck',
  },
]

const EFFECT_BUGS: readonly Bug[] = [
  {
    title: 'repeats a promise without waiting for the disk',
    file: 'discovery.ts',
    from: '  // DISC-4.4:',
    to: "  if (!isNew) return onLearnerPromiseStored(config, peer, { kind: 'StoringAcceptedEpoch', epoch, reported }) //",
    theorem: ONE_SERVER,
    rule: 'promiseBeforeAckEpoch',
    module: 'OneServer.StepLearner',
    culprit: 'discovery.ts onLeaderInfo',
  },
  {
    title: 'writes the epoch before the snapshot (ZOOKEEPER-4643)',
    file: 'synchronization.ts',
    from: "const { state, effects } = persist(learner, { kind: 'Snapshot', zxid: snapshot, entries }, 'HistoryStored')",
    to: `const first = persist({ ...learner, currentEpoch: sent.epoch }, { kind: 'CurrentEpoch', epoch: sent.epoch })
  const second = persist(first.state, { kind: 'Snapshot', zxid: snapshot, entries }, 'EpochStored')
  const { state } = second
  const effects = [...first.effects, ...second.effects]`,
    theorem: ONE_SERVER,
    rule: 'noSyncAfterEpoch',
    module: 'OneServer.StepLearner',
    culprit: 'synchronization.ts onNewLeader',
  },
  {
    title: 'acknowledges an empty DIFF without writing the epoch',
    file: 'synchronization.ts',
    from: 'return onHistoryStored(offered, sent.epoch)',
    to: 'return onLearnerEpochStored(config, offered, acknowledging)',
    theorem: ONE_SERVER,
    rule: 'epochBeforeAck',
    module: 'OneServer.StepLearner',
    culprit: 'synchronization.ts onNewLeader',
  },
  {
    title: 'delivers an entry twice',
    file: 'broadcast.ts',
    from: "effects, ['BCAST-6', 'BCAST-7'])",
    to: "[...effects, ...effects], ['BCAST-6', 'BCAST-7'])",
    theorem: ONE_SERVER,
    rule: 'deliveryInOrder',
    module: 'OneServer.StepLearner',
    culprit: 'broadcast.ts deliverUpTo',
  },
  {
    title: 'truncates only in memory',
    file: 'synchronization.ts',
    from: "persist(withPhase(learner, Batches.afterHistory(phase.epoch, history)), { kind: 'Truncate', zxid: point })",
    to: 'stay(withPhase(learner, Batches.afterHistory(phase.epoch, history)))',
    theorem: ONE_SERVER,
    rule: 'changesAreWritten',
    goal: 'historyIsWritten',
    module: 'OneServer.StepLearner',
    culprit: 'synchronization.ts onTrunc',
  },
]

/** Bugs with which a server claims a promise or a history that it does not have. */
const CLAIM_BUGS: readonly Bug[] = [
  {
    title: 'adopts the epoch without its only committed entry (ZOOKEEPER-4643)',
    file: 'synchronization.ts',
    from: 'entries.length === 0',
    to: 'entries.length <= 1',
    theorem: ONE_SERVER,
    rule: 'batchBeforeEpoch',
    module: 'OneServer.StepLearner',
    culprit: 'synchronization.ts onNewLeader',
  },
  {
    title: 'forgets a COMMIT of its sync batch',
    file: 'learner/batch.ts',
    from: '{ ...phase, batch: { ...phase.batch, committedZxid } }',
    to: 'phase',
    theorem: 'Source.commitIsRecorded',
    module: 'OneServer.FunctionProofs',
    culprit: 'learner/batch.ts commit',
  },
  {
    title: 'reports a repeated promise as a new one',
    file: 'discovery.ts',
    from: 'isNew ? voteForSelf(peer).peerEpoch : Zxids.REPEATED_PROMISE',
    to: 'voteForSelf(peer).peerEpoch',
    theorem: ONE_SERVER,
    rule: 'promiseCountsOnce',
    goal: 'promiseIsNew',
    module: 'OneServer.StepLearner',
    culprit: 'discovery.ts onLeaderInfo',
  },
  {
    title: 'reports the epoch of its last zxid as its currentEpoch',
    file: 'election/incomplete.ts',
    from: 'peerEpoch: currentEpoch }',
    to: 'peerEpoch: Math.min(currentEpoch, zxid.epoch) }',
    theorem: ONE_SERVER,
    rule: 'ackEpochIsTruthful',
    goal: 'reportIsTruthful',
    module: 'OneServer.StepLearner',
    culprit: 'discovery.ts onLeaderInfo',
  },
]

/** The bugs of the full run. A build takes minutes, so bugs that break different goals share one. */
export const BUILDS: readonly (readonly [title: string, bugs: readonly Bug[]])[] = [
  ['a bug in vote.ts', [VOTE_BUG]],
  ['a bug in step.ts', [TOKEN_BUG]],
  ['bugs in the guards of handlers', GUARD_BUGS],
  ['bugs in the effects of handlers', EFFECT_BUGS],
  ['bugs in what a server claims', CLAIM_BUGS],
  ['bugs in the rules for lost disks', LOST_DISK_BUGS],
]

/** Changes of handlers that are harmless together, keyed by what they do. */
export const REFACTORINGS: Readonly<Record<string, Edit>> = {
  'renames a local': { file: 'discovery.ts', from: 'const reply =', to: 'const ackEpoch =' },
  'renames its use': { file: 'discovery.ts', from: '[reply]', to: '[ackEpoch]' },
  'extracts a function': {
    file: 'broadcast.ts',
    from: `  // BCAST-2.3
`,
    to: `  return accept(config, peer, entry)
}

const accept = <T>(config: CoreConfig, peer: LearnerPeer<T>, entry: Entry<T>): Outcome<T, Learning<T>> => {
`,
  },
  'inlines a function': {
    file: 'synchronization.ts',
    from: 'return onHistoryStored(offered, sent.epoch)',
    to: 'return adoptEpoch(offered, sent.epoch)',
  },
  'swaps two independent guards': {
    file: 'broadcast.ts',
    from: `    stage.kind !== 'Synced' ||
    phase.kind !== 'Broadcasting' ||`,
    to: `    phase.kind !== 'Broadcasting' ||
    stage.kind !== 'Synced' ||`,
  },
  'splits a guard': {
    file: 'synchronization.ts',
    from: ' || phase.batch.entries.length >= config.limits.learnerInbox)',
    to: `) return abandon(peer, ['SYNC-11'])
  if (phase.batch.entries.length >= config.limits.learnerInbox)`,
  },
  'builds a list in another way': {
    file: 'leader/liveness.ts',
    from: `flatMap((learner): readonly Effect<T>[] =>
    isInForwardingSet(learner) ? [send(learner.id, { type: 'PING', zxid: phase.lastProposed })] : [],
  )`,
    to: "filter(isInForwardingSet).map(({ id }): Effect<T> => send(id, { type: 'PING', zxid: phase.lastProposed }))",
  },
  'turns an early return into a conditional': {
    file: 'synchronization.ts',
    from: `  if (phase.kind !== 'AwaitingSync') return abandon(peer, ['SYNC-1'])
  return stay(withPhase(peer, Batches.afterHistory(phase.epoch, peer.history)), ['SYNC-4'])`,
    to: `  return phase.kind === 'AwaitingSync'
    ? stay(withPhase(peer, Batches.afterHistory(phase.epoch, peer.history)), ['SYNC-4'])
    : abandon(peer, ['SYNC-1'])`,
  },
}
