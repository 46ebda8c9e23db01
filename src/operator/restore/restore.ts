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
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import { epochLimits, RESERVED_EPOCH } from '../../server/peers/claims.js'
import { epochInId } from '../../server/peers/identity.js'
import type { Member, ServerId } from '../../core/configuration.js'
import type { Epoch, Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { configurationIn } from '../../service/configuration/data.js'
import { nodeCount } from '../../service/database.js'
import type { StartConfiguration } from '../../configuration/start-configuration.js'
import { writeMissingMyId } from '../../storage/my-id-writer.js'
import { nodeHost } from '../../shell/node/host.js'
import { nodeFileSystem } from '../../storage/node/file-system.js'
import { showDamage, StorageFailure } from '../../storage/error.js'
import { acquireLocks } from '../../storage/node/lock.js'
import { restoredDatabase, restoreDirectory } from '../../storage/restore.js'
import type { Backup } from '../backup/backup-file.js'
import { drawId, isIdOf } from './ensemble-id.js'
import { keepAside, type OldData, readOldData, versionIn } from './old-data.js'
import { findRunning, isLeftOut, newMembersOf, oldVotersOf } from './old-servers.js'
import { UNFINISHED_RESTORE } from '../backup/read-directory.js'

export interface RestoreOptions {
  /** The id that the first restore drew, or `new` to draw one. By default, only the lowest server id may draw one. */
  readonly ensembleId?: string
  /** The highest epoch that the old ensemble is known to have reached. */
  readonly reached: Epoch
  /** The new ensemble is a separate copy, so the backup's servers may keep running. */
  readonly clone?: true
}

export interface Restored {
  readonly ensembleId: string
  readonly nodes: number
  readonly backupZxid: Zxid
  readonly zxid: Zxid
  /** The members that this call has not restored. */
  readonly otherServers: readonly ServerId[]
  /** The old voters that the new ensemble omits. */
  readonly leftOut: readonly Member[]
  /** The last transaction of the replaced data. */
  readonly replacedZxid: Zxid
  /** The folders with the replaced files. */
  readonly kept: readonly string[]
}

const RUNBOOK = 'docs/runbook.md#restore'
const STOP_PROXY = 'Stop that server first, and then any proxy that still accepts connections for it'
const TO_REJOIN = 'To bring one server back into an ensemble that serves, see docs/troubleshooting.md#lost-disk'

/**
 * Replaces the data of the given servers with the backup. They refuse to start until zoo.cfg has the new id.
 * Returns Left if the backup or the id is invalid, a server is running, or storage fails.
 */
export const restore = async (
  readBackup: () => Promise<Either<string, Backup>>,
  servers: readonly StartConfiguration[],
  options: RestoreOptions,
  warn: (text: string) => Promise<void>,
): Promise<Either<string, Restored>> => {
  try {
    const directories = servers.flatMap(({ dataDir, dataLogDir }) => [dataDir, dataLogDir])
    for (const directory of directories) await nodeFileSystem.makeDirectory(directory)
    const lock = await acquireLocks(directories)
    for (const text of lock.unsupported ?? []) await warn(text)
    return await restoreLocked(readBackup, servers, options).finally(lock.release)
  } catch (thrown) {
    if (!(thrown instanceof StorageFailure)) throw thrown
    const { error, message } = thrown
    if (error.kind === 'Locked') return left(explainRunning(`another process holds ${error.path}`))
    return left(error.kind === 'Io' ? `${showDamage(error)}. Fix the cause, and repeat this command` : message)
  }
}

/** All checks precede the first write, so a refusal changes no data. */
const restoreLocked = async (
  readBackup: () => Promise<Either<string, Backup>>,
  servers: readonly StartConfiguration[],
  options: RestoreOptions,
): Promise<Either<string, Restored>> => {
  // The old data comes first, so that only one tree is in memory at a time.
  const local: OldData[] = []
  for (const server of servers) local.push(await readOldData(server))
  const read = await readBackup()
  if (isLeft(read)) return read
  const backup = read.right
  const oldVoters = oldVotersOf(local, configurationIn(backup.database), options.clone === true)
  const running = await findRunning(local, oldVoters)
  if (running !== undefined) return left(explainRunning(`${running}. ${STOP_PROXY}`))
  const chosen = chooseId(backup, local, options)
  if (isLeft(chosen)) return chosen
  const ensembleId = chosen.right
  const problem = local.map((old) => checkId(ensembleId, backup, old)).find((each) => each !== undefined)
  if (problem !== undefined) return left(problem)

  const zxid = Zxids.zxid(epochInId(ensembleId), backup.zxid.counter)
  const kept: (readonly string[])[] = []
  for (const old of local) kept.push(await keepAside(old))
  for (const server of servers) await restoreInto(server, backup, zxid, ensembleId)
  const ids = new Set(newMembersOf(local).map(({ id }) => id))
  return right({
    ensembleId,
    nodes: nodeCount(restoredDatabase(backup.database, zxid)),
    backupZxid: backup.zxid,
    zxid,
    otherServers: [...ids].filter((id) => servers.every(({ self }) => self !== id)),
    leftOut: oldVoters.filter((voter) => isLeftOut(local, voter)),
    replacedZxid: local.map(({ last }) => last).reduce(Zxids.max, Zxids.ZERO),
    kept: kept.flat(),
  })
}

/** Does not mention --clone, with which an operator in a hurry could start a second leader for the same clients. */
const explainRunning = (evidence: string): string =>
  `${evidence}. A restore replaces a whole ensemble, so all old and new servers must be stopped: see ${RUNBOOK}. ${TO_REJOIN}`

/**
 * Returns the given id, or draws one. Its epoch is one step (EDGE-2) above the backup, `reached` and the local servers.
 * Only one server draws by default, so the same command on every host cannot create several ensembles.
 */
const chooseId = (
  backup: Backup,
  local: readonly OldData[],
  { ensembleId, reached }: RestoreOptions,
): Either<string, string> => {
  if (ensembleId !== undefined && ensembleId !== 'new')
    return reached > 0
      ? left('--reached applies only to the first restore. Omit it, or restore all servers again with a new id')
      : right(ensembleId)
  const lowest = newMembersOf(local).reduce((least, { id }) => Math.min(least, id), Infinity)
  const first = local.find(({ server }) => ensembleId === 'new' || server.self === lowest)
  if (first === undefined)
    return left(
      `--ensemble-id is missing. Restore server ${lowest} first, and run the command that it prints. ` +
        'If that server is unavailable, see docs/hand-written.md#if-a-host-is-unavailable',
    )
  const known = local.reduce((highest, old) => Math.max(highest, reachedBy(old)), reached)
  const epoch = Math.max(backup.zxid.epoch, known) + epochLimits.step
  return epoch < RESERVED_EPOCH
    ? right(drawId(epoch, backup, first.server.ensemble))
    : left(
        `epoch ${epoch} is too close to the maximum. Check --reached, and see docs/troubleshooting.md#exhausted-epochs`,
      )
}

const reachedBy = ({ epoch, server }: OldData): Epoch => Math.max(epoch, epochInId(server.ensembleId))

/** Returns an error message if the server would differ from the first restored one, has used the id, or is beyond it. */
const checkId = (id: string, backup: Backup, old: OldData): string | undefined => {
  const { epoch, identity, isUnused, server } = old
  if (!isIdOf(id, backup, server.ensemble))
    return (
      `the id ${id} does not match this backup and the voters that server ${server.self} lists. ` +
      'Use the same backup and server lines for every server, and the id that the first restore printed'
    )
  const isRepeated = identity.ensemble === UNFINISHED_RESTORE || (identity.ensemble === id && isUnused)
  if (isRepeated && reachedBy(old) <= epochInId(id)) return undefined
  if (identity.ensemble === id || server.ensembleId === id)
    return (
      `server ${server.self} already has the id ${id}, so it may have acknowledged writes that the backup lacks. ` +
      `${TO_REJOIN}. To restore all servers again, see ${RUNBOOK}`
    )
  return epoch >= epochInId(id) || epochInId(server.ensembleId) + epochLimits.step > epochInId(id)
    ? `server ${server.self} has reached epoch ${reachedBy(old)}, so zxids could fall. If this is the id of a restore in ` +
        `progress, repeat its first command with --reached ${reachedBy(old)}, and use the new id on all other servers`
    : undefined
}

/** Writes the files of one server. Rejects on a storage error. */
const restoreInto = async (
  configuration: StartConfiguration,
  { database }: Backup,
  zxid: Zxid,
  ensemble: string,
): Promise<void> => {
  const { dataDir, self } = configuration
  const directory = { host: nodeHost, fileSystem: nodeFileSystem, dataDirectory: versionIn(dataDir) }
  await writeMissingMyId(nodeFileSystem, configuration)
  if (configuration.standalone) await restoreDirectory(directory, database, zxid, { ensemble })
  else await restoreDirectory(directory, database, zxid, { ensemble, server: self }, configuration)
}

/** Returns the restored directories that belong to root. A server running as another user cannot use them. */
export const ownedByRoot = ({ dataDir, dataLogDir }: StartConfiguration): readonly string[] =>
  [...new Set([dataDir, dataLogDir])].filter((directory) => statSync(versionIn(directory)).uid === 0)
