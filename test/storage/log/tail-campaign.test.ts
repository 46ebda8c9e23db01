/** Compares the classification of a log's tail with what happened to it: flipped bits, or a crash (RECV-11). */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { zxid } from '../../../src/core/zxid.js'
import { OPEN } from '../../../src/service/acl.js'
import type { TransactionRecord } from '../../../src/service/transaction.js'
import { StorageFailure } from '../../../src/storage/error.js'
import type { ReadableFile } from '../../../src/host/file-system.js'
import { scanLog } from '../../../src/storage/log/log-reader.js'
import { adler32, LOG_HEADER_SIZE } from '../../../src/wire/log.js'
import { encodeTransaction } from '../../../src/wire/transaction.js'
import { SEED, sampled, sized, thinned } from '../../support/campaign.js'
import { cover } from '../../support/cover.js'
import { hostLimits } from '../../support/limits.js'
import { logOf } from '../../support/log-files.js'
import { transaction } from '../../wire/arbitraries.js'
import { flipped } from '../support/harness.js'

const SECTOR = 512
const PAYLOAD_START = 12

const framed = (...payloads: readonly Uint8Array[]): Uint8Array =>
  Uint8Array.from(logOf(payloads).subarray(LOG_HEADER_SIZE))

const payloadOf = (record: TransactionRecord, digest?: bigint): Uint8Array =>
  encodeTransaction(zxid(1, 7), { sessionId: 0x100n, cxid: 3, timeMs: 1_700_000_000_000, record, digest })

const setData = (data: Uint8Array) => ({ type: 'setData', path: '/node', data, version: 1 }) as const
const create = (data: Uint8Array) =>
  ({ type: 'create', path: '/node', data, acl: OPEN, ephemeral: false, parentCversion: 1 }) as const
const filled = (length: number, byte: number): Uint8Array => new Uint8Array(length).fill(byte)

const DIGEST = 0x1_2345_6789n
/** Apache ZooKeeper writes this record with `closeSessionTxn.enabled=false`. */
const WITHOUT_PATHS = 'a closeSession without paths'
const OF_ZEROS = 'a create of zeros'

/** 0x42 is the end marker. */
const PAYLOADS = Object.entries({
  'a create': payloadOf(create(filled(12, 0x61)), DIGEST),
  'an error': payloadOf({ type: 'error', error: -101 }),
  'a closeSession with two paths': payloadOf({ type: 'closeSession', paths: ['/appBBBB', '/b'] }, DIGEST),
  [WITHOUT_PATHS]: payloadOf({ type: 'closeSession', paths: undefined }, DIGEST),
  'a setData of end markers': payloadOf(setData(filled(1200, 0x42))),
  'a multi': payloadOf({ type: 'multi', records: [create(filled(600, 0x61)), setData(filled(3, 0x42))] }, DIGEST),
  [OF_ZEROS]: payloadOf(create(filled(1200, 0)), DIGEST),
})

/** The bytes of a log after its last durable record. */
interface WrittenTail {
  readonly bytes: Uint8Array
  /** The position of `bytes` in its first sector. */
  readonly offset: number
  /** The number of preallocated zeros that follow. */
  readonly padding: number
}

const PADDINGS = [0, 3000]

/** Returns whether recovery accepts the tail, or truncates it as a torn write. */
const isTorn = async ({ bytes, offset, padding }: WrittenTail): Promise<boolean> => {
  const content = new Uint8Array(SECTOR + offset + bytes.length + padding)
  content.set(bytes, SECTOR + offset)
  const file: ReadableFile = {
    path: 'log.1',
    size: () => Promise.resolve(content.length),
    read: (into, length, position) => {
      const part = content.subarray(position, position + length)
      into.set(part)
      return Promise.resolve(part.length)
    },
    close: () => Promise.resolve(),
  }
  try {
    await scanLog(file, hostLimits, () => true, SECTOR + offset)
    return true
  } catch (thrown) {
    if (!(thrown instanceof StorageFailure) || thrown.error.kind !== 'CorruptLog') throw thrown
    return thrown.error.tornBytes !== undefined
  }
}

/** Splits bytes at the sector boundaries of their file. The parts share memory with `bytes`. */
const sectorsOf = (bytes: Uint8Array, offset: number): readonly Uint8Array[] =>
  Array.from({ length: Math.ceil((offset + bytes.length) / SECTOR) }, (_, index) =>
    bytes.subarray(Math.max(0, index * SECTOR - offset), (index + 1) * SECTOR - offset),
  )

/** Returns a prefix of the bytes in which the sectors whose bit is set in `lost` are zero. */
const crashed = (bytes: Uint8Array, offset: number, length: number, lost: number): Uint8Array => {
  const kept = bytes.slice(0, length)
  for (const [index, sector] of sectorsOf(kept, offset).entries()) if ((lost >> index) & 1) sector.fill(0)
  return kept
}

/** Returns offsets that put a sector boundary before each byte of the frame, and one that starts a sector. */
const offsetsOf = ({ length }: Uint8Array): readonly number[] => [
  ...Array.from({ length: PAYLOAD_START + 1 }, (_, index) => (SECTOR - index) % SECTOR),
  ...[length - 1, length].map((size) => SECTOR - (size % SECTOR)),
]

const bitsOf = (start: number, end: number): readonly number[] =>
  Array.from({ length: 8 * (end - start) }, (_, index) => 8 * start + index)

const isZero = (bytes: Uint8Array): boolean => bytes.every((byte) => byte === 0)

/** Combines each variant with each position of the record in its file, with and without preallocated zeros. */
const casesOf = <A>(record: Uint8Array, variants: readonly A[]) =>
  offsetsOf(record).flatMap((offset) =>
    PADDINGS.flatMap((padding) => variants.map((variant) => ({ offset, padding, variant }))),
  )

const isInChecksum = (bit: number): boolean => bit >= 8 * 4 && bit < 8 * 8

test.each(PAYLOADS)(
  'reports two flipped bits in the frame of %s, with the stated exceptions',
  async (name, payload) => {
    const record = framed(payload)
    const bits = [...bitsOf(0, PAYLOAD_START), ...bitsOf(record.length - 1, record.length)]
    // A bit that is paired with itself is flipped once.
    const pairs = bits.flatMap((one, index) => bits.slice(index).map((other) => (one === other ? [one] : [one, other])))
    for (const { offset, padding, variant: pair } of thinned(97, 11, casesOf(record, pairs))) {
      const bytes = pair.reduce(flipped, record)
      if (!(await isTorn({ bytes, offset, padding }))) continue
      // The flips have the same result as the loss of the end marker, or of the first sector.
      const isCrash = [record.with(-1, 0), crashed(record, offset, record.length, 1)].some(
        (each) => Buffer.compare(each, bytes) === 0,
      )
      // Only the checksum tells zeroed data from a lost sector, and a missing list of paths from a truncated one.
      const needsChecksum = sectorsOf(bytes, offset).slice(1).some(isZero) || name === WITHOUT_PATHS
      if (!isCrash && !(needsChecksum && pair.some(isInChecksum)))
        expect.fail(JSON.stringify({ offset, padding, pair }))
    }
  },
)

test.each(PAYLOADS)('accepts each prefix of %s with each set of lost sectors', async (_, payload) => {
  const record = framed(payload)
  const sets = 2 ** sectorsOf(record, SECTOR - 1).length
  const crashes = Array.from(record).flatMap((__, index) =>
    Array.from({ length: sets }, (___, lost) => ({ length: index + 1, lost })),
  )
  for (const { offset, padding, variant } of thinned(197, 17, casesOf(record, crashes))) {
    const bytes = crashed(record, offset, variant.length, variant.lost)
    if (!(await isTorn({ bytes, offset, padding }))) expect.fail(JSON.stringify({ offset, padding, ...variant }))
  }
})

test('accepts any crash during a batch of any transactions', async () => {
  const classify = cover({ losesSector: 20, endsInRecord: 20 })
  const payloads = fc.array(
    transaction.map((each) => encodeTransaction(zxid(1, 7), each)),
    { minLength: 1, maxLength: 8 },
  )
  await fc.assert(
    fc.property(payloads, fc.nat(SECTOR - 1), fc.nat(), fc.nat(7), async (batch, offset, cut, lost) => {
      const bytes = framed(...batch)
      const kept = crashed(bytes, offset, bytes.length - (cut % bytes.length), lost)
      classify({ losesSector: sectorsOf(kept, offset).some(isZero), endsInRecord: kept.at(-1) !== 0x42 })
      expect(await isTorn({ bytes: kept, offset, padding: 0 })).toBe(true)
    }),
    { seed: SEED, numRuns: sized(200, 20_000) },
  )
})

test('accepts a prefix that ends with an end marker and has the checksum of the whole record', async () => {
  // Both sums of Adler-32 return to their values after 65,521 copies of any byte.
  const [period, dataStart] = [65_521, 45]
  const whole = payloadOf({ ...setData(filled(period, 0x42)), version: 0x42424242 })
  const prefix = whole.subarray(0, dataStart + 4)
  expect(adler32(prefix)).toBe(adler32(whole))
  const bytes = framed(whole).subarray(0, PAYLOAD_START + prefix.length + 1)
  expect(await isTorn({ bytes, offset: 0, padding: 0 })).toBe(true)
})

/** These records show their extent without the checksum. */
const MEASURABLE = PAYLOADS.filter(([name]) => name !== WITHOUT_PATHS && name !== OF_ZEROS)

test.each(MEASURABLE)('reports a flipped bit in the length of %s with one in its header', async (_, payload) => {
  const record = framed(payload)
  // The session id, the cxid, the zxid and the time. The type and the payload's own lengths follow them.
  const pairs = bitsOf(8, PAYLOAD_START).flatMap((one) => bitsOf(PAYLOAD_START, 40).map((other) => [one, other]))
  for (const pair of sampled(29, pairs))
    expect(await isTorn({ bytes: pair.reduce(flipped, record), offset: 0, padding: 0 }), String(pair)).toBe(false)
})
