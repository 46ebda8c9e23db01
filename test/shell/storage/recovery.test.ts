/** Recovery finds damage, records the loss until a repair is durable, and keeps the old files (RECV-15). */
import { describe, expect, test } from 'vitest'
import type { Loss } from '../../../src/core/effect.js'
import * as Zxids from '../../../src/core/zxid.js'
import { fileName } from '../../../src/shell/storage/names.js'
import { snapshotChunks } from '../../../src/shell/storage/snapshots.js'
import type { StorageOptions } from '../../../src/shell/storage/storage.js'
import type { Identity, Superblock } from '../../../src/shell/storage/superblock.js'
import {
  changeSuperblock,
  databaseAt,
  entries,
  entry,
  errorOf,
  nameOf,
  open,
  type Opened,
  withDigest,
} from './support/harness.js'
import { keepAll, keepSome, makeDisk, type SimulatedDisk } from '../../../simulation/host/disk.js'

const at = (name: string): string => `/data/version-2/${name}`
const [OLDER, NEWER] = ['log.100000001', 'log.200000001']

const adopt = async (opened: Opened, epoch: number): Promise<void> => {
  await opened.persist({ kind: 'AcceptedEpoch', epoch })
  await opened.persist({ kind: 'CurrentEpoch', epoch })
}

/** Creates one log with 1:1 to 1:3 and one with 2:1 to 2:3. The committed zxid is 2:1. Each record has over 1,000 bytes. */
const makeDiskWithLogs = async (): Promise<SimulatedDisk> => {
  const disk = makeDisk()
  for (const epoch of [1, 2]) {
    const each = await open(disk)
    await adopt(each, epoch)
    await each.append(entries(epoch, 1, 3, 1000))
    each.storage.noteCommitted(Zxids.zxid(epoch, 1))
    await each.storage.close()
  }
  return disk
}

type Damage = (disk: SimulatedDisk) => unknown
const remove =
  (...names: readonly string[]): Damage =>
  (disk) =>
    Promise.all(names.map((name) => disk.remove(at(name))))
const put =
  (name: string, text: string): Damage =>
  (disk) =>
    disk.put(at(name), new TextEncoder().encode(text))
const fill =
  (name: string, value: number, from: number, to?: number): Damage =>
  (disk) =>
    disk.put(at(name), Uint8Array.from(disk.read(at(name))).fill(value, from, to))

const record =
  (change: Partial<Superblock>): Damage =>
  (disk) =>
    disk.put(at('superblock'), changeSuperblock(disk.read(at('superblock')), change))

const storedSnapshot =
  (zxid: Zxids.Zxid, name = zxid, isMarked = false): Damage =>
  (disk) =>
    disk.put(
      at(fileName('snapshot', name)),
      Buffer.concat(Array.from(snapshotChunks(zxid, databaseAt(zxid), isMarked), (chunk) => chunk.slice())),
    )

const asApache: Damage = (disk) => Promise.all([remove('superblock')(disk), storedSnapshot(Zxids.ZERO)(disk)])

const damagedBy = async (...damages: readonly Damage[]): Promise<SimulatedDisk> => {
  const disk = await makeDiskWithLogs()
  for (const damage of damages) await damage(disk)
  return disk
}

const showLoss = (loss: Loss | undefined): string | undefined =>
  loss?.kind === 'Bounded' ? Zxids.show(loss.upTo) : loss?.kind

/** Starts and stops storage. Returns the last verified zxid and the loss. */
const start = async (disk: SimulatedDisk, options: Partial<StorageOptions> = {}) => {
  const { names, storage } = await open(disk, options)
  await storage.close()
  return [names().at(-1), showLoss(storage.recovered.durable.loss)]
}

describe('the verified history and the loss', () => {
  test.each<[string, readonly Damage[], string | undefined, string | undefined]>([
    ['intact files', [], '2:3', undefined],
    ['the files of Apache ZooKeeper', [asApache], '2:3', undefined],
    ['a deleted superblock', [remove('superblock')], '2:3', '2:3'],
    ['an empty superblock', [put('superblock', '')], '2:3', '2:3'],
    ['a deleted superblock and newest log', [remove('superblock', NEWER)], '1:3', '1:3'],
    ['the superblock of a peer', [record({ server: 2 })], '2:3', '2:3'],
    ['the superblock of a standalone server', [record({ server: 2, isAlone: true })], '2:3', undefined],
    ['a log with a wrong name', [(disk) => disk.rename(at(NEWER), at('log.300000001'))], '1:3', '2:3'],
    ['a deleted newest log', [remove(NEWER)], '1:3', '2:1'],
    ['an empty newest log', [put(NEWER, '')], '1:3', '2:1'],
    ['a deleted older log', [remove(OLDER)], undefined, '2:3'],
    ['the zeroed end of an older log', [fill(OLDER, 0, 1536)], '1:1', '2:3'],
    ['a wrong byte in the middle', [fill(NEWER, 99, 1500, 1501)], '2:1', '2:3'],
    ['a wrong byte in the last record', [fill(NEWER, 99, 2500, 2501)], '2:2', '2:3'],
    ['a lost sector in the last batch', [fill(NEWER, 0, 1536, 2048)], '2:1', '2:1'],
    ['a lost sector in an older log', [fill(OLDER, 0, 1536, 2048)], '1:1', '2:3'],
    ['a newest log of garbage', [fill(NEWER, 99, 0)], '1:3', 'Unknown'],
    ['a log that cannot be opened', [(disk) => disk.refuse('open', NEWER, 'EIO')], '1:3', 'Unknown'],
    ['no snapshot', [remove('snapshot.0')], undefined, '2:3'],
    ['only the small files', [remove('snapshot.0', OLDER, NEWER)], undefined, '2:1'],
    ['only the epochs', [remove('snapshot.0', OLDER, NEWER, 'superblock')], undefined, 'Unknown'],
    [
      'a snapshot with a wrong name',
      [(disk) => disk.rename(at('snapshot.0'), at('snapshot.200000009'))],
      undefined,
      '2:9',
    ],
    [
      'a snapshot with a lower name',
      [storedSnapshot(Zxids.zxid(2, 3), Zxids.zxid(2, 2), true), remove('snapshot.0')],
      undefined,
      '2:3',
    ],
    ['a snapshot that no log leads to', [storedSnapshot(Zxids.zxid(2, 9))], undefined, 'Unknown'],
    ["Apache ZooKeeper's files after SNAP", [asApache, storedSnapshot(Zxids.zxid(2, 9))], undefined, undefined],
    ['the mark of an earlier version', [asApache, put('incomplete', 'x')], '2:3', 'Unknown'],
  ])('are the same at every start with %s', async (_, damages, last, loss) => {
    const disk = await damagedBy(...damages)
    for (let count = 0; count < 2; count += 1) expect(await start(disk)).toEqual([last, loss])
  })

  test('need an operator if a file lacks permissions', async () => {
    const disk = await damagedBy((each) => each.refuse('open', NEWER, 'EACCES'))
    expect(await errorOf(open(disk))).toMatchObject({ kind: 'Io', code: 'EACCES' })
  })

  test('include the records after a lost sector if the server has no peers', async () => {
    expect(await start(await damagedBy(fill(NEWER, 0, 1536, 2048)), { decidesAlone: true })).toEqual(['2:1', '2:3'])
  })

  test('exclude the committed zxid from the loss with forceSync=no', async () => {
    expect(await start(await damagedBy(remove(NEWER)), { forceSync: false })).toEqual(['1:3', '1:3'])
  })

  test('include a log that the operator has put back', async () => {
    const disk = await makeDiskWithLogs()
    await disk.rename(at(NEWER), at('away'))
    expect(await start(disk)).toEqual(['1:3', '2:1'])
    await disk.rename(at('away'), at(NEWER))
    expect(await start(disk)).toEqual(['2:3', '2:1'])
  })
})

describe('a tree that does not match the last digest', () => {
  const withWrongDigest = async (isNoted: boolean, identity?: Identity): Promise<SimulatedDisk> => {
    const disk = await makeDiskWithLogs()
    const opened = await open(disk)
    if (identity !== undefined) await opened.storage.setIdentity(identity)
    await opened.append([withDigest(entry(2, 4), 7n)])
    if (isNoted) opened.storage.noteDifference(Zxids.zxid(2, 4))
    await opened.storage.close()
    return disk
  }

  test('leaves nothing verified', async () => {
    expect(await start(await withWrongDigest(false))).toEqual([undefined, '2:4'])
  })

  test('leaves no bound that would let a wrong leader replace it, if the ensemble has an id', async () => {
    const { durable } = (await open(await withWrongDigest(false, { kind: 'Named', id: 'a', isSettled: true }))).storage
      .recovered
    expect(durable).toMatchObject({ base: Zxids.ZERO, entries: { length: 0 }, loss: { kind: 'Unknown' } })
  })

  test("is kept if it already differed from the leader's while the server ran", async () => {
    expect(await start(await withWrongDigest(true))).toEqual(['2:4', undefined])
  })

  test('is kept with epoch 0 if the operator creates the "initialize" file', async () => {
    const disk = await withWrongDigest(false)
    disk.put('/data/initialize', new Uint8Array())
    expect((await open(disk)).storage.recovered.durable).toMatchObject({ currentEpoch: 0, loss: undefined })
    // The transaction with the wrong digest is now part of a snapshot, so no learner receives it.
    const { damage, durable } = (await open(disk)).storage.recovered
    expect([damage, durable.base, durable.entries.length]).toEqual([[], Zxids.zxid(2, 4), 0])
  })
})

describe('the epochs', () => {
  const noCopy = asApache
  test.each<[string, readonly Damage[], number, number, boolean]>([
    ['a lower currentEpoch', [put('currentEpoch', '1')], 2, 2, false],
    ['an invalid acceptedEpoch', [put('acceptedEpoch', 'x')], 2, 2, false],
    ['deleted epoch files', [remove('acceptedEpoch', 'currentEpoch')], 2, 2, false],
    ['two higher epochs', [put('acceptedEpoch', '3'), put('currentEpoch', '3')], 3, 2, true],
    ['a huge acceptedEpoch', [put('acceptedEpoch', '2000000000')], 2, 2, true],
    ['a huge acceptedEpoch and no copy', [noCopy, put('acceptedEpoch', '2000000000')], 2, 2, true],
    ['a copy from another ensemble', [record({ acceptedEpoch: 7, currentEpoch: 7 })], 7, 2, true],
    ['a huge copy', [record({ acceptedEpoch: 2_000_000_000, currentEpoch: 7 })], 2, 2, true],
    // A crash has interrupted the write of currentEpoch.
    ['a crash and a flip from 3 to 2', [record({ acceptedEpoch: 3, currentEpoch: 3 })], 3, 2, true],
    ['a lower currentEpoch and no copy', [noCopy, put('currentEpoch', '1')], 2, 2, true],
    ['a lower acceptedEpoch and no copy', [noCopy, put('acceptedEpoch', '1')], 2, 2, true],
    ['an empty currentEpoch and no copy', [noCopy, put('currentEpoch', '')], 2, 2, true],
    ['a deleted acceptedEpoch and no copy', [noCopy, remove('acceptedEpoch')], 2, 2, true],
    ['higher epochs and no copy', [noCopy, put('acceptedEpoch', '4'), put('currentEpoch', '3')], 4, 3, false],
  ])('are recovered after %s', async (_, damages, acceptedEpoch, currentEpoch, isIncomplete) => {
    const disk = await damagedBy(...damages)
    for (let count = 0; count < 2; count += 1) {
      const { durable } = (await open(disk)).storage.recovered
      expect(durable).toMatchObject({ acceptedEpoch, currentEpoch })
      expect(durable.loss !== undefined).toBe(isIncomplete)
    }
  })

  test('ignore a copy from before the epochs that Apache ZooKeeper has logged', async () => {
    const disk = await makeDiskWithLogs()
    const copy = disk.read(at('superblock'))
    const opened = await open(disk)
    await adopt(opened, 3)
    await opened.append(entries(3, 1, 1))
    disk.put(at('superblock'), copy)
    expect((await open(disk)).storage.recovered.durable).toMatchObject({ currentEpoch: 3, loss: undefined })
  })

  test('fall to that of the last zxid if the operator accepts a loss', async () => {
    const disk = await damagedBy(remove(NEWER))
    disk.put('/data/initialize', new Uint8Array())
    for (let count = 0; count < 2; count += 1)
      expect((await open(disk)).storage.recovered.durable).toMatchObject({ currentEpoch: 1, loss: undefined })
  })
})

describe('a repair', () => {
  const WHOLE = entries(2, 2, 3, 1000)
  test.each<[string, (opened: Opened) => Promise<void>]>([
    ['DIFF', (opened) => opened.append(WHOLE)],
    [
      'SNAP',
      (opened) =>
        opened.persist({ kind: 'Snapshot', zxid: Zxids.zxid(2, 1), entries: WHOLE }, databaseAt(Zxids.zxid(2, 1))),
    ],
  ])(
    'by %s keeps the damaged log, and ends the loss only with a whole history, wherever it crashes',
    { tags: 'gate' },
    async (_, synchronize) => {
      const damaged = await damagedBy(fill(NEWER, 99, 1500, 1501))
      const log = damaged.read(at(NEWER)).join()
      const repair = async (disk: SimulatedDisk): Promise<void> => {
        const opened = await open(disk)
        await opened.persist({ kind: 'AcceptedEpoch', epoch: 3 })
        await synchronize(opened)
        await opened.persist({ kind: 'CurrentEpoch', epoch: 3 })
      }
      for (let operations = 0, isDone = false; !isDone; operations += 1) {
        const disk = damaged.restart(keepAll)
        disk.crashAfter(operations)
        isDone = (await errorOf(repair(disk))) === undefined
        const after = disk.restart(keepSome(operations))
        const [last, loss] = await start(after)
        if (isDone || loss === undefined) expect([last, loss]).toEqual([nameOf(entry(2, 3)), undefined])
        else expect(loss).toBe('2:3')
        const files = await after.list(at('').slice(0, -1))
        expect(
          files.some((name) => after.read(at(name)).join() === log),
          `operation ${operations}`,
        ).toBe(true)
      }
    },
  )
})
