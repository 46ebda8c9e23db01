/** The limits that derive from the heap size. */
import { expect, it } from 'vitest'
import { oldSpaceOptionBytes } from '../../../src/shell/node/memory.js'
import { memoryLimitsOf } from '../../../src/shell/runtime/memory.js'

const MIB = 2 ** 20

it.each([
  ['--enable-source-maps', Infinity],
  ['--max-old-space-size=0', Infinity],
  ['--max-old-space-size=40', 40 * MIB],
  ['--max-old-space-size=40 --max_old_space_size=512', 512 * MIB],
])('reads the size of the old generation from "%s"', (options, bytes) => {
  expect(oldSpaceOptionBytes(options)).toBe(bytes)
})

it.each([16, 40, 4096])('leaves room for three trees and the backlog in %i MiB', (size) => {
  const { backlogBytes, sessions, treeBytes } = memoryLimitsOf(size * MIB)
  expect(3 * treeBytes + backlogBytes).toBeLessThan(size * MIB)
  expect(Math.min(backlogBytes, sessions, treeBytes)).toBeGreaterThan(0)
})
