/** Stalls the disk of a real server process. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { onTestFinished } from 'vitest'
import type { ServerProcess } from '../../../support/server-process.js'

/**
 * While a process holds a lease on a file, Linux blocks other processes in `open` for up to 45 s. The server may be
 * about to rename a file of that name, so the leased file gets the name only when it is free.
 */
const LEASE = `
import fcntl, os, signal, sys
signal.signal(signal.SIGIO, signal.SIG_IGN)
leased = sys.argv[1] + '.leased'
fcntl.fcntl(os.open(leased, os.O_CREAT | os.O_RDONLY), fcntl.F_SETLEASE, fcntl.F_RDLCK)
while os.stat(leased).st_nlink == 1:
    try: os.link(leased, sys.argv[1])
    except FileExistsError: os.sched_yield()
os.remove(leased)
print(flush=True)
sys.stdin.read()`

/** A wrapper that gives a server one thread for file operations, so that one blocked operation blocks them all. */
export const ONE_DISK_THREAD = ['env', 'UV_THREADPOOL_SIZE=1'] as const

/**
 * Blocks a server with `ONE_DISK_THREAD` in a system call after its next commit. Returns a function that ends the stall.
 */
export const hangDisk = async ({ dataDirectory }: ServerProcess): Promise<() => void> => {
  const holder = spawn('/usr/bin/python3', ['-c', LEASE, `${dataDirectory}/version-2/superblock.tmp`])
  const release = (): void => void holder.kill()
  onTestFinished(release)
  await once(holder.stdout, 'data')
  return release
}
