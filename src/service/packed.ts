/**
 * Packs the data and the stat of a znode into a string, with two bytes per character.
 *
 * A string is V8's only compact container of bytes. It costs 16 bytes and holds no references. Unlike a part of a
 * shared buffer, it is freed by itself, so no pattern of writes can leave unused memory behind.
 */
import { type Zxid, zxid } from '../core/zxid.js'
import { MAX_SLAB_ARRAY_BYTES, makeSlab } from './slab.js'
import type { PersistedStat } from './stat.js'

/** A result of `pack`. It never comes from outside, so `unpack` does not validate it. */
export type Packed = string

/** Every read copies packed data, so longer data stays in its array. Such an array is never part of a slab. */
export const MAX_PACKED_BYTES = MAX_SLAB_ARRAY_BYTES

/** The stat and the length of the data precede the data. */
const HEADER_BYTES = 62
const NULL_LENGTH = -1

// A scratch buffer, reused because every read and write passes through it.
const view = new DataView(new ArrayBuffer(HEADER_BYTES))

const allocate = makeSlab()

/** Packs data of at most `MAX_PACKED_BYTES`. */
export const pack = (data: Uint8Array | null, stat: PersistedStat): Packed => {
  setZxid(0, stat.czxid)
  setZxid(8, stat.mzxid)
  setZxid(16, stat.pzxid)
  view.setFloat64(24, stat.ctimeMs)
  view.setFloat64(32, stat.mtimeMs)
  view.setInt32(40, stat.version)
  view.setInt32(44, stat.cversion)
  view.setInt32(48, stat.aversion)
  view.setBigInt64(52, stat.ephemeralOwner)
  view.setInt16(60, data?.length ?? NULL_LENGTH)
  const codes = new Array<number>(Math.ceil((HEADER_BYTES + (data?.length ?? 0)) / 2))
  for (let at = 0; at < HEADER_BYTES; at += 2) codes[at >> 1] = view.getUint16(at)
  for (let at = 0; data !== null && at < data.length; at += 2)
    codes[(HEADER_BYTES + at) >> 1] = ((data[at] ?? 0) << 8) | (data[at + 1] ?? 0)
  return String.fromCharCode.apply(undefined, codes)
}

/** Returns copies of what was packed. The data is part of a slab. */
export const unpack = (packed: Packed): { readonly data: Uint8Array | null; readonly stat: PersistedStat } => {
  for (let at = 0; at < HEADER_BYTES; at += 2) view.setUint16(at, packed.charCodeAt(at >> 1))
  const length = view.getInt16(60)
  return {
    data: length === NULL_LENGTH ? null : unpackData(packed, length),
    stat: {
      czxid: zxidAt(0),
      mzxid: zxidAt(8),
      pzxid: zxidAt(16),
      ctimeMs: view.getFloat64(24),
      mtimeMs: view.getFloat64(32),
      version: view.getInt32(40),
      cversion: view.getInt32(44),
      aversion: view.getInt32(48),
      ephemeralOwner: view.getBigInt64(52),
    },
  }
}

const unpackData = (packed: Packed, length: number): Uint8Array => {
  const data = allocate(length)
  for (let at = 0; at < length; at += 2) {
    const code = packed.charCodeAt((HEADER_BYTES + at) >> 1)
    data[at] = code >> 8
    if (at + 1 < length) data[at + 1] = code
  }
  return data
}

const setZxid = (offset: number, { epoch, counter }: Zxid): void => {
  view.setInt32(offset, epoch)
  view.setUint32(offset + 4, counter)
}

const zxidAt = (offset: number): Zxid => zxid(view.getInt32(offset), view.getUint32(offset + 4))
