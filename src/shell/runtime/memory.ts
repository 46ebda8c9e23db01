/** The limits that depend on the memory that a server may use. */
import { defaultLimits } from '../../core/config.js'
import { ENTRY_BYTES, type ServerLimits, serverLimits } from '../../server/limits.js'
import { SESSION_BYTES } from '../../service/footprint.js'
import { limits } from '../../configuration/limits.js'

/** The heap that a server without data needs. */
const IDLE_BYTES = 16 * 1024 * 1024

export interface MemoryLimits extends Pick<ServerLimits, 'applyCredit' | 'treeBytes' | 'sessions' | 'windowBytes'> {
  /** The transactions that wait for the disk or to be applied. */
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
    // The messages of one step stay in memory until the turn ends.
    applyCredit: Math.min(serverLimits.applyCredit, Math.ceil(free / limits.sliceBytes)),
    treeBytes: Math.floor(free / 4),
    sessions: Math.floor(free / 16 / SESSION_BYTES),
    windowBytes: Math.min(serverLimits.windowBytes, Math.floor(free / 16)),
    backlogBytes: Math.min(limits.bufferBytes, Math.floor(free / 8)),
    // A larger tree takes longer to transfer, and more writes arrive meanwhile.
    learnerInbox: Math.max(defaultLimits.learnerInbox, Math.floor(free / 4 / ENTRY_BYTES)),
  }
}
