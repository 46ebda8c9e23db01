/**
 * Summarizes a log with checksums over blocks of 1,024 transactions, to save memory. If a block differs between two
 * servers, its transactions are read again and compared individually.
 */
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { crc32 } from '../../src/service/digest.js'
import type { Transaction } from '../../src/service/transaction.js'
import { adler32 } from '../../src/wire/log.js'

const BLOCK_RECORDS = 1024

/** Up to {@link BLOCK_RECORDS} consecutive records of one epoch. */
export interface Block {
  readonly epoch: Epoch
  /** The zxid counter of the first record. */
  readonly first: number
  readonly last: number
  /** The checksum of the transaction headers and bodies. */
  readonly crc: number
  readonly adler: number
  /** The checksum of the tree digests. */
  readonly digests: number
  /** True if every record has a digest. */
  readonly hasDigests: boolean
}

/** A range of zxid counters in one epoch for which two servers may have different transactions. */
export interface SuspectRange {
  readonly epoch: Epoch
  readonly from: number
  readonly to: number
}

const DIGEST_SIZE = 12

/** The size of the session id, cxid, zxid, time and type in bytes. */
const HEADER_SIZE = 32

/**
 * Returns the bytes of a transaction that must be equal on all servers.
 * The digest is excluded, because a server may have digests disabled. A failed multi has no effect, so only its header
 * is included. Its body can differ between servers, because ZooKeeper 3.8.0 modifies the body in memory and later
 * sends it to learners.
 */
export const contentOf = ({ bytes, digest, record }: Transaction): Uint8Array =>
  record.type === 'multi' && record.records.some(({ type }) => type === 'error')
    ? bytes.subarray(0, HEADER_SIZE)
    : digest === undefined
      ? bytes
      : bytes.subarray(0, bytes.length - DIGEST_SIZE)

export interface ContentsReader {
  /** Adds a record. Records must arrive in log order, without duplicates. */
  readonly add: (zxid: Zxid, transaction: Transaction) => void
  readonly end: () => readonly Block[]
}

/** Returns a reader that computes the block checksums of one log. */
export const readContents = (): ContentsReader => {
  const blocks: { -readonly [Field in keyof Block]: Block[Field] }[] = []
  /**
   * Returns the last block if the zxid continues it, or else a new block. Blocks start at multiples of `BLOCK_RECORDS`,
   * so that they line up between servers.
   */
  const openBlock = ({ epoch, counter }: Zxid) => {
    const block = blocks.at(-1)
    if (block?.epoch === epoch && block.last === counter - 1 && counter % BLOCK_RECORDS !== 0) return block
    // Adler-32 starts at 1, and CRC-32 at 0.
    const fresh = { epoch, first: counter, last: counter, crc: 0, adler: 1, digests: 0, hasDigests: true }
    blocks.push(fresh)
    return fresh
  }
  return {
    add: (zxid, transaction) => {
      const block = openBlock(zxid)
      const content = contentOf(transaction)
      block.last = zxid.counter
      block.crc = crc32(content, block.crc)
      block.adler = adler32(content, block.adler)
      if (transaction.digest === undefined) block.hasDigests = false
      // The digest is the last field of a transaction.
      else block.digests = crc32(transaction.bytes.subarray(-DIGEST_SIZE), block.digests)
    },
    end: () => blocks,
  }
}

/** Returns the overlapping ranges of blocks that differ. These must be compared record by record. */
export const suspectRanges = (one: readonly Block[], other: readonly Block[]): readonly SuspectRange[] => {
  const found: SuspectRange[] = []
  let [at, otherAt] = [0, 0]
  for (;;) {
    const [a, b] = [one[at], other[otherAt]]
    if (a === undefined || b === undefined) return found
    const [from, to] = [Math.max(a.first, b.first), Math.min(a.last, b.last)]
    if (a.epoch === b.epoch && from <= to && !isSame(a, b)) found.push({ epoch: a.epoch, from, to })
    // Both lists are sorted, so advance past the block that ends first.
    if (Zxids.isAfter(endOf(a), endOf(b))) otherAt += 1
    else at += 1
  }
}

const endOf = ({ epoch, last }: Block): Zxid => Zxids.zxid(epoch, last)

/** Returns whether two blocks have the same range and checksums. Digests count only if both blocks have them. */
const isSame = (one: Block, other: Block): boolean =>
  one.first === other.first &&
  one.last === other.last &&
  one.crc === other.crc &&
  one.adler === other.adler &&
  (one.digests === other.digests || !one.hasDigests || !other.hasDigests)

/** A decoded log record and its location. */
export interface DecodedRecord {
  readonly file: string
  readonly offset: number
  readonly transaction: Transaction
}

/**
 * Returns which part of two transactions differs, if any. Digests are compared only if both transactions have a digest.
 */
export const differenceOf = (one: Transaction, other: Transaction): 'Content' | 'Digest' | undefined => {
  if (!areEqual(contentOf(one), contentOf(other))) return 'Content'
  return one.digest === undefined || other.digest === undefined || one.digest === other.digest ? undefined : 'Digest'
}

const areEqual = (one: Uint8Array, other: Uint8Array): boolean =>
  one.length === other.length && one.every((byte, index) => byte === other[index])
