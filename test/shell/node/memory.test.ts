/** The limits that derive from the sizes of the heap and of the machine's memory. */
import { expect, it } from 'vitest'
import { oldSpaceOptionBytes } from '../../../src/shell/node/memory.js'
import { limitsFor } from '../../../src/configuration/limits.js'
import { OPEN } from '../../../src/service/acl.js'
import { NO_FOOTPRINT, SESSION_BYTES, withLeaves } from '../../../src/service/footprint.js'
import { costOf } from '../../../src/service/watch.js'
import { bufferLimitsOf } from '../../../src/host/runtime/memory.js'

const MIB = 2 ** 20

it.each([
  ['--enable-source-maps', Infinity],
  ['--max-old-space-size=0', Infinity],
  ['--max-old-space-size=40', 40 * MIB],
  ['--max-old-space-size=40 --max_old_space_size=512', 512 * MIB],
])('reads the size of the old generation from "%s"', (options, bytes) => {
  expect(oldSpaceOptionBytes(options)).toBe(bytes)
})

it.each([16, 40, 4096])('leaves room for two trees, the watches and the sessions in a heap of %i MiB', (size) => {
  const { backlogBytes, sessions, treeBytes, treeHeapBytes, watchBytes } = limitsFor(size * MIB)
  expect(2 * treeHeapBytes + watchBytes + sessions * SESSION_BYTES).toBeLessThan(size * MIB)
  expect(2 * treeHeapBytes + backlogBytes).toBeLessThan(size * MIB)
  expect(Math.min(backlogBytes, sessions, treeBytes, treeHeapBytes)).toBeGreaterThan(0)
})

it.each([64, 512, 8192])("gives two trees at most half of a container's %i MiB, whatever the heap", (size) => {
  const { treeBytes } = limitsFor(size * MIB, size * MIB)
  expect(2 * treeBytes).toBeLessThan((size * MIB) / 2)
  expect(limitsFor(16 * MIB, size * MIB).treeBytes).toBe(treeBytes)
})

it('holds 250,000 znodes of 100 bytes in a container of 512 MiB', () => {
  const { bytes } = withLeaves(NO_FOOTPRINT, 250_000, 250_000 * 10, 250_000 * 100, OPEN)
  const { treeBytes, treeHeapBytes } = limitsFor(256 * MIB, 512 * MIB)
  expect(bytes).toBeLessThan(Math.min(treeBytes, treeHeapBytes))
})

it('lets the watches grow with the heap', () => {
  // Apache ZooKeeper keeps these watches in a heap of 1,000 MB.
  const watches = costOf({ size: 490_000, pathLength: 490_000 * 60 })
  expect(limitsFor(1000 * MIB).watchBytes).toBeGreaterThan(watches)
  expect(limitsFor(100 * MIB).watchBytes).toBeLessThan(watches)
})

it('lets every buffer grow with the heap, and hold the largest request', () => {
  const [small, large] = [bufferLimitsOf(limitsFor(512 * MIB), MIB), bufferLimitsOf(limitsFor(8192 * MIB), MIB)]
  expect(large.clientsOutputBytes).toBeGreaterThan(small.clientsOutputBytes)
  for (const bytes of Object.values(bufferLimitsOf(limitsFor(512 * MIB), 100 * MIB)))
    expect(bytes).toBeGreaterThanOrEqual(100 * MIB)
})
