/** Hashing and memoization. Hashes depend only on their input, so they are the same in every run. */

/**
 * Writes two independent 32-bit hashes of the text to `into[0]` and `into[1]`. Each is a multiply-and-shift hash. The
 * seeds are arbitrary, and the multipliers come from MurmurHash3.
 */
export const hashText = (text: string, into: Int32Array): void => {
  let high = 0x9e3779b9 | 0
  let low = 0x7f4a7c15 | 0
  for (let index = 0; index < text.length; index += 1) {
    const code = text.charCodeAt(index)
    high = Math.imul(high ^ code, 0x85ebca6b)
    high ^= high >>> 13
    low = Math.imul(low ^ code, 0xcc9e2d51)
    low ^= low >>> 15
  }
  into[0] = mix32(high)
  into[1] = mix32(low)
}

/** Like `hashText`, but hashes a vector of integers. */
export const hashVector = (vector: Int32Array, into: Int32Array): void => {
  let high = 0x9e3779b9 | 0
  let low = 0x7f4a7c15 | 0
  for (let index = 0; index < vector.length; index += 1) {
    const number = vector[index] ?? 0
    high = Math.imul(high ^ number, 0x85ebca6b)
    high ^= high >>> 13
    low = Math.imul(low ^ number, 0xcc9e2d51)
    low ^= low >>> 15
  }
  into[0] = mix32(high)
  into[1] = mix32(low)
}

/** Applies the MurmurHash3 finalizer, so that every input bit affects every output bit. */
export const mix32 = (number: number): number => {
  let hash = number
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}

/** A growable array of 32-bit integers. */
export interface IntArray {
  readonly get: (index: number) => number
  readonly set: (index: number, value: number) => void
}

/** Creates an array whose elements default to `missing`. */
export const makeIntArray = (missing: number): IntArray => {
  let values = new Int32Array(2 ** 10).fill(missing)
  return {
    get: (index) => values[index] ?? missing,
    set: (index, value) => {
      if (index >= values.length) {
        const grown = new Int32Array(Math.max(2 * values.length, index + 1)).fill(missing)
        grown.set(values)
        values = grown
      }
      values[index] = value
    },
  }
}

/** Memoizes a function from non-negative integers to non-negative integers. */
export const memoize = (compute: (number: number) => number): ((number: number) => number) => {
  // −1 marks a result that is not yet computed.
  const cache = makeIntArray(-1)
  return (number) => {
    const found = cache.get(number)
    if (found >= 0) return found
    const fresh = compute(number)
    cache.set(number, fresh)
    return fresh
  }
}
