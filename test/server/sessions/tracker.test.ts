/** Tests how the session tracker handles deadline buckets, session owners and closing sessions. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import * as SortedMaps from '../../../src/collections/sorted-map.js'
import type { SessionId } from '../../../src/service/session.js'
import type { SessionTracker, TrackedSession } from '../../../src/server/sessions/tracker.js'
import * as Trackers from '../../../src/server/sessions/tracker.js'

const TICK = 2000
const one = Trackers.track(SortedMaps.empty(), 1n, 4000, undefined, 10_000, TICK)

const isDueAt = (nowMs: number) => (session: TrackedSession) => session.deadlineMs <= nowMs

/** Returns all sessions that one expiry scan finds. */
const expired = (sessions: SessionTracker, nowMs: number): readonly SessionId[] => {
  const ids: SessionId[] = []
  let next = Trackers.nextExpired(sessions, SortedMaps.restOf(sessions), isDueAt(nowMs))
  for (; next !== undefined; next = Trackers.nextExpired(sessions, next.search, isDueAt(nowMs))) ids.push(next.id)
  return ids
}

describe('deadlines', () => {
  it('fall on a tick boundary, at most one tick after the timeout', async () => {
    await fc.assert(
      fc.property(fc.nat(1e9), fc.nat(1e6), fc.integer({ min: 1, max: 10_000 }), (nowMs, timeoutMs, tickMs) => {
        const deadlineMs = Trackers.deadlineOf(nowMs, timeoutMs, tickMs)
        expect(deadlineMs % tickMs).toBe(0)
        expect(deadlineMs - nowMs).toBeGreaterThan(timeoutMs)
        expect(deadlineMs - nowMs).toBeLessThanOrEqual(timeoutMs + tickMs)
      }),
    )
  })

  it('must have passed before a session expires', () => {
    expect(expired(one, 15_999)).toEqual([])
    expect(expired(one, 16_000)).toEqual([1n])
  })

  it('change only if activity moves the session into a later expiry bucket', () => {
    expect(Trackers.touch(one, 1n, 11_999, TICK)).toBe(one)
    expect(expired(Trackers.touch(one, 1n, 12_000, TICK), 16_000)).toEqual([])
    expect(Trackers.touch(one, 2n, 12_000, TICK)).toBe(one)
  })

  it('neither change nor expire while a session is closing', () => {
    const closing = Trackers.startClosing(one, 1n)
    expect(expired(closing, 1e9)).toEqual([])
    expect(Trackers.touch(closing, 1n, 1e8, TICK)).toBe(closing)
    expect(Trackers.startClosing(closing, 1n)).toBe(closing)
  })
})

describe('nextExpired', () => {
  it('resumes a scan, and skips sessions that were extended or closed meanwhile', () => {
    let sessions: SessionTracker = SortedMaps.empty()
    for (let id = 1n; id <= 9n; id += 1n) sessions = Trackers.track(sessions, id, 4000, undefined, 0, TICK)
    const first = Trackers.nextExpired(sessions, SortedMaps.restOf(sessions), isDueAt(6000))
    const [second = 0n, third = 0n, ...others] = expired(sessions, 6000).slice(1)
    const changed = Trackers.startClosing(Trackers.touch(sessions, second, 4000, TICK), third)
    const found: SessionId[] = []
    let next = Trackers.nextExpired(changed, first?.search, isDueAt(6000))
    for (; next !== undefined; next = Trackers.nextExpired(changed, next.search, isDueAt(6000))) found.push(next.id)
    expect(others).toHaveLength(6)
    expect(found).toEqual(others)
  })
})

describe('session status', () => {
  it('any server may use a session until one server owns it, and then only the owner may', () => {
    expect(Trackers.statusOf(SortedMaps.get(one, 1n), 3)).toBe('valid')
    const owned = Trackers.move(one, 1n, 3)
    expect(Trackers.statusOf(SortedMaps.get(owned, 1n), 3)).toBe('valid')
    expect(Trackers.statusOf(SortedMaps.get(owned, 1n), 2)).toBe('moved')
    expect(Trackers.statusOf(SortedMaps.get(Trackers.reattach(owned, 1n, 8000, 2, 10_000, TICK), 1n), 2)).toBe('valid')
  })

  it('closing and unknown sessions count as expired and cannot be resumed', () => {
    const closing = Trackers.startClosing(one, 1n)
    expect(Trackers.statusOf(SortedMaps.get(closing, 1n), 1)).toBe('expired')
    expect(Trackers.reattach(closing, 1n, 4000, 2, 10_000, TICK)).toBe(closing)
    expect(Trackers.reattach(one, 9n, 4000, 2, 10_000, TICK)).toBe(one)
    expect(Trackers.statusOf(SortedMaps.get(Trackers.forget(one, 1n), 1n), 1)).toBe('expired')
  })
})

it.each([
  [3000, 20_000, 20_000],
  [60_000, 30_000, 36_000],
  [0, 0, 16_000],
])('postpones a deadline of 16 s by %i ms at the time %i to %i, within one timeout', (byMs, nowMs, deadlineMs) => {
  expect(SortedMaps.get(Trackers.postpone(one, byMs, nowMs, TICK), 1n)).toEqual({
    ...SortedMaps.get(one, 1n),
    deadlineMs,
  })
})
