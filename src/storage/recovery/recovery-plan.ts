/** Turns the facts of a directory into the state that the server starts with, and the writes that make it durable. */
import { type Either, left, right } from 'fp-ts/lib/Either.js'
import type { DurableState, Loss } from '../../core/effect.js'
import { fromArray } from '../../core/sequence.js'
import type { Epoch, Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { epochLimits } from '../../server/peers/claims.js'
import type { Database } from '../../service/database.js'
import type { Transaction } from '../../service/transaction.js'
import { EPOCH_FILES, type Epochs, withPromise } from '../superblock/epoch-files.js'
import type { Refusal } from '../error.js'
import type { NamedFile } from '../files/names.js'
import {
  canBeNew,
  caseOf,
  describeCase,
  isBlank,
  isFromZooKeeper,
  isOwn,
  mayHaveBeenIdle,
  type RecoveryLabel,
  startMembers,
  type StartMode,
} from './recovery-cases.js'
import type { Facts } from './recovery-facts.js'
import { BLANK, type Superblock } from '../superblock/superblock.js'
import { historyAt, NO_SNAPSHOT, type VerifiedHistory } from './verified-history.js'

export interface Recovered extends Pick<VerifiedHistory, 'applied' | 'appliedBytes'>, Pick<Facts, 'damage'> {
  readonly label: RecoveryLabel
  /** What has happened to the directory, as a sentence. */
  readonly situation: string
  readonly durable: DurableState<Transaction>
  /** The state at `durable.base`. The later records in `durable.entries` have not been applied. */
  readonly database: Database
  /** The content of the superblock after recovery. A damaged server may not have written it yet. */
  readonly superblock: Superblock
  /** The zxid of the loaded snapshot. The log has no gaps after it. */
  readonly snapshotZxid: Zxid
  /** True if the loaded snapshot is not marked, so the loss of the superblock would go unnoticed. */
  readonly needsSnapshot: boolean
  /** Newer snapshots that could not be loaded. */
  readonly unusable: readonly NamedFile[]
}

/** A durable change to the directory. */
export type Write =
  | { readonly kind: 'Purge' }
  | { readonly kind: 'Superblock'; readonly content: Superblock }
  | { readonly kind: 'Epoch'; readonly name: keyof Epochs; readonly epoch: Epoch }
  /** Writes the empty state as a snapshot, as ZooKeeper does in a new directory. */
  | { readonly kind: 'FirstSnapshot' }
  | { readonly kind: 'RepairTails' }

/** Decides how the server starts. A crash after any of the writes leads to the same outcome at the next start. */
export const planRecovery = (facts: Facts): Either<Refusal, readonly [Recovered, readonly Write[]]> => {
  const { damage, dataDirectory, snapshot, unusable } = facts
  const found = caseOf(facts)
  const { label } = found
  const situation = describeCase(found, facts)
  if (found.outcome === 'Refused')
    return left({ kind: 'Refused', label, path: dataDirectory, reason: `${situation} ${found.explain(facts)}` })
  const { history, loss, superblock, writes } = PLANS[found.outcome](facts)
  const { applied, appliedBytes, base, database, entries } = history
  const { acceptedEpoch, currentEpoch } = superblock
  const durable = { acceptedEpoch, currentEpoch, base, entries: fromArray(entries), loss }
  const files = {
    damage,
    snapshotZxid: snapshot?.base ?? Zxids.ZERO,
    needsSnapshot: snapshot?.isMarked === false,
    unusable,
  }
  return right([{ ...files, applied, appliedBytes, database, durable, label, situation, superblock }, writes])
}

interface Plan {
  readonly history: VerifiedHistory
  readonly loss?: Loss
  readonly superblock: Superblock
  readonly writes: readonly Write[]
}

const PLANS: Readonly<Record<StartMode, (facts: Facts) => Plan>> = {
  Complete: (facts) => keepFiles(facts, { ...superblockOf(facts), ...importedState(facts), standing: 'Complete' }),

  Empty: (facts) => ({ ...keepFiles(facts, superblockOf(facts)), loss: lossOfEmpty(facts) }),

  // RECV-15.2: the logs and snapshots stay as they are, because they may hold the last copy of a write.
  Damaged: (facts) => {
    const standing = facts.superblock.content.standing === 'Suspect' ? 'Suspect' : 'Damaged'
    const superblock = { ...superblockOf(facts), ...shownEpochs(facts), standing } as const
    // Only an epoch file may hold the higher promise, and further damage could lower it again.
    const { content, state } = facts.superblock
    const hasHigherPromise = state === 'valid' && superblock.acceptedEpoch > content.acceptedEpoch
    // Apache ZooKeeper's files are not damaged. Without a record, a server that has no id can still import them.
    const hasZooKeeperRun = isFromZooKeeper(facts) || mayHaveBeenIdle(facts)
    // Storage writes `superblock` before it changes any epoch or history, so the evidence lasts until the record exists.
    const canDefer = hasZooKeeperRun || (mayHaveHiddenFiles(facts) && !hasHigherPromise)
    const writes = canDefer ? [] : record(facts, superblock)
    return { history: historyAt(NO_SNAPSHOT), loss: { kind: 'Unknown' }, superblock, writes }
  },
}

const lossOfEmpty = (facts: Facts): Loss => {
  if (!isBlank(facts)) return { kind: 'Unknown' }
  if (!canBeNew(facts)) return { kind: 'Empty', firstStart: 'Never' }
  if (facts.isDeclared) return { kind: 'Empty', firstStart: 'Quorum' }
  return facts.autocreate ? { kind: 'Empty' } : { kind: 'Empty', firstStart: 'Never' }
}

/**
 * True if only a wrong setting or an unmounted dataLogDir may have caused the findings. They then last until the operator
 * corrects that, so their record can wait for the first promise.
 */
const mayHaveHiddenFiles = ({ hasLogs, history, snapshot, superblock: { content, state } }: Facts): boolean =>
  state === 'missing' ? snapshot?.isMarked !== true : !hasLogs && Zxids.isAfter(content.committed, history.last)

/** Returns the epochs of a damaged server. Even an unreadable log shows by its name that its epoch was promised. */
const shownEpochs = (facts: Facts): Epochs => withPromise(trustedEpochs(facts), facts.namedEpoch, epochLimits.catchUp)

/**
 * Returns the epochs that the files show, but an observer prefers its superblock. A flipped bit in an epoch file can
 * invent a promise, and no leader starts a new epoch for an observer (DISC-2). Rule 8 of the core's contract allows
 * that after a loss.
 */
const trustedEpochs = (facts: Facts): Epochs => {
  const { epochs, listed, superblock } = facts
  const isObserver = listed?.ensemble.members.some(({ id, role }) => id === listed.self && role === 'observer') === true
  return isObserver && isOwn(facts) && epochs.acceptedEpoch > superblock.content.acceptedEpoch
    ? superblock.content
    : epochs
}

/** Plans a start with the existing history. The purge frees space first. A marked snapshot must follow the superblock. */
const keepFiles = (facts: Facts, superblock: Superblock): Plan => ({
  history: facts.history,
  superblock,
  writes: [{ kind: 'Purge' }, ...record(facts, superblock), ...repair(facts)],
})

const repair = ({ snapshot }: Facts): readonly Write[] =>
  snapshot === undefined ? [{ kind: 'FirstSnapshot' }, { kind: 'RepairTails' }] : [{ kind: 'RepairTails' }]

/** Writes the superblock, and then those of ZooKeeper's epoch files that differ from it. */
const record = ({ epochs }: Facts, content: Superblock): readonly Write[] => [
  { kind: 'Superblock', content },
  ...EPOCH_FILES.filter((name) => epochs.files[name] !== content[name]).map(
    (name) => ({ kind: 'Epoch', name, epoch: content[name] }) as const,
  ),
]

/** Returns this server's superblock, with the ids of zoo.cfg and the epochs that the files show. */
const superblockOf = (facts: Facts): Superblock => {
  const { epochs, history, listed, mismatch, snapshot } = facts
  const content = isOwn(facts) ? facts.superblock.content : BLANK
  return {
    ...content,
    ...(listed && { identity: { ensemble: listed.ensembleId, server: listed.standalone ? undefined : listed.self } }),
    ...(listed?.standalone === true && { configuration: undefined }),
    acceptedEpoch: epochs.acceptedEpoch,
    currentEpoch: epochs.currentEpoch,
    snapshotLimit: content.snapshotLimit ?? snapshot?.base ?? Zxids.ZERO,
    differsAt: mismatch === undefined && history.damage.length === 0 ? undefined : content.differsAt,
  }
}

/** Returns what an import of ZooKeeper's files changes in the superblock. Otherwise new members wait for an adoption. */
const importedState = (facts: Facts): Partial<Superblock> => {
  const { isContinued, listed, snapshot, superblock } = facts
  if (superblock.state !== 'missing' && !isContinued) return {}
  const configuration = listed?.standalone === false ? startMembers(facts, listed) : undefined
  return { adopted: undefined, configuration, leaseTerms: undefined, snapshotLimit: snapshot?.base ?? Zxids.ZERO }
}
