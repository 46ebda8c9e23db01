/**
 * The digest of one node, version 2: CRC-32 over path, data and stat. The sum of all of them modulo 2^64 is the digest
 * of the tree (SM-5), which every server of an ensemble, Apache's too, must reach at the same zxid.
 */
import { crc32, crc32OfText } from './crc32.js'
import { wordAt } from './page.js'
import { isLocal } from './path.js'
import { STAT_WORDS, writeStat } from './stat-words.js'
import type { PersistedStat } from './stat.js'
import type { StatWords } from './stat-words.js'

// Scratch buffers, reused because every write computes digests.
const statWords = new Int32Array(STAT_WORDS)
const statBytes = new Uint8Array(statWords.byteLength)
const statView = new DataView(statBytes.buffer)

/**
 * As a signed 32-bit integer, which the engine stores without a box. 0 below `/zookeeper/`, which does not count.
 * The root's path is the empty string.
 */
export const nodeDigest = (path: string, data: Uint8Array | null, stat: PersistedStat): number =>
  digestOfWords(path, data, writeStat(statWords, stat))

/** The same of a stat as words. */
export const digestOfWords = (path: string, data: Uint8Array | null, stat: StatWords): number => {
  if (isLocal(path)) return 0
  for (let index = 0; index < STAT_WORDS; index++) statView.setInt32(4 * index, wordAt(stat, index))
  const ofPath = crc32OfText(path === '/' ? '' : path)
  return crc32(statBytes, data === null ? ofPath : filled(ofPath, data)) | 0
}

/** From this length on, what data does to a checksum is remembered, with the array that they are. */
export const LONG_DATA = 4096

interface Fed {
  readonly before: number
  readonly after: number
}

const fed = new WeakMap<Uint8Array, Fed>()

/**
 * The checksum after the data. A node's stat changes with every child that it gets, its data does not: a thousand small
 * creations under a megabyte must not read a thousand megabytes.
 */
const filled = (checksum: number, data: Uint8Array): number => {
  if (data.length < LONG_DATA) return crc32(data, checksum)
  const known = fed.get(data)
  if (known?.before === checksum) return known.after
  const after = crc32(data, checksum)
  fed.set(data, { before: checksum, after })
  return after
}
