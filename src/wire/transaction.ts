/** The layout of a transaction: a header, a record and a digest. PROPOSAL, INFORM and the log share it. */
import type { Either } from 'fp-ts/lib/Either.js'
import type { Entry } from '../core/message.js'
import type { Zxid } from '../core/zxid.js'
import { makeSlab } from '../collections/slab.js'
import { MAX_PACKED_BYTES } from '../service/packed.js'
import type { SimpleRecord, Transaction, TransactionRecord } from '../service/transaction.js'
import type { WireError } from './error.js'
import type { ListBudget, Variants } from './jute.js'
import {
  bool,
  bufferView,
  Codec,
  copyOf,
  int,
  long,
  NO_BYTES,
  orElse,
  Reader,
  string,
  tagged,
  trailing,
  union,
  vector,
  writeFrame,
  Writer,
} from './jute.js'
import { nullableAcl, nullableStrings } from './record.js'
import { outcomeCode } from './client.js'

/** The size of the transaction header in bytes. */
export const TRANSACTION_HEADER_SIZE = 32

/** The version of the digest algorithm, stored next to each digest. */
export const DIGEST_VERSION = 2
/** The size of a digest with its version, in bytes. */
const DIGEST_SIZE = 12

const path = string
const acl = orElse(nullableAcl, [])

/**
 * Znode data, which usually outlives its transaction. The tree packs or copies small data itself. Other data is copied
 * unless it fills more than half of the underlying buffer, or a znode could keep the whole of a large multi in memory.
 */
const data = bufferView.convert(
  (view) =>
    view === null || view.length <= MAX_PACKED_BYTES || 2 * view.length > view.buffer.byteLength ? view : copyOf(view),
  (bytes) => bytes,
)

const simpleRecords: Variants<SimpleRecord, 'type'> = {
  // Logs before ZooKeeper 3.4 omit the parent's cversion.
  create: { path, data, acl, ephemeral: bool, parentCversion: trailing(int, 1, -1) },
  create2: { path, data, acl, ephemeral: bool, parentCversion: int },
  createContainer: { path, data, acl, parentCversion: int },
  createTTL: { path, data, acl, parentCversion: int, ttlMs: long },
  delete: { path },
  deleteContainer: { path },
  setData: { path, data, version: int },
  reconfig: { path, data, version: int },
  setACL: { path, acl, version: int },
  check: { path, version: int },
  error: { error: int },
}

const simpleRecord = union<SimpleRecord, 'type'>('type', outcomeCode, simpleRecords)

/** A record inside a multi: its type, and a buffer that contains its fields. */
const nestedRecord = new Codec<SimpleRecord>(
  (reader) => {
    const type = reader.int('type')
    const bytes = reader.bufferView('data') ?? NO_BYTES
    const nested = new Reader(bytes, 0, bytes.length, undefined, reader.budget)
    const record = simpleRecord.read(nested, type)
    if (nested.error !== undefined) reader.fail(nested.error.kind, `${nested.error.what} of a record in a multi`)
    return record
  },
  (writer, record) => {
    writer.int(simpleRecord.codeOf(record))
    writeFrame(writer, simpleRecord, record)
  },
)

/**
 * The ephemeral znodes that a closeSession deletes. Old logs and servers with `closeSessionTxn.enabled=false` omit
 * them, but may still append a digest. The list is therefore present only if it decodes to non-empty paths.
 */
const deletedPaths = new Codec<readonly string[] | undefined>(
  (reader, what) => {
    const trial = reader.fork()
    const paths = nullableStrings.read(trial, what) ?? []
    if (trial.error?.kind === 'TooLong') reader.fail('TooLong', what)
    if (trial.hasFailed() || paths.includes('')) return undefined
    reader.advance(trial.offset - reader.offset, what)
    return paths
  },
  (writer, paths) => {
    if (paths !== undefined) writer.strings(paths)
  },
)

const record = union<TransactionRecord, 'type'>('type', outcomeCode, {
  ...simpleRecords,
  createSession: { timeoutMs: int },
  closeSession: { paths: deletedPaths },
  multi: { records: orElse(vector(nestedRecord, 8), []) },
})

interface Digest {
  readonly version: number
  readonly value: bigint
}

interface Layout extends Omit<Transaction, 'digest' | 'bytes'> {
  readonly zxid: Zxid
  readonly digest: Digest | undefined
}

const taggedRecord = tagged(record)

/** Every server reads or writes this for each transaction, so it is written field by field, as in record.ts. */
const layout = new Codec<Layout>(
  (reader) => ({
    sessionId: reader.long('sessionId'),
    cxid: reader.int('cxid'),
    zxid: reader.zxid(),
    timeMs: reader.longAsNumber('timeMs'),
    record: taggedRecord.read(reader, 'record'),
    digest: reader.remaining < DIGEST_SIZE ? undefined : { version: reader.int(), value: reader.long() },
  }),
  (writer, { sessionId, cxid, zxid, timeMs, record, digest }) => {
    writer.long(sessionId)
    writer.int(cxid)
    writer.zxid(zxid)
    writer.longFromNumber(timeMs)
    taggedRecord.write(writer, record)
    if (digest === undefined) return
    writer.int(digest.version)
    writer.long(digest.value)
  },
)

/** All calls share one scratch buffer, which is replaced after a transaction larger than this many bytes. */
const SCRATCH_LIMIT = 1 << 20
let scratch = new Writer(4096)
/** Transactions have their own allocator, because they leave the committed window long before znode data is freed. */
const allocate = makeSlab()

/** Encodes a transaction into a new array of the exact size. An error transaction never has a digest. */
export const encodeTransaction = (zxid: Zxid, transaction: Omit<Transaction, 'bytes'>): Uint8Array => {
  const { sessionId, cxid, timeMs, record, digest: value } = transaction
  const digest = value === undefined || record.type === 'error' ? undefined : { version: DIGEST_VERSION, value }
  scratch.reset()
  layout.write(scratch, { sessionId, cxid, zxid, timeMs, record, digest })
  const bytes = allocate(scratch.length)
  bytes.set(scratch.subarray())
  if (bytes.length > SCRATCH_LIMIT) scratch = new Writer(4096)
  return bytes
}

/**
 * Decodes a transaction, or returns Left if it is malformed. The result shares memory with `bytes`, so the caller must
 * not overwrite them. A digest whose version is not 2 is ignored.
 *
 * @param budget limits the number of operations, paths and ACL entries. The default is no limit.
 */
export const decodeTransaction = (bytes: Uint8Array, budget?: ListBudget): Either<WireError, Entry<Transaction>> => {
  const reader = new Reader(bytes, 0, bytes.length, undefined, budget)
  const { sessionId, cxid, zxid, timeMs, record, digest: stored } = layout.read(reader, 'transaction')
  const digest = stored?.version === DIGEST_VERSION ? stored.value : undefined
  return reader.result({ zxid, transaction: { sessionId, cxid, timeMs, record, digest, bytes } })
}

/** The size of an encoded transaction, according to its own fields. */
export type TransactionExtent =
  /** The bytes may also be a prefix if `isAmbiguous`, because a truncated list of paths decodes as no list. */
  | { readonly kind: 'Whole'; readonly length: number; readonly isAmbiguous: boolean }
  | { readonly kind: 'Prefix'; readonly minimumLength: number }
  | { readonly kind: 'Malformed' }

/**
 * Measures the transaction at the start of `bytes`. Other bytes may follow it. The digest is optional, so it counts
 * only if it is complete and starts with a zero byte, as a small version number does.
 */
export const measureTransaction = (bytes: Uint8Array): TransactionExtent => {
  const reader = new Reader(bytes)
  const { record, digest } = layout.read(reader, 'transaction')
  if (reader.hasFailed())
    return reader.needed > bytes.length ? { kind: 'Prefix', minimumLength: reader.needed } : { kind: 'Malformed' }
  return {
    kind: 'Whole',
    length: reader.offset - (digest === undefined || digest.version >>> 24 === 0 ? 0 : DIGEST_SIZE),
    isAmbiguous: record.type === 'closeSession' && record.paths === undefined,
  }
}
