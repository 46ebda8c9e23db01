// Fixed histories with one violation of each kind. Similar valid histories guard against false positives.
import { describe, expect, it } from 'vitest'
import { checkWithZxids } from '../../../model/consistency/check.js'
import type { Call, History, WatchEvent } from '../../../model/consistency/history/history.js'
import { zxid } from '../../../src/core/zxid.js'
import type { WatchEventType } from '../../../src/service/response.js'
import {
  NONODE,
  sessionCommit,
  statResult,
  commit,
  create,
  exists,
  get,
  dataResult,
  verdictOf,
  createResult,
  ok,
  pending,
  set,
  stat,
  clauseOrKind,
} from './calls.js'
import { checkWithoutZxids } from './without-zxids.js'

const a = ok(1, 1, create('/a'), [1, 2], 5, createResult('/a'))
const one = ok(1, 2, set(1), [3, 4], 6, statResult(6, 1))

describe('write checkers', () => {
  const commits = [sessionCommit(1), sessionCommit(2), commit(1, 1, 5), commit(1, 2, 6)]

  it('detect the loss of an acknowledged write', () => {
    expect(clauseOrKind(checkWithZxids({ calls: [a, one], commits }))).toBe('Consistent')
    expect(clauseOrKind(checkWithZxids({ calls: [a, one], commits: commits.slice(0, 3) }))).toBe('COMMITTED-DURABLE')
    // Without a commit log, a later read reveals the loss, even if some writes have an unknown outcome.
    const later = ok(2, 1, exists('/a'), [5, 6], 7, statResult(5, 0))
    expect(verdictOf(a, one, later)).toBe('COMMITTED-DURABLE')
    expect(
      verdictOf(a, one, pending(3, 1, set(2), 2), pending(3, 2, { op: 'delete', path: '/a', version: -1 }, 2), later),
    ).toBe('COMMITTED-DURABLE')
    expect(verdictOf(a, one, ok(2, 1, exists('/a'), [3.5, 6], 5, statResult(5, 0)))).toBe('Consistent')
  })

  it('detect a write that executes twice', () => {
    expect(verdictOf(a, ok(1, 2, set(1), [3, 4], 7, statResult(7, 2)))).toBe('WRITE-LINEARIZABLE')
    const lost = pending(1, 2, set(1), 3)
    expect(verdictOf(a, lost, ok(2, 1, get, [5, 6], 6, dataResult(1, 6, 1)))).toBe('Consistent')
    expect(verdictOf(a, lost, ok(2, 1, get, [5, 6], 7, dataResult(1, 7, 2)))).toBe('INTEGRITY')
    expect(clauseOrKind(checkWithZxids({ calls: [a, lost], commits: [...commits, commit(1, 2, 7)] }))).toBe('FWD-4')
  })

  it('detect writes that violate real-time order', () => {
    expect(
      verdictOf(
        a,
        ok(2, 1, create('/b'), [5, 6], 8, createResult('/b')),
        ok(3, 1, create('/c'), [7, 8], 7, createResult('/c')),
      ),
    ).toBe('WRITE-LINEARIZABLE')
  })

  it('detect reordered writes or responses within a session', () => {
    expect(
      verdictOf(a, ok(1, 2, set(1), [3, 6], 7, statResult(7, 2)), ok(1, 3, set(2), [4, 7], 6, statResult(6, 1))),
    ).toBe('SESS-5')
    expect(
      verdictOf(a, ok(1, 2, set(1), [3, 7], 6, statResult(6, 1)), ok(1, 3, set(2), [4, 6], 7, statResult(7, 2))),
    ).toBe('FWD-2')
    const late = pending(1, 2, set(2), 3)
    const after = ok(1, 3, set(1), [4, 5], 6, statResult(6, 1))
    expect(
      clauseOrKind(
        checkWithZxids({
          calls: [a, late, after],
          commits: [...commits.slice(0, 3), commit(1, 3, 6), commit(1, 2, 7)],
        }),
      ),
    ).toBe('SESS-5')
  })

  it('detect a response that skips an earlier request on the same connection', () => {
    const calls = [a, pending(1, 2, set(1), 3), ok(1, 3, exists('/b'), [5, 6], 5, NONODE)]
    expect(clauseOrKind(checkWithZxids({ calls, reconnections: [] }))).toBe('SESS-5')
    expect(clauseOrKind(checkWithZxids({ calls, reconnections: [{ session: 1n, at: 4 }] }))).toBe('Consistent')
  })

  it('detect a failed write that took effect', () => {
    const failed: Call = { ...pending(1, 2, set(1), 3), outcome: { kind: 'fail', returned: 4 } }
    expect(verdictOf(a, failed, ok(2, 1, get, [5, 6], 6, dataResult(1, 6, 1)))).toBe('INTEGRITY')
  })
})

describe('writes of unknown outcome', () => {
  const lost = pending(2, 1, set(1), 3)

  it('may take effect late or never', () => {
    expect(
      verdictOf(
        a,
        lost,
        ok(1, 2, exists('/a'), [9, 10], 5, statResult(5, 0)),
        ok(1, 3, get, [11, 12], 9, dataResult(1, 9, 1)),
      ),
    ).toBe('Consistent')
    expect(verdictOf(a, lost, ok(1, 2, exists('/a'), [9, 10], 9, statResult(5, 0)))).toBe('Consistent')
  })

  it('cannot take effect twice, before they are invoked, or after a later write of the same session', () => {
    expect(verdictOf(a, ok(1, 2, get, [3, 4], 6, dataResult(1, 6, 1)), { ...lost, invoked: 5 })).not.toBe('Consistent')
    const next = ok(2, 2, exists('/b'), [5, 6], 5, NONODE)
    const write = ok(2, 3, create('/b'), [7, 8], 7, createResult('/b'))
    expect(verdictOf(a, lost, next, write, ok(1, 2, get, [9, 10], 6, dataResult(1, 6, 1)))).toBe('Consistent')
    expect(verdictOf(a, lost, next, write, ok(1, 2, get, [9, 10], 9, dataResult(1, 8, 1)))).not.toBe('Consistent')
    expect(
      verdictOf(
        a,
        lost,
        ok(1, 2, get, [9, 10], 6, dataResult(1, 6, 1)),
        ok(1, 3, get, [11, 12], 8, dataResult(1, 8, 1)),
      ),
    ).not.toBe('Consistent')
  })
})

describe('read checkers', () => {
  it('let a read miss a write of another session, but not a write of its own session', () => {
    expect(verdictOf(a, one, ok(1, 3, exists('/a'), [5, 6], 5, statResult(5, 0)))).toBe('SESS-3')
    expect(verdictOf(a, one, ok(2, 1, exists('/a'), [5, 6], 5, statResult(5, 0)))).toBe('Consistent')
  })

  it('detect a value that was never written', () => {
    expect(verdictOf(a, one, ok(2, 1, get, [5, 6], 6, dataResult(9, 6, 1)))).toBe('READ-1')
  })

  it('detect a read that observes a future write', () => {
    const late = ok(1, 2, set(1), [8, 9], 6, statResult(6, 1))
    expect(verdictOf(a, late, ok(2, 1, get, [5, 6], 6, dataResult(1, 6, 1)))).toBe('OSC')
  })

  it('detect a session that reads an older state after a newer one', () => {
    const fresh = ok(2, 1, get, [5, 6], 6, dataResult(1, 6, 1))
    expect(verdictOf(a, one, fresh, ok(2, 2, exists('/a'), [7, 8], 5, statResult(5, 0)))).toBe('SESS-3')
  })

  it('detect a read that observes a later write of its own session', () => {
    expect(
      verdictOf(
        ok(1, 1, exists('/a'), [1, 3], 5, statResult(5, 0)),
        ok(1, 2, create('/a'), [2, 4], 5, createResult('/a')),
      ),
    ).toBe('SESS-5')
  })

  it('detect invalid reads in a history that has no zxids', () => {
    const verdict = (...calls: readonly Call[]): string => clauseOrKind(checkWithoutZxids({ calls }))
    expect(
      verdict(
        a,
        one,
        ok(2, 1, get, [5, 6], 0, dataResult(1, 0, 1)),
        ok(2, 2, exists('/a'), [7, 8], 0, statResult(0, 1)),
      ),
    ).toBe('Consistent')
    expect(verdict(a, one, ok(1, 3, exists('/a'), [5, 6], 0, statResult(0, 0)))).toBe('OSC')
    expect(verdict(a, one, ok(2, 1, get, [5, 6], 0, dataResult(9, 0, 1)))).toBe('OSC')
    expect(
      verdict(
        a,
        one,
        ok(2, 1, get, [5, 6], 0, dataResult(1, 0, 1)),
        ok(2, 2, exists('/a'), [7, 8], 0, statResult(0, 0)),
      ),
    ).toBe('OSC')
    expect(
      verdict(a, ok(2, 1, get, [3, 4], 0, dataResult(1, 0, 1)), ok(1, 2, set(1), [5, 6], 0, statResult(0, 1))),
    ).toBe('OSC')
  })
})

describe('ephemeral nodes', () => {
  const own = ok(1, 1, create('/a', 1), [1, 2], 5, createResult('/a'))
  const seen = (counter: number, at: number): Call =>
    ok(2, 2, exists('/a'), [at, at + 1], counter, { error: 'OK', stat: stat(5, 0, 1n) })

  it('must not outlive a closed session', () => {
    const close = ok(1, 2, { op: 'closeSession' }, [3, 4], 6, { error: 'OK' })
    expect(verdictOf(own, close, seen(6, 5))).toBe('SESS-1')
  })

  it('must be deleted before any write that starts after their session has ended', () => {
    const write = ok(2, 1, create('/b'), [10, 11], 7, createResult('/b'))
    const ends = [{ session: 1n, receivedAt: 5 }]
    expect(clauseOrKind(checkWithZxids({ calls: [own, write, seen(7, 12)], ends }))).toBe('SESS-1')
    expect(
      clauseOrKind(
        checkWithZxids({ calls: [own, ok(2, 1, create('/b'), [3, 4], 6, createResult('/b')), seen(6, 12)], ends }),
      ),
    ).toBe('Consistent')
  })

  it('may disappear because of an unrecorded session expiry, but not if the session writes again afterwards', () => {
    const gone = ok(2, 1, exists('/a'), [5, 6], 7, NONODE)
    expect(verdictOf(own, gone)).toBe('Consistent')
    expect(verdictOf(own, gone, ok(1, 2, create('/b'), [7, 8], 8, createResult('/b')))).toBe('READ-1')
  })
})

describe('watch checker', () => {
  const watch = ok(2, 1, exists('/a', true), [1, 2], 4, NONODE)
  const event = (receivedAt: number, type: WatchEventType = 'NodeCreated'): WatchEvent => ({
    session: 2n,
    type,
    path: '/a',
    receivedAt,
  })
  const create5 = ok(1, 1, create('/a'), [3, 4], 5, createResult('/a'))
  const later = ok(2, 2, exists('/b'), [6, 7], 5, NONODE)
  const verdict = (
    events: readonly WatchEvent[],
    calls: readonly Call[] = [watch, create5, later],
    more: Partial<History> = {},
  ): string => clauseOrKind(checkWithZxids({ calls, events, ...more }))

  it('accepts a timely event', () => expect(verdict([event(5)])).toBe('Consistent'))
  it('allows an event to be missing as long as the session has not observed the change', () =>
    expect(verdict([], [watch, create5])).toBe('Consistent'))
  it('rejects a late event', () => expect(verdict([event(8)])).toBe('SESS-6'))
  it('detects a missing event', () => expect(verdict([])).toBe('SESS-6'))
  it('rejects a duplicate event', () => expect(verdict([event(5), event(5.5)])).toBe('SESS-6'))
  it('rejects a watch event if no watch was set', () => expect(verdict([event(5)], [create5])).toBe('SESS-6'))
  it('rejects a watch event if the node did not change', () => expect(verdict([event(5)], [watch])).toBe('SESS-6'))
  it('rejects an event of the wrong type', () => expect(verdict([event(5, 'NodeDataChanged')])).toBe('SESS-6'))
  it('rejects an event that precedes the triggering write', () => expect(verdict([event(2.5)])).toBe('OSC'))
  it('discards watches that are not restored after a reconnection', () => {
    const gone = { reconnections: [{ session: 2n, at: 2.5 }] }
    expect(verdict([], [watch, create5, later], gone)).toBe('Consistent')
    expect(verdict([event(5)], [watch, create5, later], gone)).toBe('SESS-6')
  })
  it('requires restored watches to report missed changes', () => {
    const reconnected = (counter: number): Partial<History> => ({
      reconnections: [{ session: 2n, at: 4.5, restored: { at: 5.5, zxid: zxid(1, counter) } }],
    })
    expect(verdict([event(5)], [watch, create5, later], reconnected(5))).toBe('Consistent')
    expect(verdict([event(5, 'NodeDataChanged')], [watch, create5, later], reconnected(5))).toBe('SESS-6')
    const change = ok(1, 2, set(1), [4.1, 4.2], 6, statResult(6, 1))
    const data = ok(2, 1, exists('/a', true), [4.05, 4.06], 5, statResult(5, 0))
    expect(verdict([], [create5, data, change], reconnected(6))).toBe('SESS-6')
    expect(verdict([event(5, 'NodeDataChanged')], [create5, data, change], reconnected(6))).toBe('Consistent')
    expect(verdict([event(5)], [create5, data, change], reconnected(6))).toBe('SESS-6')
  })
  describe('if the response to setWatches repeats an old zxid (SESS-9)', () => {
    const reconnections = [{ session: 2n, at: 10, restored: { at: 11, zxid: zxid(1, 4) } }]
    const persistentWatches = [{ session: 2n, at: 2, zxid: zxid(1, 4), path: '/a', isRecursive: false }]
    const readAt = (counter: number): Call => ok(2, 2, exists('/b'), [20, 21], counter, NONODE)
    const deleted = ok(1, 2, { op: 'delete', path: '/a', version: -1 }, [5, 6], 6, { error: 'OK' })

    it('requires the event for a creation by the next response, unless the node is gone again', () => {
      expect(verdict([], [watch, create5, readAt(5)], { reconnections })).toBe('SESS-6')
      expect(verdict([], [watch, create5, deleted, readAt(6)], { reconnections })).toBe('Consistent')
    })

    it.each([
      ['Consistent', []],
      ['Consistent', ['NodeDeleted']],
      ['Consistent', ['NodeCreated', 'NodeDeleted']],
      ['SESS-6', ['NodeCreated']],
      ['SESS-6', ['NodeDeleted', 'NodeCreated']],
      ['SESS-6', ['NodeDeleted', 'NodeDeleted']],
    ] as const)('gives %s for a persistent watch that reports %j of a creation and a deletion', (expected, types) => {
      const events = types.map((type, index) => event(12 + index, type))
      expect(verdict(events, [create5, deleted, readAt(6)], { reconnections, persistentWatches })).toBe(expected)
    })

    it('checks the events of a persistent watch even if no response follows them', () => {
      const idle = (...types: readonly WatchEvent['type'][]): string =>
        verdict(
          types.map((type, index) => event(12 + index, type)),
          [create5, deleted],
          { reconnections, persistentWatches },
        )
      expect([idle('NodeCreated'), idle('NodeDeleted', 'NodeDeleted')]).toEqual(['Consistent', 'SESS-6'])
    })

    it('lets the events of a persistent watch begin only with a whole transaction', () => {
      const results = [createResult('/b'), createResult('/a')]
      const operations = [create('/b'), create('/a')].flatMap((each) => (each.op === 'create' ? [each] : []))
      const missed = [ok(1, 1, { op: 'multi', operations }, [3, 4], 5, { error: 'OK', results }), deleted]
      const live = [
        ok(1, 3, create('/a'), [13, 14], 7, createResult('/a')),
        ok(1, 4, { op: 'delete', path: '/a', version: -1 }, [15, 16], 8, { error: 'OK' }),
      ]
      const events = [event(17, 'NodeCreated'), event(18, 'NodeDeleted')]
      const recursive = persistentWatches.map((each) => ({ ...each, path: '/', isRecursive: true }))
      const extra = { reconnections, persistentWatches: recursive }
      expect(verdict(events, [...missed, ...live], extra)).toBe('Consistent')
      expect(verdict(events, missed, extra)).toBe('SESS-6')
    })

    it('does not excuse an event that was overdue before the reconnect', () => {
      const overtaking = ok(2, 2, exists('/b'), [4.2, 4.8], 5, NONODE)
      const later = ok(2, 3, exists('/b'), [20, 21], 6, NONODE)
      expect(verdict([], [watch, create5, overtaking, deleted, later], { reconnections })).toBe('SESS-6')
    })

    it('excuses no write that was invoked after the restoration', () => {
      const writes = [
        ok(1, 1, create('/a'), [13, 14], 5, createResult('/a')),
        ok(1, 2, { op: 'delete', path: '/a', version: -1 }, [15, 16], 6, { error: 'OK' }),
      ]
      expect(verdict([], [watch, ...writes, readAt(6)], { reconnections })).toBe('SESS-6')
      expect(verdict([], [...writes, readAt(6)], { reconnections, persistentWatches })).toBe('SESS-6')
    })

    it('does not excuse a missed creation with an unknown write to another node', () => {
      const unknown = pending(3, 1, create('/z'), 3)
      expect(verdict([], [watch, create5, unknown, readAt(5)], { reconnections })).toBe('SESS-6')
    })
  })
  it('accepts watches that are restored only on the second reconnection', () => {
    const reconnected = {
      reconnections: [
        { session: 2n, at: 4.2 },
        { session: 2n, at: 4.5, restored: { at: 5.5, zxid: zxid(1, 5) } },
      ],
    }
    expect(verdict([event(5)], [watch, create5, later], reconnected)).toBe('Consistent')
  })
  it('rejects a watch event if no watch was set, even when a later connection restores watches', () => {
    const reconnected = {
      reconnections: [
        { session: 2n, at: 0.5 },
        { session: 2n, at: 9, restored: { at: 10, zxid: zxid(1, 7) } },
      ],
    }
    const idle = ok(2, 0, exists('/none'), [2.1, 2.2], 4, NONODE)
    expect(verdict([event(5)], [idle, create5, later], reconnected)).toBe('SESS-6')
  })
  it('does not expect any event at session close if a write of unknown outcome already deleted the ephemeral node', () => {
    const owned = ok(1, 1, create('/a', 1), [1, 2], 5, createResult('/a'))
    const lost = pending(1, 2, { op: 'delete', path: '/a', version: -1 }, 3)
    const awaited = ok(1, 3, exists('/a', true), [4, 5], 7, NONODE)
    const close = ok(1, 4, { op: 'closeSession' }, [6, 7], 8, { error: 'OK' })
    expect(verdict([], [owned, lost, awaited, close])).toBe('Consistent')
  })
  it('accepts an event that a write of unknown outcome could have triggered', () => {
    expect(verdict([event(5)], [watch, pending(1, 1, create('/a'), 3)])).toBe('Consistent')
    expect(verdict([event(5)], [watch, pending(1, 1, create('/a'), 6)])).toBe('SESS-6')
    expect(verdict([event(5)], [watch, pending(1, 1, create('/b'), 3)])).toBe('SESS-6')
  })
})
