/** Measures the memory of this process. */
import { totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'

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
