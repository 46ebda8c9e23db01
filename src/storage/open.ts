/** Opens a server's storage: it takes the lock first, and then recovers the directories. */
import * as path from 'node:path'
import { type Either, left, right } from 'fp-ts/lib/Either.js'
import type { FileSystem } from '../host/file-system.js'
import type { Host } from '../host/host.js'
import type { Lock } from '../host/lock.js'
import { type StorageError, toStorageError } from './error.js'
import { VERSION_DIRECTORY } from './files/names.js'
import type { Directories } from './history/cleaning.js'
import { Inventory } from './history/inventory.js'
import { purgeWithoutRecovery, recover } from './recovery/recovery.js'
import type { Recovered } from './recovery/recovery-plan.js'
import { damageOf } from './recovery/verified-history.js'
import type { StorageEvents } from './running/write-queue.js'
import { StorageStatistics } from './statistics.js'
import { Storage, type StorageOptions } from './storage.js'

/** The part of a host that storage uses. */
export type StorageHost = Pick<Host, 'compressors' | 'extras' | 'hasExpensiveAssertions' | 'limits' | 'lock'> & {
  readonly files: FileSystem
}

export interface OpenedStorage {
  readonly storage: Storage
  readonly recovered: Recovered
}

/** Locks the directories and recovers their contents. On failure, releases the lock and returns the error as a Left. */
export const openStorage = async (
  host: StorageHost,
  options: StorageOptions,
  on: StorageEvents,
): Promise<Either<StorageError, OpenedStorage>> => {
  let lock: Lock | undefined
  try {
    const roots = [options.dataDir, options.dataLogDir]
    const retain = retainCountOf(options)
    for (const directory of roots) await host.files.makeDirectory(directory)
    lock = await host.lock(roots).catch(async (thrown: unknown) => {
      if (retain === undefined || !isDiskFull(toStorageError(thrown))) throw thrown
      // The disk is too full to create the lock. Purging without the lock is safe. If another process held the lock,
      // the error would have been Locked instead.
      await purgeWithoutRecovery(directoriesOf(host, options), options, retain).catch(() => undefined)
      return host.lock(roots)
    })
    for (const text of lock.unsupported ?? []) options.log('warn', text, 'storage.unlocked')
    const directories = directoriesOf(
      host,
      lock.isOneDirectory === true ? { ...options, dataLogDir: options.dataDir } : options,
    )
    const recovered = await recover(directories, options, retain)
    const statistics = new StorageStatistics()
    // A damaged file may not even have a size, which only leaves the metrics at zero.
    await statistics.measureDirectories(directories).catch(damageOf)
    const inventory = new Inventory(directories)
    await inventory.addRecovered(recovered.unusable)
    return right({ storage: new Storage(recovered, statistics, directories, options, on, lock, inventory), recovered })
  } catch (thrown) {
    await lock?.release()
    return left(toStorageError(thrown))
  }
}

const isDiskFull = (error: StorageError): boolean => error.kind === 'Io' && ['ENOSPC', 'EDQUOT'].includes(error.code)

/** Returns the number of snapshots to keep, or undefined if purging is disabled. */
const retainCountOf = ({ purgeIntervalMs, snapRetainCount }: StorageOptions): number | undefined =>
  purgeIntervalMs > 0 ? snapRetainCount : undefined

/** Returns the absolute version-2 directories for logs (`directory`) and snapshots, with the options for using them. */
const directoriesOf = (host: StorageHost, options: StorageOptions): Directories => ({
  host,
  fileSystem: host.files,
  directory: path.join(path.resolve(options.dataLogDir), VERSION_DIRECTORY),
  dataDirectory: path.join(path.resolve(options.dataDir), VERSION_DIRECTORY),
  log: options.log,
  compression: options.compression ?? 'none',
})
