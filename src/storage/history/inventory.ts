/**
 * Finds files that another program has deleted, renamed, replaced or shortened (RECV-14). A write to such a file still
 * succeeds, so storage would otherwise notice the loss only at the next start.
 *
 * Storage makes all its own changes through `fileSystem`. Any other difference on the disk is therefore a loss.
 */
import * as path from 'node:path'
import { ZERO } from '../../core/zxid.js'
import type { File, FileStatus, FileSystem, OpenMode } from '../../host/file-system.js'
import type { Directories } from './cleaning.js'
import { toStorageError } from '../error.js'
import { logsAfter } from '../log/logs.js'
import { filesOf, type NamedFile, SUPERBLOCK } from '../files/names.js'
import { isSnapshotName, listSnapshots } from '../snapshots/snapshots.js'

/** Stands for a file that was lost or unreadable before a check. */
const ABSENT: FileStatus = { id: '', size: 0 }

const isTracked = (location: string): boolean => {
  const name = path.basename(location)
  return name === SUPERBLOCK || isSnapshotName(name) || filesOf('log', [name]).length > 0
}

/** True if NFS says that another host has deleted the file. Other errors may be transient, and show no loss. */
const isStale = (thrown: unknown): boolean => {
  const error = toStorageError(thrown)
  return error.kind === 'Io' && error.code === 'ESTALE'
}

export class Inventory {
  readonly fileSystem: FileSystem
  /** True once storage has added a snapshot to those that recovery has left. */
  hasNewSnapshot = false
  /** The last known status of the superblock, the logs and the snapshots, by path. */
  private readonly files = new Map<string, FileStatus>()
  private readonly inner: FileSystem

  constructor(private readonly directories: Directories) {
    const inner = (this.inner = directories.fileSystem)
    this.fileSystem = {
      ...inner,
      open: (location, mode) => (isTracked(location) ? this.open(location, mode) : inner.open(location, mode)),
      rename: async (from, to) => {
        const replaced = this.files.get(to)
        for (const location of [from, to]) this.files.delete(location)
        try {
          await inner.rename(from, to)
        } catch (thrown) {
          // A failed snapshot or record is not fatal, so recovery may still need the old file.
          if (replaced !== undefined) this.files.set(to, replaced)
          throw thrown
        }
        this.hasNewSnapshot ||= isSnapshotName(path.basename(to))
        await this.add(to)
      },
      remove: (location) => {
        this.files.delete(location)
        return inner.remove(location)
      },
    }
  }

  /** Adds the files that recovery has left, except for the snapshots that it could not load. */
  async addRecovered(unusable: readonly NamedFile[]): Promise<void> {
    const { dataDirectory, directory } = this.directories
    for (const parent of new Set([dataDirectory, directory]))
      for (const name of await this.inner.list(parent))
        if (!unusable.some((file) => file.name === name)) await this.add(path.join(parent, name))
  }

  /** Forgets the logs and snapshots, including the lost ones. Call it before a new history replaces them. */
  forgetHistory(): void {
    for (const location of this.files.keys()) if (path.basename(location) !== SUPERBLOCK) this.files.delete(location)
  }

  /** Returns the paths of the lost files that recovery needs. An operator may delete older logs and snapshots. */
  async findLost(): Promise<readonly string[]> {
    const locations = [...this.files.keys()]
    const names = locations.map((location) => path.basename(location))
    const snapshot = listSnapshots(names).at(-1)
    const logs = logsAfter(snapshot?.zxid ?? ZERO, names)
    const neededNames = new Set([SUPERBLOCK, snapshot?.name, ...logs.map(({ name }) => name)])
    const needed = locations.filter((location) => neededNames.has(path.basename(location)))
    const isLost = await Promise.all(needed.map((location) => this.isLost(location)))
    return needed.filter((_, index) => isLost[index])
  }

  private async isLost(location: string): Promise<boolean> {
    const known = this.files.get(location)
    const found = await this.inner.status(location).catch((thrown: unknown) => (isStale(thrown) ? undefined : known))
    // Storage replaces the superblock in the background, possibly during this check.
    if (known === undefined || known !== this.files.get(location)) return false
    if (found?.id !== known.id || found.size < known.size) return true
    this.files.set(location, found)
    return false
  }

  private async add(location: string): Promise<void> {
    if (isTracked(location)) this.files.set(location, (await this.inner.status(location).catch(() => ABSENT)) ?? ABSENT)
  }

  /** Opens a file and follows its size. Writes are not wrapped, because they never shorten it. */
  private async open(location: string, mode: OpenMode): Promise<File> {
    const file = await this.inner.open(location, mode)
    if (mode !== 'update') await this.add(location)
    const truncate = async (size: number): Promise<void> => {
      const known = this.files.get(location)
      // The new size would hide that the file was shortened.
      if (known !== undefined) this.files.set(location, (await this.isLost(location)) ? ABSENT : { id: known.id, size })
      await file.truncate(size)
    }
    return { ...file, truncate }
  }
}
