/**
 * Recovers a server's state from its data directory (RECV-10…12, RECV-15).
 *
 * Damage never stops recovery. It returns the history that the files prove, and records that this history is
 * incomplete. The damaged logs and snapshots stay in place until the server receives or confirms a complete history.
 */
import * as path from 'node:path'
import type { Configuration } from '../../core/configuration.js'
import type { DurableState, Loss } from '../../core/effect.js'
import { fromArray, toArray } from '../../core/sequence.js'
import type { Epoch, Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import type { Database } from '../../service/database.js'
import type { Transaction } from '../../service/transaction.js'
import { type Directories, discardUnfinished, finishInstall, installSnapshot, purge, setAside } from './cleaning.js'
import { type Epochs, recoverEpochs, type RecoveredEpochs, writeEpochs } from './epoch-files.js'
import { StorageFailure } from './error.js'
import { removeDurably } from './file-system.js'
import { lastLoggedZxid } from './logs.js'
import {
  COMMITTED_CONFIGURATION,
  COMMITTED_ZXID,
  DATA_DIFFERS,
  fileName,
  filesOf,
  INCOMPLETE,
  INITIALIZE,
  LAST_ENSEMBLE,
  type NamedFile,
} from './names.js'
import { isSnapshotName, renameToSnapshot, writeSnapshot } from './snapshots.js'
import {
  type LastEnsemble,
  type RecordedLoss,
  recoverCommittedZxid,
  recoverConfiguration,
  recoverLastEnsemble,
  recoverLoss,
  writeChecked,
  writeLoss,
} from './state-files.js'
import {
  damageOf,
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
  /** The number of log records applied on top of the snapshot to reach `durable.base`. */
  readonly applied: number
  /** The zxid of the loaded snapshot. The log has no gaps after it. */
  readonly snapshotZxid: Zxid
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
 * received the snapshot. `isNoted` is true if `committedZxid` matches the snapshot, which suggests the latter.
 */
export interface AbsentLog {
  readonly snapshot: Zxid
  readonly isNoted: boolean
}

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
  await prepareDirectories(directories)
  const initialized = await findInitializeFiles(directories)
  const isInitialized = initialized.length > 0
  // RECV-10.2, RECV-10.3, RECV-10.4
  const findings = await inspect(directories, { ...options, keepsSuspect: isInitialized || !!options.keepsSuspect })
  const inspected = recoveredOf(findings, isInitialized, options)
  await store(directories, findings, inspected, options)
  const recovered = isInitialized ? await acceptLoss(directories, findings, inspected) : inspected
  // The entries of the directories may exist only in the page cache (RECV-12).
  await directories.fileSystem.syncDirectory(directories.dataDirectory)
  await directories.fileSystem.syncDirectory(directories.directory)
  // A leftover `initialize` file would hide a later data loss.
  for (const location of initialized) await removeDurably(directories.fileSystem, location, INITIALIZE)
  return recovered
}

/** Creates and checks the directories. Completes or discards any operation that a crash interrupted. */
const prepareDirectories = async (directories: Directories): Promise<void> => {
  const { fileSystem, dataDirectory, directory } = directories
  await fileSystem.makeDirectory(dataDirectory)
  await fileSystem.makeDirectory(directory)
  await refuseMisplaced(directories)
  await discardUnfinished(directories)
  await finishInstall(directories)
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
interface Findings extends FoundSnapshot, StateFiles {
  readonly history: VerifiedHistory
  /** True if the directory has neither snapshots nor logs. */
  readonly isEmpty: boolean
  /** The zxid at which the history contradicts its digest, if it does. */
  readonly mismatch: Zxid | undefined
  /** True if the readable history may be wrong, and not only short. */
  readonly isSuspect: boolean
  readonly epochs: RecoveredEpochs
  /** The loss that an earlier start has recorded. */
  readonly recorded: RecordedLoss | undefined
}

/** Reads every file and checks it against the others (RECV-15.1). */
const inspect = async (directories: Directories, options: RecoveryOptions): Promise<Findings> => {
  const found = await newestSnapshot(directories)
  const isEmpty = found.snapshot === undefined && found.unusable.length === 0 && !(await hasLogs(directories))
  const stateFiles = await readStateFiles(directories)
  const { noted } = stateFiles
  const readable = isEmpty ? historyAt(NO_SNAPSHOT) : await readHistory(directories, found, noted, options)
  const epochs = await recoverEpochs(directories, { logged: readable.last.epoch, committed: noted.epoch })
  const mismatch = findDigestMismatch(readable)
  const files = { ...found, isEmpty, noted, epochs }
  const suspect = await findSuspectHistory(directories, readable, mismatch, files)
  // The findings do not show where a suspect history went wrong, so none of it is verified.
  const kept = suspect === undefined || options.keepsSuspect === true ? readable : historyAt(NO_SNAPSHOT)
  const history = withEvidence(directories, { ...kept, ...suspect }, files, options)
  const recorded = await recoverLoss(directories)
  return {
    ...files,
    ...stateFiles,
    history,
    mismatch,
    isSuspect: suspect !== undefined,
    recorded,
  }
}

/** The files that the history is checked against. */
type OtherFiles = Pick<Findings, keyof FoundSnapshot | 'isEmpty' | 'noted' | 'epochs'>

const hasLogs = async ({ fileSystem, directory }: Directories): Promise<boolean> =>
  filesOf('log', await fileSystem.list(directory)).length > 0

const LAST_ZXID = Zxids.zxid(Zxids.MAX_EPOCH, Zxids.MAX_COUNTER)

/** Replays the logs. Without a snapshot, nothing shows that they start at the first transaction. */
const readHistory = async (
  directories: Directories,
  { snapshot, unusable }: FoundSnapshot,
  noted: Zxid,
  { decidesAlone, trustsEmpty = false }: RecoveryOptions,
): Promise<VerifiedHistory> => {
  const { dataDirectory, log } = directories
  const committed = decidesAlone ? LAST_ZXID : noted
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
  { epochs, noted }: OtherFiles,
): Promise<Pick<VerifiedHistory, 'damage' | 'reached'> | undefined> => {
  const { fileSystem, dataDirectory, directory } = directories
  const names = await fileSystem.list(dataDirectory)
  // After `data.differs`, the logged digests may come from a leader whose own data was wrong.
  if (mismatch !== undefined && !names.includes(DATA_DIFFERS)) {
    const reason = `the state does not match the digest of transaction ${Zxids.show(mismatch)}, so a log may be missing`
    return { damage: [...damage, `${directory}: ${reason}`], reached }
  }
  // This implementation logs every transaction of its own snapshots, and a leader's snapshot replaces all other files.
  const isAhead = !reachesBase && damage.length === 0 && last.counter > 0 && Zxids.isBefore(noted, last)
  if (!isAhead || !epochs.isOwn) return undefined
  const newestLog = filesOf('log', await fileSystem.list(directory)).at(-1)
  // A crash can leave an empty log after the snapshot. Replay then skips the logs before it.
  const isExplained =
    newestLog === undefined ? names.filter(isSnapshotName).length === 1 : Zxids.isAfter(newestLog.zxid, last)
  if (isExplained) return undefined
  return { damage: [`${directory}: no log leads to snapshot ${Zxids.show(last)}`], reached: undefined }
}

/** Adds the damage that other files reveal: each of them can show that the history was once longer. */
const withEvidence = (
  { dataDirectory }: Directories,
  history: VerifiedHistory,
  { snapshot, unusable, isEmpty, noted, epochs }: OtherFiles,
  { forceSync = true }: RecoveryOptions,
): VerifiedHistory => {
  const { last } = history
  // Even an unreadable snapshot shows by its name how far the server had applied transactions.
  const applied = unusable.map(({ zxid }) => zxid).reduce(Zxids.max, snapshot?.end ?? Zxids.ZERO)
  const known = Zxids.max(applied, noted)
  if (Zxids.isAfter(known, last)) {
    const witness = Zxids.equals(known, noted)
      ? path.join(dataDirectory, COMMITTED_ZXID)
      : `${dataDirectory}: a snapshot`
    const reason = `${witness} shows that the server reached ${Zxids.show(known)}, but the history ends at ${Zxids.show(last)}`
    const reached = history.reached && Zxids.max(history.reached, forceSync ? known : last)
    return { ...history, damage: [...history.damage, reason], reached }
  }
  if (!isEmpty || epochs.epochs.currentEpoch === 0) return history
  return { ...history, damage: [`${dataDirectory}: only the epoch files are left`], reached: undefined }
}

interface StateFiles {
  /** The zxid in the `committedZxid` file. */
  readonly noted: Zxid
  readonly configuration: Configuration | undefined
  readonly lastEnsemble: LastEnsemble | undefined
  /** The names of the corrupt files, with the reasons. */
  readonly corrupt: ReadonlyMap<string, string>
}

/** Reads the small files that do not depend on the history. A corrupt one counts as missing. */
const readStateFiles = async (directories: Directories): Promise<StateFiles> => {
  const corrupt = new Map<string, string>()
  const recordAs = (name: string) => (thrown: unknown) => void corrupt.set(name, damageOf(thrown))
  return {
    noted: (await recoverCommittedZxid(directories).catch(recordAs(COMMITTED_ZXID))) ?? Zxids.ZERO,
    configuration: await recoverConfiguration(directories).catch(recordAs(COMMITTED_CONFIGURATION)),
    lastEnsemble: await recoverLastEnsemble(directories).catch(recordAs(LAST_ENSEMBLE)),
    corrupt,
  }
}

// --- Deciding

/** Combines the findings into the state that the server starts with. */
const recoveredOf = (findings: Findings, isInitialized: boolean, options: RecoveryOptions): Recovered => {
  const { configuration, corrupt, epochs, history, isEmpty, lastEnsemble, noted, snapshot, unusable } = findings
  const { applied, base, database, entries, reachesBase } = history
  const damage = [...history.damage, ...corrupt.values(), ...(epochs.damage === undefined ? [] : [epochs.damage])]
  const loss = damage.length > 0 ? lossOf(findings) : (findings.recorded ?? lossBeforeFirstEpoch(findings, options))
  const durable = { ...epochs.epochs, base, entries: fromArray(entries), loss }
  const emptyState = isInitialized ? 'EmptyInitialized' : 'Empty'
  const snapshotZxid = snapshot?.base ?? Zxids.ZERO
  const isNoted = Zxids.equals(noted, snapshotZxid) && !Zxids.equals(noted, Zxids.ZERO)
  return {
    durable: configuration === undefined ? durable : { ...durable, configuration },
    ...{ database, applied, snapshotZxid, unusable, damage },
    found: {
      state: isEmpty ? emptyState : 'History',
      isInitialized,
      acceptedEpoch: epochs.foundAccepted,
      lastEnsemble,
    },
    needsRewrite: history.damage.length > 0 || (isEmpty && loss?.kind === 'Unknown'),
    absentLog: reachesBase || damage.length > 0 ? undefined : { snapshot: snapshotZxid, isNoted },
  }
}

/** Returns the loss of a damaged directory, which includes any loss from an earlier start. */
const lossOf = ({ history: { reached, last }, recorded }: Findings): RecordedLoss =>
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
  findings: Findings,
  { damage, needsRewrite }: Recovered,
  { retain }: RecoveryOptions,
): Promise<void> => {
  const { corrupt, epochs, history, snapshot, unusable } = findings
  // RECV-15.2: the later steps remove evidence of the damage.
  if (damage.length > 0) await writeLoss(directories, lossOf(findings))
  for (const reason of damage) directories.log('warn', reason, 'storage.damaged')
  await setAside(directories, [...corrupt.keys(), ...epochs.invalid], [])
  if (!needsRewrite) {
    if (findings.mismatch === undefined)
      await directories.fileSystem.remove(path.join(directories.dataDirectory, DATA_DIFFERS))
    if (snapshot === undefined) await writeFirstSnapshot(directories)
    // The later steps may need free space.
    if (retain !== undefined) await purge(directories, retain, unusable)
    await history.repairTails()
  }
  if (epochs.outdated.length > 0 || epochs.damage !== undefined) await writeEpochs(directories, epochs.epochs)
}

/** Writes a snapshot of the empty state to a new directory, as ZooKeeper does. */
const writeFirstSnapshot = async (directories: Directories): Promise<void> => {
  const temporary = path.join(directories.dataDirectory, fileName('saving-snapshot', Zxids.ZERO))
  await writeSnapshot(directories, temporary, Zxids.ZERO, NO_SNAPSHOT.database)
  await renameToSnapshot(directories, temporary, Zxids.ZERO)
  await directories.fileSystem.syncDirectory(directories.dataDirectory)
}

/** Atomically replaces the logs and snapshots with the verified history. The old files are kept aside (RECV-15). */
export const rewriteHistory = async (directories: Directories, { database, durable }: Recovered): Promise<void> => {
  await removeDurably(directories.fileSystem, directories.dataDirectory, COMMITTED_ZXID)
  await installSnapshot(directories, durable.base, database, toArray(durable.entries))
}

/** Declares the verified history complete, because the operator has created the `initialize` file. */
const acceptLoss = async (directories: Directories, findings: Findings, recovered: Recovered): Promise<Recovered> => {
  const { acceptedEpoch, currentEpoch, loss } = recovered.durable
  const { last } = findings.history
  const isShort = loss?.kind === 'Unknown' || (loss?.kind === 'Bounded' && Zxids.isAfter(loss.upTo, last))
  // A shortened history may lack part of its epoch's initial history. A suspect one must lose to every other.
  const claimed = isShort ? Math.min(currentEpoch, last.epoch) : currentEpoch
  const epochs: Epochs = { acceptedEpoch, currentEpoch: findings.isSuspect ? 0 : claimed }
  if (recovered.damage.length > 0 || findings.recorded !== undefined) {
    const text = `treating the history up to ${Zxids.show(last)} as complete, because the file ${INITIALIZE} exists`
    directories.log('warn', `${directories.dataDirectory}: ${text}. Later writes may be lost`, 'initialize.unsafe')
  }
  if (epochs.currentEpoch < currentEpoch) await writeEpochs(directories, epochs)
  if (recovered.needsRewrite) await rewriteHistory(directories, recovered)
  if (findings.mismatch !== undefined) await writeChecked(directories, DATA_DIFFERS, Zxids.toHex(findings.mismatch))
  await removeDurably(directories.fileSystem, directories.dataDirectory, INCOMPLETE)
  return { ...recovered, durable: { ...recovered.durable, ...epochs, loss: undefined }, needsRewrite: false }
}

/** Describes an absent log, without a remedy. `directory` is the log directory. */
export const showAbsentLog = (directory: string, { snapshot }: AbsentLog): string =>
  `${directory}: no transaction log continues from snapshot ${Zxids.show(snapshot)}, so later writes may be missing`

/** Returns a startup warning if transaction logs seem to be missing from `directory`. */
export const missingLogWarning = (directory: string, { found, absentLog }: Recovered): string | undefined =>
  // If this implementation wrote the directory, `committedZxid` detects missing logs without false alarms.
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
