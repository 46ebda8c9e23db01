/** Watches a server's daily backups for its metrics. */
import { readdir } from 'node:fs/promises'
import * as path from 'node:path'
import { backupAgeMs, backupDirectoryOf, type DailyBackup, dailyBackupsIn } from '../../admin/daily-backups.js'
import { codeOf } from '../../host/runtime/problem.js'

/**
 * Returns a function that gives the age of the newest backup, or undefined if the server has no directory for backups.
 * An unreadable directory counts as empty.
 *
 * Each call uses the last listing and starts the next, because the backups may be on a disk that hangs. Only one listing
 * runs at a time, so that such a disk leaves the other threads to the log.
 */
export const watchBackupAge = (dataDir: string): (() => number | undefined) => {
  const directory = backupDirectoryOf(path.resolve(dataDir))
  let backups: readonly DailyBackup[] | undefined
  let isListing = false
  const list = async (): Promise<void> => {
    isListing = true
    backups = await readdir(directory).then(dailyBackupsIn, (error: unknown) =>
      codeOf(error) === 'ENOENT' ? undefined : [],
    )
    isListing = false
  }
  void list()
  return () => {
    if (!isListing) void list()
    return backups && backupAgeMs(backups, Date.now())
  }
}
