/** Lists, reads and writes snapshot files. */
import * as path from 'node:path'
import { type Either, isLeft, isRight, left, right } from 'fp-ts/lib/Either.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { compareDigest, type Database, digestOf } from '../../service/database.js'
import { databaseFold, itemsOf } from '../../service/snapshot.js'
import { showWireError, type WireError } from '../../wire/error.js'
import { Writer } from '../../wire/jute.js'
import {
  type DecodedSnapshotFile,
  encodeSnapshotFile,
  isCompleteSnapshotFile,
  isSealed,
  SnapshotFileDecoder,
} from '../../wire/snapshot-file.js'
import type { Limits } from '../../configuration/limits.js'
import type { Host } from '../../host/host.js'
import { assert } from '../../host/runtime/assert.js'
import { type Compression, compressionOf, detectCompression, withoutSuffix, withSuffix } from './compression.js'
import { ifDamaged, StorageFailure, unknownLayout } from '../error.js'
import type { File } from '../../host/file-system.js'
import { type DataDirectory, withFile } from '../files/file-operations.js'
import { fileName, filesOf, type NamedFile } from '../files/names.js'

export interface SnapshotDirectory extends DataDirectory {
  readonly host: Pick<Host, 'compressors' | 'extras' | 'hasExpensiveAssertions' | 'limits'>
  /** The compression for new snapshots. All formats can be read. */
  readonly compression?: Compression
  /** True for a directory of backups. Their snapshots are not marked, because they have no superblock. */
  readonly isBackup?: boolean
}

/** Returns the snapshot files in `names`, sorted by ascending zxid. */
export const listSnapshots = (names: readonly string[]): readonly NamedFile[] =>
  names
    .flatMap((name) => filesOf('snapshot', [withoutSuffix(name)]).map(({ zxid }) => ({ name, zxid })))
    .sort((one, other) => Zxids.compare(one.zxid, other.zxid))

/** True for the name of a snapshot file, compressed or not. */
export const isSnapshotName = (name: string): boolean => listSnapshots([name]).length > 0

/**
 * Writes and fsyncs a snapshot file, yielding to the event loop after every slice. The caller must sync the directory.
 * A cancelled write leaves an unusable file.
 *
 * The database is immutable, so the snapshot is never fuzzy. Its name, digest and last zxid all describe the same
 * state.
 */
export const writeSnapshot = (
  directory: SnapshotDirectory,
  location: string,
  zxid: Zxid,
  database: Database,
  isCancelled = (): boolean => false,
): Promise<void> => {
  const { sliceBytes } = directory.host.limits
  const chunks = snapshotChunks(zxid, database, directory.isBackup !== true, sliceBytes)
  return writeSnapshotBytes(directory, location, paced(chunks, sliceBytes, isCancelled), isCancelled)
}

/** Compresses, writes and fsyncs the chunks of an encoded snapshot file. The caller must sync the directory. */
export const writeSnapshotBytes = (
  { compression = 'none', fileSystem, host }: SnapshotDirectory,
  location: string,
  chunks: AsyncIterable<Uint8Array>,
  isCancelled = (): boolean => false,
): Promise<void> => {
  const content = () => (compression === 'none' ? chunks : host.compressors[compression].compress(chunks))
  const write = (file: File): Promise<void> => writeInBatches(file, content(), host.limits, isCancelled)
  return withFile(fileSystem, location, write, 'replace')
}

/**
 * Writes and fsyncs the chunks in batches, and fills the next batch while the disk stores the previous one. Each batch
 * is synced, because the log usually shares this disk, and its next write would wait for all unsynced data.
 */
const writeInBatches = async (
  file: File,
  chunks: AsyncIterable<Uint8Array>,
  limits: Limits,
  isCancelled: () => boolean,
): Promise<void> => {
  let batch = new Writer()
  let spare = new Writer()
  let position = 0
  let isStoring = false
  const store = async (bytes: Uint8Array): Promise<void> => {
    assert(!isStoring, 'one batch of a snapshot is written at a time')
    isStoring = true
    await file.write(bytes, bytes.length, position)
    position += bytes.length
    await file.sync()
    isStoring = false
  }
  let storing = Promise.resolve()
  try {
    for await (const chunk of chunks) {
      batch.raw(chunk)
      if (batch.length < limits.syncBytes) continue
      await storing
      const full = batch
      batch = spare
      batch.reset()
      spare = full
      storing = store(full.subarray())
      // The next `await storing` reports a failure. Until then, it must not count as an unhandled rejection.
      storing.catch(() => undefined)
    }
  } finally {
    // The caller closes the file, so no write may remain in flight.
    await storing
  }
  if (!isCancelled()) await store(batch.subarray())
}

/** Encodes a snapshot in chunks. On an empty chunk, the caller should yield to the event loop. */
export const snapshotChunks = (
  zxid: Zxid,
  database: Database,
  isMarked = false,
  chunkBytes?: number,
): Generator<Uint8Array, void> =>
  encodeSnapshotFile(itemsOf(database), { zxid, digest: digestOf(database) }, zxid, isMarked, chunkBytes)

/** Yields the non-empty chunks of a snapshot, and stops early if cancelled. */
async function* paced(
  chunks: Iterable<Uint8Array>,
  sliceBytes: number,
  isCancelled: () => boolean,
): AsyncGenerator<Uint8Array, void> {
  let bytesInTurn = 0
  for (const chunk of chunks) {
    if (isCancelled()) return
    if (chunk.length > 0) yield chunk
    bytesInTurn += chunk.length
    // Yield to the event loop after `sliceBytes` of output, or on an empty chunk, by which the encoder requests a
    // pause.
    if (chunk.length > 0 && bytesInTurn < sliceBytes) continue
    await new Promise((resolve) => setImmediate(resolve))
    bytesInTurn = 0
  }
}

/**
 * Renames a temporary file to its final snapshot name, with the suffix that matches its compression.
 * @param fallback the compression to assume if the file is unreadable. By default, such a file is an error.
 */
export const renameToSnapshot = async (
  { dataDirectory, fileSystem }: SnapshotDirectory,
  from: string,
  zxid: Zxid,
  fallback?: Compression,
): Promise<void> => {
  const detected = withFile(fileSystem, from, detectCompression)
  const compression = await (fallback === undefined ? detected : detected.catch(ifDamaged(fallback)))
  await fileSystem.rename(from, path.join(dataDirectory, withSuffix(fileName('snapshot', zxid), compression)))
}

/**
 * The read size starts at this value and doubles up to the maximum. Small initial reads exercise the code that handles
 * chunk boundaries before V8 optimizes the decoder. This avoids a later deoptimization.
 */
const FIRST_READ_BYTES = 4096

/**
 * Reads a snapshot. Returns a Left with the reason if the file is invalid. Rejects on I/O errors, and if the file has a
 * valid checksum and an unknown layout.
 */
export const readSnapshot = (
  directory: SnapshotDirectory,
  name: string,
  zxid: Zxid,
): Promise<Either<string, DecodedSnapshotFile<Database>>> =>
  withFile(directory.fileSystem, path.join(directory.dataDirectory, name), async (file) => {
    const size = await file.size()
    const compression = compressionOf(name)
    if (!(await isComplete(file, size, compression))) return left(INCOMPLETE[compression])
    const { compressors, extras, limits } = directory.host
    const fold = extras?.snapshotFold ?? databaseFold
    const chunks = (): AsyncIterable<Uint8Array> => {
      const content = contentOf(file, size, compression, limits)
      return compression === 'none' ? content : compressors[compression].decompress(content)
    }
    // The size of a compressed file gives no bound on the length of a field.
    const decoder = new SnapshotFileDecoder(fold, compression === 'none' ? size : limits.fieldBytes)
    try {
      const decoded = await decodeChunks(decoder, chunks(), zxid)
      if (isRight(decoded)) return decoded
      if (!decoder.isLayoutKnown && (await isSealed(chunks()))) throw unknownLayout(file.path)
      return left(showWireError(decoded.left))
    } catch (thrown) {
      if (thrown instanceof StorageFailure || !(thrown instanceof Error)) throw thrown
      return left(`decompression failed: ${thrown.message}`)
    }
  })

const decodeChunks = async (
  decoder: SnapshotFileDecoder<Database>,
  chunks: AsyncIterable<Uint8Array>,
  zxid: Zxid,
): Promise<Either<WireError, DecodedSnapshotFile<Database>>> => {
  for await (const chunk of chunks) {
    const fed = decoder.feed(chunk)
    if (isLeft(fed)) return fed
  }
  return decoder.finish(zxid)
}

/** Yields the file's raw bytes in chunks of growing size. A chunk of an uncompressed file is valid until the next. */
async function* contentOf(
  file: File,
  size: number,
  compression: Compression,
  limits: Limits,
): AsyncGenerator<Uint8Array, void> {
  const sharedBuffer = new Uint8Array(Math.min(limits.transitBytes, size))
  let length = Math.min(FIRST_READ_BYTES, limits.transitBytes)
  for (let position = 0; position < size;) {
    // The decoder consumes each chunk immediately, so it can reuse one buffer. A decompressor may read ahead and needs
    // new buffers.
    const chunk = compression === 'none' ? sharedBuffer : new Uint8Array(Math.min(length, size - position))
    yield chunk.subarray(0, await file.read(chunk, Math.min(length, size - position), position))
    position += length
    length = Math.min(2 * length, limits.transitBytes)
  }
}

/**
 * Returns the zxid at which the snapshot is an exact copy of the state, or a Left if the digest cannot confirm this.
 * Apache ZooKeeper writes fuzzy snapshots, which are consistent only after the log is replayed.
 */
export const exactPointOf = ({ database, digest }: DecodedSnapshotFile<Database>): Either<string, Zxid> => {
  if (digest === undefined) return left('the snapshot has no digest, so its exact zxid is unknown')
  const verdict = compareDigest(database, digest.digest)
  return verdict === 'Same' ? right(digest.zxid) : left(UNCONFIRMED[verdict])
}

const UNCONFIRMED = {
  Different:
    'the digest does not match the content. The snapshot is corrupt, or Apache ZooKeeper wrote it while applying transactions',
  Unknown:
    'the digest does not confirm the content. Apache ZooKeeper may have hashed non-ASCII names in a charset other ' +
    'than UTF-8 or ASCII, or written the snapshot while applying transactions',
}

/**
 * True if the snapshot's digest does not match its content. The digest of a fuzzy snapshot is for a later zxid and is
 * not checked.
 * As in ZooKeeper, a mismatch is only reported, because checksums already protect the file.
 */
export const hasWrongDigest = ({ digest, database }: DecodedSnapshotFile<Database>, nameZxid: Zxid): boolean =>
  digest !== undefined &&
  Zxids.equals(digest.zxid, nameZxid) &&
  !Zxids.equals(nameZxid, Zxids.ZERO) &&
  compareDigest(database, digest.digest) === 'Different'

/**
 * Returns the last zxid that the snapshot may contain. For a fuzzy snapshot, this is later than the zxid in its name.
 */
export const contentEnd = (decoded: DecodedSnapshotFile<Database>, nameZxid: Zxid): Zxid =>
  [decoded.digest?.zxid, decoded.lastZxid].reduce<Zxid>(
    (end, zxid) => (zxid === undefined ? end : Zxids.max(end, zxid)),
    nameZxid,
  )

/**
 * Applies ZooKeeper's quick validity check. A plain snapshot needs its end marker, and a compressed one needs its magic
 * number. An unreadable snapshot fails the check.
 */
export const looksComplete = async (directory: SnapshotDirectory, name: string): Promise<boolean> =>
  withFile(directory.fileSystem, path.join(directory.dataDirectory, name), async (file) =>
    isComplete(file, await file.size(), compressionOf(name)),
  ).catch(ifDamaged(false))

const INCOMPLETE: Readonly<Record<Compression, string>> = {
  none: 'the end marker is missing',
  gz: 'the name ends in .gz, but the content is not in gzip format',
  snappy: 'the name ends in .snappy, but the content is not in snappy format',
}

/** The number of final bytes that hold a snapshot's end marker. */
const SEAL_END_SIZE = 5

/** Checks the magic number of a compressed snapshot, or the end marker of an uncompressed one. */
const isComplete = async (file: File, size: number, compression: Compression): Promise<boolean> => {
  if (compression !== 'none') return (await detectCompression(file)) === compression
  const bytes = new Uint8Array(SEAL_END_SIZE)
  const length = await file.read(bytes, SEAL_END_SIZE, Math.max(0, size - SEAL_END_SIZE))
  return isCompleteSnapshotFile(size, bytes.subarray(0, length))
}

/** Fsyncs a snapshot, because recovery may have read it from the page cache (RECV-12). */
export const syncSnapshot = (directory: SnapshotDirectory, name: string): Promise<void> =>
  withFile(directory.fileSystem, path.join(directory.dataDirectory, name), (file) => file.sync())
