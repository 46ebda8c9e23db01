/** The snapshot files of a data directory: writing one, reading one, telling which are there. */
import * as path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import type { Database } from '../../service/database.js'
import { digestOf } from '../../service/database.js'
import { databaseFold, itemsOf } from '../../service/snapshot.js'
import { showWireError } from '../../wire/error.js'
import type { DecodedSnapshotFile } from '../../wire/snapshot-file.js'
import { encodeSnapshotFile, isCompleteSnapshotFile, SnapshotFileDecoder } from '../../wire/snapshot-file.js'
import { limits } from '../runtime/limits.js'
import type { Compression } from './compression.js'
import { compressed, compressionIn, compressionOf, uncompressed, withoutSuffix, withSuffix } from './compression.js'
import { StorageFailure } from './error.js'
import type { File, FileSystem } from './file-system.js'
import { withFile } from './file-system.js'
import { fileName, filesOf } from './names.js'

export interface SnapshotDirectory {
  readonly fileSystem: FileSystem
  readonly dataDirectory: string
  /** Of snapshots that are written; any is read. */
  readonly compression?: Compression
}

export interface SnapshotFile {
  readonly name: string
  readonly zxid: Zxid
}

/** By ascending zxid. */
export const listSnapshots = (names: readonly string[]): readonly SnapshotFile[] =>
  names
    .flatMap((name) => filesOf('snapshot', [withoutSuffix(name)]).map(({ zxid }) => ({ name, zxid })))
    .sort((one, other) => Zxids.compare(one.zxid, other.zxid))

export const isSnapshotName = (name: string): boolean => listSnapshots([name]).length > 0

/**
 * Writes a durable file (its name is not durable yet) with the state, in chunks of some 64 KiB: the event loop runs in between.
 * Returns its size, or undefined when `isCancelled` said so; then the file is worthless.
 *
 * The state is immutable, so the file is exact: label, digest and last zxid name the same point.
 */
export const writeSnapshot = async (
  { compression = 'none', fileSystem }: SnapshotDirectory,
  location: string,
  zxid: Zxid,
  database: Database,
  isCancelled: () => boolean,
): Promise<number | undefined> => {
  const file = await fileSystem.open(location, 'replace')
  try {
    let position = 0
    let durable = 0
    for await (const chunk of compressed(compression, chunksOf(zxid, database, isCancelled))) {
      await file.write(chunk, chunk.length, position)
      position += chunk.length
      // The log is on the same disk, mostly: its next fdatasync would wait until all that has been written here is there, too.
      if (position - durable < limits.snapshotSyncBytes) continue
      await file.sync()
      durable = position
    }
    if (isCancelled()) return undefined
    await file.sync()
    return position
  } finally {
    await file.close()
  }
}

/** The state as a snapshot file, in chunks of some 64 KiB; an empty one is a pause. */
export const snapshotChunks = (zxid: Zxid, database: Database): Generator<Uint8Array, void> =>
  encodeSnapshotFile(itemsOf(database), { zxid, digest: digestOf(database) }, zxid)

/** Ends early when it is cancelled. */
async function* chunksOf(zxid: Zxid, database: Database, isCancelled: () => boolean): AsyncGenerator<Uint8Array, void> {
  for (const chunk of snapshotChunks(zxid, database)) {
    if (isCancelled()) return
    // An empty chunk is a pause: the event loop gets its turn, as it does while a full one is written.
    if (chunk.length === 0) await new Promise((resolve) => setImmediate(resolve))
    else yield chunk
  }
}

/** A snapshot that has been written under another name gets the one that belongs to it and to what is in it. */
export const giveName = async (
  { dataDirectory, fileSystem }: SnapshotDirectory,
  from: string,
  zxid: Zxid,
): Promise<void> => {
  const compression = await withFile(fileSystem, from, compressionIn)
  await fileSystem.rename(from, path.join(dataDirectory, withSuffix(fileName('snapshot', zxid), compression)))
}

/**
 * Bytes read at once, at first and at most: twice as many each time. What happens at the end of a chunk is seen early in this way, and
 * not first by code that V8 has compiled without it, and would compile again.
 */
const FIRST_READ_BYTES = 4096
const READ_BYTES = 1024 * 1024

/** Longest string or buffer in a compressed snapshot: its size does not tell. A longer one makes the file unusable. */
const LONGEST_UNPACKED_BYTES = limits.longestPacketFieldBytes

/** Left: in words, why it is no snapshot. Rejects when the disk does not answer. */
export const readSnapshot = (
  directory: SnapshotDirectory,
  name: string,
  zxid: Zxid,
): Promise<Either<string, DecodedSnapshotFile<Database>>> =>
  withFile(directory.fileSystem, path.join(directory.dataDirectory, name), async (file) => {
    const size = await file.size()
    const compression = compressionOf(name)
    if (!(await isComplete(file, size, compression))) return left(INCOMPLETE[compression])
    const decoder = new SnapshotFileDecoder(databaseFold, compression === 'none' ? size : LONGEST_UNPACKED_BYTES)
    try {
      for await (const chunk of uncompressed(compression, contentOf(file, size, compression))) {
        const fed = decoder.feed(chunk)
        if (isLeft(fed)) return left(showWireError(fed.left))
      }
    } catch (thrown) {
      if (thrown instanceof StorageFailure || !(thrown instanceof Error)) throw thrown
      return left(`it cannot be unpacked: ${thrown.message}`)
    }
    const decoded = decoder.finish(zxid)
    return isLeft(decoded) ? left(showWireError(decoded.left)) : right(decoded.right)
  })

async function* contentOf(file: File, size: number, compression: Compression): AsyncGenerator<Uint8Array, void> {
  const once = new Uint8Array(Math.min(READ_BYTES, size))
  let length = FIRST_READ_BYTES
  for (let position = 0; position < size; ) {
    // The decoder has done with a chunk when it asks for the next; what unpacks one may look ahead.
    const chunk = compression === 'none' ? once : new Uint8Array(Math.min(length, size - position))
    yield chunk.subarray(0, await file.read(chunk, Math.min(length, size - position), position))
    position += length
    length = Math.min(2 * length, READ_BYTES)
  }
}

/**
 * The last transaction that is in the content, with all before it. Left: why the content is not the state of one moment. A copy of a
 * file of Apache's, which is written while transactions are applied, needs the log to become one.
 */
export const exactPointOf = ({ database, digest }: DecodedSnapshotFile<Database>): Either<string, Zxid> => {
  if (digest === undefined) return left('it has no digest, so nothing tells of which point it is')
  return digest.digest === digestOf(database)
    ? right(digest.zxid)
    : left("its digest does not match its content: damaged, or written while a server of Apache's worked")
}

/**
 * Exact snapshots carry the digest of what is in them. A fuzzy one names a later zxid; there is nothing to compare.
 * A difference is no reason to refuse the file, which its seals protect: ZooKeeper, too, only reports it.
 */
export const hasWrongDigest = ({ digest, database }: DecodedSnapshotFile<Database>, label: Zxid): boolean =>
  digest !== undefined &&
  Zxids.equals(digest.zxid, label) &&
  !Zxids.equals(label, Zxids.ZERO) &&
  digest.digest !== digestOf(database)

/** The zxid up to which the content may reach: a snapshot of a running ZooKeeper holds more than its label says. */
export const contentEnd = (decoded: DecodedSnapshotFile<Database>, label: Zxid): Zxid =>
  [decoded.digest?.zxid, decoded.lastZxid].reduce<Zxid>(
    (end, zxid) => (zxid === undefined ? end : Zxids.max(end, zxid)),
    label,
  )

/** The quick test of ZooKeeper: does the file end as a complete one does? A compressed one need only begin as such. */
export const looksComplete = async (directory: SnapshotDirectory, name: string): Promise<boolean> =>
  withFile(directory.fileSystem, path.join(directory.dataDirectory, name), async (file) =>
    isComplete(file, await file.size(), compressionOf(name)),
  )

const INCOMPLETE: Readonly<Record<Compression, string>> = {
  none: 'it does not end as a snapshot ends',
  gz: 'it is not compressed by gzip, as its name says',
  snappy: 'it is not compressed by snappy, as its name says',
}

const SEAL_END_SIZE = 5

const isComplete = async (file: File, size: number, compression: Compression): Promise<boolean> => {
  if (compression !== 'none') return (await compressionIn(file)) === compression
  const bytes = new Uint8Array(SEAL_END_SIZE)
  const length = await file.read(bytes, SEAL_END_SIZE, Math.max(0, size - SEAL_END_SIZE))
  return isCompleteSnapshotFile(size, bytes.subarray(0, length))
}

/** RECV-12: what was read need not have been durable. */
export const syncSnapshot = (directory: SnapshotDirectory, name: string): Promise<void> =>
  withFile(directory.fileSystem, path.join(directory.dataDirectory, name), (file) => file.sync())
