/** A background snapshot must not restore transactions that were discarded while it was being written (RECV-7). */
import { describe, expect, test } from 'vitest'
import * as Zxids from '../../../src/core/zxid.js'
import { committedAt, databaseAt, entries, open } from '../support/harness.js'
import { makeDisk } from '../../../simulation/host/system/disk.js'

const snapshot = Zxids.zxid(2, 7)

describe('a finished snapshot that has not been renamed yet', () => {
  test.each([
    ['truncation', () => ({ kind: 'Truncate', zxid: Zxids.zxid(1, 2) }) as const, undefined, ['1:1', '1:2']],
    ['installation', () => ({ kind: 'Snapshot', zxid: snapshot, entries: [] }) as const, databaseAt(snapshot), []],
  ])('is discarded by a concurrent %s', async (_, durable, database, names) => {
    const disk = makeDisk()
    const each = await open(disk)
    await each.append(entries(1, 1, 4))
    each.storage.saveSnapshot(Zxids.zxid(1, 4), databaseAt(Zxids.zxid(1, 4)))
    // The snapshot finishes during these writes, so its rename is queued after all of them.
    const epochs = Array.from({ length: 8 }, (_unused, index) =>
      each.persist({ kind: 'AcceptedEpoch', epoch: index + 1 }),
    )
    await Promise.all([...epochs, each.persist(durable(), database)])
    await each.storage.close()
    expect(disk.listing().join()).not.toContain('snapshot.100000004')
    expect((await open(disk)).names()).toEqual(names)
  })

  test('is published and used by recovery if the history is unchanged', async () => {
    const disk = makeDisk()
    const each = await open(disk)
    await each.append(entries(1, 1, 4))
    each.storage.saveSnapshot(Zxids.zxid(1, 4), databaseAt(Zxids.zxid(1, 4)))
    for (let epoch = 1; epoch <= 8; epoch += 1) await each.persist({ kind: 'AcceptedEpoch', epoch })
    await each.storage.close()
    expect(disk.listing().join()).toContain('snapshot.100000004')
    expect((await open(disk)).names()).toEqual([])
  })
})

describe('a skipped snapshot', () => {
  /** Returns the number of group commits for ten appends, of which the first `snapshots` each request a snapshot. */
  const groupsWith = async (snapshots: number): Promise<number> => {
    const each = await open(makeDisk())
    const appends = Array.from({ length: 10 }, (_, index) => {
      const zxid = Zxids.zxid(1, index + 1)
      const appended = each.append(entries(1, zxid.counter, zxid.counter))
      if (index < snapshots) each.storage.saveSnapshot(zxid, databaseAt(zxid))
      return appended
    })
    await Promise.all(appends)
    await each.storage.close()
    return each.storage.statistics.groupSizes.count
  }

  test('does not split a group commit', async () => {
    expect([await groupsWith(0), await groupsWith(1), await groupsWith(10)]).toEqual([1, 2, 2])
  })

  test('does not satisfy the need for a snapshot', async () => {
    const { storage, append } = await open(makeDisk())
    await append(entries(1, 1, 4))
    storage.saveSnapshot(Zxids.zxid(1, 2), databaseAt(Zxids.zxid(1, 2)))
    storage.snapshotter.isNeeded = true
    storage.saveSnapshot(Zxids.zxid(1, 4), databaseAt(Zxids.zxid(1, 4)))
    await storage.close()
    expect(storage.snapshotter.isNeeded).toBe(true)
  })
})

test.each([
  ['Periodic', false],
  ['ServiceEnd', true],
] as const)(
  'starts a needed snapshot only with a periodic record of the commit: %s',
  async (occasion, isStillNeeded) => {
    const { storage, append } = await open(makeDisk())
    await append(entries(1, 1, 2))
    storage.snapshotter.isNeeded = true
    storage.recordCommitted({ ...committedAt(Zxids.zxid(1, 2)), occasion })
    await storage.close()
    expect(storage.snapshotter.isNeeded).toBe(isStillNeeded)
  },
)
