/**
 * The file operations that storage needs. Tests substitute a simulated disk with lost writes, torn writes and I/O
 * errors.
 *
 * Operations reject only with a StorageFailure of kind Io.
 */
import * as fs from 'node:fs'
import * as fsp from 'node:fs/promises'
import * as path from 'node:path'
import { promisify } from 'node:util'
import { codeOf, problemOf } from '../runtime/problem.js'
import { StorageFailure } from './error.js'

export interface FileSystem {
  /** Returns the names in a directory, in no particular order. */
  readonly list: (directory: string) => Promise<readonly string[]>
  /** Durably creates the directory and any missing parents. Succeeds if it already exists. */
  readonly makeDirectory: (directory: string) => Promise<void>
  /**
   * Opens a file for reading and writing. `create` requires a new file, `update` requires an existing file, and
   * `replace` creates or empties the file.
   */
  readonly open: (path: string, mode: OpenMode) => Promise<File>
  readonly rename: (from: string, to: string) => Promise<void>
  /** Deletes a file. Succeeds if it does not exist. */
  readonly remove: (path: string) => Promise<void>
  /** Makes all changes to the directory's entries durable. */
  readonly syncDirectory: (directory: string) => Promise<void>
}

export type OpenMode = 'create' | 'replace' | 'update'

export interface File {
  readonly path: string
  readonly size: () => Promise<number>
  /** Returns the number of bytes read, which is less than `length` only at the end of the file. */
  readonly read: (target: Uint8Array, length: number, position: number) => Promise<number>
  /** Writes all `length` bytes. */
  readonly write: (source: Uint8Array, length: number, position: number) => Promise<void>
  /** Sets the file size, padding with zeros if the file grows. */
  readonly truncate: (size: number) => Promise<void>
  /** Makes the content and the size durable. */
  readonly sync: () => Promise<void>
  readonly close: () => Promise<void>
}

/** Opens a file, passes it to `use` and always closes it. */
export const withFile = async <A>(
  fileSystem: FileSystem,
  location: string,
  use: (file: File) => Promise<A>,
  mode: OpenMode = 'update',
): Promise<A> => {
  const file = await fileSystem.open(location, mode)
  try {
    return await use(file)
  } finally {
    await file.close()
  }
}

/** Returns the default temporary file of `replaceFile`, which a crash may leave behind. */
export const temporaryOf = (location: string): string => `${location}.tmp`

/**
 * Replaces a file atomically and, by default, durably. A crash then leaves either the old content or the new content.
 * Every file that is written in one piece is written here.
 */
export const replaceFile = async (
  fileSystem: FileSystem,
  directory: string,
  name: string,
  bytes: Uint8Array,
  { isDurable = true, temporary = temporaryOf(name), beforeRename = (): Promise<void> => Promise.resolve() } = {},
): Promise<void> => {
  const write = async (file: File): Promise<void> => {
    await file.write(bytes, bytes.length, 0)
    if (isDurable) await file.sync()
  }
  await withFile(fileSystem, path.join(directory, temporary), write, 'replace')
  await beforeRename()
  await fileSystem.rename(path.join(directory, temporary), path.join(directory, name))
  if (isDurable) await fileSystem.syncDirectory(directory)
}

/** Deletes a file and makes the deletion durable. */
export const removeDurably = async (fileSystem: FileSystem, directory: string, name: string): Promise<void> => {
  await fileSystem.remove(path.join(directory, name))
  await fileSystem.syncDirectory(directory)
}

/**
 * New files are private to the server's user. Snapshots and logs contain ACL-protected data and session ids, from which
 * session passwords can be derived. Existing files keep their mode.
 */
export const FILE_MODE = 0o600
export const DIRECTORY_MODE = 0o700

const FLAGS: Readonly<Record<OpenMode, string>> = { create: 'wx+', replace: 'w+', update: 'r+' }

/**
 * The real file system for backups and other files outside a server's directories. A new file belongs to the user who
 * creates it.
 */
export const privateFileSystem: FileSystem = {
  list: (directory) => attempt('list', directory, () => fsp.readdir(directory)),
  makeDirectory: (directory) => makeDirectory(path.resolve(directory)),
  open: async (path, mode) => nodeFile(path, await attempt('open', path, () => open(path, FLAGS[mode], FILE_MODE))),
  rename: (from, to) => attempt('rename', from, () => fsp.rename(from, to)),
  remove: (path) => attempt('remove', path, () => fsp.rm(path, { force: true })),
  syncDirectory: async (directory) => {
    const handle = await attempt('open', directory, () => fsp.open(directory, 'r'))
    await attempt('fsync', directory, () => handle.sync().finally(() => handle.close()))
  },
}

/** The real file system for data directories. A new file belongs to the owner of its directory. */
export const nodeFileSystem: FileSystem = {
  ...privateFileSystem,
  open: async (path, mode) => {
    const file = await privateFileSystem.open(path, mode)
    if (mode !== 'update') await inheritOwner(path)
    return file
  },
}

// Files use descriptors instead of FileHandles, because a log that has failed is deliberately never closed.
const open = promisify(fs.open)
const read = promisify(fs.read)
const write = promisify(fs.write)
const fdatasync = promisify(fs.fdatasync)

/**
 * Wraps an open file descriptor as a `File`. `path` is used in errors. `transfer` repeats a partial read or write from
 * offset `at`. Every call uses Node's thread pool, because a server with a blocked event loop cannot report a hung disk.
 */
const nodeFile = (path: string, descriptor: number): File => ({
  path,
  size: async () => (await attempt('stat', path, () => promisify(fs.fstat)(descriptor))).size,
  read: (target, length, position) =>
    transfer(
      'read',
      path,
      length,
      async (at) => (await read(descriptor, target, at, length - at, position + at)).bytesRead,
    ),
  write: async (source, length, position) => {
    const written = await transfer(
      'write',
      path,
      length,
      async (at) => (await write(descriptor, source, at, length - at, position + at)).bytesWritten,
    )
    if (written < length)
      throw ioFailure('write', path, { code: 'EIO', message: `wrote only ${written} of ${length} bytes` })
  },
  truncate: (size) => attempt('truncate', path, () => promisify(fs.ftruncate)(descriptor, size)),
  sync: () => attempt('fdatasync', path, () => fdatasync(descriptor)),
  close: () => attempt('close', path, () => promisify(fs.close)(descriptor)),
})

/** Repeats a partial read or write until all bytes are transferred or a call transfers none. Returns their number. */
export const transfer = async (
  operation: string,
  path: string,
  length: number,
  transferFrom: (offset: number) => Promise<number>,
): Promise<number> => {
  let offset = 0
  while (offset < length) {
    const count = await attempt(operation, path, () => transferFrom(offset))
    if (count === 0) break
    offset += count
  }
  return offset
}

/**
 * Durably creates a directory and its missing parents, from the top down. The path must be absolute. Node's `recursive`
 * option is not durable, and it loops forever on file systems such as /proc.
 */
const makeDirectory = async (directory: string): Promise<void> => {
  const parent = path.dirname(directory)
  const found = await fsp.stat(directory).catch(codeOf)
  if (typeof found !== 'string' && found.isDirectory()) return
  if (found === 'ENOENT' && parent !== directory) await makeDirectory(parent)
  await attempt('create directory', directory, () =>
    fsp.mkdir(directory, DIRECTORY_MODE).catch(async (error: unknown) => {
      // Another process may have created the directory concurrently.
      if (!(await fsp.stat(directory).catch(() => undefined))?.isDirectory()) throw error
    }),
  )
  await inheritOwner(directory)
  await privateFileSystem.syncDirectory(parent)
}

const ROOT = 0
/** Marks a directory that many users share, such as /tmp. */
const STICKY_BIT = 0o1000

/**
 * If this process runs as root, copies the parent directory's owner and group to a new file or directory. Data files
 * are private to their owner, so a non-root server could not open them otherwise.
 *
 * Never rejects. User namespaces and network file systems may forbid the change, but this process can still use the
 * file.
 */
export const inheritOwner = async (location: string): Promise<void> => {
  if (process.geteuid?.() !== ROOT) return
  const parent = await fsp.stat(path.dirname(location)).catch(() => undefined)
  if (parent === undefined || parent.uid === ROOT || (parent.mode & STICKY_BIT) !== 0) return
  await fsp.lchown(location, parent.uid, parent.gid).catch(() => undefined)
}

/** Runs a system call and converts its error to a StorageFailure. */
export const attempt = <A>(operation: string, path: string, call: () => Promise<A>): Promise<A> =>
  call().catch((error: unknown) => {
    throw ioFailure(operation, path, { code: codeOf(error), message: problemOf(error) })
  })

/** Wraps a system error in a StorageFailure of kind Io. */
export const ioFailure = (
  operation: string,
  path: string,
  error: { readonly code?: string | undefined; readonly message: string },
): StorageFailure =>
  new StorageFailure({ kind: 'Io', operation, path, code: error.code ?? 'unknown', reason: error.message })
