/** Tests that ACL lookups stay fast when clients create many long ACLs. */
import { afterEach, expect, it, vi } from 'vitest'
import type { Acl, Id } from '../../../src/service/acl.js'
import { expand, isAllowed, canonicalAcl } from '../../../src/service/access/authorization.js'
import { intern } from '../../../src/service/access/interned-acls.js'
import type { SnapshotItem } from '../../../src/service/snapshot.js'
import { ZERO_STAT } from '../../../src/service/stat.js'
import { encodeSnapshot } from '../../../src/wire/snapshot.js'
import { MAP_INSERTIONS } from '../../support/map-insertions.js'

/** V8 hashes strings above this length by their length alone, so they collide in a `Map`. */
const MAX_HASHED_LENGTH = 16_383

afterEach(() => {
  vi.restoreAllMocks()
})

const aclOf = (salt: number): readonly Acl[] =>
  Array.from({ length: MAX_HASHED_LENGTH / 10 }, (_, index) => ({
    permissions: 31,
    id: { scheme: 'digest', id: `${salt}:${index}` },
  }))

it('interns equal ACLs as one object, starting from an empty cache', async () => {
  // The query string selects a separate instance of the module.
  const freshModule = await vi.importActual<{ intern: typeof intern }>(
    '../../../src/service/access/interned-acls.ts?fresh',
  )
  const acls = [[], aclOf(1), aclOf(2)]
  const first = acls.map(freshModule.intern)
  expect(acls.map((list) => freshModule.intern([...list])).every((list, index) => list === first[index])).toBe(true)
})

it('keeps different ACLs distinct', () => {
  expect(intern(aclOf(1))).not.toBe(intern(aclOf(2)))
})

/** Returns a copy of the ACL that calls `onRead` whenever an entry's permissions are read. */
const withReadCounter = (acl: readonly Acl[], onRead: () => void): readonly Acl[] =>
  acl.map(({ id, permissions }) => ({
    id,
    get permissions() {
      onRead()
      return permissions
    },
  }))

it('recognizes an interned ACL without reading its entries', () => {
  let reads = 0
  const [one, other] = ['a', 'b'].map((last) =>
    canonicalAcl(
      withReadCounter([...aclOf(3), { permissions: 1, id: { scheme: 'digest', id: `${last}:` } }], () => {
        reads += 1
      }),
    ),
  )
  if (one === undefined || other === undefined) throw new Error('expected two interned ACLs')
  expect(reads).toBeGreaterThan(one.length)
  reads = 0
  let isSame = true
  for (let node = 0; node < 100; node += 1) isSame &&= canonicalAcl(one) === one && canonicalAcl(other) === other
  expect([isSame, reads]).toEqual([true, 0])
})

/** Returns the lengths of all `Map` keys that `run` uses. */
const keysIn = (run: () => void): readonly number[] => {
  const lengths: number[] = []
  for (const name of ['get', 'has', ...MAP_INSERTIONS] as const) {
    const real = Reflect.get(Map.prototype, name)
    vi.spyOn(Map.prototype, name).mockImplementation(function (this: unknown, ...args: readonly unknown[]) {
      lengths.push(typeof args[0] === 'string' ? args[0].length : 0)
      const result: unknown = Reflect.apply(real, this, args)
      return result
    })
  }
  run()
  vi.restoreAllMocks()
  return lengths
}

it('does not use long Map keys when interning ACLs or encoding a snapshot', () => {
  let chunks = 0
  const lengths = keysIn(() => {
    const items = Array.from({ length: 5 }, (_, salt): SnapshotItem => {
      const path = salt === 0 ? '' : `/${salt}`
      return { kind: 'node', path, data: null, acl: intern(aclOf(salt)), stat: ZERO_STAT }
    })
    chunks = [...encodeSnapshot(items)].length
  })
  expect(chunks).toBeGreaterThan(0)
  expect(lengths.length).toBeGreaterThan(0)
  expect(Math.max(...lengths)).toBeLessThan(MAX_HASHED_LENGTH)
})

it('does not use long Map keys when expanding or checking an ACL with long ids', () => {
  const idOf = (name: string): Id => ({ scheme: 'digest', id: `${'a'.repeat(MAX_HASHED_LENGTH)}:${name}` })
  const entries = ['b', 'c', 'b', 'd'].map((name) => ({ permissions: 1, id: idOf(name) }))
  let list: readonly Acl[] | undefined
  const results: boolean[] = []
  const lengths = keysIn(() => {
    list = expand([...entries, ...aclOf(7).slice(0, 9)], [])
    for (const name of ['c', 'd', 'e']) results.push(isAllowed(canonicalAcl(list ?? []), 1, [idOf(name)]))
  })
  expect(list).toHaveLength(12)
  expect(results).toEqual([true, true, false])
  expect(lengths.length).toBeGreaterThan(0)
  expect(Math.max(...lengths)).toBeLessThan(MAX_HASHED_LENGTH)
})
