/**
 * Recovers a server's state from its data directory (RECV-10…12, RECV-15).
 *
 * Damage never stops recovery. It returns the history that the files prove, and records that this history is
 * incomplete. The damaged logs and snapshots stay in place until the server receives or confirms a complete history.
 */
import * as path from 'node:path'
import type { Configuration, ServerId } from '../../core/configuration.js'
import type { DurableState, Loss } from '../../core/effect.js'
import { indexAfter } from '../../core/history.js'
import { fromArray, last as lastOf, slice, toArray } from '../../core/sequence.js'
import type { Epoch, Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { apply } from '../../service/apply.js'
import { type Database, digestOf } from '../../service/database.js'
import type { Transaction } from '../../service/transaction.js'
import { type Directories, discardUnfinished, finishInstall, installSnapshot, purge, setAside } from './cleaning.js'
import { isSuperseded, recoverEpochs, type RecoveredEpochs, writeEpoch } from './epoch-files.js'
import { StorageFailure } from './error.js'
import { removeDurably } from './file-operations.js'
import { lastLoggedZxid } from './logs.js'
import { CURRENT_EPOCH, fileName, filesOf, INITIALIZE, type NamedFile, SUPERBLOCK } from './names.js'
import { isSnapshotName, renameToSnapshot, writeSnapshot } from './snapshots.js'
import {
  type FoundSuperblock,
  type Identity,
  OLD_FILES,
  type RecordedLoss,
  recoverSuperblock,
  type Superblock,
  SuperblockWriter,
} from './superblock.js'
import {
  findDigestMismatch,
  type FoundSnapshot,
  historyAt,
  newestSnapshot,
  NO_SNAPSHOT,
  replayHistory,
  type VerifiedHistory,
} from './verified-history.js'

export interface Recovered {
  readonly durable: DurableState<Transaction>
  /** The state at `durable.base`. The later records in `durable.entries` have not been applied. */
  readonly database: Database
  readonly found: FoundDirectory
  /** The content of the superblock after recovery. */
  readonly superblock: Superblock
  /** The number of log records applied on top of the snapshot to reach `durable.base`, and their size. */
  readonly applied: number
  readonly appliedBytes: number
  /** The zxid of the loaded snapshot. The log has no gaps after it. */
  readonly snapshotZxid: Zxid
  /** True if the loaded snapshot is not marked, so the loss of the superblock would go unnoticed. */
  readonly needsSnapshot: boolean
  /** Newer snapshots that could not be loaded. */
  readonly unusable: readonly NamedFile[]
  /** One line per finding, with the file and the reason. */
  readonly damage: readonly string[]
  /** True if the logs and snapshots do not hold exactly `durable`. Call `rewriteHistory` before extending them. */
  readonly needsRewrite: boolean
  readonly absentLog: AbsentLog | undefined
}

/**
 * No log extends up to the snapshot's zxid. Either the logs are elsewhere, or the server has logged nothing since it
 * received the snapshot. `isNoted` is true if the committed zxid matches the snapshot, which suggests the latter.
 */
export interface AbsentLog {
  readonly snapshot: Zxid
  readonly isNoted: boolean
}

/** The last membership. It distinguishes a standalone server from a member whose zoo.cfg has lost its server lines. */
export type LastEnsemble =
  | { readonly kind: 'Alone' }
  | { readonly kind: 'Ensemble'; readonly configuration: Configuration }

/** The state of the directory before recovery. */
export interface FoundDirectory {
  /** `EmptyInitialized` means that the directory had no history but contained the `initialize` file. */
  readonly state: 'History' | 'EmptyInitialized' | 'Empty'
  /** The file `initialize` was present, with or without a history. */
  readonly isInitialized: boolean
  /** The stored acceptedEpoch, or 0 if the file was missing. A standalone ZooKeeper server never writes that file. */
  readonly acceptedEpoch: Epoch
  readonly lastEnsemble: LastEnsemble | undefined
}

export interface RecoveryOptions {
  /** The server that will use the directory. Undefined for a tool that only reads it. */
  readonly self?: ServerId
  /** If false, an empty directory without an `initialize` file has lost data, instead of possibly being new. */
  readonly autocreate: boolean
  /** Accepts a log without a snapshot as a complete history, as written by ZooKeeper before 3.5. */
  readonly trustsEmpty?: boolean
  /** True if this server alone is a quorum, so its whole log is committed. */
  readonly decidesAlone: boolean
  /** If false, the operator accepts that a crash loses the end of the log. Defaults to true. */
  readonly forceSync?: boolean
  /** Returns a history that may be wrong, instead of none. The finding still counts as damage. */
  readonly keepsSuspect?: boolean
  /** The number of snapshots to keep when purging. Undefined disables purging. */
  readonly retain?: number | undefined
}

/** Recovers the state and makes it durable before returning it (RECV-10). Rejects with a StorageFailure on I/O errors. */
export const recover = async (directories: Directories, options: RecoveryOptions): Promise<Recovered> => {
  // RECV-10.1
  const found = await prepareDirectories(directories)
  const initialized = await findInitializeFiles(directories)
  const isInitialized = initialized.length > 0
  // RECV-10.2, RECV-10.3, RECV-10.4
  const findings = await inspect(directories, found, {
    ...options,
    keepsSuspect: isInitialized || !!options.keepsSuspect,
  })
  const inspected = recoveredOf(directories, findings, isInitialized, options)
  const writer = new SuperblockWriter(directories, found.content, found.state === 'valid')
  await store(directories, writer, findings, inspected, options)
  const recovered = isInitialized ? await acceptLoss(directories, writer, findings, inspected) : inspected
  // The entries of the directories may exist only in the page cache (RECV-12).
  await directories.fileSystem.syncDirectory(directories.dataDirectory)
  await directories.fileSystem.syncDirectory(directories.directory)
  // A leftover `initialize` file would hide a later data loss.
  for (const location of initialized) await removeDurably(directories.fileSystem, location, INITIALIZE)
  return recovered
}

/** Creates and checks the directories, and reads the superblock. Completes or discards any interrupted operation. */
const prepareDirectories = async (directories: Directories): Promise<FoundSuperblock> => {
  const { fileSystem, dataDirectory, directory } = directories
  await fileSystem.makeDirectory(dataDirectory)
  await fileSystem.makeDirectory(directory)
  await refuseMisplaced(directories)
  await discardUnfinished(directories)
  const found = await recoverSuperblock(directories)
  // The replaced files may be the last copy of a commit, unless the superblock shows that nothing was lost.
  const isComplete = found.state === 'valid' && found.content.loss === undefined
  // An unreadable snapshot gets its final name too, so that `inspect` reports it as damage.
  await finishInstall(directories, isComplete ? 'KeepLatest' : 'Keep', directories.compression ?? 'none')
  return found
}

/** Rejects if the two directories differ and a log is among the snapshots, or a snapshot is among the logs. */
const refuseMisplaced = async (directories: Directories): Promise<void> => {
  const { fileSystem, dataDirectory, directory } = directories
  if (dataDirectory === directory) return
  const logs = filesOf('log', await fileSystem.list(dataDirectory)).map((file) => path.join(dataDirectory, file.name))
  const names = await fileSystem.list(directory)
  const snapshots = names.filter(isSnapshotName).map((name) => path.join(directory, name))
  const [misplaced] = [...logs, ...snapshots]
  if (misplaced !== undefined) throw new StorageFailure({ kind: 'MisplacedFile', path: misplaced })
}

/**
 * Returns the directories that contain the file `initialize`, by which the operator declares their history complete.
 * ZooKeeper's server reads the file from dataLogDir, while its setup script creates it in dataDir.
 */
const findInitializeFiles = async ({ fileSystem, dataDirectory, directory }: Directories): Promise<string[]> => {
  const found: string[] = []
  for (const location of new Set([path.dirname(directory), path.dirname(dataDirectory)]))
    if ((await fileSystem.list(location)).includes(INITIALIZE)) found.push(location)
  return found
}

// --- Reading

/** The content of all files that recovery reads. */
interface Findings extends FoundSnapshot {
  readonly history: VerifiedHistory
  /** True if the directory has neither snapshots nor logs. */
  readonly isEmpty: boolean
  /** The zxid at which the history contradicts its digest, if it does. */
  readonly mismatch: Zxid | undefined
  /** True if the readable history may be wrong, and not only short. */
  readonly isSuspect: boolean
  readonly epochs: RecoveredEpochs
  readonly superblock: FoundSuperblock
}

/** Reads every file and checks it against the others (RECV-15.1). */
const inspect = async (
  directories: Directories,
  stored: FoundSuperblock,
  options: RecoveryOptions,
): Promise<Findings> => {
  const found = await newestSnapshot(directories)
  const isEmpty = found.snapshot === undefined && found.unusable.length === 0 && !(await hasLogs(directories))
  const { committed } = stored.content
  const readable = isEmpty ? historyAt(NO_SNAPSHOT) : await readHistory(directories, found, committed, options)
  const epochs = await recoverEpochs(directories, stored, readable.last.epoch)
  // Apache ZooKeeper writes a snapshot at startup, even if it then joins the same epoch. The logs lead to that snapshot.
  const isContinued = isUnexpected(found, stored) && found.snapshot?.isMarked === false && readable.reachesBase
  const isLater = isSuperseded(stored, readable.last.epoch)
  const superblock = isContinued || isLater ? asImported(directories, stored, isLater) : stored
  const mismatch = findDigestMismatch(readable)
  const files = { ...found, isEmpty, superblock, epochs }
  const suspect =
    (await findSuspectHistory(directories, readable, mismatch, files)) ??
    // A tool may read the files while a server changes them.
    (options.self === undefined ? undefined : findForeignFiles(directories, readable, files))
  // The findings do not show where a suspect history went wrong, so none of it is verified.
  const kept = suspect === undefined || options.keepsSuspect === true ? readable : historyAt(NO_SNAPSHOT)
  // The files of a suspect history are no evidence of what the ensemble has committed.
  const history = stored.content.isSuspect
    ? { ...kept, ...suspect }
    : withEvidence(directories, { ...kept, ...suspect }, files, options)
  return { ...files, history, mismatch, isSuspect: suspect !== undefined }
}

/** Withdraws the id, because the later files may be foreign. A later epoch may also have had other members. */
const asImported = (
  { dataDirectory, log }: Directories,
  { state, content }: FoundSuperblock,
  isLaterEpoch: boolean,
): FoundSuperblock => {
  const text = `${dataDirectory} has later files than its ${SUPERBLOCK} records, as after use by Apache ZooKeeper`
  log('info', `${text}. Treating it as imported`, 'storage.imported')
  const members = isLaterEpoch && { configuration: undefined, isAlone: false }
  const files = { digest: undefined, snapshotLimit: undefined }
  return { state, content: { ...content, ...members, ...files, identity: { kind: 'Imported' } } }
}

/** Returns whether the newest snapshot is later than any that this server has written. */
const isUnexpected = ({ snapshot }: FoundSnapshot, { content: { snapshotLimit } }: FoundSuperblock): boolean =>
  snapshot !== undefined && snapshotLimit !== undefined && Zxids.isAfter(snapshot.base, snapshotLimit)

/** Returns the damage if the logs and snapshots agree with each other, but are not those that the superblock records. */
const findForeignFiles = (
  { dataDirectory }: Directories,
  { base, damage, database, entries, last }: VerifiedHistory,
  files: OtherFiles,
): Pick<VerifiedHistory, 'damage' | 'reached'> | undefined => {
  const { committed, digest } = files.superblock.content
  const finding = (reason: string) => ({ damage: [...damage, `${dataDirectory}: ${reason}`], reached: undefined })
  if (isUnexpected(files, files.superblock)) return finding('this server has not written the newest snapshot')
  if (digest === undefined || Zxids.isAfter(base, committed) || Zxids.isAfter(committed, last)) return undefined
  const tree = entries
    .filter(({ zxid }) => !Zxids.isAfter(zxid, committed))
    .reduce((state, entry) => apply(state, entry).database, database)
  if (digestOf(tree).toString(16) === digest) return undefined
  return finding(`the tree at ${Zxids.show(committed)} is not the one that the ${SUPERBLOCK} records`)
}

/** The files that the history is checked against. */
type OtherFiles = Pick<Findings, keyof FoundSnapshot | 'isEmpty' | 'superblock' | 'epochs'>

const hasLogs = async ({ fileSystem, directory }: Directories): Promise<boolean> =>
  filesOf('log', await fileSystem.list(directory)).length > 0

const LAST_ZXID = Zxids.zxid(Zxids.MAX_EPOCH, Zxids.MAX_COUNTER)

/**
 * Replays the logs. Without a snapshot, nothing shows that they start at the first transaction.
 * @param recorded the committed zxid in the superblock
 */
const readHistory = async (
  directories: Directories,
  { snapshot, unusable }: FoundSnapshot,
  recorded: Zxid,
  { decidesAlone, self, trustsEmpty = false }: RecoveryOptions,
): Promise<VerifiedHistory> => {
  const { dataDirectory, log } = directories
  // A server starts only with transactions that have been delivered (rule 1 of the core's contract). Imported files
  // have no record of that, and a tool starts no server, so neither keeps the whole log in memory. replay-window.ts
  // makes one more exception, for a lone server's very long tail.
  const isOwnStart = self !== undefined && snapshot?.isMarked === true
  const committed = decidesAlone && !isOwnStart ? LAST_ZXID : recorded
  if (snapshot !== undefined) return replayHistory(directories, snapshot, committed, !decidesAlone)
  if (trustsEmpty && unusable.length === 0) {
    const text = `${dataDirectory} has no snapshot. Recovering from the log because snapshot.trust.empty is set`
    log('warn', `${text}. Remove that key from zoo.cfg now`, 'snapshot.missing')
    return replayHistory(directories, NO_SNAPSHOT, committed, !decidesAlone)
  }
  const hint =
    unusable.length > 0 ? '' : '. For data from ZooKeeper before 3.5, start once with snapshot.trust.empty=true'
  const damage = [`${dataDirectory}: no valid snapshot${hint}`]
  return { ...historyAt(NO_SNAPSHOT), damage, reached: await lastLoggedZxid(directories) }
}

/** Returns the damage if the readable history may contain wrong data, although all its checksums match. */
const findSuspectHistory = async (
  directories: Directories,
  { damage, reached, reachesBase, last }: VerifiedHistory,
  mismatch: Zxid | undefined,
  { epochs, superblock }: OtherFiles,
): Promise<Pick<VerifiedHistory, 'damage' | 'reached'> | undefined> => {
  const { fileSystem, dataDirectory, directory } = directories
  const { committed, differsAt, identity, isSuspect } = superblock.content
  if (isSuspect) return { damage: [`${dataDirectory}: the history is marked as suspect`], reached: Zxids.ZERO }
  // After `data.differs`, the logged digests may come from a leader whose own data was wrong.
  if (mismatch !== undefined && differsAt === undefined) {
    const reason = `the state does not match the digest of transaction ${Zxids.show(mismatch)}, so a log may be missing`
    // As in SM-5, the loss is unknown unless the digest may be Apache ZooKeeper's.
    return { damage: [...damage, `${directory}: ${reason}`], reached: identity.kind === 'Named' ? undefined : reached }
  }
  // This implementation logs every transaction of its own snapshots, and a leader's snapshot replaces all other files.
  const lacksLog = !reachesBase && damage.length === 0 && last.counter > 0 && Zxids.isBefore(committed, last)
  if (!lacksLog || !epochs.isOwn || identity.kind === 'Imported') return undefined
  const names = await fileSystem.list(dataDirectory)
  const newestLog = filesOf('log', await fileSystem.list(directory)).at(-1)
  // A crash can leave an empty log after the snapshot. Replay then skips the logs before it.
  const isHarmless =
    newestLog === undefined ? names.filter(isSnapshotName).length === 1 : Zxids.isAfter(newestLog.zxid, last)
  if (isHarmless) return undefined
  return { damage: [`${directory}: no log leads to snapshot ${Zxids.show(last)}`], reached: undefined }
}

/** Adds the damage that other files reveal: each of them can show that the history was once longer. */
const withEvidence = (
  { dataDirectory }: Directories,
  history: VerifiedHistory,
  { snapshot, unusable, isEmpty, superblock, epochs }: OtherFiles,
  { forceSync = true }: RecoveryOptions,
): VerifiedHistory => {
  const { last } = history
  const { committed } = superblock.content
  // Even an unreadable snapshot shows by its name how far the server had applied transactions.
  const applied = unusable.map(({ zxid }) => zxid).reduce(Zxids.max, snapshot?.end ?? Zxids.ZERO)
  const known = Zxids.max(applied, committed)
  if (Zxids.isAfter(known, last)) {
    const witness = Zxids.equals(known, committed)
      ? path.join(dataDirectory, SUPERBLOCK)
      : `${dataDirectory}: a snapshot`
    const reason = `${witness} shows that the server reached ${Zxids.show(known)}, but the history ends at ${Zxids.show(last)}`
    const reached = history.reached && Zxids.max(history.reached, forceSync ? known : last)
    return { ...history, damage: [...history.damage, reason], reached }
  }
  if (!isEmpty || epochs.epochs.currentEpoch === 0) return history
  return { ...history, damage: [`${dataDirectory}: only the epoch files are left`], reached: undefined }
}

/** Returns the reason if the superblock is corrupt, lost, or belongs to another server. */
const findSuperblockDamage = (
  { superblock: { state, content }, snapshot }: Findings,
  { self }: RecoveryOptions,
): string | undefined => {
  if (state === 'invalid') return 'the file is corrupt'
  if (state === 'missing') return snapshot?.isMarked === true ? 'the file is missing' : undefined
  // A standalone server may have any id.
  const { server = self, isAlone } = content
  return self === undefined || server === self || isAlone
    ? undefined
    : `the directory belongs to server ${server}, not to server ${self}`
}

// --- Deciding

/** Combines the findings into the state that the server starts with. */
const recoveredOf = (
  { dataDirectory }: Directories,
  findings: Findings,
  isInitialized: boolean,
  options: RecoveryOptions,
): Recovered => {
  const { epochs, history, isEmpty, snapshot, unusable } = findings
  const { applied, appliedBytes, base, database, entries, reachesBase } = history
  const problem = findSuperblockDamage(findings, options)
  const others = [problem && `${path.join(dataDirectory, SUPERBLOCK)}: ${problem}`, epochs.damage]
  const damage = [...history.damage, ...others.filter((reason) => reason !== undefined)]
  const superblock = superblockOf(findings, damage.length > 0, options)
  const { committed, configuration, isAlone } = superblock
  const loss = superblock.loss ?? lossBeforeFirstEpoch(findings, options)
  const needsRewrite = history.damage.length > 0 || (isEmpty && loss?.kind === 'Unknown')
  const emptyState = isInitialized ? 'EmptyInitialized' : 'Empty'
  const snapshotZxid = snapshot?.base ?? Zxids.ZERO
  const isNoted = Zxids.equals(committed, snapshotZxid) && !Zxids.equals(committed, Zxids.ZERO)
  return {
    durable: { ...emptyStateOf(superblock), base, entries: fromArray(entries), loss },
    database,
    applied,
    appliedBytes,
    snapshotZxid,
    unusable,
    damage,
    superblock,
    needsRewrite,
    found: {
      state: isEmpty ? emptyState : 'History',
      isInitialized,
      acceptedEpoch: epochs.foundAccepted,
      lastEnsemble: isAlone ? { kind: 'Alone' } : configuration && { kind: 'Ensemble', configuration },
    },
    needsSnapshot: snapshot?.isMarked === false && !needsRewrite,
    absentLog: reachesBase || damage.length > 0 ? undefined : { snapshot: snapshotZxid, isNoted },
  }
}

/** Returns the content that the superblock must have for this start. */
const superblockOf = (findings: Findings, isDamaged: boolean, { self }: RecoveryOptions): Superblock => {
  const { epochs, history, isEmpty, mismatch, snapshot } = findings
  const { state, content } = findings.superblock
  return {
    ...content,
    ...epochs.epochs,
    server: self ?? content.server,
    snapshotLimit: content.snapshotLimit ?? (self === undefined ? undefined : (snapshot?.base ?? Zxids.ZERO)),
    identity: state !== 'valid' && isEmpty ? { kind: 'Unnamed' } : content.identity,
    loss: isDamaged ? lossOf(history, content.loss) : content.loss,
    differsAt: mismatch === undefined && history.damage.length === 0 ? undefined : content.differsAt,
  }
}

/** Returns the state that the superblock holds, with an empty history. */
const emptyStateOf = (superblock: Superblock): DurableState<Transaction> => {
  const { acceptedEpoch, currentEpoch, configuration, loss } = superblock
  const state = { acceptedEpoch, currentEpoch, loss, base: Zxids.ZERO, entries: fromArray([]) }
  // The ensemble has never agreed on a configuration without a version (RECFG-9).
  const isCommitted = configuration !== undefined && Zxids.isAfter(configuration.version, Zxids.ZERO)
  return isCommitted ? { ...state, configuration } : state
}

/** The state that the server starts with. `database` includes the delivered entries, and `applied` counts them. */
export type StartState = Pick<Recovered, 'applied' | 'appliedBytes' | 'database' | 'durable'>

/** Delivers the entries up to a committed zxid, so that no leader can truncate them (SYNC-9.1). */
export const deliverCommitted = (recovered: Recovered, committed: Zxid): StartState => {
  const { applied, appliedBytes, database, durable } = recovered
  const delivered = indexAfter(durable, committed)
  const entries = slice(durable.entries, 0, delivered)
  return {
    applied: applied + delivered,
    appliedBytes: entries.reduce((sum, { transaction }) => sum + transaction.bytes.length, appliedBytes),
    database: entries.reduce((state, entry) => apply(state, entry).database, database),
    durable: { ...durable, delivered },
  }
}

/** Returns the loss of a damaged directory, which includes the loss that an earlier start has recorded. */
const lossOf = ({ reached, last }: VerifiedHistory, recorded: RecordedLoss | undefined): RecordedLoss =>
  reached === undefined || recorded?.kind === 'Unknown'
    ? { kind: 'Unknown' }
    : { kind: 'Bounded', upTo: [reached, recorded?.upTo ?? last].reduce(Zxids.max, last) }

/** A server that has never adopted an epoch cannot know what its ensemble has committed. */
const lossBeforeFirstEpoch = (findings: Findings, { autocreate }: RecoveryOptions): Loss | undefined => {
  const { epochs, history, isEmpty } = findings
  if (epochs.epochs.currentEpoch > 0) return undefined
  if (Zxids.isAfter(history.last, Zxids.ZERO)) return { kind: 'Bounded', upTo: history.last }
  return isEmpty && !autocreate ? { kind: 'Unknown' } : { kind: 'Empty' }
}

// --- Writing

/** Makes the files agree with the recovered state, except for damaged logs and snapshots. */
const store = async (
  directories: Directories,
  writer: SuperblockWriter,
  { epochs, history, snapshot, unusable }: Findings,
  { damage, needsRewrite, superblock }: Recovered,
  { retain }: RecoveryOptions,
): Promise<void> => {
  const { fileSystem, dataDirectory } = directories
  const inDirectory = (name: string): string => path.join(dataDirectory, name)
  // The later steps may need free space.
  if (retain !== undefined && damage.length === 0) await purge(directories, retain, unusable)
  for (const reason of damage) directories.log('warn', reason, 'storage.damaged')
  // RECV-15.2: the later steps remove evidence of the damage. A marked snapshot must not precede the superblock.
  await writer.update(superblock)
  const names = await fileSystem.list(dataDirectory)
  for (const name of OLD_FILES) if (names.includes(name)) await fileSystem.remove(inDirectory(name))
  await setAside(directories, epochs.invalid.map(inDirectory))
  if (!needsRewrite) {
    if (snapshot === undefined) await writeFirstSnapshot(directories)
    await history.repairTails()
  }
  for (const name of epochs.outdated) await writeEpoch(directories, name, superblock[name])
}

/** Writes a snapshot of the empty state to a new directory, as ZooKeeper does. */
const writeFirstSnapshot = async (directories: Directories): Promise<void> => {
  const temporary = path.join(directories.dataDirectory, fileName('saving-snapshot', Zxids.ZERO))
  await writeSnapshot(directories, temporary, Zxids.ZERO, NO_SNAPSHOT.database)
  await renameToSnapshot(directories, temporary, Zxids.ZERO)
  await directories.fileSystem.syncDirectory(directories.dataDirectory)
}

/** Atomically replaces the logs and snapshots with the verified history. The old files are kept aside (RECV-15). */
export const rewriteHistory = async (
  directories: Directories,
  writer: SuperblockWriter,
  { database, durable: { base, entries } }: Pick<Recovered, 'database' | 'durable'>,
): Promise<void> => {
  await Promise.all([writer.update({ digest: undefined }), writer.allowSnapshot(base)])
  await installSnapshot(directories, base, database, toArray(entries), 'Keep')
  await lowerCommitted(writer, lastOf(entries)?.zxid ?? base)
}

/** Limits the committed zxid to a history that has replaced an incomplete one. The recorded loss covers the rest. */
export const lowerCommitted = (writer: SuperblockWriter, limit: Zxid): Promise<void> =>
  writer.update(Zxids.isAfter(writer.content.committed, limit) ? { committed: limit } : {})

/** Declares the verified history complete, because the operator has created the `initialize` file. */
const acceptLoss = async (
  directories: Directories,
  writer: SuperblockWriter,
  { history: { last }, isSuspect, mismatch }: Findings,
  recovered: Recovered,
): Promise<Recovered> => {
  const { currentEpoch: adopted, loss } = recovered.durable
  const isShort = loss?.kind === 'Unknown' || (loss?.kind === 'Bounded' && Zxids.isAfter(loss.upTo, last))
  // A shortened history may lack part of its epoch's initial history. A suspect one must lose to every other.
  const claimed = isShort ? Math.min(adopted, last.epoch) : adopted
  const currentEpoch = isSuspect ? 0 : claimed
  if (recovered.superblock.loss !== undefined) {
    const text = `treating the history up to ${Zxids.show(last)} as complete, because the file ${INITIALIZE} exists`
    directories.log('warn', `${directories.dataDirectory}: ${text}. Later writes may be lost`, 'initialize.unsafe')
  }
  if (currentEpoch < adopted)
    await writeEpoch(directories, CURRENT_EPOCH, currentEpoch, () => writer.update({ currentEpoch }))
  // A learner would suspect its own data if it received a transaction with a wrong digest (SM-5).
  const accepted = mismatch === undefined ? recovered : withoutLog(recovered, last)
  if (accepted.needsRewrite) await rewriteHistory(directories, writer, accepted)
  const identity = identityAfterLoss(recovered.superblock)
  await writer.update({ differsAt: undefined, identity, loss: undefined, isSuspect: false })
  const durable = { ...accepted.durable, currentEpoch, loss: undefined }
  return { ...accepted, durable, superblock: writer.content, needsRewrite: false }
}

/** A server may have lost the id with its superblock, so `initialize` also waives the id until it is settled again. */
const identityAfterLoss = ({ identity, loss }: Superblock): Identity => {
  if (identity.kind === 'Named') return { ...identity, isSettled: false }
  return loss === undefined ? identity : { kind: 'Unnamed' }
}

/** Applies all entries, so that a snapshot at `last` can replace the files. */
const withoutLog = (recovered: Recovered, last: Zxid): Recovered => ({
  ...recovered,
  database: deliverCommitted(recovered, last).database,
  durable: { ...recovered.durable, base: last, entries: fromArray([]) },
  needsRewrite: true,
})

/** Describes an absent log, without a remedy. `directory` is the log directory. */
export const showAbsentLog = (directory: string, { snapshot }: AbsentLog): string =>
  `${directory}: no transaction log continues from snapshot ${Zxids.show(snapshot)}, so later writes may be missing`

/** Returns a startup warning if transaction logs seem to be missing from `directory`. */
export const missingLogWarning = (directory: string, { found, absentLog }: Recovered): string | undefined =>
  // If this implementation wrote the directory, the committed zxid detects missing logs without false alarms.
  absentLog === undefined || absentLog.isNoted || found.lastEnsemble !== undefined
    ? undefined
    : `${showAbsentLog(directory, absentLog)}. Remedy: if the logs are elsewhere, stop this server and correct dataLogDir`

/**
 * Validates the newest snapshot and purges old files. Makes no other change to the directories. Rejects with a
 * StorageFailure.
 */
export const purgeWithoutRecovery = async (directories: Directories, retain: number): Promise<void> => {
  const { snapshot, unusable } = await newestSnapshot(directories)
  if (snapshot !== undefined) await purge(directories, retain, unusable)
}
