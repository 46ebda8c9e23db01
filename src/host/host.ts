/**
 * The operating system, as a server or a client sees it. src/shell/node assembles it for production, and
 * simulation/host for the fuzzer. The files beside this one hold the interfaces of its parts.
 *
 * Timers and clocks stay global, because simulation/host/system/simulated-time.ts replaces them.
 */
import type { Limits } from '../configuration/limits.js'
import type { ServerEffect } from '../server/effect.js'
import type { step } from '../server/server.js'
import type { Extras } from './extras.js'
import type { Dial, Lookup, Socket } from './socket.js'
import type { FileSystem, ReadableFile } from './file-system.js'
import type { Lock } from './lock.js'

/** The facilities that a server needs. */
export interface Host extends Network {
  readonly files: Files
  /** Locks existing directories, all or none. Rejects with a StorageFailure, of kind Locked if they are in use. */
  readonly lock: (directories: readonly string[]) => Promise<Lock>
  /** Returns unpredictable bytes. */
  readonly randomBytes: (count: number) => Uint8Array
  /** The formats of compressed snapshots. */
  readonly compressors: Readonly<Record<'gz' | 'snappy', Compressor>>
  readonly machine: MachineLimits
  readonly limits: Limits
  /** Without them, a server refuses to start with TLS, an HTTP port or an audit log. */
  readonly extras?: Extras
  /** Enables the assertions that are too slow for production. */
  readonly hasExpensiveAssertions?: boolean
  /** Makes a server without `extras` admit only members, as TLS between the servers does. The fuzzer has no TLS. */
  readonly admitsOnlyMembers?: boolean
  /** Wraps the driver at each start of a server. The fuzzer sees every event and effect through this hook. */
  readonly wrapDriver?: (driver: Driver) => Driver
  /** Tells the fuzzer that a running server has been given this incoming connection. */
  readonly onAccepted?: (socket: Socket) => void
}

/** The two functions that connect the pure server to its shell. */
export interface Driver {
  readonly step: typeof step
  /** Executes one effect of the last step. */
  readonly perform: (effect: ServerEffect) => void
}

/** The additional operations reject with an error that carries Node's `code`, such as ENOENT. */
export interface Files extends FileSystem {
  /** Returns the content of a file, which may be read-only. Rejects with EFBIG above `MAX_FILE_BYTES`. */
  readonly readFile: (path: string) => Promise<Uint8Array>
  /** Returns false for a file. Rejects if the path does not exist. */
  readonly isDirectory: (path: string) => Promise<boolean>
  /** Returns the absolute path of a file or a directory without symbolic links. Rejects if it does not exist. */
  readonly realPath: (path: string) => Promise<string>
  /** Like `realPath`, but also rejects if the file is read-only. */
  readonly resolveWritable: (path: string) => Promise<string>
  /** Durably gives a file or directory `to` the owner and mode of `from`. */
  readonly copyAccess: (from: string, to: string) => Promise<void>
  /**
   * Gives the file `from` the further name `to`, which must be new. Without hard links, it writes and syncs a copy.
   * The name is durable after `syncDirectory`. Rejects with a StorageFailure.
   */
  readonly link: (from: string, to: string) => Promise<void>
  /** Like `rename`, but rejects with EEXIST if `to` exists. A crash may leave both names. Only hard links make it exclusive. */
  readonly renameToNew: (from: string, to: string) => Promise<void>
  /**
   * Deletes a directory with all that it holds. Succeeds if it does not exist. The deletion is durable after
   * `syncDirectory` of the parent. Rejects as a `FileSystem` does.
   */
  readonly removeDirectory: (directory: string) => Promise<void>
  /** Opens a regular file, which may be read-only. It never waits for a pipe. Rejects as a `FileSystem` does. */
  readonly openForReading: (path: string) => Promise<ReadableFile>
  /** Returns the type of an entry, without following a link, or undefined if it is absent. Rejects as `status` does. */
  readonly typeOf: (path: string) => Promise<'file' | 'directory' | 'other' | undefined>
  /** Returns the space of the file system that holds a directory. Rejects as a `FileSystem` does. */
  readonly spaceOf: (directory: string) => Promise<Space>
}

export interface Space {
  readonly totalBytes: number
  /** Excludes the blocks that are reserved for root. */
  readonly freeBytes: number
}

/** Errors carry Node's `code`, such as ECONNREFUSED, EADDRINUSE or ENOTFOUND. */
export interface Network {
  /**
   * Listens on one IP address, or on all addresses if `ip` is undefined. Port 0 selects a free port.
   * @param failed called if a connection cannot be accepted
   */
  readonly listen: (
    address: { readonly ip: string | undefined; readonly port: number },
    accepted: (socket: Socket) => void,
    failed: (error: Error) => void,
  ) => Promise<Bound>
  readonly dial: Dial
  /** Closes a socket with a TCP reset where possible, which discards the data that the kernel has not delivered. */
  readonly reset: (socket: Socket) => void
  readonly lookup: Lookup
}

/** A listening socket. */
export interface Bound {
  readonly ip: string
  readonly port: number
  /** Stops listening. Existing connections stay open. */
  readonly close: () => void
}

type Chunks = AsyncIterable<Uint8Array>

/** A streaming compression format. */
export interface Compressor {
  readonly compress: (chunks: Chunks) => Chunks
  /** Iteration throws if the input is not in this format. */
  readonly decompress: (chunks: Chunks) => Chunks
}

/** The resources that a server may use. */
export interface MachineLimits {
  /** The memory of the container or, without a container limit, of the machine. */
  readonly memoryBytes: number
  /** The JavaScript heap for long-lived objects. */
  readonly heapBytes: number
  /** The limit on file descriptors, or -1 if it is unknown. */
  readonly descriptors: number
}
