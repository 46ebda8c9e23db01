/**
 * An in-memory disk that tracks written and durable data separately. It can inject crashes and I/O errors.
 *
 * Only an fsync or a durable write guarantees durability. A crash may keep any subset of the other operations and may
 * tear writes.
 */
import * as path from 'node:path'
import type { File, FileSystem, OpenMode } from '../../../src/host/file-system.js'
import { ioFailure, withDurableWrites } from '../../../src/storage/files/file-operations.js'
import { makeRandom, pick } from '../../world/random.js'

type Content = Uint8Array

interface Change {
  readonly apply: (content: Content, kept: Kept) => Content
  /** True for a completed durable write. It stays pending behind an earlier change, which must not undo it in a crash. */
  isStored: boolean
}

interface Inode {
  current: Content
  durable: Content
  /** The changes since the last fsync. */
  pending: Change[]
  isUnreadable?: true
  isTainted?: true
}

/** An atomic change of a directory. It gives each name a file, or removes the name. */
type EntryChange = readonly (readonly [name: string, inode: Inode | undefined])[]

interface Directory {
  current: Map<string, Inode>
  durable: Map<string, Inode>
  pending: EntryChange[]
}

/**
 * The part of a change that survives a crash. With a fraction between 0 and 1, only a prefix of a write survives. A
 * function decides separately for each sector of a write, and for the new size of the file.
 */
type Kept = number | (() => boolean)

/** Returns the part of the next unsynced change that survives a crash. */
export type Survival = () => Kept

export const keepAll: Survival = () => 1
export const loseUnsynced: Survival = () => 0

/** Keeps a pseudorandom subset of the pending changes. */
export const keepSome = (seed: number): Survival => {
  let state = seed >>> 0
  return () => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    const choice = (state >>> 8) % 3
    return choice === 0 ? 0 : choice === 1 ? 1 : ((state >>> 16) % 100) / 100
  }
}

/** Like `keepSome`, but a torn write keeps any subset of its sectors, because a disk stores them in any order. */
export const keepSectors = (seed: number): Survival => {
  const random = makeRandom(seed)
  return () => pick<Kept>(random, [0, 1, () => random.below(2) === 0, () => random.below(8) > 0])
}

/** The number of bytes that a disk writes atomically. */
export const SECTOR_BYTES = 512

export interface SimulatedFile extends File {
  /** The second half of a durable write. Unlike `sync`, it stores only the last write. Faults name it `sync` too. */
  readonly syncLastWrite: () => Promise<void>
  /** Returns a `sync` that covers only the changes so far, because an fsync may miss those that overlap it. */
  readonly beginSync: () => () => Promise<void>
}

export interface SimulatedDisk extends FileSystem {
  readonly open: (path: string, mode: OpenMode) => Promise<SimulatedFile>
  /** Creates a hard link. */
  readonly link: (from: string, to: string) => Promise<void>
  /** Deletes a directory and its files, but no subdirectory. Like its creation, that is durable at once. */
  readonly removeDirectory: (directory: string) => Promise<void>
  /** Like `beginSync`, for a directory. */
  readonly beginSyncDirectory: (directory: string) => () => Promise<void>
  /** Returns the path and size of each file. */
  readonly listing: () => readonly string[]
  readonly paths: () => readonly string[]
  readonly operations: () => number
  /** Fails every operation after the given one. Operations are numbered from 1. */
  readonly crashAfter: (operation: number) => void
  /** Makes an operation fail on every path that contains `part`. Returns a function that ends this fault. */
  readonly refuse: (operation: string, part: string, code: string) => () => void
  /** Injects a fault that makes fsync succeed without persisting anything. */
  readonly ignoreSync: (what: 'files' | 'directories') => void
  /** Returns the disk after a process restart. Unsynced writes are still visible. */
  readonly nextProcess: () => SimulatedDisk
  /** Like `nextProcess`, but later changes to either disk do not affect the other. */
  readonly copy: () => SimulatedDisk
  /** Returns the disk after a power failure. */
  readonly restart: (survival: Survival) => SimulatedDisk
  /** Makes all pending changes durable, as the kernel does from time to time. */
  readonly writeBack: () => void
  /** Returns whether a power failure that loses all unsynced changes would leave this text in a file. */
  readonly hasDurably: (text: string) => boolean
  readonly read: (location: string) => Uint8Array
  /** Destroys the content of a file, as bad sectors do. Every later read fails with EIO, even after a rename. */
  readonly spoil: (location: string) => void
  /** Marks a file as damaged. The mark survives a rename and a crash, and ends when the file is replaced. */
  readonly taint: (location: string) => void
  /** Returns the current paths of the marked files. */
  readonly taintedPaths: () => readonly string[]
  /** Keeps the unsynced writes of a file readable, but never stores them, as Linux does after a failed fsync. */
  readonly failSync: (location: string) => void
  /** Merges the unsynced appends to a file, as the page cache does. A crash then leaves no hole within a sector. */
  readonly mergeAppends: (location: string) => void
  readonly put: (location: string, content: Uint8Array) => void
}

const resize = (content: Content, size: number): Content => {
  const result = new Uint8Array(size)
  result.set(content.subarray(0, size))
  return result
}

/** Returns the content after the surviving part of a write. */
const overwrite = (content: Content, bytes: Uint8Array, position: number, kept: Kept): Content => {
  const length = typeof kept === 'number' ? Math.floor(bytes.length * kept) : bytes.length
  if (bytes.length === 0) return content
  const end = position + length
  const result = resize(content, Math.max(content.length, end))
  result.set(bytes.subarray(0, length), position)
  if (typeof kept === 'number') return result
  for (let start = position - (position % SECTOR_BYTES); start < end; start += SECTOR_BYTES) {
    const next = start + SECTOR_BYTES
    if (!kept()) result.fill(0, start, next).set(content.subarray(start, next), start)
  }
  return kept() ? result : result.subarray(0, content.length)
}

/** Makes the `covered` changes durable, if they are still pending. */
const syncContent = (inode: Inode, covered = inode.pending): void => {
  const stored = inode.pending.filter((each) => covered.includes(each))
  inode.durable = stored.reduce((content, { apply }) => apply(content, 1), inode.durable)
  inode.pending = inode.pending.slice(stored.length)
}

const syncLastChange = (inode: Inode): void => {
  const last = inode.pending.at(-1)
  if (last === undefined) return
  inode.durable = last.apply(inode.durable, 1)
  last.isStored = true
  if (inode.pending.length === 1) inode.pending = []
}

const changeEntries = (entries: Map<string, Inode>, change: EntryChange): void => {
  for (const [name, inode] of change)
    if (inode === undefined) entries.delete(name)
    else entries.set(name, inode)
}

const syncEntries = (directory: Directory, covered = directory.pending): void => {
  const stored = directory.pending.filter((each) => covered.includes(each))
  for (const each of stored) changeEntries(directory.durable, each)
  directory.pending = directory.pending.slice(stored.length)
}

/** Copies the directories with their pending changes. Contents are never modified, so both sides can share them. */
const copyOf = (directories: ReadonlyMap<string, Directory>): Map<string, Directory> => {
  const copies = new Map<Inode, Inode>()
  const copyInode = (inode: Inode): Inode =>
    copies.getOrInsertComputed(inode, () => ({ ...inode, pending: inode.pending.map((each) => ({ ...each })) }))
  return mapValues(directories, ({ current, durable, pending }) => ({
    current: mapValues(current, copyInode),
    durable: mapValues(durable, copyInode),
    pending: pending.map((change) => change.map(([name, inode]) => [name, inode && copyInode(inode)] as const)),
  }))
}

const mapValues = <A, B>(map: ReadonlyMap<string, A>, convert: (value: A) => B): Map<string, B> =>
  new Map([...map].map(([key, value]) => [key, convert(value)]))

/** The checkers list files at many steps, and `path.join` would normalize each name again. */
const pathIn = (directory: string, name: string): string =>
  directory.length > 1 ? `${directory}/${name}` : path.join(directory, name)

/** Creates a disk. It is empty unless it continues an earlier one. */
export const makeDisk = (directories = new Map<string, Directory>()): SimulatedDisk => {
  let operations = 0
  let limit = Infinity
  const refused: { readonly operation: string; readonly part: string; readonly code: string }[] = []
  const ignoredSyncs = new Set<string>()
  const ids = new WeakMap<Inode, string>()
  let lastId = 0

  const perform = async <A>(operation: string, location: string, act: () => A): Promise<A> => {
    // Complete asynchronously, like a real disk.
    await Promise.resolve()
    if (operations >= limit) throw ioFailure(operation, location, { code: 'ECRASH', message: 'simulated crash' })
    const refusal = refused.find((each) => each.operation === operation && location.includes(each.part))
    if (refusal !== undefined) throw ioFailure(operation, location, { code: refusal.code, message: 'refused' })
    operations += 1
    return act()
  }

  const directoryOf = (location: string): Directory => {
    const directory = directories.get(location)
    if (directory !== undefined) return directory
    const code = inodeAt(location) === undefined ? 'ENOENT' : 'ENOTDIR'
    throw ioFailure('open', location, { code, message: 'no such directory' })
  }

  const change = (directory: Directory, ...entries: EntryChange): void => {
    changeEntries(directory.current, entries)
    directory.pending.push(entries)
  }

  const inodeAt = (location: string): Inode | undefined =>
    directories.get(path.dirname(location))?.current.get(path.basename(location))

  const paths = (): readonly string[] =>
    [...directories].flatMap(([name, { current }]) => [...current.keys()].map((file) => pathIn(name, file)))

  const subdirectoriesOf = (parent: string): readonly string[] =>
    [...directories.keys()]
      .filter((each) => each !== parent && path.dirname(each) === parent)
      .map((each) => path.basename(each))

  const fileOf = (location: string, inode: Inode): SimulatedFile => {
    const alter = (apply: Change['apply']): void => {
      inode.current = apply(inode.current, 1)
      inode.pending.push({ apply, isStored: false })
    }
    const flush = (store: (inode: Inode) => void): Promise<void> =>
      perform('sync', location, () => {
        if (!ignoredSyncs.has('files')) store(inode)
      }).catch((thrown: unknown) => {
        // As on Linux, the writes stay readable after an I/O error, and no later fsync stores them.
        if (operations < limit) inode.pending = []
        throw thrown
      })
    return {
      path: location,
      size: () => Promise.resolve(inode.current.length),
      read: (target, length, position) => {
        if (inode.isUnreadable)
          return Promise.reject(ioFailure('read', location, { code: 'EIO', message: 'bad sector' }))
        const part = inode.current.subarray(position, position + length)
        target.set(part)
        return Promise.resolve(part.length)
      },
      write: (source, length, position) => {
        // `slice` would not copy a Buffer.
        const bytes = new Uint8Array(source.subarray(0, length))
        return perform('write', location, () => alter((content, kept) => overwrite(content, bytes, position, kept)))
      },
      truncate: (size) => perform('truncate', location, () => alter((content) => resize(content, size))),
      sync: () => flush(syncContent),
      syncLastWrite: () => flush(syncLastChange),
      beginSync: () => {
        const covered = [...inode.pending]
        return () => flush(() => syncContent(inode, covered))
      },
      close: () => Promise.resolve(),
    }
  }

  const beginSyncDirectory = (location: string): (() => Promise<void>) => {
    const covered = [...(directories.get(location)?.pending ?? [])]
    return () =>
      perform('syncDirectory', location, () => {
        if (!ignoredSyncs.has('directories')) syncEntries(directoryOf(location), covered)
      })
  }

  const refuseDirectory = (operation: string, location: string, code = 'EISDIR'): void => {
    if (directories.has(location)) throw ioFailure(operation, location, { code, message: 'is a directory' })
  }

  /** Like the creation of a directory, this is durable at once. */
  const renameDirectory = (from: string, to: string): void => {
    refuseDirectory('rename', to, 'ENOTEMPTY')
    for (const [name, directory] of [...directories].filter(([each]) => `${each}/`.startsWith(`${from}/`))) {
      directories.delete(name)
      directories.set(to + name.slice(from.length), directory)
    }
  }

  return {
    listing: () => paths().map((location) => `${location} ${inodeAt(location)?.current.length ?? 0}`),
    paths,
    operations: () => operations,
    crashAfter: (operation) => (limit = operation),
    refuse: (operation, part, code) => {
      const refusal = { operation, part, code }
      refused.push(refusal)
      return () => void refused.splice(refused.indexOf(refusal), 1)
    },
    writeBack: () => {
      for (const directory of directories.values()) {
        syncEntries(directory)
        for (const inode of directory.current.values()) syncContent(inode)
      }
    },
    ignoreSync: (what) => void ignoredSyncs.add(what),
    hasDurably: (text) =>
      [...directories.values()]
        .flatMap(({ durable }) => [...durable.values()])
        .some(({ durable }) => Buffer.from(durable.buffer, durable.byteOffset, durable.length).includes(text)),
    read: (location) => inodeAt(location)?.current ?? new Uint8Array(0),
    failSync: (location) => void inodeAt(location)?.pending.splice(0),
    mergeAppends: (location) => {
      const inode = inodeAt(location)
      if (inode === undefined) return
      const { current } = inode
      inode.pending = [{ apply: (content, kept) => overwrite(content, current, 0, kept), isStored: false }]
    },
    spoil: (location) => {
      const inode = inodeAt(location)
      if (inode === undefined) return
      const content = new Uint8Array(inode.current.length)
      Object.assign(inode, { current: content, durable: content, pending: [], isUnreadable: true })
    },
    taint: (location) => {
      const inode = inodeAt(location)
      if (inode !== undefined) inode.isTainted = true
    },
    taintedPaths: () =>
      [...directories].flatMap(([name, { current }]) =>
        [...current].filter(([, inode]) => inode.isTainted).map(([file]) => pathIn(name, file)),
      ),
    put: (location, content) => {
      const inode: Inode = { current: content, durable: content, pending: [] }
      const directory = directoryOf(path.dirname(location))
      directory.current.set(path.basename(location), inode)
      directory.durable.set(path.basename(location), inode)
      // An earlier change of this name must not undo the new file.
      if (directory.pending.length > 0) change(directory, [path.basename(location), inode])
    },
    nextProcess: () => makeDisk(directories),
    copy: () => makeDisk(copyOf(directories)),
    restart: (survival) => {
      const inodes = new Map<Inode, Inode>()
      const survivor = (inode: Inode): Inode =>
        inodes.getOrInsertComputed(inode, () => {
          const content = inode.pending.reduce((result, { apply, isStored }) => {
            const kept = isStored ? 1 : survival()
            return kept === 0 ? result : apply(result, kept)
          }, inode.durable)
          return { ...inode, current: content, durable: content, pending: [] }
        })
      const survivors = mapValues(directories, (directory): Directory => {
        const entries = new Map(directory.durable)
        for (const each of directory.pending) if (survival() !== 0) changeEntries(entries, each)
        const fresh = mapValues(entries, survivor)
        return { current: fresh, durable: new Map(fresh), pending: [] }
      })
      return makeDisk(survivors)
    },
    list: (directory) =>
      perform('list', directory, () => [...directoryOf(directory).current.keys(), ...subdirectoriesOf(directory)]),
    makeDirectory: (directory) =>
      perform('makeDirectory', directory, () => {
        const file = paths().find((each) => `${directory}/`.startsWith(`${each}/`))
        if (file !== undefined) {
          const code = file === directory ? 'EEXIST' : 'ENOTDIR'
          throw ioFailure('create directory', directory, { code, message: `${file} is a file` })
        }
        for (let each = directory; !directories.has(each); each = path.dirname(each)) {
          directories.set(each, { current: new Map(), durable: new Map(), pending: [] })
        }
      }),
    open: (location, mode) =>
      perform('open', location, () => {
        refuseDirectory('open', location)
        const existing = inodeAt(location)
        if (mode === 'update' && existing === undefined) {
          throw ioFailure('open', location, { code: 'ENOENT', message: 'no such file' })
        }
        if ((mode === 'create' || mode === 'createDurable') && existing !== undefined) {
          throw ioFailure('open', location, { code: 'EEXIST', message: 'the file exists' })
        }
        if (existing !== undefined) {
          const file = fileOf(location, existing)
          if (mode === 'replace') {
            existing.pending.push({ apply: () => new Uint8Array(0), isStored: false })
            existing.current = new Uint8Array(0)
            // New content ends the damage, but does not repair bad sectors.
            if (!existing.isUnreadable) delete existing.isTainted
          }
          return file
        }
        const inode: Inode = { current: new Uint8Array(0), durable: new Uint8Array(0), pending: [] }
        change(directoryOf(path.dirname(location)), [path.basename(location), inode])
        const file = fileOf(location, inode)
        return mode === 'createDurable' ? { ...file, ...withDurableWrites(file, file.syncLastWrite) } : file
      }),
    status: async (location) => {
      const inode = inodeAt(location)
      if (inode === undefined) return undefined
      const id = ids.getOrInsertComputed(inode, () => String(++lastId))
      return { id, size: inode.current.length }
    },
    rename: (from, to) =>
      perform('rename', from, () => {
        if (directories.has(from)) return renameDirectory(from, to)
        const inode = inodeAt(from)
        if (inode === undefined) throw ioFailure('rename', from, { code: 'ENOENT', message: 'no such file' })
        refuseDirectory('rename', to)
        const [source, target] = [directoryOf(path.dirname(from)), directoryOf(path.dirname(to))]
        // Only a rename within one directory is atomic in a crash.
        if (source === target) return change(target, [path.basename(from), undefined], [path.basename(to), inode])
        change(source, [path.basename(from), undefined])
        change(target, [path.basename(to), inode])
      }),
    link: (from, to) =>
      perform('link', to, () => {
        const inode = inodeAt(from)
        if (inode === undefined) throw ioFailure('link', from, { code: 'ENOENT', message: 'no such file' })
        if (inodeAt(to) !== undefined) throw ioFailure('link', to, { code: 'EEXIST', message: 'the file exists' })
        change(directoryOf(path.dirname(to)), [path.basename(to), inode])
      }),
    remove: (location) =>
      perform('remove', location, () => {
        refuseDirectory('remove', location, 'ERR_FS_EISDIR')
        const directory = directories.get(path.dirname(location))
        if (directory === undefined || inodeAt(location) === undefined) return
        change(directory, [path.basename(location), undefined])
      }),
    removeDirectory: (directory) => perform('remove', directory, () => void directories.delete(directory)),
    syncDirectory: (directory) => beginSyncDirectory(directory)(),
    beginSyncDirectory,
  }
}
