/** Edits of src/core: bugs that must break a theorem about the source, and refactorings that must not. */
import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { isLeft } from 'fp-ts/lib/Either.js'
import { build } from 'rolldown'
import { expect } from 'vitest'
import type { Files } from '../../../proofs/source/lake.js'
import { filesOf, ROOTS } from '../../../proofs/source/project.js'
import type { Definition } from '../../../proofs/source/translator/translate.js'
import { loadCore, translate } from '../../../proofs/source/translator/translate.js'
import { temporaryDirectory } from '../../support/ensemble.js'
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

/** Loads a module of the checkout, and with it the simulator and the server, on top of the edited files. */
export const loadEdited = async <Module>(module: string, files: ReadonlyMap<string, string>): Promise<Module> => {
  const file = join(temporaryDirectory(), 'edited.mjs')
  await build({
    input: join(ROOT, module),
    platform: 'node',
    plugins: [{ name: 'edits', load: (id) => files.get(relative(ROOT, id)) }],
    output: { file },
  })
  // The bundle has the exports of its input.
  return (await import(pathToFileURL(file).href)) as Module
}

/** Returns the translation of the source, on top of the edited files. */
export const translationOf = (files: ReadonlyMap<string, string>): readonly Definition[] => {
  const translation = translate(loadCore(ROOT, files), ROOTS)
  if (isLeft(translation)) throw new Error(translation.left.reason)
  return translation.right
}

/** Returns the Lean project for the edited core. */
export const projectAfter = (edits: readonly Edit[]): Files => filesOf(ROOT, translationOf(applied(edits)))

export interface Bug extends Edit {
  readonly title: string
  /** The module whose proof must fail. The test builds no later module. */
  readonly module: string
  /** The TypeScript function that the failure must name, in the form `file name`. */
  readonly culprit: string
  /** The lemma that must fail. It distinguishes bugs that have the same culprit. */
  readonly lemma?: string
}

/** These bugs matter only after a lost disk. Each breaks a different lemma, so one build shows them all. */
export const LOST_DISK_BUGS: readonly Bug[] = [
  {
    title: 'has no fence',
    file: 'rules.ts',
    from: 'Zxids.equals(reported, Zxids.UNTRUSTED)',
    to: 'Zxids.isBefore(reported, Zxids.UNTRUSTED)',
    module: 'Ensemble.Handlers.Leader.Synchronization',
    culprit: 'synchronization.ts synchronize',
  },
  {
    title: 'counts an entry that was in flight as fresh',
    file: 'leader/fence.ts',
    from: '? lastZxid(history) :',
    to: '? (lastZxid(history).counter > 1 ? committedZxid(history) : lastZxid(history)) :',
    module: 'Ensemble.Handlers.Leader.Synchronization',
    culprit: 'synchronization.ts tryPassFence',
  },
  {
    title: 'reports an empty log as trusted',
    file: 'discovery.ts',
    from: 'lastZxid(peer.history) : Zxids.UNTRUSTED',
    to: 'lastZxid(peer.history) : lastZxid(peer.history)',
    module: 'Ensemble.Handlers.Learner.Discovery',
    culprit: 'discovery.ts onLearnerPromiseStored',
  },
  {
    title: 'leads its former followers',
    file: 'election/join.ts',
    from: 'vote.leader === peer.self && !canSupport',
    to: 'round !== peer.round && vote.leader === peer.self && !canSupport',
    module: 'Ensemble.Handlers.Election',
    culprit: 'election/join.ts onDecidedPeer',
  },
]

/**
 * Each bug makes one guard always true, and breaks a different lemma. test/core/joiners.test.ts shows that each of them
 * lets servers commit conflicting writes.
 */
export const RECONFIGURATION_BUGS: readonly Bug[] = [
  {
    title: 'changes several voters at once',
    file: 'rules.ts',
    from: "'RECFG-1.overlap': overlap",
    to: "'RECFG-1.overlap': (old: QuorumSystem, next: QuorumSystem): boolean => overlap(old, next) || true",
    module: 'Ensemble.Handlers.Leader.Proposals',
    culprit: 'reconfiguration.ts canReconfigure',
    lemma: 'canReconfigure_overlap',
  },
  {
    title: 'starts a change while another is pending',
    file: 'rules.ts',
    from: 'Zxids.equals(committed, lastSeen)',
    to: 'Zxids.equals(committed, lastSeen) || true',
    module: 'Ensemble.Handlers.Leader.Proposals',
    culprit: 'reconfiguration.ts canReconfigure',
    lemma: 'canReconfigure_single',
  },
  {
    title: 'founds an ensemble with servers that list other voters',
    file: 'rules.ts',
    from: "'RECFG-9.sameVoters': areSame",
    to: "'RECFG-9.sameVoters': (other: QuorumSystem, own: QuorumSystem): boolean => areSame(other, own) || true",
    module: 'Ensemble.Handlers.Abstention',
    culprit: 'election/incomplete.ts detectFirstStart',
  },
  {
    title: 'proposes a transaction before it has logged the voters',
    file: 'rules.ts',
    from: 'version.counter > 0',
    to: 'version.counter > 0 || true',
    module: 'Ensemble.Handlers.Leader.Proposals',
    culprit: 'broadcast.ts onSubmitted',
  },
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
