// Fixed histories with persistent watches, both valid and invalid.
import { describe, expect, it } from 'vitest'
import { checkWithZxids } from '../../../model/consistency/check.js'
import type { PersistentWatch, WatchEvent } from '../../../model/consistency/history/history.js'
import { zxid } from '../../../src/core/zxid.js'
import type { WatchEventType } from '../../../src/service/response.js'
import { sessionCommit, statResult, commit, create, exists, createResult, ok, set, clauseOrKind } from './calls.js'

const calls = [
  ok(1, 1, create('/a'), [10, 20], 5, createResult('/a')),
  ok(1, 2, set(1), [30, 40], 6, statResult(6, 1)),
  ok(1, 3, set(2), [50, 60], 7, statResult(7, 2)),
  ok(2, 9, exists('/a'), [70, 80], 7, statResult(7, 2)),
]
const commits = [sessionCommit(1), sessionCommit(2), commit(1, 1, 5), commit(1, 2, 6), commit(1, 3, 7)]
const watch = (path: string, isRecursive: boolean, counter = 4): PersistentWatch => ({
  ...{ session: 2n, at: 5, zxid: zxid(1, counter), path, isRecursive },
})
const event = (receivedAt: number, type: WatchEventType, path = '/a'): WatchEvent => ({
  session: 2n,
  type,
  path,
  receivedAt,
})
const verdict = (events: readonly WatchEvent[], ...persistentWatches: readonly PersistentWatch[]): string =>
  clauseOrKind(checkWithZxids({ calls, commits, events, persistentWatches, reconnections: [] }))

const created = event(15, 'NodeCreated')
const [first, second] = [event(35, 'NodeDataChanged'), event(55, 'NodeDataChanged')]

describe('persistent watches', () => {
  it('fire once per change, even if several watches match', () => {
    expect(verdict([created, first, second], watch('/a', false))).toBe('Consistent')
    expect(verdict([created, first, second], watch('/a', false), watch('/', true), watch('/a', true))).toBe(
      'Consistent',
    )
    expect(
      verdict([created, event(16, 'NodeChildrenChanged', '/'), first, second], watch('/', false), watch('/', true)),
    ).toBe('Consistent')
    expect(verdict([first, second], watch('/a', false, 5))).toBe('Consistent')
  })

  it('violate SESS-6 if an event is missing, late, duplicated, reordered or spurious', () => {
    expect(verdict([created, first], watch('/a', false))).toBe('SESS-6')
    expect(verdict([created, first, event(85, 'NodeDataChanged')], watch('/a', true))).toBe('SESS-6')
    expect(verdict([created, first, second, event(56, 'NodeDataChanged')], watch('/', true))).toBe('SESS-6')
    expect(verdict([event(15, 'NodeDataChanged'), event(35, 'NodeCreated'), second], watch('/a', false))).toBe('SESS-6')
    expect(verdict([created, first, second, event(15, 'NodeChildrenChanged', '/')], watch('/', true))).toBe('SESS-6')
    expect(verdict([created], watch('/ab', true))).toBe('SESS-6')
  })

  it('survive the removal of a one-shot watch', () => {
    const removed: PersistentWatch = { ...watch('/a', false, 6), at: 45, isRemoved: true, oneShot: 'data' }
    expect(verdict([created, first, second], watch('/a', false), removed)).toBe('Consistent')
    expect(verdict([created, first], watch('/a', false), removed)).toBe('SESS-6')
  })

  it('must not fire after removal', () => {
    const removed: PersistentWatch = { ...watch('/a', false, 6), at: 45, isRemoved: true }
    expect(verdict([created, first], watch('/a', false), removed)).toBe('Consistent')
    expect(verdict([created, first, second], watch('/a', false), removed)).toBe('SESS-6')
  })
})
