/** Summarizes the data that a restore replaces. */
import * as path from 'node:path'
import type { StartConfiguration } from '../../configuration/start-configuration.js'
import type { Configuration } from '../../core/configuration.js'
import { type Epoch, max, type Zxid } from '../../core/zxid.js'
import { epochLimits, RESERVED_EPOCH } from '../../server/peers/claims.js'
import { historyIdIn } from '../../server/peers/history-id.js'
import { diskOf } from '../../storage/inspection/disk.js'
import { readOnlyFiles } from '../../storage/inspection/read-only.js'
import { VERSION_DIRECTORY } from '../../storage/files/names.js'
import { openSuperblock } from '../../storage/recovery/recovery.js'
import type { Superblock } from '../../storage/superblock/superblock.js'
import { treeAt } from '../../storage/recovery/verified-history.js'
import type { Host } from '../../host/host.js'
import type { SnapshotHost } from '../backup/backup-file.js'
import { membersIn, salvageFacts } from '../backup/read-directory.js'

/** A server to restore, and a summary of its present files. */
export interface OldData {
  readonly server: StartConfiguration
  readonly identity: Superblock['identity']
  /** The id that a leader has drawn for the history (RECV-16.7). */
  readonly historyId: string | undefined
  readonly members: Configuration | undefined
  /** The last transaction that the server is known to have had. */
  readonly last: Zxid
  /** The highest epoch in the files, apart from forged and exhausted ones. */
  readonly epoch: Epoch
  /** True if the files are intact, and the server has neither logged nor promised anything since its snapshot. */
  readonly isUnused: boolean
}

/**
 * Summarizes a server's files, which may be damaged or absent. Changes nothing. Rejects if a layout is unknown. The
 * caller must hold the lock on the directories.
 */
export const readOldData = async (
  host: SnapshotHost & Pick<Host, 'files'>,
  server: StartConfiguration,
): Promise<OldData> => {
  const directories = {
    host,
    fileSystem: readOnlyFiles(diskOf(host)),
    dataDirectory: await host.files.realPath(server.dataDir).then(versionDirectoryOf),
    directory: await host.files.realPath(server.dataLogDir).then(versionDirectoryOf),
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
  const historyId = historyIdIn(treeAt(history, history.last))
  return { server, identity, historyId, members: membersIn(facts), last, epoch, isUnused }
}

/** Returns the directory that holds the files of a dataDir or dataLogDir. */
export const versionDirectoryOf = (directory: string): string => path.join(directory, VERSION_DIRECTORY)
