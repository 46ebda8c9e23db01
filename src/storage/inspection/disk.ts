/** Read access to files that another process may be changing. */
import * as fs from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { ioFailure } from '../file-operations.js'
import type { ReadableFile } from '../log-reader.js'
import { attempt, transfer } from '../node/file-system.js'

/** Operations reject with a StorageFailure of kind Io. */
export interface Disk {
  readonly has: (location: string) => boolean
  /** Returns the names in a directory, or none if it does not exist. */
  readonly list: (directory: string) => Promise<readonly string[]>
  /** Opens a regular file. It stays readable after a rename or deletion. */
  readonly open: (location: string) => Promise<ReadableFile>
  /** Gives the other process time to finish a change. */
  readonly wait: (durationMs: number) => Promise<void>
}

/** The real file system. It rejects pipes and sockets instead of blocking on them. */
export const realDisk: Disk = {
  has: (location) => fs.existsSync(location),
  list: async (directory) =>
    fs.existsSync(directory) ? attempt('list', directory, () => fs.promises.readdir(directory)) : [],
  open: (location) => openForReading(location),
  wait: (durationMs) => sleep(durationMs),
}

const openForReading = async (location: string): Promise<ReadableFile> => {
  // Without O_NONBLOCK, opening a pipe blocks until a writer opens it too.
  const flags = fs.constants.O_RDONLY | fs.constants.O_NONBLOCK
  const handle = await attempt('open', location, () => fs.promises.open(location, flags))
  const status = (): Promise<fs.Stats> => attempt('stat', location, () => handle.stat())
  if (!(await status()).isFile()) {
    await handle.close()
    throw ioFailure('open', location, { code: 'EINVAL', message: 'not a regular file' })
  }
  return {
    path: location,
    size: async () => (await status()).size,
    read: (target, length, position) =>
      transfer(
        'read',
        location,
        length,
        async (at) => (await handle.read(target, at, length - at, position + at)).bytesRead,
      ),
    close: () => attempt('close', location, () => handle.close()),
  }
}
