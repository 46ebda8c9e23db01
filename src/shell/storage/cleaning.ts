/**
 * Operations that delete history: truncation, snapshot installation and purging.
 *
 * After a crash at any step, recovery finds either the old history or the new one. The exception is an interrupted
 * truncation, which may have removed only part of the tail. It never removes records up to the truncation point.
 */
import * as path from 'node:path'
import { isRight } from 'fp-ts/lib/Either.js'
import { isNext } from '../../core/history.js'
import type { Entry } from '../../core/message.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { COMPARE_FIRST } from '../../server/log-event.js'
import type { Database } from '../../service/database.js'
import type { Transaction } from '../../service/transaction.js'
import { removeDurably, replaceFile } from './file-system.js'
import { IncomingSnapshot } from './incoming-snapshot.js'
import { makeRecordBatch } from './log-writer.js'
import type { WindowLimits } from './replay-window.js'
import { showStorageError, StorageFailure, toStorageError } from './error.js'
import { type LogDirectory, planTruncation, truncateLogs } from './logs.js'
import { fileName, filesOf, INCOMPLETE, type NamedFile } from './names.js'
import {
  contentEnd,
  isSnapshotName,
  listSnapshots,
  looksComplete,
  readSnapshot,
  renameToSnapshot,
  type SnapshotDirectory,
  writeSnapshot,
} from './snapshots.js'

/** `directory` holds the logs, and `dataDirectory` holds the snapshots and epochs. They may be the same directory. */
export type Directories = LogDirectory & SnapshotDirectory & { readonly replayWindow?: WindowLimits }

/**
 * Truncates the history after `point` (SYNC-9, RECV-7). Deletes later snapshots first and then later records, newest
 * first.
 * Rejects without any change if `point` matches no record or snapshot, or if no earlier snapshot is usable.
 */
export const truncateHistory = async (directories: Directories, point: Zxid): Promise<void> => {
  const { fileSystem, dataDirectory } = directories
  const snapshots = listSnapshots(await fileSystem.list(dataDirectory))
  const base = await newestUpTo(directories, snapshots, point)
  const plan = await planTruncation(directories, base, point)
  // `plan.zxid` is the last record that the truncation keeps.
  const isRecord = plan.zxid !== undefined && Zxids.equals(plan.zxid, point)
  if (!isRecord && !Zxids.equals(base, point)) throw cannotTruncate(point, 'no log record or snapshot has that zxid')
  await requireRecordsAfter(directories, base, point)
  for (const { name, zxid } of snapshots.toReversed())
    if (Zxids.isAfter(zxid, base)) await removeDurably(fileSystem, dataDirectory, name)
  await truncateLogs(directories, plan)
}

/** SYNC-9.2 */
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

/** Rejects if records between the `base` snapshot and `point` have been purged. */
const requireRecordsAfter = async (directories: Directories, base: Zxid, point: Zxid): Promise<void> => {
  if (Zxids.equals(base, point)) return
  const [first] = filesOf('log', await directories.fileSystem.list(directories.directory))
  // The oldest log starts at or before the snapshot, or directly after it.
  if (first !== undefined && (!Zxids.isAfter(first.zxid, base) || isNext(base, first.zxid))) return
  throw cannotTruncate(point, 'the log that follows the previous snapshot is missing')
}

/**
 * Atomically replaces the history with a snapshot and the entries after it (SYNC-8, SYNC-14).
 *
 * The new files are first written under temporary names. The durable rename to `installed-snapshot` is the commit
 * point. `finishInstall` then deletes the old history.
 */
export const installSnapshot = async (
  directories: Directories,
  zxid: Zxid,
  snapshot: Database | IncomingSnapshot,
  entries: readonly Entry<Transaction>[],
): Promise<void> => {
  const { fileSystem, dataDirectory } = directories
  const writing = path.join(dataDirectory, fileName('installing-snapshot', zxid))
  await (snapshot instanceof IncomingSnapshot
    ? snapshot.moveTo(writing)
    : writeSnapshot(directories, writing, zxid, snapshot))
  // Make the snapshot's name durable first. If recovery found only the `installed-log`, it would treat the installation
  // as committed.
  await fileSystem.syncDirectory(dataDirectory)
  await writeInstalledLog(directories, entries)
  await fileSystem.rename(writing, path.join(dataDirectory, fileName('installed-snapshot', zxid)))
  await finishInstall(directories)
}

/** Writes the records that follow the snapshot to an `installed-log` file, which `finishInstall` later renames. */
const writeInstalledLog = async (
  { fileSystem, directory }: Directories,
  entries: readonly Entry<Transaction>[],
): Promise<void> => {
  const [first] = entries
  if (first === undefined) return
  const batch = makeRecordBatch()
  for (const { transaction } of entries) batch.add(transaction.bytes)
  const temporary = fileName('installing-log', first.zxid)
  await replaceFile(fileSystem, directory, fileName('installed-log', first.zxid), batch.withHeader(), { temporary })
}

/**
 * Completes a snapshot installation that has passed its commit point, if there is one.
 *
 * Older snapshots are deleted too. Their logs are gone, so falling back to one would silently lose transactions.
 */
export const finishInstall = async (directories: Directories): Promise<void> => {
  const { fileSystem, dataDirectory, directory } = directories
  const names = await fileSystem.list(dataDirectory)
  const installed = filesOf('installed-snapshot', names).at(-1)
  if (installed !== undefined) {
    // After a restart, the rename may be visible but not durable. Sync it before deleting anything.
    await fileSystem.syncDirectory(dataDirectory)
    await removeHistory(directories, names)
    // Old records must not reappear after the snapshot gets its final name.
    await fileSystem.syncDirectory(directory)
    await fileSystem.syncDirectory(dataDirectory)
    await renameToSnapshot(directories, path.join(dataDirectory, installed.name), installed.zxid)
  }
  // Publish the new log last. This also runs if a crash came after the snapshot got its final name.
  const logs = filesOf('installed-log', await fileSystem.list(directory))
  if (installed === undefined && logs.length === 0) return
  await fileSystem.syncDirectory(dataDirectory)
  for (const { name, zxid } of logs)
    await fileSystem.rename(path.join(directory, name), path.join(directory, fileName('log', zxid)))
  await fileSystem.syncDirectory(directory)
}

/**
 * Removes all logs and snapshots. Those of an incomplete history are kept aside, because they may hold the last copy of
 * a transaction (RECV-15.3). `names` lists the data directory.
 */
const removeHistory = async (directories: Directories, names: readonly string[]): Promise<void> => {
  const { fileSystem, dataDirectory, directory } = directories
  const snapshots = names.filter(isSnapshotName)
  const logs = filesOf('log', await fileSystem.list(directory)).map(({ name }) => name)
  if (names.includes(INCOMPLETE)) await setAside(directories, snapshots, logs)
  else {
    for (const name of logs) await fileSystem.remove(path.join(directory, name))
    for (const name of snapshots) await fileSystem.remove(path.join(dataDirectory, name))
  }
}

/** Renames files of the data and log directories to `damaged-N.NAME`, with an unused N. No server reads or purges them. */
export const setAside = async (
  { fileSystem, dataDirectory, directory, log }: Directories,
  dataFiles: readonly string[],
  logFiles: readonly string[],
): Promise<void> => {
  const files = [
    ...dataFiles.map((name) => [dataDirectory, name] as const),
    ...logFiles.map((name) => [directory, name] as const),
  ]
  if (files.length === 0) return
  const names = [...(await fileSystem.list(dataDirectory)), ...(await fileSystem.list(directory))]
  const used = names.reduce(
    (highest, name) => Math.max(highest, Number(/^damaged-(\d{1,9})\./.exec(name)?.[1] ?? 0)),
    0,
  )
  const prefix = `damaged-${used + 1}`
  for (const [parent, name] of files)
    await fileSystem.rename(path.join(parent, name), path.join(parent, `${prefix}.${name}`))
  const patterns = new Set(files.map(([parent]) => path.join(parent, `${prefix}.*`)))
  log('warn', `kept the damaged or replaced files as ${[...patterns].join(' and ')}`, 'storage.set-aside')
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
  ]) {
    await fileSystem.remove(path.join(dataDirectory, name))
  }
}

/**
 * Deletes old snapshots and logs (RECV-8). Keeps the `retain` newest valid snapshots and every log needed to recover
 * from them. Does nothing if fewer valid snapshots exist. Needs no free space. Logs failures and never rejects.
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
  return [...oldSnapshots, ...oldLogs].map((file) => file.name)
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
