/**
 * Tests that `prepare` and `apply` agree, and that replay over a fuzzy snapshot reaches the exact state (SM-1 … SM-4).
 * Lean proves the latter for a model of the tree. These tests run the real tree, with its sessions, indexes and totals.
 */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { takeFuzzySnapshot } from '../../simulation/checks/fuzzy-replay.js'
import { describeDifferences } from '../../simulation/world/differences.js'
import { isBefore, ZERO } from '../../src/core/zxid.js'
import { apply, applyToDraft } from '../../src/service/apply.js'
import { type Database, digestOf, draftOf, empty, finish } from '../../src/service/database.js'
import { parentOf } from '../../src/service/path.js'
import { find } from '../../src/service/tree.js'
import { sized } from '../support/campaign.js'
import { cover } from '../support/cover.js'
import { value } from '../support/decoded.js'
import type { Apply, Log, Part } from './fuzzy-snapshots.js'
import { allLogs, allSnapshots, applyCorrectly, logAfter, partsOf, skipping } from './fuzzy-snapshots.js'
import { commands, run, view } from './histories.js'
import { runDetails } from '../support/run-details.js'

type Replay = (snapshot: Database, log: Log) => Database

/** Replays as a learner does after SNAP. */
const oneByOne =
  (applyEntry: Apply): Replay =>
  (snapshot, { steps }) =>
    steps.reduce((database, { entry }) => applyEntry(database, entry), snapshot)

/** Replays as a server does at startup. */
const inOneDraft: Replay = (snapshot, { steps }) => {
  const draft = draftOf(snapshot)
  for (const { entry } of steps)
    applyToDraft(draft, { ...entry.transaction, zxid: entry.zxid }, entry.transaction.record)
  return finish(draft)
}

const endOf = ({ start, steps }: Log): Database => steps.at(-1)?.after ?? start

const differenceAfter = (replay: Replay, snapshot: Database, log: Log): string | undefined =>
  describeDifferences(view(endOf(log)), view(replay(snapshot, log)))

/** Returns every state from the start of the log to its end, including those inside a transaction. */
const momentsOf = (log: Log): readonly Database[] => [log.start, ...partsOf(log).map(({ after }) => after), endOf(log)]

const hasMixedMoments = (snapshot: Database, moments: readonly Database[]): boolean =>
  moments.every((moment) => digestOf(moment) !== digestOf(snapshot))

/** The theorem's assumption about each record that a leader prepares: `Fits` in Replay/Statement.lean. */
const fits = ({ entry, record, before: { tree } }: Part): boolean => {
  if ('version' in record) return find(tree, record.path) !== undefined
  const parent = find(tree, parentOf(record.path) ?? record.path)
  return parent !== undefined && !('parentCversion' in record && isBefore(entry.zxid, parent.stat.pzxid))
}

const BUGS = [
  ['a create whose znode exists', skipping('create', 'NODEEXISTS')],
  ['a delete whose znode is missing', skipping('delete', 'NONODE')],
] as const

describe('prepare', () => {
  it('agrees with apply on the database, the digest, the result and the changes', async () => {
    const classify = cover({ changesTheTree: 40, fails: 3 })
    const property = fc.property(commands(40), (history) => {
      let database = empty
      for (const { entry, prepared, after } of run(history)) {
        const { result, changes, database: next } = apply(database, entry)
        classify({ changesTheTree: next.tree !== database.tree, fails: prepared.record.type === 'error' })
        expect(describeDifferences(view(after), view(next))).toBeUndefined()
        expect([result, changes]).toEqual([prepared.applied.result, prepared.applied.changes])
        if (prepared.digest !== undefined) expect(digestOf(next)).toBe(prepared.digest)
        database = next
      }
    })
    await fc.assert(property, { numRuns: 20 })
  })

  it('logs only records that fit the tree, as the theorem assumes', async () => {
    const random = (await fc.sample(commands(40), { numRuns: 20 })).map((history) => logAfter(0, run(history)))
    const parts = [...allLogs(2), ...random].flatMap(partsOf)
    expect(parts.filter((part) => !fits(part)).map(({ record }) => record)).toEqual([])
    // The same records do not fit another tree, or with an older zxid.
    expect(parts.every((part) => fits({ ...part, before: empty }))).toBe(false)
    expect(parts.every((part) => fits({ ...part, entry: { ...part.entry, zxid: ZERO } }))).toBe(false)
  })
})

describe('replay of a random log', () => {
  /** The snapshot overlaps the last transactions, because later ones could hide a wrong result. */
  const scenarios = fc.record({
    history: commands(50),
    overlap: fc.integer({ min: 12, max: 24 }),
    /** The number of changes before each read. */
    pace: fc.noBias(fc.array(fc.constantFrom(0, 0, 1, 1, 2), { minLength: 16, maxLength: 16 })),
  })

  const forSnapshots = (check: (snapshot: Database, log: Log) => void) =>
    fc.property(scenarios, ({ history, overlap, pace }) => {
      const log = logAfter(Math.max(0, history.length - overlap), run(history))
      const moments = momentsOf(log)
      let [moment, reads] = [0, 0]
      const now = (): Database => moments[(moment += pace[reads++ % pace.length] ?? 0)] ?? endOf(log)
      check(value(takeFuzzySnapshot(log.start.lastProcessed, now)), log)
    })

  it('is exact over a fuzzy snapshot, and over the final state (SM-1, SM-2, SM-4)', async () => {
    const classify = cover({ hasMixedMoments: 50, deletes: 50, setsData: 50, setsAcl: 30, hasTransactionWithParts: 30 })
    const property = forSnapshots((snapshot, log) => {
      const parts = partsOf(log)
      const types = new Set(parts.map(({ record }) => record.type))
      classify({
        hasMixedMoments: hasMixedMoments(snapshot, momentsOf(log)),
        deletes: types.has('delete'),
        setsData: types.has('setData'),
        setsAcl: types.has('setACL'),
        hasTransactionWithParts: new Set(parts.map(({ entry }) => entry)).size < parts.length,
      })
      for (const replay of [oneByOne(applyCorrectly), inOneDraft])
        for (const start of [snapshot, endOf(log)]) expect(differenceAfter(replay, start, log)).toBeUndefined()
    })
    await fc.assert(property, { numRuns: sized(100, 5000) })
  })

  it.each(BUGS)('differs if an injected bug skips %s', async (_, bug) => {
    const property = forSnapshots((snapshot, log) =>
      expect(differenceAfter(oneByOne(bug), snapshot, log)).toBeUndefined(),
    )
    expect((await runDetails(property, { numRuns: 1000, endOnFailure: true })).failed).toBe(true)
  })
})

describe('replay of every short log', () => {
  it('is exact over every fuzzy snapshot (SM-2, SM-4)', { tags: 'gate' }, () => {
    const classify = cover({ hasMixedMoments: 50 })
    for (const log of allLogs(sized(3, 4))) {
      const moments = momentsOf(log)
      expect(partsOf(log).filter((part) => !fits(part))).toEqual([])
      const trace = partsOf(log).map(({ entry, record }) => `${entry.zxid.counter} ${record.type} ${record.path}`)
      for (const snapshot of allSnapshots(log)) {
        classify({ hasMixedMoments: hasMixedMoments(snapshot, moments) })
        expect(differenceAfter(inOneDraft, snapshot, log), trace.join(', ')).toBeUndefined()
      }
    }
  })

  it.each(BUGS)('differs if an injected bug skips %s', (_, bug) => {
    const isExact = (applyEntry: Apply): boolean =>
      [...allLogs(1)].every((log) =>
        allSnapshots(log).every((snapshot) => differenceAfter(oneByOne(applyEntry), snapshot, log) === undefined),
      )
    expect([applyCorrectly, bug].map(isExact)).toEqual([true, false])
  })
})
