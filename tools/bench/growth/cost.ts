/** Measures the CPU time and the peak memory of one process, on Linux. */
import { readFileSync } from 'node:fs'

export interface Cost {
  /** The user and system time. */
  readonly cpuMs: number
  /** The highest resident memory since the process started. */
  readonly peakMiB: number
}

/** `process.resourceUsage().maxRSS` is of no use, because a child process inherits its parent's value. */
const peakMiBOf = (pid: number): number =>
  Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024

/** Returns the cost of this process so far. By default, the time is that of all threads. */
export const ownCost = ({ system, user } = process.cpuUsage()): Cost => ({
  cpuMs: (user + system) / 1000,
  peakMiB: peakMiBOf(process.pid),
})

/** Returns the cost of another process's main thread. `schedstat` counts nanoseconds, while `stat` has steps of 10 ms. */
export const costOf = (pid: number): Cost => ({
  cpuMs: Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'utf8'), 10) / 1e6,
  peakMiB: peakMiBOf(pid),
})

/**
 * Returns the CPU time that a process uses during `work`, and its peak memory afterwards. The default is this process.
 * Only the main thread counts, because V8's other threads compile and collect for earlier work too.
 */
export const costDuring = async (
  work: () => unknown,
  read = (): Cost => ownCost(process.threadCpuUsage()),
): Promise<Cost> => {
  const before = read()
  await work()
  const after = read()
  return { cpuMs: after.cpuMs - before.cpuMs, peakMiB: after.peakMiB }
}
