/** Tests the accounting of a tree's memory, and its limits. memory.test.ts compares the estimates with measurements. */
import { describe, expect, it } from 'vitest'
import { OPEN, READ_ONLY } from '../../src/service/acl.js'
import * as Footprints from '../../src/service/footprint.js'
import { MAX_PACKED_BYTES } from '../../src/service/packed.js'
import { ZERO_STAT } from '../../src/service/stat.js'
import type { NodeContent } from '../../src/service/tree.js'
import { aclOf } from './histories.js'

const { heapBytesOf, NO_FOOTPRINT, withNode } = Footprints

const PLAIN: NodeContent = { data: null, acl: OPEN, stat: ZERO_STAT }
const EPHEMERAL: NodeContent = { ...PLAIN, stat: { ...ZERO_STAT, ephemeralOwner: 7n } }
const sized = (bytes: number): NodeContent => ({ ...PLAIN, data: new Uint8Array(bytes) })
const guarded = (acl = READ_ONLY): NodeContent => ({ ...PLAIN, acl })

const footprintOf = (contents: readonly NodeContent[], path = '/a'): Footprints.Footprint =>
  contents.reduce((footprint, content) => withNode(footprint, path, content, 1), NO_FOOTPRINT)

const bytesOf = (content: NodeContent, path?: string): number => footprintOf([content], path).bytes

const DEFAULT_MAX_BUFFER_BYTES = 0xfffff

describe('the footprint', () => {
  it("counts a znode's name, and the whole path of an ephemeral znode, at two bytes per character", () => {
    expect(bytesOf(PLAIN, '/parent/abc')).toBe(Footprints.NODE_BYTES + 2 * '/abc'.length)
    expect(bytesOf(EPHEMERAL)).toBeGreaterThan(bytesOf(PLAIN))
    expect(bytesOf(EPHEMERAL, '/parent/a') - bytesOf(EPHEMERAL)).toBe(2 * '/parent'.length)
  })

  it('counts data outside the heap once it is too large to pack, and never needs more heap for less data', () => {
    const [packed, large] = [footprintOf([sized(MAX_PACKED_BYTES)]), footprintOf([sized(MAX_PACKED_BYTES + 1)])]
    expect([packed.bytes - bytesOf(PLAIN), packed.externalBytes]).toEqual([MAX_PACKED_BYTES, 0])
    expect([heapBytesOf(large), large.externalBytes]).toEqual([packed.bytes, MAX_PACKED_BYTES + 1])
  })

  it('counts a shared ACL once, and more for more or longer entries', () => {
    expect(footprintOf([guarded(), guarded()]).bytes).toBe(bytesOf(guarded()) + bytesOf(PLAIN))
    const sizes = [OPEN, READ_ONLY, aclOf(1), aclOf(100)].map((acl) => bytesOf(guarded(acl)))
    expect([...new Set(sizes)].toSorted((one, other) => one - other)).toEqual(sizes)
  })

  it('lists the lengths of all data that exceeds the default of jute.maxbuffer', () => {
    const contents = [3, 0, 1, 2].map((excess) => sized(DEFAULT_MAX_BUFFER_BYTES + excess))
    const { hugeData } = withNode(footprintOf(contents), '/a', sized(DEFAULT_MAX_BUFFER_BYTES + 2), -1)
    expect(hugeData).toEqual([DEFAULT_MAX_BUFFER_BYTES + 1, DEFAULT_MAX_BUFFER_BYTES + 3])
  })

  it('depends only on the content, and not on the changes that have led to it', () => {
    const lengths = [1, MAX_PACKED_BYTES, MAX_PACKED_BYTES + 1, DEFAULT_MAX_BUFFER_BYTES + 1]
    const contents = [PLAIN, EPHEMERAL, guarded(), ...lengths.map(sized)]
    const summaryOf = ({ aclUses, ...rest }: Footprints.Footprint) => ({ ...rest, acls: aclUses.size })
    for (const before of contents)
      for (const after of contents) {
        const changed = Footprints.withChange(footprintOf([before]), '/a', before, after)
        expect(summaryOf(changed)).toEqual(summaryOf(footprintOf([after])))
      }
    const leaf = { ...sized(5), acl: READ_ONLY }
    const loaded = Footprints.withLeaves(footprintOf([leaf], '/abc'), 2, 2 * 'abc'.length, 10, READ_ONLY)
    expect(loaded).toEqual(footprintOf([leaf, leaf, leaf], '/abc'))
  })
})

describe('the limits of a tree', () => {
  const limits = { treeBytes: 100, treeHeapBytes: 40 }
  const tree = (heap: number, external: number) => ({
    ...NO_FOOTPRINT,
    bytes: heap + external,
    externalBytes: external,
  })

  it.each([
    ['allow growth up to both limits', tree(0, 0), tree(40, 60), true],
    ['refuse growth beyond the heap', tree(0, 0), tree(41, 0), false],
    ['refuse growth beyond the memory', tree(0, 0), tree(40, 61), false],
    ['allow an oversized tree to keep its size', tree(50, 70), tree(50, 70), true],
  ])('%s', (_, before, after, isAllowed) => {
    expect(Footprints.isWithinLimits(before, after, limits)).toBe(isAllowed)
  })

  it('give a capacity that depends on the share of large values', () => {
    const trees = [tree(10, 0), tree(10, 10), tree(10, 90)]
    expect(trees.map((each) => Footprints.capacityFor(each, limits))).toEqual([40, 80, 100])
  })
})
