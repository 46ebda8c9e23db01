/**
 * Operations that delete history: truncation, snapshot installation and purging.
 *
 * After a crash at any step, recovery finds either the old history or the new one. The exception is an interrupted
 * truncation, which may have removed only part of the tail. It never removes records up to the truncation point.
 */
import * as path from 'node:path'
import { isRight } from 'fp-ts/lib/Either.js'
import type { Entry } from '../../core/message.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { COMPARE_FIRST } from '../../server/log-event.js'
import type { Database } from '../../service/database.js'
import type { Transaction } from '../../service/transaction.js'
import { setPreviousZxid } from '../../wire/log.js'
import type { Compression } from '../snapshots/compression.js'
import { removeDurably, replaceFile, temporaryOf } from '../files/file-operations.js'
import { IncomingSnapshot } from '../snapshots/incoming-snapshot.js'
import { makeRecordBatch } from '../log/log-writer.js'
import { showStorageError, type StorageError, StorageFailure, toStorageError } from '../error.js'
import { type LogDirectory, planTruncation, truncateLogs } from '../log/logs.js'
import { ACCEPTED_EPOCH, CURRENT_EPOCH, DRAFT, fileName, filesOf, type NamedFile, SUPERBLOCK } from '../files/names.js'
import {
  contentEnd,
  isSnapshotName,
  listSnapshots,
  looksComplete,
  readSnapshot,
  renameToSnapshot,
  type SnapshotDirectory,
  writeSnapshot,
} from '../snapshots/snapshots.js'

/** `directory` holds the logs, and `dataDirectory` holds the snapshots and epochs. They may be the same directory. */
export type Directories = LogDirectory & SnapshotDirectory

/**
 * Truncates the history after `point` (SYNC-9, RECV-7). Deletes later snapshots first and then later records, newest
 * first. Rejects without any change if `point` matches no record or snapshot, if no earlier snapshot is usable, or if
 * the log between them has a gap.
 */
export const truncateHistory = async (directories: Directories, point: Zxid): Promise<void> => {
  const { fileSystem, dataDirectory } = directories
  const snapshots = listSnapshots(await fileSystem.list(dataDirectory))
  const base = await newestUpTo(directories, snapshots, point)
  const plan = await planTruncation(directories, base, point)
  if (!Zxids.equals(plan.zxid, point)) throw cannotTruncate(point, 'no log record or snapshot has that zxid')
  for (const { name, zxid } of snapshots.toReversed())
    if (Zxids.isAfter(zxid, base)) await removeDurably(fileSystem, dataDirectory, name)
  await truncateLogs(directories, plan)
}

/** The failure of a truncation that has changed no file (SYNC-9.2). */
const cannotTruncate = (zxid: Zxid, reason: string): StorageFailure =>
  new StorageFailure({ kind: 'CannotTruncate', zxid, reason })

/**
 * Finds the newest valid snapshot that contains no transaction after `point`. The file name is not enough, because a
 * fuzzy snapshot can contain transactions after the zxid in its name.
 */
const newestUpTo = async (directories: Directories, snapshots: readonly NamedFile[], point: Zxid): Promise<Zxid> => {
  for (const { name, zxid } of snapshots.toReversed()) {
    if (Zxids.isAfter(zxid, point)) continue
    const snapshot = await readSnapshot(directories, name, zxid)
    if (isRight(snapshot) && !Zxids.isAfter(contentEnd(snapshot.right, zxid), point)) return zxid
  }
  throw cannotTruncate(point, 'every valid snapshot contains later transactions')
}

/** What happens to the files of a history that a snapshot replaces (RECV-15.3). */
export type Disposal =
  /** The new history contains every transaction that this server knew to be committed. */
  | 'Delete'
  /** The server cannot tell. The files stay as `replaced-ZXID.NAME` until the next such replacement, or a purge. */
  | 'KeepLatest'
  /** The files are incomplete or have committed transactions that the new history lacks. They may be the last copy. */
  | 'Keep'

/** Compares a zxid that is known to be committed with a new history, which is a snapshot at `zxid` and `entries`. */
export const disposalOf = (committed: Zxid, zxid: Zxid, entries: readonly Entry<Transaction>[]): Disposal => {
  if (Zxids.isAfter(committed, zxid))
    return entries.some((entry) => Zxids.equals(entry.zxid, committed)) ? 'Delete' : 'Keep'
  // Within one epoch, a shorter history is a prefix of a longer one.
  return committed.epoch === zxid.epoch || Zxids.equals(committed, Zxids.ZERO) ? 'Delete' : 'KeepLatest'
}

/**
 * Atomically replaces the history with a snapshot and the entries after it (SYNC-8, SYNC-14).
 *
 * The new files are first written under temporary names. The durable rename to `installed-snapshot` is the commit
 * point. `finishInstall` then disposes of the old history.
 */
export const installSnapshot = async (
  directories: Directories,
  zxid: Zxid,
  snapshot: Database | IncomingSnapshot,
  entries: readonly Entry<Transaction>[],
  disposal: Disposal,
): Promise<void> => {
  const { fileSystem, dataDirectory } = directories
  const writing = path.join(dataDirectory, fileName('installing-snapshot', zxid))
  await (snapshot instanceof IncomingSnapshot
    ? snapshot.moveTo(writing)
    : writeSnapshot(directories, writing, zxid, snapshot))
  // Make the snapshot's name durable first. If recovery found only the `installed-log`, it would treat the installation
  // as committed.
  await fileSystem.syncDirectory(dataDirectory)
  await writeInstalledLog(directories, zxid, entries)
  const installed = path.join(dataDirectory, fileName('installed-snapshot', zxid))
  await fileSystem.rename(writing, installed)
  const written = entries.length > 0 ? 2 : 1
  if ((await finishInstall(directories, disposal)) >= written) return
  const reason = 'another program has deleted a file of the new history'
  throw new StorageFailure({ kind: 'Io', operation: 'rename', path: installed, code: 'ENOENT', reason })
}

/** Returns whether an installation has failed because a new file disappeared after the commit point. */
export const hasLostNewHistory = (error: StorageError): boolean =>
  error.kind === 'Io' && error.code === 'ENOENT' && path.basename(error.path).startsWith('installed-')

/** Writes the records that follow the snapshot to an `installed-log` file, which `finishInstall` later renames. */
const writeInstalledLog = async (
  { fileSystem, directory }: Directories,
  previous: Zxid,
  entries: readonly Entry<Transaction>[],
): Promise<void> => {
  const [first] = entries
  if (first === undefined) return
  const batch = makeRecordBatch()
  for (const { transaction } of entries) batch.add(transaction.bytes)
  const bytes = batch.withHeader()
  if (first.zxid.epoch > previous.epoch) setPreviousZxid(bytes, previous)
  const temporary = fileName('installing-log', first.zxid)
  await replaceFile(fileSystem, directory, fileName('installed-log', first.zxid), bytes, { temporary })
}

/**
 * Completes a snapshot installation that has passed its commit point, if there is one. Returns the number of files
 * that got their final names.
 *
 * Older snapshots are removed too. Their logs are gone, so falling back to one would silently lose transactions.
 * @param fallback as for `renameToSnapshot`
 */
export const finishInstall = async (
  directories: Directories,
  disposal: Disposal,
  fallback?: Compression,
): Promise<number> => {
  const { fileSystem, dataDirectory, directory } = directories
  const names = await fileSystem.list(dataDirectory)
  const installed = filesOf('installed-snapshot', names).at(-1)
  if (installed !== undefined) {
    // After a restart, the rename may be visible but not durable. Sync it before deleting anything.
    await fileSystem.syncDirectory(dataDirectory)
    await removeHistory(directories, installed.zxid, disposal)
    // Old records must not reappear after the snapshot gets its final name.
    await fileSystem.syncDirectory(directory)
    await fileSystem.syncDirectory(dataDirectory)
    await renameToSnapshot(directories, path.join(dataDirectory, installed.name), installed.zxid, fallback)
  }
  // Publish the new log last. This also runs if a crash came after the snapshot got its final name.
  const logs = filesOf('installed-log', await fileSystem.list(directory))
  if (installed === undefined && logs.length === 0) return 0
  await fileSystem.syncDirectory(dataDirectory)
  for (const { name, zxid } of logs)
    await fileSystem.rename(path.join(directory, name), path.join(directory, fileName('log', zxid)))
  await fileSystem.syncDirectory(directory)
  return logs.length + (installed === undefined ? 0 : 1)
}

/** Returns the paths of the files in both directories whose names pass the test. */
const findFiles = async (
  { fileSystem, dataDirectory, directory }: Directories,
  isWanted: (name: string) => boolean,
): Promise<readonly string[]> => {
  const found: string[] = []
  for (const parent of new Set([dataDirectory, directory]))
    for (const name of await fileSystem.list(parent)) if (isWanted(name)) found.push(path.join(parent, name))
  return found
}

const isReplacedName = (name: string): boolean => /^replaced-[0-9a-f]+\./.test(name)

/** Removes all logs and snapshots, because the snapshot at `zxid` replaces them. Can be repeated after a crash. */
const removeHistory = async (directories: Directories, zxid: Zxid, disposal: Disposal): Promise<void> => {
  const { fileSystem } = directories
  const files = await findFiles(directories, (name) => isSnapshotName(name) || filesOf('log', [name]).length > 0)
  if (disposal === 'Keep') return setAside(directories, files)
  if (disposal === 'Delete') {
    for (const file of files) await fileSystem.remove(file)
    return
  }
  const prefix = `replaced-${Zxids.toBigInt(zxid).toString(16)}.`
  const older = await findFiles(directories, (name) => isReplacedName(name) && !name.startsWith(prefix))
  for (const file of older) await fileSystem.remove(file)
  for (const file of files) await fileSystem.rename(file, withPrefix(prefix, file))
}

const withPrefix = (prefix: string, file: string): string => path.join(path.dirname(file), prefix + path.basename(file))

/** Renames the files at these paths to `damaged-N.NAME`, with an unused N. No server reads or purges them. */
export const setAside = async (directories: Directories, files: readonly string[]): Promise<void> => {
  if (files.length === 0) return
  const used = (await findFiles(directories, () => true)).reduce(
    (highest, file) => Math.max(highest, Number(/^damaged-(\d{1,9})\./.exec(path.basename(file))?.[1] ?? 0)),
    0,
  )
  const prefix = `damaged-${used + 1}.`
  for (const file of files) await directories.fileSystem.rename(file, withPrefix(prefix, file))
  const patterns = new Set(files.map((file) => path.join(path.dirname(file), `${prefix}*`)))
  directories.log('warn', `kept the damaged or replaced files as ${[...patterns].join(' and ')}`, 'storage.set-aside')
}

/** Deletes partially written files and any snapshot installation that did not reach its commit point. */
export const discardUnfinished = async (directories: Directories): Promise<void> => {
  const { fileSystem, dataDirectory, directory } = directories
  const names = await fileSystem.list(dataDirectory)
  const logNames = await fileSystem.list(directory)
  const installing = filesOf('installing-snapshot', names)
  // An `installing-snapshot` shows that the commit point was not reached, so its finished log is discarded too.
  const uncommittedLogs = installing.length > 0 ? filesOf('installed-log', logNames) : []
  for (const { name } of [...filesOf('installing-log', logNames), ...uncommittedLogs]) {
    await fileSystem.remove(path.join(directory, name))
  }
  // Make the log's deletion durable first. An `installed-log` on its own would look like a committed installation.
  if (uncommittedLogs.length > 0) await fileSystem.syncDirectory(directory)
  for (const { name } of [
    ...filesOf('saving-snapshot', names),
    ...filesOf('receiving-snapshot', names),
    ...installing,
    ...[SUPERBLOCK, ACCEPTED_EPOCH, CURRENT_EPOCH].map((each) => ({ name: temporaryOf(each) })),
    { name: DRAFT },
  ]) {
    await fileSystem.remove(path.join(dataDirectory, name))
  }
}

/**
 * Deletes old snapshots and logs (RECV-8). Keeps the `retain` newest valid snapshots and every log needed to recover
 * from them. A replaced history is older than all of them, and is deleted too. Does nothing if fewer valid snapshots
 * exist. Needs no free space. Logs failures and never rejects.
 *
 * @param unusable snapshots that recovery could not load. They may look complete, but do not count toward `retain`.
 */
export const purge = async (
  directories: Directories,
  retain: number,
  unusable: readonly NamedFile[],
): Promise<void> => {
  try {
    const removed = await removeOldFiles(directories, retain, unusable)
    if (removed.length > 0) directories.log('info', `purged ${removed.join(', ')}`, 'history.purged')
  } catch (thrown) {
    directories.log('error', `cannot purge old files: ${showStorageError(toStorageError(thrown))}`, 'purge.failed')
  }
}

/** Implements `purge` and returns the names of the deleted files. Rejects on an I/O error. */
const removeOldFiles = async (
  directories: Directories,
  retain: number,
  unusable: readonly NamedFile[],
): Promise<readonly string[]> => {
  const { fileSystem, dataDirectory, directory } = directories
  const snapshots = listSnapshots(await fileSystem.list(dataDirectory))
  const limit = await oldestRetained(directories, snapshots, retain, unusable)
  if (limit === undefined) return []
  // Delete the files that recovery from that snapshot does not need.
  const oldSnapshots = snapshots.filter((snapshot) => Zxids.isBefore(snapshot.zxid, limit))
  const logs = filesOf('log', await fileSystem.list(directory))
  // Keep the last log that starts at or before `limit`, because it may also hold later records.
  const keptFrom = logs.findLastIndex((file) => !Zxids.isAfter(file.zxid, limit))
  const oldLogs = logs.slice(0, Math.max(0, keptFrom))
  for (const { name } of oldSnapshots) await fileSystem.remove(path.join(dataDirectory, name))
  if (oldSnapshots.length > 0) await fileSystem.syncDirectory(dataDirectory)
  for (const { name } of oldLogs) await removeDurably(fileSystem, directory, name)
  const replaced = await findFiles(directories, isReplacedName)
  for (const file of replaced) await fileSystem.remove(file)
  return [...oldSnapshots, ...oldLogs].map((file) => file.name).concat(replaced.map((file) => path.basename(file)))
}

/** Returns the zxid of the oldest of the `retain` newest valid snapshots, or undefined if there are fewer. */
const oldestRetained = async (
  directories: Directories,
  snapshots: readonly NamedFile[],
  retain: number,
  unusable: readonly NamedFile[],
): Promise<Zxid | undefined> => {
  const retained: Zxid[] = []
  for (const { name, zxid } of snapshots.toReversed()) {
    if (retained.length === retain) break
    const isUnusable = unusable.some((file) => file.name === name)
    if (!isUnusable && (await looksComplete(directories, name))) retained.push(zxid)
  }
  return retained.length < retain ? undefined : retained.at(-1)
}

// Discarding a short, uncommitted tail is normal after a leader crash. But committed writes are discarded in the same
// way after a majority loses its disks. A server cannot distinguish the two cases, so it always logs the zxids.

/** Logs a warning if truncating after `point` discards records. `end` is the last zxid before the truncation. */
export const logTruncation = ({ log }: Directories, end: Zxid, point: Zxid): void => {
  if (!Zxids.isAfter(end, point)) return
  log(
    'warn',
    `discarding the records after ${Zxids.show(point)}, up to ${Zxids.show(end)}, because the leader does not have them. This ` +
      `is normal for uncommitted writes after a leader failure. ${DATA_LOSS_ADVICE}`,
    'history.dropped',
  )
}

/**
 * Logs that the leader's snapshot replaced a non-empty history. `end` is the last zxid of the old history, and
 * `reached` is the last zxid of the new history.
 */
export const logReplacement = ({ log }: Directories, end: Zxid, snapshot: Zxid, reached: Zxid): void => {
  if (Zxids.equals(end, Zxids.ZERO)) return
  const summary = `replaced the local history up to ${Zxids.show(end)} with the leader's snapshot ${Zxids.show(snapshot)}`
  // Within one epoch, a shorter history is a prefix of a longer one, so nothing is lost.
  if (end.epoch === reached.epoch && !Zxids.isAfter(end, reached)) log('info', summary, 'history.replaced')
  else
    log(
      'warn',
      `${summary}. Any transactions that the leader lacks were discarded. This is normal after a long outage. ${DATA_LOSS_ADVICE}`,
      'history.dropped',
    )
}

const DATA_LOSS_ADVICE =
  'However, if a majority of the servers lost their data and formed a new ensemble, acknowledged writes are lost. ' +
  `Remedy: in that case, stop all servers. ${COMPARE_FIRST}`
