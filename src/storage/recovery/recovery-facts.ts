/** Reads a data directory into facts, and checks its files against each other (RECV-15.1). */
import * as path from 'node:path'
import type { Limits } from '../../configuration/limits.js'
import type { Listed } from '../../configuration/membership.js'
import type { Epoch, Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { digestOf } from '../../service/database.js'
import { type Directories, discardUnfinished, finishInstall } from '../history/cleaning.js'
import { findEarlierLoss } from './earlier-files.js'
import { type FoundEpochs, hasAdoptedLaterEpoch, readEpochs } from '../superblock/epoch-files.js'
import { StorageFailure } from '../error.js'
import { filesOf, INITIALIZE, SUPERBLOCK } from '../files/names.js'
import { isSnapshotName, listSnapshots } from '../snapshots/snapshots.js'
import type { FoundSuperblock, Superblock } from '../superblock/superblock.js'
import {
  findDigestMismatch,
  type FoundSnapshot,
  historyAt,
  newestSnapshot,
  NO_SNAPSHOT,
  replayHistory,
  treeInSlices,
  type VerifiedHistory,
} from './verified-history.js'

export interface RecoveryOptions {
  /** Undefined for a tool that has no zoo.cfg. Recovery then assumes that the directory matches that file. */
  readonly listed: Listed | undefined
  /** True for a backup, which starts no server. */
  readonly isBackup?: boolean
  /** `db.autocreate`: an empty directory may take part in a first start. */
  readonly autocreate: boolean
  /** `snapshot.trust.empty`: accepts a log without a snapshot, as written by ZooKeeper before 3.5. */
  readonly trustsEmpty?: boolean
  /** True if this server alone is a quorum, so its whole log is committed. */
  readonly decidesAlone: boolean
  /** If false, a power cut may lose the records after the recorded commit. Defaults to true. */
  readonly forceSync?: boolean
}

export interface Facts extends FoundSnapshot, Pick<RecoveryOptions, 'autocreate' | 'listed'> {
  readonly dataDirectory: string
  readonly superblock: FoundSuperblock
  /** True if the file `initialize` exists. */
  readonly isDeclared: boolean
  /** True if Apache ZooKeeper has continued the history since the superblock was written. */
  readonly isContinued: boolean
  /** True if Apache ZooKeeper has adopted a later epoch, but only the epoch files show that. They then count as damage. */
  readonly hasUnloggedEpoch: boolean
  /** True if the directory has neither snapshots nor logs. */
  readonly isEmpty: boolean
  readonly hasLogs: boolean
  /** The readable history. Its damage includes every contradiction with the superblock and the snapshots. */
  readonly history: VerifiedHistory
  /** The zxid at which the history contradicts its digest, if it does. */
  readonly mismatch: Zxid | undefined
  readonly epochs: FoundEpochs
  /** The highest epoch in the name of a log or snapshot. */
  readonly namedEpoch: Epoch
  /** One line per finding in any file, with the file and the reason. */
  readonly damage: readonly string[]
}

/**
 * Completes or discards any interrupted replacement of files, and reads and verifies the rest (RECV-15). Rejects with a
 * StorageFailure.
 */
export const readFacts = async (
  directories: Directories,
  superblock: FoundSuperblock,
  options: RecoveryOptions,
): Promise<Facts> => {
  const { fileSystem, dataDirectory, directory, compression = 'none' } = directories
  const { content } = superblock
  await refuseMisplaced(directories)
  // RECV-10.1: the replaced files of an incomplete server may be the last copy of a commit.
  await discardUnfinished(directories)
  await finishInstall(directories, content.standing === 'Complete' ? 'KeepLatest' : 'Keep', compression)
  const logs = filesOf('log', await fileSystem.list(directory))
  const names = await fileSystem.list(dataDirectory)
  const files = [...listSnapshots(names), ...logs]
  const isEmpty = files.length === 0
  // RECV-10.2
  const found = await newestSnapshot(directories)
  // RECV-10.3
  const readable = isEmpty ? historyAt(NO_SNAPSHOT) : await readHistory(directories, found, superblock, options)
  const isContinued = showsContinuation(content, found, readable)
  // RECV-10.4
  const epochs = await readEpochs(directories, superblock, readable.last, isContinued)
  const hasUnloggedEpoch = content.standing === 'Complete' && !isContinued && hasAdoptedLaterEpoch(epochs, content)
  const hasZooKeeperRun = isContinued || hasUnloggedEpoch
  const { limits } = directories.host
  const mismatch = await findDigestMismatch(readable, limits)
  const wrong =
    findWrongTree(content, mismatch) ??
    (options.isBackup === true ? undefined : await findForeignFiles(content, found, readable, hasZooKeeperRun, limits))
  const missing =
    // A later leader may have truncated the history that this server had adopted.
    findMissingEnd(hasZooKeeperRun ? { ...content, adopted: undefined } : content, found, readable.last) ??
    (isEmpty && epochs.currentEpoch > 0 ? 'the server has adopted an epoch, but has no snapshot or log' : undefined)
  const earlierLoss =
    superblock.state === 'missing' ? await findEarlierLoss(directories, names, readable.last) : undefined
  const located = (...reasons: readonly (string | undefined)[]): readonly string[] =>
    reasons.flatMap((reason) => (reason === undefined ? [] : `${dataDirectory}: ${reason}`))
  const history = { ...readable, damage: [...readable.damage, ...located(wrong, missing)] }
  return {
    ...found,
    autocreate: options.autocreate,
    listed: options.listed,
    dataDirectory,
    superblock,
    isDeclared: (await findDeclarations(directories)).length > 0,
    isContinued,
    hasUnloggedEpoch,
    isEmpty,
    hasLogs: logs.length > 0,
    history,
    mismatch,
    epochs,
    namedEpoch: files.reduce((highest, { zxid }) => Math.max(highest, zxid.epoch), 0),
    damage: [...history.damage, ...located(findLostSuperblock(superblock, found), earlierLoss, epochs.damage)],
  }
}

/** Rejects if the two directories differ and a log is among the snapshots, or a snapshot is among the logs. */
const refuseMisplaced = async ({ fileSystem, dataDirectory, directory }: Directories): Promise<void> => {
  if (dataDirectory === directory) return
  const logs = filesOf('log', await fileSystem.list(dataDirectory)).map((file) => path.join(dataDirectory, file.name))
  const names = await fileSystem.list(directory)
  const snapshots = names.filter(isSnapshotName).map((name) => path.join(directory, name))
  const [misplaced] = [...logs, ...snapshots]
  if (misplaced !== undefined) throw new StorageFailure({ kind: 'MisplacedFile', path: misplaced })
}

/**
 * Returns the directories with a file `initialize`. ZooKeeper reads it in dataLogDir, but its script puts it in
 * dataDir.
 */
export const findDeclarations = async ({ fileSystem, dataDirectory, directory }: Directories): Promise<string[]> => {
  const found: string[] = []
  for (const location of new Set([path.dirname(directory), path.dirname(dataDirectory)]))
    if ((await fileSystem.list(location)).includes(INITIALIZE)) found.push(location)
  return found
}

const LAST_ZXID = Zxids.zxid(Zxids.MAX_EPOCH, Zxids.MAX_COUNTER)

/** Replays the logs. Without a snapshot, nothing shows that they start at the first transaction. */
const readHistory = async (
  directories: Directories,
  { snapshot, unusable }: FoundSnapshot,
  { content, state }: FoundSuperblock,
  { decidesAlone, forceSync = true, isBackup = false, trustsEmpty = false }: RecoveryOptions,
): Promise<VerifiedHistory> => {
  const { dataDirectory, log } = directories
  // A server starts only with transactions that have been delivered (rule 1 of the core's contract). Imported files
  // have no record of that, and a backup starts no server, so neither keeps the whole log in memory. replay-window.ts
  // makes one more exception, for a lone server's very long tail.
  const committed = decidesAlone && (isBackup || snapshot?.isMarked !== true) ? LAST_ZXID : content.committed
  const unsynced = forceSync ? 'Batch' : 'Tail'
  const replay = { committed, decidesAlone, tear: state === 'valid' && !isBackup ? unsynced : 'Record' } as const
  if (snapshot !== undefined) {
    const history = await replayHistory(directories, snapshot, replay)
    // After Apache ZooKeeper has run, the recorded commit no longer shows where the last write began. So only the last
    // record may be torn.
    const needsStrictReplay =
      history.ends.at(-1)?.end.kind === 'Torn' && showsContinuation(content, { snapshot, unusable }, history)
    return needsStrictReplay ? replayHistory(directories, snapshot, { ...replay, tear: 'Record' }) : history
  }
  if (trustsEmpty && unusable.length === 0) {
    const text = `${dataDirectory} has no snapshot. Recovering from the log because snapshot.trust.empty is set`
    log('warn', `${text}. Remove that key from zoo.cfg now`, 'snapshot.missing')
    return replayHistory(directories, NO_SNAPSHOT, replay)
  }
  const hint =
    unusable.length > 0 || state !== 'missing'
      ? ''
      : '. For data from ZooKeeper before 3.5, start once with snapshot.trust.empty=true'
  return { ...historyAt(NO_SNAPSHOT), damage: [`${dataDirectory}: no valid snapshot${hint}`] }
}

/**
 * Returns why the tree may be wrong. After `data.differs`, a mismatch may be the fault of the leader's digests (SM-5).
 */
const findWrongTree = ({ differsAt, standing }: Superblock, mismatch: Zxid | undefined): string | undefined => {
  if (standing === 'Suspect') return 'the history is marked as suspect'
  if (mismatch === undefined || differsAt !== undefined) return undefined
  return `the state does not match the digest of transaction ${Zxids.show(mismatch)}, so a log may be missing`
}

const isSnapshotUnrecorded = ({ snapshotLimit }: Superblock, { snapshot }: FoundSnapshot): boolean =>
  snapshot !== undefined && snapshotLimit !== undefined && Zxids.isAfter(snapshot.base, snapshotLimit)

/**
 * True if Apache ZooKeeper has continued the history: it has logged a later epoch, or written a later snapshot. Only
 * checksummed data counts, because a flipped bit can raise an epoch file or the name of a snapshot.
 */
const showsContinuation = (
  content: Superblock,
  found: FoundSnapshot,
  { last, reachesBase }: VerifiedHistory,
): boolean =>
  content.standing === 'Complete' &&
  reachesBase &&
  (last.epoch > content.acceptedEpoch || (found.snapshot?.isMarked === false && isSnapshotUnrecorded(content, found)))

/** Finds logs and snapshots that agree with each other, but are not those that the superblock records. */
const findForeignFiles = async (
  content: Superblock,
  found: FoundSnapshot,
  history: VerifiedHistory,
  hasZooKeeperRun: boolean,
  limits: Limits,
): Promise<string | undefined> => {
  const { committed, digest } = content
  if (isSnapshotUnrecorded(content, found) && (found.snapshot?.isMarked === true || !hasZooKeeperRun))
    return 'this server has not written the newest snapshot'
  const isComparable = !Zxids.isAfter(history.base, committed) && !Zxids.isAfter(committed, history.last)
  if (digest === undefined || !isComparable) return undefined
  if (digestOf(await treeInSlices(history, committed, limits)).toString(16) === digest) return undefined
  return `the tree at ${Zxids.show(committed)} is not the one that the ${SUPERBLOCK} records`
}

/**
 * Describes a history that ends before a zxid in the superblock or in a snapshot. The name of an unreadable one counts.
 */
const findMissingEnd = (
  { adopted = Zxids.ZERO, committed }: Superblock,
  found: FoundSnapshot,
  last: Zxid,
): string | undefined => {
  const applied = found.unusable.map(({ zxid }) => zxid).reduce(Zxids.max, found.snapshot?.end ?? Zxids.ZERO)
  const recorded = Zxids.max(adopted, committed)
  const known = Zxids.max(applied, recorded)
  if (!Zxids.isAfter(known, last)) return undefined
  const witness = Zxids.equals(known, recorded) ? `the ${SUPERBLOCK}` : 'a snapshot'
  return `${witness} shows that the server reached ${Zxids.show(known)}, but the history ends at ${Zxids.show(last)}`
}

const findLostSuperblock = ({ state }: FoundSuperblock, { snapshot }: FoundSnapshot): string | undefined => {
  if (state === 'invalid') return `the ${SUPERBLOCK} is corrupt`
  return state === 'missing' && snapshot?.isMarked === true ? `the ${SUPERBLOCK} is missing` : undefined
}

/** Describes a snapshot that no log reaches. Either the logs are elsewhere, or nothing was logged after a SNAP. */
export const findAbsentLog = (directory: string, { damage, history, snapshot }: Facts): string | undefined =>
  history.reachesBase || damage.length > 0 || snapshot === undefined
    ? undefined
    : `${directory}: no transaction log continues from snapshot ${Zxids.show(snapshot.base)}, so later writes may be missing`
