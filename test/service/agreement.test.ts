/**
 * Tests that a leader, a follower and a restarted server reach the same state. Some of the leader's proposals are
 * truncated, and restarts use both exact and fuzzy snapshots. One parent has enough children for in-place updates.
 */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { MAX_COUNTER, MAX_EPOCH, zxid } from '../../src/core/zxid.js'
import { OPEN, READ_ONLY } from '../../src/service/acl.js'
import { apply, applyRecord } from '../../src/service/apply.js'
import { empty, withLastProcessed } from '../../src/service/database.js'
import { prepare } from '../../src/service/prepare.js'
import { databaseFold } from '../../src/service/snapshot.js'
import { makeReplayWindow } from '../../src/storage/recovery/replay-window.js'
import { snapshotChunks } from '../../src/storage/snapshots/snapshots.js'
import { SnapshotFileDecoder } from '../../src/wire/snapshot-file.js'
import { decodeTransaction, encodeTransaction } from '../../src/wire/transaction.js'
import { commands, contextAt, run, view } from './histories.js'
import type { Entry } from '../../src/core/message.js'
import type { Database } from '../../src/service/database.js'
import type { MultiOperation, WriteRequest } from '../../src/service/request.js'
import type { Transaction } from '../../src/service/transaction.js'
import { value } from '../support/decoded.js'
import { cover } from '../support/cover.js'
import { runDetails } from '../support/run-details.js'

/** Uses zxids whose epoch and counter reach or exceed the signed 32-bit limit. */
const FIRST_COUNTER = MAX_COUNTER - 1000

const START: Database = ((): Database => {
  const create = (path: string) => ({
    session: 1n,
    request: { op: 'create', path, data: new Uint8Array(2), acl: OPEN, flags: 0 } as const,
  })
  const paths = ['/w', ...Array.from({ length: 1030 }, (_, index) => `/w/${index}`)]
  const filled = run(paths.map(create)).at(-1)?.after ?? empty
  return withLastProcessed(filled, zxid(MAX_EPOCH, FIRST_COUNTER))
})()

interface Write {
  readonly request: WriteRequest
  readonly session: bigint
  readonly timeMs: number
  /** Whether the write is proposed but never committed. */
  readonly isLost: boolean
}

const name = fc.oneof(
  fc.integer({ min: 1000, max: 1060 }).map(String),
  fc.constantFrom('__proto__', 'constructor', 'é', '中', 'a'.repeat(128), 'a'.repeat(129)),
)
const path = fc.oneof(
  { weight: 6, arbitrary: name.map((each) => `/w/${each}`) },
  { weight: 1, arbitrary: fc.tuple(name, name).map(([above, below]) => `/w/${above}/${below}`) },
  { weight: 1, arbitrary: name.map((each) => `/${each}`) },
)
const data = fc.constantFrom(null, 0, 1, 3, 1023, 1024, 1025, 5000).map((size) => size && new Uint8Array(size).fill(7))
const node = {
  path,
  data: data.map((each) => (each === 0 ? new Uint8Array(0) : each)),
  acl: fc.constantFrom(OPEN, OPEN, READ_ONLY),
}

const creation: fc.Arbitrary<MultiOperation> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({ op: fc.constant('create' as const), ...node, flags: fc.constantFrom(0, 0, 0, 1, 2) }),
  },
  { weight: 1, arbitrary: fc.record({ op: fc.constant('createContainer' as const), ...node, flags: fc.constant(4) }) },
)
const change: fc.Arbitrary<MultiOperation> = fc.oneof(
  creation,
  fc.record({ op: fc.constant('delete' as const), path, version: fc.constant(-1) }),
  fc.record({ op: fc.constant('setData' as const), path, data: node.data, version: fc.constant(-1) }),
)
const several = fc.record({ op: fc.constant('multi' as const), operations: fc.array(change, { maxLength: 4 }) })

const writes = (request: fc.Arbitrary<WriteRequest>): fc.Arbitrary<readonly Write[]> =>
  fc.array(
    fc.record({
      request,
      session: fc.constantFrom(1n, -5n, 0x10000106d0f0000n),
      timeMs: fc.constantFrom(-1, 0, 2 ** 32, 1_795_490_070_000, -5_000_000_000, Number.MAX_SAFE_INTEGER),
      isLost: fc.integer({ min: 0, max: 9 }).map((number) => number === 0),
    }),
    { minLength: 1, maxLength: 40 },
  )

const isWrite = (operation: MultiOperation): operation is Exclude<MultiOperation, { readonly op: 'check' }> =>
  operation.op !== 'check'

/** Histories that contain only creates keep the log replay on its fast path. */
const histories = fc.oneof(
  writes(creation.filter(isWrite)),
  writes(fc.oneof({ weight: 5, arbitrary: change.filter(isWrite) }, { weight: 1, arbitrary: several })),
)

interface Step {
  readonly entry: Entry<Transaction>
  readonly after: Database
}

const decode = (bytes: Uint8Array): Entry<Transaction> => value(decodeTransaction(bytes))

/**
 * Returns the leader's committed transactions and states. A lost proposal sees the effects of the lost proposals just
 * before it. A committed proposal sees only the committed state.
 */
const runLeader = (all: readonly Write[]): readonly Step[] => {
  const steps: Step[] = []
  let committed = START
  let ahead = START
  for (const { isLost, request, session, timeMs } of all) {
    const next = zxid(MAX_EPOCH, committed.lastProcessed.counter + 1)
    const { applied, digest, record } = prepare(
      isLost ? ahead : committed,
      { ...contextAt(1, session), timeMs, zxid: next },
      request,
    )
    ahead = applied.database
    if (isLost) continue
    committed = ahead
    const bytes = encodeTransaction(next, { sessionId: session, cxid: 1, timeMs, record, digest })
    steps.push({ entry: decode(bytes), after: committed })
  }
  return steps
}

const runFollower = (from: Database, steps: readonly Step[]): Database =>
  steps.reduce((database, { entry }) => apply(database, entry).database, from)

/**
 * Writes and reloads a snapshot. `label` is the snapshot's zxid. A value below the database's last zxid simulates a
 * fuzzy snapshot.
 */
const reloadSnapshot = (database: Database, label = database.lastProcessed): Database => {
  const decoder = new SnapshotFileDecoder(databaseFold, 1 << 20)
  for (const chunk of snapshotChunks(label, database)) decoder.feed(chunk.slice())
  return value(decoder.finish(label)).database
}

const restart = (snapshot: Database, steps: readonly Step[], kept: number): Database => {
  const limits = { records: kept, bytes: 1 << 30 }
  const all = zxid(MAX_EPOCH, MAX_COUNTER)
  const window = makeReplayWindow(snapshot, snapshot.lastProcessed, ({ payload }) => decode(payload), limits, all)
  for (const { entry } of steps)
    window.add({ zxid: entry.zxid, offset: 0, end: 0, path: 'log', payload: entry.transaction.bytes })
  const { database, records } = window.end()
  return records.reduce((state, { payload }) => apply(state, decode(payload)).database, database)
}

const agrees = (skipped: number, classify?: (situations: { readonly hasRepeatedAndNewEntries: boolean }) => void) =>
  fc.property(histories, fc.nat(40), fc.nat(20), fc.nat(5), (all, point, earlier, kept) => {
    const steps = runLeader(all)
    const last = steps.at(-1)?.after ?? START
    const end = point % (steps.length + 1)
    const label = Math.max(0, end - earlier)
    const [atEnd, atLabel] = [end, label].map((count) => steps[count - 1]?.after ?? START)
    classify?.({ hasRepeatedAndNewEntries: label < end && end < steps.length })
    const expected = view(last)
    expect(view(runFollower(START, steps))).toEqual(expected)
    expect(view(restart(reloadSnapshot(atEnd ?? START), steps.slice(end + skipped), kept))).toEqual(expected)
    const fuzzy = reloadSnapshot(atEnd ?? START, atLabel?.lastProcessed)
    expect(view(restart(fuzzy, steps.slice(label), kept))).toEqual(expected)
  })

describe('replicas', () => {
  it('reach the same state by leading, following or restarting', async () => {
    await fc.assert(agrees(0, cover({ hasRepeatedAndNewEntries: 35 })), { numRuns: 20 })
  })

  it('diverge if an injected bug skips a transaction during log replay', async () => {
    expect((await runDetails(agrees(1), { numRuns: 25, seed: 1, endOnFailure: true })).failed).toBe(true)
  })
})

describe('a multi that the leader has prepared', () => {
  it("has the state, results and changes that a follower gets, and leaves the leader's earlier state intact", async () => {
    const classify = cover({ hasLongMulti: 30, hasLateFailure: 10 })
    const property = fc.property(commands(40), (all) => {
      const steps = run(all)
      let follower = empty
      for (const { entry, prepared } of steps) {
        const applied = apply(follower, decode(encodeTransaction(entry.zxid, entry.transaction)))
        follower = applied.database
        expect({ ...prepared.applied, database: view(prepared.applied.database) }).toEqual({
          ...applied,
          database: view(follower),
        })
      }
      const multis = steps.flatMap(({ prepared: { record } }) => (record.type === 'multi' ? [record.records] : []))
      const firstErrors = multis.map((records) => records.findIndex(({ type }) => type === 'error'))
      classify({
        hasLongMulti: multis.some(({ length }, index) => length > 1 && firstErrors[index] === -1),
        hasLateFailure: firstErrors.some((index) => index > 0),
      })
    })
    await fc.assert(property, { numRuns: 40 })
  })

  it('is applied once', () => {
    let reads = 0
    // Only applying a record reads the time.
    const context = {
      ...contextAt(1, 1n),
      get timeMs() {
        return ++reads
      },
    }
    const operations = ['/a', '/b'].map((path) => ({ op: 'create', path, data: null, acl: OPEN, flags: 0 }) as const)
    const { record } = prepare(empty, context, { op: 'multi', operations })
    expect(reads).toBe(2)
    applyRecord(empty, context, record)
    expect(reads).toBe(4)
  })
})
