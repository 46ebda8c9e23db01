/** Purging deletes only files that recovery does not need (RECV-8). */
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import * as Zxids from '../../../src/core/zxid.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { ioFailure } from '../../../src/storage/files/file-operations.js'
import { openStorage } from '../../../src/storage/open.js'
import { messageWith } from '../../support/messages.js'
import type { LoggedLine, Opened } from '../support/harness.js'
import { databaseAt, defaultOptions, entries, errorOf, open, openOn, watch } from '../support/harness.js'
import type { SimulatedDisk } from '../../../simulation/host/system/disk.js'
import { makeDisk } from '../../../simulation/host/system/disk.js'

const HOUR_MS = 3_600_000

const files = (disk: SimulatedDisk): readonly string[] =>
  disk
    .listing()
    .map((line) => line.split(' ')[0]?.split('/').at(-1) ?? '')
    .filter((name) => /^(log|snapshot)/.test(name))
    .sort()

const save = async (each: Opened, counter: number): Promise<void> => {
  const before = each.storage.statistics.snapshots
  each.storage.saveSnapshot(Zxids.zxid(1, counter), databaseAt(Zxids.zxid(1, counter)))
  for (let turn = 0; each.storage.statistics.snapshots === before && turn < 10_000; turn += 1) {
    await new Promise<void>((resolve) => setImmediate(resolve))
  }
  await each.persist({ kind: 'AcceptedEpoch', epoch: 1 })
}

/** Appends ten records and saves a snapshot in each round. */
const run = async (disk: SimulatedDisk, rounds: number, hours: number, retain = 3): Promise<void> => {
  // Reopen storage in each round to trigger a purge, because scheduled purges are hours apart.
  for (let round = 0; round < rounds; round += 1) {
    const each = await open(disk, { purgeIntervalMs: hours * HOUR_MS, snapRetainCount: retain })
    await each.append(entries(1, 10 * round + 1, 10 * round + 10))
    await save(each, 10 * round + 10)
    await each.storage.close()
  }
  await (await open(disk, { purgeIntervalMs: hours * HOUR_MS, snapRetainCount: retain })).storage.close()
}

describe('RECV-8: purge', () => {
  test('is disabled when the interval is 0', async () => {
    const disk = makeDisk()
    await run(disk, 6, 0)
    expect(files(disk)).toHaveLength(13)
  })

  test('keeps the newest snapshots and the logs that they need', async () => {
    const disk = makeDisk()
    await run(disk, 6, 1)
    expect(files(disk)).toEqual([
      'log.10000001f',
      'log.100000029',
      'log.100000033',
      'snapshot.100000028',
      'snapshot.100000032',
      'snapshot.10000003c',
    ])
  })

  test('does not count an unreadable snapshot', async () => {
    const disk = makeDisk()
    await run(disk, 6, 0)
    disk.spoil('/data/version-2/snapshot.100000032')
    await run(disk, 0, 1)
    expect(files(disk).find((name) => name.startsWith('snapshot'))).toBe('snapshot.10000001e')
  })

  test('allows full recovery from every retained snapshot', async () => {
    const disk = makeDisk()
    await run(disk, 6, 1)
    for (const [damaged, base] of [
      [[], 60],
      [['3c'], 50],
      [['3c', '32'], 40],
    ] as const) {
      for (const hex of damaged) disk.put(`/data/version-2/snapshot.1000000${hex}`, new Uint8Array(3))
      const each = await open(disk)
      expect(each.recovered.durable.base).toEqual(Zxids.zxid(1, base))
      expect(each.names()).toHaveLength(60 - base)
    }
  })

  test('does not count invalid snapshots', async () => {
    const disk = makeDisk()
    await run(disk, 3, 0)
    disk.put('/data/version-2/snapshot.10000001e', new Uint8Array(20))
    disk.put('/data/version-2/snapshot.100000014', new Uint8Array(20))
    const each = await open(disk, { purgeIntervalMs: HOUR_MS, snapRetainCount: 3 })
    await each.append(entries(1, 31, 31))
    await save(each, 31)
    await run(disk, 0, 1)
    // Only snapshots 0, 10 and 31 are valid, so all three are kept with all logs.
    expect(files(disk).filter((name) => name.startsWith('log'))).toHaveLength(4)
    expect(files(disk)).toContain('snapshot.0')
  })
})

describe('the purge schedule', () => {
  test('purges at startup before the first write', async () => {
    const disk = makeDisk()
    await run(disk, 6, 0)
    await disk.remove('/data/version-2/currentEpoch')
    disk.refuse('write', '/data', 'ENOSPC')
    expect(await errorOf(open(disk, { purgeIntervalMs: HOUR_MS }))).toMatchObject({ code: 'ENOSPC' })
    expect(files(disk)).toHaveLength(6)
  })

  test('makes the retained snapshots durable first, if the disk is too full for the lock', async () => {
    const disk = makeDisk()
    await run(disk, 6, 0)
    const [sync, remove] = [vi.spyOn(disk, 'syncDirectory'), vi.spyOn(disk, 'remove')]
    const lock = () => Promise.reject(ioFailure('listen', '/data', { code: 'ENOSPC', message: 'full' }))
    await openStorage({ ...nodeHost, files: disk, lock }, { ...defaultOptions, purgeIntervalMs: HOUR_MS }, watch().on)
    expect(sync.mock.calls[0]).toEqual(['/data/version-2'])
    expect(sync).toHaveBeenCalledBefore(remove)
    expect(files(disk)).toHaveLength(6)
  })

  test.each([
    ['EACCES', HOUR_MS],
    ['ENOSPC', 0],
  ])('deletes nothing if the lock fails with %s and the interval is %i', async (code, purgeIntervalMs) => {
    const disk = makeDisk()
    await run(disk, 4, 0)
    const lock = () => Promise.reject(ioFailure('listen', '/data', { code, message: '' }))
    expect(await errorOf(openOn({ ...nodeHost, files: disk, lock }, { purgeIntervalMs }))).toMatchObject({ code })
    expect(files(disk)).toHaveLength(9)
  })

  test('logs the names of the deleted files, and nothing if there are none', async () => {
    const [disk, log] = [makeDisk(), vi.fn()]
    await run(disk, 4, 0)
    for (let count = 0; count < 2; count += 1) await open(disk, { purgeIntervalMs: HOUR_MS, log })
    expect(log.mock.calls.filter(([, , event]) => event !== 'storage.recovered')).toEqual([
      ['info', messageWith('snapshot.0', 'snapshot.10000000a', 'log.100000001'), 'history.purged'],
    ])
  })

  test.each([0.5, 1, 1000])('purges an idle server every %d hours', async (hours) => {
    const timers = vi.spyOn(globalThis, 'setInterval')
    onTestFinished(() => timers.mockRestore())
    const disk = makeDisk()
    const each = await open(disk, { purgeIntervalMs: hours * HOUR_MS })
    const tickHours = Math.min(hours, 1)
    const [tick] = timers.mock.calls.find(([, delayMs]) => delayMs === tickHours * HOUR_MS) ?? []
    const filesAfter = async (elapsed: number): Promise<number> => {
      for (let hour = 0; hour < elapsed; hour += tickHours) tick?.()
      await each.persist({ kind: 'AcceptedEpoch', epoch: 1 })
      return files(disk).length
    }
    for (const counters of [[1, 2, 3, 4], [5]]) {
      for (const counter of counters) {
        await each.append(entries(1, counter, counter))
        await save(each, counter)
      }
      expect(await filesAfter(hours - tickHours)).toBeGreaterThan(6)
      expect(await filesAfter(tickHours)).toBe(6)
    }
    await each.storage.close()
  })

  test('keeps the snapshot that recovery loaded if the newer snapshots look complete but are corrupt', async () => {
    const disk = makeDisk()
    await run(disk, 6, 0)
    for (const name of files(disk).slice(-3)) disk.read(`/data/version-2/${name}`).fill(0xff, 40, 60)
    await run(disk, 0, 1)
    expect((await open(disk)).names()).toHaveLength(30)
  })

  test('logs a failed purge and still starts', async () => {
    const disk = makeDisk()
    await run(disk, 6, 0)
    disk.refuse('remove', 'snapshot.0', 'EPERM')
    const lines: LoggedLine[] = []
    await open(disk, { purgeIntervalMs: HOUR_MS, log: (...line) => void lines.push(line) })
    expect(lines.map(([, , event]) => event)).toEqual(['storage.recovered', 'purge.failed'])
  })
})
