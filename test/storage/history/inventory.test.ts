/** Storage notices files that another program has deleted, replaced or shortened, and saves them again (RECV-14). */
import { describe, expect, test } from 'vitest'
import { loseUnsynced, makeDisk, type SimulatedDisk } from '../../../simulation/host/system/disk.js'
import type { Entry } from '../../../src/core/message.js'
import { zxid } from '../../../src/core/zxid.js'
import type { FileSystem } from '../../../src/host/file-system.js'
import type { Transaction } from '../../../src/service/transaction.js'
import { ioFailure, withFile } from '../../../src/storage/files/file-operations.js'
import { messageWith } from '../../support/messages.js'
import {
  at,
  committedAt,
  entries,
  type LoggedLine,
  NO_LOCK,
  open,
  openWithLock,
  saveSnapshot,
} from '../support/harness.js'

const [OLD_LOG, LOG, SNAPSHOT] = [at('log.100000001'), at('log.100000003'), at('snapshot.100000002')]

/** Logs 1:1 to 1:4, with snapshots at 1:1 and 1:2. `check` commits 1:3, and returns the errors that this logs. */
const start = async (disk: FileSystem, { isRestarted = false, lock = NO_LOCK } = {}) => {
  const lines: LoggedLine[] = []
  const options = { log: (...line: LoggedLine) => void lines.push(line) }
  const first = await openWithLock(disk, lock, options)
  await first.persist({ kind: 'AcceptedEpoch', epoch: 1 })
  await first.persist({ kind: 'CurrentEpoch', epoch: 1 })
  await first.append(entries(1, 1, 2))
  for (const counter of [1, 2]) await saveSnapshot(first, zxid(1, counter))
  await first.append(entries(1, 3, 4))
  if (isRestarted) await first.storage.close()
  const opened = isRestarted ? await open(disk, options) : first
  const check = async (later: readonly Entry<Transaction>[] = []): Promise<readonly LoggedLine[]> => {
    lines.length = 0
    opened.storage.recordCommitted({ ...committedAt(zxid(1, 3)), unapplied: [...entries(1, 4, 4), ...later] })
    await opened.append([])
    return lines.filter(([level]) => level === 'error')
  }
  return { ...opened, check }
}

const shorten = (disk: SimulatedDisk, path: string): Promise<void> => withFile(disk, path, (file) => file.truncate(50))

describe.each([
  ['has written', false],
  ['has recovered', true],
])('a file that storage %s', (_, isRestarted) => {
  test.each<[string, string, (disk: SimulatedDisk, path: string) => unknown]>([
    [LOG, 'deleted', (disk, path) => disk.remove(path)],
    [LOG, 'shortened', shorten],
    [LOG, 'replaced', (disk, path) => disk.put(path, disk.read(path))],
    [SNAPSHOT, 'deleted', (disk, path) => disk.remove(path)],
    [at('superblock'), 'deleted', (disk, path) => disk.remove(path)],
  ])('is saved again, once, if %s is %s', async (path, _, damage) => {
    const disk = makeDisk()
    const { append, check } = await start(disk, { isRestarted })
    await damage(disk, path)
    expect(await check()).toEqual([['error', messageWith(path), 'storage.lost']])
    expect(await check()).toEqual([])
    await append(entries(1, 5, 5))
    const { names, recovered } = await open(disk.restart(loseUnsynced))
    expect([recovered.label, recovered.durable.base, names()]).toEqual(['intact', zxid(1, 3), ['1:4', '1:5']])
  })

  test('may be deleted if recovery no longer needs it', async () => {
    const disk = makeDisk()
    const { check } = await start(disk, { isRestarted })
    for (const path of [OLD_LOG, at('snapshot.0')]) await disk.remove(path)
    expect(await check()).toEqual([])
  })
})

test('still watches a file that a failed rename has not replaced', async () => {
  const disk = makeDisk()
  const opened = await start(disk)
  const endRefusal = disk.refuse('rename', 'saving-snapshot', 'ENOSPC')
  await saveSnapshot(opened, zxid(1, 2))
  endRefusal()
  await disk.remove(SNAPSHOT)
  expect(await opened.check()).toEqual([['error', messageWith(SNAPSHOT), 'storage.lost']])
})

test('keeps the remaining files aside, and writes the epoch files again', async () => {
  const disk = makeDisk()
  const { check } = await start(disk)
  for (const path of [SNAPSHOT, at('acceptedEpoch'), at('currentEpoch')]) await disk.remove(path)
  await check()
  const names = ['acceptedEpoch', 'currentEpoch', 'damaged-1.log.100000001', 'damaged-1.log.100000003']
  expect(disk.paths()).toEqual(expect.arrayContaining(names.map(at)))
})

test('reports no loss after its own truncation', async () => {
  const { append, check, persist } = await start(makeDisk())
  await append(entries(1, 5, 6))
  await persist({ kind: 'Truncate', zxid: zxid(1, 5) })
  await append(entries(1, 6, 6))
  await persist({ kind: 'Truncate', zxid: zxid(1, 4) })
  expect(await check()).toEqual([])
})

test('notices a shortened log although its own preallocation has since extended the file', async () => {
  const disk = makeDisk()
  const { append, check } = await start(disk)
  await shorten(disk, LOG)
  const large = entries(1, 5, 5, 20_000)
  await append(large)
  expect(await check(large)).toEqual([['error', messageWith(LOG), 'storage.lost']])
})

test.each([
  ['ESTALE', 1],
  ['EIO', 0],
])('counts a file whose status fails with %s as %i losses', async (code, losses) => {
  const disk = makeDisk()
  const failing = new Set<string>()
  const status: FileSystem['status'] = (path) =>
    failing.delete(path) ? Promise.reject(ioFailure('stat', path, { code, message: '' })) : disk.status(path)
  const { check } = await start({ ...disk, status })
  failing.add(LOG)
  expect(await check()).toHaveLength(losses)
})

test('fails instead of writing to a directory that has no lock', async () => {
  const disk = makeDisk()
  const { check } = await start(disk, { lock: { ...NO_LOCK, unsupported: ['no sockets'] } })
  await disk.remove(LOG)
  await expect(check()).rejects.toMatchObject({ error: { kind: 'FilesLost', reason: messageWith(LOG) } })
})

test('repairs an epoch file whose temporary copy has disappeared, instead of failing', async () => {
  const disk = makeDisk()
  const { check, persist } = await start(disk)
  const endRefusal = disk.refuse('rename', 'acceptedEpoch', 'ENOENT')
  // The second promise waits for the copy of the first.
  for (let count = 0; count < 2; count += 1) await persist({ kind: 'AcceptedEpoch', epoch: 2 })
  endRefusal()
  expect([(await check()).length, (await check()).length]).toEqual([1, 0])
  expect(Number(Buffer.from(disk.read(at('acceptedEpoch'))))).toBe(2)
})
