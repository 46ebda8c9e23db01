/** The limits that depend on the memory of this process. */
import { totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import { defaultLimits } from '../../core/config.js'
import { type ServerLimits, serverLimits } from '../../server/limits.js'
import { SESSION_BYTES } from '../../service/footprint.js'
import { limits } from '../../configuration/limits.js'

const MIB = 1024 * 1024

/** Returns the memory of the container or, without a container limit, of the machine. */
export const machineBytes = (): number => Math.min(totalmem(), process.constrainedMemory() || Infinity)

/** Returns the last value of `--max-old-space-size` among Node's options, in bytes, or Infinity if it is not set. */
export const oldSpaceOptionBytes = (options: string): number =>
  Number([...options.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]) * MIB || Infinity

/**
 * Returns the memory for long-lived objects. V8's heap limit includes the young generation, which holds none of them.
 * By default, that generation is a small share. With `--max-old-space-size`, it can be most of the heap.
 */
export const usableBytes = (): number =>
  Math.min(
    getHeapStatistics().heap_size_limit,
    oldSpaceOptionBytes([process.env['NODE_OPTIONS'], ...process.execArgv].join(' ')),
    machineBytes(),
  )

/** The heap that a server without data needs. */
const IDLE_BYTES = 16 * MIB

/** The memory of a queued transaction's objects, apart from its encoding. */
export const ENTRY_BYTES = 1000

export interface MemoryLimits extends Pick<ServerLimits, 'treeBytes' | 'sessions' | 'windowBytes'> {
  /** The transactions that wait for the disk. */
  readonly backlogBytes: number
  /** The transactions that a learner buffers while it synchronizes. */
  readonly learnerInbox: number
}

/**
 * Divides the memory. The tree gets a quarter, because a server can hold three trees that share nothing: the one that
 * it loaded at startup, the current one, and a snapshot that it receives.
 */
export const memoryLimitsOf = (bytes: number): MemoryLimits => {
  const free = Math.max(bytes - IDLE_BYTES, bytes / 4)
  return {
    treeBytes: Math.floor(free / 4),
    sessions: Math.floor(free / 16 / SESSION_BYTES),
    windowBytes: Math.min(serverLimits.windowBytes, Math.floor(free / 16)),
    backlogBytes: Math.min(limits.bufferBytes, Math.floor(free / 8)),
    // A larger tree takes longer to transfer, and more writes arrive meanwhile.
    learnerInbox: Math.max(defaultLimits.learnerInbox, Math.floor(free / 4 / ENTRY_BYTES)),
  }
}

/** The limits of this process. */
export const memoryLimits: MemoryLimits = memoryLimitsOf(usableBytes())
