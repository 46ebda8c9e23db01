/** The files of one simulated process. It adds delays, faults, descriptors and the lock to the disk of its machine. */
import type { Files, Host } from '../../../src/host/host.js'
import type { File, OpenMode } from '../../../src/host/file-system.js'
import { StorageFailure } from '../../../src/storage/error.js'
import { ioFailure, withDurableWrites } from '../../../src/storage/files/file-operations.js'
import { VERSION_DIRECTORY } from '../../../src/storage/files/names.js'
import { shuffle } from '../../world/random.js'
import type { SimulatedDisk, SimulatedFile } from './disk.js'
import type { EventLoop, Process } from './event-loop.js'
import { TooLong } from './event-loop.js'
import { systemError } from './tcp-socket.js'

/** The parts of a `Machine` that its files use. */
interface Device {
  readonly disk: SimulatedDisk
  readonly syncMs: number
  readonly diskSlowdown: number
  diskError: 'EIO' | 'ENOSPC' | undefined
  readonly failingPart: string
  readonly written: Set<string>
  readonly locks: Map<string, Process>
  readonly onOperation: ReadonlySet<() => void>
  readonly onChange: (operation: string, path: string) => void
  readonly onMisuse: (what: string) => void
  readonly onHang: (path: string, waitedMs: number) => void
}

/** The typical duration of a disk operation other than an fsync. */
const OPERATION_MS = 0.1
/** The number of files that a process may have open. */
export const DESCRIPTORS = 1024
/** The simulated disk keeps several copies of each file in memory. */
const MAX_FILE_BYTES = 16 << 20
/** The size that a disk reports. Only a fault fills it. */
const DISK_BYTES = 2 ** 40
/** The shortest stall after which a server may exit is 10 s, and the server measures it in whole seconds. */
const HANG_MS = 9000
/** A server must stop after a stall of 30 s. */
const FAILURE_MS = 33_000

export class ProcessFiles implements Files {
  /** The faults that the process has met: a failed operation, a slow fsync, and one that took `HANG_MS`. */
  readonly faults = new Set<'error' | 'stall' | 'hang'>()
  /** The files that the process has not closed, with the modes in which it opened them. */
  readonly descriptors = new Map<File, OpenMode>()
  /** The number of operations that have changed or synced a file or a directory. */
  effects = 0
  private readonly disk: SimulatedDisk

  constructor(
    private readonly device: Device,
    private readonly loop: EventLoop,
    private readonly process: Process,
  ) {
    this.disk = device.disk
  }

  readonly list: Files['list'] = async (directory) =>
    shuffle(this.loop.random, await this.perform(() => this.disk.list(directory)))

  readonly makeDirectory: Files['makeDirectory'] = (directory) => this.perform(() => this.disk.makeDirectory(directory))

  readonly open: Files['open'] = async (path, mode) => {
    const file = await this.perform(async () => {
      if (this.descriptors.size >= DESCRIPTORS) throw ioFailure('open', path, systemError('EMFILE', path))
      if (mode !== 'update') this.prepareEntry('open', path)
      const opened = await this.disk.open(path, mode === 'createDurable' ? 'create' : mode)
      if (mode !== 'update') this.noteChange('creates', path)
      return opened
    })
    this.descriptors.set(file, mode)
    return this.wrap(file, mode)
  }

  /** Counts as no operation, so that a server's periodic check of its files triggers no fault. */
  readonly status: Files['status'] = (path) => this.disk.status(path)

  readonly rename: Files['rename'] = (from, to) =>
    this.perform(async () => {
      this.prepareEntry('rename', from)
      await this.disk.rename(from, to)
      this.touch(to)
      this.noteChange('renames a file to', to)
    })

  readonly remove: Files['remove'] = (path) =>
    this.perform(async () => {
      this.checkLock('remove', path)
      await this.disk.remove(path)
      this.noteChange('removes', path)
    })

  /** It takes one operation per entry, so that a crash can leave any part of them. */
  readonly removeDirectory: Files['removeDirectory'] = async (directory) => {
    if ((await this.typeOf(directory)) !== 'directory') return this.remove(directory)
    for (const name of await this.list(directory)) await this.removeDirectory(`${directory}/${name}`)
    await this.perform(() => this.disk.removeDirectory(directory))
  }

  readonly syncDirectory: Files['syncDirectory'] = (directory) => {
    const sync = this.disk.beginSyncDirectory(directory)
    return this.durably(directory, () => this.flush('syncDirectory', directory, sync))
  }

  readonly readFile: Files['readFile'] = (path) =>
    this.perform(async () => {
      if ((await this.stat(path)) !== 'file') return fail('EISDIR', path)
      const file = await this.disk.open(path, 'update')
      const bytes = new Uint8Array(await file.size())
      await file.read(bytes, bytes.length, 0).catch(() => fail('EIO', path))
      return bytes
    })

  readonly isDirectory: Files['isDirectory'] = (path) => this.perform(async () => (await this.stat(path)) !== 'file')

  readonly link: Files['link'] = (from, to) =>
    this.perform(async () => {
      this.prepareEntry('link', to)
      await this.disk.link(from, to)
      this.noteChange('links a file to', to)
    })

  /** The simulated disk has no symbolic links, owners or modes. */
  readonly realPath: Files['realPath'] = (path) => this.perform(() => this.stat(path)).then(() => path)

  readonly resolveWritable: Files['resolveWritable'] = (path) => Promise.resolve(path)

  readonly copyAccess: Files['copyAccess'] = () => Promise.resolve()

  readonly renameToNew: Files['renameToNew'] = (from, to) => this.link(from, to).then(() => this.remove(from))

  /** For the checks of descriptors, the file counts as one that was opened with `update`. */
  readonly openForReading: Files['openForReading'] = async (path) => {
    if ((await this.typeOf(path)) !== 'directory') return this.open(path, 'update')
    throw ioFailure('open', path, { code: 'EINVAL', message: 'not a regular file' })
  }

  readonly typeOf: Files['typeOf'] = (path) => this.perform(() => this.stat(path).catch(() => undefined))

  readonly spaceOf: Files['spaceOf'] = async (directory) => {
    await this.list(directory)
    return { totalBytes: DISK_BYTES, freeBytes: this.errorOn(directory) === 'ENOSPC' ? 0 : DISK_BYTES }
  }

  /** The lock's own files are not simulated, but it takes time, and a missing directory fails. */
  readonly lock: Host['lock'] = async (directories) => {
    for (const directory of directories) await this.list(directory)
    const { locks } = this.device
    const held = directories.find((directory) => locks.get(directory)?.isDead === false)
    if (held !== undefined) throw new StorageFailure({ kind: 'Locked', path: held })
    for (const directory of directories) locks.set(directory, this.process)
    const release = () => this.perform(async () => directories.forEach((directory) => locks.delete(directory)))
    return { check: () => Promise.resolve(), release }
  }

  private wrap(file: SimulatedFile, mode: OpenMode): File {
    const { path } = file
    // A real system may have given the number of a closed descriptor to another file.
    const ifOpen =
      <A>(operation: string, act: () => Promise<A>) =>
      (): Promise<A> => {
        if (this.descriptors.has(file)) return act()
        this.device.onMisuse(`calls ${operation} on ${path}, which it has closed`)
        return Promise.reject(ioFailure(operation, path, { code: 'EBADF', message: 'the file is closed' }))
      }
    const read: File['read'] = async (target, length, position) => file.read(within(target, length), length, position)
    const wrapped: File = {
      path,
      size: () => this.perform(ifOpen('stat', file.size)),
      read: (...request) => this.perform(ifOpen('read', () => read(...request))),
      write: (...request) => this.perform(ifOpen('write', () => this.write(file, ...request))),
      truncate: (size) => this.perform(ifOpen('truncate', () => this.truncate(file, size))),
      sync: () => {
        const sync = file.beginSync()
        return this.durably(
          path,
          ifOpen('fdatasync', () => this.flush('sync', path, sync)),
        )
      },
      close: () => this.perform(ifOpen('close', async () => void this.descriptors.delete(file))),
    }
    // A durable write takes two steps here, so that a crash can interrupt it.
    const flush = () =>
      this.durably(
        path,
        ifOpen('write', () => this.flush('sync', path, file.syncLastWrite)),
      )
    return mode === 'createDurable' ? withDurableWrites(wrapped, flush) : wrapped
  }

  /**
   * Runs an operation. It uses its buffer and takes effect after a delay. Its result may take longer still, so results
   * can overtake each other, and a process can die without learning of an effect.
   */
  private async perform<A>(act: () => Promise<A>, typicalMs = OPERATION_MS): Promise<A> {
    const { device, loop } = this
    const delayMs = loop.latency(typicalMs)
    const resultMs = loop.random.below(8) === 0 ? 0.9 * delayMs : 0
    await loop.sleep(delayMs - resultMs)
    return act().finally(() => {
      for (const each of device.onOperation) each()
      if (this.process.isDead) return new Promise(() => undefined)
      return resultMs > 0 ? loop.sleep(resultMs) : undefined
    })
  }

  private durably(path: string, act: () => Promise<void>): Promise<void> {
    const { diskSlowdown, syncMs } = this.device
    return diskSlowdown === 1 ? this.perform(act, syncMs) : this.stall(path).then(() => this.perform(act))
  }

  /** Waits for a slow disk, or until it is repaired. */
  private async stall(path: string): Promise<void> {
    const { device, loop } = this
    const delayMs = loop.latency(device.syncMs * device.diskSlowdown)
    const isRepaired = (): boolean => device.diskSlowdown === 1
    this.faults.add('stall')
    let waitedMs = 0
    for (const limitMs of [HANG_MS, FAILURE_MS, Infinity]) {
      if ((await loop.waitFor(isRepaired, Math.min(delayMs, limitMs) - waitedMs)) || delayMs <= limitMs) break
      waitedMs = limitMs
      this.faults.add('hang')
      device.onHang(path, waitedMs)
    }
  }

  private async stat(path: string): Promise<'file' | 'directory'> {
    if (this.disk.paths().includes(path)) return 'file'
    await this.disk.list(path).catch(() => fail('ENOENT', path))
    return 'directory'
  }

  /** On a full disk, writes a random prefix and fails. */
  private async write(file: File, source: Uint8Array, length: number, position: number): Promise<void> {
    this.touch(file.path)
    await this.prepareSize(file.path, position + length)
    const isFull = this.errorOn(file.path) === 'ENOSPC'
    await file.write(within(source, length), isFull ? this.loop.random.below(length) : length, position)
    this.noteChange('writes to', file.path)
    if (isFull) throw this.noSpace('write', file.path)
  }

  private async truncate(file: File, size: number): Promise<void> {
    await this.prepareSize(file.path, size)
    await file.truncate(size)
    this.noteChange('resizes', file.path)
  }

  /** Runs an fsync. It can fail on a full disk too, because a file system may allocate blocks only then. */
  private async flush(operation: 'sync' | 'syncDirectory', path: string, sync: () => Promise<void>): Promise<void> {
    const diskError = this.errorOn(path)
    this.effects += 1
    if (diskError === undefined || (diskError === 'ENOSPC' && !this.lacksSpace(path))) return sync()
    if (diskError === 'EIO') this.device.diskError = undefined
    this.faults.add('error')
    await sync().finally(this.disk.refuse(operation, path, diskError))
  }

  /** Precedes an operation that adds a name to a directory. */
  private prepareEntry(operation: string, path: string): void {
    this.checkLock(operation, path)
    if (this.lacksSpace(path)) throw this.noSpace(operation, path)
  }

  /** Precedes a write or a truncation. Ends the run, and never resolves, if the file would grow too large. */
  private async prepareSize(path: string, size: number): Promise<void> {
    this.checkLock('write', path)
    if (size <= MAX_FILE_BYTES) return
    this.loop.end({ error: new TooLong(`${path} exceeds ${MAX_FILE_BYTES} bytes`) })
    await new Promise(() => undefined)
  }

  /** Reports a change to a data file without the lock of its directory, because a second server could be using it. */
  private checkLock(operation: string, path: string): void {
    const [directory = '', name] = path.split(`/${VERSION_DIRECTORY}/`)
    if (name !== undefined && this.device.locks.get(directory) !== this.process)
      this.device.onMisuse(`calls ${operation} on ${path} without the lock of ${directory}`)
  }

  /** Draws whether a change to metadata fails on a full disk. Only some need a new block. */
  private lacksSpace(path: string): boolean {
    return this.errorOn(path) === 'ENOSPC' && this.loop.random.below(2) === 0
  }

  private errorOn(path: string): Device['diskError'] {
    return path.includes(this.device.failingPart) ? this.device.diskError : undefined
  }

  private noSpace(operation: string, path: string): StorageFailure {
    this.faults.add('error')
    return ioFailure(operation, path, { code: 'ENOSPC', message: 'no space left on device' })
  }

  private noteChange(operation: string, path: string): void {
    this.effects += 1
    this.device.onChange(operation, path)
  }

  private touch(path: string): void {
    this.device.written.delete(path)
    this.device.written.add(path)
  }
}

const fail = (code: string, path: string): Promise<never> => Promise.reject(systemError(code, path))

/** Returns the buffer of a read or a write. As in Node, it must have `length` bytes. */
const within = (buffer: Uint8Array, length: number): Uint8Array => {
  if (length < 0 || length > buffer.length) throw new RangeError(`${length} bytes exceed a buffer of ${buffer.length}`)
  return buffer
}
