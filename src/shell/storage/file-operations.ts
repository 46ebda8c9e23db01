/**
 * The file operations that storage needs. Tests substitute a simulated disk with lost writes, torn writes and I/O
 * errors.
 *
 * Operations reject only with a StorageFailure of kind Io.
 */
import * as path from 'node:path'
import { StorageFailure } from './error.js'

export interface FileSystem {
  /** Returns the names in a directory, in no particular order. */
  readonly list: (directory: string) => Promise<readonly string[]>
  /** Durably creates the directory and any missing parents. Succeeds if it already exists. */
  readonly makeDirectory: (directory: string) => Promise<void>
  /**
   * Opens a file for reading and writing. `create` requires a new file, `update` requires an existing file, and
   * `replace` creates or empties the file. `createDurable` is like `create`, but each write is durable when it
   * resolves, as with O_DSYNC. That covers the written bytes and the size needed to read them, but no truncation.
   */
  readonly open: (path: string, mode: OpenMode) => Promise<File>
  readonly rename: (from: string, to: string) => Promise<void>
  /** Deletes a file. Succeeds if it does not exist. */
  readonly remove: (path: string) => Promise<void>
  /** Makes all changes to the directory's entries durable. */
  readonly syncDirectory: (directory: string) => Promise<void>
}

/** The directory that holds the snapshots, the epochs and the superblock. */
export interface DataDirectory {
  readonly fileSystem: FileSystem
  readonly dataDirectory: string
}

export type OpenMode = 'create' | 'createDurable' | 'replace' | 'update'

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

/** Returns a file whose writes end with `flush`. It provides `createDurable` where one system call cannot. */
export const withDurableWrites = (file: File, flush: () => Promise<void>): File => ({
  ...file,
  write: (source, length, position) => file.write(source, length, position).then(flush),
})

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
 * Replaces a file atomically and durably. A crash then leaves either the old content or the new content.
 * Every file that is written in one piece is written here.
 */
export const replaceFile = async (
  fileSystem: FileSystem,
  directory: string,
  name: string,
  bytes: Uint8Array,
  { temporary = temporaryOf(name), beforeRename = (): Promise<void> => Promise.resolve() } = {},
): Promise<void> => {
  const write = async (file: File): Promise<void> => {
    await file.write(bytes, bytes.length, 0)
    await file.sync()
  }
  await withFile(fileSystem, path.join(directory, temporary), write, 'replace')
  await beforeRename()
  await fileSystem.rename(path.join(directory, temporary), path.join(directory, name))
  await fileSystem.syncDirectory(directory)
}

/** Deletes a file and makes the deletion durable. */
export const removeDurably = async (fileSystem: FileSystem, directory: string, name: string): Promise<void> => {
  await fileSystem.remove(path.join(directory, name))
  await fileSystem.syncDirectory(directory)
}

/** Wraps a system error in a StorageFailure of kind Io. */
export const ioFailure = (
  operation: string,
  path: string,
  error: { readonly code?: string | undefined; readonly message: string },
): StorageFailure =>
  new StorageFailure({ kind: 'Io', operation, path, code: error.code ?? 'unknown', reason: error.message })
