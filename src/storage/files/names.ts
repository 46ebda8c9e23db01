/**
 * File names in a data directory.
 *
 * ZooKeeper recognizes logs and snapshots by the prefix before the first dot. This implementation's extra files use
 * other prefixes, so ZooKeeper ignores them.
 */
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'

/** Both dataDir and dataLogDir keep their files in this subdirectory. */
export const VERSION_DIRECTORY = 'version-2'

export const ACCEPTED_EPOCH = 'acceptedEpoch'
export const CURRENT_EPOCH = 'currentEpoch'

/** The authoritative record of this server's state (superblock.ts). ZooKeeper ignores this file. */
export const SUPERBLOCK = 'superblock'
/** The expected next content of the superblock (draft.ts). */
export const DRAFT = 'draft.tmp'

/** The operator's declaration that the ensemble is new (ELEC-10.3). */
export const INITIALIZE = 'initialize'

/** The base name of the lock files. A generation number is appended to it. */
export const LOCK = 'zab.lock'

export type FilePrefix =
  /** A transaction log, named after its first zxid. */
  | 'log'
  | 'snapshot'
  /** A local snapshot that is being written. Recovery deletes it. */
  | 'saving-snapshot'
  /** A snapshot from the leader that is being written. Recovery deletes it. */
  | 'receiving-snapshot'
  /** A snapshot that is about to replace the history. Recovery deletes it. */
  | 'installing-snapshot'
  /**
   * A complete snapshot from the leader. It replaces the old history as soon as the rename to this prefix is durable
   * (SYNC-8).
   */
  | 'installed-snapshot'
  /** The partially written log that follows a snapshot from the leader. Recovery deletes it. */
  | 'installing-log'
  /** The completed `installing-log`. It is part of the history once no `installing-snapshot` remains. */
  | 'installed-log'

const hex = (zxid: Zxid): string => Zxids.toBigInt(zxid).toString(16)

/** Returns the prefix followed by the hexadecimal zxid, such as `log.100000001`. */
export const fileName = (prefix: FilePrefix, zxid: Zxid): string => `${prefix}.${hex(zxid)}`

export interface NamedFile {
  readonly name: string
  readonly zxid: Zxid
}

const HEXADECIMAL = /^[0-9a-f]{1,16}$/

/** Returns the files with the given prefix, sorted by ascending zxid. */
export const filesOf = (prefix: FilePrefix, names: readonly string[]): readonly NamedFile[] =>
  names
    .flatMap((name) => {
      const [first, digits, ...rest] = name.split('.')
      return first === prefix && digits !== undefined && rest.length === 0 && HEXADECIMAL.test(digits)
        ? [{ name, zxid: Zxids.fromBigInt(BigInt(`0x${digits}`)) }]
        : []
    })
    .sort((one, other) => Zxids.compare(one.zxid, other.zxid))
