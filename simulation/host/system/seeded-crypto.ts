/** Seeded results for the random functions of `node:crypto`. Node's function runs first, and validates the arguments. */
import type { Random } from '../../world/random.js'

/** Returns the value that replaces `result`, which Node's function has returned for `args`. */
export type Redraw = (random: Random, result: unknown, args: readonly unknown[]) => unknown

/** Overwrites a buffer. `randomFillSync` may select a part of it, in units of its elements. */
export const redrawBytes: Redraw = (random, result, [, offset = 0, count = Infinity]) => {
  const view = result instanceof ArrayBuffer ? new DataView(result) : result
  if (!ArrayBuffer.isView(view)) return result
  const unit = 'BYTES_PER_ELEMENT' in view ? Number(view.BYTES_PER_ELEMENT) : 1
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
  const part = bytes.subarray(Number(offset) * unit).subarray(0, Number(count) * unit)
  part.set(part.map(() => random.below(256)))
  return result
}

/** Draws for `randomInt(max)` or `randomInt(min, max)`, whose range has up to 48 bits. */
export const redrawInteger: Redraw = (random, _result, [first, second]) => {
  const [min, max] = second === undefined ? [0, Number(first)] : [Number(first), Number(second)]
  return min + ((random.below(2 ** 21) * 2 ** 32 + random.below(2 ** 32)) % (max - min))
}

/** Draws a UUID of version 4 (RFC 9562). The digit `y` holds the variant. */
export const redrawUuid: Redraw = (random) =>
  'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replace(/[xy]/g, (digit) =>
    (digit === 'x' ? random.below(16) : random.between(8, 11)).toString(16),
  )
