/** The files that hold one decimal number: `myid`, `acceptedEpoch`, `currentEpoch`. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../core/configuration.js'
import type { Epoch } from '../core/zxid.js'
import { parseNatural } from '../text/whole-number.js'
import type { WireError } from './error.js'
import { wireError } from './error.js'

/** Epochs are signed 32-bit integers. A stored epoch is never negative. */
const MAX_STORED_EPOCH = 0x7fffffff

/** Encodes an epoch in ASCII decimal. There is no newline, because ZooKeeper parses the whole file as the number. */
export const encodeEpoch = (epoch: Epoch): Uint8Array => new TextEncoder().encode(String(epoch))

/** Parses an epoch file, ignoring surrounding whitespace that an editor may add. Returns Left for an invalid epoch. */
export const decodeEpoch = (bytes: Uint8Array): Either<WireError, Epoch> => {
  const epoch = numberIn(new TextDecoder().decode(bytes).trim())
  return epoch === undefined || epoch > MAX_STORED_EPOCH ? left(wireError('BadValue', 'epoch', 0)) : right(epoch)
}

/**
 * Parses the first line of `myid` that is not blank, ignoring surrounding whitespace. Accepts `+1` and `007`, like Java's Long.parseLong.
 * Returns Left for an invalid id.
 */
export const decodeMyId = (text: string): Either<WireError, ServerId> => {
  const id = parseNatural((text.trimStart().split('\n', 1)[0] ?? '').trim())
  return id === undefined ? left(wireError('BadValue', 'myid', 0)) : right(id)
}

const numberIn = (text: string): number | undefined =>
  /^\d+$/.test(text) && Number.isSafeInteger(Number(text)) ? Number(text) : undefined
