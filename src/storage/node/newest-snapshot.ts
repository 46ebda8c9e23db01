/** Finds the newest snapshot for admin commands, which are synchronous. */
import { readdirSync, statSync } from 'node:fs'
import * as path from 'node:path'
import type { SnapshotView } from '../../admin/view.js'
import type { Settings } from '../../configuration/settings.js'
import { VERSION_DIRECTORY } from '../files/names.js'
import { listSnapshots } from '../snapshots/snapshots.js'

/** Returns the newest snapshot's zxid and modification time. Returns undefined if it is absent or cannot be read. */
export const newestSnapshotOf = ({ dataDir }: Pick<Settings, 'dataDir'>): SnapshotView | undefined => {
  const directory = path.join(dataDir, VERSION_DIRECTORY)
  try {
    const newest = listSnapshots(readdirSync(directory)).at(-1)
    return newest === undefined
      ? undefined
      : { zxid: newest.zxid, writtenAtMs: statSync(path.join(directory, newest.name)).mtimeMs }
  } catch {
    return undefined
  }
}
