/**
 * Creates data directories from a backup.
 *
 * A restore discards all writes made after the backup, but an old server that rejoins may still have them. To take
 * precedence, the restored state gets a zxid in an epoch that the old ensemble never reached:
 *
 * - A restored server has the epoch of that zxid, so elections prefer it to old servers (ELEC-1). An old server with
 *   an ensemble id does not vote for it (RECV-16), so the restored servers must be a quorum.
 * - New proposals never reuse a zxid of the old ensemble (DISC-2).
 * - An old server's last zxid is not in the restored history. It receives a snapshot and logs the discarded writes
 *   (SYNC-4).
 * - Clients that have seen writes newer than the backup can reconnect (SESS-3).
 * - The zxid keeps its counter, so servers restored from different backups can detect the difference.
 */
import { statSync } from 'node:fs'
import * as path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import { epochLimits, RESERVED_EPOCH } from '../../src/server/claims.js'
import type { Configuration, Member, ServerId } from '../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { configurationIn } from '../../src/service/configuration/data.js'
import type { Database } from '../../src/service/database.js'
import { nodeCount, withConfigurationText, withLastProcessed } from '../../src/service/database.js'
import type { StartConfiguration } from '../../src/configuration/start-configuration.js'
import { writeMissingMyId } from '../../src/shell/configuration/my-id-writer.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { plaintext } from '../../src/shell/node/network.js'
import { nodeFileSystem } from '../../src/shell/node/storage/file-system.js'
import { isReconfigurable } from '../../src/shell/server/membership.js'
import { BLANK, SuperblockWriter } from '../../src/shell/storage/superblock.js'
import { StorageFailure } from '../../src/shell/storage/error.js'
import { acquireLocks } from '../../src/shell/node/storage/lock.js'
import { fileName, VERSION_DIRECTORY } from '../../src/shell/storage/names.js'
import { renameToSnapshot, writeSnapshot } from '../../src/shell/storage/snapshots.js'
import { readBackup } from './backup-file.js'

/**
 * Returns the zxid of the restored state, or Left if that zxid would fall in a reserved epoch. The epoch is one step
 * (EDGE-2) above the old ensemble's highest known epoch. This assumes that the old ensemble never advanced that far.
 * @param reached the highest epoch that the old ensemble is known to have reached
 */
export const restoredZxid = (backup: Zxid, reached: Epoch): Either<string, Zxid> => {
  const epoch = Math.max(backup.epoch, reached) + epochLimits.step
  return epoch < RESERVED_EPOCH
    ? right(Zxids.zxid(epoch, backup.counter))
    : left(
        `epoch ${epoch} is too close to the maximum. Copy the data to a new ensemble with zab cli dump and zab cli load`,
      )
}

export interface Restored {
  readonly nodes: number
  readonly backupZxid: Zxid
  readonly zxid: Zxid
  /** The members that still have to be restored on other machines. */
  readonly otherServers: readonly ServerId[]
}

/**
 * Restores the backup in `file` into the data directories of the given servers. Returns Left if the backup is invalid,
 * a server is running or has data, or a storage operation fails.
 */
export const restore = async (
  file: string,
  servers: readonly StartConfiguration[],
  reached: Epoch,
): Promise<Either<string, Restored>> => {
  try {
    const backup = await readBackup(file)
    if (isLeft(backup)) return backup
    const { database, zxid: backupZxid } = backup.right
    const zxid = restoredZxid(backupZxid, reached)
    if (isLeft(zxid)) return zxid
    const plans = servers.map((configuration) => planRestore(configuration, database))
    const members = new Map(plans.flatMap((plan) => plan.configuration.ensemble.members).map((one) => [one.id, one]))
    const conflict = await findConflict(members.values(), servers)
    if (conflict !== undefined) return left(conflict)
    for (const plan of plans) await restoreInto(plan.configuration, plan.database, zxid.right)
    const otherServers = [...members.keys()].filter((id) => !servers.some(({ self }) => self === id))
    return right({ nodes: nodeCount(database), backupZxid, zxid: zxid.right, otherServers })
  } catch (thrown) {
    if (thrown instanceof StorageFailure) return left(thrown.message)
    throw thrown
  }
}

/** Returns an error message if a server is running or has data. This precedes all writes, to avoid a partial restore. */
const findConflict = async (
  members: Iterable<Member>,
  servers: readonly DataDirectories[],
): Promise<string | undefined> => {
  for (const member of members)
    if (await isRunning(member))
      return (
        `server ${member.id} is running (${member.host}:${member.electionPort}) ` +
        'and would lose all writes made since the backup. Stop all servers first'
      )
  for (const server of servers) {
    const directory = await findExistingData(server)
    if (directory !== undefined)
      return (
        `${directory} already contains data. Move it aside and keep it, because it may hold the only copy of ` +
        'writes made after the backup. If that data descends from an earlier restore, ' +
        'run zab check data --explain before moving it, and pass its epoch as --reached'
      )
  }
  return undefined
}

/** The configuration and state of one restored server. */
interface RestorePlan {
  readonly configuration: StartConfiguration
  readonly database: Database
}

/**
 * Decides whether a restored server keeps the membership stored in the backup. A stored membership overrides zoo.cfg
 * (RECFG-4). It is kept if it matches zoo.cfg, apart from servers that joined later. Otherwise it is removed, so that
 * servers restored on other machines do not contact the original ensemble.
 */
const planRestore = (configuration: StartConfiguration, database: Database): RestorePlan => {
  const saved = configurationIn(database)
  if (saved === undefined) return { configuration, database }
  return isReconfigurable(configuration) && isExtensionOf(saved, configuration.ensemble)
    ? { configuration: { ...configuration, ensemble: saved }, database }
    : { configuration, database: withConfigurationText(database, '', Zxids.ZERO) }
}

/** True if the backup's configuration is newer than the one in zoo.cfg and contains all of its members. */
const isExtensionOf = (saved: Configuration, listed: Configuration): boolean =>
  Zxids.isAfter(saved.version, listed.version) &&
  listed.members.every((member) => saved.members.map(identityOf).includes(identityOf(member)))

const identityOf = ({ electionPort, host, id, quorumPort }: Member): string =>
  `${id}=${host}:${quorumPort}:${electionPort}`

type DataDirectories = Pick<StartConfiguration, 'dataDir' | 'dataLogDir'>

/**
 * Returns the first directory that already contains data, if any. Creates missing directories, and rejects on a storage
 * error.
 */
const findExistingData = async ({ dataDir, dataLogDir }: DataDirectories): Promise<string | undefined> => {
  for (const directory of new Set([dataDir, dataLogDir])) {
    const version = path.join(directory, VERSION_DIRECTORY)
    await nodeFileSystem.makeDirectory(version)
    if ((await nodeFileSystem.list(version)).length > 0) return version
  }
  return undefined
}

/**
 * Atomically writes `database` as the snapshot at `zxid`. Rejects on a storage error or if a server has locked the
 * directory.
 */
const restoreInto = async (configuration: StartConfiguration, database: Database, zxid: Zxid): Promise<void> => {
  const { dataDir, dataLogDir } = configuration
  const lock = await acquireLocks([dataDir, dataLogDir])
  const directory = { host: nodeHost, fileSystem: nodeFileSystem, dataDirectory: path.join(dataDir, VERSION_DIRECTORY) }
  const temporary = path.join(directory.dataDirectory, fileName('saving-snapshot', zxid))
  try {
    await writeMissingMyId(nodeFileSystem, configuration)
    await writeSnapshot(directory, temporary, zxid, withLastProcessed(database, zxid))
    const state = { acceptedEpoch: zxid.epoch, currentEpoch: zxid.epoch, committed: zxid }
    await new SuperblockWriter(directory, BLANK, false).update(state)
    await renameToSnapshot(directory, temporary, zxid)
    await nodeFileSystem.syncDirectory(directory.dataDirectory)
  } finally {
    await nodeFileSystem.remove(temporary)
    await lock.release()
  }
}

/** Returns the restored directories that belong to root. A server running as another user cannot use them. */
export const ownedByRoot = ({ dataDir, dataLogDir }: DataDirectories): readonly string[] =>
  [...new Set([dataDir, dataLogDir])].filter((directory) => statSync(path.join(directory, VERSION_DIRECTORY)).uid === 0)

/** A server that does not accept a connection within this time counts as stopped. */
const CONNECT_TIMEOUT_MS = 1000

/**
 * Returns true if the member's election port is open. Restored servers would win every election against a running
 * ensemble, which would then lose all writes made since the backup.
 */
const isRunning = ({ host, electionPort }: Pick<Member, 'host' | 'electionPort'>): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = plaintext.dial({ host, port: electionPort })
    /** Releases the timer and the socket, and reports the result. */
    const end = (isOpen: boolean): void => {
      clearTimeout(timer)
      socket.destroy()
      resolve(isOpen)
    }
    const timer = setTimeout(() => end(false), CONNECT_TIMEOUT_MS)
    socket.on('connect', () => end(true)).on('error', () => end(false))
  })
