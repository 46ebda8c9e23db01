import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

setFlagsFromString('--expose-gc')
const collectGarbage: unknown = runInNewContext('gc')

const READINGS = 4

const read = (): NodeJS.MemoryUsage => {
  if (typeof collectGarbage === 'function') Reflect.apply(collectGarbage, undefined, [])
  return process.memoryUsage()
}

const lowest = (bytesOf: (usage: NodeJS.MemoryUsage) => number): number =>
  Math.min(...Array.from({ length: READINGS }, () => bytesOf(read())))

/**
 * Returns the heap and buffer bytes in use after garbage collection. Tests use it to detect retained memory.
 *
 * It takes the lowest of several readings, because one reading can be too high. V8 may free a buffer only during the
 * next collection, and `heapUsed` sometimes includes up to 256 KiB of free space.
 */
export const usedBytes = (): number => lowest(({ arrayBuffers, heapUsed }) => arrayBuffers + heapUsed)

/** Like `usedBytes`, without the buffers. */
export const usedHeapBytes = (): number => lowest(({ heapUsed }) => heapUsed)
