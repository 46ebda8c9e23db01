/** Reads and retires the data that a restore replaces. The caller must hold the lock on the directories. */
import * as fs from 'node:fs/promises'
import * as path from 'node:path'
import type { StartConfiguration } from '../../configuration/start-configuration.js'
import type { Configuration } from '../../core/configuration.js'
import { type Epoch, max, type Zxid } from '../../core/zxid.js'
import { epochLimits, RESERVED_EPOCH } from '../../server/peers/claims.js'
import { nodeHost } from '../../shell/node/host.js'
import { attempt, inheritOwner, nodeFileSystem } from '../../storage/node/file-system.js'
import { diskOf } from '../../storage/inspection/disk.js'
import { readOnlyFiles } from '../../storage/inspection/read-only.js'
import { removeDurably, replaceFile, withFile } from '../../storage/file-operations.js'
import { INITIALIZE, SUPERBLOCK, VERSION_DIRECTORY } from '../../storage/names.js'
import { openSuperblock } from '../../storage/recovery.js'
import { BLANK, encodeSuperblock, type Superblock } from '../../storage/superblock.js'
import { membersIn, salvageFacts, UNFINISHED_RESTORE } from '../backup/read-directory.js'

/** A server to restore, and a summary of its present files. */
export interface OldData {
  readonly server: StartConfiguration
  readonly identity: Superblock['identity']
  readonly members: Configuration | undefined
  /** The last transaction that the server is known to have had. */
  readonly last: Zxid
  /** The highest epoch in the files, apart from forged and exhausted ones. */
  readonly epoch: Epoch
  /** True if the files are intact, and the server has neither logged nor promised anything since its snapshot. */
  readonly isUnused: boolean
}

/** Summarizes a server's files, which may be damaged or absent. Changes nothing. Rejects if a layout is unknown. */
export const readOldData = async (server: StartConfiguration): Promise<OldData> => {
  const directories = {
    host: nodeHost,
    fileSystem: readOnlyFiles(diskOf(nodeHost)),
    dataDirectory: await fs.realpath(server.dataDir).then(versionIn),
    directory: await fs.realpath(server.dataLogDir).then(versionIn),
    log: () => undefined,
  }
  const facts = await salvageFacts(directories, await openSuperblock(directories, { listed: undefined }))
  const { damage, epochs, hasLogs, history, namedEpoch } = facts
  const { committed, identity, standing } = facts.superblock.content
  const last = max(history.last, committed)
  // Only forged messages or damage put an epoch this far beyond the last transaction (EDGE-2).
  const limit = Math.min(last.epoch + epochLimits.catchUp, RESERVED_EPOCH - epochLimits.step)
  const plausible = [last.epoch, namedEpoch, epochs.acceptedEpoch].filter((each) => each < limit)
  const epoch = plausible.reduce((highest, each) => Math.max(highest, each), 0)
  const isUnused = standing === 'Complete' && damage.length === 0 && !hasLogs && epochs.acceptedEpoch === last.epoch
  return { server, identity, members: membersIn(facts), last, epoch, isUnused }
}

/** Returns the directory that holds the files of a dataDir or dataLogDir. */
export const versionIn = (directory: string): string => path.join(directory, VERSION_DIRECTORY)

const KEPT_PREFIX = 'before-restore-'

/**
 * Moves the files to `version-2/before-restore-TIME`, which has the layout of a dataDir. It is inside `version-2`,
 * because that may be a mount point or a link. Returns all such folders, including those of earlier attempts.
 *
 * After an interruption, either the old files are unchanged, or the server refuses to start.
 */
export const keepAside = async (old: OldData): Promise<readonly string[]> => {
  const parents = new Set([await fs.realpath(old.server.dataDir), await fs.realpath(old.server.dataLogDir)])
  const folder = KEPT_PREFIX + new Date().toISOString().replaceAll(/[-:]/g, '')
  for (const parent of parents) {
    await removeDurably(nodeFileSystem, parent, INITIALIZE)
    await nodeFileSystem.makeDirectory(versionIn(parent))
    await linkFiles(versionIn(parent), versionIn(path.join(versionIn(parent), folder)))
  }
  await markUnfinished(old)
  const kept: string[] = []
  for (const directory of [...parents].map(versionIn)) {
    for (const name of await filesIn(directory))
      if (name !== SUPERBLOCK) await nodeFileSystem.remove(path.join(directory, name))
    await nodeFileSystem.syncDirectory(directory)
    for (const name of await nodeFileSystem.list(directory))
      if (name.startsWith(KEPT_PREFIX)) kept.push(path.join(directory, name))
  }
  return kept.toSorted()
}

/** Unlike renames, hard links never leave a history split between two folders. */
const linkFiles = async (from: string, to: string): Promise<void> => {
  const names = await filesIn(from)
  if (names.length === 0) return
  await nodeFileSystem.makeDirectory(to)
  for (const name of names) await linkOrCopy(path.join(from, name), path.join(to, name))
  await nodeFileSystem.syncDirectory(to)
}

/** A shared folder may lack hard links. */
const linkOrCopy = (from: string, to: string): Promise<void> =>
  fs.link(from, to).catch(async () => {
    await attempt('copy', to, () => fs.copyFile(from, to, fs.constants.COPYFILE_EXCL))
    await inheritOwner(to)
    await withFile(nodeFileSystem, to, (file) => file.sync())
  })

const filesIn = async (directory: string): Promise<readonly string[]> => {
  const entries = await attempt('list', directory, () => fs.readdir(directory, { withFileTypes: true }))
  return entries.filter((entry) => !entry.isDirectory()).map(({ name }) => name)
}

/** Writes a superblock that no server accepts. It preserves the summary for a repeated restore. */
const markUnfinished = ({ epoch, identity, last, members, server }: OldData): Promise<void> => {
  const bytes = encodeSuperblock({
    ...BLANK,
    identity: { ...identity, ensemble: UNFINISHED_RESTORE },
    standing: 'Damaged',
    acceptedEpoch: epoch,
    committed: last,
    configuration: members,
  })
  return replaceFile(nodeFileSystem, versionIn(server.dataDir), SUPERBLOCK, bytes)
}
