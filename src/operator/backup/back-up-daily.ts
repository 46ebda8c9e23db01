/** Saves a server's daily backup, and deletes old ones. A timer runs it each hour. retention.ts has the rules. */
import * as path from 'node:path'
import { type Either, isRight, left, right } from 'fp-ts/lib/Either.js'
import { backupDirectoryOf, type DailyBackup, dailyBackupsIn, nameOf, seriesIdOf } from '../../admin/daily-backups.js'
import * as Zxids from '../../core/zxid.js'
import type { Files, Host } from '../../host/host.js'
import { StorageFailure } from '../../storage/error.js'
import {
  type BackupHost,
  directorySource,
  type OnTemporary,
  removeTemporaries,
  withVerifiedTemporary,
} from './back-up.js'
import { type Backup, readBackup } from './backup-file.js'
import { BackupError, type BackupFailure, failureOf } from './failure.js'
import { type DirectorySource, readDirectory, readStandaloneSecret } from './read-directory.js'
import { type AskOwner, requireReady } from './readiness.js'
import { withReserve } from './reserve.js'
import { endedBy, successorOf, surplusOf, todaysBackup } from './retention.js'

export interface DailyTask extends Omit<DirectorySource, 'allowsIncomplete'> {
  readonly askOwner: AskOwner
  /** The number of backups to keep, which is at least 1. */
  readonly count: number
  /** The directory of the backups. The default lies beside dataDir. */
  readonly directory?: string | undefined
  readonly onTemporary?: OnTemporary
}

export interface DailyResult {
  /** The backup of this day. */
  readonly file: string
  /** Its content, unless an earlier run has saved it. */
  readonly saved: Backup | undefined
  readonly deleted: readonly string[]
  /** The backups from before a restore or another change of the history, which stay until the operator deletes them. */
  readonly earlier: readonly string[]
}

/** The prefix of the names of temporary files. */
const UNFINISHED = 'unfinished'

/** Never rejects. It changes no backup unless the server is ready, both before and after the copy. */
export const backUpDaily = async (
  host: BackupHost & Pick<Host, 'lock'>,
  task: DailyTask,
): Promise<Either<BackupFailure, DailyResult>> => {
  const { directory = backupDirectoryOf(dataDirOf(task)) } = task
  try {
    // The directory tells the server that backups are expected, so it must exist even if none ever succeeds.
    await makeBackupDirectory(host.files, directory, dataDirOf(task))
    await expectReady(task)
    const lock = await host.lock([directory])
    const guarded = { ...host, files: withReserve(host.files, directory) }
    return right(await saveAndPrune(guarded, task, directory).finally(lock.release))
  } catch (thrown) {
    if (!(thrown instanceof StorageFailure) || thrown.error.kind !== 'Locked') return left(failureOf('target', thrown))
    return left({ side: 'target', code: 'busy', text: `${directory}: another backup is running. Wait until it ends` })
  }
}

const dataDirOf = ({ location }: DailyTask): string => path.dirname(location.dataDirectory)

/**
 * A new directory gets the owner of dataDir, because the server must list it for its metric even if root has created it.
 * Only root may change an owner, and the backups work without that.
 */
const makeBackupDirectory = async (files: Files, directory: string, dataDir: string): Promise<void> => {
  const isNew = (await files.typeOf(directory)) === undefined
  await files.makeDirectory(directory)
  if (isNew) await files.copyAccess(dataDir, directory).catch(() => undefined)
}

const expectReady = async (task: DailyTask): Promise<void> => {
  const failure = requireReady(dataDirOf(task), await task.askOwner())
  if (failure !== undefined) throw new BackupError(failure)
}

/** Saves today's backup unless it exists, and deletes those beyond `task.count`. The caller holds the lock. */
const saveAndPrune = async (host: BackupHost, task: DailyTask, directory: string): Promise<DailyResult> => {
  const { files } = host
  const locate = (backup: DailyBackup): string => path.join(directory, nameOf(backup))
  await removeTemporaries(files, path.join(directory, UNFINISHED))
  const before = dailyBackupsIn(await files.list(directory))
  const today = todaysBackup(before, Date.now())
  const isDone = today !== undefined && (await isOwnBackup(host, task, locate(today), today))
  if (today !== undefined && !isDone)
    task.warn(`${locate(today)} is damaged or has another id, so it does not count for this day`)
  const { entry, saved } = isDone ? { entry: today, saved: undefined } : await saveNew(host, task, directory, before)
  // The newest backup's rename must be durable before any deletion, even if a killed run did that rename.
  await files.syncDirectory(directory)
  const backups = dailyBackupsIn(await files.list(directory))
  const deleted = surplusOf(backups, task.count).map(locate)
  for (const file of deleted) await files.remove(file)
  return { file: locate(entry), saved, deleted, earlier: backups.filter(({ isEarlier }) => isEarlier).map(locate) }
}

/** Attributes a rejection to the source, because `backUpDaily` blames any other error on the target. */
const readSource = <A>(reading: Promise<A>): Promise<A> =>
  reading.catch((thrown: unknown) => Promise.reject(new BackupError(failureOf('source', thrown))))

/**
 * Returns whether the file is a valid backup with the zxid and the id in its name, and whether the server's data has
 * that id too. It loads the two trees one after the other, to save memory.
 */
const isOwnBackup = async (
  host: BackupHost,
  task: DailyTask,
  file: string,
  { id, zxid }: DailyBackup,
): Promise<boolean> => {
  const secret = await readSource(readStandaloneSecret(host, task.location))
  const hasId = (database: Backup['database']): boolean => seriesIdOf(database, secret) === id
  const isWhole = await readBackup(host, file).then(
    (read) => isRight(read) && Zxids.equals(read.right.zxid, zxid) && hasId(read.right.database),
    () => false,
  )
  return isWhole && (await readSource(readDirectory(host, { ...task, allowsIncomplete: false })).then(hasId))
}

const sharedWith = (directory: string, otherId: string): BackupError =>
  new BackupError({
    side: 'target',
    code: 'shared',
    text:
      `${directory}: data with the id ${otherId} has continued the backups of this server, so two ensembles seem to share ` +
      'this directory. Give each its own. If the other one is gone, move its backups elsewhere',
  })

/** Saves and verifies a backup. If it begins a new series, first renames the existing ones to `earlier-*`. */
const saveNew = (
  host: BackupHost,
  task: DailyTask,
  directory: string,
  backups: readonly DailyBackup[],
): Promise<{ readonly entry: DailyBackup; readonly saved: Backup }> => {
  const { files } = host
  const locate = (backup: DailyBackup): string => path.join(directory, nameOf(backup))
  const start = { number: (backups.at(-1)?.number ?? 0) + 1, atMs: Date.now(), isEarlier: false }
  const publish = async (temporary: string, saved: Backup) => {
    await expectReady(task)
    const id = seriesIdOf(saved.database, await readSource(readStandaloneSecret(host, task.location)))
    const successor = successorOf(id, backups)
    if (successor !== undefined) throw sharedWith(directory, successor)
    const entry = { ...start, zxid: saved.zxid, id }
    // `endedBy` decides by the newest backup, which is renamed last. So after a crash, the next run renames the rest.
    for (const ended of endedBy(entry, backups)) {
      await files.rename(locate(ended), locate({ ...ended, isEarlier: true }))
      await files.syncDirectory(directory)
    }
    await files.rename(temporary, locate(entry))
    return { entry, saved }
  }
  const source = directorySource(host, { ...task, allowsIncomplete: false })
  return withVerifiedTemporary(host, source, path.join(directory, UNFINISHED), publish, task.onTemporary)
}
