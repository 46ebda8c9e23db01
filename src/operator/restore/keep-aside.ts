/** Archives the data that a restore replaces. The caller must hold the lock on the directories. */
import * as path from 'node:path'
import type { Files } from '../../host/host.js'
import { epochInId, isRestored } from '../../server/peers/identity.js'
import { removeDurably, replaceFile } from '../../storage/files/file-operations.js'
import { INITIALIZE, SUPERBLOCK } from '../../storage/files/names.js'
import { BLANK, encodeSuperblock } from '../../storage/superblock/superblock.js'
import { UNFINISHED_RESTORE } from '../backup/read-directory.js'
import { type OldData, versionDirectoryOf } from './old-data.js'

const KEPT_PREFIX = 'before-restore-'
/** The name of an archive folder until it has all files. */
const PARTIAL = 'before-restore.part'

/**
 * Moves the files to `version-2/before-restore-TIME`, which has the layout of a dataDir. It is inside `version-2`,
 * because that may be a mount point or a link. Returns all such folders, including those of earlier attempts.
 *
 * After an interruption, either the old files are unchanged, or the server refuses to start. The first folder of all
 * attempts has every old file.
 */
export const keepAside = async (files: Files, old: OldData, newId: string): Promise<readonly string[]> => {
  const parents = new Set([await files.realPath(old.server.dataDir), await files.realPath(old.server.dataLogDir)])
  const folder = KEPT_PREFIX + new Date().toISOString().replaceAll(/[-:]/g, '')
  for (const parent of parents) {
    await files.makeDirectory(versionDirectoryOf(parent))
    await removeDurably(files, parent, INITIALIZE)
    await linkFiles(files, versionDirectoryOf(parent), folder)
  }
  await markUnfinished(files, old, newId)
  const kept: string[] = []
  for (const directory of [...parents].map(versionDirectoryOf)) {
    for (const name of await filesIn(files, directory))
      if (name !== SUPERBLOCK) await files.remove(path.join(directory, name))
    await files.syncDirectory(directory)
    for (const name of await files.list(directory))
      if (name.startsWith(KEPT_PREFIX)) kept.push(path.join(directory, name))
  }
  return kept.toSorted()
}

/**
 * Hard-links the files of `directory` into its new subfolder `folder`, which appears atomically. With renames, a crash
 * could split the history between the two places.
 */
const linkFiles = async (files: Files, directory: string, folder: string): Promise<void> => {
  const names = await filesIn(files, directory)
  if (names.length === 0) return
  const partial = path.join(directory, PARTIAL)
  const target = versionDirectoryOf(partial)
  await files.makeDirectory(target)
  for (const name of await files.list(target)) await files.remove(path.join(target, name))
  for (const name of names) await files.link(path.join(directory, name), path.join(target, name))
  for (const each of [target, partial]) await files.syncDirectory(each)
  await files.rename(partial, path.join(directory, folder))
  await files.syncDirectory(directory)
}

const filesIn = async (files: Files, directory: string): Promise<readonly string[]> => {
  const names: string[] = []
  for (const name of await files.list(directory))
    if ((await files.typeOf(path.join(directory, name))) !== 'directory') names.push(name)
  return names
}

/** Writes a superblock that no server accepts. It keeps what a repeated restore needs to know of the old data. */
const markUnfinished = (files: Files, old: OldData, newId: string): Promise<void> => {
  const { epoch, identity, last, members, server } = old
  // Even a wiped server may have served under the id in its zoo.cfg. A higher epoch makes `checkId` refuse that id.
  const served = isRestored(server.ensembleId) && server.ensembleId !== newId ? epochInId(server.ensembleId) + 1 : 0
  const bytes = encodeSuperblock({
    ...BLANK,
    identity: { ...identity, ensemble: UNFINISHED_RESTORE },
    standing: 'Damaged',
    acceptedEpoch: Math.max(epoch, served),
    committed: last,
    configuration: members,
  })
  return replaceFile(files, versionDirectoryOf(server.dataDir), SUPERBLOCK, bytes)
}
