/** Recovery must replay a log of any length without a stack overflow, and must release committed records. */
import { describe, expect, test } from 'vitest'
import type { Entry } from '../../../src/core/message.js'
import * as Sequences from '../../../src/core/sequence.js'
import * as Zxids from '../../../src/core/zxid.js'
import * as Databases from '../../../src/service/database.js'
import type { Transaction } from '../../../src/service/transaction.js'
import type { ScannedRecord } from '../../../src/storage/log/log-reader.js'
import { makeReplayWindow } from '../../../src/storage/recovery/replay-window.js'
import { snapshotChunks } from '../../../src/storage/snapshots/snapshots.js'
import { treeAt, treeInSlices } from '../../../src/storage/recovery/verified-history.js'
import { view } from '../../service/histories.js'
import { hostLimits } from '../../support/limits.js'
import { decodeTransaction } from '../../../src/wire/transaction.js'
import { entries, entry, open } from '../support/harness.js'
import { makeDisk } from '../../../simulation/host/system/disk.js'
import { value } from '../../support/decoded.js'

/** Converts an entry to the form that the log reader returns. */
const scanned = ({ transaction, zxid }: Entry<Transaction>): ScannedRecord => ({
  zxid,
  offset: 0,
  end: transaction.bytes.length,
  payload: transaction.bytes,
  path: 'log',
})

const decode = ({ payload }: ScannedRecord): Entry<Transaction> => value(decodeTransaction(payload))

describe('the replay window', () => {
  test('keeps at most the configured number of committed records', () => {
    const window = makeReplayWindow(Databases.empty, Zxids.ZERO, decode, { records: 100, bytes: 1_000_000 })
    for (let epoch = 1; epoch <= 3000; epoch += 1) for (const each of entries(epoch, 1, 10)) window.add(scanned(each))
    const { applied, base, database, records: kept, largest } = window.end()
    expect(kept).toHaveLength(100)
    expect(largest).toBeLessThanOrEqual(210)
    expect(applied).toBe(29_900)
    expect(Zxids.show(base)).toBe('2990:10')
    expect(database.lastProcessed).toEqual(base)
  })

  test('enforces the byte limit', () => {
    const window = makeReplayWindow(Databases.empty, Zxids.ZERO, decode, { records: 1000, bytes: 10_000 })
    for (let epoch = 1; epoch <= 50; epoch += 1) window.add(scanned(entry(epoch, 1, 4000)))
    expect(window.end().records).toHaveLength(2)
  })

  test.each([
    [true, 2],
    [false, 50],
  ])('if deciding alone is %s, keeps %i large records without a recorded commit', (decidesAlone, kept) => {
    const limits = { records: 1, bytes: 10_000 }
    const window = makeReplayWindow(Databases.empty, Zxids.ZERO, decode, limits, Zxids.ZERO, decidesAlone)
    for (let counter = 1; counter <= 50; counter += 1) window.add(scanned(entry(1, counter, 4000)))
    expect(window.end().records).toHaveLength(kept)
  })

  test('releases applied records when they reach the byte limit', () => {
    const window = makeReplayWindow(Databases.empty, Zxids.ZERO, decode, { records: 10_000, bytes: 100_000 })
    for (let epoch = 1; epoch <= 200; epoch += 1) window.add(scanned(entry(epoch, 1, 10_000)))
    expect(window.end().largest).toBeLessThanOrEqual(25)
  })

  test('keeps all records of the last epoch, which may be uncommitted', () => {
    const window = makeReplayWindow(Databases.empty, Zxids.ZERO, decode, { records: 10, bytes: 1_000_000 })
    for (const each of [...entries(1, 1, 50), ...entries(2, 1, 50)]) window.add(scanned(each))
    expect(window.end().records.map(({ zxid }) => zxid.epoch)).toEqual(Array.from({ length: 50 }, () => 2))
  })

  test('applies records of the last epoch up to the committed zxid', () => {
    const window = makeReplayWindow(
      Databases.empty,
      Zxids.ZERO,
      decode,
      { records: 10, bytes: 1_000_000 },
      Zxids.zxid(1, 30),
    )
    for (const each of entries(1, 1, 50)) window.add(scanned(each))
    const { applied, base, records: kept } = window.end()
    expect([applied, Zxids.show(base), kept.length]).toEqual([30, '1:30', 20])
  })

  test('is used at startup, and new records can be appended afterwards', async () => {
    const disk = makeDisk()
    const each = await open(disk)
    await each.append([...entries(1, 1, 30), ...entries(2, 1, 3)])
    await each.storage.close()
    const again = await open(disk.nextProcess(), {}, { replayRecords: 5 })
    expect(again.names()).toEqual(['1:29', '1:30', '2:1', '2:2', '2:3'])
    expect(again.recovered).toMatchObject({ applied: 28, durable: { base: Zxids.zxid(1, 28) } })
    await again.append([entry(2, 4)])
  })

  const few = { replayRecords: 5 }

  test('uses the recorded committed zxid, which a truncation keeps', async () => {
    const disk = makeDisk()
    const each = await open(disk)
    await each.append(entries(1, 1, 40))
    each.storage.noteCommitted(Zxids.zxid(1, 30))
    await each.append([entry(1, 41)])
    await each.storage.close()
    const again = await open(disk.nextProcess(), {}, few)
    expect(again.recovered).toMatchObject({ applied: 30, durable: { base: Zxids.zxid(1, 30) } })
    await again.persist({ kind: 'Truncate', zxid: Zxids.zxid(1, 35) })
    await again.storage.close()
    const third = await open(disk.nextProcess(), {}, few)
    expect(third.recovered).toMatchObject({ applied: 30, durable: { base: Zxids.zxid(1, 30) } })
    expect(third.names()).toHaveLength(5)
  })

  test('treats the whole log of a server that runs alone as committed only if it is imported', async () => {
    const disk = makeDisk()
    const each = await open(disk)
    await each.append(entries(1, 1, 40))
    await each.storage.close()
    const options = { decidesAlone: true }
    const own = await open(disk.nextProcess(), options, few)
    expect(own.recovered.applied).toBe(0)
    await own.storage.close()
    const unmarked = Array.from(snapshotChunks(Zxids.ZERO, Databases.empty, false), (chunk) => chunk.slice())
    disk.put('/data/version-2/snapshot.0', Buffer.concat(unmarked))
    const again = await open(disk.nextProcess(), options, few)
    expect(again.recovered).toMatchObject({ applied: 35, durable: { base: Zxids.zxid(1, 35) } })
  })

  test('handles millions of records without a stack overflow', { tags: 'gate' }, () => {
    const all = Sequences.fromArray(Array.from({ length: 4_200_000 }, (_, index) => index))
    expect(Sequences.toArray(all)).toHaveLength(4_200_000)
    expect(Sequences.slice(all, 1_000_000, 4_000_000)[2_999_999]).toBe(3_999_999)
  })
})

test.each([1, 300])('applies a tail in slices of %i bytes, between which other work runs', async (sliceBytes) => {
  const [history, last] = [{ database: Databases.empty, entries: entries(1, 1, 23) }, Zxids.zxid(1, 22)]
  const applying = treeInSlices(history, last, { ...hostLimits, sliceBytes })
  expect(await Promise.race([applying, new Promise((resolve) => setImmediate(resolve, 'other'))])).toBe('other')
  expect(view(await applying)).toEqual(view(treeAt(history, last)))
})
