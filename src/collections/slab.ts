/** Allocates small byte arrays as parts of shared buffers. */

/** Longer arrays get their own buffer. */
export const MAX_SLAB_ARRAY_BYTES = 512
/** The maximum array length of each size class, in bytes. V8 stores arrays of up to 64 bytes inline. */
const SIZE_CLASSES = [128, 256, MAX_SLAB_ARRAY_BYTES] as const
/** The number of maximum-length arrays that fit in one slab. */
const ARRAYS_PER_SLAB = 8
const ALIGNMENT = 8
/** The value of `Math.clz32(length - 1)` for the first size class (65 to 128 bytes). */
const FIRST_CLASS_LEADING_ZEROS = 25

/** Many znodes have empty data, and even an empty array is costly to create. */
const EMPTY = new Uint8Array(0)

/**
 * Returns a slab allocator. The caller must fill each array. A small array with its own ArrayBuffer would cost several
 * times as much to allocate and collect.
 *
 * A slab stays in memory while any of its arrays is reachable, so each slab holds only a few arrays of similar size. A
 * surviving array retains at most 16 times its own size, regardless of what clients write.
 *
 * @param minSlabBytes trades that bound for fewer allocations, if no array is kept for long
 */
export const makeSlab = (minSlabBytes = 0): ((length: number) => Uint8Array) => {
  const sizeClasses = SIZE_CLASSES.map((maxLength) => {
    const size = Math.max(minSlabBytes, ARRAYS_PER_SLAB * maxLength)
    // Start as full, so that the first allocation creates the slab.
    return { size, piece: new ArrayBuffer(0), used: size }
  })
  return (length) => {
    if (length === 0) return EMPTY
    // Each class doubles the length, so the bit length selects it. Lengths outside 65 to 512 have no class.
    const sizeClass = sizeClasses[FIRST_CLASS_LEADING_ZEROS - Math.clz32(length - 1)]
    if (sizeClass === undefined) return new Uint8Array(length)
    if (sizeClass.used + length > sizeClass.size) {
      sizeClass.piece = new ArrayBuffer(sizeClass.size)
      sizeClass.used = 0
    }
    const start = sizeClass.used
    sizeClass.used += Math.ceil(length / ALIGNMENT) * ALIGNMENT
    return new Uint8Array(sizeClass.piece, start, length)
  }
}
