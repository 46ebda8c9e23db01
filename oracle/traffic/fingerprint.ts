/** Computes short fingerprints of transactions. */
import { crc32 } from '../../src/service/digest.js'
import type { Transaction } from '../../src/service/transaction.js'
import { adler32 } from '../../src/wire/log.js'
import { contentOf } from '../directories/contents.js'
import type { Content } from '../protocol/event.js'

/** Returns a transaction's length and two checksums. Excludes the tree digest, which a server may have disabled. */
export const fingerprintOf = (transaction: Transaction): Content => {
  const bytes = contentOf(transaction)
  return [bytes.length, crc32(bytes), adler32(bytes)].map((number) => number.toString(16)).join('.')
}
