/** A simulated machine: a disk, a network interface and processes, which see them as a `Host`. One can be a server. */
import { gunzipSync, gzipSync } from 'node:zlib'
import { limitsFor } from '../../../src/configuration/limits.js'
import type { Compressor, Host } from '../../../src/host/host.js'
import { keepSectors, keepSome, makeDisk } from './disk.js'
import type { EventLoop, Process } from './event-loop.js'
import type { Node, SimulatedNetwork } from './network.js'
import { DESCRIPTORS, ProcessFiles } from './process-files.js'
import type { SmallLimits } from './small-limits.js'

export interface Hardware {
  /** The typical duration of an fsync. */
  readonly syncMs: number
  readonly memoryBytes: number
  /** True if a power cut may keep any sectors of a write, and not only a prefix. */
  readonly tearsSectors?: boolean
  readonly limits?: SmallLimits | undefined
  /** Stands for a certificate from `zab init`. */
  readonly admitsOnlyMembers?: boolean
}

export class Machine {
  disk = makeDisk()
  /** The server's process. Undefined while it does not run. */
  process: Process | undefined
  /** For each running command (command.ts), the function that ends it at once. */
  readonly commands = new Set<() => void>()
  /** The last process that has locked each directory. Its death releases the lock. */
  readonly locks = new Map<string, Process>()
  /** The files as the current or latest process sees them. */
  files: ProcessFiles | undefined
  /** The start of the latest pause of a process. */
  pausedAtMs = 0
  /** True with `forceSync=no`, when several unsynced appends to a log can share a sector. */
  skipsSync = false
  /** The typical duration of an fsync without a fault. */
  syncMs: number
  /** Multiplies the duration of an fsync during a fault. */
  diskSlowdown = 1
  /** With EIO, the next fsync or durable write fails. With ENOSPC, writes fail, and other operations may. */
  diskError: 'EIO' | 'ENOSPC' | undefined
  /** `diskError` affects only the paths that contain this text. */
  failingPart = ''
  /** The length of a pause that begins with the server's next step, within that turn of the event loop. */
  pauseAfterStepMs: number | undefined
  /** Called after each disk operation, before the process learns its result. */
  readonly onOperation = new Set<() => void>()
  /** Called after each operation that changes a file or a directory. `operation` is a verb, such as "removes". */
  onChange: (operation: string, path: string) => void = () => undefined
  /** Called when a process does something that can corrupt files on a real system, even if nothing fails there. */
  onMisuse: (what: string) => void = () => undefined
  /** Called when an fsync has taken long enough for a warning, and again when the server must give up. */
  onHang: (path: string, waitedMs: number) => void = () => undefined
  /** The paths that processes have written, the most recent one last. */
  readonly written = new Set<string>()
  readonly node: Node
  readonly loop: EventLoop

  constructor(
    private readonly network: SimulatedNetwork,
    name: string,
    readonly hardware: Hardware,
  ) {
    this.loop = network.loop
    this.syncMs = hardware.syncMs
    this.node = network.addNode(name)
  }

  /** Powers the machine on and starts a process. */
  spawn(main: (host: Host) => Promise<void>, onUncaught: (error: unknown) => void): void {
    const process = (this.process = { isDead: false, pausedUntilMs: 0, onUncaught })
    this.node.isOn = true
    this.files = undefined
    this.loop.schedule(process, 0, () => void main(this.hostOf(process)).catch(onUncaught))
  }

  /** Pauses the running process. */
  pause(untilMs: number, isInTurn = false): void {
    const { loop, process } = this
    if (process === undefined) return
    this.pausedAtMs = loop.nowMs
    // A second pause never shortens or reorders the first, because new input would overtake the input that has waited.
    if (process.pausedUntilMs < loop.nowMs) process.isPausedInTurn = isInTurn
    process.pausedUntilMs = Math.max(process.pausedUntilMs, untilMs)
  }

  /** Ends the process at once. The kernel closes its connections, and keeps its unsynced writes in memory. */
  kill(): void {
    if (this.process !== undefined) this.process.isDead = true
    this.process = undefined
    this.pauseAfterStepMs = undefined
    this.node.closeAll()
  }

  /** Ends all processes without notifying their peers. Each unsynced write is kept, lost or torn. */
  cutPower(): void {
    this.node.isOn = false
    this.kill()
    for (const end of this.commands) end()
    if (this.skipsSync) for (const path of this.disk.paths()) if (path.includes('/log.')) this.disk.mergeAppends(path)
    const keep = this.hardware.tearsSectors === true || this.skipsSync ? keepSectors : keepSome
    this.disk = this.disk.restart(keep(this.loop.random.below(2 ** 32)))
  }

  /** Returns the operating system of a process on this machine. */
  hostOf(process: Process, files = new ProcessFiles(this, this.loop, process)): Host {
    const { memoryBytes } = this.hardware
    if (process === this.process) this.files = files
    return {
      ...this.network.viewOf(this.node, process),
      files,
      lock: files.lock,
      randomBytes: (count) => Uint8Array.from({ length: count }, () => this.loop.random.below(256)),
      hasExpensiveAssertions: true,
      admitsOnlyMembers: this.hardware.admitsOnlyMembers === true,
      compressors: COMPRESSORS,
      machine: { memoryBytes, heapBytes: memoryBytes, descriptors: DESCRIPTORS },
      limits: { ...limitsFor(memoryBytes), ...this.hardware.limits },
    }
  }
}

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

export const COMPRESSORS: Host['compressors'] = { gz: gzip, snappy: { compress: lacksSnappy, decompress: lacksSnappy } }
