/**
 * Makes the folders of `zab init` list the current members. The operator reinstalls hosts from them, and an empty server
 * knows only the voters in its zoo.cfg.
 */
import { rmSync } from 'node:fs'
import path from 'node:path'
import { replaceFile } from '../../../oracle/runners/launcher/directory.js'
import { memberOf, removedMembersIn, withMembers, withValue } from '../../configuration/server-lines.js'
import type { Configuration, Member } from '../../core/configuration.js'
import { hasSameAddresses } from '../../service/configuration/server-line.js'
import { refreshClientFiles } from './client-files.js'
import { type ExistingEnsemble, type Folder, highestOf, serversIn } from './existing-ensemble.js'
import { FILES, folderOf } from './layout.js'

/** Updates the members' folders and the client files. Each file is replaced atomically, so a repetition completes the rest. */
export const updateFolders = (
  existing: ExistingEnsemble,
  ensemble: Configuration,
  ensembleId: string | undefined,
): void => {
  const { folders, lastId, out } = existing
  const removed = removedFrom(ensemble, folders)
  replaceFile(path.join(out, FILES.lastId), `${highestOf([lastId, ...ensemble.members.map(({ id }) => id)])}\n`)
  refreshClientFiles(out, ensemble)
  for (const folder of folders.filter(({ spec }) => memberOf(ensemble, spec.id) !== undefined)) {
    const text = refreshedText(folder, ensemble, ensembleId, removed)
    if (text !== folder.text) replaceFile(folder.file, folder.encode(text))
  }
}

/** Like `updateFolders`, but then also deletes the folders of removed servers, which the others have recorded by then. */
export const refreshFolders = (
  existing: ExistingEnsemble,
  ensemble: Configuration,
  ensembleId: string | undefined,
): void => {
  const { folders, out } = existing
  updateFolders(existing, ensemble, ensembleId)
  // The last folders hold the only copy of the secrets.
  if (folders.every(({ spec }) => memberOf(ensemble, spec.id) === undefined)) return
  for (const { id } of removedFrom(ensemble, folders)) {
    rmSync(path.join(folderOf(out, id), 'zoo.cfg'), { force: true })
    rmSync(folderOf(out, id), { recursive: true, force: true })
  }
}

/**
 * Returns the servers that will never be members again. A server that only its own folder lists may be about to join, unless
 * a repeated command has given its address to a later id.
 */
const removedFrom = (ensemble: Configuration, folders: readonly Folder[]): readonly Member[] => {
  const isSuperseded = (own: Member): boolean =>
    ensemble.members.some((member) => member.id > own.id && hasSameAddresses(member, own))
  const former = folders.flatMap((folder) =>
    serversIn(folder).filter((server) => server.id !== folder.spec.id || isSuperseded(server)),
  )
  return [...new Map(former.map((server) => [server.id, server])).values()].filter(({ id }) => !memberOf(ensemble, id))
}

/** The ensemble has had its first start, so `db.autocreate=false` keeps reinstalled servers from founding another. */
const refreshedText = (
  { settings, text }: Folder,
  ensemble: Configuration,
  ensembleId: string | undefined,
  removed: readonly Member[],
): string => {
  const recorded = removedMembersIn(text).map(({ id }) => id)
  const leavers = removed.filter(({ id }) => !recorded.includes(id))
  const lines = withValue(withMembers(text, settings.ensemble, ensemble, leavers), 'db.autocreate', 'false')
  return ensembleId === undefined ? lines : withValue(lines, 'ensembleId', ensembleId)
}
