/** Watches a server's daily backups for its metrics. */
import { readdir } from 'node:fs/promises'
import * as path from 'node:path'
import { backupAgeMs, backupDirectoryOf } from '../../admin/daily-backups.js'
import { codeOf } from '../../host/runtime/problem.js'

/**
 * Returns a function that gives the age of the newest backup with an id, or undefined if the server expects no backups.
 * It expects them if their directory is `named`, or if the default one exists. An unreadable directory counts as empty.
 *
 * Each call uses the last listing and starts the next, because the backups may be on a disk that hangs. Only one listing
 * runs at a time, so that such a disk leaves the other threads to the log.
 */
export const watchBackupAge = (dataDir: string, named = ''): ((id: string | undefined) => number | undefined) => {
  const directory = named === '' ? backupDirectoryOf(path.resolve(dataDir)) : named
  const ifMissing = named === '' ? undefined : []
  let names: readonly string[] | undefined = ifMissing
  let isListing = false
  const list = async (): Promise<void> => {
    isListing = true
    names = await readdir(directory).catch((error: unknown) => (codeOf(error) === 'ENOENT' ? ifMissing : []))
    isListing = false
  }
  void list()
  return (id) => {
    if (!isListing) void list()
    return names && backupAgeMs(names, id, Date.now())
  }
}
