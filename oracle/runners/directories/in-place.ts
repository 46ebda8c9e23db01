/** Checks data directories that their servers may be changing. */
import { stat } from 'node:fs/promises'
import * as path from 'node:path'
import type { Disk } from '../../../src/storage/inspection/disk.js'
import { withFrozenFiles } from '../../../src/storage/inspection/frozen-disk.js'
import { readOnlyFiles } from '../../../src/storage/inspection/read-only.js'
import { askLockOwner } from '../../../src/storage/node/lock.js'
import type { Verdict } from '../../verdict.js'
import type { DirectoryOptions } from './check.js'
import { checkDirectories } from './check.js'
import type { Location } from '../../../src/operator/node/location.js'
import { readCommit } from './scan.js'

/**
 * Returns the verdict on the directories, and deduces whether they are `Live`, unless `options` has a timing. Rejects with
 * a StorageFailure if a directory is unreadable.
 *
 * Each directory is frozen at its own moment, so a late one may record a commit that the early ones have yet to receive.
 * The commit points are therefore read first. A quorum had stored those transactions before any directory was frozen.
 */
export const checkInPlace = async (
  disk: Disk,
  locations: readonly Location[],
  options: DirectoryOptions = {},
): Promise<Verdict> => {
  const before = await stampFiles(disk, locations)
  const commits = await Promise.all(locations.map((each) => readCommit(readOnlyFiles(disk), each)))
  return withFrozenFiles(disk, locations, async (frozen) => {
    const isLive = before !== (await stampFiles(disk, locations)) || (await hasLockOwner(locations))
    return checkDirectories(readOnlyFiles(frozen), locations, {
      timing: isLive ? 'Live' : 'Stopped',
      ...options,
      commits,
    })
  })
}

/**
 * True if a server holds a directory's lock. If that cannot be examined, as on a read-only volume, `stampFiles`
 * decides.
 */
const hasLockOwner = async (locations: readonly Location[]): Promise<boolean> => {
  const owners = await Promise.all(locations.map(({ dataDirectory }) => askLockOwner(path.dirname(dataDirectory))))
  return owners.some(({ kind }) => kind === 'Ready' || kind === 'NotReady')
}

/** Returns a text that changes with any file in the directories. Apache ZooKeeper has no lock. */
const stampFiles = async (disk: Disk, locations: readonly Location[]): Promise<string> => {
  const stamps: string[] = []
  for (const directory of new Set(locations.flatMap((each) => [each.dataDirectory, each.directory])))
    for (const name of (await disk.list(directory)).toSorted()) {
      const status = await stat(path.join(directory, name)).catch(() => undefined)
      stamps.push([name, status?.ino, status?.size, status?.mtimeMs].join())
    }
  return stamps.join('\n')
}
