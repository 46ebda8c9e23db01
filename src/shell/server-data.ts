/** Opens this server's storage. */
import { type Either, isLeft, left, right } from 'fp-ts/lib/Either.js'
import { exitCode } from '../configuration/limits.js'
import { isAlone, isReconfigurable } from '../configuration/membership.js'
import type { StartConfiguration } from '../configuration/start-configuration.js'
import { writeMissingMyId } from '../storage/settings/my-id-writer.js'
import type { Host } from '../host/host.js'
import { type Log, logAtLevel } from '../host/runtime/log.js'
import { showStorageError, type StorageError, toStorageError } from '../storage/error.js'
import { deliverCommitted, type StartState } from '../storage/recovery/recovery.js'
import { refusesMembers } from '../storage/recovery/recovery-cases.js'
import { openStorage } from '../storage/open.js'
import type { StorageEvents } from '../storage/running/write-queue.js'
import type { Storage, StorageOptions } from '../storage/storage.js'
import type { Superblock } from '../storage/superblock/superblock.js'

/**
 * The storage of a server, and the state that the server starts with. No object may keep this value after the start,
 * because the memory limits leave no room for the old tree.
 */
export interface ServerData extends StartState {
  readonly disk: Storage
  readonly superblock: Superblock
  /**
   * Registers the storage listener. If storage has already failed, the listener is notified. Call this once, before the
   * first write.
   */
  readonly listen: (on: StorageEvents) => void
}

/** Opens storage. On failure, logs the reason, closes storage and returns the exit code as a Left. */
export const openServerData = async (
  host: Host,
  configuration: StartConfiguration,
  log: Log,
): Promise<Either<number, ServerData>> => {
  const { events, listen } = makeLateListener()
  const opened = await openStorage(host, storageOptionsOf(configuration, log), events)
  if (isLeft(opened)) {
    const error = opened.left
    const isMembership = error.kind === 'Refused' && refusesMembers(error.label)
    log.error(showStorageError(error), isMembership ? 'membership.refused' : 'storage.refused')
    return left(isMembership ? exitCode.fatal : exitCode.storage)
  }
  const { storage: disk, recovered } = opened.right
  const failure = await writeMissingMyId(host.files, configuration).catch(toStorageError)
  if (failure !== undefined) {
    log.error(`storage failed: ${showStorageError(failure)}`, 'storage.failed')
    await disk.close()
    return left(exitCode.storage)
  }
  return right({ disk, superblock: recovered.superblock, ...(await deliverCommitted(recovered, host.limits)), listen })
}

/** Buffers a storage failure or lock loss that occurs before the server registers its listener. */
const makeLateListener = (): { readonly events: StorageEvents } & Pick<ServerData, 'listen'> => {
  let listener: StorageEvents | undefined
  let failure: StorageError | undefined
  return {
    events: {
      persisted: (token) => listener?.persisted(token),
      failed: (error) => {
        failure = error
        listener?.failed(error)
      },
    },
    listen: (on) => {
      listener = on
      if (failure !== undefined) on.failed(failure)
    },
  }
}

/** Selects the settings that storage needs. */
const storageOptionsOf = (configuration: StartConfiguration, log: Log): StorageOptions => ({
  listed: configuration,
  dataDir: configuration.dataDir,
  dataLogDir: configuration.dataLogDir,
  preAllocSizeKiB: configuration.preAllocSizeKiB,
  forceSync: configuration.forceSync,
  autocreate: configuration.autocreateDatabase,
  trustsEmpty: configuration.trustsEmptySnapshot,
  compression: configuration.snapshotCompression,
  // A reconfigurable ensemble may be adding voters.
  decidesAlone: !isReconfigurable(configuration) && isAlone(configuration.self, configuration.ensemble),
  ...configuration.autopurge,
  log: logAtLevel(log),
})
