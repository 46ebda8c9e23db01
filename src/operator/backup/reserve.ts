/** Keeps a backup from using the space that a server on the same disk needs. */
import type { File } from '../../host/file-system.js'
import type { Files, Space } from '../../host/host.js'
import { showBytes } from '../../text/quantities.js'
import { BackupError } from './failure.js'

/** The room for a server's logs is this share of the file system, up to a limit. */
const LOG_SHARE = 1 / 5
const MAX_LOG_BYTES = 5 * 2 ** 30

/** Returns the space that must stay free beside a backup: room for logs, and for a snapshot of the same size. */
export const reserveFor = ({ totalBytes }: Space, backupBytes: number): number =>
  Math.min(LOG_SHARE * totalBytes, MAX_LOG_BYTES) + backupBytes

/**
 * Returns files whose writes fail instead of using the reserve of `directory`. Each write measures the space again,
 * because the server writes too.
 */
export const withReserve = (files: Files, directory: string): Files => {
  const guard = (file: File): File => ({
    ...file,
    write: async (source, length, position) => {
      const space = await files.spaceOf(directory)
      const reserve = reserveFor(space, position + length)
      if (space.freeBytes - length < reserve) throw noRoom(directory, reserve)
      await file.write(source, length, position)
    },
  })
  return { ...files, open: (path, mode) => files.open(path, mode).then(guard) }
}

const noRoom = (directory: string, reserveBytes: number): BackupError =>
  new BackupError({
    side: 'target',
    code: 'no-room',
    text:
      `${directory}: the backup's disk has no room for another backup, because at least ${showBytes(reserveBytes)} ` +
      'must stay free for the server. Enlarge that file system, or move old backups elsewhere',
  })
