/** Tests that the fast path for runs of siblings gives the same results as the general path. */
import * as fc from 'fast-check'
import { isLeft } from 'fp-ts/lib/Either.js'
import { expect, it, vi } from 'vitest'
import { ZERO } from '../../src/core/zxid.js'
import { type Acl, OPEN } from '../../src/service/acl.js'
import { latin1Of } from '../../src/text/latin1.js'
import { databaseFold, itemsOf, type SnapshotItem, type SnapshotItems } from '../../src/service/snapshot.js'
import { subtree } from '../../src/service/tree.js'
import { RecordStream } from '../../src/wire/frame.js'
import { encodeSnapshot, SnapshotDecoder } from '../../src/wire/snapshot.js'

const mostly = <A>(usual: fc.Arbitrary<A>, ...odd: A[]) =>
  fc.oneof({ arbitrary: usual, weight: 12 }, fc.constantFrom(...odd))

const acls: (readonly Acl[])[] = [OPEN, [{ permissions: 1, id: { scheme: 'world', id: 'anyone' } }], []]
const zxid = fc.record({ epoch: fc.integer(), counter: fc.nat(2 ** 32 - 1) })
const time = mostly(fc.maxSafeNat(), -5)
const node = fc.record({
  name: mostly(fc.nat().map(String), 'zookeeper', 'é', 'x'.repeat(128), 'x'.repeat(129)),
  /** The next node is a sibling (0), a child (1) or a sibling of the parent (−1). */
  step: fc.constantFrom(0, 0, 0, 0, 1, -1),
  acl: mostly<readonly Acl[] | undefined>(fc.constant(undefined), ...acls),
  data: mostly<Uint8Array | null>(fc.uint8Array(), null, new Uint8Array(512).fill(1), new Uint8Array(513)),
  stat: fc.record({
    ...{ czxid: zxid, mzxid: zxid, pzxid: zxid, ctimeMs: time, mtimeMs: time },
    ...{ version: fc.integer(), cversion: fc.integer(), aversion: fc.integer() },
    ephemeralOwner: mostly(fc.constant<bigint>(0n), 7n, 1n << 40n),
  }),
})

/** Trees with unsorted siblings, in pre-order or by level. */
const trees = fc
  .tuple(fc.array(node, { minLength: 10, maxLength: 30 }), fc.constantFrom(...acls), fc.boolean())
  .map(([nodes, usualAcl, isByLevel]): SnapshotItem[] => {
    const parents: string[] = []
    const items = nodes.map(({ name, step, acl = usualAcl, data, stat }, index) => {
      const path = index === 0 ? '' : `${parents.at(-1) ?? ''}/${name}`
      if (step === 1 || name === 'zookeeper') parents.push(path)
      else if (step === -1) parents.pop()
      return { kind: 'node', path, acl, data, stat } as const
    })
    return isByLevel ? items.sort((one, other) => one.path.split('/').length - other.path.split('/').length) : items
  })

const encode = (items: SnapshotItems) => Buffer.concat([...encodeSnapshot(items)])

/** Snapshots with some bytes overwritten, or a node replaced by another, which leaves a duplicate and orphans. */
const position = fc.noBias(fc.nat())
const damaged = fc
  .tuple(trees, fc.array(fc.tuple(position, fc.constantFrom(0, 0x20, 0x2f, 0xff)), { maxLength: 3 }), position)
  .map(([items, changes, at]) => {
    const bytes = encode(changes.length > 0 ? items : items.copyWithin(at % items.length, 5, 6))
    for (const [offset, byte] of changes) bytes[offset % bytes.length] = byte
    return bytes
  })

/** Returns the error, or all that the decoded database holds. */
const decode = (fold: typeof databaseFold, bytes: Uint8Array, chunkBytes: number, maximumLength: number) => {
  const builder = fold.start()
  const decoder = new SnapshotDecoder({ ...fold, start: () => builder }, maximumLength)
  let records = 0
  const stream = new RecordStream({
    readRecord: (reader) => {
      decoder.readRecord(reader)
      if (!reader.hasFailed()) records += decoder.lastCount
      return undefined
    },
    isDone: () => decoder.isDone(),
  })
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    const chunk = new Uint8Array(bytes.subarray(at, at + chunkBytes))
    const error = stream.feed(chunk, maximumLength)
    if (error !== undefined) return error
    // The tree must not retain the input.
    chunk.fill(0xee)
  }
  const loaded = fold.finish(builder, ZERO)
  if (isLeft(loaded)) return { records, invalidPath: loaded.left }
  const { root, footprint, ...totals } = loaded.right.tree
  const items = itemsOf(loaded.right)
  // A fold without the fast path stands for the general encoder too.
  const { stored: _, ...unpacked } = items
  return {
    ...{ records, totals, bytes: footprint.bytes, aclUses: [...footprint.aclUses.entries()] },
    owners: [...loaded.right.ephemerals.keys()],
    nodes: [...subtree('', root)].map(([path, each]) => [
      path,
      each.digest,
      each.descendantCount,
      each.descendantBytes,
    ]),
    encoded: encode('addLeaves' in fold ? items : unpacked).toString('hex'),
  }
}

it.each([
  ['intact', trees.map(encode)],
  ['damaged', damaged],
])('gives the same tree, digest or error on both paths for %s snapshots', async (_, snapshots) => {
  const [fast, general] = [{ ...databaseFold }, { ...databaseFold }]
  delete general.addLeaves
  const addLeaves = vi.spyOn(fast, 'addLeaves')
  await fc.assert(
    fc.property(
      snapshots,
      mostly(fc.integer({ min: 300, max: 5000 }), 7),
      mostly(fc.constant<number>(4000), 100),
      (bytes, chunkBytes, limit) => {
        const input = [bytes, chunkBytes, limit] as const
        expect(decode(fast, ...input)).toEqual(decode(general, ...input))
      },
    ),
    { numRuns: 300 },
  )
  expect(addLeaves.mock.calls.length).toBeGreaterThan(300)
})

it('converts every byte without Buffer, as a browser must', () => {
  const bytes = Uint8Array.from({ length: 256 }, (_, byte) => byte)
  const [text, copy] = [latin1Of(bytes).read(0, 256), new Uint8Array(256)]
  vi.stubGlobal('Buffer', undefined)
  const portable = latin1Of(copy)
  vi.unstubAllGlobals()
  portable.write(text)
  expect([copy, portable.read(1, 255)]).toEqual([bytes, text.slice(1, 255)])
})
