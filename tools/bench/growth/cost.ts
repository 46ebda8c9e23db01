/** Measures the CPU time and the peak memory of one process, on Linux. */
import { readdirSync, readFileSync } from 'node:fs'

export interface Cost {
  /** The user and system time of all threads. */
  readonly cpuMs: number
  /** The highest resident memory since the process started. */
  readonly peakMiB: number
}

/** `process.resourceUsage().maxRSS` is of no use, because a child process inherits its parent's value. */
const peakMiBOf = (pid: number): number =>
  Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024

/** Returns the cost of this process so far. */
export const ownCost = (): Cost => {
  const { system, user } = process.cpuUsage()
  return { cpuMs: (user + system) / 1000, peakMiB: peakMiBOf(process.pid) }
}

/** Returns the cost of another process so far. `schedstat` counts nanoseconds, while `stat` has steps of 10 ms. */
export const costOf = (pid: number): Cost => {
  const threadsNs = readdirSync(`/proc/${pid}/task`).map((thread) =>
    Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'), 10),
  )
  return { cpuMs: threadsNs.reduce((sum, ns) => sum + ns, 0) / 1e6, peakMiB: peakMiBOf(pid) }
}

/** Returns the CPU time that a process uses during `work`, and its peak memory afterwards. The default is this process. */
export const costDuring = async (work: () => unknown, read: () => Cost = ownCost): Promise<Cost> => {
  const before = read()
  await work()
  const after = read()
  return { cpuMs: after.cpuMs - before.cpuMs, peakMiB: after.peakMiB }
}
