/**
 * Simulates a full disk by limiting the file size of a process. The blocked write never completes, so any
 * acknowledgement of that write is premature, regardless of timing. This needs Linux.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { readProcFile } from '../../../../src/host/node/procfs.js'

/** File size limits in bytes. The first blocks all writes, and the second allows only small state files. */
export const NO_SPACE = 0
export const EPOCHS_ONLY = 1024

/** True if this system has /proc and `prlimit`. */
export const canFillDisk = (): boolean =>
  existsSync('/proc/self') && spawnSync('prlimit', ['--version'], { stdio: 'ignore' }).status === 0

/** Limits the file size for every process in `group`. Returns false if `prlimit` (util-linux) fails. */
export const fillDisk = (group: number, bytes: number): boolean =>
  membersOf(group).every(
    (pid) => spawnSync('prlimit', [`--pid=${pid}`, `--fsize=${bytes}:`], { stdio: 'ignore' }).status === 0,
  )

/** Returns the pids in a process group. */
const membersOf = (group: number): readonly number[] =>
  readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && groupOf(name) === group)
    .map(Number)

/**
 * Reads the process group, field 5 of /proc/PID/stat. Field 2 may contain spaces, so parsing starts after the last `)`.
 * Returns NaN if the process has ended.
 */
const groupOf = (pid: string): number => {
  const stat = readProcFile(`${pid}/stat`)
  return Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[2])
}
