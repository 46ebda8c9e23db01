/** The session tracker: buckets of deadlines, owners, and sessions that are closing. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import * as SortedMaps from '../../src/service/sorted-map.js'
import type { SessionId } from '../../src/service/session.js'
import type { SessionTracker } from '../../src/server/state.js'
import * as Trackers from '../../src/server/tracker.js'

const TICK = 2000
const one = Trackers.track(SortedMaps.empty(), 1n, 4000, undefined, 10_000, TICK)

/** All that one search finds. */
const expired = (sessions: SessionTracker, nowMs: number): readonly SessionId[] => {
  const ids: SessionId[] = []
  let next = Trackers.nextExpired(sessions, SortedMaps.restOf(sessions), nowMs)
  for (; next !== undefined; next = Trackers.nextExpired(sessions, next.search, nowMs)) ids.push(next.id)
  return ids
}

describe('deadlines', () => {
  it('lie between timeout and timeout + tick after the touch, at the end of a tick', () => {
    fc.assert(
      fc.property(fc.nat(1e9), fc.nat(1e6), fc.integer({ min: 1, max: 10_000 }), (nowMs, timeoutMs, tickMs) => {
        const deadlineMs = Trackers.deadlineOf(nowMs, timeoutMs, tickMs)
        expect(deadlineMs % tickMs).toBe(0)
        expect(deadlineMs - nowMs).toBeGreaterThan(timeoutMs)
        expect(deadlineMs - nowMs).toBeLessThanOrEqual(timeoutMs + tickMs)
      }),
    )
  })

  it('expire a session when its bucket has passed, not before', () => {
    expect(expired(one, 15_999)).toEqual([])
    expect(expired(one, 16_000)).toEqual([1n])
  })

  it('move with a touch, and only when the bucket changes', () => {
    expect(Trackers.touch(one, 1n, 11_999, TICK)).toBe(one)
    expect(expired(Trackers.touch(one, 1n, 12_000, TICK), 16_000)).toEqual([])
    expect(Trackers.touch(one, 2n, 12_000, TICK)).toBe(one)
  })

  it('stay where they are for a session that is closing, which does not expire again', () => {
    const closing = Trackers.startClosing(one, 1n)
    expect(expired(closing, 1e9)).toEqual([])
    expect(Trackers.touch(closing, 1n, 1e8, TICK)).toBe(closing)
    expect(Trackers.startClosing(closing, 1n)).toBe(closing)
  })
})

describe('a search for sessions that have expired', () => {
  it('goes on where it was, and knows what has happened since it began', () => {
    let sessions: SessionTracker = SortedMaps.empty()
    for (let id = 1n; id <= 9n; id += 1n) sessions = Trackers.track(sessions, id, 4000, undefined, 0, TICK)
    const first = Trackers.nextExpired(sessions, SortedMaps.restOf(sessions), 6000)
    const [second = 0n, third = 0n, ...others] = expired(sessions, 6000).slice(1)
    const changed = Trackers.startClosing(Trackers.touch(sessions, second, 4000, TICK), third)
    const found: SessionId[] = []
    let next = Trackers.nextExpired(changed, first?.search, 6000)
    for (; next !== undefined; next = Trackers.nextExpired(changed, next.search, 6000)) found.push(next.id)
    expect(others).toHaveLength(6)
    expect(found).toEqual(others)
  })
})

describe('standing', () => {
  it('is valid through anybody until somebody owns the session, then through the owner only', () => {
    expect(Trackers.standingOf(SortedMaps.get(one, 1n), 3)).toBe('valid')
    const owned = Trackers.move(one, 1n, 3)
    expect(Trackers.standingOf(SortedMaps.get(owned, 1n), 3)).toBe('valid')
    expect(Trackers.standingOf(SortedMaps.get(owned, 1n), 2)).toBe('moved')
    expect(Trackers.standingOf(SortedMaps.get(Trackers.reattach(owned, 1n, 8000, 2, 10_000, TICK), 1n), 2)).toBe(
      'valid',
    )
  })

  it('is expired for closing and unknown sessions, which nobody can take over', () => {
    const closing = Trackers.startClosing(one, 1n)
    expect(Trackers.standingOf(SortedMaps.get(closing, 1n), 1)).toBe('expired')
    expect(Trackers.reattach(closing, 1n, 4000, 2, 10_000, TICK)).toBe(closing)
    expect(Trackers.reattach(one, 9n, 4000, 2, 10_000, TICK)).toBe(one)
    expect(Trackers.standingOf(SortedMaps.get(Trackers.forget(one, 1n), 1n), 1)).toBe('expired')
  })
})
