/** Records every state of a server's files, and replays these states to a reader in any interleaving. */
import * as path from 'node:path'
import type { Disk } from '../../../src/storage/inspection/disk.js'
import type { File, FileSystem } from '../../../src/host/file-system.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { ioFailure } from '../../../src/storage/files/file-operations.js'

/** The files at one moment. A file keeps its id, and its content outlives its name. */
export interface DiskState {
  readonly ids: ReadonlyMap<string, number>
  readonly contents: readonly Uint8Array[]
}

const missing = (location: string): Error => ioFailure('open', location, { code: 'ENOENT', message: 'no such file' })

const namesIn = ({ ids }: DiskState, directory: string): readonly string[] =>
  [...ids.keys()].filter((location) => path.dirname(location) === directory).map((each) => path.basename(each))

const readFrom = (bytes: Uint8Array, target: Uint8Array, length: number, position: number): number => {
  const part = bytes.subarray(position, position + length)
  target.set(part)
  return part.length
}

const resized = (bytes: Uint8Array, size: number): Uint8Array => {
  const result = new Uint8Array(size)
  result.set(bytes.subarray(0, size))
  return result
}

const EMPTY = new Uint8Array(0)

/** Returns a file system in memory that calls `onChange` after each change. A write to a log takes three steps. */
export const recordingFiles = (onChange: (state: DiskState) => void): FileSystem => {
  const ids = new Map<string, number>()
  const contents: Uint8Array[] = []
  const record = (): Promise<void> => {
    onChange({ ids: new Map(ids), contents: [...contents] })
    return Promise.resolve()
  }
  const fileOf = (location: string, id: number): File => {
    const bytes = (): Uint8Array => contents[id] ?? EMPTY
    return {
      path: location,
      size: () => Promise.resolve(bytes().length),
      read: (target, length, position) => Promise.resolve(readFrom(bytes(), target, length, position)),
      write: async (source, length, position) => {
        for (const count of path.basename(location).startsWith('log.') ? [7, length - 9, length] : [length]) {
          contents[id] = resized(bytes(), Math.max(bytes().length, position + count))
          bytes().set(source.subarray(0, count), position)
          await record()
        }
      },
      truncate: (size) => {
        contents[id] = resized(bytes(), size)
        return record()
      },
      sync: () => Promise.resolve(),
      close: () => Promise.resolve(),
    }
  }
  return {
    list: (directory) => Promise.resolve(namesIn({ ids, contents }, directory)),
    makeDirectory: () => Promise.resolve(),
    syncDirectory: () => Promise.resolve(),
    open: async (location, mode) => {
      if (mode !== 'update') {
        ids.set(location, contents.push(EMPTY) - 1)
        await record()
      }
      const id = ids.get(location)
      if (id === undefined) throw missing(location)
      return fileOf(location, id)
    },
    status: (location) => {
      const id = ids.get(location)
      return Promise.resolve(id === undefined ? undefined : { id: String(id), size: contents[id]?.length ?? 0 })
    },
    rename: (from, to) => {
      const id = ids.get(from)
      if (id === undefined) return Promise.reject(missing(from))
      ids.delete(from)
      ids.set(to, id)
      return record()
    },
    remove: (location) => (ids.delete(location) ? record() : Promise.resolve()),
  }
}

export interface ReplayedDisk extends Disk {
  readonly calls: () => number
  readonly openFiles: () => number
}

/** Returns a disk that shows `stateAt(n, waits)` to its call number n, after the reader has waited `waits` times. */
export const replayedDisk = (stateAt: (call: number, waits: number) => DiskState): ReplayedDisk => {
  let [calls, waits, openFiles] = [0, 0, 0]
  const next = (): DiskState => stateAt(calls++, waits)
  return {
    calls: () => calls,
    openFiles: () => openFiles,
    limits: nodeHost.limits,
    has: (location) => Promise.resolve(next().ids.has(location)),
    list: (directory) => Promise.resolve(namesIn(next(), directory)),
    wait: () => Promise.resolve(void (waits += 1)),
    open: (location) => {
      const id = next().ids.get(location)
      if (id === undefined) return Promise.reject(missing(location))
      const bytes = (): Uint8Array => next().contents[id] ?? EMPTY
      openFiles += 1
      return Promise.resolve({
        path: location,
        size: () => Promise.resolve(bytes().length),
        read: (target, length, position) => Promise.resolve(readFrom(bytes(), target, length, position)),
        close: () => Promise.resolve(void (openFiles -= 1)),
      })
    },
  }
}
