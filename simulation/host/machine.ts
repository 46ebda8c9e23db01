/** A simulated machine: a disk, a network interface and at most one process, which sees them as a `Host`. */
import { gunzipSync, gzipSync } from 'node:zlib'
import type { Compressor, Files, Host } from '../../src/shell/host.js'
import { StorageFailure } from '../../src/shell/storage/error.js'
import type { File, OpenMode } from '../../src/shell/host/file-system.js'
import { ioFailure, withDurableWrites } from '../../src/shell/storage/file-operations.js'
import { systemError } from './tcp-socket.js'
import type { SimulatedFile } from './disk.js'
import { keepSome, makeDisk } from './disk.js'
import type { EventLoop, Process } from './event-loop.js'
import { TooLong, USUAL_FACTOR } from './event-loop.js'
import type { Node, SimulatedNetwork } from './network.js'

export interface Hardware {
  /** The typical duration of an fsync. */
  readonly syncMs: number
  readonly memoryBytes: number
}

/** The typical duration of any other disk operation. */
export const OPERATION_MS = 0.1
/** The simulated disk keeps several copies of each file in memory. */
const MAX_FILE_BYTES = 16 << 20

export class Machine {
  disk = makeDisk()
  /** Undefined while no process runs. */
  process: Process | undefined
  /** Multiplies the duration of an fsync. */
  diskSlowdown = 1
  /** With EIO, the next fsync or durable write fails. With ENOSPC, every write fails. */
  diskError: 'EIO' | 'ENOSPC' | undefined
  /** True if the disk has failed or stalled since the process started. */
  hasDiskFault = false
  /** The end of the latest disk operation that took longer than a usual fsync. */
  diskSlowUntilMs = 0
  /** True if a power cut or a disk error may ever have torn or dropped a write. */
  mayHaveTornWrites = false
  /** The number of disk operations so far. */
  operations = 0
  /** Called after each disk operation, before the process learns its result. */
  readonly onOperation = new Set<() => void>()
  /** The paths that processes have written, the most recent one last. */
  readonly written = new Set<string>()
  readonly node: Node
  private readonly loop: EventLoop

  constructor(
    private readonly network: SimulatedNetwork,
    name: string,
    private readonly hardware: Hardware,
  ) {
    this.loop = network.loop
    this.node = network.addNode(name)
  }

  /** Powers the machine on and starts a process. */
  spawn(main: (host: Host) => Promise<void>, onUncaught: (error: unknown) => void): void {
    const process = (this.process = { isDead: false, pausedUntilMs: 0, onUncaught })
    this.node.isOn = true
    this.hasDiskFault = false
    this.loop.schedule(process, 0, () => void main(this.hostOf(process)).catch(onUncaught))
  }

  /** Ends the process at once. The kernel closes its connections, and keeps its unsynced writes in memory. */
  kill(): void {
    if (this.process !== undefined) this.process.isDead = true
    this.process = undefined
    this.node.closeAll()
  }

  /** Ends the process without notifying its peers. Each unsynced write is kept, lost or torn. */
  cutPower(): void {
    this.node.isOn = false
    this.mayHaveTornWrites = true
    this.kill()
    this.disk = this.disk.restart(keepSome(this.loop.random.below(2 ** 32)))
  }

  /** Returns the operating system of a process on this machine. */
  hostOf(process: Process): Host {
    const { memoryBytes } = this.hardware
    const locked = new Set<string>()
    return {
      ...this.network.viewOf(this.node, process),
      files: this.filesOf(process),
      lock: async (directories) => {
        // The lock's own files are not simulated, but a missing directory fails.
        for (const directory of directories) await this.disk.list(directory)
        const held = directories.find((directory) => locked.has(directory))
        if (held !== undefined) throw new StorageFailure({ kind: 'Locked', path: held })
        for (const directory of directories) locked.add(directory)
        const release = async () => directories.forEach((directory) => locked.delete(directory))
        return { check: () => Promise.resolve(), release }
      },
      randomBytes: (count) => Uint8Array.from({ length: count }, () => this.loop.random.below(256)),
      compressors: { gz: gzip, snappy: { compress: lacksSnappy, decompress: lacksSnappy } },
      machine: { memoryBytes, heapBytes: memoryBytes, usableBytes: memoryBytes, descriptors: 1024 },
    }
  }

  /** Adds delays and faults to the disk. An operation takes effect at its end, so a killed process has no effect. */
  private filesOf(process: Process): Files {
    const perform = async <A>(act: () => Promise<A>, typicalMs = OPERATION_MS): Promise<A> => {
      const delayMs = this.loop.latency(typicalMs)
      if (delayMs > USUAL_FACTOR * this.hardware.syncMs) this.noteSlowDisk(delayMs)
      await this.loop.sleep(delayMs)
      return act().finally(() => {
        this.operations += 1
        for (const each of this.onOperation) each()
        return process.isDead ? new Promise(() => undefined) : undefined
      })
    }
    const durably = (act: () => Promise<void>) =>
      this.diskSlowdown === 1 ? perform(act, this.hardware.syncMs) : this.stall().then(() => perform(act))
    const wrap = (file: SimulatedFile, mode: OpenMode): File => {
      let isOpen = true
      const ifOpen =
        <A>(operation: string, act: () => Promise<A>) =>
        (): Promise<A> =>
          isOpen
            ? act()
            : Promise.reject(ioFailure(operation, file.path, { code: 'EBADF', message: 'the file is closed' }))
      const wrapped: File = {
        path: file.path,
        size: () => perform(ifOpen('stat', file.size)),
        read: (target, length, position) => perform(ifOpen('read', () => file.read(target, length, position))),
        write: (source, length, position) => perform(ifOpen('write', () => this.write(file, source, length, position))),
        truncate: (size) =>
          perform(ifOpen('truncate', () => this.checkSize(file, size).then(() => file.truncate(size)))),
        sync: () => durably(ifOpen('fdatasync', () => this.flush(file, file.sync))),
        close: () => perform(ifOpen('close', async () => void (isOpen = false))),
      }
      // A durable write takes two steps here, so that a crash can interrupt it.
      const flush = () => durably(() => this.flush(file, file.syncLastWrite))
      return mode === 'createDurable' ? withDurableWrites(wrapped, flush) : wrapped
    }
    const { disk } = this
    return {
      list: (directory) => perform(() => disk.list(directory)),
      makeDirectory: (directory) => perform(() => disk.makeDirectory(directory)),
      open: async (path, mode) =>
        wrap(await perform(() => disk.open(path, mode === 'createDurable' ? 'create' : mode)), mode),
      rename: (from, to) => perform(() => disk.rename(from, to).then(() => this.touch(to))),
      remove: (path) => perform(() => disk.remove(path)),
      syncDirectory: (directory) => durably(() => disk.syncDirectory(directory)),
      readFile: (path) =>
        perform(async () => ((await this.isDirectory(path)) ? fail('EISDIR', path) : disk.read(path).slice())),
      isDirectory: (path) => perform(() => this.isDirectory(path)),
    }
  }

  /** Waits for a slow disk, or until it is repaired. */
  private async stall(): Promise<void> {
    this.hasDiskFault = true
    await this.loop.waitFor(() => this.diskSlowdown === 1, this.loop.latency(this.hardware.syncMs * this.diskSlowdown))
    this.noteSlowDisk(0)
  }

  /** Records that the disk stays slow for this long. */
  noteSlowDisk(forMs: number): void {
    this.diskSlowUntilMs = Math.max(this.diskSlowUntilMs, this.loop.nowMs + forMs)
  }

  private async isDirectory(path: string): Promise<boolean> {
    if (this.disk.paths().includes(path)) return false
    await this.disk.list(path).catch(() => fail('ENOENT', path))
    return true
  }

  /** On a full disk, writes a random prefix and fails. */
  private async write(file: File, source: Uint8Array, length: number, position: number): Promise<void> {
    this.touch(file.path)
    await this.checkSize(file, position + length)
    if (this.diskError !== 'ENOSPC') return file.write(source, length, position)
    this.hasDiskFault = this.mayHaveTornWrites = true
    await file.write(source, this.loop.random.below(length), position)
    throw ioFailure('write', file.path, { code: 'ENOSPC', message: 'no space left on device' })
  }

  private async flush({ path }: File, sync: () => Promise<void>): Promise<void> {
    if (this.diskError !== 'EIO') return sync()
    this.diskError = undefined
    this.hasDiskFault = this.mayHaveTornWrites = true
    const endRefusal = this.disk.refuse('sync', path, 'EIO')
    await sync().finally(endRefusal)
  }

  /** Ends the run, and never resolves, if a file would grow too large. */
  private async checkSize({ path }: File, size: number): Promise<void> {
    if (size <= MAX_FILE_BYTES) return
    this.loop.end({ error: new TooLong(`${path} exceeds ${MAX_FILE_BYTES} bytes`) })
    await new Promise(() => undefined)
  }

  private touch(path: string): void {
    this.written.delete(path)
    this.written.add(path)
  }
}

const fail = (code: string, path: string): Promise<never> => Promise.reject(systemError(code, path))

/** Applies a synchronous function to a whole stream, because zlib's streams use real threads. */
const atOnce = (convert: (bytes: Uint8Array) => Uint8Array): Compressor['compress'] =>
  async function* (chunks) {
    const all: Uint8Array[] = []
    for await (const chunk of chunks) all.push(new Uint8Array(chunk))
    yield convert(Buffer.concat(all))
  }

/** Level 0 produces the same bytes with every version of zlib. */
const gzip: Compressor = { compress: atOnce((bytes) => gzipSync(bytes, { level: 0 })), decompress: atOnce(gunzipSync) }

const lacksSnappy = atOnce(() => {
  throw new Error('the simulated host does not support snappy. Use gz')
})
