// Regression tests: client histories on which a checker once gave the wrong verdict.
import { describe, expect, it } from 'vitest'
import { checkWithZxids } from '../../../model/consistency/check.js'
import type { Call, Commit, History, WatchEvent } from '../../../model/consistency/history/history.js'
import { zxid } from '../../../src/core/zxid.js'
import {
  NONODE,
  sessionCommit,
  statResult,
  commit,
  create,
  exists,
  verdictOf,
  createResult,
  ok,
  pending,
  set,
  stat,
  clauseOrKind,
} from './calls.js'
import { isConsistent } from '../../../model/definition.js'
import { checkWithoutZxids } from './without-zxids.js'

const check = (history: History): string => clauseOrKind(checkWithZxids(history))

describe('checkWithZxids with a commit log', () => {
  const a = ok(1, 1, create('/a'), [1, 2], 4, createResult('/a'))

  it('enforces real-time order for a write whose outcome is unknown', () => {
    const commits = [sessionCommit(1), sessionCommit(2), commit(2, 1, 3), commit(1, 1, 4)]
    expect(check({ calls: [a, pending(2, 1, create('/b'), 5)], commits })).toBe('WRITE-LINEARIZABLE')
    expect(check({ calls: [a, pending(2, 1, create('/b'), 1.5)], commits })).toBe('Consistent')
  })

  it('accepts a response whose zxid is higher than that of the commit, as can happen while a sync is pending', () => {
    const commits = [sessionCommit(1), sessionCommit(2), commit(1, 1, 3), commit(1, 2, 5)]
    const late = ok(1, 1, create('/a'), [1, 4], 5, createResult('/a'))
    const own = ok(1, 2, create('/b'), [2, 5], 5, createResult('/b'))
    expect(check({ calls: [late, own], commits })).toBe('Consistent')
  })

  it('rejects a read that observes a later write of its own session, even if the write has an unknown outcome', () => {
    const commits = [sessionCommit(1), sessionCommit(2), commit(1, 2, 4)]
    const read = (counter: number): Call => ok(1, 1, exists('/a'), [1, 5], counter, NONODE)
    expect(check({ calls: [read(4), pending(1, 2, create('/b'), 2)], commits })).toBe('SESS-5')
    expect(check({ calls: [read(3), pending(1, 2, create('/b'), 2)], commits })).toBe('Consistent')
  })

  it('does not confuse a createSession commit with a request that has the same xid', () => {
    const creation: Commit = { ...sessionCommit(3), xid: 1 }
    const calls = [ok(1, 1, exists('/a'), [1, 2], 3, NONODE), pending(3, 1, create('/b'), 3)]
    expect(check({ calls, commits: [sessionCommit(1), creation] })).toBe('Consistent')
  })

  it('detects a lost write in a history that includes createSession', () => {
    const creation = ok(1, 0, { op: 'createSession', timeoutMs: 1 }, [0, 0.5], 1, { error: 'OK' })
    expect(check({ calls: [creation, a], commits: [sessionCommit(1)] })).toBe('COMMITTED-DURABLE')
  })

  it('requires strictly increasing commit zxids', () => {
    const b = ok(1, 2, create('/b'), [3, 4], 5, createResult('/b'))
    expect(check({ calls: [a, b], commits: [sessionCommit(1), commit(1, 2, 5), commit(1, 1, 4)] })).toBe('H1')
    expect(
      check({ calls: [a], commits: [sessionCommit(1), { ...sessionCommit(2), zxid: zxid(1, 4) }, commit(1, 1, 4)] }),
    ).toBe('H1')
  })

  it('reports a write that returned success although it was refused because its session had moved', () => {
    expect(check({ calls: [a], commits: [sessionCommit(1), { ...commit(1, 1, 4), isRefused: true }] })).toBe('SESS-4')
  })
})

describe('checkWithZxids without a commit log', () => {
  it('requires an observed session expiry to take effect before later writes, even writes to another subtree', () => {
    const own = ok(1, 1, create('/a/e', 1), [3, 4], 5, createResult('/a/e'))
    const elsewhere = ok(2, 1, create('/b'), [7, 8], 6, createResult('/b'))
    const ends = [{ session: 1n, receivedAt: 6 }]
    const calls = [ok(1, 0, create('/a'), [1, 2], 4, createResult('/a')), own, elsewhere]
    const children = (counter: number, names: readonly string[]): Call =>
      ok(3, 1, { op: 'getChildren', path: '/a', watch: false }, [9, 10], counter, { error: 'OK', children: names })
    const history = { calls: [...calls, children(6, ['e'])], ends }
    expect(isConsistent(history, 'zxids')).toBe(false)
    expect(check(history)).toBe('SESS-1')
    // The two writes have consecutive zxids, so the session cannot have expired between them.
    expect(check({ calls: [...calls, children(7, [])], ends })).toBe('SESS-1')
    const stale = { calls: [...calls, children(5, ['e'])], ends }
    expect([isConsistent(stale, 'zxids'), check(stale)]).toEqual([false, 'SESS-1'])
    const afterGap = ok(2, 1, create('/b'), [7, 8], 7, createResult('/b'))
    expect(check({ calls: stale.calls.with(2, afterGap), ends })).toBe('Consistent')
  })

  it('accepts the expiry of a session whose only request is a lost read', () => {
    const calls = [pending(1, 1, exists('/a'), 1), ok(2, 1, create('/a'), [3, 4], 5, createResult('/a'))]
    expect(check({ calls, ends: [{ session: 1n, receivedAt: 2 }] })).toBe('Consistent')
  })

  it('checks a read that has no path of its own', () => {
    const lost = pending(1, 1, create('/a'), 1)
    const operations = [{ op: 'getData', path: '/a', watch: false }] as const
    const read = ok(2, 1, { op: 'multiRead', operations }, [3, 4], 6, { error: 'OK', results: [statResult(5, 0)] })
    expect(verdictOf(lost, read)).toBe('Consistent')
    expect(verdictOf(read)).toBe('INTEGRITY')
    const owned = ok(2, 1, { op: 'getEphemerals', prefix: '/' }, [3, 4], 6, { error: 'OK', children: ['/a'] })
    expect(verdictOf(lost, owned)).toBe('READ-1')
  })
})

describe('checkWithZxids with watch events', () => {
  const watchedRead = ok(2, 1, exists('/a', true), [3, 4], 5, { error: 'OK', stat: stat(5, 0, 1n) })
  const gone: WatchEvent = { session: 2n, type: 'NodeDeleted', path: '/a', receivedAt: 5 }
  const owned = ok(1, 1, create('/a', 1), [1, 2], 5, createResult('/a'))

  it('accepts a NodeDeleted event caused by an unrecorded session expiry', () => {
    expect(check({ calls: [owned, watchedRead], events: [gone] })).toBe('Consistent')
    expect(check({ calls: [owned, watchedRead], events: [{ ...gone, path: '/b' }] })).toBe('SESS-6')
  })

  it('requires events to arrive in the order of the changes', () => {
    const other = ok(2, 2, exists('/b', true), [4.1, 4.2], 5, NONODE)
    const calls = [
      ok(1, 1, create('/a'), [1, 2], 5, createResult('/a')),
      ok(2, 1, exists('/a', true), [3, 4], 5, statResult(5, 0)),
      other,
      ok(1, 2, set(1), [4.3, 7], 6, statResult(6, 1)),
      ok(1, 3, create('/b'), [4.4, 8], 7, createResult('/b')),
    ]
    const set6: WatchEvent = { session: 2n, type: 'NodeDataChanged', path: '/a', receivedAt: 5 }
    const created7: WatchEvent = { session: 2n, type: 'NodeCreated', path: '/b', receivedAt: 6 }
    expect(check({ calls, events: [set6, created7] })).toBe('Consistent')
    expect(check({ calls, events: [set6] })).toBe('Consistent')
    expect(check({ calls, events: [created7, { ...set6, receivedAt: 7 }] })).toBe('SESS-6')
    expect(check({ calls, events: [created7] })).toBe('SESS-6')
  })
})

describe('checkWithoutZxids', () => {
  it('accepts a sequential history even if it has more requests than the search has steps', () => {
    const calls = Array.from({ length: 300 }, (_, index) => ok(1, index, exists('/a'), [index, index], 0, NONODE))
    expect(checkWithoutZxids({ calls }, 10).kind).toBe('Consistent')
  })
})

describe('checkWithZxids within its default move limit', () => {
  const sessions = Array.from({ length: 16 }, (_, index) => index + 1)

  it('explains NODEEXISTS by a lost create, although many owners of sibling nodes expire later', () => {
    const children = [...sessions.map((id) => `e${id}`), 'x'].sort()
    const calls = [
      ok(99, 1, create('/a'), [0, 1], 100, createResult('/a')),
      ...sessions.map((id) => ok(id, 1, create(`/a/e${id}`, 1), [2, 3], 100 + id, createResult(`/a/e${id}`))),
      pending(98, 1, create('/a/x'), 4),
      ok(97, 1, create('/a/x'), [5, 6], 200, { error: 'NODEEXISTS' }),
      ok(99, 2, { op: 'getChildren', path: '/a', watch: false }, [7, 8], 200, { error: 'OK', children }),
    ]
    expect(check({ calls, ends: sessions.map((id) => ({ session: BigInt(id), receivedAt: 9 })) })).toBe('Consistent')
  })

  it.each([
    ['Consistent', ['/own']],
    ['Violation', []],
  ])('finds getEphemerals %s with %j, beside many unrelated lost creates', (kind, children) => {
    const calls = [
      ...sessions.map((id) => pending(id, 1, create(`/p${id}`), 1)),
      ok(99, 1, create('/own', 1), [2, 3], 100, createResult('/own')),
      ok(99, 2, { op: 'getEphemerals', prefix: '/' }, [4, 5], 100, { error: 'OK', children }),
    ]
    expect(checkWithZxids({ calls }).kind).toBe(kind)
  })
})

describe('checkWithZxids with restored watches', () => {
  const event = (type: WatchEvent['type'], receivedAt: number): WatchEvent => ({
    session: 2n,
    type,
    path: '/a',
    receivedAt,
  })

  it('accepts an event with the same timestamp as the response that shows its change', () => {
    const calls = [
      ok(2, 1, exists('/a', true), [1, 2], 4, NONODE),
      ok(1, 1, create('/a'), [5, 6], 5, createResult('/a')),
      ok(2, 2, exists('/a'), [7, 8], 5, statResult(5, 0)),
    ]
    const reconnections = [{ session: 2n, at: 3, restored: { at: 4, zxid: zxid(1, 4) } }]
    expect(check({ calls, reconnections, events: [event('NodeCreated', 8)] })).toBe('Consistent')
    expect(check({ calls, reconnections, events: [event('NodeCreated', 9)] })).toBe('SESS-6')
  })

  it('rejects a second NodeDeleted for two watches that survived an interrupted reconnect', () => {
    const calls = [
      ok(1, 1, create('/a'), [1, 2], 5, createResult('/a')),
      ok(2, 1, exists('/a', true), [3, 4], 5, { error: 'OK' }),
      ok(2, 2, { op: 'getChildren', path: '/a', watch: true }, [5, 6], 5, { error: 'OK' }),
      ok(1, 2, { op: 'delete', path: '/a', version: -1 }, [10, 11], 6, { error: 'OK' }),
    ]
    const reconnections = [
      { session: 2n, at: 7 },
      { session: 2n, at: 8, restored: { at: 9, zxid: zxid(1, 5) } },
    ]
    const events = [event('NodeDeleted', 12), event('NodeDeleted', 13)]
    expect(check({ calls, reconnections, events: events.slice(0, 1) })).toBe('Consistent')
    expect(check({ calls, reconnections, events })).toBe('SESS-6')
  })
})
