/** An epoch is durable once the superblock has it. ZooKeeper's files follow in the background (RECV-10). */
import { expect, test } from 'vitest'
import { keepAll, keepSome, makeDisk, type SimulatedDisk } from '../../../simulation/host/system/disk.js'
import { ZERO } from '../../../src/core/zxid.js'
import type { FileSystem } from '../../../src/host/file-system.js'
import { EPOCH_FILES } from '../../../src/storage/superblock/epoch-files.js'
import { ioFailure } from '../../../src/storage/files/file-operations.js'
import { DRAFT } from '../../../src/storage/files/names.js'
import { snapshotChunks } from '../../../src/storage/snapshots/snapshots.js'
import { at, databaseAt, entries, errorOf, open, type Opened } from '../support/harness.js'

const epochsIn = (disk: SimulatedDisk) => EPOCH_FILES.map((name) => Number(Buffer.from(disk.read(at(name)))))
const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

const adopt = async ({ persist, storage }: Opened, epoch: number): Promise<void> => {
  storage.prepareEpoch('acceptedEpoch')
  await persist({ kind: 'AcceptedEpoch', epoch })
  storage.prepareEpoch('currentEpoch')
  await persist({ kind: 'CurrentEpoch', epoch })
}

const makeDiskInEpoch1 = async (): Promise<SimulatedDisk> => {
  const disk = makeDisk()
  const opened = await open(disk)
  await adopt(opened, 1)
  await opened.append(entries(1, 1, 2))
  await opened.storage.close()
  return disk
}

/** Runs `before` whenever storage is about to replace an epoch file. */
const delayed = (disk: SimulatedDisk, before: () => Promise<unknown>): FileSystem => ({
  ...disk,
  rename: async (from, to) => {
    if (to.endsWith('Epoch')) await before()
    await disk.rename(from, to)
  },
})

test.each([
  ['intact', []],
  ['damaged', ['superblock']],
])('starts as %s with two lagging files and without %j', async (label, lost) => {
  const disk = await makeDiskInEpoch1()
  const opened = await open(delayed(disk, () => new Promise(() => undefined)))
  await adopt(opened, 2)
  await opened.append(entries(2, 1, 1))
  const after = disk.restart(keepAll)
  expect(epochsIn(after)).toEqual([1, 1])
  for (const name of lost) await after.remove(at(name))
  expect([(await open(after)).recovered.label, epochsIn(after)]).toEqual([label, [2, 2]])
})

test('updates the files before a clean stop, and leaves no draft', async () => {
  const disk = await makeDiskInEpoch1()
  const opened = await open(delayed(disk, () => nextTurn().then(nextTurn)))
  await adopt(opened, 2)
  opened.storage.prepareEpoch('acceptedEpoch')
  await opened.storage.close()
  expect([epochsIn(disk), disk.paths().includes(at(DRAFT))]).toEqual([[2, 2], false])
})

test('waits for the files while recovery would import them after the loss of the superblock', async () => {
  const disk = await makeDiskInEpoch1()
  disk.put(
    at('snapshot.0'),
    Buffer.concat(Array.from(snapshotChunks(ZERO, databaseAt(ZERO)), (chunk) => chunk.slice())),
  )
  await adopt(await open(delayed(disk, nextTurn)), 2)
  expect(epochsIn(disk)).toEqual([2, 2])
})

test('fails if it cannot write a file', async () => {
  const failure = ioFailure('rename', '', { code: 'EIO', message: '' })
  const opened = await open(delayed(await makeDiskInEpoch1(), () => Promise.reject(failure)))
  expect(await errorOf(adopt(opened, 2))).toMatchObject({ code: 'EIO' })
})

test.each<[string, (disk: SimulatedDisk) => unknown, string]>([
  ['intact', () => undefined, DRAFT],
  ['deleted', (disk) => disk.remove(at(DRAFT)), 'superblock.tmp'],
  ['changed', (disk) => disk.put(at(DRAFT), Buffer.from('x')), 'superblock.tmp'],
])('stores a promise whose draft is %s', async (_, change, source) => {
  const disk = await makeDiskInEpoch1()
  const renamed: string[] = []
  const { persist, storage } = await open({
    ...disk,
    rename: (from, to) => disk.rename(from, to).then(() => void renamed.push(from)),
  })
  storage.prepareEpoch('acceptedEpoch')
  await storage.inOrder(nextTurn)
  await change(disk)
  await persist({ kind: 'AcceptedEpoch', epoch: 2 })
  expect([renamed[0], (await open(disk.restart(keepAll))).recovered.durable.acceptedEpoch]).toEqual([at(source), 2])
})

test.each([2, 3])('keeps what it has reported of epoch %i, wherever it crashes', { tags: 'gate' }, async (epoch) => {
  const before = await makeDiskInEpoch1()
  const states = [
    [1, 1],
    [epoch, 1],
    [epoch, epoch],
  ]
  for (let operations = 0, isDone = false; !isDone; operations += 1) {
    const disk = before.restart(keepAll)
    const opened = await open(disk)
    disk.crashAfter(operations)
    await errorOf(adopt(opened, epoch))
    await opened.storage.close()
    isDone = opened.failure() === undefined
    const after = disk.restart(keepSome(operations))
    const { durable, label } = (await open(after)).recovered
    expect(states.slice(opened.persisted.length).slice(0, 2)).toContainEqual(epochsIn(after))
    expect([label, durable.acceptedEpoch, durable.currentEpoch]).toEqual(['intact', ...epochsIn(after)])
    expect(after.paths()).not.toContain(at(DRAFT))
  }
})
