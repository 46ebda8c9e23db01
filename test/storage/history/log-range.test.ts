/** Tests which log ranges may be sent instead of a snapshot, and that gaps are detected (SYNC-4). */
import { describe, expect, test, vi } from 'vitest'
import type { FoundLog, LogExtent } from '../../../src/core/log-range.js'
import { NOT_FOUND } from '../../../src/core/log-range.js'
import type { Entry } from '../../../src/core/message.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Transaction } from '../../../src/service/transaction.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { makeRecordBatch } from '../../../src/storage/log/log-writer.js'
import type { KnownLog, LoggedTransaction } from '../../../src/storage/history/log-range.js'
import { readLogRange, seekLogRange } from '../../../src/storage/history/log-range.js'
import { fileName } from '../../../src/storage/files/names.js'
import { messageWith } from '../../support/messages.js'
import { at, databaseAt, defaultOptions, entries, entry, errorOf, open } from '../support/harness.js'
import type { SimulatedDisk } from '../../../simulation/host/system/disk.js'
import { makeDisk } from '../../../simulation/host/system/disk.js'

const z = Zxids.zxid
const ANY = { transactions: 1_000_000, share: Infinity }

const DIRECTORY = '/data/version-2'

/** Writes a log file directly, as if another server had created it. */
const leaveLog = async (disk: SimulatedDisk, list: readonly Entry<Transaction>[]): Promise<void> => {
  const batch = makeRecordBatch()
  for (const { transaction } of list) batch.add(transaction.bytes)
  const bytes = batch.withHeader()
  const file = await disk.open(`${DIRECTORY}/${fileName('log', list[0]?.zxid ?? Zxids.ZERO)}`, 'create')
  await file.write(bytes, bytes.length, 0)
  await file.close()
}

const knownSince = (wholeSince: Zxid): KnownLog => ({ wholeSince, committed: Zxids.ZERO, onDamage: () => undefined })

const directoriesOn = (disk: SimulatedDisk) => ({
  host: nodeHost,
  fileSystem: disk,
  directory: DIRECTORY,
  dataDirectory: DIRECTORY,
  log: defaultOptions.log,
})

const read = async (disk: SimulatedDisk, after: Zxid, upTo: Zxid, wholeSince: Zxid): Promise<readonly string[]> => {
  const directories = directoriesOn(disk)
  const all: LoggedTransaction[] = []
  for await (const slice of readLogRange(directories, { after, upTo }, knownSince(wholeSince))) all.push(...slice)
  return all.map(({ zxid }) => Zxids.show(zxid))
}

describe('reading a log range', () => {
  test('returns the logged bytes between two zxids, across files and epochs', async () => {
    const disk = makeDisk()
    const { storage, append } = await open(disk)
    const all = [...entries(1, 1, 5, 300_000), ...entries(2, 1, 3), ...entries(4, 1, 2)]
    await append(all.slice(0, 4))
    storage.saveSnapshot(z(1, 4), databaseAt(z(1, 4)))
    await append(all.slice(4))
    const slices: (readonly LoggedTransaction[])[] = []
    for await (const slice of storage.readLog({ after: z(1, 2), upTo: z(4, 1) })) slices.push(slice)
    const textOf = (zxid: Zxid, bytes: Uint8Array): string =>
      `${Zxids.show(zxid)} ${Buffer.from(bytes).toString('latin1')}`
    const wanted = all.slice(2, 9).map(({ zxid, transaction }) => textOf(zxid, transaction.bytes))
    expect(slices.flat().map(({ zxid, bytes }) => textOf(zxid, bytes))).toEqual(wanted)
    expect(slices.length).toBeGreaterThan(1)
    await storage.close()
  })

  test('finds a range that starts with the first record of a file', async () => {
    const disk = makeDisk()
    await (await open(disk)).storage.close()
    await leaveLog(disk, entries(1, 1, 3))
    await leaveLog(disk, entries(1, 4, 5))
    expect(await read(disk, z(1, 3), z(1, 5), Zxids.ZERO)).toEqual(['1:4', '1:5'])
  })

  test('does not allocate a buffer per record', async () => {
    const { storage, append } = await open(makeDisk())
    await append(entries(1, 1, 1000, 100))
    const buffers = new Set<ArrayBufferLike>()
    for await (const slice of storage.readLog({ after: z(1, 1), upTo: z(1, 1000) }))
      for (const { bytes } of slice) buffers.add(bytes.buffer)
    expect(buffers.size).toBeGreaterThan(0)
    expect(buffers.size).toBeLessThan(20)
    await storage.close()
  })

  test('succeeds only if the log contains the whole range and the record just before it', async () => {
    const disk = makeDisk()
    const { storage, append } = await open(disk)
    await append([...entries(1, 1, 5), ...entries(3, 1, 5)])
    const seek = (after: Zxid, upTo: Zxid): Promise<FoundLog> => storage.seekLog({ after, upTo }, ANY)
    expect(await seek(z(1, 2), z(3, 4))).toMatchObject({ isWhole: true, transactions: 7 })
    // These ranges start at a zxid that this server never logged (ZOOKEEPER-1154), or end beyond its log.
    expect(await seek(z(1, 6), z(3, 4))).toEqual(NOT_FOUND)
    expect(await seek(z(2, 1), z(3, 4))).toEqual(NOT_FOUND)
    expect(await seek(z(1, 2), z(3, 6))).toEqual(NOT_FOUND)
    await storage.close()
  })

  test('stops when the range exceeds the size limit', async () => {
    const disk = makeDisk()
    const { storage, append } = await open(disk)
    await append(entries(1, 1, 10, 200_000))
    const range = { after: z(1, 1), upTo: z(1, 10) }
    const whole = await storage.seekLog(range, ANY)
    const { transactions, share } = await storage.seekLog(range, { transactions: 100, share: whole.share / 3 })
    expect(transactions).toBeLessThan(9)
    expect(share).toBeGreaterThan(whole.share / 3)
    expect((await storage.seekLog(range, { transactions: 1, share: Infinity })).transactions).toBeLessThan(9)
    await storage.close()
  })

  test('measures a range against the newest snapshot, and reads on while it is exactly at a limit', async () => {
    const disk = makeDisk()
    // Each slice has one record.
    const opened = await open(disk, {}, { transitBytes: 2 * entry(1, 1).transaction.bytes.length })
    await opened.append(entries(1, 1, 5))
    disk.put(at('snapshot.100000001'), new Uint8Array(1))
    disk.put(at('snapshot.100000002'), new Uint8Array(4 * entry(1, 1).transaction.bytes.length))
    const seek = (limit: LogExtent) => opened.storage.seekLog({ after: z(1, 1), upTo: z(1, 5) }, limit)
    expect(await seek(ANY)).toEqual({ isWhole: true, transactions: 4, share: 1 })
    for (const limit of [{ transactions: 2 }, { share: 0.5 }])
      expect(await seek({ ...ANY, ...limit })).toEqual({ isWhole: true, transactions: 3, share: 0.75 })
  })

  test('returns NOT_FOUND after the deadline', async () => {
    const disk = makeDisk()
    const { storage, append } = await open(disk)
    await append(entries(1, 1, 5))
    const directories = directoriesOn(disk)
    const range = { after: z(1, 1), upTo: z(1, 5) }
    expect(await seekLogRange(directories, range, ANY, knownSince(Zxids.ZERO), Infinity)).toMatchObject({
      isWhole: true,
    })
    expect(await seekLogRange(directories, range, ANY, knownSince(Zxids.ZERO), 0)).toEqual(NOT_FOUND)
    await storage.close()
  })

  test('finds only ranges after the last SNAP', async () => {
    const disk = makeDisk()
    const { storage, append, persist } = await open(disk)
    await append(entries(1, 1, 5))
    await persist({ kind: 'Snapshot', zxid: z(2, 7), entries: entries(2, 8, 9) }, databaseAt(z(2, 7)))
    await append(entries(3, 1, 3))
    expect(await storage.seekLog({ after: z(1, 5), upTo: z(3, 2) }, ANY)).toEqual(NOT_FOUND)
    expect(await storage.seekLog({ after: z(2, 8), upTo: z(3, 2) }, ANY)).toMatchObject({ isWhole: true })
    await storage.close()
  })

  test('queues searches and returns NOT_FOUND when the queue is full', async () => {
    const disk = makeDisk()
    const { storage, append } = await open(disk)
    await append(entries(1, 1, 5))
    const search = (): Promise<FoundLog> => storage.seekLog({ after: z(1, 1), upTo: z(1, 5) }, ANY)
    const found = await Promise.all(Array.from({ length: 20 }, search))
    expect(found.filter(({ isWhole }) => isWhole)).toHaveLength(16)
    expect(await search()).toMatchObject({ isWhole: true })
    await storage.close()
  })
})

describe('damage under a running server', () => {
  const [OLDER, NEWER, NEWEST] = [at('log.100000001'), at('log.200000001'), at('log.300000001')]
  const [IN_SECOND_RECORD, IN_FOURTH_RECORD] = [1500, 3500]
  const shorten = (disk: SimulatedDisk) => disk.put(OLDER, disk.read(OLDER).slice(0, IN_FOURTH_RECORD))
  const corrupt = (disk: SimulatedDisk, path = NEWER) =>
    disk.put(
      path,
      disk
        .read(path)
        .slice()
        .fill(99, IN_SECOND_RECORD, IN_SECOND_RECORD + 1),
    )
  /** Bytes 8 to 15 of the header hold the zxid that precedes the file. */
  const eraseLink = (disk: SimulatedDisk) => disk.put(NEWER, disk.read(NEWER).slice().fill(0, 8, 16))

  /** Writes one log for each of three epochs, with five records of over 1,000 bytes. */
  const withDamage = async (damage: (disk: SimulatedDisk) => unknown) => {
    const disk = makeDisk()
    for (const epoch of [1, 2, 3]) {
      const each = await open(disk)
      await each.persist({ kind: 'AcceptedEpoch', epoch })
      await each.append(entries(epoch, 1, 5, 1000))
      each.storage.noteCommitted(z(epoch, 1))
      await each.storage.close()
    }
    const events: string[] = []
    const opened = await open(disk, { log: (_level, _text, event) => void events.push(event) })
    await damage(disk)
    return { ...opened, events }
  }

  test.each<[string, (disk: SimulatedDisk) => unknown, boolean]>([
    ['the lost end of an epoch', shorten, true],
    ['a deleted epoch', (disk) => disk.remove(NEWER), true],
    ['a wrong byte', corrupt, true],
    ['a wrong name', (disk) => disk.rename(NEWER, at('log.200000003')), true],
    [
      'the lost end of an epoch before a damaged header',
      (disk) => [shorten, eraseLink].forEach((damage) => damage(disk)),
      false,
    ],
    ['a purged log', (disk) => disk.remove(OLDER), false],
    ['a log that is purged during the search', (disk) => disk.refuse('open', NEWER, 'ENOENT'), false],
    ['a log that lacks permissions', (disk) => disk.refuse('open', NEWER, 'EACCES'), false],
    ['a bad sector in the first log', (disk) => disk.spoil(OLDER), true],
    ['a wrong byte after the recorded commit, where a write may be in flight', (disk) => corrupt(disk, NEWEST), false],
  ])('is never sent: %s', async (_, damage, isReported) => {
    const { events, storage } = await withDamage(damage)
    for (let count = 0; count < 2; count += 1)
      expect(await storage.seekLog({ after: z(1, 1), upTo: z(3, 2) }, ANY)).toEqual(NOT_FOUND)
    expect([events.slice(1), storage.snapshotter.isNeeded]).toEqual([isReported ? ['storage.damaged'] : [], isReported])
  })

  test('stops a truncation that would keep a gap', async () => {
    const { persist } = await withDamage(shorten)
    expect(await errorOf(persist({ kind: 'Truncate', zxid: z(3, 2) }))).toMatchObject({ kind: 'BrokenHistory' })
  })
})

describe('reading Apache ZooKeeper logs that span a SNAP', () => {
  /** The server logged 1:1 to 1:5, received a snapshot at 2:7, and continued logging at 3:1. */
  const withGap = async (): Promise<SimulatedDisk> => {
    const disk = makeDisk()
    await disk.makeDirectory(DIRECTORY)
    await leaveLog(disk, [...entries(1, 1, 5), ...entries(3, 1, 5)])
    return disk
  }

  test('uses the snapshot zxid to detect a gap between epochs', async () => {
    const disk = await withGap()
    await expect(read(disk, z(1, 3), z(3, 2), z(2, 7))).rejects.toMatchObject({ message: messageWith('1:5', '3:1') })
    expect(await read(disk, z(3, 1), z(3, 3), z(2, 7))).toEqual(['3:2', '3:3'])
    // Without the snapshot zxid, the gap goes undetected.
    expect(await read(disk, z(1, 3), z(3, 2), Zxids.ZERO)).toEqual(['1:4', '1:5', '3:1', '3:2'])
  })

  test('uses the zxid counters to detect a gap within an epoch', async () => {
    const disk = makeDisk()
    await disk.makeDirectory(DIRECTORY)
    await leaveLog(disk, entries(1, 1, 5))
    await leaveLog(disk, entries(1, 9, 12))
    await expect(read(disk, z(1, 3), z(1, 10), z(1, 8))).rejects.toMatchObject({
      error: { kind: 'BrokenHistory', previous: z(1, 5), zxid: z(1, 9) },
    })
  })

  test.each([
    ['before', z(1, 8), 0],
    ['after', z(1, 5), 1],
  ])('reports a gap as damage only if no SNAP explains it: %s the snapshot', async (_, wholeSince, reports) => {
    const disk = makeDisk()
    await disk.makeDirectory(DIRECTORY)
    for (const list of [entries(1, 1, 5), entries(1, 9, 12)]) await leaveLog(disk, list)
    const known = { wholeSince, committed: z(1, 12), onDamage: vi.fn() }
    const range = { after: z(1, 3), upTo: z(1, 10) }
    expect(await seekLogRange(directoriesOn(disk), range, ANY, known, Infinity)).toEqual(NOT_FOUND)
    expect(known.onDamage).toHaveBeenCalledTimes(reports)
  })

  test('skips duplicate records (ZOOKEEPER-4394)', async () => {
    const disk = makeDisk()
    await disk.makeDirectory(DIRECTORY)
    await leaveLog(disk, [...entries(1, 1, 4), ...entries(1, 3, 5), entry(2, 1)])
    expect(await read(disk, z(1, 2), z(2, 1), z(1, 1))).toEqual(['1:3', '1:4', '1:5', '2:1'])
  })
})
