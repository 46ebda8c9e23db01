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
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { StartConfiguration } from '../../configuration/start-configuration.js'
import type { Member, ServerId } from '../../core/configuration.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import type { Host } from '../../host/host.js'
import { problemOf } from '../../host/runtime/problem.js'
import { historyIdIn } from '../../server/peers/history-id.js'
import { epochInId } from '../../server/peers/identity.js'
import { configurationIn } from '../../service/configuration-node.js'
import { errorLines } from '../../text/configuration-error.js'
import { nodeCount } from '../../service/database.js'
import { showDamage, StorageFailure } from '../../storage/error.js'
import { writeMissingMyId } from '../../storage/settings/my-id-writer.js'
import { restoredDatabase, restoreDirectory } from '../../storage/restore.js'
import type { Backup, SnapshotHost } from '../backup/backup-file.js'
import { chooseId, type IdOptions } from './choose-id.js'
import { ID_RANDOM_BYTES } from './ensemble-id.js'
import { keepAside } from './keep-aside.js'
import { type OldData, readOldData, versionDirectoryOf } from './old-data.js'
import { findRunning, isLeftOut, newMembersOf, oldVotersOf } from './old-servers.js'
import { type RestoreFailure, stillRunning } from './failure.js'
import { type ReadConfiguration, readTarget, type Target, writeId } from './zoo-cfg.js'

/** The parts of a `Host` that a restore needs. */
export type RestoreHost = SnapshotHost & Pick<Host, 'dial' | 'files' | 'lock' | 'randomBytes'>

export interface RestoreOptions extends IdOptions {
  /** The new ensemble is a separate copy, so the backup's servers may keep running. */
  readonly clone?: true
}

export interface RestoreRequest extends RestoreOptions {
  /** The zoo.cfg of each server on this host. */
  readonly zooCfgs: readonly string[]
  readonly readConfiguration: ReadConfiguration
  /** A function, because a container must read the backup before it drops root. */
  readonly readBackup: () => Promise<Either<string, Backup>>
  readonly warn: (text: string) => Promise<void>
}

export interface Restored {
  /** The restored servers, as they were configured before. */
  readonly servers: readonly StartConfiguration[]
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
  /** The ids of the replaced histories that differ from the backup's (RECV-16.7). */
  readonly otherHistories: readonly string[]
  /** The folders with the replaced files. */
  readonly kept: readonly string[]
  /** The zoo.cfg files that lack the new id. Their servers refuse to start until the operator has set it. */
  readonly unedited: readonly string[]
}

/**
 * Replaces the data of the given servers with the backup, and sets the new id in each zoo.cfg. A Right means that all
 * files are durable. After an interruption, each server has its old data, refuses to start, or is fully restored.
 */
export const restore = async (
  host: RestoreHost,
  request: RestoreRequest,
): Promise<Either<RestoreFailure, Restored>> => {
  const targets: Target[] = []
  for (const zooCfg of request.zooCfgs) {
    const target = await readTarget(host.files, zooCfg, request.readConfiguration)
    if (isLeft(target)) return left({ code: 'configuration', text: errorLines(target.left).join('\n') })
    targets.push(target.right)
  }
  try {
    const directories = targets.flatMap(({ server }) => [server.dataDir, server.dataLogDir])
    for (const directory of directories) await host.files.makeDirectory(directory)
    const lock = await host.lock(directories)
    for (const text of lock.unsupported ?? []) await request.warn(text)
    return await restoreLocked(host, targets, request).finally(lock.release)
  } catch (thrown) {
    if (!(thrown instanceof StorageFailure)) throw thrown
    const { error, message } = thrown
    if (error.kind === 'Locked') return left(stillRunning(`another process holds ${error.path}`))
    const text = error.kind === 'Io' ? `${showDamage(error)}. Fix the cause, and repeat this command` : message
    return left({ code: 'storage', text })
  }
}

const STOP_PROXY = 'Stop that server first, and then any proxy that still accepts connections for it'

/** All checks precede the first write, so a refusal changes no data. */
const restoreLocked = async (
  host: RestoreHost,
  targets: readonly Target[],
  request: RestoreRequest,
): Promise<Either<RestoreFailure, Restored>> => {
  // The old data comes first, so that only one tree is in memory at a time.
  const local: OldData[] = []
  for (const { server } of targets) local.push(await readOldData(host, server))
  const read = await request.readBackup()
  if (isLeft(read)) return left({ code: 'backup', text: read.left })
  const backup = read.right
  const oldVoters = oldVotersOf(local, configurationIn(backup.database), request.clone === true)
  const running = await findRunning(host, local, oldVoters)
  if (running !== undefined) return left(stillRunning(`${running}. ${STOP_PROXY}`))
  const chosen = chooseId(backup, local, request, host.randomBytes(ID_RANDOM_BYTES))
  if (isLeft(chosen)) return chosen
  const outcome = outcomeOf(backup, local, oldVoters, chosen.right)
  // This comes first, because a repeated command would no longer find the old data.
  for (const id of outcome.otherHistories) await request.warn(explainOtherHistory(id, backup))

  const kept: (readonly string[])[] = []
  for (const old of local) kept.push(await keepAside(host.files, old, outcome.ensembleId))
  for (const { server } of local) await restoreInto(host, server, backup, outcome)
  const unedited: string[] = []
  for (const { zooCfg } of targets)
    await writeId(host.files, zooCfg, outcome.ensembleId, request.readConfiguration).catch((thrown: unknown) => {
      unedited.push(zooCfg)
      const remedy = `The server refuses to start until you set ensembleId=${outcome.ensembleId}`
      return request.warn(`cannot edit ${zooCfg}: ${problemOf(thrown)}. ${remedy}`)
    })
  return right({ ...outcome, kept: kept.flat(), unedited })
}

/** Returns the part of the result that is known before the first write. */
const outcomeOf = (
  { database, zxid: backupZxid }: Backup,
  local: readonly OldData[],
  oldVoters: readonly Member[],
  ensembleId: string,
): Omit<Restored, 'kept' | 'unedited'> => {
  const zxid = Zxids.zxid(epochInId(ensembleId), backupZxid.counter)
  const servers = local.map(({ server }) => server)
  const ids = new Set(newMembersOf(local).map(({ id }) => id))
  // The data of 0.1.0 and of Apache ZooKeeper has no id, so a missing one shows nothing.
  const backupId = historyIdIn(database)
  const histories = new Set(local.flatMap(({ historyId }) => historyId ?? []))
  return {
    servers,
    ensembleId,
    nodes: nodeCount(restoredDatabase(database, zxid)),
    backupZxid,
    zxid,
    otherServers: [...ids].filter((id) => servers.every(({ self }) => self !== id)),
    leftOut: oldVoters.filter((voter) => isLeftOut(local, voter)),
    replacedZxid: local.map(({ last }) => last).reduce(Zxids.max, Zxids.ZERO),
    otherHistories: backupId === undefined ? [] : [...histories].filter((id) => id !== backupId),
  }
}

const explainOtherHistory = (id: string, { database }: Backup): string =>
  `the data that this command replaces has the id ${id}, but the backup has the id ${historyIdIn(database) ?? 'none'}. ` +
  'The backup is from another ensemble, or older than the last restore. If you have chosen the wrong backup or host, ' +
  'start no server, and keep the old files that this command sets aside'

/** Writes the files of one server. Rejects on a storage error. */
const restoreInto = async (
  host: RestoreHost,
  configuration: StartConfiguration,
  { database }: Backup,
  { ensembleId: ensemble, zxid }: Pick<Restored, 'ensembleId' | 'zxid'>,
): Promise<void> => {
  const { dataDir, self } = configuration
  const directory = { host, fileSystem: host.files, dataDirectory: versionDirectoryOf(dataDir) }
  await writeMissingMyId(host.files, configuration)
  if (configuration.standalone) await restoreDirectory(directory, database, zxid, { ensemble })
  else await restoreDirectory(directory, database, zxid, { ensemble, server: self }, configuration)
}
