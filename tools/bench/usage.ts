/** Reads the CPU time and memory usage of process groups. */
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'

export interface Usage {
  /** Total user and system time in microseconds. The resolution is 10 ms on Linux. */
  readonly cpuUs: number
  readonly residentBytes: number
}

/** Returns the total CPU time of the process groups, in microseconds. */
export const cpuUsOf = (groups: readonly number[]): number => usageOf(groups).reduce((sum, { cpuUs }) => sum + cpuUs, 0)

const MIB = 1024 * 1024

/** Returns the resident memory of the largest process group, in MiB. */
export const largestMiB = (groups: readonly number[]): number =>
  usageOf(groups).reduce((largest, { residentBytes }) => Math.max(largest, residentBytes / MIB), 0)

/** The usage of one process, with the id of its process group. */
interface ProcessUsage extends Usage {
  readonly group: number
}

/** The length of a /proc clock tick on every Linux platform that Node.js supports. */
const TICK_US = 10_000

/** Returns the usage of each process group, summed over its processes. */
export const usageOf = (groups: readonly number[]): readonly Usage[] => {
  const lines = existsSync('/proc/self/stat') ? readProc() : readPs()
  return groups.map((group) =>
    lines
      .filter((line) => line.group === group)
      .reduce<Usage>(
        (sum, line) => ({
          cpuUs: sum.cpuUs + line.cpuUs,
          residentBytes: sum.residentBytes + line.residentBytes,
        }),
        { cpuUs: 0, residentBytes: 0 },
      ),
  )
}

/** Returns the usage of every process, from Linux's /proc. */
const readProc = (): readonly ProcessUsage[] =>
  readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        const resident = /^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]
        return [parseProcStat(readFileSync(`/proc/${pid}/stat`, 'utf8'), Number(resident ?? 0) * 1024)]
      } catch {
        // The process exited after /proc was listed.
        return []
      }
    })

/**
 * Parses /proc/PID/stat. The program name may contain any character, so fields are counted from the last closing
 * parenthesis.
 */
export const parseProcStat = (stat: string, residentBytes: number): ProcessUsage => {
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  // After the name, field 2 is the process group. Fields 11 and 12 are the user and system time in clock ticks.
  return { group: Number(fields[2]), cpuUs: (Number(fields[11]) + Number(fields[12])) * TICK_US, residentBytes }
}

/** Returns the usage of every process, from `ps`. This is a less precise fallback for systems without /proc. */
const readPs = (): readonly ProcessUsage[] =>
  spawnSync('ps', ['-A', '-o', 'pgid=,rss=,time='], { encoding: 'utf8' })
    .stdout.split('\n')
    .map((line) => line.trim().split(/\s+/))
    .map(([group, rss, time = '']) => ({
      group: Number(group),
      residentBytes: Number(rss) * 1024,
      // `ps` prints the CPU time as [hours:]minutes:seconds, and the memory in KiB.
      cpuUs: time.split(':').reduce((sum, part) => sum * 60 + Number(part), 0) * 1_000_000,
    }))
