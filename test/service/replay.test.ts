/**
 * Tests that `prepare` and `apply` agree, and that replay over a fuzzy snapshot reaches the same state (SM-1 … SM-4).
 * As in Apache ZooKeeper, the snapshot reads znodes in pre-order while transactions are being applied.
 */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { takeFuzzySnapshot } from '../../simulation/checks/fuzzy-replay.js'
import { OPEN } from '../../src/service/acl.js'
import { apply, applyToDraft } from '../../src/service/apply.js'
import { digestOf, draftOf, empty, finish, withLastProcessed } from '../../src/service/database.js'
import { find } from '../../src/service/tree.js'
import { commands, run, view } from './histories.js'
import type { Entry } from '../../src/core/message.js'
import type { Database } from '../../src/service/database.js'
import type { Transaction } from '../../src/service/transaction.js'
import type { HistoryStep } from './histories.js'
import { value } from '../support/decoded.js'

type Apply = (database: Database, entry: Entry<Transaction>) => Database

const applyCorrectly: Apply = (database, entry) => apply(database, entry).database

const replay = (start: Database, steps: readonly HistoryStep[], applyEntry: Apply = applyCorrectly): Database =>
  steps.reduce((database, { entry }) => applyEntry(database, entry), start)

/** Returns the state after the first `count` transactions. */
const stateAfter = (steps: readonly HistoryStep[], count: number): Database => steps[count - 1]?.after ?? empty

/**
 * Takes a fuzzy snapshot. `label` is the number of transactions applied before the snapshot starts. `pace` gives the
 * number of transactions applied before each read.
 */
const fuzzySnapshot = (steps: readonly HistoryStep[], label: number, pace: readonly number[]): Database => {
  let done = label
  let visits = 0
  const now = (): Database => {
    const more = pace[visits++ % Math.max(1, pace.length)] ?? 0
    done = Math.min(steps.length, done + more)
    return stateAfter(steps, done)
  }
  return value(takeFuzzySnapshot(stateAfter(steps, label).lastProcessed, now))
}

const scenario = fc.record({
  history: commands(40),
  label: fc.nat(30),
  pace: fc.array(fc.nat(3), { maxLength: 12 }),
})

const recovers = (
  applyEntry: Apply,
  offset = 0,
): fc.IProperty<[typeof scenario extends fc.Arbitrary<infer S> ? S : never]> =>
  fc.property(scenario, ({ history, label, pace }) => {
    const steps = run(history)
    const from = Math.min(label, steps.length)
    const snapshot = fuzzySnapshot(steps, from, pace)
    expect(view(replay(snapshot, steps.slice(from + offset), applyEntry))).toEqual(
      view(stateAfter(steps, steps.length)),
    )
  })

describe('prepare and apply', () => {
  it('agree on database, digest, result, changes and session', () => {
    fc.assert(
      fc.property(commands(40), (history) => {
        let database = empty
        for (const { entry, prepared, after } of run(history)) {
          const applied = apply(database, entry)
          expect(view(applied.database)).toEqual(view(after))
          if (prepared !== undefined) {
            expect(applied.result).toEqual(prepared.applied.result)
            expect(applied.changes).toEqual(prepared.applied.changes)
            if (prepared.digest !== undefined) expect(digestOf(applied.database)).toBe(prepared.digest)
          }
          database = applied.database
        }
      }),
      { numRuns: 60 },
    )
  })

  it('keep running totals for the tree that match a full recount', () => {
    fc.assert(
      fc.property(commands(40), (history) => {
        const steps = run(history)
        const last = stateAfter(steps, steps.length)
        expect(view(fuzzySnapshot(steps, steps.length, []))).toEqual(view(last))
      }),
      { numRuns: 60 },
    )
  })
})

describe('replay', () => {
  it('changes nothing if the transactions are already applied (SM-1)', () => {
    fc.assert(
      fc.property(commands(30), fc.nat(30), (history, label) => {
        const steps = run(history)
        const from = Math.min(label, steps.length)
        const last = stateAfter(steps, steps.length)
        const labelled = withLastProcessed(last, stateAfter(steps, from).lastProcessed)
        expect(view(replay(labelled, steps.slice(from)))).toEqual(view(last))
      }),
      { numRuns: 80 },
    )
  })

  it('reaches the same final state when it starts from a fuzzy snapshot (SM-2, SM-4)', () => {
    fc.assert(recovers(applyCorrectly), { numRuns: 200 })
  })

  it('reaches the same final state when one draft takes all transactions, as at startup', () => {
    fc.assert(
      fc.property(scenario, ({ history, label, pace }) => {
        const steps = run(history)
        const from = Math.min(label, steps.length)
        const draft = draftOf(fuzzySnapshot(steps, from, pace))
        for (const { entry } of steps.slice(from))
          applyToDraft(draft, { ...entry.transaction, zxid: entry.zxid }, entry.transaction.record)
        expect(view(finish(draft))).toEqual(view(stateAfter(steps, steps.length)))
      }),
      { numRuns: 200 },
    )
  })

  it("diverges if an injected bug skips the parent's cversion update for a new znode", () => {
    const mutant: Apply = (database, { zxid, transaction }) => {
      const { record } = transaction
      const other = 'parentCversion' in record ? { ...record, parentCversion: 0 } : record
      return applyCorrectly(database, { zxid, transaction: { ...transaction, record: other } })
    }
    expect(fc.check(recovers(mutant), { numRuns: 200, seed: 1, endOnFailure: true }).failed).toBe(true)
  })

  it('diverges if an injected bug skips a transaction', () => {
    expect(fc.check(recovers(applyCorrectly, 1), { numRuns: 200, seed: 1, endOnFailure: true }).failed).toBe(true)
  })

  it("diverges if an injected bug skips the parent's cversion update for an existing znode", () => {
    const mutant: Apply = (database, entry) => {
      const { record } = entry.transaction
      const exists =
        (record.type === 'create' || record.type === 'create2') && find(database.tree, record.path) !== undefined
      return exists ? withLastProcessed(database, entry.zxid) : applyCorrectly(database, entry)
    }
    expect(fc.check(recovers(mutant), { numRuns: 1000, seed: 1, endOnFailure: true }).failed).toBe(true)
  })

  it("diverges if an injected bug skips the parent's pzxid update for a missing znode", () => {
    const mutant: Apply = (database, entry) => {
      const { record } = entry.transaction
      const isMissing = record.type === 'delete' && find(database.tree, record.path) === undefined
      return isMissing ? withLastProcessed(database, entry.zxid) : applyCorrectly(database, entry)
    }
    const create = { data: null, acl: OPEN, flags: 0 }
    const steps = run([
      { session: 1n, request: { op: 'create', path: '/a', ...create } },
      { session: 1n, request: { op: 'create', path: '/a/b', ...create } },
      { session: 1n, request: { op: 'delete', path: '/a/b', version: -1 } },
    ])
    // Vary when the deletion happens during the snapshot, so that the test does not depend on the order of children.
    const pace = fc.nat(15).map((at) => Array.from({ length: 16 }, (_, index) => (index === at ? 1 : 0)))
    const recoversThis = (applyEntry: Apply): fc.IProperty<[number[]]> =>
      fc.property(pace, (paces) => {
        const ended = replay(fuzzySnapshot(steps, 2, paces), steps.slice(2), applyEntry)
        expect(view(ended)).toEqual(view(stateAfter(steps, 3)))
      })
    expect(fc.check(recoversThis(applyCorrectly), { seed: 1, endOnFailure: true }).failed).toBe(false)
    expect(fc.check(recoversThis(mutant), { seed: 1, endOnFailure: true }).failed).toBe(true)
  })
})
