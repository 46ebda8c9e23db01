/** The operations that storage builds from those of a FileSystem. */
import * as path from 'node:path'
import type { File, FileSystem, OpenMode } from '../../host/file-system.js'
import { StorageFailure } from '../error.js'

/** The directory that holds the snapshots, the epochs and the superblock. */
export interface DataDirectory {
  readonly fileSystem: FileSystem
  readonly dataDirectory: string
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

/** Creates or overwrites a file. Its content is then durable, but its name may not be. */
export const writeSynced = (fileSystem: FileSystem, location: string, bytes: Uint8Array): Promise<void> => {
  const write = async (file: File): Promise<void> => {
    await file.write(bytes, bytes.length, 0)
    await file.sync()
  }
  return withFile(fileSystem, location, write, 'replace')
}

/** Returns the default temporary file of `replaceFile`, which a crash may leave behind. */
export const temporaryOf = (location: string): string => `${location}.tmp`

/**
 * Replaces a file atomically and durably. A crash then leaves either the old content or the new content.
 */
export const replaceFile = async (
  fileSystem: FileSystem,
  directory: string,
  name: string,
  bytes: Uint8Array,
  { temporary = temporaryOf(name), beforeRename = (): Promise<void> => Promise.resolve() } = {},
): Promise<void> => {
  await writeSynced(fileSystem, path.join(directory, temporary), bytes)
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
