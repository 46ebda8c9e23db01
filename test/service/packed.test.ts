/** Tests that packing loses nothing, and that a tree shares no small data with its callers. */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { OPEN } from '../../src/service/acl.js'
import { MAX_PACKED_BYTES, pack, unpack } from '../../src/service/packed.js'
import { type PersistedStat, ZERO_STAT } from '../../src/service/stat.js'
import * as Trees from '../../src/service/tree.js'

const zxid = fc.record({ epoch: fc.integer(), counter: fc.integer({ min: 0, max: 2 ** 32 - 1 }) })

const stat = fc.record<PersistedStat>({
  ...{ czxid: zxid, mzxid: zxid, pzxid: zxid, ctimeMs: fc.maxSafeInteger(), mtimeMs: fc.maxSafeInteger() },
  ...{ version: fc.integer(), cversion: fc.integer(), aversion: fc.integer() },
  ephemeralOwner: fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n),
})

const lengths = fc.oneof(fc.nat(MAX_PACKED_BYTES), fc.constantFrom(0, 1, MAX_PACKED_BYTES))
const data = fc.option(lengths.chain((length) => fc.uint8Array({ minLength: length, maxLength: length })))

it('unpacks the data and the stat that it packed, whatever it handles in between', async () => {
  await fc.assert(
    fc.property(fc.array(fc.record({ data, stat }), { maxLength: 4 }), (contents) => {
      expect(contents.map((each) => pack(each.data, each.stat)).map(unpack)).toEqual(contents)
    }),
    { numRuns: 50 },
  )
})

it('keeps a leaf unchanged if a caller modifies the data that it wrote or read', () => {
  const content = { data: Uint8Array.of(1, 2, 3), acl: OPEN, stat: ZERO_STAT }
  const draft = Trees.draftOf(Trees.ofRoot({ ...content, data: null }))
  Trees.insert(draft, '/a', content)
  const tree = Trees.finish(draft)
  content.data.fill(0)
  Trees.find(tree, '/a')?.data?.fill(0)
  expect(Trees.find(tree, '/a')?.data).toEqual(Uint8Array.of(1, 2, 3))
})
