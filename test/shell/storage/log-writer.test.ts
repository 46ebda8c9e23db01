/**
 * Small log writes are synchronous only while the disk is fast. A slow disk therefore blocks the event loop only once.
 */
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { zxid } from '../../../src/core/zxid.js'
import { limits } from '../../../src/shell/runtime/limits.js'
import { makeLogWriter, makeRecordBatch } from '../../../src/shell/storage/log-writer.js'
import type { File, FileSystem } from '../../../src/shell/storage/file-system.js'
import { StorageStatistics } from '../../../src/shell/storage/statistics.js'
import { makeDisk } from './support/simulated-disk.js'

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }))
afterEach(() => void vi.useRealTimers())

const QUICK_MS = 1
const SLOW_MS = 2 * limits.sliceMs + 1

/** Creates a log writer on a disk with adjustable write and fsync latency. */
const setup = (forceSync: boolean) => {
  const takes = { writeMs: QUICK_MS, syncMs: QUICK_MS }
  const threads: (string | undefined)[] = []
  const disk = makeDisk()
  const timed = (file: File): File => ({
    ...file,
    write: (source, length, position, thread) => {
      threads.push(thread)
      vi.advanceTimersByTime(takes.writeMs)
      return file.write(source, length, position, thread)
    },
    sync: () => {
      vi.advanceTimersByTime(takes.syncMs)
      return file.sync()
    },
  })
  const fileSystem: FileSystem = { ...disk, open: async (path, mode) => timed(await disk.open(path, mode)) }
  const writer = makeLogWriter(fileSystem, { directory: '/data', preAllocBytes: 0, forceSync }, new StorageStatistics())
  let counter = 0
  const append = async (bytes = 100): Promise<void> => {
    const batch = makeRecordBatch()
    batch.add(new Uint8Array(bytes).fill(1))
    await writer.append(batch, zxid(1, ++counter), zxid(1, counter - 1))
  }
  return { append, disk, takes, threads }
}

it('uses the thread pool after a slow fsync, until an fsync is fast again', async () => {
  const { append, disk, takes, threads } = setup(true)
  await disk.makeDirectory('/data')
  await append()
  takes.syncMs = SLOW_MS
  await append()
  takes.syncMs = QUICK_MS
  await append()
  await append()
  expect(threads).toEqual(['here', 'here', 'another', 'here'])
})

it('uses the thread pool after a slow write, even without forceSync', async () => {
  const { append, disk, takes, threads } = setup(false)
  await disk.makeDirectory('/data')
  takes.writeMs = SLOW_MS
  await append()
  await append()
  takes.writeMs = QUICK_MS
  await append()
  await append()
  expect(threads).toEqual(['here', 'another', 'another', 'here'])
})

it('uses the thread pool for large writes', async () => {
  const { append, disk, threads } = setup(true)
  await disk.makeDirectory('/data')
  await append(limits.smallBytes)
  expect(threads).toEqual(['another'])
})
