/**
 * Makes the folders of `zab init` list the current members. The operator reinstalls hosts from them, and an empty server
 * knows only the voters in its zoo.cfg.
 */
import { rmSync } from 'node:fs'
import path from 'node:path'
import { replaceFile } from '../../oracle/runners/launcher/directory.js'
import { memberOf, removedMembersIn, withMembers, withValue } from '../../src/configuration/server-lines.js'
import type { Configuration, Member, ServerId } from '../../src/core/configuration.js'
import { refreshClientFiles } from './client-files.js'
import { type ExistingEnsemble, type Folder, folderIdsIn, serversIn } from './existing-ensemble.js'
import { FILES, folderOf } from './layout.js'

/**
 * Updates the members' folders and the client files, and deletes the other folders. Each file is replaced atomically,
 * and a folder is deleted only after the others record its server as removed. So a repetition completes an interrupted call.
 *
 * @param spared a server that is about to become a member, whose folder stays as it is
 */
export const refreshFolders = (
  existing: ExistingEnsemble,
  ensemble: Configuration,
  ensembleId: string | undefined,
  spared?: ServerId,
): void => {
  const { folders, lastId, out } = existing
  const isGone = (id: ServerId): boolean => id !== spared && memberOf(ensemble, id) === undefined
  const removed = new Map(
    folders.flatMap(serversIn).flatMap((server) => (isGone(server.id) ? [[server.id, server]] : [])),
  )
  const current = folders.filter(({ spec }) => memberOf(ensemble, spec.id) !== undefined)
  replaceFile(path.join(out, FILES.lastId), `${Math.max(lastId, ...ensemble.members.map(({ id }) => id))}\n`)
  refreshClientFiles(out, ensemble)
  for (const folder of current) {
    const text = refreshedText(folder, ensemble, ensembleId, [...removed.values()])
    if (text !== folder.text) replaceFile(folder.file, text)
  }
  // The last folders hold the only copy of the secrets.
  if (current.length === 0) return
  // A folder above `lastId` is new, and belongs to a concurrent command.
  for (const id of folderIdsIn(out).filter((each) => isGone(each) && each <= lastId)) {
    rmSync(path.join(folderOf(out, id), 'zoo.cfg'), { force: true })
    rmSync(folderOf(out, id), { recursive: true, force: true })
  }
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
