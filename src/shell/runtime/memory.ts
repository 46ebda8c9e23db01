/** The limits that depend on the memory that a server may use. */
import { defaultLimits } from '../../core/config.js'
import { ENTRY_BYTES, type ServerLimits, serverLimits } from '../../server/limits.js'
import { SESSION_BYTES } from '../../service/footprint.js'
import { LARGEST_MAX_BUFFER_BYTES, limits } from '../../configuration/limits.js'

/** The heap that a server without data needs. */
const IDLE_BYTES = 16 * 1024 * 1024

const freeOf = (bytes: number): number => Math.max(bytes - IDLE_BYTES, bytes / 4)

export interface MemoryLimits
  extends Pick<ServerLimits, 'applyCredit' | 'sessions' | 'treeBytes' | 'watchBytes' | 'windowBytes'> {
  /** The transactions that wait for the disk or to be applied. */
  readonly backlogBytes: number
  /** The transactions that a learner buffers while it synchronizes. */
  readonly learnerInbox: number
}

/**
 * Divides the memory. The tree gets a quarter, because a server can hold three trees that share nothing: the one that
 * it loaded at startup, the current one, and a snapshot that it receives. It has no clients while it receives one, so
 * the watches use that snapshot's quarter.
 */
export const memoryLimitsOf = (bytes: number): MemoryLimits => {
  const free = freeOf(bytes)
  return {
    // The messages of one step stay in memory until the turn ends.
    applyCredit: Math.min(serverLimits.applyCredit, Math.ceil(free / limits.sliceBytes)),
    treeBytes: Math.floor(free / 4),
    watchBytes: Math.floor(free / 4),
    sessions: Math.floor(free / 16 / SESSION_BYTES),
    windowBytes: Math.min(serverLimits.windowBytes, Math.floor(free / 16)),
    backlogBytes: Math.min(limits.bufferBytes, Math.floor(free / 8)),
    // A larger tree takes longer to transfer, and more writes arrive meanwhile.
    learnerInbox: Math.max(defaultLimits.learnerInbox, Math.floor(free / 4 / ENTRY_BYTES)),
  }
}

/** The hard limits on buffers. At a shared limit, the connection that uses the most is closed. */
export interface BufferLimits extends Pick<ServerLimits, 'multiReadBytes' | 'outstandingBytesAtMost'> {
  /** The unread output of one client. */
  readonly clientOutputBytes: number
  readonly clientsInputBytes: number
  readonly clientsOutputBytes: number
  readonly learnersInputBytes: number
  readonly learnersOutputBytes: number
}

/** The largest unit. One connection's output must still fit into one typed array. */
const MAX_UNIT_BYTES = 8 * limits.bufferBytes

/** Returns multiples of one unit, which grows with the memory and always holds a request of `jute.maxbuffer` bytes. */
export const bufferLimitsOf = (bytes: number, maxBufferBytes: number): BufferLimits => {
  const requestBytes = Math.min(maxBufferBytes, LARGEST_MAX_BUFFER_BYTES)
  const unit = Math.max(limits.bufferBytes, requestBytes, Math.min(MAX_UNIT_BYTES, Math.floor(freeOf(bytes) / 32)))
  return {
    // One step builds the result, so more memory does not raise this limit.
    multiReadBytes: Math.max(serverLimits.multiReadBytes, requestBytes),
    outstandingBytesAtMost: 2 * unit,
    clientOutputBytes: unit,
    clientsInputBytes: 1.5 * unit,
    clientsOutputBytes: 2 * unit,
    learnersInputBytes: 2.5 * unit,
    learnersOutputBytes: 4 * unit,
  }
}
