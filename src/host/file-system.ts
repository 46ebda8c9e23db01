/**
 * The file operations that storage needs. Tests substitute a simulated disk with lost writes, torn writes and I/O
 * errors.
 *
 * Operations reject only with a StorageFailure of kind Io.
 */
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
  /** Returns undefined if the path leads to no file. */
  readonly status: (path: string) => Promise<FileStatus | undefined>
  readonly rename: (from: string, to: string) => Promise<void>
  /** Deletes a file. Succeeds if it does not exist. */
  readonly remove: (path: string) => Promise<void>
  /** Makes all changes to the directory's entries durable. */
  readonly syncDirectory: (directory: string) => Promise<void>
}

export interface FileStatus {
  /** Distinguishes the file from all others that exist or are open. Writes and renames do not change it. */
  readonly id: string
  readonly size: number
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

export type ReadableFile = Pick<File, 'path' | 'size' | 'read' | 'close'>
