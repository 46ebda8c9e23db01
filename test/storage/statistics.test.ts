/** Tests the sizes and counts that storage reports. Appends wait while it measures its files, so that must be cheap. */
import { expect, test } from 'vitest'
import { makeDisk } from '../../simulation/host/system/disk.js'
import * as Zxids from '../../src/core/zxid.js'
import { at, entries, open, saveSnapshot } from './support/harness.js'

test('measures the files after a snapshot without opening the old ones', async () => {
  const disk = makeDisk()
  const opened = await open(disk)
  const { append, storage } = opened
  await append(entries(1, 1, 2))
  disk.refuse('open', '/snapshot.', 'EIO')
  await saveSnapshot(opened, Zxids.zxid(1, 2))
  await storage.close()
  const snapshots = disk.paths().filter((path) => path.includes('/snapshot.'))
  expect(snapshots).toHaveLength(2)
  expect(storage.statistics.dataBytes).toBe(snapshots.reduce((sum, path) => sum + disk.read(path).length, 0))
})

test.each([0, 8])('follows the size of the log with a preallocation of %i KiB', async (preAllocSizeKiB) => {
  const disk = makeDisk()
  const size = (): number => disk.read(at('log.100000001')).length
  const { append, storage } = await open(disk, { preAllocSizeKiB })
  for (const counter of [1, 2, 3]) {
    await append(entries(1, counter, counter, 3000))
    expect(storage.statistics.logBytes).toBe(size())
  }
  await storage.close()
  expect([storage.statistics.logBytes, (await open(disk)).storage.statistics.logBytes]).toEqual([size(), size()])
})

test('resets the measurements, but not the counters', async () => {
  const opened = await open(makeDisk())
  const { statistics } = opened.storage
  const counts = () =>
    [statistics.fsyncTimes, statistics.groupSizes, statistics.snapshotTimes].map(({ count }) => count)
  await opened.append(entries(1, 1, 2))
  await saveSnapshot(opened, Zxids.zxid(1, 2))
  expect(counts()).toEqual([1, 1, 1])
  statistics.reset()
  expect([counts(), statistics.records, statistics.snapshots]).toEqual([[0, 0, 0], 2, 1])
})
