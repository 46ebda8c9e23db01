/** Tests the tables of a snapshot, and that the encoder pauses, so that the server can keep serving requests. */
import { describe, expect, it } from 'vitest'
import type { Acl } from '../../src/service/acl.js'
import type { SnapshotItem } from '../../src/service/snapshot.js'
import { canonicalAcl } from '../../src/service/access/authorization.js'
import { ZERO_STAT } from '../../src/service/stat.js'
import { Reader } from '../../src/wire/jute.js'
import { encodeSnapshot, SnapshotDecoder } from '../../src/wire/snapshot.js'
import { itemsFold } from './collecting-fold.js'
import { fromHex } from './support.js'

const listOf = (entries: number, salt: number): readonly Acl[] =>
  Array.from({ length: entries }, (_, index) => ({
    permissions: 31,
    id: { scheme: 'ip', id: `${salt}.0.${index >> 8}.${index & 255}` },
  }))

const pausesOf = (lists: readonly (readonly Acl[])[]): number => {
  const items = lists.map(
    (acl, index): SnapshotItem => ({
      kind: 'node',
      path: index === 0 ? '' : `/${index}`,
      data: null,
      acl,
      stat: ZERO_STAT,
    }),
  )
  return [...encodeSnapshot(items)].filter(({ length }) => length === 0).length
}

describe('the first pass of the snapshot encoder', () => {
  it('pauses for other work once per distinct large ACL', () => {
    expect(pausesOf(Array.from({ length: 7 }, (_, salt) => listOf(6000, salt + 1)))).toBe(7)
  })

  it('pauses only once if several nodes share a large ACL', () => {
    const list = listOf(6000, 1)
    expect(pausesOf(Array.from({ length: 7 }, () => list))).toBe(1)
  })
})

it('shares one interned ACL object among decoded nodes with equal ACLs', () => {
  const list = canonicalAcl(listOf(100, 1))
  const items = ['', '/a', '/b'].map(
    (path): SnapshotItem => ({ kind: 'node', path, data: null, acl: list, stat: ZERO_STAT }),
  )
  const reader = new Reader(Buffer.concat([...encodeSnapshot(items)]))
  const found: SnapshotItem[] = []
  const decoder = new SnapshotDecoder({ ...itemsFold, start: () => found }, 10_000)
  while (!decoder.isDone() && !reader.hasFailed()) decoder.readRecord(reader)
  const lists = found.map((item) => 'acl' in item && item.acl)
  expect(lists).toHaveLength(3)
  for (const each of lists) expect(each).toBe(list)
})

it('ends a chunk with the session, ACL or node that fills it', () => {
  const sessions = [1n, 2n, 3n].map((id) => ({ kind: 'session', id, timeoutMs: 1 }) as const)
  const node = { kind: 'node', path: '', data: null, acl: listOf(1, 1), stat: ZERO_STAT } as const
  // A count takes 4 bytes, a session 12, the ACL 33, the node 76 and the end mark 5.
  expect([...encodeSnapshot([...sessions, node], 28)].map(({ length }) => length)).toEqual([28, 12 + 4 + 33, 76, 5])
  expect(() => [...encodeSnapshot(Object.assign([node], { tables: () => [] }))]).toThrow('ACL')
})

it.each([
  ['a negative count of sessions', 'ffffffff', 'BadLength'],
  ['a null ACL', '00000000 00000001 0000000000000001 ffffffff 00000001 2f', undefined],
  ['an ACL of negative length', '00000000 00000001 0000000000000001 fffffffe', 'BadLength'],
  ['the start of the longest ACL', '00000000 00000001 0000000000000001 00000002', 'Truncated'],
  ['the start of a longer ACL', '00000000 00000001 0000000000000001 00000003', 'BadLength'],
])('checks the lengths in a table with %s', (_, digits, kind) => {
  const [reader, decoder] = [new Reader(fromHex(digits)), new SnapshotDecoder(itemsFold, 24)]
  while (!decoder.isDone() && !reader.hasFailed()) decoder.readRecord(reader)
  expect(reader.error?.kind).toBe(kind)
})
