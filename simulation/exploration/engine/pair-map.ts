/**
 * A hash map from integer pairs to integers. It uses open addressing in one typed array, because every transition
 * performs lookups.
 */
import { mix32 } from './hash.js'

export interface PairMap {
  /** Returns −1 if the pair is absent. */
  readonly get: (first: number, second: number) => number
  /** Adds a pair that is not yet in the map. */
  readonly set: (first: number, second: number, value: number) => void
}

/** A slot holds `first + 1` (0 if the slot is free), `second`, the value and padding. */
const SLOT_WIDTH = 4
const INITIAL_SLOTS = 2 ** 10

/** Creates an empty map. Keys must be non-negative. */
export const makePairMap = (): PairMap => new PairTable()

class PairTable implements PairMap {
  private table = new Int32Array(SLOT_WIDTH * INITIAL_SLOTS)
  /** The number of slots minus 1. */
  private mask = INITIAL_SLOTS - 1
  private size = 0

  get(first: number, second: number): number {
    const at = this.find(first, second)
    return this.table[at] === 0 ? -1 : (this.table[at + 2] ?? -1)
  }

  /** Adds a pair, and keeps the table at most half full. */
  set(first: number, second: number, value: number): void {
    if (2 * this.size > this.mask) this.grow()
    this.put(first, second, value)
    this.size += 1
  }

  /** Returns the offset of the pair's slot, or of the free slot in which to insert it. */
  private find(first: number, second: number): number {
    const { table, mask } = this
    // Linear probing. The multiplier (2^32 divided by the golden ratio) spreads `first` before `second` is added.
    for (let slot = mix32(Math.imul(first, 0x9e3779b1) + second) & mask; ; slot = (slot + 1) & mask) {
      const at = SLOT_WIDTH * slot
      if (table[at] === 0 || (table[at] === first + 1 && table[at + 1] === second)) return at
    }
  }

  /** Stores the pair and its value. The key is stored as `first + 1`, because 0 marks a free slot. */
  private put(first: number, second: number, value: number): void {
    const at = this.find(first, second)
    this.table[at] = first + 1
    this.table[at + 1] = second
    this.table[at + 2] = value
  }

  /** Doubles the table and reinserts every pair. */
  private grow(): void {
    const old = this.table
    this.table = new Int32Array(2 * old.length)
    this.mask = 2 * this.mask + 1
    for (let at = 0; at < old.length; at += SLOT_WIDTH)
      if (old[at] !== 0) this.put((old[at] ?? 0) - 1, old[at + 1] ?? 0, old[at + 2] ?? 0)
  }
}
