/** Writes the first files of a server whose ensemble starts from a backup. */
import * as path from 'node:path'
import { isReconfigurable, type Listed, membersOf } from '../configuration/membership.js'
import type { Configuration } from '../core/configuration.js'
import { newLeaderZxid, type Zxid, ZERO } from '../core/zxid.js'
import { applyToDraft } from '../service/apply.js'
import { renderConfigurationText } from '../membership/configuration-text.js'
import { type Database, draftOf, finish, withConfigurationText, withLastProcessed } from '../service/database.js'
import { ID_PATH } from '../service/path.js'
import { keys } from '../collections/sorted-map.js'
import { find } from '../service/tree.js'
import { writeEpoch } from './superblock/epoch-files.js'
import { ACCEPTED_EPOCH, CURRENT_EPOCH, fileName } from './files/names.js'
import { renameToSnapshot, type SnapshotDirectory, writeSnapshot } from './snapshots/snapshots.js'
import { BLANK, type Superblock, SuperblockWriter } from './superblock/superblock.js'

/**
 * Returns the state of the new ensemble. It has no sessions and no ephemeral znodes, because a client may have released
 * its lock after the backup. It lacks the id of the old history, so its first leader draws another one (RECV-16.7).
 * @param first the first configuration (RECFG-9). Without one, the members come from zoo.cfg.
 */
export const restoredDatabase = (backup: Database, zxid: Zxid, first?: Configuration): Database => {
  const text = first === undefined ? '' : renderConfigurationText(first)
  const draft = draftOf(withConfigurationText(backup, text, first?.version ?? ZERO))
  for (const sessionId of new Set([...keys(backup.sessions), ...keys(backup.ephemerals)]))
    applyToDraft(draft, { zxid, timeMs: 0, sessionId }, { type: 'closeSession', paths: [] })
  if (find(backup.tree, ID_PATH) !== undefined)
    applyToDraft(draft, { zxid, timeMs: 0, sessionId: 0n }, { type: 'delete', path: ID_PATH })
  return withLastProcessed(finish(draft), zxid)
}

/**
 * Restores a backup into an empty directory. The superblock is written last, so a crash leaves an incomplete server.
 * @param zxid the zxid of the restored state, in an epoch that the old ensemble never reached
 * @param listed the zoo.cfg of a server that is not standalone
 */
export const restoreDirectory = async (
  directory: SnapshotDirectory,
  backup: Database,
  zxid: Zxid,
  identity: Superblock['identity'],
  listed?: Listed,
): Promise<void> => {
  const version = newLeaderZxid(zxid.epoch)
  const first = listed !== undefined && isReconfigurable(listed) ? { ...listed.ensemble, version } : undefined
  const temporary = path.join(directory.dataDirectory, fileName('saving-snapshot', zxid))
  try {
    await writeSnapshot(directory, temporary, zxid, restoredDatabase(backup, zxid, first))
    await renameToSnapshot(directory, temporary, zxid)
  } finally {
    await directory.fileSystem.remove(temporary)
  }
  await writeEpoch(directory, ACCEPTED_EPOCH, zxid.epoch)
  await writeEpoch(directory, CURRENT_EPOCH, zxid.epoch)
  await new SuperblockWriter(directory, BLANK, false).update({
    identity,
    configuration: listed && membersOf(listed, first),
    standing: 'Complete',
    acceptedEpoch: zxid.epoch,
    currentEpoch: zxid.epoch,
    committed: zxid,
    snapshotLimit: zxid,
  })
}
