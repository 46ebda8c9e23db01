/** The first failed write or fsync is fatal, and nothing is reported as durable after it (RECV-14). */
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import * as Zxids from '../../src/core/zxid.js'
import { remedyFor, showStorageError, type StorageError, StorageFailure } from '../../src/storage/error.js'
import { limits } from '../../src/configuration/limits.js'
import type { LogEvent } from '../../src/server/log-event.js'
import { superblockOf } from '../../simulation/host/ensemble/damage.js'
import { messageWith } from '../support/messages.js'
import type { LoggedLine, Opened } from './support/harness.js'
import { databaseAt, entries, errorOf, NO_LOCK, open, openWithLock, receive, saveSnapshot } from './support/harness.js'
import { loseUnsynced, makeDisk } from '../../simulation/host/system/disk.js'

describe('RECV-14: storage after an I/O error', () => {
  test.each([
    ['sync', 'log.', 'EIO'],
    ['write', 'log.', 'ENOSPC'],
    ['truncate', 'log.', 'ENOSPC'],
    ['open', 'log.', 'EMFILE'],
    ['syncDirectory', 'version-2', 'EIO'],
  ])('stops when %s on %s fails with %s', async (operation, part, code) => {
    const disk = makeDisk()
    const each = await open(disk, { preAllocSizeKiB: 1 })
    disk.refuse(operation, part, code)
    const results = await Promise.all([
      errorOf(each.append(entries(1, 1, 2))),
      errorOf(each.persist({ kind: 'CurrentEpoch', epoch: 1 })),
      errorOf(each.append(entries(1, 3, 3))),
    ])
    expect(results.map((error) => error?.kind)).toEqual(['Io', 'Io', 'Io'])
    expect(each.persisted).toEqual([])
    // Later requests do not reach the disk.
    const before = disk.operations()
    await errorOf(each.append(entries(1, 1, 2)))
    expect(disk.operations()).toBe(before)
    const failure = each.failure()
    expect(failure).toMatchObject({ kind: 'Io', operation, code })
    expect(failure && showStorageError(failure)).toEqual(messageWith(code, remedyFor(code)))
    await each.storage.close()
    expect([disk.operations(), each.storage.isIdle, each.storage.canReopen]).toEqual([before, false, false])
  })

  test.each([
    ['installing-log', undefined],
    ['installing-snapshot', undefined],
    ['installed-snapshot', 'Unknown'],
    ['installed-log', 'Unknown'],
  ])('stops if %s disappears during an installation, and restarts with the loss %s', async (name, loss) => {
    const disk = makeDisk()
    const rename = async (from: string, to: string): Promise<void> => {
      if (loss === undefined && from.includes(name)) await disk.remove(from)
      await disk.rename(from, to)
      if (to.includes(name)) await disk.remove(to)
    }
    const each = await open({ ...disk, rename })
    await each.persist({ kind: 'AcceptedEpoch', epoch: 1 })
    await each.persist({ kind: 'CurrentEpoch', epoch: 1 })
    await each.append(entries(1, 1, 4))
    const zxid = Zxids.zxid(1, 2)
    const installed = each.persist({ kind: 'Snapshot', zxid, entries: entries(1, 3, 4) }, databaseAt(zxid))
    expect(await errorOf(installed)).toMatchObject({ kind: 'Io', code: 'ENOENT' })
    expect((await open(disk.restart(loseUnsynced))).recovered.durable.loss?.kind).toBe(loss)
  })

  test('keeps exactly the records that were reported as durable', async () => {
    const disk = makeDisk()
    const each = await open(disk)
    await each.append(entries(1, 1, 3))
    disk.refuse('sync', 'log.', 'EIO')
    await errorOf(each.append(entries(1, 4, 5)))
    expect(each.persisted).toEqual([1])
    expect((await open(disk.restart(loseUnsynced))).names()).toEqual(['1:1', '1:2', '1:3'])
  })

  test('stores the cached records of a failed fsync before it recovers them (RECV-12)', async () => {
    const disk = makeDisk()
    const each = await open(disk)
    await each.append(entries(1, 1, 1))
    disk.refuse('sync', 'log.', 'EIO')
    await errorOf(each.append(entries(1, 2, 3)))
    expect((await open(disk.nextProcess())).names()).toEqual(['1:1', '1:2', '1:3'])
    expect((await open(disk.restart(loseUnsynced))).names()).toEqual(['1:1', '1:2', '1:3'])
  })

  test('stores a truncation whose fsync has failed before it recovers the shorter log (RECV-12)', async () => {
    const disk = makeDisk()
    await (await open(disk)).append(entries(1, 1, 3))
    const second = disk.nextProcess()
    const each = await open(second)
    second.refuse('sync', 'log.', 'EIO')
    await errorOf(each.persist({ kind: 'Truncate', zxid: Zxids.zxid(1, 1) }))
    expect((await open(disk.nextProcess())).names()).toEqual(['1:1'])
    expect((await open(disk.restart(loseUnsynced))).names()).toEqual(['1:1'])
  })

  test.each([
    ['write', 'superblock.tmp'],
    ['sync', 'superblock.tmp'],
    ['rename', 'superblock.tmp'],
  ])('keeps the old epoch when %s on %s fails', async (operation, part) => {
    const disk = makeDisk()
    const each = await open(disk)
    disk.refuse(operation, part, 'EIO')
    expect(await errorOf(each.persist({ kind: 'AcceptedEpoch', epoch: 3 }))).toMatchObject({ kind: 'Io' })
    expect((await open(disk.restart(loseUnsynced))).recovered.durable.acceptedEpoch).toBe(0)
  })

  test('logs a failed background snapshot and continues', async () => {
    const disk = makeDisk()
    const lines: LoggedLine[] = []
    const each = await open(disk, { log: (...line) => void lines.push(line) })
    await each.append(entries(1, 1, 2))
    disk.refuse('write', 'saving-snapshot', 'ENOSPC')
    each.storage.saveSnapshot(Zxids.zxid(1, 2), databaseAt(Zxids.zxid(1, 2)))
    await each.append(entries(1, 3, 3))
    // Closing would cancel the snapshot before its first write.
    while (each.storage.statistics.failedSnapshots === 0) await new Promise((resolve) => setImmediate(resolve))
    await each.storage.close()
    expect(lines).toContainEqual(['error', messageWith('1:2', 'ENOSPC'), 'snapshot.failed'])
    expect(each.failure()).toBeUndefined()
    expect((await open(disk)).names()).toEqual(['1:1', '1:2', '1:3'])
  })

  test('retries a failed snapshot, and logs and counts each failure', async () => {
    const disk = makeDisk()
    const lines: LoggedLine[] = []
    const each = await open(disk, { log: (...line) => void lines.push(line) })
    await each.append(entries(1, 1, 2))
    const before = disk.listing().filter((name) => name.includes('snapshot.'))
    disk.refuse('write', 'saving-snapshot', 'ENOSPC')
    each.storage.saveSnapshot(Zxids.zxid(1, 2), databaseAt(Zxids.zxid(1, 2)))
    await each.persist({ kind: 'AcceptedEpoch', epoch: 1 })
    for (let round = 0; round < 3; round += 1) {
      const from = 3 + round * limits.snapshotRetryRecords
      await each.append(entries(1, from, from + limits.snapshotRetryRecords - 1))
      for (let epoch = 2; epoch < 9; epoch += 1)
        await each.persist({ kind: 'AcceptedEpoch', epoch: epoch + 10 * round })
    }
    expect(lines.filter(([, , event]) => event === 'snapshot.failed').map(([, text]) => text)).toEqual([
      messageWith('1:2'),
      ...[2, 3, 4].map((count) => messageWith('1:2', count)),
    ])
    expect(each.storage.statistics).toMatchObject({ failedSnapshots: 4, failedSnapshotsInARow: 4, snapshots: 0 })
    expect(disk.listing()).toEqual(expect.arrayContaining([...before]))
    await each.storage.close()
    expect((await open(disk.nextProcess())).names()).toHaveLength(2 + 3 * limits.snapshotRetryRecords)
  })

  test('reports the first snapshot that succeeds after a failure', async () => {
    const disk = makeDisk()
    const events: string[] = []
    const each = await open(disk, { log: (...line) => void events.push(line[2]) })
    await each.append(entries(1, 1, 3))
    const endRefusal = disk.refuse('rename', 'saving-snapshot', 'EIO')
    await saveSnapshot(each, Zxids.zxid(1, 1))
    endRefusal()
    for (const counter of [2, 3]) await saveSnapshot(each, Zxids.zxid(1, counter))
    expect(events.slice(1)).toEqual(['snapshot.failed', 'snapshot.written'])
    expect(each.storage.statistics).toMatchObject({ failedSnapshots: 1, failedSnapshotsInARow: 0, snapshots: 2 })
    expect(disk.paths().join()).not.toContain('saving-snapshot')
  })

  test.each<[string, string, string, (opened: Opened) => unknown]>([
    ['committed-zxid.unwritten', 'rename', 'superblock', ({ storage }) => storage.noteCommitted(Zxids.zxid(1, 1))],
    ['snapshot.unfinished', 'list', 'version-2', (opened) => saveSnapshot(opened, Zxids.zxid(1, 1))],
  ])('logs %s and continues if a %s of %s fails', async (event, operation, part, act) => {
    const disk = makeDisk()
    const lines: LoggedLine[] = []
    const each = await open(disk, { log: (...line) => void lines.push(line) })
    await each.append(entries(1, 1, 1))
    disk.refuse(operation, part, 'EIO')
    await act(each)
    await each.append(entries(1, 2, 2))
    await each.storage.close()
    expect(lines.slice(1)).toEqual([[expect.any(String), messageWith('EIO'), event]])
  })

  test('records the same commit again after a failure, so that an idle server protects its log', async () => {
    const disk = makeDisk()
    let warn: (event: LogEvent) => void
    const warning = new Promise<LogEvent>((resolve) => (warn = resolve))
    const each = await open(disk, { log: (level, _, event) => (level === 'warn' ? warn(event) : undefined) })
    await each.append(entries(1, 1, 1))
    const endRefusal = disk.refuse('rename', 'superblock', 'EIO')
    each.storage.noteCommitted(Zxids.zxid(1, 1))
    expect(await warning).toBe('committed-zxid.unwritten')
    endRefusal()
    each.storage.noteCommitted(Zxids.zxid(1, 1))
    await each.storage.close()
    expect(superblockOf(disk)?.committed).toEqual(Zxids.zxid(1, 1))
  })

  test('does not retry a snapshot of a history that a queued request replaces', async () => {
    const disk = makeDisk()
    const each = await open(disk)
    await each.append(entries(1, 1, 2))
    const endRefusal = disk.refuse('write', 'saving-snapshot', 'ENOSPC')
    each.storage.saveSnapshot(Zxids.zxid(1, 2), databaseAt(Zxids.zxid(1, 2)))
    while (each.storage.statistics.failedSnapshots === 0) await new Promise((resolve) => setImmediate(resolve))
    endRefusal()
    const zxid = Zxids.zxid(2, 1)
    void each.append(entries(1, 3, 2 + limits.snapshotRetryRecords))
    await each.persist({ kind: 'Snapshot', zxid, entries: [] }, databaseAt(zxid))
    for (let round = 0; round < 20; round += 1) await each.storage.inOrder(() => undefined)
    await each.storage.close()
    expect(disk.paths().filter((name) => name.includes('/snapshot.'))).toEqual(['/data/version-2/snapshot.200000001'])
  })

  test.each<[string, (opened: Opened) => unknown]>([
    ['a promise', ({ persist }) => persist({ kind: 'AcceptedEpoch', epoch: 2 })],
    ['a recorded commit', ({ storage }) => storage.noteCommitted(Zxids.zxid(1, 3))],
    ['a clean stop', ({ storage }) => storage.close()],
  ])('syncs the log before %s even if forceSync is off', async (_, act) => {
    const disk = makeDisk()
    const each = await open(disk, { forceSync: false })
    await each.append(entries(1, 1, 3))
    await act(each)
    while (!each.storage.isIdle && !each.storage.canReopen) await new Promise((resolve) => setImmediate(resolve))
    expect((await open(disk.restart(loseUnsynced))).names()).toEqual(['1:1', '1:2', '1:3'])
  })

  test('skips fsync when forceSync is off, so a crash can lose records', async () => {
    const disk = makeDisk()
    const each = await open(disk, { forceSync: false })
    await each.append(entries(1, 1, 3))
    expect(each.storage.statistics.fsyncTimes.count).toBe(0)
    expect((await open(disk.restart(loseUnsynced))).names()).toEqual([])
  })
})

describe('the lock', () => {
  const LOST: StorageError = { kind: 'LockLost', path: '/data', reason: 'taken' }
  const TRANSIENT: StorageError = { kind: 'Io', operation: 'stat', path: '/data', code: 'EIO', reason: 'busy' }
  const LAST = Zxids.zxid(1, 2)
  const DATABASE = databaseAt(LAST)

  const openWithCheck = async (error: StorageError) => {
    const disk = makeDisk()
    const lock = { check: vi.fn(() => Promise.reject(new StorageFailure(error))), release: vi.fn(NO_LOCK.release) }
    const opened = await openWithLock(disk, lock)
    await opened.append(entries(1, 1, 2))
    return { ...opened, disk, lock }
  }

  test.each<[string, (opened: Opened) => unknown]>([
    ['truncates', ({ persist }) => errorOf(persist({ kind: 'Truncate', zxid: Zxids.zxid(1, 1) }))],
    ['installs a snapshot', ({ persist }) => errorOf(persist({ kind: 'Snapshot', zxid: LAST, entries: [] }, DATABASE))],
    ['saves a snapshot', ({ storage }) => storage.saveSnapshot(LAST, DATABASE)],
    ['receives a snapshot', (opened) => receive(opened, DATABASE)],
  ])('is checked before storage %s', async (_, act) => {
    const opened = await openWithCheck(LOST)
    const operations = opened.disk.operations()
    await act(opened)
    expect([await errorOf(opened.append([])), opened.disk.operations()]).toEqual([LOST, operations])
  })

  test.each([
    [LOST, LOST],
    [TRANSIENT, undefined],
  ])('is checked periodically until storage closes, and only its loss is fatal: $kind', async (error, expected) => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    onTestFinished(() => void vi.useRealTimers())
    const { failure, lock, storage } = await openWithCheck(error)
    await vi.advanceTimersByTimeAsync(2 * limits.timeoutMs)
    expect([failure(), lock.check.mock.calls.length]).toEqual([expected, 2])
    await storage.close()
    expect([vi.getTimerCount(), lock.release.mock.calls.length]).toEqual([0, 1])
    expect(storage.canReopen).toBe(expected === undefined)
  })

  test('is released if recovery fails', async () => {
    const disk = makeDisk()
    const release = vi.fn(NO_LOCK.release)
    disk.refuse('write', '/data', 'EROFS')
    expect(await errorOf(openWithLock(disk, { ...NO_LOCK, release }))).toMatchObject({ code: 'EROFS' })
    expect(release).toHaveBeenCalledOnce()
  })

  test('causes a warning if the file system cannot hold it', async () => {
    const log = vi.fn()
    await openWithLock(makeDisk(), { ...NO_LOCK, unsupported: ['no sockets'] }, { log })
    expect(log).toHaveBeenCalledWith('warn', 'no sockets', 'storage.unlocked')
  })
})
