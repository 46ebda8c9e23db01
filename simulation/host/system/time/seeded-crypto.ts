/** Seeds `Math.random` and the random functions of `node:crypto`. Node's function runs first, and validates the arguments. */
import crypto from 'node:crypto'
import { wallMs } from './clocks.js'
import { Timeout } from './handles.js'
import type { Handler, Restore } from './replace.js'
import { replace } from './replace.js'
import type { Arguments, Time } from './time.js'
import { inRun } from './time.js'

export const replaceRandomness = (): readonly Restore[] => [
  replace(Math, 'random', inRun(drawFraction)),
  // The last three are deprecated aliases.
  ...['randomBytes', 'pseudoRandomBytes', 'prng', 'rng'].map((name) =>
    replace(crypto, name, seedingCallback(redrawBytes, null)),
  ),
  replace(crypto, 'randomFill', seedingCallback(redrawPart, null, crypto.randomFillSync)),
  replace(crypto, 'randomFillSync', seeding(redrawPart)),
  replace(crypto, 'randomInt', seedingCallback(redrawInteger, undefined)),
  replace(crypto, 'randomUUID', seeding(redrawUuid)),
  replace(crypto, 'randomUUIDv7', seeding(redrawUuidV7)),
  // This object is the global `crypto`. The `getRandomValues` of `node:crypto` calls it too.
  replace(crypto.webcrypto, 'getRandomValues', seeding(redrawBytes)),
  replace(crypto.webcrypto, 'randomUUID', seeding(redrawUuid)),
]

/** Returns the value that replaces `result`, which Node's function has returned for `args`. */
type Redraw = (time: Time, result: unknown, args: Arguments) => unknown

const seeding = (redraw: Redraw): Handler =>
  inRun((time, args, original, self) => redraw(time, Reflect.apply(original, self, args), args))

/** A callback gets `noError` and the result of the synchronous form, on simulated time. */
const seedingCallback = (redraw: Redraw, noError: null | undefined, synchronous?: CallableFunction): Handler =>
  inRun((time, args, original, self) => {
    const callback = args.findLast((each) => each !== undefined)
    if (typeof callback !== 'function') return redraw(time, Reflect.apply(original, self, args), args)
    const values = args.slice(0, args.lastIndexOf(callback))
    const result = redraw(time, Reflect.apply(synchronous ?? original, self, values), values)
    new Timeout(time, () => void Reflect.apply(callback, undefined, [noError, result]), 1)
    return undefined
  })

/**
 * Returns a number in [0, 1) from one 32-bit draw. A multiplicative hash of the draw fills the other 21 bits of the
 * double, so that a product with a large number has no fixed digits.
 */
const drawFraction = ({ random }: Time): number => {
  const high = random.below(2 ** 32)
  return (high + (Math.imul(high, 0x9e3779b1) >>> 11) / 2 ** 21) / 2 ** 32
}

const redrawBytes: Redraw = (time, result) => redrawPart(time, result, [])

/** Overwrites the part of a buffer that `randomFillSync` selects, in units of its elements. */
const redrawPart: Redraw = ({ random }, result, [, offset = 0, count = Infinity]) => {
  const view = ArrayBuffer.isView(result) ? result : new DataView(result as ArrayBufferLike)
  const unit = 'BYTES_PER_ELEMENT' in view ? Number(view.BYTES_PER_ELEMENT) : 1
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
  const part = bytes.subarray(Number(offset) * unit).subarray(0, Number(count) * unit)
  part.set(part.map(() => random.below(256)))
  return result
}

/** Draws for `randomInt(max)` or `randomInt(min, max)`, whose range has up to 48 bits. */
const redrawInteger: Redraw = ({ random }, _result, [first, second]) => {
  const [min, max] = second === undefined ? [0, Number(first)] : [Number(first), Number(second)]
  return min + ((random.below(2 ** 21) * 2 ** 32 + random.below(2 ** 32)) % (max - min))
}

/** Draws the digits `x` of a UUID (RFC 9562). The digit `y` holds the variant. */
const fillUuid = ({ random }: Time, template: string): string =>
  template.replace(/[xy]/g, (digit) => (digit === 'x' ? random.below(16) : random.between(8, 11)).toString(16))

const redrawUuid: Redraw = (time) => fillUuid(time, 'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx')

/** Version 7 begins with the time. */
const redrawUuidV7: Redraw = (time) => {
  const digits = wallMs(time).toString(16).padStart(12, '0')
  return fillUuid(time, `${digits.slice(0, 8)}-${digits.slice(8)}-7xxx-yxxx-xxxxxxxxxxxx`)
}
