/** Storage errors and their remedies. */
import * as path from 'node:path'
import type { Zxid } from '../core/zxid.js'
import * as Zxids from '../core/zxid.js'

/** A system call failed. `code` is the errno name, such as ENOSPC, EIO or EACCES. */
interface IoError {
  readonly kind: 'Io'
  readonly operation: string
  readonly path: string
  readonly code: string
  readonly reason: string
}

/** An error in the content of a file. Recovery continues with an incomplete history (RECV-15). */
export type Damage =
  | IoError
  /** A log record is invalid. If a lost sector can explain that, `tornBytes` is the length of the tail from it. */
  | {
      readonly kind: 'CorruptLog'
      readonly path: string
      readonly offset: number
      readonly reason: string
      readonly tornBytes?: number | undefined
    }
  /** Records are missing or out of order. */
  | {
      readonly kind: 'BrokenHistory'
      readonly path: string
      readonly offset: number
      readonly previous: Zxid
      readonly zxid: Zxid
    }
  | { readonly kind: 'CorruptFile'; readonly path: string; readonly reason: string }

/** Recovery does not start a server from this directory. `label` names the case, and `reason` includes the remedy. */
export interface Refusal {
  readonly kind: 'Refused'
  readonly label: string
  readonly path: string
  readonly reason: string
}

export type StorageError =
  | Damage
  | Refusal
  /** dataDir and dataLogDir differ, and a log or snapshot is in the wrong one. */
  | { readonly kind: 'MisplacedFile'; readonly path: string }
  | { readonly kind: 'Locked'; readonly path: string }
  /** The file system lacks the UNIX sockets or hard links that the directory lock needs. */
  | { readonly kind: 'LockUnsupported'; readonly path: string; readonly reason: string }
  /** Another process took the lock, or the directory was replaced. */
  | { readonly kind: 'LockLost'; readonly path: string; readonly reason: string }
  /** Files have disappeared, and no lock shows that the directory is still this server's. */
  | { readonly kind: 'FilesLost'; readonly reason: string }
  /** The history cannot be truncated at this zxid (SYNC-9). */
  | { readonly kind: 'CannotTruncate'; readonly zxid: Zxid; readonly reason: string }
  /** The caller violated the storage contract. Continuing could lose acknowledged writes. */
  | { readonly kind: 'Misused'; readonly reason: string }

/** Propagates a StorageError out of nested file operations. The code that starts the operations catches it. */
export class StorageFailure extends Error {
  constructor(readonly error: StorageError) {
    super(showStorageError(error))
  }
}

/** Describes a file that is intact, but that this release cannot decode. */
export const describeUnknownLayout = (name: string): string =>
  `The file ${name} has a valid checksum, but this release does not know its layout.`

/** The remedy for a file with an unknown layout. */
export const USE_ITS_RELEASE =
  'Remedy: change no file, and use the release that wrote it, or a later one. See docs/data-directory.md#upgrades'

/** Refuses a file with an unknown layout. Treating it as damage would replace intact data, possibly on all servers. */
export const unknownLayout = (location: string): StorageFailure =>
  new StorageFailure({
    kind: 'Refused',
    label: 'newer-format',
    path: path.dirname(location),
    reason: `${describeUnknownLayout(path.basename(location))} ${USE_ITS_RELEASE}`,
  })

/** Converts a thrown value to a StorageError. Anything other than a StorageFailure is reported as an internal error. */
export const toStorageError = (thrown: unknown): StorageError =>
  thrown instanceof StorageFailure
    ? thrown.error
    : { kind: 'Misused', reason: thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown) }

/** True if the content of a file caused the failure. Other I/O errors, such as missing permissions, need an operator. */
export const isDamage = (thrown: unknown): thrown is StorageFailure & { readonly error: Damage } => {
  if (!(thrown instanceof StorageFailure)) return false
  const { error } = thrown
  if (error.kind !== 'Io') return ['CorruptLog', 'BrokenHistory', 'CorruptFile'].includes(error.kind)
  // File systems report a failed checksum as EBADMSG, and corrupt metadata as EUCLEAN. ENOENT is a broken link.
  return (
    ['open', 'read'].includes(error.operation) && ['EIO', 'EISDIR', 'ENOENT', 'EBADMSG', 'EUCLEAN'].includes(error.code)
  )
}

/** Returns a handler that replaces damage with a value, and passes other errors on. */
export const ifDamaged =
  <A>(value: A) =>
  (thrown: unknown): A => {
    if (!isDamage(thrown)) throw thrown
    return value
  }

/** Formats damage as one line with the location and the reason. */
export const showDamage = (error: Damage): string => {
  switch (error.kind) {
    case 'Io':
      return `${error.path}: ${error.operation} failed: ${error.code}: ${error.reason.replace(`${error.code}: `, '')}`
    case 'CorruptLog':
      return `${error.path}: offset ${error.offset}: corrupt record: ${error.reason}`
    case 'BrokenHistory':
      return (
        `${error.path}: offset ${error.offset}: record ${Zxids.show(error.zxid)} does not follow ${Zxids.show(error.previous)}: ` +
        'records are missing or out of order'
      )
    case 'CorruptFile':
      return `${error.path}: corrupt file: ${error.reason}`
  }
}

const RESTART = 'restart the server, which then checks its files. See docs/data-directory.md#damaged-files'

/** Formats an error as one line with the location, the reason and the remedy. */
export const showStorageError = (error: StorageError): string => {
  switch (error.kind) {
    case 'Io':
      return `${showDamage(error)}. ${remedyFor(error.code)}`
    case 'CorruptLog':
    case 'BrokenHistory':
    case 'CorruptFile':
      return `${showDamage(error)}. Remedy: ${RESTART}`
    case 'Refused':
      return `${error.label}: ${error.path}: ${error.reason}`
    case 'MisplacedFile':
      return (
        `${error.path}: the file is in the wrong directory, because dataDir and dataLogDir differ. ` +
        'Remedy: give both keys the values that they had when the file was written. See docs/data-directory.md#files'
      )
    case 'Locked':
      return `${error.path}: another process is using this data directory. Remedy: stop that process. Each server needs a directory of its own`
    case 'LockUnsupported':
      return (
        `${error.path}: ${error.reason}: this file system cannot hold a lock, so nothing keeps a second server out. ` +
        'Remedy: start only one server on this directory, or move it to a local file system, such as ext4 or xfs'
      )
    case 'LockLost':
      return (
        `${error.path}: lost the lock on the data directory: ${error.reason}. Remedy: make sure that no other process ` +
        'uses the directory, then restart the server'
      )
    case 'FilesLost':
      return (
        `${error.reason}, and the directory has no lock. Remedy: make sure that it is mounted and that no other process ` +
        'uses it. See docs/data-directory.md#files-that-disappear-while-the-server-runs'
      )
    case 'CannotTruncate':
      return `cannot truncate the history after ${Zxids.show(error.zxid)}: ${error.reason}. Remedy: ${RESTART}`
    case 'Misused':
      return `internal error: ${error.reason}`
  }
}

/** Returns advice for the operator, given an errno name such as ENOSPC. */
export const remedyFor = (code: string): string => {
  switch (code) {
    case 'ENOSPC':
    case 'EDQUOT':
      return 'Remedy: enlarge that file system, or set autopurge.purgeInterval=1, and restart the server. See docs/troubleshooting.md#disk-full'
    case 'EACCES':
    case 'EPERM':
      return "Remedy: make the server's user the owner of the data directory and its contents (chown -R)"
    case 'EROFS':
      return 'Remedy: remount the file system read-write'
    case 'EEXIST':
    case 'EISDIR':
    case 'ERR_FS_EISDIR':
    case 'ENOTDIR':
    case 'ELOOP':
    case 'ESPIPE':
      return 'Remedy: check the path for a broken link or a file of the wrong type'
    case 'EMFILE':
    case 'ENFILE':
      return 'Remedy: raise the limit on open files (ulimit -n)'
    case 'ENAMETOOLONG':
      return 'Remedy: configure a directory with a shorter path'
    default:
      return 'Remedy: check the device and its file system, then restart the server'
  }
}
