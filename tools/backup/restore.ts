/**
 * Starts a new ensemble from a backup.
 *
 * The ensemble gets a new id, so it ignores the servers of the old one (RECV-16). Its state also gets a zxid in an epoch
 * that the old ensemble never reached:
 *
 * - Zxids keep rising, so they remain usable as fencing tokens (DISC-2).
 * - Clients that have seen writes newer than the backup can connect, and learn that their sessions have ended (SESS-3).
 * - An old Apache ZooKeeper server is not ignored, but elections prefer every restored server to it (ELEC-1).
 */
import { statSync } from 'node:fs'
import * as path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import { epochLimits, RESERVED_EPOCH } from '../../src/server/claims.js'
import { epochInId } from '../../src/server/identity.js'
import type { Member, ServerId } from '../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { nodeCount } from '../../src/service/database.js'
import { listedMembers } from '../../src/configuration/membership.js'
import type { StartConfiguration } from '../../src/configuration/start-configuration.js'
import { writeMissingMyId } from '../../src/shell/configuration/my-id-writer.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { plaintext } from '../../src/shell/node/network.js'
import { nodeFileSystem } from '../../src/shell/node/storage/file-system.js'
import { StorageFailure } from '../../src/shell/storage/error.js'
import { acquireLocks } from '../../src/shell/node/storage/lock.js'
import { VERSION_DIRECTORY } from '../../src/shell/storage/names.js'
import { restoredDatabase, restoreDirectory } from '../../src/shell/storage/restore.js'
import { type Backup, readBackup } from './backup-file.js'
import { drawId, isIdOf } from './ensemble-id.js'

export interface RestoreOptions {
  /** The id that the first restore drew, or `new` to draw one. By default, only the lowest server id may draw one. */
  readonly ensembleId?: string
  /** The highest epoch that the old ensemble is known to have reached. */
  readonly reached: Epoch
}

export interface Restored {
  readonly ensembleId: string
  readonly nodes: number
  readonly backupZxid: Zxid
  readonly zxid: Zxid
  /** The members that this call has not restored. */
  readonly otherServers: readonly ServerId[]
}

/**
 * Restores the backup in `file` into the data directories of the given servers. They refuse to start until zoo.cfg has
 * the new id. Returns Left if the backup or the id is invalid, a server is running or has data, or storage fails.
 */
export const restore = async (
  file: string,
  servers: readonly StartConfiguration[],
  options: RestoreOptions,
): Promise<Either<string, Restored>> => {
  try {
    const read = await readBackup(file)
    if (isLeft(read)) return read
    const backup = read.right
    const chosen = chooseId(backup, servers, options)
    if (isLeft(chosen)) return chosen
    const ensembleId = chosen.right
    const members = new Map(servers.flatMap(({ ensemble }) => ensemble.members).map((one) => [one.id, one]))
    const problem = checkId(ensembleId, backup, servers) ?? (await findConflict(members.values(), servers))
    if (problem !== undefined) return left(problem)
    const zxid = Zxids.zxid(epochInId(ensembleId), backup.zxid.counter)
    for (const server of servers) await restoreInto(server, backup, zxid, ensembleId)
    const otherServers = [...members.keys()].filter((id) => !servers.some(({ self }) => self === id))
    return right({
      ensembleId,
      nodes: nodeCount(restoredDatabase(backup.database, zxid)),
      backupZxid: backup.zxid,
      zxid,
      otherServers,
    })
  } catch (thrown) {
    if (thrown instanceof StorageFailure) return left(thrown.message)
    throw thrown
  }
}

/**
 * Returns the given id, or draws one. Its epoch is one step (EDGE-2) above the backup, `reached` and the previous restore.
 * Only one server draws by default, so the same command on every host cannot create several ensembles.
 */
const chooseId = (
  backup: Backup,
  servers: readonly StartConfiguration[],
  { ensembleId, reached }: RestoreOptions,
): Either<string, string> => {
  if (ensembleId !== undefined && ensembleId !== 'new')
    return reached > 0
      ? left('--reached applies only to the first restore. Omit it, or restore all servers again with a new id')
      : right(ensembleId)
  const lowest = servers
    .flatMap(({ ensemble }) => ensemble.members)
    .reduce((least, { id }) => Math.min(least, id), Infinity)
  const first = servers.find(({ self }) => ensembleId === 'new' || self === lowest)
  if (first === undefined)
    return left(
      `--ensemble-id is missing. Restore server ${lowest} first, and run the command that it prints. ` +
        'If that server is unavailable, add "--ensemble-id new" on one host only',
    )
  const epoch = Math.max(backup.zxid.epoch, reached, lastRestoreOf(servers)) + epochLimits.step
  return epoch < RESERVED_EPOCH
    ? right(drawId(epoch, backup, first.ensemble))
    : left(
        `epoch ${epoch} is too close to the maximum. Check --reached, and see docs/troubleshooting.md#exhausted-epochs`,
      )
}

const lastRestoreOf = (servers: readonly StartConfiguration[]): Epoch =>
  servers.reduce((highest, { ensembleId }) => Math.max(highest, epochInId(ensembleId)), 0)

/** Returns an error message if a server has used the id before, or would differ from the first restored server. */
const checkId = (id: string, backup: Backup, servers: readonly StartConfiguration[]): string | undefined => {
  if (servers.some(({ ensembleId }) => ensembleId === id))
    return (
      `zoo.cfg already has ensembleId=${id}, but a restore starts a new ensemble. To rejoin the existing ensemble, ` +
      'start this server with an empty directory. To restore all servers, omit --ensemble-id on the first one'
    )
  const other = servers.find(({ ensemble }) => !isIdOf(id, backup, ensemble))
  if (other !== undefined)
    return (
      `the id ${id} does not match this backup and the voters that server ${other.self} lists. ` +
      'Use the same backup and server lines for every server, and the id that the first restore printed'
    )
  const previous = lastRestoreOf(servers)
  return previous + epochLimits.step > epochInId(id)
    ? `zoo.cfg shows an earlier restore in epoch ${previous}, so zxids could fall. ` +
        `Restore all servers again, and add --reached ${previous} on the first one`
    : undefined
}

/** Returns an error message if a server is running or has data. This precedes all writes, to avoid a partial restore. */
const findConflict = async (
  members: Iterable<Member>,
  servers: readonly DataDirectories[],
): Promise<string | undefined> => {
  for (const member of members)
    if (await isRunning(member))
      return (
        `server ${member.id} is running (${member.host}:${member.electionPort}). Check the server lines, and stop all ` +
        'servers first. To join a restored ensemble that already serves, copy its ensembleId and start with an empty directory'
      )
  for (const server of servers) {
    const directory = await findExistingData(server)
    if (directory !== undefined)
      return (
        `${directory} already contains data. Move it aside and keep it, because it may hold the only copy of ` +
        'writes made after the backup'
      )
  }
  return undefined
}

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

/** Writes the files of one server. Rejects on a storage error or if a server has locked the directory. */
const restoreInto = async (
  configuration: StartConfiguration,
  { database }: Backup,
  zxid: Zxid,
  ensemble: string,
): Promise<void> => {
  const { dataDir, dataLogDir, self } = configuration
  const lock = await acquireLocks([dataDir, dataLogDir])
  const directory = { host: nodeHost, fileSystem: nodeFileSystem, dataDirectory: path.join(dataDir, VERSION_DIRECTORY) }
  try {
    await writeMissingMyId(nodeFileSystem, configuration)
    if (configuration.standalone) await restoreDirectory(directory, database, zxid, { ensemble })
    else await restoreDirectory(directory, database, zxid, { ensemble, server: self }, listedMembers(configuration))
  } finally {
    await lock.release()
  }
}

/** Returns the restored directories that belong to root. A server running as another user cannot use them. */
export const ownedByRoot = ({ dataDir, dataLogDir }: DataDirectories): readonly string[] =>
  [...new Set([dataDir, dataLogDir])].filter((directory) => statSync(path.join(directory, VERSION_DIRECTORY)).uid === 0)

/** A server that does not accept a connection within this time counts as stopped. */
const CONNECT_TIMEOUT_MS = 1000

/**
 * Returns true if the member's election port is open. A running old ensemble would keep acknowledging writes, which the
 * restored one lacks. A running new one may rely on writes that this server had.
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
