// Checks each operation of the sequential service model against ZooKeeper's documented behaviour.
import { describe, expect, it } from 'vitest'
import type { Operation } from '../../../model/sequential/service.js'
import { matchesResult, showResult } from '../../../model/sequential/result.js'
import { createService } from '../../../model/sequential/service.js'
import { zxid } from '../../../src/core/zxid.js'

const bytes = Uint8Array.of(1, 2)

/** Runs the operations in one session with consecutive zxids. The session is created at zxid 1:1. */
const run = (...operations: readonly Operation[]): readonly string[] => {
  const service = createService()
  service.execute(7n, { op: 'createSession', timeoutMs: 1000 }, zxid(1, 1))
  return operations.map((operation, index) => showResult(service.execute(7n, operation, zxid(1, index + 2))))
}

const create = (path: string, flags = 0): Operation => ({ op: 'create', path, data: bytes, acl: null, flags })
const children = (path: string): Operation => ({ op: 'getChildren', path, watch: false })

describe('the sequential service model', () => {
  it('creates a node and rejects duplicates, missing parents and invalid arguments', () => {
    expect(run(create('/a'), create('/a'), create('/b/c'), create('/..'), create('/a', 9), children('/'))).toEqual([
      'OK /a',
      'NODEEXISTS',
      'NONODE',
      'BADARGUMENTS',
      'BADARGUMENTS',
      'OK children {a zookeeper}',
    ])
  })

  it('responds with UNIMPLEMENTED to an opcode that it does not model', () => {
    // A caller without types can pass these values.
    const sync: Operation = JSON.parse('{ "op": "sync", "path": "/" }')
    const multi: Operation = JSON.parse(
      '{ "op": "multi", "operations": [{ "op": "creat", "path": "/a", "flags": 0 }] }',
    )
    expect(run(sync, multi)).toEqual(['UNIMPLEMENTED', expect.stringContaining('UNIMPLEMENTED')])
  })

  it('numbers the changes if the caller passes no zxid, and skips reads and failed writes', () => {
    const service = createService()
    service.execute(7n, { op: 'createSession', timeoutMs: 1000 })
    for (const operation of [create('/a'), children('/'), create('/a'), create('/a/b')]) service.execute(7n, operation)
    const { stat } = service.execute(7n, { op: 'exists', path: '/a', watch: false })
    expect(stat).toMatchObject({ czxid: zxid(1, 2), pzxid: zxid(1, 3) })
  })

  it('does not reuse the sequence number of a deleted child', () => {
    const names = run(
      create('/a'),
      create('/a/n', 2),
      { op: 'delete', path: '/a/n0000000000', version: -1 },
      create('/a/n', 2),
    )
    expect(names).toEqual(['OK /a', 'OK /a/n0000000000', 'OK', 'OK /a/n0000000001'])
  })

  it('tracks data versions and counts both creations and deletions in cversion', () => {
    const responses = run(
      create('/a'),
      create('/a/x'),
      { op: 'delete', path: '/a/x', version: 0 },
      { op: 'setData', path: '/a', data: null, version: 1 },
      { op: 'setData', path: '/a', data: null, version: 0 },
      { op: 'getData', path: '/a', watch: false },
    )
    expect(responses.slice(3)).toEqual([
      'BADVERSION',
      'OK (czxid 1:2, mzxid 1:6, pzxid 1:4, version 1, cversion 2, no owner, 0 bytes, 0 children)',
      'OK null (czxid 1:2, mzxid 1:6, pzxid 1:4, version 1, cversion 2, no owner, 0 bytes, 0 children)',
    ])
  })

  it('refuses to delete a non-empty or reserved node', () => {
    expect(
      run(
        create('/a'),
        create('/a/x'),
        { op: 'delete', path: '/a', version: -1 },
        { op: 'delete', path: '/zookeeper', version: -1 },
      ),
    ).toEqual(['OK /a', 'OK /a/x', 'NOTEMPTY', 'BADARGUMENTS'])
  })

  it('rejects children of an ephemeral node and deletes the node when its session closes', () => {
    expect(run(create('/e', 1), create('/e/x'), { op: 'closeSession' }, children('/'), create('/f'))).toEqual([
      'OK /e',
      'NOCHILDRENFOREPHEMERALS',
      'OK',
      'OK children {zookeeper}',
      'SESSIONEXPIRED',
    ])
  })

  it('applies a multi atomically', () => {
    const multi = (version: number): Operation => ({
      op: 'multi',
      operations: [
        { op: 'create', path: '/a', data: null, acl: null, flags: 0 },
        { op: 'check', path: '/a', version },
        { op: 'delete', path: '/a', version: -1 },
      ],
    })
    expect(run(multi(4), children('/'), multi(0))).toEqual([
      'OK (OK; BADVERSION; RUNTIMEINCONSISTENCY)',
      'OK children {zookeeper}',
      'OK (OK /a; OK; OK)',
    ])
  })

  it('parses and enforces IP ranges in ACLs as Apache ZooKeeper does', () => {
    const service = createService()
    service.execute(7n, { op: 'createSession', timeoutMs: 1000 }, zxid(1, 1))
    const ids = [{ scheme: 'ip', id: '127.0.0.1' }]
    const responses = (id: string): readonly string[] => {
      const acl = [
        { permissions: 8, id: { scheme: 'world', id: 'anyone' } },
        { permissions: -1, id: { scheme: 'ip', id } },
      ]
      const requests: readonly Operation[] = [
        { op: 'create', path: '/a', data: null, acl, flags: 0 },
        { op: 'getChildren', path: '/a', watch: false },
        { op: 'delete', path: '/a', version: -1 },
      ]
      return requests.map((operation) => service.execute(7n, operation, zxid(1, 2), ids).error)
    }
    for (const id of ['127.0.0.1', '126.0.0.0/7', '0.0.0.0/0', '0127.-0.+0.1', '127.0.0.\u0661'])
      expect([id, ...responses(id)]).toEqual([id, 'OK', 'OK', 'OK'])
    for (const id of ['10.0.0.0/8', '::/0', '7f00:1::/32', '1:2:3:4:5:6:7:8'])
      expect([id, ...responses(id)]).toEqual([id, 'OK', 'NOAUTH', 'OK'])
    for (const id of ['127.0.0', '127.0.0.256', '127.0.0.1/33', '127.0.0.1/', '::1/129', '1::2::3', '::1.2.3.4', ''])
      expect([id, responses(id)[0]]).toEqual([id, 'INVALIDACL'])
  })

  it('returns the stat for a create2 inside a multi', () => {
    const operations = [{ op: 'create2', path: '/a', data: bytes, acl: null, flags: 1 }] as const
    expect(run({ op: 'multi', operations })).toEqual([
      'OK (OK /a (czxid 1:2, mzxid 1:2, pzxid 1:2, version 0, cversion 0, owner session 0x7, 2 bytes, 0 children))',
    ])
  })

  it('requires the read permission for exists', () => {
    const service = createService()
    service.execute(7n, { op: 'createSession', timeoutMs: 1000 }, zxid(1, 1))
    const acl = [{ permissions: 1, id: { scheme: 'ip', id: '2001:db8::/32' } }]
    service.execute(7n, { op: 'create', path: '/a', data: null, acl, flags: 0 }, zxid(1, 2))
    const errorAt = (id: string): string =>
      service.execute(7n, { op: 'exists', path: '/a', watch: false }, zxid(1, 2), [{ scheme: 'ip', id }]).error
    expect(['2001:db8::1', '2001:db9::1', '32.1.13.184'].map(errorAt)).toEqual(['OK', 'NOAUTH', 'NOAUTH'])
  })

  it('allows TTL nodes only if extended types are enabled', () => {
    const createTtl: Operation = { op: 'createTTL', path: '/a', data: null, acl: null, flags: 5, ttlMs: 1n }
    const errorOf = (hasExtendedTypes: boolean): string => {
      const service = createService({ hasExtendedTypes })
      service.execute(7n, { op: 'createSession', timeoutMs: 1000 }, zxid(1, 1))
      return service.execute(7n, createTtl, zxid(1, 2)).error
    }
    expect([errorOf(true), errorOf(false)]).toEqual(['OK', 'UNIMPLEMENTED'])
  })

  it('counts usage in every enclosing quota, and enforces the hard limits of the nearest one', () => {
    const text = (value: string): Uint8Array => new TextEncoder().encode(value)
    const quota = (top: string, limits: string): readonly Operation[] => [
      create(`/zookeeper/quota${top}`),
      { op: 'create', path: `/zookeeper/quota${top}/zookeeper_limits`, data: text(limits), acl: null, flags: 0 },
      create(`/zookeeper/quota${top}/zookeeper_stats`),
    ]
    const stats = { op: 'getData', path: '/zookeeper/quota/a/zookeeper_stats', watch: false } as const
    const service = createService()
    const execute = (operation: Operation, counter: number) => service.execute(7n, operation, zxid(1, counter))
    const responses = [
      { op: 'createSession', timeoutMs: 1000 } as const,
      create('/a'),
      ...quota('/a', 'count=1,bytes=1=;byteHardLimit=5;countHardLimit=3'),
      create('/a/b'),
      { op: 'setData', path: '/a/b', data: text('four'), version: -1 } as const,
      ...quota('/a/b', 'count=9,bytes=9'),
      create('/a/b/c'),
      create('/a/c', 1),
      create('/a/d'),
      { op: 'delete', path: '/a/c', version: -1 } as const,
    ].map(execute)
    expect(responses.map(({ error }) => error)).toEqual([
      ...['OK', 'OK', 'OK', 'OK', 'OK', 'OK', 'QUOTAEXCEEDED'],
      ...['OK', 'OK', 'OK', 'OK', 'QUOTAEXCEEDED', 'QUOTAEXCEEDED', 'NONODE'],
    ])
    expect(new TextDecoder().decode(execute(stats, 99).data ?? undefined)).toBe('count=3,bytes=6')
  })

  it.each([
    ['/ephemeral', 'OK'],
    ['/persistent', 'SESSIONEXPIRED'],
  ])("answers the leader's own deletion of %s with %s", (path, error) => {
    const service = createService()
    service.execute(7n, { op: 'createSession', timeoutMs: 1000 })
    for (const operation of [create('/ephemeral', 1), create('/persistent')]) service.execute(7n, operation)
    expect(service.execute(0n, { op: 'multi', operations: [{ op: 'delete', path, version: -1 }] }).error).toBe(error)
  })

  it('compares results by value and ignores the order of children', () => {
    expect(matchesResult({ error: 'OK', data: bytes }, { error: 'OK', data: Uint8Array.of(1, 2) })).toBe(true)
    expect(matchesResult({ error: 'OK', data: bytes }, { error: 'OK', data: null })).toBe(false)
    expect(matchesResult({ error: 'OK', children: ['b', 'a'] }, { error: 'OK', children: ['a', 'b'] })).toBe(true)
  })
})
