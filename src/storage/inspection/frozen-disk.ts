/**
 * Shows the files of a running server as if the server had stopped, so that readers need not handle any change.
 *
 * All files are opened first and stay open, so later purges, renames and replacements have no effect. A server that
 * takes writes is never chased, because later records, logs and snapshots are left out. The order of the steps keeps the
 * files consistent: the superblock allows every snapshot that was listed before it was opened, and the logs that are
 * listed afterwards reach every snapshot and the recorded commit.
 *
 * Another attempt is needed only after a deletion or an election while the files are being opened, or after a truncation
 * of records that a reader still needs.
 */
import * as path from 'node:path'
import type { Limits } from '../../configuration/limits.js'
import type { ReadableFile } from '../../host/file-system.js'
import { EPOCH_FILES } from '../superblock/epoch-files.js'
import { ifDamaged, StorageFailure } from '../error.js'
import { filesOf, type NamedFile, SUPERBLOCK } from '../files/names.js'
import { listSnapshots } from '../snapshots/snapshots.js'
import { recoverFile, recoverSuperblock } from '../superblock/superblock.js'
import type { Disk, ServerDirectories } from './disk.js'
import { readOnlyFiles } from './read-only.js'
import { FrozenFile } from './frozen-file.js'

const MAX_ATTEMPTS = 200
const RETRY_MS = 20

/**
 * Calls `read` with a disk on which the files of these servers do not change. They contain every record that was
 * written before this call. `read` may be called again, and only its last result counts. Rejects with a StorageFailure
 * if a directory is unreadable, or if every attempt is disturbed.
 */
export const withFrozenFiles = async <A>(
  disk: Disk,
  [server, ...others]: readonly ServerDirectories[],
  read: (frozen: Disk) => Promise<A>,
): Promise<A> => {
  if (server === undefined) return read(disk)
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
    const frozen = new FrozenDisk(disk, server)
    try {
      if (await frozen.freeze()) return await withFrozenFiles(frozen, others, read)
    } catch (thrown) {
      if (!frozen.isShortened()) throw thrown
    } finally {
      await frozen.close()
    }
    await disk.wait(RETRY_MS)
  }
  throw keepsChanging(server)
}

/** A disk on which the two directories of one server are frozen. */
class FrozenDisk implements Disk {
  /** All paths in the directories. */
  private readonly paths = new Set<string>()
  /** The files that recovery reads, by path. A failure to open one is kept for its reader. */
  private readonly files = new Map<string, FrozenFile | StorageFailure>()
  private readonly opened: ReadableFile[] = []

  constructor(
    private readonly disk: Disk,
    private readonly directories: ServerDirectories,
  ) {}

  get limits(): Limits {
    return this.disk.limits
  }

  has(location: string): Promise<boolean> {
    return this.isFrozen(path.dirname(location)) ? Promise.resolve(this.paths.has(location)) : this.disk.has(location)
  }

  list(directory: string): Promise<readonly string[]> {
    if (!this.isFrozen(directory)) return this.disk.list(directory)
    return Promise.resolve(namesOf([...this.paths].filter((location) => path.dirname(location) === directory)))
  }

  open(location: string): Promise<ReadableFile> {
    const file = this.files.get(location)
    if (file === undefined) return this.disk.open(location)
    return file instanceof FrozenFile ? Promise.resolve(file) : Promise.reject(file)
  }

  wait(durationMs: number): Promise<void> {
    return this.disk.wait(durationMs)
  }

  /** Opens the files. Returns false if the server has meanwhile made a change after which they may not match. */
  async freeze(): Promise<boolean> {
    const { directories, disk } = this
    const epochs = await readEpochState(disk, directories)
    await this.hold(await listData(disk, directories))
    const logs = await listLogs(disk, directories)
    await this.hold(logs)
    const now = [...(await listLogs(disk, directories)), ...(await listData(disk, directories))]
    if (!hasOnlyGrown(namesOf([...this.paths]), namesOf(now))) return false
    const log = this.newestOf(logs)
    // An unreadable sector is left to the reader, which can still use the records before it.
    await log?.hideAppends(disk.limits).catch(ifDamaged(undefined))
    if (epochs !== (await readEpochState(disk, directories))) return false
    await log?.completeLastRecord(disk).catch(ifDamaged(undefined))
    return true
  }

  isShortened(): boolean {
    return this.files.values().some((file) => file instanceof FrozenFile && file.isShortened)
  }

  async close(): Promise<void> {
    await Promise.all(this.opened.map((file) => file.close()))
  }

  private isFrozen(directory: string): boolean {
    return directory === this.directories.dataDirectory || directory === this.directories.directory
  }

  private async hold(locations: readonly string[]): Promise<void> {
    for (const location of locations) this.paths.add(location)
    const needed = locations.filter((location) => isReadByRecovery(path.basename(location)))
    await Promise.all(needed.map(async (location) => this.files.set(location, await this.openFrozen(location))))
  }

  private async openFrozen(location: string): Promise<FrozenFile | StorageFailure> {
    try {
      const file = await this.disk.open(location)
      this.opened.push(file)
      return new FrozenFile(file, await file.size())
    } catch (thrown) {
      if (thrown instanceof StorageFailure) return thrown
      throw thrown
    }
  }

  /** Returns the only log to which the server can still append, unless it could not be opened. */
  private newestOf(logs: readonly string[]): FrozenFile | undefined {
    const newest = logsIn(namesOf(logs)).at(-1)
    const file = newest && this.files.get(path.join(this.directories.directory, newest.name))
    return file instanceof FrozenFile ? file : undefined
  }
}

const keepsChanging = ({ dataDirectory }: ServerDirectories): StorageFailure =>
  new StorageFailure({
    kind: 'Refused',
    label: 'changing-files',
    path: dataDirectory,
    reason:
      `another process has deleted or replaced files during each of ${MAX_ATTEMPTS} attempts to read them. ` +
      'Remedy: repeat this command, or use another server',
  })

// --- Listing

const namesOf = (locations: readonly string[]): readonly string[] => locations.map((each) => path.basename(each))

const logsIn = (names: readonly string[]): readonly NamedFile[] => filesOf('log', names)

const isLog = (name: string): boolean => [...logsIn([name]), ...filesOf('installed-log', [name])].length > 0

/** True if the file can decide what recovery finds. Temporary files and files that were set aside cannot. */
const isReadByRecovery = (name: string): boolean =>
  [SUPERBLOCK, ...EPOCH_FILES].includes(name) ||
  isLog(name) ||
  [listSnapshots([name]), filesOf('installing-snapshot', [name]), filesOf('installed-snapshot', [name])].flat().length >
    0

/** Returns the paths in the log directory. If that is also the data directory, returns only the logs. */
const listLogs = async (disk: Disk, { dataDirectory, directory }: ServerDirectories): Promise<readonly string[]> =>
  (await disk.list(directory))
    .filter((name) => directory !== dataDirectory || isLog(name))
    .map((name) => path.join(directory, name))

/** Returns the paths that `listLogs` leaves out. */
const listData = async (disk: Disk, { dataDirectory, directory }: ServerDirectories): Promise<readonly string[]> =>
  (await disk.list(dataDirectory))
    .filter((name) => directory !== dataDirectory || !isLog(name))
    .map((name) => path.join(dataDirectory, name))

// --- Changes

/** True if the only differences that matter to recovery are logs and snapshots after the last ones of `before`. */
const hasOnlyGrown = (before: readonly string[], now: readonly string[]): boolean => {
  const later = new Set(
    [logsIn, listSnapshots].flatMap((filesIn) => {
      const count = filesIn(before).length
      return count === 0
        ? []
        : filesIn(now)
            .slice(count)
            .map(({ name }) => name)
    }),
  )
  const recovered = (names: readonly string[]): string => names.filter(isReadByRecovery).toSorted().join('/')
  return recovered(before) === recovered(now.filter((name) => !later.has(name)))
}

/** Returns the values that an election or a synchronization changes, as text. The logs must match them exactly. */
const readEpochState = async (disk: Disk, { dataDirectory }: ServerDirectories): Promise<string> => {
  const directory = { fileSystem: readOnlyFiles(disk), dataDirectory }
  const { acceptedEpoch, adopted, currentEpoch, standing } = (await recoverSuperblock(directory)).content
  const state: unknown[] = [acceptedEpoch, adopted, currentEpoch, standing]
  // Apache ZooKeeper has only these files.
  for (const name of EPOCH_FILES) state.push(await recoverFile(directory, name))
  return JSON.stringify(state)
}
