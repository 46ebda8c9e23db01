/**
 * Transaction ids: pairs ⟨epoch, counter⟩, ordered lexicographically.
 *
 * On the wire, a zxid has 64 bits, with the epoch in the high half. This module stores two numbers, because one
 * JavaScript number loses precision above 2^53 and a bigint is slow on the hot path.
 */
import type { Eq as EqOf } from 'fp-ts/lib/Eq.js'
import type { Ord as OrdOf } from 'fp-ts/lib/Ord.js'
import type { Ordering } from 'fp-ts/lib/Ordering.js'
import type { Show as ShowOf } from 'fp-ts/lib/Show.js'

/** The number of a leader's term, as a signed 32-bit integer. Negative values are sentinels. */
export type Epoch = number

/** A transaction id. */
export interface Zxid {
  /** The epoch of the leader that proposed the transaction. */
  readonly epoch: Epoch
  /** The position within the epoch, as an unsigned 32-bit integer. The first transaction has counter 1. */
  readonly counter: number
}

/** The largest counter. The leader steps down before a proposal would use this value (ZOOKEEPER-1277). */
export const MAX_COUNTER = 0xffffffff

/** The largest signed 32-bit value. It is rejected as an acceptedEpoch, because no epoch could follow it. */
export const MAX_EPOCH = 0x7fffffff

/** The epoch of a server that has never adopted one, or that cannot vouch for its history (ELEC-10). */
export const NO_EPOCH: Epoch = 0

/** The currentEpoch in the ACKEPOCH of a learner that had already promised the offered epoch (DISC-4.2). */
export const REPEATED_PROMISE: Epoch = -1

// This unused object stops V8 from storing the fields of a zxid as doubles. The large counter in UNTRUSTED would
// otherwise put every counter in a separate heap object, which uses a third more memory.
Object.freeze({ epoch: undefined, counter: undefined })

/** Returns the zxid ⟨epoch, counter⟩, without range checks. */
export const zxid = (epoch: Epoch, counter: number): Zxid => ({ epoch, counter })

/** The zxid of an empty history. */
export const ZERO: Zxid = zxid(0, 0)

/** The last zxid reported by a server whose data directory is unexpectedly empty (ELEC-10). It is −1 on the wire. */
export const UNTRUSTED: Zxid = zxid(-1, MAX_COUNTER)

/** The zxid in a non-voter's initial vote (ELEC-1). It is −2^63 on the wire. */
export const MINIMAL: Zxid = zxid(-0x80000000, 0)

/** Returns ⟨epoch, 0⟩, the zxid of the epoch's NEWLEADER. No transaction has this zxid. */
export const newLeaderZxid = (epoch: Epoch): Zxid => zxid(epoch, 0)

/** Returns whether the zxid is ⟨e, 0⟩ with e > 0. Such a zxid has no log record (SYNC-6). */
export const isNewLeaderZxid = (value: Zxid): boolean => value.counter === 0 && value.epoch > 0

/** Compares by epoch, then by counter. Avoids fp-ts combinators, because it runs several times per message. */
const difference = (first: Zxid, second: Zxid): number =>
  first.epoch === second.epoch ? first.counter - second.counter : first.epoch - second.epoch

/** Returns −1, 0 or 1 if `first` is less than, equal to or greater than `second`. */
export const compare = (first: Zxid, second: Zxid): Ordering => {
  const order = difference(first, second)
  return order < 0 ? -1 : order > 0 ? 1 : 0
}

/** Returns whether both zxids have the same epoch and counter. */
export const equals = (first: Zxid, second: Zxid): boolean =>
  first.epoch === second.epoch && first.counter === second.counter

/** Returns whether first > second. */
export const isAfter = (first: Zxid, second: Zxid): boolean => difference(first, second) > 0

/** Returns whether first < second. */
export const isBefore = (first: Zxid, second: Zxid): boolean => difference(first, second) < 0

/** Returns the greater of two zxids. */
export const max = (first: Zxid, second: Zxid): Zxid => (isAfter(second, first) ? second : first)

/** Returns the next zxid in the same epoch. The caller must check for counter overflow. */
export const next = (value: Zxid): Zxid => zxid(value.epoch, value.counter + 1)

/** Formats a zxid in hexadecimal, such as `0x100000007`. Only files and ZooKeeper's own formats use this form. */
export const toHex = (value: Zxid): string => `0x${toBigInt(value).toString(16)}`

/** Formats a zxid as decimal `epoch:counter`, such as `1:7`. All messages and reports use this form. */
export const show = (value: Zxid): string => `${value.epoch}:${value.counter}`

/** Returns the zxid as an unsigned 64-bit value. */
export const toBigInt = (value: Zxid): bigint => (BigInt(value.epoch >>> 0) << 32n) | BigInt(value.counter)

/** Converts a signed or unsigned 64-bit value to a zxid. */
export const fromBigInt = (value: bigint): Zxid =>
  zxid(Number(BigInt.asIntN(32, value >> 32n)), Number(BigInt.asUintN(32, value)))

/** Parses a zxid such as `1:7` or `0x100000007`. Returns undefined if the text is malformed or out of range. */
export const parse = (text: string): Zxid | undefined => {
  if (/^0x[\da-f]{1,16}$/i.test(text)) return fromBigInt(BigInt(text))
  if (!/^\d{1,10}:\d{1,10}$/.test(text)) return undefined
  const [epoch = 0, counter = 0] = text.split(':').map(Number)
  return epoch <= MAX_EPOCH && counter <= MAX_COUNTER ? zxid(epoch, counter) : undefined
}

// --- fp-ts instances

export const Eq: EqOf<Zxid> = { equals }

export const Ord: OrdOf<Zxid> = { equals, compare }

export const Show: ShowOf<Zxid> = { show }
