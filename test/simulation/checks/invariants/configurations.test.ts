// The checkers derive each server's voters from the transactions in its history.
import { describe, expect, it } from 'vitest'
import { ZERO, zxid } from '../../../../src/core/zxid.js'
import { configuration, entry, reconfiguration } from '../../world/fixtures.js'
import type { Bench } from './bench.js'
import { append, bench } from './bench.js'

const VOTERS = [1, 2, 3] as const

const first = configuration(zxid(1, 1), VOTERS)
const grown = configuration(zxid(1, 2), [...VOTERS, 4])
const growth = append(reconfiguration(1, 2, [...VOTERS, 4]))

/** Establishes server 1 as the leader of an epoch that the given servers have adopted. */
const establish = ({ store, checks }: Bench, epoch: number, ...servers: readonly number[]): void => {
  store({ kind: 'AcceptedEpoch', epoch }, ...servers)
  store({ kind: 'CurrentEpoch', epoch }, ...servers)
  checks.serving(1, { kind: 'Leader', epoch })
}

/** Returns an ensemble whose first entry is committed. Joiner 4 is synchronized, and joiner 5 is not. */
const founded = (): Bench => {
  const made = bench({ isReconfigurable: true })
  establish(made, 1, ...VOTERS, 4)
  made.store(append(reconfiguration(1, 1, VOTERS)), ...VOTERS, 4)
  made.checks.sending(1, { type: 'COMMIT', zxid: first.version })
  return made
}

describe('a proposal', () => {
  it.each([
    ['an ordinary transaction', entry(1, 1)],
    ['the voters of a joiner', reconfiguration(1, 1, [...VOTERS, 4])],
  ])('violates RECFG-9 if it begins the history with %s', (_, proposed) => {
    const { store, found } = bench({ isReconfigurable: true })
    store(append(proposed), 1)
    expect(found).toEqual(['RECFG-9'])
  })

  it.each([
    [[1, 2], []],
    [[1, 2, 3, 4], []],
    [[1, 2, 4], ['RECFG-1']],
    [[1, 2, 3, 5], ['RECFG-2']],
  ])('of the voters %j violates %j', (voters, clauses) => {
    const { store, found } = founded()
    store(append(reconfiguration(1, 2, voters)), 1)
    expect(found).toEqual(clauses)
  })
})

describe('a server that has logged a pending change', () => {
  it.each([
    ['uses it', [], first, grown],
    ['ignores it', ['RECFG-3'], first, first],
    ['uses its zoo.cfg', ['RECFG-3'], first, { ...grown, version: ZERO }],
    ['reads other voters from it', ['RECFG-3'], first, configuration(grown.version, [1, 2])],
    ['treats it as committed', ['RECFG-5'], grown, grown],
  ])('and %s violates %j', (_, clauses, committed, lastSeen) => {
    const { store, checks, found } = founded()
    store(growth, 2)
    checks.configured(2, { committed, lastSeen })
    expect(found).toEqual(clauses)
  })

  it('must drop it when it truncates the entry', () => {
    const { store, checks, found } = founded()
    store(growth, 2)
    checks.configured(2, { committed: first, lastSeen: grown })
    store({ kind: 'Truncate', zxid: first.version }, 2)
    checks.configured(2, { committed: first, lastSeen: grown })
    expect(found).toEqual(['RECFG-3'])
  })
})

describe('a quorum of the new voters', () => {
  it.each([
    [[1, 2], ['Q2']],
    [[1, 2, 4], []],
  ])('must commit a change, so %j violates %j', (holders, clauses) => {
    const { store, checks, found } = founded()
    store(growth, ...holders)
    checks.sending(1, { type: 'COMMIT', zxid: grown.version })
    expect(found).toEqual(clauses)
  })

  it.each([
    [[1, 2], ['Q1']],
    [[1, 2, 4], []],
  ])('must establish a leader that has logged a change, so %j violates %j', (adopters, clauses) => {
    const made = founded()
    made.store(growth, ...adopters)
    establish(made, 2, ...adopters)
    expect(made.found).toEqual(clauses)
  })

  it('must keep a committed change', () => {
    const { store, checks, found } = founded()
    store(growth, 1, 2, 4)
    checks.sending(1, { type: 'COMMIT', zxid: grown.version })
    store({ kind: 'Truncate', zxid: first.version }, 4)
    expect(found).toEqual(['COMMITTED-DURABLE'])
  })
})

it('lets a leader commit its own removal, but nothing after it (RECFG-5)', () => {
  const { store, checks, found } = founded()
  store(append(reconfiguration(1, 2, [2, 3]), entry(1, 3)), ...VOTERS)
  checks.sending(1, { type: 'COMMIT', zxid: zxid(1, 2) })
  expect(found).toEqual([])
  checks.sending(1, { type: 'COMMIT', zxid: zxid(1, 3) })
  expect(found).toEqual(['RECFG-5'])
})
