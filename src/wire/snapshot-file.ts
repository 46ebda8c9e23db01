/**
 * The snapshot file format: a header, the snapshot body and optional trailers. The body and each trailer end with a
 * seal, which is the checksum of all preceding bytes followed by "/".
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { Zxid } from '../core/zxid.js'
import type { SnapshotFold, SnapshotItems } from '../service/snapshot.js'
import type { WireError } from './error.js'
import { wireError } from './error.js'
import { RecordStream } from './frame.js'
import { Codec, literal, NO_BYTES, Reader, safeLong, string, struct, Writer, zxid } from './jute.js'
import { adler32, fileHeader } from './log.js'
import { encodeSnapshot, SnapshotDecoder } from './snapshot.js'
import { DIGEST_VERSION } from './transaction.js'

/** The size of the last-zxid trailer and its seal, in bytes. It is the only trailer when digests are disabled. */
const LAST_ZXID_TRAILER_SIZE = 21
/**
 * The size limit for all trailers, in bytes. It allows for the text digests of old files, which have under 64 digits.
 */
const MAXIMUM_TRAILERS_SIZE = 256

/** The digest of the data tree as of transaction `zxid`. */
export interface SnapshotDigest {
  readonly zxid: Zxid
  readonly digest: bigint
}

/** The magic number is "ZKSN". */
const MAGIC = 0x5a4b534e
const header = fileHeader(MAGIC, -1n)

/**
 * ZooKeeper writes a database id of -1, and never reads it. This id, "zab", marks a snapshot that was written beside a
 * superblock, so that recovery can detect the loss of that file (RECV-15).
 */
const MARKED_HEADER = fileHeader(MAGIC, 0x7a6162n).encode({})

const SEAL_END = '/'

const seal = struct<{ readonly seal: number }>({ seal: safeLong, _seal: literal(string, SEAL_END) })

/** Digests of other versions read as undefined, because they cannot be compared. Before version 2, they are strings. */
const versionedDigest = new Codec<bigint | undefined>(
  (reader, what) => {
    const version = reader.int('digestVersion')
    if (version === DIGEST_VERSION) return reader.long(what)
    if (version > DIGEST_VERSION) reader.long(what)
    else reader.string(what)
    return undefined
  },
  (writer, digest = 0n) => {
    writer.int(DIGEST_VERSION)
    writer.long(digest)
  },
)

const digestTrailer = struct<{ readonly zxid: Zxid; readonly digest: bigint | undefined }>({
  zxid,
  digest: versionedDigest,
})

// --- writing

/** Computes the bytes that surround a snapshot body in a file, in the format that ZooKeeper 3.8 and 3.9 read. */
export class SnapshotSealer {
  readonly header: Uint8Array
  private checksum: number

  /** @param isMarked whether to write `MARKED_HEADER`, which says that the directory has a superblock */
  constructor(isMarked: boolean) {
    this.header = isMarked ? MARKED_HEADER.slice() : header.encode({})
    this.checksum = adler32(this.header)
  }

  /** Adds the next chunk of the body to the checksum, and returns that chunk. */
  add(chunk: Uint8Array): Uint8Array {
    this.checksum = adler32(chunk, this.checksum)
    return chunk
  }

  /**
   * Returns the bytes that follow the body.
   *
   * @param digest adds the digest trailer, which servers with digests enabled expect
   * @param lastZxid adds the last-zxid trailer of ZooKeeper 3.9
   */
  trailers(digest: SnapshotDigest | undefined, lastZxid: Zxid | undefined): Uint8Array {
    const writer = new Writer(64)
    const writeSeal = (): void => seal.write(writer, { seal: adler32(writer.subarray(), this.checksum) })
    writeSeal()
    if (digest !== undefined) {
      digestTrailer.write(writer, digest)
      writeSeal()
    }
    if (lastZxid !== undefined) {
      zxid.write(writer, lastZxid)
      writeSeal()
    }
    return writer.written()
  }
}

/** Yields a snapshot file in chunks. `SnapshotSealer.trailers` explains `digest` and `lastZxid`. */
export function* encodeSnapshotFile(
  items: SnapshotItems,
  digest: SnapshotDigest | undefined,
  lastZxid: Zxid | undefined,
  isMarked = false,
  chunkBytes?: number,
): Generator<Uint8Array, void> {
  const sealer = new SnapshotSealer(isMarked)
  yield sealer.header
  for (const chunk of encodeSnapshot(items, chunkBytes)) yield sealer.add(chunk)
  yield sealer.trailers(digest, lastZxid)
}

// --- reading

/**
 * Returns true if a file ends with the "/" marker that follows the final checksum. This quick test does not verify the
 * checksum.
 *
 * @param size the file size in bytes
 * @param lastBytes at least the last 5 bytes of the file
 */
export const isCompleteSnapshotFile = (size: number, lastBytes: Uint8Array): boolean => {
  // The marker is a 4-byte length and one character. Like ZooKeeper, reject a file of less than 10 bytes.
  const reader = new Reader(lastBytes, Math.max(0, lastBytes.length - 5))
  return size >= 10 && reader.string() === SEAL_END && reader.error === undefined
}

/** The size of a seal: a checksum of 8 bytes, and the end marker. */
const SEAL_SIZE = 13

/** Returns true if a file ends with the checksum of all its preceding bytes, whatever their layout is. */
export const isSealed = async (chunks: AsyncIterable<Uint8Array>): Promise<boolean> => {
  let checksum = 1
  let last: Uint8Array = NO_BYTES
  for await (const chunk of chunks) {
    const bytes = new Uint8Array(last.length + chunk.length)
    bytes.set(last)
    bytes.set(chunk, last.length)
    const end = Math.max(0, bytes.length - SEAL_SIZE)
    checksum = adler32(bytes, checksum, 0, end)
    last = bytes.subarray(end)
  }
  const stored = seal.decode(last)
  return !isLeft(stored) && stored.right.seal === checksum
}

export interface DecodedSnapshotFile<D> {
  readonly database: D
  /** Undefined if the file has no digest trailer or uses an old digest version. */
  readonly digest: SnapshotDigest | undefined
  readonly lastZxid: Zxid | undefined
  /** True if the snapshot was written beside a superblock. */
  readonly isMarked: boolean
}

/** Decodes a snapshot file chunk by chunk. The decoder cannot be used after an error. */
export class SnapshotFileDecoder<D> {
  /** True once the whole file has decoded. A later error then means damage, and not a newer release's format. */
  isLayoutKnown = false
  private readonly snapshot: SnapshotDecoder<D>
  private readonly stream = new RecordStream({
    readRecord: (reader) => this.readRecord(reader),
    isDone: () => this.snapshot.isDone(),
    onConsumed: (bytes, end) => (this.checksum = adler32(bytes.subarray(0, end), this.checksum)),
  })
  private checksum = 1
  private hasHeader = false
  private isMarked = false

  /** @param maximumLength the size limit for one string or buffer in the file, in bytes */
  constructor(
    private readonly fold: SnapshotFold<D>,
    private readonly maximumLength: number,
  ) {
    this.snapshot = new SnapshotDecoder(fold, maximumLength)
  }

  feed(chunk: Uint8Array): Either<WireError, void> {
    const { stream, snapshot } = this
    if (snapshot.isDone() && stream.buffer.length + chunk.length > MAXIMUM_TRAILERS_SIZE)
      return left(this.errorAt('TooLong', 'trailers', 0))
    const error = stream.feed(chunk, this.maximumLength)
    return error === undefined ? right(undefined) : left(error)
  }

  /**
   * Verifies the trailers, which `feed` has left in the buffer, and lets the fold build the database. Fails if the
   * nodes form no tree. Call it after the last chunk, with the zxid from the file name.
   */
  finish(zxid: Zxid): Either<WireError, DecodedSnapshotFile<D>> {
    const rest = this.stream.buffer.append(NO_BYTES)
    if (!this.snapshot.isDone()) return left(this.errorAt('Truncated', 'snapshot', rest.length))
    const trailers = readTrailers(new Reader(rest), this.checksum)
    if (isLeft(trailers)) return left(this.errorAt(trailers.left.kind, trailers.left.what, trailers.left.offset))
    this.isLayoutKnown = true
    const database = this.fold.finish(this.snapshot.builder, zxid)
    if (isLeft(database)) return left(this.errorAt('BadValue', database.left, 0))
    return right({ database: database.right, isMarked: this.isMarked, ...trailers.right })
  }

  private readRecord(reader: Reader): undefined {
    if (this.hasHeader) this.snapshot.readRecord(reader)
    else {
      this.isMarked = MARKED_HEADER.every((byte, index) => reader.bytes[reader.offset + index] === byte)
      header.read(reader, 'header')
    }
    this.hasHeader ||= !reader.hasFailed()
  }

  /** Creates an error whose offset is relative to the start of the file. */
  private errorAt(kind: WireError['kind'], what: string, offset: number): WireError {
    return wireError(kind, what, this.stream.consumed + offset)
  }
}

type Trailers = Omit<DecodedSnapshotFile<unknown>, 'database' | 'isMarked'>

/**
 * Reads the first seal and the trailers. The number of remaining bytes determines which trailers are present.
 *
 * @param checksum the checksum of the file up to the start of the reader's input
 */
const readTrailers = (reader: Reader, checksum: number): Either<WireError, Trailers> => {
  const readSeal = (): void => {
    const expected = adler32(reader.bytes, checksum, 0, reader.offset)
    if (seal.read(reader, 'seal').seal !== expected) reader.fail('BadChecksum', 'seal')
  }
  const sealed = <A>(codec: Codec<A>, what: string): A => {
    const value = codec.read(reader, what)
    readSeal()
    return value
  }
  readSeal()
  const hasDigest = reader.remaining > 0 && reader.remaining !== LAST_ZXID_TRAILER_SIZE
  const stored = hasDigest ? sealed(digestTrailer, 'digest') : undefined
  const lastZxid = reader.remaining > 0 ? sealed(zxid, 'lastProcessedZxid') : undefined
  if (reader.remaining > 0) reader.fail('BadLength', 'bytes after the last checksum and end marker')
  const digest = stored?.digest === undefined ? undefined : { zxid: stored.zxid, digest: stored.digest }
  return reader.result({ digest, lastZxid })
}
