/** Tests that a durable write on the simulated disk promises no more than O_DSYNC does. */
import { expect, it } from 'vitest'
import { keepAll, keepSectors, keepSome, loseUnsynced, makeDisk } from '../../../simulation/host/system/disk.js'

/** Returns a disk with a file whose name is durable, and whose preallocation of six bytes is not. */
const preallocated = async () => {
  const disk = makeDisk()
  await disk.makeDirectory('/data')
  const file = await disk.open('/data/log', 'createDurable')
  await disk.syncDirectory('/data')
  await file.truncate(6)
  return { disk, file }
}

it('stores a durable write, but no preallocation, truncation or write through another descriptor', async () => {
  const { disk, file } = await preallocated()
  await (await disk.open(file.path, 'update')).write(Uint8Array.of(9), 1, 0)
  await file.write(Uint8Array.of(1, 2), 2, 1)
  expect([...disk.restart(keepAll).read(file.path)]).toEqual([9, 1, 2, 0, 0, 0])
  await file.truncate(2)
  expect([...disk.restart(loseUnsynced).read(file.path)]).toEqual([0, 1, 2])
})

it('keeps a durable write, whichever earlier changes survive', async () => {
  const { disk, file } = await preallocated()
  await file.truncate(1)
  await file.write(Uint8Array.of(1, 2), 2, 1)
  for (let seed = 0; seed < 20; seed++)
    expect([...disk.restart(keepSome(seed)).read(file.path).subarray(0, 3)]).toEqual([0, 1, 2])
})

it('copies the unsynced changes, and keeps the copy independent', async () => {
  const { disk, file } = await preallocated()
  await disk.rename(file.path, '/data/new')
  const copy = disk.copy()
  await file.truncate(1)
  disk.writeBack()
  const listings = [copy, copy.restart(keepAll), copy.restart(loseUnsynced)].map((each) => each.listing())
  expect(listings).toEqual([['/data/new 6'], ['/data/new 6'], ['/data/log 0']])
})

it('fails to read a spoiled file, even after a rename and a power cut', async () => {
  const { disk, file } = await preallocated()
  disk.spoil(file.path)
  await disk.rename(file.path, '/data/new')
  const reopened = await disk.restart(keepAll).open('/data/new', 'update')
  await expect(reopened.read(new Uint8Array(1), 1, 0)).rejects.toMatchObject({ error: { code: 'EIO' } })
})

it('can tear a durable write that a crash interrupts', async () => {
  const { disk, file } = await preallocated()
  disk.crashAfter(disk.operations() + 1)
  await expect(file.write(Uint8Array.of(1, 2), 2, 0)).rejects.toMatchObject({ error: { code: 'ECRASH' } })
  expect([...disk.restart(() => 0.5).read(file.path)]).toEqual([1, 0, 0, 0, 0, 0])
})

it('keeps a failed durable write readable, but never stores it', async () => {
  const { disk, file } = await preallocated()
  const endRefusal = disk.refuse('sync', file.path, 'EIO')
  await expect(file.write(Uint8Array.of(1), 1, 0)).rejects.toMatchObject({ error: { code: 'EIO' } })
  endRefusal()
  await file.write(Uint8Array.of(2), 1, 1)
  await file.sync()
  expect([disk.read(file.path)[0], ...disk.restart(keepAll).read(file.path)]).toEqual([1, 0, 2])
})

it('can keep any subset of the sectors of a write, with or without the new size', async () => {
  const disk = makeDisk()
  await disk.makeDirectory('/data')
  disk.put('/data/log', new Uint8Array(600).fill(1))
  await (await disk.open('/data/log', 'update')).write(new Uint8Array(1000).fill(2), 1000, 500)
  const outcomes = Array.from({ length: 300 }, (_, seed) => disk.restart(keepSectors(seed)).read('/data/log'))
  const samples = outcomes.map((content) => [499, 500, 512, 1024].map((at) => content[at] ?? '-').join(''))
  const subsets = ['111', '112', '121', '122'].flatMap((start) => ['0', '2', '-'].map((last) => start + last))
  expect(new Set(samples)).toEqual(new Set(subsets))
})

it('stores only the changes that precede the start of an fsync', async () => {
  const { disk, file } = await preallocated()
  const syncs = [file.beginSync(), disk.beginSyncDirectory('/data')]
  await file.truncate(7)
  await disk.rename(file.path, '/data/renamed')
  for (const sync of syncs) await sync()
  expect(disk.restart(loseUnsynced).listing()).toEqual(['/data/log 6'])
  expect(disk.restart(keepAll).listing()).toEqual(['/data/renamed 7'])
})

it.each([true, false])('keeps the taint of an overwritten file only if it has bad sectors (%s)', async (isSpoiled) => {
  const { disk, file } = await preallocated()
  if (isSpoiled) disk.spoil(file.path)
  disk.taint(file.path)
  await disk.open(file.path, 'replace')
  expect(disk.taintedPaths()).toEqual(isSpoiled ? [file.path] : [])
})
