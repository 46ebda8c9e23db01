/**
 * Recovers a server's state from its data directory (RECV-10…12, RECV-15), in three steps: recovery-facts.ts reads,
 * recovery-plan.ts decides with the table in recovery-cases.ts, and this file writes.
 */
import * as path from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Limits } from '../../configuration/limits.js'
import { indexAfter } from '../../core/history.js'
import { slice } from '../../core/sequence.js'
import * as Zxids from '../../core/zxid.js'
import { type Directories, purge, setAside } from '../history/cleaning.js'
import { EPOCH_FILES, writeEpoch } from '../superblock/epoch-files.js'
import { StorageFailure, toStorageError } from '../error.js'
import { type DataDirectory, removeDurably } from '../files/file-operations.js'
import { repairTails } from '../log/logs.js'
import { fileName, INITIALIZE } from '../files/names.js'
import { canBeNew, describeCase, mayHaveBeenIdle, SUPERBLOCK_CASES } from './recovery-cases.js'
import { type Facts, findAbsentLog, findDeclarations, readFacts, type RecoveryOptions } from './recovery-facts.js'
import { planRecovery, type Recovered, type Write } from './recovery-plan.js'
import { renameToSnapshot, writeSnapshot } from '../snapshots/snapshots.js'
import { BLANK, type FoundSuperblock, recoverSuperblock, SuperblockWriter } from '../superblock/superblock.js'
import { newestSnapshot, NO_SNAPSHOT, treeInSlices } from './verified-history.js'

/**
 * Recovers the state and makes it durable. Rejects with a StorageFailure on an I/O error or a refusal.
 * @param retain the number of snapshots that a purge keeps. Undefined disables purging.
 */
export const recover = async (
  directories: Directories,
  options: RecoveryOptions,
  retain?: number,
): Promise<Recovered> => {
  const { fileSystem, dataDirectory, directory } = directories
  for (const each of [dataDirectory, directory]) await fileSystem.makeDirectory(each)
  await syncEntries(directories)
  const stored = await recoverSuperblock(directories, options.listed)
  const found = (await isUnusedStandalone(directories, stored, options)) ? await resetDirectory(directories) : stored
  checkSuperblock(directories, found, options)
  if (found.state === 'missing') await syncAncestors(directories)
  const facts = await readFacts(directories, found, options)
  if (facts.isDeclared && !canBeNew(facts)) await removeDeclaration(directories)
  logFindings(directories, facts)
  const plan = planRecovery(facts)
  if (isLeft(plan)) throw new StorageFailure(plan.left)
  const [recovered, writes] = plan.right
  logRecovery(directories, facts, recovered)
  const writer = new SuperblockWriter(directories, found.content, found.state === 'valid' && found.isMigrated !== true)
  const perform = async (write: Write): Promise<void> => {
    switch (write.kind) {
      case 'Purge':
        return retain === undefined ? undefined : purge(directories, retain, facts.unusable)
      case 'Superblock':
        return writer.replace(write.content)
      case 'Epoch':
        if (facts.epochs.files[write.name] === 'invalid')
          await setAside(directories, [path.join(dataDirectory, write.name)])
        return writeEpoch(directories, write.name, write.epoch)
      case 'FirstSnapshot':
        return writeFirstSnapshot(directories)
      case 'RepairTails':
        return repairTails(directories, facts.history.ends)
    }
  }
  for (const write of writes) await perform(write)
  return recovered
}

/**
 * After a process crash, directory entries may exist only in the page cache. They must be durable before a write relies
 * on them (RECV-12). The parent directories hold `version-2` and `initialize`.
 */
const syncEntries = async ({ fileSystem, dataDirectory, directory }: Directories): Promise<void> => {
  for (const each of new Set([dataDirectory, directory, path.dirname(dataDirectory), path.dirname(directory)]))
    await fileSystem.syncDirectory(each)
}

/** Makes the path to a new data directory durable. Skips an ancestor that this server cannot have changed. */
const syncAncestors = async ({ fileSystem, dataDirectory, directory }: Directories): Promise<void> => {
  for (const each of new Set([dataDirectory, directory].flatMap((version) => ancestorsOf(path.dirname(version)))))
    await fileSystem.syncDirectory(each).catch((thrown: unknown) => {
      const error = toStorageError(thrown)
      if (error.kind !== 'Io' || !['EACCES', 'EPERM', 'EROFS', 'EINVAL', 'ENOTSUP'].includes(error.code)) throw thrown
    })
}

const ancestorsOf = (directory: string): readonly string[] => {
  const parent = path.dirname(directory)
  return parent === directory ? [] : [parent, ...ancestorsOf(parent)]
}

/** True if a standalone server that has never held a transaction now joins an ensemble. */
const isUnusedStandalone = async (
  directories: Directories,
  found: FoundSuperblock,
  options: RecoveryOptions,
): Promise<boolean> => {
  const { committed, identity, standing } = found.content
  const isJoining = standing === 'Complete' && identity.server === undefined && options.listed?.standalone === false
  if (!isJoining || !Zxids.equals(committed, Zxids.ZERO)) return false
  const { damage, history } = await readFacts(directories, found, options)
  return damage.length === 0 && Zxids.equals(history.last, Zxids.ZERO)
}

/** Makes the directory count as empty. The epoch files go first, because they count as damage if they are ahead. */
const resetDirectory = async (directories: Directories): Promise<FoundSuperblock> => {
  for (const name of EPOCH_FILES) await removeDurably(directories.fileSystem, directories.dataDirectory, name)
  await new SuperblockWriter(directories, BLANK, false).replace(BLANK)
  return { state: 'valid', content: BLANK }
}

/** Deletes the file `initialize`, which would otherwise declare this server again after a later wipe. */
export const removeDeclaration = async (directories: Directories): Promise<void> => {
  for (const location of await findDeclarations(directories)) {
    await removeDurably(directories.fileSystem, location, INITIALIZE)
    const text = `deleted ${path.join(location, INITIALIZE)}, because the ensemble is no longer new`
    directories.log('info', text, 'initialize.removed')
  }
}

/** Reads the superblock. Rejects with a StorageFailure if it forbids any use of the directory. */
export const openSuperblock = async (
  directory: DataDirectory,
  options: Pick<RecoveryOptions, 'listed'>,
): Promise<FoundSuperblock> => checkSuperblock(directory, await recoverSuperblock(directory, options.listed), options)

const checkSuperblock = (
  { dataDirectory }: DataDirectory,
  superblock: FoundSuperblock,
  { listed }: Pick<RecoveryOptions, 'listed'>,
): FoundSuperblock => {
  const facts = { listed, superblock }
  const refusal = SUPERBLOCK_CASES.find(({ applies }) => applies(facts))
  if (refusal === undefined) return facts.superblock
  const reason = `${describeCase(refusal, facts)} ${refusal.explain(facts)}`
  throw new StorageFailure({ kind: 'Refused', label: refusal.label, path: dataDirectory, reason })
}

/** A write under Apache ZooKeeper would also end the wait, but a server that has lost its log would vote there. */
const AFTER_UNLOGGED_EPOCH =
  'Either Apache ZooKeeper ran without a write, or its log is lost. Remedy: change no file, and start all voters. ' +
  'If no leader repairs this server, restore as in docs/migrate.md#if-no-client-wrote-after-a-rollback'

const logFindings = ({ log }: Directories, facts: Facts): void => {
  for (const reason of facts.damage)
    if (mayHaveBeenIdle(facts)) log('warn', `${reason}. ${AFTER_UNLOGGED_EPOCH}`, 'epoch.unlogged')
    else log('warn', reason, 'storage.damaged')
}

const logRecovery = (
  { dataDirectory, directory, log }: Directories,
  facts: Facts,
  { label, situation }: Recovered,
): void => {
  const last = Zxids.show(facts.history.last)
  log('info', `${label}: ${dataDirectory}: ${situation} The readable history ends at ${last}`, 'storage.recovered')
  // With a superblock, the committed zxid detects missing logs without false alarms.
  const absent = label === 'imported' ? findAbsentLog(directory, facts) : undefined
  if (absent !== undefined)
    log(
      'warn',
      `${absent}. Remedy: if the logs are elsewhere, stop this server and correct dataLogDir`,
      'log.incomplete',
    )
}

const writeFirstSnapshot = async (directories: Directories): Promise<void> => {
  const temporary = path.join(directories.dataDirectory, fileName('saving-snapshot', Zxids.ZERO))
  await writeSnapshot(directories, temporary, Zxids.ZERO, NO_SNAPSHOT.database)
  await renameToSnapshot(directories, temporary, Zxids.ZERO)
  await directories.fileSystem.syncDirectory(directories.dataDirectory)
}

/** The state that the server starts with. `database` includes the delivered entries, and `applied` counts them. */
export type StartState = Pick<Recovered, 'applied' | 'appliedBytes' | 'database' | 'durable'>

/** Delivers the entries up to the recorded commit, so that no leader can truncate them (SYNC-9.1). */
export const deliverCommitted = async (
  { applied, appliedBytes, database, durable, superblock }: Recovered,
  limits: Limits,
): Promise<StartState> => {
  const delivered = indexAfter(durable, superblock.committed)
  const entries = slice(durable.entries, 0, delivered)
  return {
    applied: applied + delivered,
    appliedBytes: entries.reduce((sum, { transaction }) => sum + transaction.bytes.length, appliedBytes),
    database: await treeInSlices({ database, entries }, superblock.committed, limits),
    durable: { ...durable, delivered },
  }
}

/** Validates the newest snapshot and purges old files, without any other change. Rejects with a StorageFailure. */
export const purgeWithoutRecovery = async (
  directories: Directories,
  options: RecoveryOptions,
  retain: number,
): Promise<void> => {
  await syncEntries(directories)
  await openSuperblock(directories, options)
  const { snapshot, unusable } = await newestSnapshot(directories)
  if (snapshot !== undefined) await purge(directories, retain, unusable)
}
