/** Storage reports a disk operation that hangs and then fails, but tolerates a slow disk (RECV-14). */
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { Durable } from '../../../src/core/effect.js'
import { zxid } from '../../../src/core/zxid.js'
import type { Transaction } from '../../../src/service/transaction.js'
import { limits } from '../../../src/configuration/limits.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import type { FileSystem } from '../../../src/host/file-system.js'
import { databaseAt, entries, errorOf, open } from '../support/harness.js'
import { makeDisk } from '../../../simulation/host/system/disk.js'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

type Call = 'open' | 'write' | 'sync' | 'rename' | 'syncDirectory'

const HOUR_MS = 3_600_000

/** Opens storage on a disk on which the given calls then take `delayMs` each. */
const openSlow = async (calls: readonly Call[], delayMs: number) => {
  const disk = makeDisk()
  const events: string[] = []
  let slow: readonly Call[] = []
  const delayed = async <A>(call: Call, run: () => Promise<A>): Promise<A> => {
    if (slow.includes(call)) await new Promise((resolve) => setTimeout(resolve, delayMs))
    return run()
  }
  const fileSystem: FileSystem = {
    ...disk,
    rename: (from, to) => delayed('rename', () => disk.rename(from, to)),
    syncDirectory: (directory) => delayed('syncDirectory', () => disk.syncDirectory(directory)),
    open: async (path, mode) => {
      const file = await delayed('open', () => disk.open(path, mode))
      return {
        ...file,
        write: (...parameters) => delayed('write', () => file.write(...parameters)),
        sync: () => delayed('sync', file.sync),
      }
    },
  }
  const opened = await open(fileSystem, { log: (...line) => void events.push(line[2]) })
  slow = calls
  return { ...opened, stalls: () => events.filter((event) => event.startsWith('disk.')) }
}

const APPEND: Durable<Transaction> = { kind: 'Append', entries: entries(1, 1, 2) }
const SNAPSHOT: Durable<Transaction> = { kind: 'Snapshot', zxid: zxid(1, 5), entries: entries(1, 6, 7) }

it.each<[Call, Durable<Transaction>]>([
  ['open', APPEND],
  ['write', APPEND],
  ['syncDirectory', APPEND],
  ['rename', { kind: 'AcceptedEpoch', epoch: 1 }],
  ['sync', SNAPSHOT],
])('warns and then fails when %s hangs (%#)', async (call, durable) => {
  const { failure, persist, persisted, stalls, storage } = await openSlow([call], HOUR_MS)
  void errorOf(persist(durable, databaseAt(zxid(1, 5))))
  await vi.advanceTimersByTimeAsync(limits.diskTimeoutMs - 1)
  expect([stalls(), storage.watch.isStalled, failure()]).toEqual([['disk.stalled'], true, undefined])
  expect(storage.watch.ageMs).toBeGreaterThan(limits.diskStallMs)
  await vi.advanceTimersByTimeAsync(2 * limits.intervalMs)
  expect(failure()).toMatchObject({ kind: 'Io', code: 'ETIMEDOUT' })
  await vi.advanceTimersByTimeAsync(HOUR_MS)
  expect(persisted).toEqual([])
})

it('accepts a snapshot installation that takes longer than the timeout but makes progress', async () => {
  const calls: Call[] = ['open', 'write', 'sync', 'rename', 'syncDirectory']
  const { persist, persisted, stalls } = await openSlow(calls, limits.diskStallMs - 1)
  void persist(SNAPSHOT, databaseAt(zxid(1, 5)))
  await vi.advanceTimersByTimeAsync(limits.diskTimeoutMs + 2 * limits.intervalMs)
  expect(persisted).toEqual([])
  await vi.advanceTimersByTimeAsync(HOUR_MS)
  expect([persisted, stalls()]).toEqual([[1], []])
})

it('continues after a stall that ends before the timeout', async () => {
  const { persist, persisted, stalls, storage } = await openSlow(['write'], limits.diskTimeoutMs - 1)
  void persist(APPEND)
  await vi.advanceTimersByTimeAsync(2 * limits.diskTimeoutMs)
  expect([persisted, stalls()]).toEqual([[1], ['disk.stalled', 'disk.resumed']])
  expect([storage.watch.isStalled, storage.watch.ageMs, storage.backlog.bytes]).toEqual([false, 0, 0])
})

it('fails sooner if the backlog is full', async () => {
  const { failure, persist, storage } = await openSlow(['write'], HOUR_MS)
  void errorOf(persist(APPEND))
  storage.backlog.add(nodeHost.limits.backlogBytes)
  await vi.advanceTimersByTimeAsync(limits.fullBacklogTimeoutMs + 2 * limits.intervalMs)
  expect(failure()).toMatchObject({ kind: 'Io', code: 'ETIMEDOUT' })
})
