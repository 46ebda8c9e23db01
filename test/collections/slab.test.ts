/** Tests that slab-allocated arrays never overlap and that a surviving array retains little memory. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { makeSlab } from '../../src/collections/slab.js'
import { cover } from '../support/cover.js'

describe('slab allocator', () => {
  it('returns non-overlapping arrays of the requested length', async () => {
    const classify = cover({ hasSharedBuffer: 30 })
    await fc.assert(
      fc.property(fc.array(fc.integer({ min: 0, max: 3000 }), { maxLength: 60 }), (lengths) => {
        const allocate = makeSlab()
        const arrays = lengths.map((length, index) => allocate(length).fill(index))
        classify({ hasSharedBuffer: new Set(arrays.map(({ buffer }) => buffer)).size < arrays.length })
        arrays.forEach((array, index) => {
          expect(array.length).toBe(lengths[index])
          expect(array.every((byte) => byte === index)).toBe(true)
        })
      }),
    )
  })

  it('a live array keeps at most 16 times its own size in memory', () => {
    for (const own of [65, 128, 129, 500, 512, 513]) {
      const allocate = makeSlab()
      const survivors = [65, 300, 1000].flatMap((other) => [allocate(own), allocate(other)])
      for (const { length, buffer } of survivors) expect(buffer.byteLength / length).toBeLessThan(16)
    }
  })
})
