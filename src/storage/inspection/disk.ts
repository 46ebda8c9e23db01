/** Read access to the files of a server, which may be running and changing them. */
import type { Limits } from '../../configuration/limits.js'
import type { ReadableFile } from '../../host/file-system.js'
import type { Files } from '../../host/host.js'
import { StorageFailure } from '../error.js'

/** Operations reject with a StorageFailure of kind Io. */
export interface Disk {
  readonly limits: Limits
  readonly has: (location: string) => Promise<boolean>
  /** Returns the names in a directory, or none if it does not exist. */
  readonly list: (directory: string) => Promise<readonly string[]>
  /** Opens a regular file. It stays readable after a rename or deletion. */
  readonly open: (location: string) => Promise<ReadableFile>
  /** Gives the other process time to finish a change. */
  readonly wait: (durationMs: number) => Promise<void>
}

/** The parts of a `Host` that reading needs. */
export interface ReadingHost {
  readonly files: Pick<Files, 'list' | 'openForReading' | 'status'>
  readonly limits: Limits
}

/** Returns the disk of a host. A file whose status cannot be read counts as lost, which recovery treats as damage. */
export const diskOf = ({ files, limits }: ReadingHost): Disk => ({
  limits,
  has: async (location) => (await files.status(location).catch(() => undefined)) !== undefined,
  list: (directory) => files.list(directory).catch(noneIfAbsent),
  open: (location) => files.openForReading(location),
  wait: (durationMs) => new Promise((resolve) => setTimeout(resolve, durationMs)),
})

const noneIfAbsent = (thrown: unknown): readonly string[] => {
  if (thrown instanceof StorageFailure && thrown.error.kind === 'Io' && thrown.error.code === 'ENOENT') return []
  throw thrown
}

/** The directories that hold a server's files. Both are named `version-2`. */
export interface ServerDirectories {
  /** The directory that holds the snapshots and epoch files. */
  readonly dataDirectory: string
  /** The directory that holds the transaction logs. */
  readonly directory: string
  /** The user named only the dataDir, so the logs may be elsewhere. */
  readonly isLogDirectoryAssumed?: boolean
}

/** The advice to show if the transaction logs may be in another directory. */
export const NAME_BOTH_DIRECTORIES = "Pass the server's zoo.cfg, or both directories as dataDir:dataLogDir"
