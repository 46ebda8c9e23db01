// Tests the invariants that the simulator checks after every step. Each violation must name the correct clause.
import { describe, expect, it } from 'vitest'
import type { Durable } from '../../../../src/core/effect.js'
import { ZERO, zxid } from '../../../../src/core/zxid.js'
import type { Transaction } from '../../../../src/service/transaction.js'
import { database, entry } from '../../world/fixtures.js'
import { append, bench } from './bench.js'

const accepted = (epoch: number): Durable<Transaction> => ({ kind: 'AcceptedEpoch', epoch })
const current = (epoch: number): Durable<Transaction> => ({ kind: 'CurrentEpoch', epoch })

describe('the log checker', () => {
  it.each([
    ['H1', [append(entry(1, 1)), append(entry(1, 1))]],
    ['H3', [append(entry(1, 2))]],
    ['H3', [append(entry(1, 1)), append(entry(1, 3))]],
    ['H3', [append(entry(1, 1)), append(entry(2, 2))]],
  ] as const)('reports %s for a duplicate or skipped zxid', (clause, writes) => {
    const { store, found } = bench()
    for (const write of writes) store(write, 1)
    expect(found[0]).toBe(clause)
  })

  it('reports H2 for different transactions with the same zxid', () => {
    const { store, found, messages } = bench()
    store(append(entry(1, 1)), 1)
    store(append(entry(1, 1)), 2)
    expect(found).toEqual([])
    store(append(entry(1, 1, 5)), 3)
    expect(found).toEqual(['H2'])
    expect(messages[0]).toMatch(/timeMs: 0 .*server 1, 5 .*server 3/)
  })

  it('reports H4 for logs that share a zxid but differ before it', () => {
    const { store, found, messages } = bench()
    store(append(entry(1, 1), entry(1, 2), entry(2, 1)), 1)
    store(append(entry(1, 1), entry(2, 1)), 2)
    expect(found).toEqual(['H4'])
    expect(messages[0]).toMatch(/1:2 .*server 1, 1:1 .*server 2/)
  })

  it('reports the truncation of a committed entry', () => {
    const { store, checks, found } = bench()
    store(append(entry(1, 1), entry(1, 2)), 1, 2)
    checks.applied(1, database(1, 2))
    store({ kind: 'Truncate', zxid: zxid(1, 1) }, 2)
    expect(found).toEqual(['COMMITTED-DURABLE'])
  })

  it('reports a snapshot that discards committed entries, unless a quorum still has them', () => {
    const { store, checks, found } = bench()
    store(append(entry(1, 1), entry(1, 2)), 1, 2, 3)
    checks.applied(1, database(1, 2))
    store({ kind: 'Snapshot', zxid: zxid(1, 1), entries: [] }, 1)
    expect(found).toEqual([])
    store({ kind: 'Snapshot', zxid: zxid(1, 1), entries: [] }, 2)
    expect(found).toEqual(['COMMITTED-DURABLE'])
  })

  it.each([
    ['all committed entries', [entry(1, 2), entry(1, 3)], []],
    ['some committed entries', [entry(1, 2)], ['COMMITTED-DURABLE']],
    ['a later entry only', [entry(2, 1)], ['COMMITTED-DURABLE']],
  ])('treats entries written atomically with a snapshot as durable: %s', (_, entries, expected) => {
    const { store, checks, found } = bench()
    store(append(entry(1, 1), entry(1, 2), entry(1, 3)), 1, 2)
    checks.applied(1, database(1, 3))
    store({ kind: 'Snapshot', zxid: zxid(1, 1), entries }, 2)
    expect(found).toEqual(expected)
  })
})

describe('the epoch checker', () => {
  it('reports a decreasing acceptedEpoch and a currentEpoch above acceptedEpoch', () => {
    const { store, found } = bench()
    store(accepted(2), 1)
    store(accepted(1), 1)
    store(current(3), 2)
    expect(found).toEqual(['E2', 'E1'])
  })

  it('reports two leaders in one epoch and a leader without a quorum', () => {
    const { store, checks, found } = bench()
    store(accepted(1), 1, 2)
    store(current(1), 1, 2)
    checks.serving(1, { kind: 'Leader', epoch: 1 })
    expect(found).toEqual([])
    checks.serving(2, { kind: 'Leader', epoch: 1 })
    expect(found).toEqual(['LEADERSHIP'])
    store(accepted(2), 3)
    store(current(2), 3)
    checks.serving(3, { kind: 'Leader', epoch: 2 })
    expect(found).toEqual(['LEADERSHIP', 'Q1'])
  })
})

describe('the durability checker', () => {
  it('reports LEADERINFO or ACKEPOCH sent before acceptedEpoch is durable (RECV-1, RECV-2)', () => {
    const { store, checks, found } = bench()
    checks.sending(1, { type: 'LEADERINFO', epoch: 1 })
    checks.received(2, { type: 'LEADERINFO', epoch: 1 })
    checks.sending(2, { type: 'ACKEPOCH', currentEpoch: 0, lastZxid: ZERO })
    expect(found).toEqual(['RECV-1', 'RECV-2'])
    store(accepted(1), 1, 2)
    checks.sending(1, { type: 'LEADERINFO', epoch: 1 })
    checks.sending(2, { type: 'ACKEPOCH', currentEpoch: 0, lastZxid: ZERO })
    expect(found).toHaveLength(2)
  })

  it('reports a server that adopts an epoch or acknowledges NEWLEADER before its history is durable (RECV-3, RECV-4)', () => {
    const { store, checks, found } = bench()
    store(append(entry(1, 1)), 1)
    checks.sending(1, { type: 'NEWLEADER', epoch: 2 })
    checks.sending(2, { type: 'ACK', zxid: zxid(2, 0) })
    store(accepted(2), 2)
    store(current(2), 2)
    checks.sending(2, { type: 'ACK', zxid: zxid(2, 0) })
    expect(found).toEqual(['RECV-4', 'RECV-3', 'RECV-4'])
    store(append(entry(1, 1)), 2)
    checks.sending(2, { type: 'ACK', zxid: zxid(2, 0) })
    expect(found).toHaveLength(3)
  })

  it('reports a leader that serves before its epoch is durable (RECV-5) and a premature ACK (RECV-6)', () => {
    const { checks, found } = bench()
    checks.serving(1, { kind: 'Leader', epoch: 1 })
    expect(found).toEqual(['RECV-5', 'Q1'])
    checks.persisting(2, append(entry(1, 1)))
    checks.sending(2, { type: 'ACK', zxid: zxid(1, 1) })
    expect(found).toEqual(['RECV-5', 'Q1', 'RECV-6'])
  })
})

describe('the delivery checker', () => {
  it('reports Q2 for a commit that is not durable on a quorum', () => {
    const { store, checks, found } = bench()
    store(append(entry(1, 1)), 1)
    checks.applied(1, database(1, 1))
    expect(found).toEqual(['Q2'])
  })

  it('reports INTEGRITY for a transaction that no server has logged', () => {
    const { checks, found } = bench()
    checks.applied(1, database(1, 1))
    expect(found).toContain('INTEGRITY')
  })

  it('reports TOTAL-ORDER for diverging delivery sequences', () => {
    const { store, checks, found } = bench()
    store(append(entry(1, 1)), 1, 2)
    checks.applied(1, database(1, 1))
    store(append(entry(2, 1)), 3)
    checks.applied(3, database(2, 1))
    expect(found).toContain('TOTAL-ORDER')
  })

  it('reports PRIMARY-INTEGRITY for a leader that lacks a previously delivered transaction', () => {
    const { store, checks, found, disk } = bench()
    store(append(entry(1, 1)), 1, 2)
    for (const server of [1, 2]) checks.applied(server, database(1, 1))
    for (const server of [1, 2]) {
      disk(server).write({ kind: 'persist', token: 2, durable: { kind: 'Truncate', zxid: ZERO }, snapshot: undefined })
      disk(server).sync(2)
      checks.started(server, [ZERO], database(0, 0))
    }
    store(accepted(2), 1, 2)
    store(current(2), 1, 2)
    expect(found).toEqual([])
    checks.serving(2, { kind: 'Leader', epoch: 2 })
    expect(found).toEqual(['PRIMARY-INTEGRITY'])
  })

  it('reports PRIMARY-INTEGRITY if a server delivers a transaction that is missing from a later epoch', () => {
    const { store, checks, found } = bench()
    store(accepted(2), 2, 3)
    store(current(2), 2, 3)
    checks.serving(2, { kind: 'Leader', epoch: 2 })
    store(append(entry(1, 1)), 1, 3)
    checks.applied(1, database(1, 1))
    expect(found).toEqual(['PRIMARY-INTEGRITY'])
  })

  it('reports a server that serves an older state than it served before', () => {
    const { store, checks, found } = bench()
    store(accepted(1), 1, 2)
    store(current(1), 1, 2)
    store(append(entry(1, 1), entry(1, 2)), 1, 2)
    checks.serving(1, { kind: 'Follower', leader: 2, epoch: 1 })
    checks.applied(1, database(1, 2))
    checks.serving(1, { kind: 'NotServing' })
    checks.applied(1, database(0, 0))
    expect(found).toEqual([])
    checks.serving(1, { kind: 'Follower', leader: 2, epoch: 1 })
    checks.applied(1, database(1, 1))
    expect(found).toEqual(['SESS-3'])
    checks.applied(1, database(0, 0))
    expect(found).toContain('BCAST-6')
  })
})
