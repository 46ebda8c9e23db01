/** Tests the order and the memory of frames that wait. */
import * as fc from 'fast-check'
import { getOrElseW } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { FrameSplitter } from '../../src/wire/frame.js'
import { FrameQueue } from '../../src/wire/frame-queue.js'
import { cover } from '../support/cover.js'

const framesOf = (contents: readonly (readonly number[])[]): readonly Uint8Array[] => {
  const bytes = Uint8Array.from([99, ...contents.flatMap((content) => [0, 0, 0, content.length, ...content])])
  return getOrElseW(() => [])(new FrameSplitter(10).split(bytes.subarray(1)))
}

it('returns the frames in order, except for those that were taken from the newest read', async () => {
  const contents = fc.array(fc.array(fc.nat(255), { maxLength: 3 }), { minLength: 1, maxLength: 5 })
  const classify = cover({ hasTaken: 50 })
  await fc.assert(
    fc.property(fc.array(fc.tuple(contents, fc.nat(4)), { minLength: 2, maxLength: 8 }), (reads) => {
      const queue = new FrameQueue()
      const model: number[][] = []
      const shift = (): void => {
        expect(queue.first()?.join()).toBe(model.shift()?.join())
        queue.shift()
      }
      let hasTaken = false
      for (const [read, shifts] of reads) {
        queue.push(framesOf(read))
        const index = read.findIndex(({ length }) => length === 2)
        expect(queue.takeFromNewest(({ length }) => length === 2)?.join()).toBe(read[index]?.join())
        hasTaken ||= index >= 0
        model.push(...read.filter((_, at) => at !== index))
        for (let count = 0; count < shifts; count += 1) shift()
        expect(queue.length).toBe(model.length)
      }
      while (model.length > 0) shift()
      queue.push([])
      expect([queue.first(), queue.takeFromNewest(() => true), queue.bytes]).toEqual([undefined, undefined, 0])
      classify({ hasTaken })
    }),
  )
})

it('counts the overhead of each read, but has none per frame', () => {
  const [together, apart] = [new FrameQueue(), new FrameQueue()]
  const empty = Array.from({ length: 1000 }, () => [])
  together.push(framesOf(empty))
  for (const content of empty) apart.push(framesOf([content]))
  expect(together.bytes).toBeLessThan(5 * empty.length)
  expect(apart.bytes).toBeGreaterThan(100 * empty.length)
})

it('releases the memory of the frames that have left', () => {
  const queue = new FrameQueue()
  queue.push(framesOf([...Array.from({ length: 10_000 }, () => [1]), [2]]))
  while (queue.length > 1) queue.shift()
  expect(queue.first()?.join()).toBe('2')
  expect(queue.first()?.buffer.byteLength).toBeLessThan(5000)
})
