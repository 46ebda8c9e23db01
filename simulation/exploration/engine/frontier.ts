/** The frontier of a breadth-first search: the state vectors at one depth. */

export interface Frontier {
  readonly length: () => number
  readonly push: (state: Int32Array) => void
  /** Returns a view that is valid until the frontier changes. */
  readonly at: (index: number) => Int32Array
  readonly clear: () => void
  readonly bytes: () => number
}

const STATES_PER_BLOCK = 4096
/** The number of blocks that `clear` keeps for reuse. */
const RETAINED_BLOCKS = 64

/**
 * Creates an empty queue of vectors of `width` integers. It stores them in fixed-size blocks, so growth never copies.
 */
export const makeFrontier = (width: number): Frontier => {
  const blocks: Int32Array[] = []
  let length = 0
  return {
    length: () => length,
    push: (state) => {
      const block = Math.floor(length / STATES_PER_BLOCK)
      blocks[block] ??= new Int32Array(width * STATES_PER_BLOCK)
      blocks[block]?.set(state, (length % STATES_PER_BLOCK) * width)
      length += 1
    },
    at: (index) => {
      const start = (index % STATES_PER_BLOCK) * width
      return blocks[Math.floor(index / STATES_PER_BLOCK)]?.subarray(start, start + width) ?? new Int32Array(width)
    },
    clear: () => {
      length = 0
      // Release memory, because the next level may be much smaller.
      blocks.length = Math.min(blocks.length, RETAINED_BLOCKS)
    },
    bytes: () => blocks.length * width * STATES_PER_BLOCK * Int32Array.BYTES_PER_ELEMENT,
  }
}
