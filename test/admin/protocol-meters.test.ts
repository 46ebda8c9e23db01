// Tests the election, downtime and proposal metrics.
import { expect, it } from 'vitest'
import type { Entry } from '../../src/core/message.js'
import { zxid } from '../../src/core/zxid.js'
import type { Zxid } from '../../src/core/zxid.js'
import type { ServerEvent } from '../../src/server/event.js'
import type { Server } from '../../src/server/server.js'
import type { Transaction } from '../../src/service/transaction.js'
import { ProtocolMeters } from '../../src/admin/protocol-meters.js'

const TICK: ServerEvent = { kind: 'Continued' }

const setup = () => {
  let nowMs = 1000
  const meters = new ProtocolMeters(() => nowMs)
  const lease: { renewedAtMs: number; endedAtMs?: number | undefined } = { renewedAtMs: 0 }
  return {
    meters,
    lease,
    /** Simulates a step, with only the server fields that the meters read. */
    at: (ms: number, role: string, service: Server['service'], lastProcessed: Zxid, event: ServerEvent = TICK) => {
      nowMs = ms
      meters.stepped(event, { lastProcessed, lease, service, peer: { role: { kind: role } } } as unknown as Server)
    },
    /** Simulates a write to the log, with only the fields of an entry that the meters read. */
    appends: (ms: number, ...entries: readonly (readonly [counter: number, bytes: number])[]) => {
      nowMs = ms
      const made = entries.map(([counter, bytes]) => ({
        zxid: zxid(1, counter),
        transaction: { bytes: new Uint8Array(bytes) },
      }))
      meters.persists({ kind: 'Append', entries: made as unknown as readonly Entry<Transaction>[] })
    },
  }
}

const IDLE = { kind: 'NotServing' } as const
const LEADER = { kind: 'Leader', epoch: 1 } as const
const FOLLOWER = { kind: 'Follower', leader: 2, epoch: 2 } as const

it('measures election time and downtime, both at startup and after leadership is lost', () => {
  const { meters, at } = setup()
  at(1010, 'Looking', IDLE, zxid(0, 0))
  at(1200, 'Leading', IDLE, zxid(0, 0))
  at(1300, 'Leading', LEADER, zxid(1, 0))
  expect(meters).toMatchObject({ elections: 1, leadingSinceMs: 1300 })
  at(2000, 'Looking', IDLE, zxid(1, 0))
  expect(meters.leadingSinceMs).toBeUndefined()
  at(2500, 'Following', IDLE, zxid(1, 0))
  at(2600, 'Following', FOLLOWER, zxid(2, 0))
  expect(meters.elections).toBe(2)
  expect(meters.electionTimes).toMatchObject({ count: 2, min: 190, max: 500 })
  expect(meters.unavailableTimes).toMatchObject({ count: 2, min: 300, max: 600 })
  expect(meters.leaderUnavailableTimes).toMatchObject({ count: 1, max: 300 })
})

it('counts an outage from the last renewal of the lease, with or without an election', () => {
  const { meters, at, lease } = setup()
  const step = (ms: number, service: Server['service'], renewedAtMs: number, endedAtMs?: number): void => {
    Object.assign(lease, { renewedAtMs, endedAtMs })
    at(ms, 'Following', service, zxid(1, 0))
  }
  step(1300, LEADER, 1200)
  step(5000, LEADER, 4900)
  // The leader loses its lease, and regains it.
  step(15_000, LEADER, 4900, 15_000)
  expect(meters.outageSinceMs).toBe(4900)
  step(16_000, LEADER, 15_900)
  expect(meters.outageSinceMs).toBeUndefined()
  step(20_000, LEADER, 19_900)
  // It is paused for a minute, and then needs only 200 ms to find the new leader.
  step(80_000, IDLE, 0, 80_000)
  expect(meters.outageSinceMs).toBe(19_900)
  step(80_200, FOLLOWER, 80_100)
  expect(meters.recentPeriods).toEqual([
    { service: FOLLOWER, sinceMs: 80_200, downtimeMs: 60_300 },
    { service: LEADER, sinceMs: 16_000, downtimeMs: 11_100 },
    { service: LEADER, sinceMs: 1300, downtimeMs: undefined },
  ])
})

it('counts and times proposals while the server leads', () => {
  const { meters, at, appends } = setup()
  appends(1000, [7, 70])
  at(1100, 'Leading', LEADER, zxid(1, 0))
  appends(1200, [1, 10], [2, 20])
  appends(1250, [3, 30])
  at(1300, 'Leading', LEADER, zxid(1, 1))
  expect(meters.commitTimes.count).toBe(0)
  at(1350, 'Leading', LEADER, zxid(1, 3))
  expect(meters.proposalSizes).toMatchObject({ count: 3, min: 10, max: 30, last: 30 })
  expect(meters.commitTimes).toMatchObject({ count: 1, last: 150 })
  expect(meters.committedAsLeader).toBe(3)
  meters.sends({ type: 'DIFF', zxid: zxid(1, 0) })
  meters.sends({ type: 'UPTODATE' })
  expect(meters).toMatchObject({ diffs: 1, snapshots: 0 })
  meters.reset()
  expect(meters).toMatchObject({ diffs: 0, committedAsLeader: 0, leadingSinceMs: 1100 })
  expect(meters.proposalSizes.count).toBe(0)
})

it('counts packets received from the leader', () => {
  const { meters, at } = setup()
  const packet = { type: 'COMMIT', zxid: zxid(2, 1) } as const
  at(1000, 'Following', FOLLOWER, zxid(2, 0), { kind: 'Received', from: 2, side: 'leader', packet })
  for (const other of [{ type: 'UPTODATE' }, { type: 'REVALIDATE', sessionId: 1n, timeoutMs: 1 }] as const)
    at(1000, 'Following', FOLLOWER, zxid(2, 1), { kind: 'Received', from: 2, side: 'leader', packet: other })
  expect(meters.received).toEqual({ PROPOSAL: 0, COMMIT: 1, REVALIDATE: 1 })
  expect(meters.committedAsLeader).toBe(0)
})
