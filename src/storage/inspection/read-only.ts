/**
 * A file system overlay that keeps deletions, truncations and writes in memory. It allows a dry run of the real
 * recovery code.
 *
 * It never opens a file for writing and takes no locks. If a server may be running, build it on frozen-disk.ts.
 */
import * as path from 'node:path'
import type { File, FileSystem } from '../../host/file-system.js'
import { ioFailure } from '../files/file-operations.js'
import type { Disk } from './disk.js'

/** A change that the overlay recorded instead of applying it to the disk. */
export type Change =
  | { readonly kind: 'Removed' | 'Written'; readonly path: string }
  | { readonly kind: 'Cut'; readonly path: string; readonly from: number; readonly to: number }
  | { readonly kind: 'Renamed'; readonly path: string; readonly to: string }

export interface ReadOnlyFiles extends FileSystem {
  readonly changes: () => readonly Change[]
}

/** The state of a path in the overlay. */
type Entry =
  | { readonly kind: 'Gone' }
  | { readonly kind: 'OnDisk'; readonly path: string; size?: number }
  | { readonly kind: 'InMemory'; bytes: Uint8Array }

interface Overlay {
  readonly disk: Disk
  /** The paths whose state differs from the disk. */
  readonly entries: Map<string, Entry>
  readonly changes: Change[]
}

/** Creates an empty overlay over a disk. Its `changes` method lists the recorded changes in order. */
export const readOnlyFiles = (disk: Disk): ReadOnlyFiles => {
  const overlay: Overlay = { disk, entries: new Map(), changes: [] }
  return {
    changes: () => overlay.changes,
    list: (directory) => list(overlay, directory),
    makeDirectory: () => Promise.resolve(),
    open: async (location, mode) => (mode === 'update' ? openExisting(overlay, location) : create(overlay, location)),
    status: (location) =>
      Promise.reject(ioFailure('stat', location, { code: 'ENOTSUP', message: 'this is a dry run' })),
    rename: (from, to) => rename(overlay, from, to),
    remove: (location) => remove(overlay, location),
    syncDirectory: () => Promise.resolve(),
  }
}

const entryOf = async ({ disk, entries }: Overlay, location: string): Promise<Entry> =>
  entries.get(location) ?? ((await disk.has(location)) ? { kind: 'OnDisk', path: location } : { kind: 'Gone' })

/** Lists the names on the disk, with the overlay's deletions and additions applied. */
const list = async ({ disk, entries }: Overlay, directory: string): Promise<string[]> => {
  const names = new Set(await disk.list(directory))
  for (const [location, { kind }] of entries) {
    if (path.dirname(location) !== directory) continue
    if (kind === 'Gone') names.delete(path.basename(location))
    else names.add(path.basename(location))
  }
  return [...names]
}

const rename = async (overlay: Overlay, from: string, to: string): Promise<void> => {
  overlay.entries.set(to, await entryOf(overlay, from))
  overlay.entries.set(from, { kind: 'Gone' })
  overlay.changes.push({ kind: 'Renamed', path: from, to })
}

/** Hides a file in the overlay, if the file exists. */
const remove = async (overlay: Overlay, location: string): Promise<void> => {
  if ((await entryOf(overlay, location)).kind === 'Gone') return
  overlay.entries.set(location, { kind: 'Gone' })
  overlay.changes.push({ kind: 'Removed', path: location })
}

/** Creates an empty file in memory. It hides any file with the same path. */
const create = (overlay: Overlay, location: string): File => {
  const entry = { kind: 'InMemory', bytes: new Uint8Array(0) } as const
  overlay.entries.set(location, entry)
  overlay.changes.push({ kind: 'Written', path: location })
  return openInMemory(location, entry)
}

/** Opens a file on the disk or in memory. Rejects if it does not exist. */
const openExisting = async (overlay: Overlay, location: string): Promise<File> => {
  const entry = await entryOf(overlay, location)
  if (entry.kind === 'Gone') throw ioFailure('open', location, { code: 'ENOENT', message: 'no such file' })
  return entry.kind === 'OnDisk' ? openOnDisk(overlay, location, entry) : openInMemory(location, entry)
}

/** Opens a real file through the overlay. A truncation only changes its apparent size, and writes are ignored. */
const openOnDisk = async (
  { changes, disk, entries }: Overlay,
  location: string,
  entry: Extract<Entry, { readonly kind: 'OnDisk' }>,
): Promise<File> => {
  const file = await disk.open(entry.path)
  const sizeOnDisk = await file.size()
  const size = (): number => entry.size ?? sizeOnDisk
  return {
    path: location,
    size: () => Promise.resolve(size()),
    read: (target, length, position) => file.read(target, Math.max(0, Math.min(length, size() - position)), position),
    // Recovery changes no record of an existing file.
    write: () => Promise.resolve(),
    truncate: (to) => {
      if (to !== size()) changes.push({ kind: 'Cut', path: location, from: size(), to })
      entry.size = to
      entries.set(location, entry)
      return Promise.resolve()
    },
    sync: () => Promise.resolve(),
    close: file.close,
  }
}

/** Opens a file that exists only in the overlay. Its contents survive closing and reopening. */
const openInMemory = (location: string, entry: Extract<Entry, { readonly kind: 'InMemory' }>): File => ({
  path: location,
  size: () => Promise.resolve(entry.bytes.length),
  read: (target, length, position) => {
    const part = entry.bytes.subarray(position, position + length)
    target.set(part)
    return Promise.resolve(part.length)
  },
  write: (source, length, position) => {
    const bytes = new Uint8Array(Math.max(entry.bytes.length, position + length))
    bytes.set(entry.bytes)
    bytes.set(source.subarray(0, length), position)
    entry.bytes = bytes
    return Promise.resolve()
  },
  truncate: (size) => {
    entry.bytes = entry.bytes.slice(0, size)
    return Promise.resolve()
  },
  sync: () => Promise.resolve(),
  close: () => Promise.resolve(),
})
