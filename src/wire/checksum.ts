/** Adler-32 (RFC 1950), as log records and snapshot seals use it. */
import ADLER32 from 'adler-32'

const MODULUS = 65521

/** Adler-32 of `bytes` from `start` to `end`, continued from `seed`, the checksum of what came before (1: nothing). */
export const adler32 = (bytes: Uint8Array, seed = 1, start = 0, end = bytes.length): number =>
  ADLER32.buf(start === 0 && end === bytes.length ? bytes : bytes.subarray(start, end), seed) >>> 0

/** Bytes from one sum that is kept to the next. */
const STRIDE = 64

/**
 * Adler-32 of any parts of `bytes`, from sums of what stands before them: of a long part it takes no longer than of a short one. Who
 * looks for records where a client's data may be would otherwise go through a megabyte for each sixteen bytes.
 */
export const checksumsIn = (bytes: Uint8Array): ((start: number, end: number) => number) => {
  // Continued from 0 it is the sum of all bytes, and above it the sum of these sums.
  const sums = new Uint32Array(Math.floor(bytes.length / STRIDE) + 1)
  for (let index = 1; index < sums.length; index++)
    sums[index] = adler32(bytes, sums[index - 1], (index - 1) * STRIDE, index * STRIDE)
  const sumsBefore = (end: number): number => adler32(bytes, sums[Math.floor(end / STRIDE)], end - (end % STRIDE), end)
  return (start, end) => {
    const [before, all] = [sumsBefore(start), sumsBefore(end)]
    const low = 1 + (all & 0xffff) - (before & 0xffff)
    const high = (all >>> 16) - (before >>> 16) + (end - start) * (1 - (before & 0xffff))
    return ((remainder(high) << 16) | remainder(low)) >>> 0
  }
}

/** Never negative. */
const remainder = (sum: number): number => ((sum % MODULUS) + MODULUS) % MODULUS
