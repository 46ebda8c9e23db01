/**
 * The fsync queue of one disk. Fsyncs run one at a time, and each covers the writes issued before it started. Injected
 * faults can delay an fsync, fail it or crash the process during it.
 *
 * `disk.sync` makes writes durable. `host.synced` then notifies the checkers, and `host.persisted` notifies the server.
 * A token is the id that the server gave a write, in order to recognize its completion.
 */
import type { Token } from '../../../src/core/effect.js'
import type { CrashPoint, Loss } from '../command.js'
import type { DiskWrite } from './contents.js'
import type { Disk } from './disk.js'
import type { Random } from '../random.js'

export interface DiskQueueHost {
  readonly nowMs: () => number
  readonly schedule: (afterMs: number, run: () => void) => void
  readonly random: Random
  readonly isRunning: () => boolean
  /** Called after writes may have become durable. */
  readonly synced: () => void
  readonly persisted: (token: Token) => void
  /** Stops the process. `reason` is set for a disk error (RECV-14) and undefined for a crash. */
  readonly stop: (reason: string | undefined, loss: Loss | undefined) => void
}

/** An fsync of the oldest pending writes. `count` is the number of writes, and `atMs` is the completion time. */
interface Sync {
  readonly count: number
  readonly atMs: number
}

export interface DiskQueue {
  readonly disk: Disk
  readonly host: DiskQueueHost
  /** The fsync in progress. A crash cancels it. */
  syncing: Sync | undefined
  /** The multiplier for fsync latency. */
  factor: number
  /** No new fsync completes before this time. */
  stalledUntilMs: number
  /** The error to inject into the next fsync. */
  failure: 'EIO' | 'ENOSPC' | undefined
  /** The pending crash, if one is scheduled. */
  crash: { readonly point: CrashPoint; readonly loss: Loss | undefined } | undefined
}

const MIN_SYNC_MS = 1
/** The maximum duration of an fsync on a healthy disk. */
export const MAX_SYNC_MS = 3

/** Creates an idle queue with no faults. */
export const makeDiskQueue = (disk: Disk, host: DiskQueueHost): DiskQueue => ({
  disk,
  host,
  syncing: undefined,
  factor: 1,
  stalledUntilMs: 0,
  failure: undefined,
  crash: undefined,
})

/** Queues a write and starts an fsync unless one is in progress. */
export const write = (queue: DiskQueue, operation: DiskWrite): void => {
  queue.disk.write(operation)
  startSync(queue)
}

/** Starts an fsync of all pending writes, unless one is in progress or no write is pending. */
export const startSync = (queue: DiskQueue): void => {
  const { disk, host } = queue
  const count = disk.pendingCount()
  if (queue.syncing !== undefined || count === 0) return
  const latencyMs = host.random.between(MIN_SYNC_MS, MAX_SYNC_MS) * queue.factor
  scheduleSync(queue, count, Math.max(latencyMs, queue.stalledUntilMs - host.nowMs()))
}

/** Sets the time at which the fsync of `count` writes completes. It replaces any earlier time. */
const scheduleSync = (queue: DiskQueue, count: number, afterMs: number): void => {
  const { host } = queue
  const syncing: Sync = { count, atMs: host.nowMs() + afterMs }
  queue.syncing = syncing
  host.schedule(afterMs, () => {
    // The fsync may have completed early or been cancelled by a crash.
    if (queue.syncing === syncing) finishSync(queue, count)
  })
}

/** Delays every fsync that starts within the next `ms` until the end of that time. */
export const stall = (queue: DiskQueue, ms: number): void => {
  queue.stalledUntilMs = Math.max(queue.stalledUntilMs, queue.host.nowMs() + ms)
}

/** Completes the fsync in progress immediately. */
export const flushNow = (queue: DiskQueue): void => {
  if (queue.syncing !== undefined) finishSync(queue, queue.syncing.count)
}

/** Ends the fsync of `count` writes: with an injected error, with a scheduled crash, or otherwise successfully. */
const finishSync = (queue: DiskQueue, count: number): void => {
  const { failure, crash, host } = queue
  queue.syncing = undefined
  if (failure !== undefined) fail(queue, failure)
  else if (crash !== undefined && runToCrashPoint(queue, count, crash.point)) host.stop(undefined, crash.loss)
  else complete(queue, count)
}

/** Makes `count` writes durable, starts the next fsync, and notifies the process with the last write's token. */
const complete = (queue: DiskQueue, count: number): void => {
  const token = queue.disk.sync(count)
  queue.host.synced()
  startSync(queue)
  // Background snapshots have no token, because the server does not wait for them.
  if (token !== undefined) queue.host.persisted(token)
}

/** Stops the process after a failed fsync (RECV-14). Some of the data may still reach the disk. */
const fail = (queue: DiskQueue, error: 'EIO' | 'ENOSPC'): void => {
  // A full disk stays full until it is repaired.
  if (error === 'ENOSPC') return queue.host.stop('fsync failed: ENOSPC', undefined)
  // EIO strikes once. As on Linux, the data stays readable although the kernel will never write it.
  queue.failure = undefined
  queue.disk.failSync()
  queue.host.stop('fsync failed: EIO', 'none')
}

/**
 * Makes the writes that precede the crash point durable, and returns true: the caller must then crash the process.
 * Changes nothing and returns false if the crash point does not occur during this fsync of `count` writes.
 */
const runToCrashPoint = ({ disk, host }: DiskQueue, count: number, point: CrashPoint): boolean => {
  switch (point) {
    // The crash precedes the whole fsync, so no write becomes durable.
    case 'unsynced':
      return true
    case 'synced':
      disk.sync(count)
      host.synced()
      return true
    case 'rename': {
      // An epoch file is replaced by a rename. Only the writes before the first such file become durable.
      const kinds = disk.pending().slice(0, count)
      const epochWriteIndex = kinds.findIndex((kind) => kind === 'AcceptedEpoch' || kind === 'CurrentEpoch')
      if (epochWriteIndex < 0) return false
      disk.sync(epochWriteIndex)
      host.synced()
      return true
    }
    case 'truncation':
      return disk.truncateHalfway(host.random)
  }
}

/** Schedules a crash at `point`. Does nothing if the process is down. */
export const crashAt = (queue: DiskQueue, point: CrashPoint, loss?: Loss): void => {
  // These points lie within the first unsynced write, so neither it nor a later one may complete.
  const isWithinWrite = point === 'rename' || point === 'truncation'
  if (queue.host.isRunning()) queue.crash = { point, loss: isWithinWrite ? 'all' : loss }
}

/** Resets the queue after the process stops. The pending writes are left for `Disk.crash` to resolve. */
export const stop = (queue: DiskQueue): void => {
  queue.syncing = undefined
  queue.crash = undefined
}

/** Restores normal latency, also for the fsync in progress, and clears any injected error. */
export const repair = (queue: DiskQueue): void => {
  const { syncing, host } = queue
  if (syncing !== undefined && syncing.atMs > host.nowMs() + MAX_SYNC_MS)
    scheduleSync(queue, syncing.count, MAX_SYNC_MS)
  queue.factor = 1
  queue.stalledUntilMs = 0
  queue.failure = undefined
}
