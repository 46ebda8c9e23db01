/** Opens this server's storage and verifies that the data belongs to the configured ensemble. */
import { type Either, isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { Configuration } from '../../core/configuration.js'
import { isQuorum } from '../../core/quorum.js'
import * as Zxids from '../../core/zxid.js'
import type { StartConfiguration } from '../../configuration/start-configuration.js'
import { exitCode } from '../../configuration/limits.js'
import { writeMissingMyId } from '../configuration/my-id-writer.js'
import type { Host } from '../host.js'
import { type Log, logAtLevel } from '../runtime/log.js'
import { showStorageError, type StorageError, toStorageError } from '../storage/error.js'
import { openStorage, type Storage, type StorageEvents, type StorageOptions } from '../storage/storage.js'
import { deliverCommitted, missingLogWarning, type Recovered, type StartState } from '../storage/recovery.js'
import { checkMembership, type Membership, overrideWarning, showConfiguration, warnIfOutdated } from './membership.js'
import { isStandaloneDataInEnsemble } from './standalone-guard.js'

/** The storage of a server, and the state that the server starts with. */
export interface ServerData extends StartState {
  readonly disk: Storage
  /** The listed members, as the core must use them. */
  readonly listed: Configuration
  /** True if the membership must be recorded when the server starts serving. */
  readonly isMarkedLater: boolean
  /**
   * True if this server's data was written in standalone mode. The server may bootstrap a new ensemble, but must not
   * join an existing one.
   */
  readonly hasStandaloneData: boolean
  /**
   * Registers the storage listener. If storage has already failed, the listener is notified. Call this once, before the
   * first write.
   */
  readonly listen: (on: StorageEvents) => void
}

/**
 * Opens storage and checks the membership. On failure, logs the reason, closes storage and returns the exit code as a
 * Left.
 */
export const openServerData = async (
  host: Host,
  configuration: StartConfiguration,
  log: Log,
): Promise<Either<number, ServerData>> => {
  const { events, listen } = makeLateListener()
  const storage = await openStorage(host, storageOptionsOf(configuration, log), events)
  if (isLeft(storage)) {
    log.error(`cannot open storage: ${showStorageError(storage.left)}`, 'storage.refused')
    return left(exitCode.storage)
  }
  const disk = storage.right
  warnAboutRecoveredData(configuration, disk.recovered, log)
  const membership = await settleMembership(configuration, disk, log)
  if (isLeft(membership)) {
    await disk.close()
    return membership
  }
  const failure = await writeMissingMyId(host.files, configuration).catch(toStorageError)
  if (failure !== undefined) {
    log.error(`storage failed: ${showStorageError(failure)}`, 'storage.failed')
    await disk.close()
    return left(exitCode.storage)
  }
  return right({ disk, ...membership.right, listen })
}

/** Warns if transaction logs seem to be missing, or if zoo.cfg disagrees with the stored configuration. */
const warnAboutRecoveredData = (configuration: StartConfiguration, recovered: Recovered, log: Log): void => {
  const incomplete = missingLogWarning(configuration.dataLogDir, recovered)
  if (incomplete !== undefined) log.warn(incomplete, 'log.incomplete')
  const overridden = overrideWarning(configuration, recovered.durable.configuration)
  if (overridden !== undefined) log.warn(overridden, 'configuration.ignored')
  warnIfOutdated(configuration, recovered.durable.configuration, log)
}

/**
 * Checks that the data may be used with the configured membership. Writes that membership to the superblock,
 * unless this must wait until the server serves. On failure, logs the reason and returns the exit code as a Left.
 */
const settleMembership = async (
  configuration: StartConfiguration,
  disk: Storage,
  log: Log,
): Promise<Either<number, Omit<ServerData, 'disk' | 'listen'>>> => {
  const membership = checkMembership(configuration, disk.recovered)
  if (isLeft(membership)) {
    const { code, reason } = membership.left
    log.error(`refusing to start: ${reason}`, code === exitCode.storage ? 'storage.refused' : 'membership.refused')
    return left(code)
  }
  logMembership(configuration, disk.recovered, membership.right, log)
  const { forced, listed, loss, mark } = membership.right
  const hasStandaloneData = isStandaloneDataInEnsemble(disk.recovered, mark)
  const isMarkedLater = membership.right.isMarkedLater || hasStandaloneData
  const marked = isMarkedLater ? right(undefined) : await disk.markEnsemble(mark, forced)
  if (isLeft(marked)) {
    log.error(`storage failed: ${showStorageError(marked.left)}`, 'storage.failed')
    return left(exitCode.storage)
  }
  const start = deliverCommitted(disk.recovered, disk.recovered.superblock.committed)
  return right({ ...start, durable: { ...start.durable, loss }, listed, isMarkedLater, hasStandaloneData })
}

/** Logs a change of voters, a dynamic file that contradicts the superblock, and an ensemble member's empty data directory. */
const logMembership = (
  { dataDir, ensemble }: StartConfiguration,
  { durable, found }: Recovered,
  { listed, mark, warnings }: Membership,
  log: Log,
): void => {
  for (const text of warnings) log.warn(text, 'membership.changed')
  if (durable.configuration !== undefined && !Zxids.equals(listed.version, ensemble.version))
    log.warn(
      `the dynamic file has configuration ${showConfiguration(ensemble)}. Replacing it with the committed ` +
        `configuration ${showConfiguration(durable.configuration)}`,
      'configuration.ignored',
    )
  if (found.state === 'Empty' && mark.kind === 'Ensemble')
    log.info(`${dataDir} is empty: this server is new or has lost its data`, 'disk.empty')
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
  self: configuration.self,
  dataDir: configuration.dataDir,
  dataLogDir: configuration.dataLogDir,
  preAllocSizeKiB: configuration.preAllocSizeKiB,
  forceSync: configuration.forceSync,
  autocreate: configuration.autocreateDatabase,
  trustsEmpty: configuration.trustsEmptySnapshot,
  compression: configuration.snapshotCompression,
  decidesAlone: isOwnQuorum(configuration),
  ...configuration.autopurge,
  log: logAtLevel(log),
})

/**
 * True if this server alone is a quorum, so its whole log is committed. A reconfigurable ensemble never qualifies,
 * because it may be adding voters.
 */
const isOwnQuorum = ({ standalone, reconfigEnabled, ensemble, self }: StartConfiguration): boolean =>
  standalone || (!reconfigEnabled && isQuorum(ensemble.quorums, (id) => id === self))
