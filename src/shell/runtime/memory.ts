/** How much others may have this server hold. */
import { totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import type { Amount } from '../../wire/quorum.js'
import { limits } from './limits.js'

/** What the objects of one node of a snapshot, the heaviest record that there is, take: measured 0.95 KB with Node.js 20. */
const RECORD_BYTES = 1_000

/** Objects lie in the heap, which has a limit of its own; data lies outside, and has that of the machine or the container. */
export const memoryForPeer = (): Amount => ({
  records: ((limits.heldPercent / 100) * getHeapStatistics().heap_size_limit) / RECORD_BYTES,
  bytes: (limits.heldPercent / 100) * memoryBytes(),
})

const memoryBytes = (): number => Math.min(totalmem(), process.constrainedMemory() || Infinity)
